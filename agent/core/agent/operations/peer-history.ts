/** The peer's history: as the peer reports it, and what remains of it once the peer is gone. */

import type { Instant } from "../../../../base/index.ts";
import { addLocks, releaseLocks } from "../../history/index.ts";
import type {
  ActionTask,
  NameValues,
  NodeHistory,
  NodeName,
  ResourceId,
} from "../../model/index.ts";
import {
  type Hello,
  type PeerMessage,
  replaceResource,
  unpackFailcounts,
  unpackHistory,
  unpackResource,
} from "../../replication/index.ts";
import { isActive } from "../queries/active.ts";
import { historyOfGone } from "../queries/ask-scheduler.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";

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
  const next = { ...state, peerHistory };
  return isExpected ? withoutEffects(next) : planAgain(next);
}

/** The peer's attributes that last until its agent restarts. */
export function acceptAttributes(state: AgentState, attributes: NameValues): AgentStep {
  return planAgain(withPeerHistory(state, { ...state.peerHistory, attributes }));
}

/** Takes in the history of a hello. A returning node does not know its locks, so they are added. */
export function greetHistory(state: AgentState, hello: Hello, now: Instant): AgentState {
  const told = unpackHistory(hello.history, now);
  return withPeerHistory(state, addLocks(told, state.peerHistory, isActive));
}

export function withPeerHistory(state: AgentState, peerHistory: NodeHistory): AgentState {
  return { ...state, peerHistory };
}

/** The peer holds nothing any more: forgets what it had. */
export function forgetGone(state: AgentState): AgentState {
  return withPeerHistory(state, historyOfGone(state));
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
