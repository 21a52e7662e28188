import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Change } from "../../agent/core/model/index.ts";
import { ADDRESSES, ask, createResource, FIRST_CHANGES, tie } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import type { Host } from "./world/host.ts";
import type { Side } from "./world/network.ts";

/** Ways in which the host that has the group loses it. */
const LOSSES = {
  "takeover by the host that is left": (sim: Simulation, side: Side) => sim.crash(side),
  "move to the host that does not schedule": (sim: Simulation, side: Side) => {
    const { dc, identity } = sim.hosts[side].agent?.state() ?? assert.fail("no agent");
    assert.equal(dc, identity.local.name);
    apply(sim, [{ kind: "setNodeAttributes", node: dc, values: { standby: "on" } }]);
  },
};

function apply(sim: Simulation, changes: readonly Change[]): void {
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
}

/** A host loses a group of addresses and a server; the other host, and its starts. */
function moved(
  lose: (sim: Simulation, side: Side) => void,
  prepare: (left: Host) => void,
): { readonly left: Host; readonly runs: string[]; readonly failed: ReadonlySet<string> } {
  const settings = { seed: 3, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...settings, quorum: TWO_NODE });
  sim.startNode(0);
  sim.runMs(3000);
  sim.startNode(1);
  sim.runMs(3000);
  apply(sim, [...FIRST_CHANGES, ...ADDRESSES.changes]);
  sim.runMs(10_000);
  const side: Side = sim.hosts[0].active.has("ip") ? 0 : 1;
  const left = sim.hosts[side === 0 ? 1 : 0];
  prepare(left);
  const runs: string[] = [];
  const noteRun = sim.checks.noteRun.bind(sim.checks);
  sim.checks.noteRun = (host, order) => {
    if (order.operation === "start") runs.push(`${sim.timeline.nowMs} ${order.resource}`);
    noteRun(host, order);
  };
  lose(sim, side);
  // Each retry clears a failcount, so they are collected all along.
  const failed = new Set<string>();
  sim.runUntil(sim.timeline.nowMs + 10_000, () => {
    const failcounts = left.agent?.state().localHistory.failcounts ?? [];
    for (const { resource } of failcounts) failed.add(resource);
    return false;
  });
  return { left, runs, failed };
}

for (const [name, lose] of Object.entries(LOSSES)) {
  suite(`a group of addresses in a simulated ${name}`, () => {
    test("all are handed over at once, the server when they are there", () => {
      const { left, runs } = moved(lose, () => {});
      assert.deepEqual([...left.active.keys()].sort(), [...ADDRESSES.resources].sort());
      const times = new Map(runs.map((run) => [run.split(" ")[1], Number(run.split(" ")[0])]));
      const { ip = 0, web = 0, ...others } = Object.fromEntries(times);
      assert.deepEqual(others, { ip2: ip, ip3: ip, ip4: ip });
      assert.ok(web > ip, `server at ${web} ms, addresses at ${ip} ms`);
    });

    test("behind one that fails nothing runs, and nothing else counts as failed", () => {
      const { left, failed } = moved(lose, (host) => host.troubles.set("ip2 start", "fails"));
      assert.deepEqual([...left.active.keys()], ["ip"]);
      assert.deepEqual([...failed], ["ip2"]);
    });
  });
}

test("so many addresses that their events come in bursts are handed over, and taken back", () => {
  const settings = { seed: 3, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...settings, quorum: TWO_NODE });
  const ids = Array.from({ length: 26 }, (_, index) => `ip${index + 2}`);
  const create = (id: string): Change => ({
    ...createResource(id, { group: "service", intervalS: 15 }),
    meta: { "allow-migrate": "true" },
  });
  const setStandby = (node: string, standby: string): void => {
    apply(sim, [{ kind: "setNodeAttributes", node, values: { standby } }]);
    sim.runMs(8000);
  };
  sim.startNode(0);
  sim.startNode(1);
  sim.runMs(3000);
  setStandby("b", "on");
  apply(sim, [...FIRST_CHANGES, ...ids.map(create)]);
  sim.runMs(3000);
  apply(sim, [{ kind: "setNodeAttributes", node: "b", values: { standby: "off" } }]);
  setStandby("a", "on");
  const arrived = sim.hosts[1].agent
    ?.state()
    .localHistory.resources.filter(({ records }) =>
      records.some(({ operation }) => operation === "migrate_from"),
    );
  assert.deepEqual([arrived?.length, sim.hosts[0].active.size], [ids.length, 0]);
  setStandby("a", "off");
  sim.crash(1);
  sim.runMs(3000);
  assert.equal(sim.hosts[0].active.size, ids.length);
});

// A plan keeps the point "the group runs" only where many wait for many.
for (const [name, lose] of Object.entries(LOSSES)) {
  test(`eight servers that wait for nine addresses start in one plan, in a ${name}`, () => {
    const lines: string[] = [];
    const onLine = (line: string): void => void lines.push(line);
    const settings = { seed: 3, tokenTimeoutMs: 1000, isSupervised: true, onLine };
    const sim = new Simulation({ ...settings, quorum: TWO_NODE });
    const addresses = Array.from({ length: 9 }, (_, index) => `ip${index + 2}`);
    const servers = Array.from({ length: 8 }, (_, index) => `web${index + 2}`);
    sim.startNode(0);
    sim.runMs(3000);
    sim.startNode(1);
    sim.runMs(3000);
    apply(sim, [
      ...FIRST_CHANGES,
      ...addresses.map((id) => createResource(id, { group: "service", intervalS: 15 })),
      ...servers.map((id) => createResource(id, { group: null, intervalS: 15 })),
      ...servers.flatMap((id) => tie(id, "service")),
    ]);
    sim.runMs(5000);
    lines.length = 0;
    lose(sim, 0);
    sim.runMs(10_000);
    assert.deepEqual([...sim.hosts[1].active.keys()].sort(), [...addresses, ...servers].sort());
    assert.equal(lines.filter((line) => line.includes("transitionStarted")).length, 1);
  });
}
