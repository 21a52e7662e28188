/** The orders of the configuration, and those within groups and clones. */
import {
  INFINITY_SCORE,
  type OrderAction,
  type OrderConstraint,
  type OrderSets,
  type ResourceSet,
} from "../../model/index.ts";
import { addPoint } from "../act/add-action.ts";
import { unfencingOf } from "../act/primitive-actions.ts";
import { type Binding, DEPENDS, NEEDS, ORDER } from "../binding.ts";
import { indexTargets, isPromotable, type Targets } from "../fact-queries.ts";
import type { Node, Resource } from "../facts.ts";
import { type Action, doneAs } from "../operations.ts";
import { goesUp, ROLE, type Role } from "../score.ts";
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

/** The point that begins a group or clone begins what is inside; it appears with that. */
const BEGINS: Binding = { shows: "first" };
/** The actions inside a group or clone lead to the point that ends it. */
const ENDS: Binding = { shows: "next" };
const COMPLETES: Binding = { ...DEPENDS, ...ENDS };

/** Draws the edges that follow from the nature of resources, such as a stop before a start. */
export function addInnerOrders(ordering: Ordering): void {
  for (const resource of ordering.facts.resources) orderInside(ordering, resource);
}

function orderInside(ordering: Ordering, resource: Resource): void {
  if (resource.kind === "group") orderGroup(ordering, resource);
  else if (resource.kind === "clone") orderClone(ordering, resource);
  else if (resource.isManaged) orderPrimitive(ordering, resource);
}

function orderPrimitive(ordering: Ordering, resource: Resource): void {
  const { bind, facts } = ordering;
  const { container, settings } = resource;
  bind([resource, "stop"], [resource, "start"], { requires: "restart" });
  if (isPromotable(resource) || resource.role === ROLE.promoted) {
    bind([resource, "demote"], [resource, "stop"], { requires: "demotion" });
    bind([resource, "start"], [resource, "promote"], NEEDS);
  }
  bind([resource, "lrm_delete"], [resource, "monitor"], { only: "sameNode", replaces: "first" });
  if (settings.requires === "unfencing") orderByUnfencing(ordering, resource);
  if (container !== null) {
    bind([container, "start"], [resource, "start"], DEPENDS);
    bind([resource, "stop"], [container, "stop"], { requires: "realStop" });
  }
  const needsRoom = facts.options.placementStrategy !== "default" && resource.utilization.size > 0;
  if (needsRoom) orderByRoom(ordering, resource);
}

/** The unfencing of a node comes between the stop and the start of a resource that needs it. */
function orderByUnfencing(ordering: Ordering, resource: Resource): void {
  for (const { node } of ordering.assignment.of(resource).scores) {
    const unfencing = unfencingOf(ordering, node);
    ordering.bind([resource, "stop"], unfencing, { only: "sameNode" });
    ordering.bind(unfencing, [resource, "start"], { requires: "next", only: "sameNode" });
  }
}

/** A resource arrives on a node only after those that leave the node have made room. */
function orderByRoom(ordering: Ordering, resource: Resource): void {
  const { bind } = ordering;
  const { scores } = ordering.assignment.of(resource);
  const room: Binding = { only: "capacity" };
  for (const node of resource.runningOn) bind([resource, "stop"], hasRoom(ordering, node), room);
  for (const { node } of scores) {
    for (const task of ["start", "migrate_to"]) {
      bind(hasRoom(ordering, node), [resource, task], room);
    }
  }
}

/** The point at which everything that leaves a node has left it. */
function hasRoom(ordering: Ordering, node: Node): Action {
  const point = addPoint(ordering, { resource: null, node, task: `load_stopped_${node.name}` });
  point.isOptional = false;
  return point;
}

function orderGroup(ordering: Ordering, group: Resource): void {
  const { bind } = ordering;
  const { ordersMembers } = group.settings;
  bind([group, "stop"], [group, "stopped"], NEEDS);
  bind([group, "stopped"], [group, "start"]);
  bind([group, "start"], [group, "running"], NEEDS);
  let lastActive: Resource | null = null;
  for (const [index, member] of group.children.entries()) {
    const previous = ordersMembers ? group.children[index - 1] : undefined;
    const wentDown: Binding = index === 0 && ordersMembers ? { requires: "next" } : ENDS;
    orderInside(ordering, member);
    for (const task of isPromotable(group)
      ? ["demote", "promote", "stop", "start"]
      : ["stop", "start"]) {
      bind([group, task], [member, task], BEGINS);
      bind([member, task], [group, doneAs(task)], goesUp(task) ? COMPLETES : wentDown);
    }
    if (previous !== undefined) orderNeighbours(ordering, [previous, member], lastActive);
    if (member.runningOn.length > 0) lastActive = member;
  }
}

function orderNeighbours(
  { bind }: Ordering,
  [previous, member]: readonly [Resource, Resource],
  lastActive: Resource | null,
): void {
  bind([previous, "start"], [member, "start"], DEPENDS);
  bind([member, "stop"], [previous, "stop"], { requires: "stop" });
  if (isPromotable(member)) {
    bind([previous, "promote"], [member, "promote"], DEPENDS);
    bind([member, "demote"], [previous, "demote"]);
  }
  if (member.runningOn.length === 0 || previous.runningOn.length > 0) return;
  // A new member comes before running ones: they stop before it starts, and still in sequence.
  bind([member, "stop"], [previous, "start"], { requires: "realStop", blocks: "next" });
  if (lastActive !== null) bind([member, "stop"], [lastActive, "stop"]);
}

function orderClone(ordering: Ordering, clone: Resource): void {
  const { bind } = ordering;
  const isOrdered = clone.clone?.isOrdered === true;
  bind([clone, "stopped"], [clone, "start"]);
  bind([clone, "start"], [clone, "running"], NEEDS);
  bind([clone, "stop"], [clone, "stopped"], NEEDS);
  for (const [index, instance] of clone.children.entries()) {
    orderInside(ordering, instance);
    bind([clone, "start"], [instance, "start"], { ...BEGINS, ...NEEDS });
    bind([instance, "start"], [clone, "running"], ENDS);
    bind([clone, "stop"], [instance, "stop"], BEGINS);
    bind([instance, "stop"], [clone, "stopped"], ENDS);
    if (!isOrdered) continue;
    for (const later of clone.children.slice(index + 1)) {
      bind([instance, "start"], [later, "start"]);
      bind([later, "stop"], [instance, "stop"]);
    }
  }
  if (isPromotable(clone)) orderPromotions(ordering, clone);
}

function orderPromotions({ bind }: Ordering, clone: Resource): void {
  const isOrdered = clone.clone?.isOrdered === true;
  bind([clone, "running"], [clone, "promote"], NEEDS);
  bind([clone, "stopped"], [clone, "promote"]);
  bind([clone, "demote"], [clone, "demoted"]);
  for (const task of ["stop", "start", "promote"]) bind([clone, "demoted"], [clone, task]);
  for (const [index, instance] of clone.children.entries()) {
    bind([instance, "demote"], [instance, "promote"]);
    bind([clone, "promote"], [instance, "promote"]);
    bind([instance, "promote"], [clone, "promoted"]);
    bind([clone, "demote"], [instance, "demote"], BEGINS);
    bind([instance, "demote"], [clone, "demoted"], ENDS);
    const previous = clone.children[index - 1];
    if (!isOrdered || previous === undefined) continue;
    bind([previous, "promote"], [instance, "promote"]);
    bind([instance, "demote"], [previous, "demote"]);
  }
}
