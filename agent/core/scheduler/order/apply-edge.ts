import { findCompatibleInstance } from "../assign/compatible-instance.ts";
import { assignResource } from "../assign/place.ts";
import { findAction, roleOf } from "../tree.ts";
import { ROLE, type Working, type WorkingAction, type WorkingResource } from "../working.ts";
import { type Binding, type Blockade, orderActions, type Requirement } from "./edges.ts";
import { isEndPoint, originalTask, type Standing, standingOf } from "./standing.ts";

/** Ends of an edge that have changed. */
export interface Changed {
  first: boolean;
  next: boolean;
}

/** An edge that is to have its effect on two actions. */
export interface Update {
  readonly working: Working;
  readonly first: WorkingAction;
  readonly next: WorkingAction;
  readonly binding: Binding;
  /** The standing of `first` for this edge. */
  readonly standing: Standing;
  /** Looks at an action again, with all that comes before it. */
  readonly revisit: (action: WorkingAction) => void;
}

/** Applies an edge to its ends and, where `next` is of a group or clone, to the actions inside. */
export function applyEdge(update: Update): Changed {
  const { requires } = update.binding;
  const changed = spreadEdge(update);
  if (requires === undefined || requires === "demotion") return changed;
  const { first, next, standing } = update;
  const pair = { first, next, standing, changed };
  if (requires === "realStop") keepFromMigrating(pair);
  blockAfterStuckStop(pair);
  return changed;
}

function spreadEdge(update: Update): Changed {
  const { first, next, revisit } = update;
  if (canInterleave(first, next)) return applyNodeByNode(update);
  const changed = applyToEnds(update);
  if (next.resource?.variant === "group" && isEndPoint(next)) return changed;
  const isClone = next.resource?.variant === "clone";
  for (const child of next.resource?.children ?? []) {
    const own = findAction(child, { task: next.task });
    if (own === null || (isClone && !standingOf(child, own, null).isRunnable)) continue;
    const more = spreadEdge({ ...update, next: own });
    changed.first ||= more.first;
    changed.next ||= more.next;
    if (!isClone || !more.next) continue;
    for (const after of own.after.toReversed()) revisit(after.next);
  }
  return changed;
}

/** True for two clones whose instances depend on each other node by node. */
function canInterleave(first: WorkingAction, next: WorkingAction): boolean {
  const [a, b] = [first.resource, next.resource];
  if (a === b || !a?.clone || !b?.clone) return false;
  const isGoingDown = next.key.endsWith("_stop_0") || next.key.endsWith("_demote_0");
  return (isGoingDown ? a.clone : b.clone).isInterleaved;
}

function applyNodeByNode(update: Update): Changed {
  const { working, first, next, binding } = update;
  const changed = { first: false, next: false };
  const clone = first.resource;
  if (clone === null) return changed;
  const isCurrent = first.key.endsWith("_stopped_0") || first.key.endsWith("_demoted_0");
  const wanted = { role: ROLE.unknown, isCurrent };
  for (const instance of next.resource?.children ?? []) {
    const pair = findCompatibleInstance(working, { match: instance, clone }, wanted);
    if (pair === null) {
      // To start, an instance needs a partner; to stop it needs none.
      const needsPartner = binding.requires === "next" || binding.blocks === "next";
      const place = { node: null, isForced: true, stopsIfFailed: true };
      const isGivenUp = !isCurrent && needsPartner && assignResource(working, instance, place);
      changed.next ||= isGivenUp;
      continue;
    }
    const own = findAction(pair, { task: originalTask(pair, first) });
    const then = findAction(instance, { task: next.task });
    if (own === null || then === null) continue;
    const isNew = orderActions(own, then, binding);
    const standing = standingOf(pair, own, null);
    const more = spreadEdge({ ...update, first: own, next: then, standing });
    changed.first ||= isNew || more.first;
    changed.next ||= isNew || more.next;
  }
  return changed;
}

/** Two actions while an edge has its effect on them. */
interface Pair extends Pick<Update, "first" | "next" | "standing"> {
  readonly changed: Changed;
}

type Rule = (pair: Pair) => void;

const REQUIRE: Readonly<Record<Exclude<Requirement, "realStop">, Rule>> = {
  next: requireNext,
  restart: (pair) => {
    requireNext(pair);
    requireStop(pair);
  },
  stop: requireStop,
  demotion: (pair) => {
    if (pair.next.resource?.role !== ROLE.promoted || pair.next.isOptional) return;
    clear(pair, "first", "isOptional");
    keepFromMigrating(pair);
  },
};

const BLOCK: Readonly<Record<Blockade, Rule>> = {
  next: blockNext,
  late: blockLate,
  few: countRunnable,
};

