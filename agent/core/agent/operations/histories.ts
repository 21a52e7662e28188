/** The histories of both nodes: what the peer reports, and what is forgotten. */
import { type Instant, sortedText } from "../../../../base/index.ts";
import { unknownResource } from "../../configuration/index.ts";
import {
  addLocks,
  applyForgetting,
  applyForgettingAway,
  type Forgetting,
  isProbedAgain,
  releaseLocks,
} from "../../history/index.ts";
import {
  type ActionTask,
  type NameValues,
  type NodeHistory,
  type NodeName,
  type ResourceHistory,
  type ResourceId,
  withoutNumber,
} from "../../model/index.ts";
import {
  type Hello,
  type PeerMessage,
  replaceResource,
  unpackFailcounts,
  unpackHistory,
  unpackResource,
} from "../../replication/index.ts";
import { isActive, listActiveIds, newestRecordOf } from "../queries/active.ts";
import { historyOfGone } from "../queries/ask-scheduler.ts";
import { expandResource, findPrimitive } from "../queries/effective-values.ts";
import { buildOwnership, greetOwnership } from "../queries/ownership.ts";
import { attributeTrigger, historyTrigger } from "../queries/plan-causes.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { forgetFailedTakeover, notePlaced } from "../updates/takeover-updates.ts";
import { planStop } from "./drop-resources.ts";
import { beginOperation, changeHistory, forgetHere, withHistory } from "./local-operations.ts";

// The peer's history: as the peer reports it, and what remains of it once the peer is gone.

export function acceptHistory(
  state: AgentState,
  message: PeerMessage & { readonly kind: "history" },
  now: Instant,
): AgentStep {
  const { resource } = message;
  const history = message.history === null ? null : unpackResource(message.history, now);
  const failcounts = unpackFailcounts(message.failcounts, now);
  const peerHistory = replaceResource(state.peerHistory, resource, { history, failcounts });
  const isExpected =
    state.walk?.actions.some(
      ({ id, node, task }) =>
        node === state.identity.peer.name &&
        state.walk?.begun.has(id) === true &&
        !state.walk.done.has(id) &&
        taskResource(task) === resource,
    ) ?? false;
  const next = withHistory(state, "peer", peerHistory, resource);
  if (isExpected) return withoutEffects(next);
  return planAgain(
    next,
    historyTrigger({ before: state.peerHistory, after: peerHistory }, resource),
  );
}

/** The peer's attributes that last until its agent restarts. */
export function acceptAttributes(state: AgentState, attributes: NameValues): AgentStep {
  const history = { ...state.peerHistory, attributes };
  const trigger = attributeTrigger(state.cib, state.peerHistory, history);
  return planAgain(withPeerHistory(state, history), trigger);
}

/** Takes in the history of a hello. A returning node does not know its locks, so they are added. */
export function greetHistory(state: AgentState, hello: Hello, now: Instant): AgentState {
  const told = unpackHistory(hello.history, now);
  const record = greetOwnership(state, told, hello.holdings);
  return replacePeer(state, addLocks(told, state.peerHistory, isActive), record);
}

/** Replaces all that is known of the peer's resources. */
function replacePeer(
  state: AgentState,
  peerHistory: NodeHistory,
  peer = buildOwnership(peerHistory),
): AgentState {
  const ownership = { ...state.ownership, peer };
  return { ...state, peerHistory, ownership };
}

export function withPeerHistory(state: AgentState, peerHistory: NodeHistory): AgentState {
  return { ...state, peerHistory };
}

/** The peer holds nothing any more: forgets what it had. */
export function forgetGone(state: AgentState): AgentState {
  return replacePeer(state, historyOfGone(state));
}

/**
 * Ends the lock of a resource in this node's copies of the histories, because the peer may be away.
 */
export function endLockOf(
  state: AgentState,
  { node, resource }: { readonly node: NodeName; readonly resource: ResourceId },
): AgentState {
  const released = (history: NodeHistory): NodeHistory =>
    history.node === node ? releaseLocks(history, resource) : history;
  const { localHistory, peerHistory } = state;
  return { ...state, localHistory: released(localHistory), peerHistory: released(peerHistory) };
}

function taskResource(task: ActionTask): string | null {
  if (task.kind === "operation") return task.order.resource;
  return "resource" in task ? task.resource : null;
}

/** Removes resources from the histories: their failures only, or everything. */
interface Wanted {
  readonly asker: Asker;
  readonly what: Forgetting;
  readonly resource: ResourceId | null;
  readonly node: string | null;
}

/** Forgets on the nodes that the request names, and answers with a line for each. */
export function forgetOn(state: AgentState, wanted: Wanted, now: Instant): AgentStep {
  const { asker, what, resource, node } = wanted;
  const { local, peer } = state.identity;
  if (resource !== null && targetsOf(state, resource).length === 0) {
    const problems = [unknownResource(state.cib, resource)];
    return answer(state, asker, { kind: "refused", problems }, now);
  }
  const isFor = (name: string): boolean => node === null || node === name;
  const cleaned = cleanedNotes(state, wanted);
  return inTurn(state, [
    (next) =>
      isFor(peer.name) ? forgetThere(next, { what, resource }, now) : withoutEffects(next),
    (next) => (isFor(local.name) ? forget(next, { what, resource }, now) : withoutEffects(next)),
    (next) => answer(next, asker, { kind: "done", notes: cleaned }, now),
  ]);
}

