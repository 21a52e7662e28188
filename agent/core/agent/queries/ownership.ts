/**
 * The ownership record: for each resource and host, whether it is held, released or unknown. The
 * history of operations cannot answer that, because a cleanup or refresh erases it.
 *
 *   any ──a start begins, or an operation finds it running──▶ held
 *   any ──a stop succeeds, or a monitor finds it stopped──▶ released
 *   any ──an operation fails──▶ unknown ◀──a probe begins── released, or no entry
 */
import type { Instant } from "../../../../base/index.ts";
import { isFoundActive } from "../../history/index.ts";
import type {
  NodeHistory,
  OperationRecord,
  ResourceHistory,
  ResourceId,
} from "../../model/index.ts";
import type { ActiveResource, Holding } from "../../replication/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { OwnershipEntry } from "../state/operations-part.ts";
import {
  findPromoted,
  hasSucceeded,
  historyOf,
  ipOf,
  isActive,
  isExclusive,
  isFenceDevice,
  isInHandover,
  listActive,
  newestRecord,
  newestRecordOf,
} from "./active.ts";
import { findPrimitive, isForEveryNode } from "./effective-values.ts";

type Host = keyof AgentState["ownership"];

/** The record after the newest operation of a resource. An erased history changes nothing. */
export function enterHolding(record: readonly OwnershipEntry[], entry: ResourceHistory) {
  const newest = newestRecord(entry);
  if (newest === null) return record;
  const before = record.find(({ resource }) => resource === entry.resource);
  const kept = hasResult(newest) ? undefined : before;
  const call = entry.lastCall ?? entry.probedWith;
  const state = decideState(entry, newest, before);
  const wasInHandover = before?.isInHandover === true && state !== "released";
  const holding: OwnershipEntry = {
    resource: entry.resource,
    state,
    wasActive: hasResult(newest) ? isActive(entry) : kept?.wasActive === true,
    // After a failed probe it may have either role.
    isPromoted: (findPromoted(entry) ?? hasResult(newest)) || kept?.isPromoted === true,
    ip: ipOf(call ? { ...entry, lastCall: call } : entry) ?? before?.ip ?? null,
    nic: entry.lastCall === undefined ? before?.nic : entry.lastCall.parameters["nic"],
    // A probe finds the address on both ends of a handover, so it settles nothing.
    isInHandover: isInHandover(entry) || (wasInHandover && entry.records.every(isUndecided)),
    isStopping:
      newest.operation === "stop"
        ? !hasSucceeded(newest)
        : isUndecided(newest) && kept?.isStopping === true,
  };
  return before ? record.with(record.indexOf(before), holding) : [...record, holding];
}

function decideState(
  entry: ResourceHistory,
  { operation, outcome }: OperationRecord,
  before: Holding | undefined,
): Holding["state"] {
  if (outcome.kind === "pending") {
    const isComing = operation === "start" || operation === "migrate_from";
    return isComing || before?.state === "held" ? "held" : "unknown";
  }
  // An operation that could not be run has neither started nor stopped anything.
  if (outcome.kind === "notSpawned" && before?.wasActive === true) return "unknown";
  if (!isActive(entry)) return "released";
  return outcome.kind === "exited" && isFoundActive(outcome.status) ? "held" : "unknown";
}

/** True for a probe, and for a stop that has not ended. */
function isUndecided({ operation, intervalMs, outcome }: OperationRecord): boolean {
  return operation === "stop" ? outcome.kind === "pending" : operation === "monitor" && !intervalMs;
}

function hasResult(record: OperationRecord | null): boolean {
  return record?.outcome.kind === "exited" || record?.outcome.kind === "timedOut";
}

/** The record of a host, from its history and the entries that the history does not show. */
export function buildOwnership(history: NodeHistory, beside: readonly OwnershipEntry[] = []) {
  return history.resources.reduce(enterHolding, beside);
}

/** The peer's record after its hello. While its new agent still probes, the former entry stands. */
export function greetOwnership(state: AgentState, history: NodeHistory, told: readonly Holding[]) {
  const isProbed = ({ resource }: Holding): boolean =>
    newestRecordOf(history, resource)?.outcome.kind === "pending" &&
    !told.some((one) => one.resource === resource);
  return buildOwnership(history, [...told, ...state.ownership.peer.filter(isProbed)]);
}

