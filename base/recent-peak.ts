import type { Instant } from "./step.ts";

/** A reader that polls once per period misses no peak. */
const PERIOD_MS = 60_000;

/** The highest value of the last one to two minutes. */
export interface RecentPeak {
  readonly since: Instant;
  readonly highest: number;
  /** The highest value of the period before `since`. */
  readonly before: number;
}

/** No value yet. */
export const NO_PEAK: RecentPeak = { since: 0, highest: 0, before: 0 };

/** Records a value, 0 or more. Returns the same object when nothing changes. */
export function notePeak(peak: RecentPeak, value: number, now: Instant): RecentPeak {
  const ageMs = now - peak.since;
  if (ageMs < PERIOD_MS) return value <= peak.highest ? peak : { ...peak, highest: value };
  return { since: now, highest: value, before: ageMs < 2 * PERIOD_MS ? peak.highest : 0 };
}

/** The current peak; 0 when no value was recorded recently. */
export function readPeak(peak: RecentPeak, now: Instant): number {
  const { highest, before } = notePeak(peak, 0, now);
  return Math.max(highest, before);
}
