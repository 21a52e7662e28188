import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { describeStatus } from "../../agent/core/agent/index.ts";
import { type Change, isAboutClients } from "../../agent/core/model/index.ts";
import { renderMonLine } from "../../ctl/render/status/render-mon.ts";
import { judgeStatus } from "../../ctl/render/status/render-verdict.ts";
import { ask, createResource, FIRST_CHANGES, PAIR, TWO } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";

const create = (id: string) => createResource(id, { group: null, intervalS: 10 });
const dummy = (id: string, type = "Dummy"): Change => ({
  ...create(id),
  agent: { standard: "ocf", provider: "heartbeat", type },
});
const on = (resource: string, node: string, score = "100"): Change => {
  return { kind: "addLocation", id: `${resource}-${node}`, resource, node, score };
};
const [, , ORDER, COLOCATION] = PAIR.changes.toSorted(
  (a, b) => Number(a.kind === "addColocation") - Number(b.kind === "addColocation"),
);
assert.ok(ORDER !== undefined && COLOCATION?.kind === "addColocation");
const colocate = (resource: string, withResource: string, score: string): Change => {
  return { ...COLOCATION, id: `${resource}-with`, resource, withResource, score };
};
const disable = (id: string): Change => {
  return { kind: "setResourceMeta", ids: [id], values: { "target-role": "Stopped" } };
};
const BOTH = [create("ip"), create("web")];
const COPY: Change = { ...create("copy"), clone: { id: null, meta: {} } };
const COLOCATE = "lbctl constraint colocation add web with ip INFINITY";

function settle(changes: readonly Change[]) {
  const settings = { seed: 1, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...settings, quorum: TWO_NODE });
  for (const { side } of sim.hosts) sim.startNode(side);
  sim.runMs(2000);
  const all = [...FIRST_CHANGES.filter(({ kind }) => kind === "setProperties"), ...changes];
  ask(sim, 0, { kind: "apply", changes: all, isDryRun: false, by: "test", atWallMs: 0 });
  sim.runMs(5000);
  const [host] = sim.hosts;
  return { sim, status: describeStatus(host.agent?.state() ?? assert.fail(), host.clockMs()) };
}

suite("the headline with constraints that are missing or wrong", () => {
  const unserved: readonly (readonly [string, readonly Change[], string])[] = [
    ["no constraint", BOTH, COLOCATE],
    ["an order alone", [...BOTH, ORDER], COLOCATE],
    [
      "a colocation that keeps them apart",
      [...BOTH, colocate("web", "ip", "-INFINITY")],
      `lbctl constraint delete web-with && ${COLOCATE}`,
    ],
    [
      "a weak colocation",
      [...BOTH, colocate("web", "ip", "10"), on("ip", "a"), on("web", "b")],
      `lbctl constraint delete web-with && ${COLOCATE}`,
    ],
    [
      "an address that is tied only to a mail",
      [
        ...BOTH,
        dummy("mail", "MailTo"),
        colocate("mail", "ip", "INFINITY"),
        on("ip", "a"),
        on("web", "b"),
      ],
      COLOCATE,
    ],
    [
      "a clone that is banned from the address's node",
      [create("ip"), COPY, on("ip", "a"), on("copy-clone", "a", "-INFINITY")],
      "lbctl constraint colocation add ip with copy-clone INFINITY",
    ],
    ["a disabled server", [...PAIR.changes, disable("web")], "lbctl resource enable web"],
    ["a disabled address", [create("ip"), COPY, disable("ip")], "lbctl resource enable ip"],
  ];
  for (const [name, changes, fix] of unserved) {
    test(`with ${name}, clients are not served and the status says so`, () => {
      const { sim, status } = settle(changes);
      sim.headline.judgeNow();
      assert.doesNotMatch(judgeStatus(status).state, /^Serving/);
      assert.equal(renderMonLine(status).isOk, false);
      assert.deepEqual(
        status.findings.filter(isAboutClients).map((one) => [one.code, one.fix]),
        [["address-unserved", fix]],
      );
    });
  }

  const ON_BOTH = /^Serving on a \(192\.0\.2\.10\) and b \(192\.0\.2\.11\)\./;
  const separate = [create("ip2"), dummy("mail"), colocate("mail", "ip2", "INFINITY")];
  const quiet: readonly (readonly [string, readonly Change[], RegExp])[] = [
    ["an address alone", [create("ip")], /^Serving on a\b/],
    ["two sites on two nodes", TWO.changes, ON_BOTH],
    ["a site and another service", [...PAIR.changes, ...separate], ON_BOTH],
    [
      "a second address with a place of its own",
      [...PAIR.changes, create("ip2"), on("ip", "a"), on("ip2", "b")],
      ON_BOTH,
    ],
    [
      "a helper on the standby",
      [...PAIR.changes, dummy("job"), on("job", "b")],
      /^Serving on a(?! and)/,
    ],
  ];
  for (const [name, changes, line] of quiet) {
    test(`${name}: no warning`, () => {
      const { status } = settle(changes);
      assert.match(judgeStatus(status).state, line);
      assert.deepEqual(status.findings, []);
    });
  }

  test("a second address without a server is named, and pages nobody", () => {
    const { status } = settle([...PAIR.changes, on("ip", "a"), create("ip2")]);
    assert.deepEqual(
      status.findings.map(({ code, node }) => [code, node]),
      [["address-alone", "b"]],
    );
    assert.match(judgeStatus(status).state, /^Serving on a(?! and)/);
    assert.equal(renderMonLine(status).isOk, true);
  });

  test("every mix of places and constraints passes the judge", function () {
    this.timeout(60_000);
    const ties = [[], [ORDER], ...["INFINITY", "10", "-10"].map((s) => [colocate("web", "ip", s)])];
    const places = [[on("ip", "a"), on("web", "b")], [on("web", "a", "-INFINITY")], []];
    for (const tie of ties)
      for (const place of places) settle([...BOTH, ...tie, ...place]).sim.headline.judgeNow();
  });
});
