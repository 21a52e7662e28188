/** The requests and connections that clients have lost, as far as they were counted. */
import type { ClusterEvent } from "../model/index.ts";
import type { Failover } from "./find-failover.ts";
import { numberOf } from "./read-facts.ts";

/** Connections are reset this soon after the outage that has broken them. */
const RESET_WITHIN_MS = 5000;
/** For this long after a drain, the peer's list may have connections that are closed or counted. */
const LISTED_FOR_MS = 30_000;

/** The counts of one event. */
export interface ClientLoss {
  readonly id: string;
  readonly atWallMs: number;
  readonly failedRequests: number;
  readonly resetConnections: number;
}

/** The losses among ordered events. */
export function listClientLosses(events: readonly ClusterEvent[]): readonly ClientLoss[] {
  let drainedAtMs = -Infinity;
  return events.flatMap((event) => {
    const { id, code, atWallMs } = event;
    if (code === "drainEnded") drainedAtMs = atWallMs;
    const isReset = code === "connectionsReset" && atWallMs - drainedAtMs > LISTED_FOR_MS;
    const resetConnections = numberOf(event, isReset ? "count" : "cut");
    const failedRequests = numberOf(event, "failedRequests");
    const loss = { id, atWallMs, failedRequests, resetConnections };
    return failedRequests + resetConnections === 0 ? [] : [loss];
  });
}

/** The sums of these losses. */
export function sumClientLosses(losses: readonly ClientLoss[]) {
  return {
    failedRequests: losses.reduce((sum, one) => sum + one.failedRequests, 0),
    resetConnections: losses.reduce((sum, one) => sum + one.resetConnections, 0),
  };
}

/** The losses of one interruption; null: none were counted. */
export function countClientLosses(losses: readonly ClientLoss[], failover: Failover) {
  const { fromWallMs, untilWallMs, outages, lostHost } = failover;
  const untilMs = (untilWallMs ?? Infinity) + RESET_WITHIN_MS;
  // The watch may report the end of an outage long after it.
  const own = losses.filter(
    ({ id, atWallMs }) =>
      (atWallMs >= fromWallMs && atWallMs <= untilMs) ||
      outages.some(({ endedBy }) => id === endedBy),
  );
  const { failedRequests, resetConnections } = sumClientLosses(own);
  return {
    failedRequests: failedRequests || null,
    resetConnections: Math.max(resetConnections, lostHost?.cut ?? 0) || null,
  };
}
