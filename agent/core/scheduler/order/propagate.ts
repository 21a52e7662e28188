/** Passes the effects of orders on along their edges. */
import { INFINITY_SCORE } from "../../model/index.ts";
import { giveUpActions } from "../act/plan-operations.ts";
import { findPartner, nextNode, ROLE_REASON } from "../assignment.ts";
import type { Binding } from "../binding.ts";
import { isPartOf, onlyOf, primitivesIn, topOf, withChildren } from "../fact-queries.ts";
import type { Node, Resource } from "../facts.ts";
import {
  type Action,
  begunBy,
  doneAs,
  type Edge,
  findAction,
  findActions,
  link,
} from "../operations.ts";
import { goesUp, ROLE } from "../score.ts";
import { type ActionFlags, flagsFor, flagsOf, type Ordering, taskInside } from "./ordering.ts";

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
  // Cached: the flags of a group or clone depend on every child, and each has an edge to it.
  let known: Map<Node | null, ActionFlags> | null = null;
  const flagsOfNext = (node: Node | null): ActionFlags => {
    if (next.resource?.kind === "primitive") return next;
    known ??= new Map();
    const flags = known.get(node) ?? flagsFor(ordering, next, node);
    known.set(node, flags);
    return flags;
  };
  // Edges that are added meanwhile are at the end: the next update of the action looks at them.
  for (let index = next.before.length - 1; index >= 0; index--) {
    const edge = next.before[index];
    if (edge === undefined || edge.isVoid) continue;
    const changed = followEdge(ordering, edge, flagsOfNext);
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
  flagsOfNext: (node: Node | null) => ActionFlags,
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
  const flags = flagsFor(ordering, first, to);
  const isNextRequired = !flagsOfNext(from).isOptional;
  const changed = applyEdge({ ordering, first, next, binding, flags, revisit: propagate });
  if (binding.shows === "next" && !flags.isOptional && first.isRunnable) next.isShown = true;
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

/** An edge that is to have its effect on two actions. */
interface Effect {
  readonly ordering: Ordering;
  readonly first: Action;
  readonly next: Action;
  readonly binding: Binding;
  readonly flags: ActionFlags;
  /** Looks at an action again, with all that comes before it. */
  readonly revisit: (ordering: Ordering, action: Action) => void;
}

/** Ends of an edge that have changed. */
interface Changed {
  first: boolean;
  next: boolean;
}

/** Two actions while an edge has its effect on them. */
interface Pair extends Pick<Effect, "first" | "next" | "flags"> {
  readonly changed: Changed;
}

/** Applies an edge to its ends and, where `next` is of a group or clone, to the actions inside. */
function applyEdge(effect: Effect): Changed {
  const { first, next, flags, binding } = effect;
  const changed = spreadEdge(effect);
  if (binding.requires === undefined || binding.requires === "demotion") return changed;
  const pair = { first, next, flags, changed };
  if (binding.requires === "realStop") keepFromMigrating(pair);
  blockAfterStuckStop(pair);
  return changed;
}

function spreadEdge(effect: Effect): Changed {
  const { ordering, first, next, flags, revisit } = effect;
  const [a, b] = [first.resource, next.resource];
  const goesDown = next.about === "stop" || next.about === "demote";
  if (a !== b && a?.clone && b?.clone && (goesDown ? a.clone : b.clone).isInterleaved) {
    return applyNodeByNode(effect, a);
  }
  const changed = { first: false, next: false };
  applyToEnds({ first, next, flags, changed }, effect.binding);
  if (changed.next && b?.parent) revisit(ordering, next);
  // No primitive has the like of the point at which its parent is done.
  const isEnd = begunBy(next.task) !== next.task;
  if (b === null || (isEnd && b.children[0]?.kind === "primitive")) return changed;
  for (const child of b.children) {
    const own = findAction(ordering, child, next.task);
    if (own === undefined || (b.clone && !flagsOf(ordering, own, null).isRunnable)) continue;
    const more = spreadEdge({ ...effect, next: own });
    changed.first ||= more.first;
    changed.next ||= more.next;
    if (b.clone && more.next) {
      for (const after of own.after.toReversed()) revisit(ordering, after.next);
    }
  }
  return changed;
}

/** Applies an edge between two clones whose instances depend on each other node by node. */
function applyNodeByNode(effect: Effect, clone: Resource): Changed {
  const { ordering, first, next, binding } = effect;
  const changed = { first: false, next: false };
  const isPresent = first.about === "stopped" || first.about === "demoted";
  for (const instance of next.resource?.children ?? []) {
    const partner = findPartner(ordering, instance, { clone, isPresent });
    if (partner === null) {
      // To start, an instance needs a partner; to stop it needs none.
      const needsOne = !isPresent && (binding.requires === "next" || binding.blocks === "next");
      if (needsOne && drop(ordering, instance)) changed.next = true;
      continue;
    }
    const own = findAction(ordering, partner, taskInside(partner, first));
    const later = findAction(ordering, instance, next.task);
    if (own === undefined || later === undefined) continue;
    const isNew = link(own, later, binding);
    const flags = flagsOf(ordering, own, null);
    const more = spreadEdge({ ...effect, first: own, next: later, flags });
    changed.first ||= isNew || more.first;
    changed.next ||= isNew || more.next;
  }
  return changed;
}

/** Takes the place of an instance away; returns true if it had one. */
function drop(ordering: Ordering, instance: Resource): boolean {
  const { assignment, dropped } = ordering;
  const hadPlace = primitivesIn(instance).some((part) => assignment.of(part).node !== null);
  for (const part of primitivesIn(instance)) {
    const place = assignment.of(part);
    const reason = place.role === ROLE.stopped ? place.reason : ROLE_REASON.noNode;
    dropped.set(part, { ...place, node: null, role: ROLE.stopped, reason });
    giveUpActions(ordering, part);
  }
  return hadPlace;
}

function applyToEnds(pair: Pair, { requires, blocks, migrates }: Binding): void {
  const { first, next, flags } = pair;
  const isForcing = requires === "next" || requires === "restart";
  if (isForcing && !flags.isOptional && !first.isMigratable) clear(pair, "next", "isOptional");
  if (requires === "restart" || requires === "stop") requireStop(pair);
  if (requires === "demotion" && next.resource?.role === ROLE.promoted && !next.isOptional) {
    clear(pair, "first", "isOptional");
    keepFromMigrating(pair);
  }
  if (blocks === "next" && !flags.isRunnable && next.isRunnable) {
    clear(pair, "next", "isRunnable");
    clear(pair, "next", "isMigratable");
  }
  if (blocks === "late" && !first.isRunnable && !isDone(next)) {
    clear(pair, "next", "isOptional");
    clear(pair, "next", "isRunnable");
  }
  if (blocks === "few" && flags.isRunnable && next.few !== null) {
    next.few.found++;
    next.isRunnable ||= next.few.found >= next.few.needed;
  }
  if (migrates !== undefined) migrate(pair, migrates);
}

const NOUNS: Readonly<Record<string, string>> = { promote: "promotion", demote: "demotion" };

/** Takes a mark off one end; the other is the reason, where it is another resource's. */
function clear(pair: Pair, end: keyof Changed, mark: keyof ActionFlags | "isMigratable"): void {
  const action = pair[end];
  if (!action[mark]) return;
  const { resource, task } = pair[end === "first" ? "next" : "first"];
  action[mark] = false;
  pair.changed[end] = true;
  if (action.resource === resource || mark === "isMigratable") return;
  const noun = NOUNS[begunBy(task)] ?? begunBy(task);
  const cause =
    resource === null ? "start of the resources before it" : `${noun} of ${resource.baseId}`;
  action.reason ||= `${cause} is ${mark === "isOptional" ? "required" : "not possible"}`;
}

function keepFromMigrating(pair: Pair): void {
  if (!pair.next.isOptional && !pair.next.isMigratable) clear(pair, "first", "isMigratable");
}

function requireStop(pair: Pair): void {
  const { first, next } = pair;
  const isStuck = !next.isRunnable && next.resource?.isManaged && first.resource === next.resource;
  if (next.isOptional && !isStuck) return;
  if (first.isRunnable || !next.isOptional) clear(pair, "first", "isOptional");
  if (!next.isMigratable) clear(pair, "first", "isMigratable");
  if (!first.isOptional && !first.isRunnable) clear(pair, "next", "isRunnable");
}

/** True for an optional stop of what is stopped, and an optional start of what runs there. */
function isDone({ resource, task, node, isOptional }: Action): boolean {
  if (resource === null) return true;
  if (!isOptional || (task !== "stop" && task !== "start")) return false;
  if (task === "stop") return resource.role === ROLE.stopped;
  return resource.role >= ROLE.started && node !== null && onlyOf(resource.runningOn) === node;
}

/** A migration takes place if all of it can; otherwise its start is a real one. */
function migrate(pair: Pair, part: "half" | "start"): void {
  const { first, next, changed } = pair;
  if (!next.isMigratable || !next.isRunnable) clear(pair, "first", "isRunnable");
  if (!next.isOptional) clear(pair, "first", "isOptional");
  if (part !== "start" || first.isRunnable) return;
  clear(pair, "next", "isMigratable");
  changed.next ||= next.isPoint;
  next.isPoint = false;
}

/** Blocks an action that would wait in vain, for the stop of a resource that is blocked. */
function blockAfterStuckStop({ first, next, changed }: Pair): void {
  const isStuck = first.task === "stop" && !first.isRunnable && first.resource?.isBlocked === true;
  // A second copy, on a node where nothing is stuck, has to stop all the same.
  const isElsewhere = next.task === "stop" && next.node !== null && next.node !== first.node;
  const isSecond = isElsewhere && (next.resource?.runningOn.length ?? 0) > 1;
  if (!isStuck || !next.isRunnable || isSecond) return;
  next.isRunnable = false;
  changed.next = true;
}
