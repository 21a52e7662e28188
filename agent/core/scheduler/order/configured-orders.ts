import {
  INFINITY_SCORE,
  type OrderAction,
  type OrderConstraint,
  type OrderSets,
  type ResourceSet,
} from "../../model/index.ts";
import { addPoint } from "../act/add-action.ts";
import { type Binding, DEPENDS, NEEDS, ORDER } from "../binding.ts";
import { indexTargets, type Targets } from "../constraint-targets.ts";
import type { Resource } from "../facts.ts";
import type { Action } from "../operations.ts";
import { goesUp, ROLE, type Role } from "../role.ts";
import type { Ordering } from "./ordering.ts";

type Strictness = Pick<OrderConstraint, "strength" | "isSymmetrical">;

type InRole = readonly [resource: Resource, role: Role];

/** The resources of a set, and what the set says about them. */
interface Members extends Pick<ResourceSet, "id" | "isSequential" | "saysSequential" | "needsAll"> {
  readonly resources: readonly Resource[];
  readonly action: OrderAction;
}

interface TwoSets {
  readonly first: Members;
  readonly next: Members;
}

const INVERSE = { start: "stop", stop: "start", promote: "demote", demote: "promote" } as const;

/** Draws the edges of the order constraints, and of the resources that must keep apart. */
export function addConfiguredOrders(ordering: Ordering): void {
  const { cib, colocations } = ordering.facts;
  const targets = indexTargets(ordering.facts);
  for (const { score, dependent, dependentRole, primary, primaryRole } of colocations) {
    if (score > -INFINITY_SCORE) continue;
    orderApart(ordering, [dependent, dependentRole], [primary, primaryRole]);
    orderApart(ordering, [primary, primaryRole], [dependent, dependentRole]);
  }
  for (const constraint of cib.constraints) {
    if (constraint.kind === "order") addOrder(ordering, targets, constraint);
    if (constraint.kind === "orderSets") addOrderOfSets(ordering, targets, constraint);
  }
}

/** Of two resources that keep apart, one leaves its role on a node before the other arrives. */
function orderApart(
  { bind }: Ordering,
  [first, firstRole]: InRole,
  [next, nextRole]: InRole,
): void {
  for (const leaving of tasksInto(firstRole).map((task) => INVERSE[task])) {
    for (const task of tasksInto(nextRole)) {
      bind([first, leaving], [next, task], { only: "leaving" });
    }
  }
}

/** The tasks by which a resource gets a role. */
function tasksInto(role: Role): readonly OrderAction[] {
  if (role === ROLE.promoted) return ["promote"];
  return role === ROLE.unpromoted ? ["start", "demote"] : ["start"];
}

function addOrder(ordering: Ordering, targets: Targets, constraint: OrderConstraint): void {
  const { id, firstAction, thenAction, strength } = constraint;
  const [first, next] = [targets.find(constraint.first), targets.find(constraint.then)];
  if (first === null || next === null) {
    addOrderOfTags(ordering, targets, constraint);
    return;
  }
  // An order of a resource with itself is ignored.
  if (first === next) return;
  const restarts = strength === "Optional" && next.settings.restartsWithFirst;
  const binding: Binding = restarts ? { requires: "next" } : bindingOf(constraint, firstAction);
  const needed = instancesNeeded(first, constraint);
  if (needed > 0) {
    const few = { name: `clone-one-or-more:${id}`, needed, action: firstAction };
    const point = addFew(ordering, first.children, few);
    ordering.bind(point, [next, thenAction], { ...binding, ...NEEDS });
  } else {
    ordering.bind([first, firstAction], [next, thenAction], binding);
  }
  if (!hasInverse(constraint)) return;
  const inverse = inverseOf(restarts ? "Mandatory" : strength);
  ordering.bind([next, INVERSE[thenAction]], [first, INVERSE[firstAction]], inverse);
}

/** The number of instances of a clone that is enough for an order; 0: all, or it is no clone. */
function instancesNeeded({ clone }: Resource, { needsAll }: OrderConstraint): number {
  if (clone === null) return 0;
  if (clone.minimum > 0) return clone.minimum;
  return needsAll === false ? 1 : 0;
}

