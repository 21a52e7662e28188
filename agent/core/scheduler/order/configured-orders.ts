import {
  INFINITY_SCORE,
  type OrderAction,
  type OrderConstraint,
  type ResourceSet,
} from "../../model/index.ts";
import { addPoint } from "../act/add-action.ts";
import { type Binding, DEPENDS, ORDER } from "../binding.ts";
import { indexTargets, type Targets } from "../constraint-targets.ts";
import type { Resource } from "../facts.ts";
import type { Action } from "../operations.ts";
import { ROLE, type Role } from "../role.ts";
import type { Ordering } from "./ordering.ts";

type Strength = OrderConstraint["strength"];

/** Side of a constraint: the order itself, alone or with an inverse, or the inverse. */
type Symmetry = "asymmetric" | "symmetric" | "inverse";

/** The resources of a set, and what the set says about them. */
interface Members extends Pick<ResourceSet, "id" | "isSequential" | "saysSequential" | "needsAll"> {
  readonly resources: readonly Resource[];
  readonly action: OrderAction;
}

const INVERSE = { start: "stop", stop: "start", promote: "demote", demote: "promote" } as const;

/** Draws the edges of the order constraints, and of the resources that must keep apart. */
export function addConfiguredOrders(ordering: Ordering): void {
  const { facts, bind } = ordering;
  const targets = indexTargets(facts);
  // One of them leaves a node before the other arrives.
  for (const each of facts.colocations.filter(({ score }) => score <= -INFINITY_SCORE)) {
    const ends = [
      [each.dependent, each.dependentRole],
      [each.primary, each.primaryRole],
    ] as const;
    for (const [[first, firstRole], [next, nextRole]] of [ends, [ends[1], ends[0]]]) {
      for (const leaving of tasksInto(firstRole).map((task) => INVERSE[task])) {
        for (const task of tasksInto(nextRole))
          bind([first, leaving], [next, task], { only: "leaving" });
      }
    }
  }
  for (const constraint of facts.cib.constraints) {
    if (constraint.kind === "order") addOrder(ordering, targets, constraint);
    if (constraint.kind !== "orderSets") continue;
    let previous: Members | null = null;
    for (const set of constraint.sets) {
      const members = {
        ...set,
        resources: targets.expand(set.resources),
        action: set.action ?? "start",
      };
      orderWithin(ordering, members, {
        ...constraint,
        strength: set.strength ?? constraint.strength,
      });
      if (previous !== null) orderSets(ordering, [previous, members], constraint);
      previous = members;
    }
  }
}

/** The tasks by which a resource gets a role. */
function tasksInto(role: Role): readonly OrderAction[] {
  if (role === ROLE.promoted) return ["promote"];
  return role === ROLE.unpromoted ? ["start", "demote"] : ["start"];
}

function addOrder(
  ordering: Ordering,
  { find, expand }: Targets,
  constraint: OrderConstraint,
): void {
  const { id, firstAction, thenAction, strength } = constraint;
  const [first, next] = [find(constraint.first), find(constraint.then)];
  if (first === null || next === null) {
    // A tag or template is a set whose members do not wait for each other.
    const loose = { id, isSequential: false, needsAll: true };
    const firsts = { ...loose, resources: expand([constraint.first]), action: firstAction };
    const nexts = { ...loose, resources: expand([constraint.then]), action: thenAction };
    for (const set of [firsts, nexts]) orderWithin(ordering, set, constraint);
    orderSets(ordering, [firsts, nexts], constraint);
    return;
  }
  // Nothing can come before itself; how its own stop and start follow each other is known.
  if (first === next) return;
  const symmetry = symmetryOf(constraint);
  const restarts = strength === "Optional" && next.settings.restartsWithFirst;
  const binding: Binding = restarts
    ? { requires: "next" }
    : bindingOf(strength, firstAction, symmetry);
  const needed =
    first.clone === null ? 0 : first.clone.minimum || Number(constraint.needsAll === false);
  if (needed > 0) {
    const point = addFew(ordering, { task: `clone-one-or-more:${id}`, needed }, [
      first.children,
      firstAction,
    ]);
    ordering.bind(point, [next, thenAction], { ...binding, blocks: "next" });
  } else {
    ordering.bind([first, firstAction], [next, thenAction], binding);
  }
  if (symmetry === "asymmetric") return;
  const inverse = bindingOf(restarts ? "Mandatory" : strength, firstAction, "inverse");
  ordering.bind([next, INVERSE[thenAction]], [first, INVERSE[firstAction]], inverse);
}

