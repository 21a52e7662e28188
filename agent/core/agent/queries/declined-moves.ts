/**
 * Planned moves that the network did not follow
 * (docs/develop/moves.md#a-move-that-the-network-does-not-follow).
 */
import {
  findNamedPath,
  MAY_DECLINE_META,
  NETWORK_WAIT_PERCENT,
  OCF_STATUS,
  PATHS,
} from "../../../../base/index.ts";
import { findWhole } from "../../configuration/index.ts";
import {
  type Cib,
  type Constraint,
  INFINITY_SCORE,
  isAddressAgent,
  isBuiltInAddressAgent,
  type NodeHistory,
  type NodeName,
  type OperationRecord,
  type OperationRequest,
  ownConstraintId,
  type ResourceHistory,
  type ResourceId,
  withContents,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isWell, withoutHandover } from "./hanging-copies.ts";
import { listPathTroubles, PATH_ATTRIBUTES } from "./network-paths.ts";
import { hasPeer } from "./ring-members.ts";

/** A declined move that is still wanted is tried again after this time. */
export const MOVE_AGAIN_MS = 300_000;

export interface DeclinedMove {
  readonly resource: ResourceId;
  readonly source: NodeName;
  readonly target: NodeName;
  readonly reason: string;
}

/**
 * Gives the target of a handover the time to wait for the network, and the right to decline. The
 * history keeps the configured order: a failure under another timeout would be cleared as outdated.
 */
export function withNetworkWait(state: AgentState, order: OperationRequest): OperationRequest {
  if (!awaitsNetwork(state, order)) return order;
  const path = findNamedPath(order.parameters) ?? "segment";
  const { followMaxMs } = PATHS[path];
  // A source without probes or routes has no clients to keep. One whose provider is down has.
  const isUnreached = listPathTroubles(state).some(
    ({ resource, node }) => resource === order.resource && node === state.identity.peer.name,
  );
  if (isUnreached && path !== "api") return order;
  const timeoutMs = Math.max(
    order.timeoutMs,
    Math.ceil((100 * followMaxMs) / NETWORK_WAIT_PERCENT),
  );
  return { ...order, timeoutMs, meta: { ...order.meta, [MAY_DECLINE_META]: "true" } };
}

/** True for the step of a handover that waits for the network, and may be declined. */
export function awaitsNetwork(state: AgentState, order: OperationRequest): boolean {
  if (order.operation !== "migrate_from" || !isBuiltInAddressAgent(order.agent)) return false;
  const { followMaxMs } = PATHS[findNamedPath(order.parameters) ?? "segment"];
  return followMaxMs > 0 && state.meeting.peerHello !== null;
}

/** The last `migrate_from` of an address, if it was declined. */
export function findDecline({ records, lastCall }: ResourceHistory): OperationRecord | undefined {
  if (lastCall === undefined || !isAddressAgent(lastCall.agent)) return undefined;
  return records.find(
    ({ operation, outcome }) =>
      operation === "migrate_from" &&
      outcome.kind === "exited" &&
      outcome.status === OCF_STATUS.notRunning,
  );
}

/** The two directions of a move; none without a peer. */
export function listDirections(state: AgentState): readonly Record<"from" | "to", NodeHistory>[] {
  const { localHistory: local, peerHistory: peer } = state;
  return hasPeer(state)
    ? [
        { from: local, to: peer },
        { from: peer, to: local },
      ]
    : [];
}

/** The moves that are put off, because their source serves and their target got no clients. */
export function listDeclinedMoves(state: AgentState): readonly DeclinedMove[] {
  return listDirections(state).flatMap(({ from, to }) =>
    to.resources.flatMap((entry) => {
      const { resource } = entry;
      const decline = findDecline(entry);
      if (decline === undefined || !to.attributes[PATH_ATTRIBUTES.declined + resource]) return [];
      const move = { resource, source: from.node, target: to.node, reason: decline.reason };
      return isWell(from, resource) ? [move] : [];
    }),
  );
}

/**
 * The configuration in which those addresses stay. A standby, move or ban by an operator waits. A
 * failure or a shutdown still moves them, by a stop and a start, which cannot be declined.
 */
export function withDeclinedMoves(state: AgentState, given: Cib): Cib {
  return listDeclinedMoves(state).reduce(keepOnSource, given);
}

function keepOnSource(cib: Cib, { resource, source, target }: DeclinedMove): Cib {
  const whole = findWhole(cib, resource);
  if (!whole) return cib;
  const own = withContents(whole).map(({ id }) => id);
  const needed = cib.constraints.flatMap((one) =>
    one.kind === "colocation" && own.includes(one.resource) ? [one.withResource] : [],
  );
  const commands = [...own, ...needed].flatMap((id) => [
    `cli-prefer-${id}`,
    `cli-ban-${id}-on-${source}`,
  ]);
  const id = ownConstraintId(whole.id, "unreached", target);
  const stay: Constraint = {
    kind: "location",
    id,
    resource: whole.id,
    node: source,
    score: INFINITY_SCORE,
  };
  return {
    ...cib,
    nodes: cib.nodes.map((node) =>
      node.name === source ? { ...node, attributes: { ...node.attributes, standby: "off" } } : node,
    ),
    resources: cib.resources.map((one) => (one === whole ? withoutHandover(one) : one)),
    constraints: [...cib.constraints.filter((one) => ![id, ...commands].includes(one.id)), stay],
  };
}
