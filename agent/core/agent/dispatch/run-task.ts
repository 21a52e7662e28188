/** Gives each action of a transition to the part, or the node, that carries it out. */
import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import { clearFailures, forgetOperation } from "../../history/index.ts";
import { CLUSTER } from "../../journal/index.ts";
import type { Action } from "../../model/index.ts";
import { fenceForPlan } from "../fencing/fence-peer.ts";
import { resetThisHost } from "../fencing/reset-host.ts";
import { endAction, noteActionEnd } from "../operations/end-action.ts";
import {
  beginOperation,
  cancelRecurring,
  changeHistory,
  forgetHere,
} from "../operations/local-operations.ts";
import { endLockOf } from "../operations/peer-history.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Purpose } from "../state/operations-part.ts";
import { inTurn, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

export interface TaskContext {
  readonly transitionId: number;
  readonly from: "here" | "peer";
  readonly now: Instant;
}

/**
 * True for an action of this node. A node is always fenced by the other one, even if it is the DC,
 * and unfences itself.
 */
export function isCarriedOutHere({ identity }: AgentState, { node, task }: Action): boolean {
  const isHere = node === identity.local.name;
  return task.kind === "fence" && task.method !== "on" ? !isHere : isHere;
}

/** Begins an action on this node; what is not an operation is done at once. */
export function runTask(state: AgentState, action: Action, context: TaskContext): AgentStep {
  const { task } = action;
  const { transitionId, from, now } = context;
  const purpose: Purpose = { kind: "action", transitionId, actionId: action.id, from };
  const done =
    (isOk: boolean) =>
    (next: AgentState): AgentStep =>
      endAction(next, purpose, { isOk, now });
  switch (task.kind) {
    case "operation":
      return beginOperation(state, task.order, purpose, now);
    case "cancel": {
      const matches = (order: { operation: string; intervalMs: number }): boolean =>
        order.operation === task.operation && order.intervalMs === task.intervalMs;
      return inTurn(state, [
        (next) => cancelRecurring(next, task.resource, matches, now),
        (next) => forgetRecord(next, task, now),
        done(true),
      ]);
    }
    case "clearFailcount": {
      return inTurn(state, [
        (next) => changeHistory(next, task.resource, clearFailures, now),
        done(true),
      ]);
    }
    case "deleteHistory":
      return inTurn(state, [(next) => forgetHere(next, task.resource, now), done(true)]);
    case "fence":
      return fenceForPlan(state, { task, node: action.node }, purpose, now);
    case "shutdown": // The node that leaves decides by itself when it has nothing left.
    case "point":
      return done(true)(state);
  }
}

function forgetRecord(
  state: AgentState,
  task: { readonly resource: string; readonly operation: string; readonly intervalMs: number },
  now: Instant,
): AgentStep {
  const change = (history: AgentState["localHistory"]) =>
    forgetOperation(history, task.resource, task);
  return changeHistory(state, task.resource, change, now);
}

/** Begins an action of this DC's walk, on the node that has to carry it out. */
export function beginAction(state: AgentState, action: Action, now: Instant): AgentStep {
  const transitionId = state.walk?.transitionId ?? 0;
  if (action.task.kind === "deleteHistory" && action.task.isByDc === true) {
    const ended = endLockOf(state, { node: action.node, resource: action.task.resource });
    return noteActionEnd(ended, { transitionId, actionId: action.id, isOk: true });
  }
  if (isCarriedOutHere(state, action)) {
    return runTask(state, action, { transitionId, from: "here", now });
  }
  // Without the peer nothing can fence this node, so the action waits. If the peer may take over
  // meanwhile, this host resets itself by its watchdog.
  if (!hasPeer(state)) {
    const isOwn = action.node === state.identity.local.name;
    const isHeld = decidePresence(state.arbitration) === "held";
    return isOwn && isHeld ? resetThisHost(state, CLUSTER) : withoutEffects(state);
  }
  return send(state, { kind: "action", transitionId, action }, now);
}
