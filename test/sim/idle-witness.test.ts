import assert from "node:assert/strict";
import { test } from "mocha";
import { ask, FIRST_CHANGES } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";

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
