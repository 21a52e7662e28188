import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { beatMs, NO_PROBES, stepProber } from "../../core/service-watch/index.ts";
import { untilProbeBeatMs } from "./beat-timer.ts";

const BEAT = { kind: "beat", peer: null } as const;
const PHASES = Array.from({ length: 1000 }, (_, phaseMs) => 60_000 + phaseMs);

/** True if the prober takes the beat after the one at `atMs` for a standstill. */
function hasStoodStill(atMs: number, lateMs: number): boolean {
  const { prober } = stepProber(NO_PROBES, BEAT, atMs);
  const nextMs = atMs + untilProbeBeatMs(beatMs(prober, atMs), atMs) + lateMs;
  return stepProber(prober, BEAT, nextMs).prober.stoodStillAt === nextMs;
}

suite("the beats of the probes", () => {
  test("a beat that is on time voids no probe, whenever the calm pace begins", () => {
    assert.deepEqual(PHASES.filter((atMs) => hasStoodStill(atMs, 50)).slice(0, 3), []);
  });

  test("a process that has stood still for a second notices it", () => {
    assert.ok(hasStoodStill(60_000, 1000));
  });

  test("beats fall on multiples of their pace, and an early timer hits none twice", () => {
    for (const paceMs of [250, 1000]) {
      for (const atMs of PHASES) assert.equal((atMs + untilProbeBeatMs(paceMs, atMs)) % paceMs, 0);
      assert.equal(untilProbeBeatMs(paceMs, 59_999), paceMs + 1);
    }
  });
});
