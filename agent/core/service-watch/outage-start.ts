/** The start of an outage that the watch has just found. */
import type { Instant } from "../../../base/index.ts";
import type { ClientCounts, ClientReport } from "../model/index.ts";

/** Before clients were first seen to fail they may have done so for this long: most, or some. */
const SAMPLE_MS = 1000;
const UNNOTICED_MS = 3000;
/** A fault that is so much older than the first failure of a client had spared them until then. */
const UNMET_MS = 10_000;

interface Evidence {
  /** The last report of each host. */
  readonly reports: readonly (ClientReport | null)[];
  /** The last good answer to a client, if a report says that those have stopped. */
  readonly turnedAt: Instant;
  /** The first probe that has met the fault. */
  readonly probedAt: Instant;
  /** True if no probe has found the fault: `probedAt` is when clients began to get no answer. */
  readonly isCounted?: boolean;
}

/** Clients were surely served until `servedAt`, and have surely failed since `failedAt`. */
export function boundOutageStart(
  { reports, turnedAt, probedAt, isCounted }: Evidence,
  now: Instant,
): { readonly servedAt: Instant; readonly failedAt: Instant } {
  const silent = reports.flatMap((report) => (report && report.silentMs > 0 ? [report] : []));
  // Probes are rare, so the last good answer to a client tells better when it began.
  const seenAt = silent.length > 0 ? turnedAt : now;
  const wasUnmet = isCounted !== true && seenAt - probedAt > UNMET_MS;
  const beganAt = wasUnmet ? seenAt : Math.min(seenAt, probedAt);
  const isProven = silent.some(({ counts }) => counts.some(provesFailure));
  return {
    servedAt: beganAt - (silent.length > 0 ? SAMPLE_MS : UNNOTICED_MS),
    failedAt: isProven ? beganAt : Math.max(beganAt, probedAt),
  };
}

/**
 * True if errors were counted, or the kernel (the resource "") completes no more connections. A log
 * that merely stops is no proof: httpd answers first, and then waits for the log's disk.
 */
function provesFailure({ resource, state }: ClientCounts): boolean {
  return state === "failing" || (resource === "" && state === "missing");
}