function applyToEnds(update: Update): Changed {
  const { binding, first, next, standing } = update;
  const { requires, blocks, migrates } = binding;
  const changed = { first: false, next: false };
  const pair = { first, next, standing, changed };
  if (requires !== undefined && requires !== "realStop") REQUIRE[requires](pair);
  if (blocks !== undefined) BLOCK[blocks](pair);
  if (migrates !== undefined) migrate(pair, migrates);
  if (changed.next && next.resource?.parent) update.revisit(next);
  return changed;
}

type Mark = "isOptional" | "isRunnable" | "isMigratable";

/** Takes a mark off one end; the other is the reason, where it is another resource's. */
function clear(pair: Pair, end: "first" | "next", mark: Mark): void {
  const action = pair[end];
  const because = pair[end === "first" ? "next" : "first"];
  if (!action[mark]) return;
  action[mark] = false;
  pair.changed[end] = true;
  if (action.resource === because.resource || action.reason !== "") return;
  const words = wordsFor(because);
  if (mark === "isOptional") action.reason = `${words} is required`;
  else if (mark === "isRunnable") action.reason = `${words} is not possible`;
}

const POINT_WORDS: Readonly<Record<string, string>> = {
  running: "start",
  stopped: "stop",
  promoted: "promotion",
  promote: "promotion",
  demoted: "demotion",
  demote: "demotion",
};

function wordsFor({ task, resource }: WorkingAction): string {
  if (resource === null) return "start of what comes before it";
  return `${POINT_WORDS[task] ?? task} of ${resource.baseId}`;
}

function requireNext(pair: Pair): void {
  if (!pair.standing.isOptional && !pair.first.isMigratable) clear(pair, "next", "isOptional");
}

function keepFromMigrating(pair: Pair): void {
  const { isOptional, isMigratable } = pair.next;
  if (!isOptional && !isMigratable) clear(pair, "first", "isMigratable");
}

function requireStop(pair: Pair): void {
  const { first, next } = pair;
  const isStuck =
    !next.isRunnable && next.resource?.isManaged === true && first.resource === next.resource;
  if (next.isOptional && !isStuck) return;
  if (first.isRunnable || !next.isOptional) clear(pair, "first", "isOptional");
  if (!next.isMigratable) clear(pair, "first", "isMigratable");
  if (!first.isOptional && !first.isRunnable) clear(pair, "next", "isRunnable");
}

function blockNext(pair: Pair): void {
  if (pair.standing.isRunnable || !pair.next.isRunnable) return;
  clear(pair, "next", "isRunnable");
  clear(pair, "next", "isMigratable");
}

function blockLate(pair: Pair): void {
  const { first, next } = pair;
  if (next.resource === null || first.isRunnable) return;
  if (next.isOptional && isDone(next, next.resource)) return;
  clear(pair, "next", "isOptional");
  clear(pair, "next", "isRunnable");
}

/** True for the stop of what is stopped, and for the start of what runs just there. */
function isDone({ task, node }: WorkingAction, resource: WorkingResource): boolean {
  const role = roleOf(resource, "current");
  if (task === "stop") return role === ROLE.stopped;
  const [only, ...others] = resource.runningOn;
  return task === "start" && role >= ROLE.started && only === node && others.length === 0;
}

function countRunnable({ standing, next, changed }: Pair): void {
  if (!standing.isRunnable) return;
  next.runnableBefore++;
  if (next.runnableBefore < next.requiredBefore || next.isRunnable) return;
  next.isRunnable = true;
  changed.next = true;
}

/** A migration takes place if all of it can; otherwise its start is a real one. */
function migrate(pair: Pair, part: "half" | "start"): void {
  const { first, next, changed } = pair;
  if (!next.isMigratable || !next.isRunnable) clear(pair, "first", "isRunnable");
  if (!next.isOptional) clear(pair, "first", "isOptional");
  if (part !== "start" || first.isRunnable) return;
  clear(pair, "next", "isMigratable");
  changed.next ||= next.isPseudo;
  next.isPseudo = false;
}

/**
 * Blocks an action that would wait in vain, for the stop of a resource that must not be stopped.
 */
function blockAfterStuckStop({ first, next, changed }: Pair): void {
  const { resource, task, isRunnable } = first;
  const isStuck = resource !== null && !resource.isManaged && resource.isBlocked && !isRunnable;
  if (!isStuck || task !== "stop" || !next.isRunnable) return;
  // A second copy, on a node where nothing is stuck, has to stop all the same.
  const isElsewhere = next.task === "stop" && next.node !== null && next.node !== first.node;
  if (isElsewhere && (next.resource?.runningOn.length ?? 0) > 1) return;
  next.isRunnable = false;
  changed.next = true;
}