/** A tag or template is a set whose members do not wait for each other. */
function addOrderOfTags(ordering: Ordering, targets: Targets, constraint: OrderConstraint): void {
  const setOf = (id: string, action: OrderAction): Members => {
    return { id, resources: targets.expand([id]), action, isSequential: false, needsAll: true };
  };
  const first = setOf(constraint.first, constraint.firstAction);
  const next = setOf(constraint.then, constraint.thenAction);
  orderWithin(ordering, first, constraint);
  orderWithin(ordering, next, constraint);
  orderSets(ordering, { first, next }, constraint);
}

/** Orders what is inside each set, and each set after the one before it. */
function addOrderOfSets(ordering: Ordering, targets: Targets, constraint: OrderSets): void {
  const { isSymmetrical } = constraint;
  let first: Members | null = null;
  for (const set of constraint.sets) {
    const resources = targets.expand(set.resources);
    const next: Members = { ...set, resources, action: set.action ?? "start" };
    orderWithin(ordering, next, { isSymmetrical, strength: set.strength ?? constraint.strength });
    if (first !== null) orderSets(ordering, { first, next }, constraint);
    first = next;
  }
}

/** In a sequential set each member waits for the one before it; in a serialized one, for all. */
function orderWithin({ bind }: Ordering, set: Members, strictness: Strictness): void {
  const { resources, action, isSequential } = set;
  const isSerialized = strictness.strength === "Serialize";
  if (!isSerialized && !isSequential) return;
  const pairs = resources.flatMap((first, index) =>
    resources
      .slice(index + 1, isSerialized ? undefined : index + 2)
      .map((next) => ({ first, next })),
  );
  for (const { first, next } of pairs) {
    bind([first, action], [next, action], bindingOf(strictness, action));
  }
  if (!hasInverse(strictness)) return;
  const back = INVERSE[action];
  for (const { first, next } of pairs) {
    bind([next, back], [first, back], inverseOf(strictness.strength));
  }
}

function orderSets(ordering: Ordering, { first, next }: TwoSets, strictness: Strictness): void {
  bindSets(ordering, { first, next }, bindingOf(strictness, first.action));
  if (!hasInverse(strictness)) return;
  const inverse = { first: turned(next), next: turned(first) };
  bindSets(ordering, inverse, inverseOf(strictness.strength));
}

/** A set for the inverse order. */
function turned(set: Members): Members {
  return { ...set, resources: set.resources.toReversed(), action: INVERSE[set.action] };
}

function bindSets(ordering: Ordering, { first, next }: TwoSets, binding: Binding): void {
  const { bind } = ordering;
  const { id, action } = first;
  // When stopping, all are waited for: none may stop while a resource that needs it is there.
  if (!first.needsAll && goesUp(action) && next.resources.length > 0) {
    const point = addFew(ordering, first.resources, {
      name: `one-or-more:${id}`,
      needed: 1,
      action,
    });
    for (const each of next.resources) bind(point, [each, next.action], { ...binding, ...NEEDS });
    return;
  }
  // Sets that say that they are sequential are bound only where they meet.
  const isChain = (set: Members): boolean => set.isSequential && set.saysSequential !== false;
  const lasts = isChain(first) ? first.resources.slice(-1) : first.resources;
  const firsts = isChain(next) ? next.resources.slice(0, 1) : next.resources;
  for (const before of lasts) {
    for (const after of firsts) bind([before, action], [after, next.action], binding);
  }
}

/** A point that is reached when enough of some resources have done an action. */
function addFew(
  ordering: Ordering,
  resources: readonly Resource[],
  {
    name,
    needed,
    action,
  }: { readonly name: string; readonly needed: number; readonly action: string },
): Action {
  const point = addPoint(ordering, { resource: null, node: null, task: name });
  point.few = { needed, found: 0 };
  for (const each of resources) {
    ordering.bind([each, action], point, { blocks: "few", shows: "next" });
  }
  return point;
}

function hasInverse({ strength, isSymmetrical }: Strictness): boolean {
  return isSymmetrical && strength !== "Serialize";
}

/** The meaning of an order whose first resource does `action`. */
function bindingOf(strictness: Strictness, action: OrderAction): Binding {
  if (strictness.strength !== "Mandatory") return ORDER;
  if (!hasInverse(strictness)) return { blocks: "late" };
  return goesUp(action) ? DEPENDS : { requires: "next" };
}

function inverseOf(strength: Strictness["strength"]): Binding {
  return strength === "Mandatory" ? { requires: "realStop" } : ORDER;
}
