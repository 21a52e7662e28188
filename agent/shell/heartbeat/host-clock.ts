/** The time of day on this host `agoMs` ago, as people read it: `10:41:07`. */
export function timeOfDay(agoMs: number): string {
  return new Date(Date.now() - agoMs).toTimeString().slice(0, 8);
}

/**
 * Milliseconds of the host's monotonic clock (CLOCK_MONOTONIC on Linux): unlike
 * `performance.now()`, which begins with each process, it is the same in all processes of a host.
 */
export function hostMonotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
