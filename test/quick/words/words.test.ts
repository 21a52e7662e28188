import assert from "node:assert/strict";
import { suite, suiteSetup, test } from "mocha";
import { wordsOf } from "../../../agent/core/journal/index.ts";
import { type ClusterStatus, FINDING_CODES } from "../../../agent/core/model/index.ts";
import { judgeStatus } from "../../../ctl/render/status/render-verdict.ts";
import { assertMergedByParts } from "../../support/agent/merged-by-parts.ts";
import { listEvents, listSentences, listSilentEvents, listStatuses } from "./examples.ts";

const COLUMNS_MAX = 80;
const WORDS_MAX = 30;

/** The same status with other names of nodes and resources. */
function renamed(status: ClusterStatus, rename: (name: string) => string): ClusterStatus {
  return JSON.parse(
    JSON.stringify(status).replaceAll(/\b(ip[12]|webserver|virtual_ip)\b/g, rename),
  );
}

suite("short words", () => {
  let statuses: ReadonlyMap<string, ClusterStatus>;
  suiteSetup(() => {
    statuses = listStatuses();
  });
  const allFindings = () => [...statuses.values()].flatMap(({ findings }) => findings);

  test("each code of a finding has an example in situations.ts", () => {
    const shown = new Set(allFindings().map(({ code }) => code));
    assert.deepEqual(
      [...FINDING_CODES.keys()].filter((code) => !shown.has(code)),
      [],
    );
  });

  test("the same findings are merged when all of their words are noise", () => {
    for (const status of statuses.values()) assertMergedByParts(status, status.findings);
  });

  test("the SELinux settings of a host that cannot start its server are not advised", () => {
    const { findings } = statuses.get("the active host has lost an SELinux label") ?? assert.fail();
    assert.ok(findings.some(({ code }) => code === "drift"));
    assert.doesNotMatch(findings.map(({ fix }) => fix).join(), /usr_t/);
  });

  test("a rule that has cured the standby is advised for the active host, not taken back", () => {
    const status = statuses.get("the standby has got an SELinux rule for a log");
    const finding = status?.findings.find(({ code }) => code === "selinux-differs");
    assert.equal(finding?.fix, "on ip1: semanage fcontext -a -t httpd_log_t /opt/log");
  });

  test("each event that has words has an example in examples.ts", () => {
    const codesOf = (events: ReturnType<typeof listEvents>) => events.map(({ code }) => code);
    assert.deepEqual(codesOf(listSilentEvents().filter((one) => wordsOf(one) !== null)), []);
    assert.deepEqual(codesOf(listEvents().filter((one) => wordsOf(one) === null)), []);
  });

  test(`no sentence of a finding or an event has more than ${WORDS_MAX} words`, () => {
    assert.deepEqual(
      listSentences().filter((sentence) => sentence.split(" ").length > WORDS_MAX),
      [],
    );
  });

  for (const [names, rename] of [
    ["short names", (name) => name],
    ["names with a domain", (name) => `lb-${name}.frontend.dc1.example.com`],
    ["the longest names", (name) => `${"production-".repeat(20)}${name}`],
  ] satisfies [string, (name: string) => string][]) {
    test(`with ${names} the first line fits ${COLUMNS_MAX} columns, and ends its sentence`, () => {
      const lines = [...statuses.values()].map((one) => judgeStatus(renamed(one, rename)).state);
      assert.deepEqual(
        lines.filter((line) => line.length > COLUMNS_MAX || !line.endsWith(".")),
        [],
      );
    });
  }

  test("long names that are shortened still tell the nodes apart", () => {
    const [well] = statuses.values();
    assert.ok(well !== undefined);
    const { state } = judgeStatus(
      renamed(well, (name) => `production-balancer-${name}.example.com`),
    );
    assert.match(state, /ip1\b.*ip2\b/);
  });

  for (const [name, line] of Object.entries({
    "all is well": "Serving on ip1 since 18:24. ip2 is ready.",
    "the standby has crashed":
      "Serving on ip1 since 18:24. NO FAILOVER: ip2 has been offline since 20:21.",
    "neither host can ping":
      "CLIENTS ARE NOT SERVED: virtual_ip: neither host can ping 192.168.33.1.",
    "banned from both nodes":
      "CLIENTS ARE NOT SERVED: webserver is STOPPED: not allowed on either host.",
    "fencing without a device":
      "CLIENTS ARE NOT SERVED: 2 resources are STOPPED: there is no fence device.",
    "a host resets itself": "ip2 is being RESET by its watchdog. NO FAILOVER.",
    "the server has ended": "CLIENTS ARE NOT SERVED: webserver has FAILED on ip1. ip2 is ready.",
    "cluster.yaml differs": "Serving on ip1 since 18:24. ip2 is NOT READY: cluster.yaml differs.",
    "a certificate has expired": "CLIENTS ARE REFUSED: a certificate on ip1 has expired.",
  })) {
    test(`the first line when ${name}`, () => {
      const status = statuses.get(name);
      assert.equal(status && judgeStatus(status).state, line);
    });
  }

  test("the status has each path of the watch under the host that it is about", () => {
    const pathsOf = (name: string) =>
      statuses.get(name)?.watched?.map(({ node, outcome, isFault }) => [node, outcome, isFault]);
    assert.deepEqual(pathsOf("a firewall on the standby"), [
      ["ip1", "ok", false],
      ["ip2", "refused", true],
    ]);
    assert.deepEqual(pathsOf("the standby cannot ask"), [
      ["ip2", "ok", false],
      ["ip1", "unsent", false],
    ]);
  });

  test("a host whose cable is out does not send people to check the other one", () => {
    const texts = statuses.get("the cable is out")?.findings.map(({ text }) => text);
    assert.doesNotMatch(texts?.join() ?? "Check", /Check/);
  });

  test("a node that could not take over is not ready, wherever that is shown", () => {
    for (const name of ["cluster.yaml differs", "no agreement"]) {
      assert.deepEqual(
        statuses.get(name)?.readiness.map(({ state }) => state),
        ["active", "notReady"],
      );
    }
  });
});
