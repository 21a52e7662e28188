/**
 * All that a safety decision may learn from the history of operations. A cleanup can erase that
 * history at any moment, so it may only be the source of rights: a restart in place, a shorter
 * wait, a second owner during a handover. What a host holds, and what it has to give up, comes from
 * ownership.ts.
 */
import { OCF_STATUS } from "../../../../base/index.ts";
import { isFoundActive } from "../../history/index.ts";
import {
  type Cib,
  isAddressAgent,
  type ResourceHistory,
  type ResourceId,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { Release } from "../state/takeover-part.ts";
import {
  hasSucceeded,
  historyOf,
  isPromoted,
  listOpenHandovers,
  newestRecord,
  newestRecordOf,
} from "./active.ts";
import { findPrimitive } from "./effective-values.ts";
import { isWell } from "./hanging-copies.ts";
import { isHeld } from "./ownership.ts";

/** False when any answer of this file may differ between the two states. */
export function hasSameResults(one: AgentState, other: AgentState): boolean {
  return one.localHistory === other.localHistory && one.peerHistory === other.peerHistory;
}

/** The addresses that both hosts may have for now, because this one of them is in a handover. */
export function listHandingOver(state: AgentState, host: "local" | "peer"): readonly ResourceId[] {
  return listOpenHandovers(historyOf(state, host === "local"));
}

/** What this node may start again while apart. */
export function listStartedHere({ localHistory }: AgentState): readonly ResourceId[] {
  return localHistory.resources.filter(wasStartedHere).map(({ resource }) => resource);
}

/**
 * True when the resource was started or found active here, and not stopped for sure since. A probe
 * without a result does not count, because the peer may be probing too.
 */
function wasStartedHere(history: ResourceHistory): boolean {
  const newest = newestRecord(history);
  if (newest === null) return false;
  const { operation, intervalMs, outcome, expectedStatus } = newest;
  if (operation === "stop") return !hasSucceeded(newest);
  if (operation !== "monitor") return outcome.kind !== "notSpawned";
  // A monitor of the role Stopped runs where the resource is not.
  if (intervalMs > 0) return expectedStatus !== OCF_STATUS.notRunning;
  return outcome.kind === "exited" && isFoundActive(outcome.status);
}

/** What this node may promote again while apart. */
export function listPromotedHere({ localHistory }: AgentState): readonly ResourceId[] {
  return localHistory.resources.filter(isPromoted).map(({ resource }) => resource);
}

/** What needs no probe of the network before it counts as this node's. */
export function listUndoubtedHere({ localHistory }: AgentState): readonly ResourceId[] {
  return localHistory.resources
    .filter((entry) => !hasFailed(entry) && !isBeingProbed(entry))
    .map(({ resource }) => resource);
}

/** True when the resource runs here, and its last operation has not failed. */
export function isWellHere({ localHistory }: AgentState, id: ResourceId): boolean {
  return isWell(localHistory, id);
}

/** True when the resource has failed here, so that a plan would restart it. */
export function hasFailedHere({ localHistory }: AgentState, resource: ResourceId): boolean {
  return localHistory.resources.some((one) => one.resource === resource && hasFailed(one));
}

/** True when the newest operation of an address here is a monitor that has found it. */
export function hasFoundAddress({ cib, localHistory }: AgentState): boolean {
  return localHistory.resources.some((entry) => {
    const newest = isAddress(cib, entry.resource) ? newestRecord(entry) : null;
    return newest?.operation === "monitor" && hasSucceeded(newest);
  });
}

/** How the peer's newest operation on a resource stands. */
export function findResultOnPeer({ peerHistory }: AgentState, id: ResourceId) {
  const newest = newestRecordOf(peerHistory, id);
  if (newest === null) return "none";
  if (newest.outcome.kind === "pending") return "pending";
  return hasSucceeded(newest) ? "succeeded" : "other";
}

/** The resources that run on the peer, each with the digest of its parameters. */
export function listStartedOnPeer(state: AgentState): Release["resources"] {
  return state.peerHistory.resources.flatMap((entry) => {
    const newest = newestRecord(entry);
    const hasRun = isHeld(state, "peer", entry.resource) && newest !== null && hasSucceeded(newest);
    return hasRun ? [{ resource: entry.resource, digest: newest.digest }] : [];
  });
}

/**
 * True when the peer last reported that it holds an address. Only then does silence mean that the
 * peer is gone: an address that no host has is always silent.
 */
export function hasPeerAddress(state: AgentState): boolean {
  const { cib, peerHistory } = state;
  return peerHistory.resources.some((entry) => {
    const isSure = newestRecord(entry)?.outcome.kind === "exited" && !hasFailed(entry);
    return isSure && isAddress(cib, entry.resource) && isHeld(state, "peer", entry.resource);
  });
}

/**
 * True when its last monitor, start or stop has failed: then it may be here or not. A stop says
 * nothing before it has ended.
 */
function hasFailed(history: ResourceHistory): boolean {
  const ended = history.records.filter(
    ({ operation, outcome }) => operation !== "stop" || outcome.kind !== "pending",
  );
  const newest = newestRecord({ ...history, records: ended });
  if (newest === null || newest.outcome.kind === "pending") return false;
  const { operation, outcome } = newest;
  if (operation === "start" || operation === "stop") return !hasSucceeded(newest);
  return operation === "monitor" && !(outcome.kind === "exited" && isFoundActive(outcome.status));
}

/** True while a probe is under way: after a cleanup nothing else is known of the resource. */
function isBeingProbed(history: ResourceHistory): boolean {
  const newest = newestRecord(history);
  return newest?.operation === "monitor" && newest.outcome.kind === "pending";
}

function isAddress(cib: Cib, id: ResourceId): boolean {
  const primitive = findPrimitive(cib, id);
  return primitive?.id === id && isAddressAgent(primitive.agent);
}