/** The entries that the peer cannot rebuild from this host's history. */
export function listBesideHistory(state: AgentState): readonly Holding[] {
  return listUnreleased(state, "local")
    .filter(({ resource, wasActive }) => {
      const newest = newestRecordOf(state.localHistory, resource);
      return newest === null || (wasActive && !hasResult(newest));
    })
    .map(({ nic, isInHandover, isStopping, ...holding }) => holding);
}

/** False for a resource that was deleted after a cleanup: nothing is left to stop it by. */
export function isTracked(state: AgentState, host: Host, { resource }: Holding): boolean {
  if (findPrimitive(state.cib, resource) !== null) return true;
  return newestRecordOf(historyOf(state, host === "local"), resource) !== null;
}

/** What a host holds or may hold. */
export function listUnreleased(state: AgentState, host: Host): readonly OwnershipEntry[] {
  return state.ownership[host].filter(
    (one) => one.state !== "released" && isTracked(state, host, one),
  );
}

/** The ids of what a host holds or may hold. */
export function listUnreleasedIds(state: AgentState, host: Host): readonly ResourceId[] {
  return listUnreleased(state, host).map(({ resource }) => resource);
}

/** True when the resource was started or found on a host, and nothing has failed since. */
export function isHeld(state: AgentState, host: Host, id: ResourceId): boolean {
  return state.ownership[host].some((one) => one.resource === id && one.state === "held");
}

/** True when the resource is confirmed to be stopped on a host. No entry confirms nothing. */
export function isReleased(state: AgentState, host: Host, id: ResourceId): boolean {
  return state.ownership[host].some((one) => one.resource === id && one.state === "released");
}

/** The addresses that a handover may have left on both hosts, of which this one cannot be sure. */
export function listInHandover({ ownership }: AgentState): readonly ResourceId[] {
  return ownership.local.filter((one) => one.isInHandover).map(({ resource }) => resource);
}

/** True when this host is stopping a resource that the peer has started and keeps. */
export function isLeftToPeer({ ownership }: AgentState, id: ResourceId): boolean {
  const [own, theirs] = [ownership.local, ownership.peer].map((record) =>
    record.find(({ resource }) => resource === id),
  );
  const isKept = theirs?.state === "held" && theirs.wasActive && theirs.isStopping !== true;
  return own?.isStopping === true && isKept;
}

/** What two meeting nodes must not both keep, with its age here if the history still has that. */
export function listContestable(state: AgentState, now: Instant): readonly ActiveResource[] {
  const dated = listActive(state.localHistory, state.cib, now);
  const ages = new Map(dated.map(({ resource, forMs }) => [resource, forMs]));
  return listUnreleased(state, "local")
    .filter((one) => isExclusive(state.cib, one))
    .map(({ resource }) => ({ resource, forMs: ages.get(resource) ?? null }));
}

/** Lists what may be active on a host and must not be active on the other one as well. */
export function listActiveExclusive(
  state: AgentState,
  host: Host = "local",
): readonly ResourceId[] {
  return listUnreleased(state, host)
    .filter((one) => isExclusive(state.cib, one) || !isForEveryNode(state.cib, one.resource))
    .map(({ resource }) => resource);
}

/** Lists what needs a witness's consent on a host. A fence device does not. */
export function listLeased(state: AgentState, host: Host): readonly ResourceId[] {
  const { resources } = historyOf(state, host === "local");
  const devices = resources.filter((entry) => isFenceDevice(state.cib, entry));
  return listActiveExclusive(state, host).filter((id) =>
    devices.every((one) => one.resource !== id),
  );
}

/** Lists what the absent peer may hold by its exemptions, although its record lacks it. */
export function listOnlyExempt(state: AgentState): readonly ResourceId[] {
  const { ids } = state.peerMark;
  if (ids.length === 0 || state.ring?.hasPeer === true) return [];
  const shown = listUnreleasedIds(state, "peer");
  return ids.filter((id) => findPrimitive(state.cib, id) !== null && !shown.includes(id));
}

/** True for a host that may run anything that the other one must not run as well. */
export function isServing(state: AgentState, host: Host): boolean {
  return state.ownership[host].some((one) => isService(state, host, one));
}

/** True for an entry that is not released, that clients need, and that must run only once. */
export function isService(state: AgentState, host: Host, holding: Holding): boolean {
  if (holding.state === "released" || !isExclusive(state.cib, holding)) return false;
  const { resources } = historyOf(state, host === "local");
  const entry = resources.find(({ resource }) => resource === holding.resource);
  return isTracked(state, host, holding) && !isFenceDevice(state.cib, entry ?? holding);
}
