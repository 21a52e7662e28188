/** The state that release 0.10.0 wrote, with files that a folder has brought, and kept copies. */
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { keepOutput } from "../../quick/released/keep-output.ts";
import { KEPT } from "../../quick/released/stored-state.ts";
import { type Host, VIRTUAL_IP } from "../index.ts";
import {
  must,
  openPair,
  type Pair,
  run,
  startBoth,
  stopBoth,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import {
  COMMENTS,
  countRows,
  EMPTY_HOST,
  expectAcls,
  NEWS,
  StoredSurroundings,
  VISITS,
  WEBHOOK,
} from "./stored-surroundings.ts";

const RELEASE = "0.10.0";
const STORED = `${KEPT}/${RELEASE}`;
const [CHECKOUT, CHANGED_XML] = ["/tmp/checkout", "/tmp/changed.xml"];
const PRUNE = `lbctl resource deploy webserver --from ${CHECKOUT} --prune`;

/** The commands of docs/reference/json.md, by the names of their released outputs. */
const OUTPUTS = {
  status: "lbctl status",
  "is-active": "lbctl is-active",
  simulate: "lbctl simulate --node-down ip1 --scores",
  verify: "lbctl verify",
  explain: "lbctl explain virtual_ip",
  failover: "lbctl explain --last-failover",
  timeline: "lbctl timeline --since 2027-01-01",
  doctor: "lbctl doctor",
  history: "lbctl config history",
  probe: `lbctl drill probe http://${VIRTUAL_IP}/ --for 1s`,
  drills: "lbctl drill history --all",
  "standby-plan": "lbctl node standby ip1 --plan",
  "import-plan": `lbctl cib import ${CHANGED_XML} --plan`,
  drift: "lbctl drift",
  files: "lbctl resource files webserver",
  revisions: "lbctl resource revisions webserver",
  plan: `lbctl resource rollback webserver 28 --plan --overwrite --with-content=${NEWS}`,
  check: "lbctl resource check",
  certificates: "lbctl certificate list",
  properties: "lbctl property describe",
};

async function keepJson(host: Host, name: string, line: string): Promise<void> {
  // Some of these commands exit with 1 or 4 for what they find.
  const { stdout, stderr } = await run(host, `${line} --output-format json`);
  assert.notEqual(stdout, "", `${line}: ${stderr}`);
  keepOutput(`${RELEASE}/${name}.json`, stdout);
}

suite(`pair: what release ${RELEASE} stored`, function () {
  this.timeout(300_000);
  let pair: Pair;
  const surroundings = new StoredSurroundings();

  async function get(site: string, path = "/"): Promise<string> {
    const words = ["-s", "-m", "10", "-H", `Host: ${site}`, `http://${VIRTUAL_IP}${path}`];
    return (await pair.lab.client.run("curl", words)).stdout.trim();
  }

  suiteSetup(async () => {
    pair = await openPair();
    await surroundings.open(pair, RELEASE);
  });
  suiteTeardown(async () => {
    await surroundings.close();
    await pair?.lab.close();
  });

  test("the same resources run, all revisions are listed, and the witness answers", async () => {
    await surroundings.expectWorking(pair, 30);
    assert.match(await must(pair.first, OUTPUTS.revisions), /^ *34 {2}in force/m);
  });

  test("both webhooks and the mail server are reached", async () => {
    const shown = await must(pair.first, "lbctl alert test");
    assert.equal(shown.match(/: done/g)?.length, 3, shown);
  });

  test("a backup on ip1 gives no warning", async () => {
    assert.equal(await must(pair.first, "lbctl config backup 2>&1 >/dev/null"), "");
  });

  test("the sites from the folder and the page that was deployed alone are served", async () => {
    const pages = [get("wiki.test"), get("help.test"), get("shop.test", "/alone/")];
    assert.deepEqual(await Promise.all(pages), ["wiki", "help", "alone"]);
  });

  test("ip2 is ready without one database, ip1 is behind for a page, and one differs", async () => {
    await untilStatus(pair.first, "all that is known", ({ drift, findings, readiness }) => {
      const lacking = findings.find(({ code, node }) => code === "data-missing" && node === "ip2");
      const names = drift.differences.map(({ name }) => name);
      return (
        readiness.some(({ node, state }) => node === "ip2" && state === "ready") &&
        lacking?.paths?.join() === COMMENTS &&
        (drift.remedies ?? []).some(({ node }) => node === "ip1") &&
        names.toSorted().join() === [NEWS, VISITS].join()
      );
    });
  });

  test("both exports give the same XML, whose import changes nothing", async () => {
    const convert = (form: string) => `lbctl cib export --from ${STORED}/configuration.${form}`;
    assert.equal(await must(pair.first, convert("json")), await must(pair.first, convert("xml")));
    const plan = `lbctl cib import ${STORED}/configuration.xml --plan --output-format json`;
    assert.equal(JSON.parse(await must(pair.first, plan)).isChanged, false);
  });

  test("the commands for scripts answer in JSON", async () => {
    // A new agent has the counters of the heartbeat only after their first report. The margin of
    // the lease comes last, because the address has to be renewed first.
    await untilStatus(
      pair.first,
      "it has all counters",
      ({ counters }) => "leaseMarginMs" in counters,
    );
    await must(pair.first, `sed s/15min/5min/ ${STORED}/configuration.xml >${CHANGED_XML}`);
    for (const [name, line] of Object.entries(OUTPUTS)) await keepJson(pair.first, name, line);
    keepOutput(
      `${RELEASE}/configuration.json`,
      await must(pair.first, "lbctl cib export --format json"),
    );
  });

  test("a deployment from ip2 brings the page, and leaves the databases alone", async () => {
    const { first, second } = pair;
    await must(second, "lbctl resource deploy webserver --yes");
    assert.equal(await get("blog.test", "/news.html"), "news of 0.10.0");
    const rows = [countRows(first, COMMENTS), countRows(first, VISITS), countRows(second, VISITS)];
    assert.deepEqual(await Promise.all(rows), [2, 2, 1]);
  });

  test("a file that a folder has brought is pruned on both hosts", async () => {
    const files = "/etc/nginx/nginx.conf /etc/nginx/sites/wiki.conf";
    await must(pair.first, `mkdir ${CHECKOUT} && cp --parents ${files} ${CHECKOUT}`);
    await keepJson(pair.first, "from-plan", `${PRUNE} --plan`);
    await must(pair.first, `${PRUNE} --yes`);
    for (const host of pair.lab.hosts) {
      assert.equal(await must(host, "ls /etc/nginx/sites"), "wiki.conf\n");
    }
  });

  test("the copies that a rollback has kept can be put back", async () => {
    for (const host of pair.lab.hosts) {
      await must(host, "lbctl resource put-back /var/lib/lb-cluster/revisions/kept/webserver-30");
      assert.equal(host.readFile(NEWS), "latest news\nnews again\n");
    }
  });

  test("a drill and the webhook report in JSON", async () => {
    await keepJson(pair.second, "drill", "lbctl drill run switchover --yes");
    keepOutput(`${RELEASE}/webhook.jsonl`, await must(pair.first, `curl -s ${WEBHOOK}`));
  });

  test("the recordings of both agents replay", async () => {
    await stopBoth(pair);
    const all = "for file in /var/log/lb-cluster/*.rec; do lb-agent replay $file || exit; done";
    for (const host of pair.lab.hosts) assert.match(await must(host, all), /all decided the same/);
  });

  test("its backup makes a pair of two empty hosts", async () => {
    await stopBoth(pair);
    const restore = `${EMPTY_HOST}; lbctl config restore ${STORED}/backup.json`;
    for (const host of pair.lab.hosts) await must(host, restore);
    // In place of `--start`, which needs systemd.
    await startBoth(pair);
    await untilTrue("wiki.test is served", async () => (await get("wiki.test")) === "wiki");
    assert.equal(await get("shop.test", "/alone/"), "alone");
    for (const host of pair.lab.hosts) {
      await expectAcls(host);
      const rows = [COMMENTS, VISITS].map((database) => countRows(host, database));
      assert.deepEqual(await Promise.all(rows), [2, 2]);
    }
  });
});
