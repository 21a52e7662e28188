import { addNotifications } from "../act/notifications.ts";
import type { Assignment } from "../assignment.ts";
import { primitivesIn } from "../fact-questions.ts";
import type { Facts, Resource } from "../facts.ts";
import type { Action, ActionRequest, Operations } from "../operations.ts";
import { addConfiguredOrders } from "./configured-orders.ts";
import { addInnerOrders } from "./inner-orders.ts";
import { orderProbes } from "./order-probes.ts";
import { beginOrdering } from "./ordering.ts";
import { blockDependents, propagate } from "./propagate.ts";
import { type Graph, selectGraph } from "./select-graph.ts";
import { standingOf } from "./standing.ts";

/** The value of the last phase: the actions that will happen. */
export interface Plan extends Graph {
  readonly facts: Facts;
  /** The assignment, without the instances that found no partner in an interleaved clone. */
  readonly assignment: Assignment;
  /** All actions of a resource, including those that are not needed or not possible. */
  readonly actionsOf: (resource: Resource) => readonly Readonly<Action>[];
}

/** Draws the edges between the actions, and selects those that are needed and possible. */
export function orderActions(operations: Operations): Plan {
  const { facts, actions } = operations;
  const ordering = beginOrdering(operations);
  addConfiguredOrders(ordering);
  addInnerOrders(ordering);
  for (const [first, next, binding] of operations.orderings) ordering.bind(first, next, binding);
  for (const action of actions.toReversed()) blockDependents(ordering, action);
  orderProbes(ordering);
  // A point that counts its predecessors comes last, when these are settled.
  const turns = actions
    .toReversed()
    .sort((a, b) => Number(a.few !== null) - Number(b.few !== null));
  for (const action of turns) propagate(ordering, action);
  // Monitors are updated again, because their start may have become impossible since.
  for (const action of actions) if (action.intervalMs > 0) propagate(ordering, action);
  for (const clone of facts.resources.filter(({ kind }) => kind === "clone")) {
    for (const action of operations.actionsOf(clone)) standingOf(ordering, action, null);
    addNotifications(ordering, clone);
  }
  const { assignment, actionsOf } = ordering;
  return { facts, assignment, actionsOf, ...selectGraph(ordering) };
}

/**
 * The starts and promotions that keep a clone from becoming stable: an instance should be up on a
 * node and cannot be, while the clone is up elsewhere and nothing about it changes. Pacemaker then
 * treats the clone as starting, and restarts what is ordered after it, again in every transition.
 */
export function findFutile({ facts, actionsOf, inputs }: Plan): readonly ActionRequest[] {
  return facts.resources.flatMap((clone) =>
    (clone.kind === "clone" ? ["start", "promote"] : []).flatMap((task) => {
      const of = (resource: Resource) =>
        actionsOf(resource).filter((action) => action.task === task);
      const steps = primitivesIn(clone)
        .flatMap(of)
        .filter(({ isOptional }) => !isOptional);
      const isPlanned = (action: Action): boolean => inputs.has(action);
      return of(clone).some(isPlanned) && !steps.some(isPlanned) ? steps : [];
    }),
  );
}
