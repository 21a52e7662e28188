import { type Instant, OCF_STATUS, rememberFor } from "../../../../base/index.ts";
import { isFoundActive } from "../../history/index.ts";
import {
  type Cib,
  isAddressAgent,
  type NodeHistory,
  type OperationRecord,
  type ResourceHistory,
  type ResourceId,
} from "../../model/index.ts";
import type { ActiveResource, Holding } from "../../replication/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { cloneOf, findPrimitive, isAnonymousInstance } from "./effective-values.ts";

/** Statuses of a monitor that has found the resource promoted, in whatever condition. */
const PROMOTED: ReadonlySet<number> = new Set([
  OCF_STATUS.promoted,
  OCF_STATUS.failedPromoted,
  OCF_STATUS.degradedPromoted,
]);

/**
 * True when the last thing known of the resource on this node is that it runs, may run, or is being
 * started or stopped: anything but a sure stop. Used to drop and to wait, where doubt means active.
 */
export function isActive(history: ResourceHistory): boolean {
  const newest = newestRecord(history);
  if (newest === null) return false;
  const { outcome, operation } = newest;
  if (outcome.kind === "exited") {
    if (operation === "stop") return outcome.status !== OCF_STATUS.ok;
    if (operation === "monitor") return isRunningStatus(outcome.status);
    return outcome.status !== OCF_STATUS.notRunning;
  }
  return outcome.kind !== "notSpawned" || operation === "stop";
}

/** The last operation on the resource on this node; null: nothing is known of it. */
export function newestRecord({
  records,
}: Pick<ResourceHistory, "records">): OperationRecord | null {
  return records.reduce(newerOf, null);
}

function newerOf(best: OperationRecord | null, record: OperationRecord): OperationRecord {
  return best === null || record.callId > best.callId ? record : best;
}

/** The last operation on a resource in the history of a node; null: there is none. */
export function newestRecordOf({ resources }: NodeHistory, id: ResourceId): OperationRecord | null {
  const own = resources.find(({ resource }) => resource === id);
  return own === undefined ? null : newestRecord(own);
}

/** The record whose result has changed last. Of two monitors, that may be the older one. */
export function latestResultOf({ resources }: NodeHistory, id: ResourceId): OperationRecord | null {
  const records = resources.find(({ resource }) => resource === id)?.records ?? [];
  return (
    records.toSorted((a, b) => a.changedAt - b.changedAt || a.callId - b.callId).at(-1) ?? null
  );
}

/** The ids of all resources that are, or may be, active on a node. */
export const listActiveIds = rememberFor(({ resources }: NodeHistory): readonly ResourceId[] =>
  resources.filter(isActive).map(({ resource }) => resource),
);

/** Addresses that this node has begun to hand over and still has, or is about to receive. */
export const listOpenHandovers = rememberFor(({ resources }: NodeHistory): readonly ResourceId[] =>
  resources.filter(isInHandover).map(({ resource }) => resource),
);

export function isInHandover({ lastCall, records }: ResourceHistory): boolean {
  if (lastCall !== undefined && !isAddressAgent(lastCall.agent)) return false;
  let last: OperationRecord | null = null;
  for (const one of records) {
    if (one.operation !== "stop" || one.outcome.kind !== "pending") last = newerOf(last, one);
  }
  const isArriving = last?.operation === "migrate_from" && !hasSucceeded(last);
  return isArriving || last?.operation === "migrate_to";
}

export function hasSucceeded({ outcome }: Pick<OperationRecord, "outcome">): boolean {
  return outcome.kind === "exited" && outcome.status === OCF_STATUS.ok;
}

/**
 * True when the last thing known is that the resource is promoted here, may be, or is on its way to
 * or from it. Doubt means promoted.
 */
export function isPromoted(entry: ResourceHistory): boolean {
  return findPromoted(entry) === true;
}

/** The same; null: no operation has shown the role. */
export function findPromoted({ records }: ResourceHistory): boolean | null {
  const telling = records.filter(({ outcome }) => outcome.kind !== "notSpawned");
  const ordered = telling.toSorted((a, b) => a.callId - b.callId);
  return ordered.reduce<boolean | null>((was, record) => tellPromoted(record) ?? was, null);
}

/**
 * Lists the active resources and promoted roles that must be on one node only, each with the time
 * since its start or promotion. In the order of the history.
 */
export function listActive(
  history: NodeHistory,
  cib: Cib,
  now: Instant,
): readonly ActiveResource[] {
  return history.resources
    .filter(isActive)
    .filter((entry) =>
      isExclusive(cib, { resource: entry.resource, isPromoted: isPromoted(entry) }),
    )
    .map((entry) => {
      const began = isAnonymousInstance(cib, entry.resource) ? "promote" : "start";
      const record = entry.records.find(({ operation }) => operation === began);
      const forMs = record === undefined ? null : now - record.changedAt;
      return { resource: entry.resource, forMs };
    });
}

/** True for a fence device: clients do not need it. */
export function isFenceDevice(
  cib: Cib,
  { resource, lastCall }: Pick<ResourceHistory, "resource" | "lastCall">,
): boolean {
  return (findPrimitive(cib, resource)?.agent ?? lastCall?.agent)?.standard === "stonith";
}

/** True when a second copy on the other node is forbidden. */
export function isExclusive(cib: Cib, entry: Pick<Holding, "resource" | "isPromoted">): boolean {
  const clone = cloneOf(cib, entry.resource);
  if (clone === null || clone.isUnique) return true;
  return clone.isPromotable && clone.promotedMax < cib.nodes.length && entry.isPromoted;
}

/** Whether the resource is promoted after this operation; null: the record does not show it. */
function tellPromoted(record: OperationRecord): boolean | null {
  const { operation, outcome } = record;
  switch (operation) {
    case "promote":
      return true;
    case "demote":
    case "stop":
    case "start":
      return hasSucceeded(record) ? false : null;
    case "monitor":
      if (outcome.kind !== "exited") return null;
      if (PROMOTED.has(outcome.status)) return true;
      // Most agents report a failure in the same way in both roles.
      return isFoundActive(outcome.status) || !isRunningStatus(outcome.status) ? false : null;
    default:
      return null;
  }
}

/** A monitor's "not running", "not installed" and "not configured" say that nothing runs. */
function isRunningStatus(status: number): boolean {
  return (
    status !== OCF_STATUS.notRunning &&
    status !== OCF_STATUS.notInstalled &&
    status !== OCF_STATUS.notConfigured
  );
}

/** The names of the resources that were active when the leave began, by what became of them. */
export function sortLeft(state: AgentState) {
  const had = state.stopping?.had ?? [];
  const [here, there] = [listActiveIds(state.localHistory), listActiveIds(state.peerHistory)];
  const names = (ids: readonly ResourceId[]): string => ids.join(" ");
  return {
    moved: names(had.filter((id) => !here.includes(id) && there.includes(id))),
    stopped: names(had.filter((id) => !here.includes(id) && !there.includes(id))),
    stayed: names(had.filter((id) => here.includes(id))),
  };
}

export function historyOf({ localHistory, peerHistory }: AgentState, isHere: boolean): NodeHistory {
  return isHere ? localHistory : peerHistory;
}

/** The address with which the resource was last called; null: it is no address. */
export function ipOf({ lastCall }: ResourceHistory): string | null {
  if (lastCall === undefined || !isAddressAgent(lastCall.agent)) return null;
  return lastCall.parameters["ip"] ?? null;
}
