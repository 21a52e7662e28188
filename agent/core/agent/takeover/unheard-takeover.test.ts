import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { playScenario } from "../../../../test/sim/scenario-script.ts";
import type { Simulation } from "../../../../test/sim/simulation.ts";

/**
 * Whether clients find the standby again. It has taken over while none of its neighbours answered,
 * and the network then forgets its announcement.
 */
function isAnnouncedAgain(cluster: string): boolean {
  const steps = [
    `cluster of token 1000 ms, supervised${cluster}`,
    ...["start a", "start b", "run 3 s", "create protected pair on a", "run 5 s"],
    ...["the neighbours are dead", "crash a", "run until b + ip", "run 1500 ms"],
    ...["the provider loses ip", "run 10 s"],
  ];
  const played: Simulation[] = [];
  playScenario(steps.map((step) => `> ${step}`).join("\n"), (sim) => played.push(sim));
  return played.some(({ network }) => network.announced.has("ip"));
}

suite("a takeover while no neighbour answers", () => {
  for (const arbiter of ["a witness", "a fence device"]) {
    test(`is an ordinary one if ${arbiter} has allowed it`, () => {
      assert.equal(isAnnouncedAgain(`, with ${arbiter}`), true);
    });
  }

  test("repeats no announcement otherwise", () => {
    assert.equal(isAnnouncedAgain(""), false);
  });
});