type Strictness = Pick<OrderConstraint, "strength" | "isSymmetrical">;

function symmetryOf({ strength, isSymmetrical }: Strictness): Symmetry {
  return isSymmetrical && strength !== "Serialize" ? "symmetric" : "asymmetric";
}

function goesUp(action: OrderAction): boolean {
  return action === "start" || action === "promote";
}

function bindingOf(strength: Strength, first: OrderAction, symmetry: Symmetry): Binding {
  if (strength !== "Mandatory") return ORDER;
  if (symmetry === "asymmetric") return { blocks: "late" };
  if (symmetry === "inverse") return { requires: "realStop" };
  return goesUp(first) ? DEPENDS : { requires: "next" };
}

/** A point that is reached when enough of some resources have done an action. */
function addFew(
  ordering: Ordering,
  { task, needed }: { readonly task: string; readonly needed: number },
  [resources, action]: readonly [readonly Resource[], OrderAction],
): Action {
  const point = addPoint(ordering, { resource: null, node: null, task });
  point.few = { needed, found: 0 };
  for (const each of resources)
    ordering.bind([each, action], point, { blocks: "few", shows: "next" });
  return point;
}

function orderWithin({ bind }: Ordering, set: Members, strictness: Strictness): void {
  const { resources, action } = set;
  const { strength } = strictness;
  const symmetry = symmetryOf(strictness);
  const pairs = resources.flatMap((first, index) => {
    const count = strength === "Serialize" ? resources.length : Number(set.isSequential);
    return resources.slice(index + 1, index + 1 + count).map((next) => [first, next] as const);
  });
  for (const [a, b] of pairs) bind([a, action], [b, action], bindingOf(strength, action, symmetry));
  for (const [a, b] of symmetry === "symmetric" ? pairs : []) {
    bind([b, INVERSE[action]], [a, INVERSE[action]], bindingOf(strength, action, "inverse"));
  }
}

function orderSets(
  ordering: Ordering,
  [a, b]: readonly [Members, Members],
  strictness: Strictness,
) {
  const { bind } = ordering;
  const symmetry = symmetryOf(strictness);
  // Two sequential sets are bound where they meet, if they say that they are sequential.
  const border = (set: Members, index: number): readonly Resource[] =>
    set.isSequential && set.saysSequential !== false
      ? set.resources.slice(index).slice(0, 1)
      : set.resources;
  const ends = [
    { ...a, border: border(a, -1) },
    { ...b, border: border(b, 0) },
  ] as const;
  for (const side of symmetry === "symmetric" ? [symmetry, "inverse" as const] : [symmetry]) {
    const [first, next] = side === "inverse" ? [ends[1], ends[0]] : ends;
    const turn = ({ action }: Members) => (side === "inverse" ? INVERSE[action] : action);
    const binding = bindingOf(strictness.strength, turn(first), side);
    // On the way down all are waited for: none may stop while a resource that needs it is there.
    if (!first.needsAll && goesUp(turn(first)) && next.resources.length > 0) {
      const few = { task: `one-or-more:${first.id}`, needed: 1 };
      const point = addFew(ordering, few, [first.resources, turn(first)]);
      for (const each of next.resources)
        bind(point, [each, turn(next)], { ...binding, blocks: "next" });
      continue;
    }
    for (const before of first.border) {
      for (const after of next.border) bind([before, turn(first)], [after, turn(next)], binding);
    }
  }
}
