/** Stops resources on this node at once, outside of any plan, because the peer has them. */

import type { Instant } from "../../../../base/index.ts";
import type { OperationRequest, ResourceId } from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import { findPrimitive, isForEveryNode, viewOf } from "../queries/effective-values.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { OpenOrder } from "../state/operations-part.ts";
import { inTurn, log, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { beginOperation } from "./local-operations.ts";

interface DropCause {
  /** Clients have not reached the addresses for this long. */
  readonly linkDownForMs?: number;
}

/**
 * Gives up resources on this node, all in parallel: addresses must not wait for servers. Used when
 * the peer keeps them, and after an eviction. A clone that may run on every node is only demoted.
 * `cause` is added to the event in the log.
 */
export function giveUpResources(
  state: AgentState,
  resources: readonly ResourceId[],
  now: Instant,
  cause: DropCause = {},
): AgentStep {
  const plan = (id: ResourceId): OperationRequest | null => {
    const stop = planStop(state, id, now);
    return stop !== null && isForEveryNode(state.cib, id) ? { ...stop, operation: "demote" } : stop;
  };
  return dropBy(state, resources.map(plan), now, cause);
}

/** Stops resources on this node at once, all together. */
export function dropResources(
  state: AgentState,
  resources: readonly ResourceId[],
  now: Instant,
): AgentStep {
  return dropBy(
    state,
    resources.map((id) => planStop(state, id, now)),
    now,
    {},
  );
}

function dropBy(
  state: AgentState,
  planned: readonly (OperationRequest | null)[],
  now: Instant,
  cause: DropCause,
): AgentStep {
  const orders = planned
    .filter((order): order is OperationRequest => order !== null)
    .filter((order) => !isUnderWay(state, order))
    .map((order) => ({ ...order, isUrgent: true }));
  const names = orders.map((order) => order.resource).join(" ");
  const begun = inTurn(
    { ...state, isDropping: true },
    orders.map((order) => (next: AgentState) => beginOperation(next, order, { kind: "drop" }, now)),
  );
  if (orders.length === 0) return begun;
  const line = log("warning", "resourcesDropped", { resources: names, ...cause });
  return { state: begun.state, effects: [line, ...begun.effects] };
}

/** On a bad network a node is evicted again and again, while its first stop may still hang. */
function isUnderWay({ orders }: AgentState, { resource, operation }: OperationRequest): boolean {
  const last = [...orders.values()]
    .filter(({ order }) => order.resource === resource && order.intervalMs === 0)
    .reduce<OpenOrder | null>((a, b) => (a === null || b.orderId > a.orderId ? b : a), null);
  return last?.purpose.kind === "drop" && last.order.operation === operation;
}

/** A stop with the parameters of the start, because the configuration may have changed since. */
export function planStop(state: AgentState, id: ResourceId, now: Instant): OperationRequest | null {
  const history = state.localHistory.resources.find((entry) => entry.resource === id);
  const { lastCall } = history ?? {};
  const what = lastCall === undefined ? "stop" : { stopAs: lastCall };
  const base = findPrimitive(state.cib, id)?.id ?? id;
  const order = planOperationOn(viewOf(state, now), base, what);
  return order === null ? null : { ...order, resource: id };
}

/** Ends the drop when its last operation has ended, and tells the peer, which may wait for it. */
export function settleDrop(state: AgentState, now: Instant): AgentStep {
  if (!state.isDropping) return withoutEffects(state);
  const isUnderWay = [...state.orders.values()].some(({ purpose }) => purpose.kind === "drop");
  if (isUnderWay) return withoutEffects(state);
  const ended = withPlanDue({ ...state, isDropping: false }, "dropped");
  return state.meeting.sentHello === null
    ? withoutEffects(ended)
    : send(ended, { kind: "dropped" }, now);
}
