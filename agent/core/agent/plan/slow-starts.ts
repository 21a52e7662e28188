/**
 * If a cloned server starts slowly on one node, the resources that wait for it go to the node whose
 * copy works. Otherwise the address would be down for the whole start.
 */
import { earliest, type Instant } from "../../../../base/index.ts";
import { findWhole } from "../../configuration/index.ts";
import { type Action, INFINITY_SCORE, type ResourceId, withContents } from "../../model/index.ts";
import { actionsUnderWay, markEnded, type Walk } from "../../transition/index.ts";
import { listActiveIds } from "../queries/active.ts";
import { cloneOf, findPrimitive, isForEveryNode } from "../queries/clone-instances.ts";
import { isAutoRecovering } from "../queries/effective-values.ts";
import { isWell } from "../queries/hanging-copies.ts";
import type { AgentState } from "../state/agent-state.ts";
import { waitsFor } from "./promote-after-probes.ts";

/** Most servers start within a second, and a move of the address takes a fraction of one. */
const PATIENCE_MS = 1000;
/** Least patience with a copy that has failed. Clients are waiting, and the other copy works. */
const RECOVERY_MIN_MS = 200;

/** Stops waiting for starts that take long, where another copy works: a new plan follows. */
export function passSlowStarts(state: AgentState, now: Instant): AgentState {
  const { walk } = state;
  if (walk === null) return state;
  const slow = listStarts(state, walk).filter((start) => now >= slowAt(state, start));
  return slow.reduce(passOne, state);
}

/** Time at which a start under way takes too long; null: none can. */
export function slowStartDeadline(state: AgentState, now: Instant): Instant | null {
  if (state.walk === null) return null;
  const deadlines = listStarts(state, state.walk).map((start) => slowAt(state, start));
  return earliest(deadlines.filter((at) => at > now));
}

interface Start {
  readonly action: Action;
  readonly resource: ResourceId;
  readonly beganAt: Instant;
}

/** Starts under way of copies that have to run on every node. */
function listStarts({ cib }: AgentState, walk: Walk): readonly Start[] {
  // Most clusters have no clone, and need no search of their configuration at each step.
  if (!cib.resources.some(({ kind }) => kind === "clone")) return [];
  return actionsUnderWay(walk).flatMap((action): readonly Start[] => {
    const { task, id } = action;
    if (task.kind !== "operation" || task.order.operation !== "start") return [];
    const { resource } = task.order;
    const beganAt = walk.begun.get(id);
    return beganAt === undefined || !isForEveryNode(cib, resource)
      ? []
      : [{ action, resource, beganAt }];
  });
}

/** After a failure, a start is slow when it takes twice as long as that of the other copy did. */
function slowAt(state: AgentState, { action, resource, beganAt }: Start): Instant {
  const { localHistory, peerHistory } = state;
  const isHere = action.node === localHistory.node;
  const [own, other] = isHere ? [localHistory, peerHistory] : [peerHistory, localHistory];
  const records = other.resources.find((entry) => entry.resource === resource)?.records;
  const usualMs = records?.find(({ operation }) => operation === "start")?.ranForMs;
  const hasFailed = own.failcounts.some((one) => one.resource === resource);
  const isRecovery = hasFailed && isAutoRecovering(state, beganAt);
  if (!isRecovery || usualMs === undefined) return beganAt + PATIENCE_MS;
  return beganAt + Math.min(PATIENCE_MS, Math.max(RECOVERY_MIN_MS, 2 * usualMs));
}

function passOne(state: AgentState, { action, resource, beganAt }: Start): AgentState {
  const { walk, identity, localHistory, peerHistory } = state;
  const isHere = action.node === identity.local.name;
  const other = isHere ? peerHistory : localHistory;
  if (
    walk === null ||
    !isWell(other, resource) ||
    !isWaitedFor(state, walk, { action, resource, beganAt })
  )
    return state;
  const slow = { transitionId: walk.transitionId, actionId: action.id, resource, isHere };
  return {
    ...state,
    walk: markEnded(walk, action.id, false),
    slowStarts: [...state.slowStarts, slow],
  };
}

/** True when a resource that is colocated with the clone waits for this start. */
function isWaitedFor(state: AgentState, walk: Walk, start: Start): boolean {
  const { cib, localHistory, peerHistory } = state;
  const {
    resource,
    action: { id, node },
  } = start;
  const clone = cloneOf(cib, findPrimitive(cib, resource)?.id ?? "")?.clone;
  if (clone === undefined) return false;
  const copies = [clone, ...withContents(clone.child)].map((one) => one.id);
  const tied = cib.constraints.flatMap((one) =>
    one.kind === "colocation" && one.score >= INFINITY_SCORE && copies.includes(one.withResource)
      ? [one.resource]
      : [],
  );
  const isTied = (other: ResourceId): boolean =>
    [other, findWhole(cib, other)?.id].some((one) => tied.includes(one ?? ""));
  // An address that has stayed beside the copy has no start in the plan, but its clients wait.
  const active = listActiveIds(node === localHistory.node ? localHistory : peerHistory);
  if (isAutoRecovering(state, start.beganAt) && active.some(isTied)) return true;
  return walk.actions.some((action) => {
    if (action.node !== node || walk.begun.has(action.id)) return false;
    if (action.task.kind !== "operation" || action.task.order.operation !== "start") return false;
    return isTied(action.task.order.resource) && waitsFor(walk.actions, action, id);
  });
}
