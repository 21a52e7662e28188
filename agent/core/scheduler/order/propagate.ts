import { INFINITY_SCORE } from "../../model/index.ts";
import { nextNode } from "../assignment.ts";
import { isPartOf, topOf, withChildren } from "../fact-questions.ts";
import type { Node } from "../facts.ts";
import { type Action, doneAs, type Edge, findAction, findActions, link } from "../operations.ts";
import { goesUp, ROLE } from "../role.ts";
import { applyEdge, type Changed } from "./apply-edge.ts";
import type { Ordering } from "./ordering.ts";
import { type Standing, standingFor } from "./standing.ts";

/**
 * Applies the edges into an action to both their ends. Actions that change are updated in turn,
 * until nothing changes any more.
 */
export function propagate(ordering: Ordering, next: Action): void {
  const { isOptional, isRunnable, few } = next;
  if (next.before.length === 0 && few === null) return;
  if (few !== null) {
    few.found = 0;
    next.isRunnable = false;
  }
  let isChanged = false;
  // Cached: the standing of a group or clone visits every child, and each child has an edge to it.
  let known: Map<Node | null, Standing> | null = null;
  const standingOfNext = (node: Node | null): Standing => {
    if (next.resource?.kind === "primitive") return next;
    known ??= new Map();
    const standing = known.get(node) ?? standingFor(ordering, next, node);
    known.set(node, standing);
    return standing;
  };
  // Edges that are added meanwhile are at the end: the next update of the action looks at them.
  for (let index = next.before.length - 1; index >= 0; index--) {
    const edge = next.before[index];
    if (edge === undefined || edge.isVoid) continue;
    const changed = followEdge(ordering, edge, standingOfNext);
    if (changed.first || changed.next) known = null;
    isChanged ||= changed.next;
    if (!changed.first) continue;
    for (const after of edge.first.after.toReversed()) propagate(ordering, after.next);
    propagate(ordering, edge.first);
  }
  if (few !== null) isChanged = next.isOptional !== isOptional || next.isRunnable !== isRunnable;
  if (!isChanged) return;
  if (isRunnable) blockDependents(ordering, next);
  propagate(ordering, next);
  for (const after of next.after.toReversed()) propagate(ordering, after.next);
}

/**
 * Blocks the resources that must run beside one that cannot start (or be promoted). Does nothing
 * while the action is runnable, or another part of the same group or clone can do it.
 */
export function blockDependents(ordering: Ordering, action: Action): void {
  const { resource, task } = action;
  if (action.isRunnable || resource === null || !goesUp(task)) return;
  const primary = topOf(resource);
  if (primary.children.some((x) => findAction(ordering, x, task)?.isRunnable !== false)) return;
  for (const { score, primaryRole, dependentRole, dependent } of primary.asPrimary) {
    if (score < INFINITY_SCORE || (task === "promote" && primaryRole !== ROLE.promoted)) continue;
    const blocked = dependentRole === ROLE.promoted ? "promote" : "start";
    for (const each of withChildren(dependent).flatMap((x) => findActions(ordering, x, blocked))) {
      if (!each.isRunnable) continue;
      each.isRunnable = false;
      each.reason ||= `${resource.baseId}, beside which it has to run, cannot ${blocked}`;
      blockDependents(ordering, each);
      propagate(ordering, each);
    }
  }
}

function followEdge(
  ordering: Ordering,
  edge: Edge,
  standingOfNext: (node: Node | null) => Standing,
): Changed {
  const { first, next, binding } = edge;
  // Finding the place of a group means asking each member.
  const isClone = first.resource?.kind === "clone" || next.resource?.kind === "clone";
  const isLocal = binding.only === "sameNode";
  const from = isClone || isLocal ? placeOf(ordering, first) : null;
  const to = isClone || isLocal ? placeOf(ordering, next) : null;
  edge.isVoid = isLocal && from !== null && to !== null && from !== to;
  if (edge.isVoid) return { first: false, next: false };
  if (binding.replaces === "first" && !next.isOptional) first.isOptional = true;
  const meant = meantBy(ordering, edge);
  if (meant !== first) {
    edge.isVoid = link(meant, next, binding);
    return { first: false, next: edge.isVoid };
  }
  const standing = standingFor(ordering, first, to);
  const isNextRequired = !standingOfNext(from).isOptional;
  const changed = applyEdge({ ordering, first, next, binding, standing, revisit: propagate });
  if (binding.shows === "next" && !standing.isOptional && first.isRunnable) next.isShown = true;
  if (binding.shows === "first" && isNextRequired) first.isShown = true;
  return changed;
}

/** A group starts where its members do. */
function placeOf({ assignment }: Ordering, { resource, task, node }: Action): Node | null {
  return resource?.kind === "group" && task === "start" ? nextNode(assignment, resource) : node;
}

/** An edge from a group or clone to something outside begins where all of it is done. */
function meantBy({ actionsOf }: Ordering, { first, next }: Edge): Action {
  const { resource, task } = first;
  if (resource === null || resource.kind === "primitive" || first.about !== task) return first;
  if (next.resource === null || isPartOf(next.resource, resource)) return first;
  const done = doneAs(task);
  const isNotified = resource.kind === "clone" && resource.settings.isNotified;
  const name = isNotified ? `confirmed-post_notify_${done}` : done;
  return actionsOf(resource).findLast((action) => action.name === name) ?? first;
}
