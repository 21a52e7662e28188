import type { ActionTask, NameValues } from "../model/index.ts";
import type { Assigned, Assignment } from "./assignment.ts";
import { type Binding, ORDER } from "./binding.ts";
import type { Facts, Migration, Node, Resource } from "./facts.ts";
import { type Draft, memo } from "./score.ts";
import type { Settings } from "./values/resource-settings.ts";

// The value of the third phase. `act/` makes the actions, most of them optional; `order/` takes
// them over, and settles their marks by the edges between them.

/** The actions that may be needed to reach an assignment. */
export interface Operations extends Assigned {
  /** By their ids. */
  readonly actions: Action[];
  /** The actions of one resource, oldest first; with null, those without a resource. */
  readonly actionsOf: (resource: Resource | null) => Action[];
  /** Orders that become edges once all actions exist. */
  readonly orderings: (readonly [first: End, next: End, binding: Binding])[];
  /** The points around which the instances of a clone are notified. */
  readonly noticesOf: (clone: Resource) => Notice[];
  /** Starts and promotions that lead to nothing, see `findFutile`. */
  readonly futile: readonly ActionRequest[];
}

export interface ActionRequest {
  readonly resource: Resource | null;
  /** Null: a point, or an action that has no node yet. */
  readonly node: Node | null;
  readonly task: string;
  readonly intervalMs?: number;
  /** Its unique name among the actions of its resource. Absent: its task. */
  readonly name?: string;
  /** The task that a notification is about. Absent: it is no notification. */
  readonly about?: string;
}

export interface Action extends Draft<Required<ActionRequest>> {
  readonly id: number;
  /** True while nothing requires it. */
  isOptional: boolean;
  isRunnable: boolean;
  /** True when no node runs it: others only wait for it, or a fencing or a migration implies it. */
  isPoint: boolean;
  /** Part of the plan although nothing needs it. */
  isShown: boolean;
  /** A migration may take its place. */
  isMigratable: boolean;
  /** For a point that needs only some of the actions before it: their number, and those found. */
  few: { readonly needed: number; found: number } | null;
  /** The condition that it waits for. */
  requires: Settings["requires"];
  /** The first reason why it is required, or cannot be done. */
  reason: string;
  /** Edges from the actions that it waits for, and to those that wait for it. */
  readonly before: Edge[];
  readonly after: Edge[];
  /** The exit status that means success. */
  expectedStatus: number;
  /** Facts for the agent, besides its parameters. */
  meta: NameValues;
  migration: Migration | null;
  fencing: Omit<Extract<ActionTask, { kind: "fence" }>, "kind"> | null;
}

/** One end of an ordering: an action, or all actions of a resource for a task. */
export type End = Action | readonly [resource: Resource, task: string];

/** The points at which something begins, and at which it is done. */
export interface Span {
  readonly begin: Action;
  readonly end: Action;
}

/** The notifications before and after one task of a clone; a fencing has only those after it. */
export interface Notice {
  readonly task: string;
  readonly pre: Span | null;
  readonly post: Span;
}

const DONE: Readonly<Record<string, string>> = {
  start: "running",
  stop: "stopped",
  promote: "promoted",
  demote: "demoted",
};

const BEGUN: ReadonlyMap<string, string> = new Map(Object.entries(DONE).map(([a, b]) => [b, a]));

/** The name of the point at which a group or clone has done a task, such as `running`. */
export function doneAs(task: string): string {
  return DONE[task] ?? task;
}

/** The task that such a point completes; any other task itself. */
export function begunBy(task: string): string {
  return BEGUN.get(task) ?? task;
}

/** Operations that have no action yet. */
export function beginOperations(facts: Facts, assignment: Assignment): Operations {
  const [actionsOf, noticesOf] = [memo((): Action[] => []), memo((): Notice[] => [])];
  return { facts, assignment, actions: [], actionsOf, orderings: [], noticesOf, futile: [] };
}

/** The one-time actions of a resource for a task, oldest first. */
export function findActions({ actionsOf }: Operations, resource: Resource, task: string): Action[] {
  return actionsOf(resource).filter((action) => action.task === task && action.intervalMs === 0);
}

/** The newest action of a resource for a task. */
export function findAction(
  { actionsOf }: Operations,
  resource: Resource,
  task: string,
): Action | undefined {
  return actionsOf(resource).findLast((action) => action.task === task);
}

/** The name of an action among all those of a plan. */
export function keyOf({ resource, name, intervalMs }: Action): string {
  return resource === null ? name : `${resource.id}_${name}_${intervalMs}`;
}

/** An edge between two actions. Each of them lists it: `first` in `after`, `next` in `before`. */
export interface Edge {
  readonly first: Action;
  readonly next: Action;
  readonly binding: Binding;
  /** True when it turned out not to apply, or another edge replaces it. */
  isVoid: boolean;
}

/** Lets `next` wait for `first`, if both exist. Returns false when an edge says so already. */
export function link(
  first: Action | undefined,
  next: Action | undefined,
  binding = ORDER,
): boolean {
  if (first === undefined || next === undefined || first === next) return false;
  const known = first.after.length <= next.before.length ? first.after : next.before;
  if (known.some((x) => x.first === first && x.next === next && covers(x.binding, binding))) {
    return false;
  }
  const edge = { first, next, binding, isVoid: false };
  first.after.push(edge);
  next.before.push(edge);
  return true;
}

function covers(
  known: Binding,
  { requires, blocks, shows, only, migrates, replaces }: Binding,
): boolean {
  return (
    known.only === only &&
    known.migrates === migrates &&
    known.replaces === replaces &&
    (requires === undefined || requires === known.requires) &&
    (blocks === undefined || blocks === known.blocks) &&
    (shows === undefined || shows === known.shows)
  );
}
