import { OCF_STATUS } from "../../../base/index.ts";
import {
  emptyHistory,
  type NodeHistory,
  type OperationRecord,
  type ResourceHistory,
  type ResourceId,
} from "../model/index.ts";
import { isProbe } from "./judge.ts";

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
