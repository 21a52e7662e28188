/**
 * A handover completes only when the network has followed
 * (docs/develop/moves.md#a-move-that-the-network-does-not-follow).
 *
 *   migrate_to ──▶ migrate_from ──followed──▶ stop on the source
 *                       └──declined──▶ stop on the target ──▶ start on the source
 */
import type { Instant } from "../../../../base/index.ts";
import {
  type Action,
  isAddressAgent,
  type NodeName,
  type OperationRequest,
  type ResourceId,
  renderCibVersion,
} from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import { setAttributes, shareAttributes } from "../operations/local-operations.ts";
import {
  hasSucceeded,
  historyOf,
  isActive,
  newestRecord,
  newestRecordOf,
} from "../queries/active.ts";
import {
  awaitsNetwork,
  findDecline,
  listDirections,
  MOVE_AGAIN_MS,
} from "../queries/declined-moves.ts";
import { viewOf } from "../queries/effective-values.ts";
import { isWell } from "../queries/hanging-copies.ts";
import { PATH_ATTRIBUTES } from "../queries/network-paths.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "../updates/effects.ts";

/**
 * The next step of each rollback. The scheduler would stop a failed migration on both nodes, so
 * these come first. If one of them fails, the scheduler recovers as usual.
 */
export function planRollbacks(state: AgentState, now: Instant): readonly Action[] {
  const steps = listDirections(state).flatMap(({ from, to }) =>
    to.resources.flatMap((entry): readonly { node: NodeName; order: OperationRequest }[] => {
      const decline = findDecline(entry);
      const offer = decline && newestRecordOf(from, entry.resource);
      if (offer?.operation !== "migrate_to" || !hasSucceeded(offer)) return [];
      const isOnTarget = newestRecord(entry) === decline;
      if (!isOnTarget && isActive(entry)) return [];
      const order = planOperationOn(
        viewOf(state, now),
        entry.resource,
        isOnTarget ? "stop" : "start",
      );
      // With other parameters it would be an operation on another address.
      return order?.digest === offer.digest
        ? [{ node: isOnTarget ? to.node : from.node, order }]
        : [];
    }),
  );
  return steps.map(({ node, order }, index) => ({
    id: index + 1,
    node,
    task: { kind: "operation", order },
    after: [],
  }));
}

/**
 * Keeps the source's healthy servers running until the network has followed, also where no
 * constraint orders them. A stop that the handover itself has to wait for stays as it is.
 */
export function stopAfterNetwork(state: AgentState, actions: readonly Action[]): readonly Action[] {
  const moved = actions.flatMap(({ task }) =>
    task.kind === "operation" && awaitsNetwork(state, task.order) ? [task.order.resource] : [],
  );
  if (moved.length === 0) return actions;
  // A handover ends with the stop on its source.
  const ends = actions.filter(
    ({ task }) =>
      task.kind === "operation" &&
      task.order.operation === "stop" &&
      moved.includes(task.order.resource),
  );
  const byId = new Map(actions.map((action) => [action.id, action]));
  const earlier = new Set(ends.map(({ id }) => id));
  for (const id of earlier) for (const before of byId.get(id)?.after ?? []) earlier.add(before);
  return actions.map((action) => {
    const { id, node, task, after } = action;
    if (task.kind !== "operation" || earlier.has(id)) return action;
    const { operation, agent, resource } = task.order;
    if (!["stop", "demote"].includes(operation) || isAddressAgent(agent)) return action;
    if (!isWell(historyOf(state, node === state.identity.local.name), resource)) return action;
    const leaving = ends.filter((end) => end.node === node).map((end) => end.id);
    return { ...action, after: [...new Set([...after, ...leaving])].sort((a, b) => a - b) };
  });
}

/** Puts a move off, if this node has just declined it. */
export function noteDecline(
  state: AgentState,
  order: OperationRequest | undefined,
  now: Instant,
): AgentStep {
  if (order?.operation !== "migrate_from" || findOwnDecline(state, order.resource) === undefined) {
    return withoutEffects(state);
  }
  const values = {
    [PATH_ATTRIBUTES.declined + order.resource]: renderCibVersion(state.cib.version),
  };
  return shareAttributes(setAttributes(state, values), now);
}

/** A move may be tried again after a while, a cleanup, or any change of the configuration. */
export function expireDeclines(state: AgentState, now: Instant): AgentStep {
  const over = Object.entries(state.localHistory.attributes).filter(([name, version]) => {
    if (!name.startsWith(PATH_ATTRIBUTES.declined)) return false;
    const decline = findOwnDecline(state, name.slice(PATH_ATTRIBUTES.declined.length));
    const isRecent = decline !== undefined && now < decline.changedAt + MOVE_AGAIN_MS;
    return !isRecent || version !== renderCibVersion(state.cib.version);
  });
  if (over.length === 0) return withoutEffects(state);
  return shareAttributes(
    setAttributes(state, Object.fromEntries(over.map(([name]) => [name, ""]))),
    now,
  );
}

function findOwnDecline({ localHistory }: AgentState, id: ResourceId) {
  const entry = localHistory.resources.find(({ resource }) => resource === id);
  return entry && findDecline(entry);
}
