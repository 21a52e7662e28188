/** Times the beats of the probes. */
import { STOOD_STILL_MS } from "../../core/service-watch/index.ts";
import { untilTimelyBeatMs } from "../clock.ts";

/**
 * Time until the next beat at this pace. The prober takes a late beat for a standstill, which voids
 * its open probes. So a new pace falls into step with the other timers by an early beat.
 */
export function untilProbeBeatMs(paceMs: number, nowMs: number): number {
  return untilTimelyBeatMs(paceMs, nowMs, STOOD_STILL_MS / 2);
}
