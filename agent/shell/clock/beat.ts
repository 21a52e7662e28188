/**
 * Time until the next multiple of `periodMs` on the monotonic clock. It is at least half a period,
 * so that no beat is hit twice. Timers that use it expire together and wake this process once.
 */
export function untilBeatMs(periodMs: number, nowMs = performance.now()): number {
  const restMs = periodMs - (Math.floor(nowMs) % periodMs);
  return restMs < periodMs / 2 ? restMs + periodMs : restMs;
}
