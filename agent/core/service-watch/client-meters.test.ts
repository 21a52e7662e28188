import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  addCount,
  addPortCount,
  judgePort,
  type PortMeter,
  percentGood,
  startMeter,
  stateOf,
} from "./client-meters.ts";

suite("the share of good answers", () => {
  for (const [name, good, silentMs, percent] of [
    ["is gone as soon as a host that served fails", 20, 250, 0],
    ["outlasts a moment without one where most have been errors", 4, 250, 18],
    ["is gone there too when none comes any more", 4, 1000, 0],
  ] as const) {
    test(name, () => {
      let meter = startMeter(0, 0);
      for (let now = 250; now <= 20_000 + silentMs; now += 250) {
        const count = now > 20_000 ? { good: 0, bad: 20 } : { good, bad: 20 - good };
        meter = addCount(meter, count, now);
      }
      assert.deepEqual([stateOf(meter), percentGood(meter)], ["failing", percent]);
    });
  }
});

suite("the kernel's counts of a port", () => {
  // Requests, answers and acknowledgements so far, at readings half a second apart.
  for (const [arrived, answered, acknowledged, usualDrops, outcome] of [
    [[3, 6, 9, 12], [0, 0, 0, 0], [0, 0, 0, 0], 0, "dropped"],
    [[3, 6, 9, 12], [3, 6, 9, 12], [0, 0, 0, 0], 0, "dropped"],
    [[3, 6, 9, 12], [0, 0, 0, 0], [9, 18, 27, 36], 0, "dropped"],
    [[3, 6, 9, 12], [0, 0, 0, 0], [0, 0, 0, 0], 6000, "unanswered"],
    [[300, 600, 900, 1200], [1, 1, 2, 2], [3, 3, 6, 6], 0, "ok"],
    [[1, 2, 2, 3], [0, 0, 0, 0], [0, 0, 0, 0], 0, "unanswered"],
    [[50, 50, 50, 50], [0, 0, 0, 0], [0, 0, 0, 0], 0, "quiet"],
  ] as const) {
    test(`${arrived} with ${answered} and ${acknowledged}, ${usualDrops} usual: ${outcome}`, () => {
      const meter = arrived.reduce<PortMeter | undefined>((known, count, at) => {
        const counts = { answered: answered[at] ?? 0, acknowledged: acknowledged[at] ?? 0 };
        return addPortCount(known, { ip: "", port: 80, arrived: count, ...counts }, 500 * at);
      }, undefined);
      const host = { missedUntilAt: 0, usualDrops, noise: usualDrops };
      const silence = { forMs: 1500, longestPauseMs: 0 };
      const judge = (more: Partial<PortMeter>) =>
        judgePort({ ...(meter ?? assert.fail()), ...more }, { ...host, ...silence });
      assert.equal(judge({ wereServed: true }), outcome);
      // The half-open connections of strangers prove nothing.
      const isHalfOpen = outcome === "dropped" && answered[0] > 0;
      assert.equal(judge({}), isHalfOpen ? "unanswered" : outcome);
    });
  }
});