/** Forgets on this node what the DC or a client asked to forget. */
export function forget(
  state: AgentState,
  { what, resource }: Pick<Wanted, "what" | "resource">,
  now: Instant,
): AgentStep {
  const parts = targetsOf(state, resource).map((id) => (next: AgentState): AgentStep => {
    if (isProbedAgain(next.localHistory, id, what)) return forgetWhole(next, id, now);
    const history = applyForgetting(next.localHistory, id, what);
    if (history === next.localHistory) return withoutEffects(next);
    return changeHistory(next, id, () => history, now);
  });
  return inTurn(state, [...parts, (next) => planAgain(next, "cleanup")]);
}

/** No plan probes a deleted resource, so one that may still run is probed as it was last called. */
function forgetWhole(state: AgentState, id: ResourceId, now: Instant): AgentStep {
  const isLeft = !findPrimitive(state.cib, id) && listActiveIds(state.localHistory).includes(id);
  const stop = isLeft ? planStop(state, id, now) : null;
  if (stop === null) return forgetHere(state, id, now);
  const probe = { ...stop, operation: "monitor", expectedStatus: null } as const;
  return inTurn(state, [
    (next) => forgetHere(next, id, now),
    (next) => beginOperation(next, probe, { kind: "survey" }, now),
  ]);
}

function forgetThere(
  state: AgentState,
  { what, resource }: Pick<Wanted, "what" | "resource">,
  now: Instant,
): AgentStep {
  if (hasPeer(state)) return send(state, { kind: "forget", what, resource }, now);
  if (what !== "refresh" && what !== "cleanup") return withoutEffects(state);
  const ids = targetsOf(state, resource);
  const isSaidStopped = isWordOnPeer(state, { what, resource });
  const placed = forgetFailedTakeover(isSaidStopped ? notePlaced(state, ids) : state);
  const history = applyForgettingAway(state.peerHistory, ids, what, isSaidStopped);
  // What leaves the history of an absent host is released by the operator's word.
  const kept = state.ownership.peer.filter(
    (one) =>
      newestRecordOf(history, one.resource) === newestRecordOf(state.peerHistory, one.resource),
  );
  return planAgain(replacePeer(placed, history, kept), "cleanup");
}

/** True when the request says that a resource is stopped on the absent peer. */
function isWordOnPeer(
  { witness }: AgentState,
  { what, resource }: Pick<Wanted, "what" | "resource">,
) {
  // A cleanup is typed as a matter of routine, so it must not overrule a witness.
  return resource !== null && (what === "refresh" || witness === null);
}

/** The lines that pcs prints after a cleanup: one for each resource and node. */
function cleanedNotes(state: AgentState, wanted: Wanted): readonly string[] {
  if (wanted.what !== "cleanup" && wanted.what !== "refresh") return [];
  const nodes = state.identity.config.nodes
    .map((entry) => entry.name)
    .filter((name) => wanted.node === null || wanted.node === name)
    .filter(
      (name) => name === state.identity.local.name || hasPeer(state) || isKept(state, wanted),
    );
  if (wanted.resource === null) return ["Cleaned up all resources on all nodes"];
  return targetsOf(state, wanted.resource).flatMap((id) =>
    nodes.map((name) => `Cleaned up ${id} on ${name}`),
  );
}

/** True when the request releases a resource that is kept for the absent peer. */
function isKept(state: AgentState, { what, resource }: Wanted): boolean {
  const ids = targetsOf(state, resource);
  const isWord = isWordOnPeer(state, { what, resource });
  const isMeant = ({ resource: id, lockedSinceS, wasLeftActive }: ResourceHistory): boolean => {
    const isLocked = lockedSinceS !== undefined && what === "refresh";
    return ids.includes(id) && (isLocked || (wasLeftActive === true && isWord));
  };
  return state.peerHistory.resources.some(isMeant);
}

function targetsOf(state: AgentState, resource: ResourceId | null): readonly ResourceId[] {
  const histories = [state.localHistory, state.peerHistory].flatMap((history) => history.resources);
  const known = histories.map((entry) => entry.resource);
  if (resource === null) return sortedText(new Set(known));
  const expanded = expandResource(state.cib, resource);
  if (expanded.length === 0) return known.includes(resource) ? [resource] : [];
  // Instances may have been left from a time when there were more, or when they differed.
  const left = known.filter((id) => id !== withoutNumber(id) && isOneOf(id, resource, expanded));
  return [...new Set([...expanded, ...left])];
}

/** True for an instance of what is asked for, when that is not an instance itself. */
function isOneOf(id: ResourceId, asked: ResourceId, expanded: readonly ResourceId[]): boolean {
  if (asked !== withoutNumber(asked)) return id === asked;
  return expanded.some((each) => withoutNumber(each) === withoutNumber(id));
}
