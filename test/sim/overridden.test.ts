import assert from "node:assert/strict";
import { test } from "mocha";
import { describeStatus } from "../../agent/core/agent/index.ts";
import type { Change } from "../../agent/core/model/index.ts";
import { ask, FIRST_CHANGES, PAIR } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";
import type { Side } from "./world/network.ts";

const set = (name: string, value: string): Change => ({
  kind: "setProperties",
  values: { [name]: value },
});

/** The findings of both nodes after each side has made its change, and `winner` has made more. */
function afterSplit(first: Change, second: Change, winner: Side) {
  const settings = { seed: 1, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...settings, quorum: TWO_NODE });
  const apply = (side: Side, changes: readonly Change[], command: string): void => {
    const given = { changes, isDryRun: false, by: "test", atWallMs: sim.hosts[side].wallMs() };
    ask(sim, side, { kind: "apply", ...given, asked: { command, at: "" } });
    sim.runMs(1000);
  };
  const cut = (by: 1 | -1): void => {
    for (const { side } of sim.hosts) sim.cutTokens(side, by);
    sim.runMs(3000);
  };
  const findLost = () =>
    sim.hosts.map((host) => {
      const { findings } = describeStatus(host.agent?.state() ?? assert.fail(), host.clockMs());
      return findings.filter(({ code }) => code === "lost-change").map(({ fix }) => fix);
    });
  for (const { side } of sim.hosts) sim.startNode(side);
  sim.runMs(2000);
  apply(0, FIRST_CHANGES, "");
  cut(1);
  apply(0, [first], "first");
  apply(1, [second], "second");
  apply(winner, [set("stonith-timeout", "70s")], "other");
  cut(-1);
  return { apply, findLost };
}

for (const winner of [0, 1] as const) {
  test(`an overridden setting is named on both nodes, if side ${winner} is adopted`, () => {
    const earlier = set("batch-limit", "3");
    const { apply, findLost } = afterSplit(earlier, set("batch-limit", "4"), winner);
    assert.deepEqual(findLost(), [["first"], ["on a: first"]]);
    apply(0, [earlier], "first");
    assert.deepEqual(findLost(), [[], []]);
  });
}

test("the fix for a resource that both sides created is not the command that is refused", () => {
  const web = PAIR.changes[1];
  assert.ok(web?.kind === "createResource");
  const { findLost } = afterSplit(web, { ...web, meta: { priority: "1" } }, 1);
  const fix = "lbctl config conflicts apply";
  assert.deepEqual(findLost(), [[fix], [`on a: ${fix}`]]);
});
