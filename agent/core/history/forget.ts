/** Records that end: by a cleanup, by their age, or with a lock. */

import { OCF_STATUS } from "../../../base/index.ts";
import {
  emptyHistory,
  type NodeHistory,
  type OperationRecord,
  type ResourceHistory,
  type ResourceId,
} from "../model/index.ts";
import { isFailure, isProbe } from "./judge.ts";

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

// Resources that are kept for a node which was stopped cleanly. `lockedSinceS` in their history:
// they were stopped with it, and shutdown-lock is on. `wasLeftActive`: they were not managed, so
// they were left as they are. The node notes both, and its peer remembers them while it is away.

/**
 * True for a result that shows the resource stopped, or may yet show it: the lock then stays. Any
 * other result ends the lock, as with Pacemaker.
 */
export function staysLocked(record: OperationRecord): boolean {
  const { operation, outcome } = record;
  if (operation === "stop") return outcome.kind === "exited" && outcome.status === OCF_STATUS.ok;
  if (!isProbe(record)) return false;
  if (outcome.kind === "pending") return true;
  return outcome.kind === "exited" && outcome.status === OCF_STATUS.notRunning;
}

/** Reduces the history of a node that left cleanly to what is kept for it. */
export function keepLocks({ node, resources }: NodeHistory): NodeHistory {
  const kept = resources.flatMap((entry): readonly ResourceHistory[] => {
    if (entry.wasLeftActive === true) return [entry];
    return entry.lockedSinceS === undefined ? [] : [{ ...entry, records: [], repairs: 0 }];
  });
  return { ...emptyHistory(node), resources: kept };
}

/**
 * The same for a node that left without a goodbye: only what was kept for it before its last
 * return.
 */
export function keepFormerLocks(history: NodeHistory): NodeHistory {
  const resources = history.resources.filter(
    ({ records, wasLeftActive }) => records.length === 0 || wasLeftActive === true,
  );
  return keepLocks({ ...history, resources });
}

/** Notes that the node leaves while the resource is active there and not managed. */
export function markLeftActive(history: NodeHistory, resource: ResourceId): NodeHistory {
  const resources = history.resources.map(
    (entry): ResourceHistory =>
      entry.resource === resource ? { ...entry, wasLeftActive: true } : entry,
  );
  return { ...history, resources };
}

/** Reverses `markLeftActive` when the node stays after all. */
export function unmarkLeftActive(history: NodeHistory, resource: ResourceId): NodeHistory {
  const resources = history.resources.map((entry): ResourceHistory => {
    const { wasLeftActive: _, ...rest } = entry;
    return entry.resource === resource ? rest : entry;
  });
  return { ...history, resources };
}

/** A person says that the resource is not active any more on the node that was stopped. */
export function giveUpLeftActive(history: NodeHistory, resource: ResourceId): NodeHistory {
  const resources = history.resources.filter(
    (entry) => entry.resource !== resource || entry.wasLeftActive !== true,
  );
  return { ...history, resources };
}

/**
 * The history of a node that is back, with the locks that were kept while it was away. Resources
 * that it has already started or found active lose their lock. Resources that were left active are
 * left to the node's own probes.
 */
export function addLocks(
  history: NodeHistory,
  former: NodeHistory,
  isActive: (entry: ResourceHistory) => boolean,
): NodeHistory {
  const kept = keepFormerLocks(former).resources.filter(
    ({ wasLeftActive }) => wasLeftActive !== true,
  );
  const locks = new Map(kept.map(({ resource, lockedSinceS }) => [resource, lockedSinceS]));
  const known = history.resources.map((entry): ResourceHistory => {
    const lockedSinceS = locks.get(entry.resource);
    return lockedSinceS === undefined || isActive(entry) ? entry : { ...entry, lockedSinceS };
  });
  const names = new Set(known.map(({ resource }) => resource));
  const others = kept.filter(({ resource }) => !names.has(resource));
  return { ...history, resources: [...known, ...others] };
}

/** Gives up the lock of a resource, or all with null; an entry that held nothing else goes. */
export function releaseLocks(history: NodeHistory, resource: ResourceId | null): NodeHistory {
  const resources = history.resources.flatMap((entry): readonly ResourceHistory[] => {
    const isMeant = resource === null || entry.resource === resource;
    if (!isMeant || entry.lockedSinceS === undefined) return [entry];
    const { lockedSinceS: _, ...rest } = entry;
    return rest.records.length === 0 ? [] : [rest];
  });
  return { ...history, resources };
}
