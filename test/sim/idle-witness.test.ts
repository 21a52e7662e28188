import assert from "node:assert/strict";
import { test } from "mocha";
import { ask, FIRST_CHANGES, PAIR } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import { otherSide } from "./world/network.ts";

test("an idle pair writes nothing to its witness, and each node says that it is answered", () => {
  const settings = { seed: 3, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...settings, quorum: TWO_NODE, witness: "etcd" });
  const store = sim.witness ?? assert.fail("no witness");
  const said = () => sim.hosts.map(({ agent }) => agent?.state().witness?.isPeerAnswered);
  sim.startNode(0);
  sim.startNode(1);
  sim.runMs(3000);
  ask(sim, 0, { kind: "apply", changes: FIRST_CHANGES, isDryRun: false, by: "test", atWallMs: 0 });
  sim.runMs(10_000);
  const { revision } = store;
  // Longer than the interval at which the scheduler runs by itself.
  sim.runMs(16 * 60_000);
  assert.deepEqual([store.revision, said()], [revision, [true, true]]);
  store.troubles.cuts[1] += 1;
  sim.runMs(3000);
  assert.deepEqual(said(), [false, true]);
});

test("a query ends although the socket of a hung agent has overflowed", () => {
  const settings = { seed: 3, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...settings, quorum: TWO_NODE, witness: "etcd" });
  const [host] = sim.hosts;
  const openId = () => host.agent?.state().witness?.open?.askId;
  sim.startNode(0);
  sim.runUntil(10_000, () => openId() !== undefined);
  const askId = openId() ?? assert.fail("no query");
  sim.hangAgent(0);
  for (let packets = 0; packets < 200; packets++) host.agent?.life.receive(() => {});
  sim.runMs(1000);
  sim.unhangAgent(0);
  sim.runMs(3000);
  assert.notEqual(openId(), askId);
});

for (const tokenTimeoutMs of [200, 1000, 5000]) {
  test(`a node whose heartbeat process hangs keeps its right (token ${tokenTimeoutMs} ms)`, () => {
    const settings = { seed: 3, tokenTimeoutMs, isSupervised: true, onLine: null };
    const sim = new Simulation({ ...settings, quorum: TWO_NODE, witness: "etcd" });
    sim.startNode(0);
    sim.startNode(1);
    sim.runMs(3000);
    const changes = [...FIRST_CHANGES, ...PAIR.changes];
    ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
    sim.runMs(10_000);
    const active = sim.hosts.find((host) => host.active.has("web")) ?? assert.fail("no server");
    const other = sim.hosts[otherSide(active.side)];
    active.heartbeat?.life.stop();
    // The agent kills the process after 6 s at most; the right has to hold without that.
    sim.runUntil(sim.timeline.nowMs + 20_000, () => other.active.has("web"));
    assert.equal(other.agent?.state().witness?.separation?.won, null);
  });
}
