import { locationOf } from "../tree.ts";
import type { Working, WorkingAction, WorkingNode } from "../working.ts";
import { applyEdge, type Changed } from "./apply-edge.ts";
import { blockDependents } from "./block-dependents.ts";
import { type Edge, orderActions } from "./edges.ts";
import { isWithin } from "./orderings.ts";
import { type Standing, standingFor } from "./standing.ts";

/**
 * Updates an action by what those that come before it mean for it, and them by what it means for
 * them. Actions that change by that are updated again, until nothing changes any more.
 */
export function updateForOrderings(working: Working, next: WorkingAction): void {
  const { isOptional, isRunnable } = next;
  const revisit = (action: WorkingAction): void => updateForOrderings(working, action);
  let isChanged = false;
  if (next.needsOnlySome) {
    next.runnableBefore = 0;
    if (next.requiredBefore === 0) next.requiredBefore = 1;
    next.isRunnable = false;
  }
  // That of a group takes a look at each member, and a group has an edge from each.
  let known: Standing | null = null;
  const standingOfNext = (node: WorkingNode | null): Standing => {
    if (known === null || next.resource?.variant !== "group") known = standingFor(next, node);
    return known;
  };
  // Edges that are added meanwhile are at the end: the next update of the action looks at them.
  for (let index = next.before.length - 1; index >= 0; index--) {
    const edge = next.before[index];
    if (edge === undefined || edge.isVoid) continue;
    const change = followEdge(working, edge, { revisit, standingOfNext });
    if (change.first || change.next) known = null;
    isChanged ||= change.next;
    if (!change.first) continue;
    const first = meantBy(edge);
    for (const after of first.after.toReversed()) revisit(after.next);
    revisit(first);
  }
  if (next.needsOnlySome) {
    isChanged = next.isOptional !== isOptional || next.isRunnable !== isRunnable;
  }
  if (!isChanged) return;
  if (isRunnable && !next.isRunnable) blockDependents(next, revisit);
  revisit(next);
  for (const after of next.after.toReversed()) revisit(after.next);
}

const UNCHANGED: Readonly<Changed> = { first: false, next: false };

interface Visit {
  readonly revisit: (action: WorkingAction) => void;
  /** For an edge whose first action is on that node. */
  readonly standingOfNext: (node: WorkingNode | null) => Standing;
}

function followEdge(
  working: Working,
  edge: Edge,
  { revisit, standingOfNext }: Visit,
): Readonly<Changed> {
  const { first, next, binding } = edge;
  // Finding the place of a group means asking each member.
  const isClone = first.resource?.variant === "clone" || next.resource?.variant === "clone";
  const isPlaceNeeded = isClone || binding.only === "sameNode";
  const firstNode = isPlaceNeeded ? placeOf(first) : null;
  const nextNode = isPlaceNeeded ? placeOf(next) : null;
  if (binding.only === "sameNode" && firstNode !== null && nextNode !== null) {
    edge.isVoid = firstNode !== nextNode;
    if (edge.isVoid) return UNCHANGED;
  }
  if (binding.replaces === "first" && !next.isOptional) first.isOptional = true;
  const meant = meantBy(edge);
  if (meant !== first) {
    // The end of the whole clone or group is what counts, not the beginning.
    edge.isVoid = orderActions(meant, next, binding);
    return { first: false, next: edge.isVoid };
  }
  const standing = standingFor(first, nextNode);
  const isNextRequired = !standingOfNext(firstNode).isOptional;
  const changed = applyEdge({ working, first, next, binding, standing, revisit });
  if (binding.shows === "next" && !standing.isOptional && first.isRunnable) {
    next.isPrintedAlways = true;
  }
  if (binding.shows === "first" && isNextRequired) first.isPrintedAlways = true;
  return changed;
}

/** A group starts where its members do. */
function placeOf({ resource, task, node }: WorkingAction): WorkingNode | null {
  if (resource?.variant !== "group" || task !== "start") return node;
  return locationOf(resource, "next") ?? node;
}

const COMPLETED: Readonly<Record<string, string>> = {
  stop: "stopped",
  start: "running",
  promote: "promoted",
  demote: "demoted",
};

/** The action that an edge from a clone or group to something outside really starts from. */
function meantBy({ first, next }: Edge): WorkingAction {
  const { resource } = first;
  if (resource === null || next.resource === null || resource === next.resource) return first;
  if (resource.variant === "primitive" || isWithin(next.resource, resource)) return first;
  if (first.key.includes("notify") || first.intervalMs > 0) return first;
  const task = COMPLETED[first.task] ?? first.task;
  const isNotified = resource.variant === "clone" && resource.isNotified;
  const hasNotice = isNotified && Object.values(COMPLETED).includes(task);
  const key = `${resource.id}_${hasNotice ? "confirmed-post_notify_" : ""}${task}_0`;
  return resource.actions.findLast((action) => action.key === key) ?? first;
}
