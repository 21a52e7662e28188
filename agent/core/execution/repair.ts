import { type Instant, OCF_STATUS } from "../../../base/index.ts";
import type { OperationOutcome, OperationRequest } from "../model/index.ts";

/**
 * Most repairs in place that may hide a failure within the time below; after more the failure is
 * reported. A person who tries things out stays below this limit, a script that fights for an
 * address does not.
 */
const REPAIRS_MAX = 12;
const REPAIRS_WITHIN_MS = 60_000;

/** Exit statuses of the failures that a repair can fix. */
const REPAIRABLE: readonly number[] = [OCF_STATUS.notRunning, OCF_STATUS.error];

/** True when a recurring monitor has found a failure that its agent may repair in place. */
export function isRepairable(order: OperationRequest, found: OperationOutcome): boolean {
  if (order.operation !== "monitor" || order.intervalMs === 0) return false;
  return found.kind === "exited" && REPAIRABLE.includes(found.status);
}

/**
 * The repairs of a resource that count, including this one; null: it was repaired so often that the
 * failure has to be reported (docs/decisions/0006).
 */
export function countRepair(
  repairedAt: readonly Instant[],
  now: Instant,
): readonly Instant[] | null {
  const recent = repairedAt.filter((at) => now - at < REPAIRS_WITHIN_MS);
  return recent.length < REPAIRS_MAX ? [...recent, now] : null;
}
