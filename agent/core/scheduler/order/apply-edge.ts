import { giveUpActions } from "../act/plan-operations.ts";
import { findPartner, ROLE_REASON } from "../assignment.ts";
import type { Binding } from "../binding.ts";
import { onlyOf, primitivesIn } from "../fact-questions.ts";
import type { Resource } from "../facts.ts";
import { type Action, begunBy, findAction, link } from "../operations.ts";
import { ROLE } from "../role.ts";
import type { Ordering } from "./ordering.ts";
import { type Standing, standingOf, taskInside } from "./standing.ts";

/** An edge that is to have its effect on two actions. */
interface Effect {
  readonly ordering: Ordering;
  readonly first: Action;
  readonly next: Action;
  readonly binding: Binding;
  readonly standing: Standing;
  /** Looks at an action again, with all that comes before it. */
  readonly revisit: (ordering: Ordering, action: Action) => void;
}

/** Ends of an edge that have changed. */
export interface Changed {
  first: boolean;
  next: boolean;
}

/** Two actions while an edge has its effect on them. */
interface Pair extends Pick<Effect, "first" | "next" | "standing"> {
  readonly changed: Changed;
}

/** Applies an edge to its ends and, where `next` is of a group or clone, to the actions inside. */
export function applyEdge(effect: Effect): Changed {
  const { first, next, standing, binding } = effect;
  const changed = spreadEdge(effect);
  if (binding.requires === undefined || binding.requires === "demotion") return changed;
  const pair = { first, next, standing, changed };
  if (binding.requires === "realStop") keepFromMigrating(pair);
  blockAfterStuckStop(pair);
  return changed;
}

function spreadEdge(effect: Effect): Changed {
  const { ordering, first, next, standing, revisit } = effect;
  const [a, b] = [first.resource, next.resource];
  const goesDown = next.about === "stop" || next.about === "demote";
  if (a !== b && a?.clone && b?.clone && (goesDown ? a.clone : b.clone).isInterleaved) {
    return applyNodeByNode(effect, a);
  }
  const changed = { first: false, next: false };
  applyToEnds({ first, next, standing, changed }, effect.binding);
  if (changed.next && b?.parent) revisit(ordering, next);
  // No primitive has the like of the point at which its parent is done.
  const isEnd = begunBy(next.task) !== next.task;
  if (b === null || (isEnd && b.children[0]?.kind === "primitive")) return changed;
  for (const child of b.children) {
    const own = findAction(ordering, child, next.task);
    if (own === undefined || (b.clone && !standingOf(ordering, own, null).isRunnable)) continue;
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
    const standing = standingOf(ordering, own, null);
    const more = spreadEdge({ ...effect, first: own, next: later, standing });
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
  const { first, next, standing } = pair;
  const isForcing = requires === "next" || requires === "restart";
  if (isForcing && !standing.isOptional && !first.isMigratable) clear(pair, "next", "isOptional");
  if (requires === "restart" || requires === "stop") requireStop(pair);
  if (requires === "demotion" && next.resource?.role === ROLE.promoted && !next.isOptional) {
    clear(pair, "first", "isOptional");
    keepFromMigrating(pair);
  }
  if (blocks === "next" && !standing.isRunnable && next.isRunnable) {
    clear(pair, "next", "isRunnable");
    clear(pair, "next", "isMigratable");
  }
  if (blocks === "late" && !first.isRunnable && !isDone(next)) {
    clear(pair, "next", "isOptional");
    clear(pair, "next", "isRunnable");
  }
  if (blocks === "few" && standing.isRunnable && next.few !== null) {
    next.few.found++;
    next.isRunnable ||= next.few.found >= next.few.needed;
  }
  if (migrates !== undefined) migrate(pair, migrates);
}

const NOUNS: Readonly<Record<string, string>> = { promote: "promotion", demote: "demotion" };

/** Takes a mark off one end; the other is the reason, where it is another resource's. */
function clear(pair: Pair, end: keyof Changed, mark: keyof Standing | "isMigratable"): void {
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
