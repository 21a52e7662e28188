import type { NodeHistory, OperationRecord, ResourceHistory, ResourceId } from "../model/index.ts";
import { isFailure } from "./judge.ts";
import { giveUpLeftActive, releaseLocks } from "./locks.ts";

/** What an operator's command does to a history; `failures` is `failcount reset`. */
export type Forgetting = "failures" | "cleanup" | "refresh" | "restart";

/** The history after such a command for one resource: in the agent, and in a preview. */
export function applyForgetting(
  history: NodeHistory,
  resource: ResourceId,
  what: Forgetting,
): NodeHistory {
  if (isProbedAgain(history, resource, what)) return forgetResource(history, resource);
  if (what === "restart") return markForRestart(history, resource);
  return what === "failures" ? clearFailures(history, resource) : history;
}

/** True when the whole resource is forgotten: by any refresh, and by a cleanup if it has failed. */
export function isProbedAgain(
  { resources, failcounts }: NodeHistory,
  resource: ResourceId,
  what: Forgetting,
): boolean {
  if (what !== "cleanup") return what === "refresh";
  const isMeant = (entry: { readonly resource: ResourceId }) => entry.resource === resource;
  return failcounts.some(isMeant) || resources.find(isMeant)?.records.some(isFailure) === true;
}

/**
 * The same for a node that is away, and cannot be probed. A refresh releases the resources that are
 * locked to it (shutdown-lock). A resource that was left active there is released only if it is
 * named: people run a general cleanup by habit, and that says nothing about what still runs there.
 */
export function applyForgettingAway(
  history: NodeHistory,
  ids: readonly ResourceId[],
  what: Forgetting,
  isNamed: boolean,
): NodeHistory {
  if (what !== "refresh" && what !== "cleanup") return history;
  const unlocked = what === "refresh" ? ids.reduce(releaseLocks, history) : history;
  return isNamed ? ids.reduce(giveUpLeftActive, unlocked) : unlocked;
}

/**
 * Forgets the failures of a resource, or of all with null: the failcounts and the failed records.
 * If the last start, stop or probe failed, the state is then unknown, so the other records go too
 * and the resource is probed again.
 */
export function clearFailures(history: NodeHistory, resource: ResourceId | null): NodeHistory {
  const isMeant = (id: ResourceId) => resource === null || id === resource;
  return {
    ...history,
    resources: history.resources.map((entry) =>
      isMeant(entry.resource) ? dropFailures(entry) : entry,
    ),
    failcounts: history.failcounts.filter((failcount) => !isMeant(failcount.resource)),
  };
}

/**
 * Takes back the failure that was counted for a monitor whose last result is that failure. Without
 * such a monitor it returns the same history.
 */
export function uncountMonitor(
  history: NodeHistory,
  { resource, records }: ResourceHistory,
): NodeHistory {
  const failed = records.filter((record) => record.intervalMs > 0 && isFailure(record));
  const counted = history.failcounts.find(
    (one) => one.resource === resource && failed.some(({ callId }) => callId === one.last?.callId),
  );
  if (counted === undefined) return history;
  const others = history.failcounts.filter((one) => one !== counted);
  const left = counted.count > 1 ? [{ ...counted, count: counted.count - 1 }] : [];
  return { ...history, failcounts: [...others, ...left] };
}

/** Forgets the records and the failures of a resource: it will be probed again. */
export function forgetResource(history: NodeHistory, resource: ResourceId): NodeHistory {
  return {
    ...history,
    resources: history.resources.filter((entry) => entry.resource !== resource),
    failcounts: history.failcounts.filter((failcount) => failcount.resource !== resource),
  };
}

/** Forgets a recurring operation that was cancelled; its failures stay counted. */
export function forgetOperation(
  history: NodeHistory,
  resource: ResourceId,
  { operation, intervalMs }: { readonly operation: string; readonly intervalMs: number },
): NodeHistory {
  const isMeant = (record: OperationRecord) =>
    record.operation === operation && record.intervalMs === intervalMs;
  return {
    ...history,
    resources: history.resources.map((entry) =>
      entry.resource === resource
        ? { ...entry, records: entry.records.filter((record) => !isMeant(record)) }
        : entry,
    ),
  };
}

/**
 * A digest that no longer fits makes the scheduler restart the resource. The list of parameters
 * that need a restart is removed, because with it a reload might be enough. So are the digests of a
 * record from Pacemaker, which would count instead.
 */
function markForRestart(history: NodeHistory, resource: ResourceId): NodeHistory {
  const mark = ({ pacemaker: _, restart: __, ...rest }: OperationRecord) => ({
    ...rest,
    digest: "restart",
  });
  const resources = history.resources.map((entry) =>
    entry.resource === resource ? { ...entry, records: entry.records.map(mark) } : entry,
  );
  return { ...history, resources };
}

function dropFailures(entry: ResourceHistory): ResourceHistory {
  const failed = entry.records.filter(isFailure);
  if (failed.length === 0) return entry;
  const single = entry.records.filter((record) => record.intervalMs === 0);
  const lastCallId = Math.max(0, ...single.map((record) => record.callId));
  const isStateUnknown = failed.some(
    (record) => record.intervalMs === 0 && record.callId === lastCallId,
  );
  const records = isStateUnknown ? [] : entry.records.filter((record) => !isFailure(record));
  return { ...entry, records };
}
