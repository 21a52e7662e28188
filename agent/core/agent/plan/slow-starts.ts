/**
 * If a cloned server starts slowly on one node, the resources that wait for it go to the node whose
 * copy works. Otherwise the address would be down for the whole start.
 */
import { earliest, type Instant } from "../../../../base/index.ts";
import { findWhole } from "../../configuration/index.ts";
import { type Action, INFINITY_SCORE, type ResourceId, withContents } from "../../model/index.ts";
import { actionsUnderWay, markEnded, type Walk } from "../../transition/index.ts";
import { cloneOf, findPrimitive, isForEveryNode } from "../queries/clone-instances.ts";
import { isWell } from "../queries/hanging-copies.ts";
import type { AgentState } from "../state/agent-state.ts";
import { waitsFor } from "./promote-after-probes.ts";

/** Most servers start within a second, and a move of the address takes a fraction of one. */
const PATIENCE_MS = 1000;

/** Stops waiting for starts that take long, where another copy works: a new plan follows. */
export function passSlowStarts(state: AgentState, now: Instant): AgentState {
  const { walk } = state;
  if (walk === null) return state;
  const slow = listStarts(state, walk).filter(({ beganAt }) => now - beganAt >= PATIENCE_MS);
  return slow.reduce(passOne, state);
}

/** Time at which a start under way takes too long; null: none can. */
export function slowStartDeadline(state: AgentState, now: Instant): Instant | null {
  if (state.walk === null) return null;
  const deadlines = listStarts(state, state.walk).map(({ beganAt }) => beganAt + PATIENCE_MS);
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

function passOne(state: AgentState, { action, resource }: Start): AgentState {
  const { walk, identity, localHistory, peerHistory } = state;
  const isHere = action.node === identity.local.name;
  const other = isHere ? peerHistory : localHistory;
  if (walk === null || !isWell(other, resource) || !isWaitedFor(state, walk, action)) return state;
  const slow = { transitionId: walk.transitionId, actionId: action.id, resource, isHere };
  return {
    ...state,
    walk: markEnded(walk, action.id, false),
    slowStarts: [...state.slowStarts, slow],
  };
}

/** True when a resource that is colocated with the clone waits for this start. */
function isWaitedFor({ cib }: AgentState, walk: Walk, { id, node, task }: Action): boolean {
  const resource = task.kind === "operation" ? task.order.resource : "";
  const clone = cloneOf(cib, findPrimitive(cib, resource)?.id ?? "")?.clone;
  if (clone === undefined) return false;
  const copies = [clone, ...withContents(clone.child)].map((one) => one.id);
  const tied = cib.constraints.flatMap((one) =>
    one.kind === "colocation" && one.score >= INFINITY_SCORE && copies.includes(one.withResource)
      ? [one.resource]
      : [],
  );
  return walk.actions.some((action) => {
    if (action.node !== node || walk.begun.has(action.id)) return false;
    if (action.task.kind !== "operation" || action.task.order.operation !== "start") return false;
    const waiting = action.task.order.resource;
    const isTied = [waiting, findWhole(cib, waiting)?.id].some((one) => tied.includes(one ?? ""));
    return isTied && waitsFor(walk.actions, action, id);
  });
}
