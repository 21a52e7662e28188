import { addNotifications } from "../act/notifications.ts";
import { type Assignment, findPartner } from "../assignment.ts";
import { NEEDS, ORDER } from "../binding.ts";
import { isPartOf, primitivesIn, topOf } from "../fact-questions.ts";
import type { Facts, Resource } from "../facts.ts";
import { memo } from "../memo.ts";
import {
  type Action,
  type ActionRequest,
  type Edge,
  findActions,
  link,
  type Operations,
} from "../operations.ts";
import { addConfiguredOrders } from "./configured-orders.ts";
import { addInnerOrders } from "./inner-orders.ts";
import { actionsAt, beginOrdering, type Ordering, resourceAt, taskAt } from "./ordering.ts";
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

/**
 * Orders probes before the actions that depend on their answers, once all other edges are drawn:
 * before the stop of whatever a start would restart, and before whatever has to wait for a stop,
 * because the probe may show that there is something to be stopped.
 */
function orderProbes(ordering: Ordering): void {
  const probesOf = memo((resource: Resource) => findActions(ordering, resource, "monitor"));
  for (const resource of ordering.facts.primitives) {
    for (const probe of probesOf(resource)) {
      const walk = { probe, resource, seen: new Set<Action>() };
      // Edges that are added during this loop say nothing new.
      for (const edge of probe.after.toReversed()) {
        if (!probe.isRunnable) blockInstances(edge, topOf(resource));
        orderBeforeRestarts(ordering, walk, edge.next);
      }
    }
  }
  for (const [resource, next, { only }] of ordering.afterStops) {
    // A resource in a container may be probed when the container has been started again.
    if (resource.container === resourceAt(next) && taskAt(next) === "stop") continue;
    for (const probe of probesOf(resource)) {
      for (const action of actionsAt(ordering, next)) {
        // A node is probed after it was unfenced, and before it leaves, whatever others do.
        const isSameNode = action.node === probe.node;
        if (isSameNode ? action.fencing?.method === "on" : action.task === "do_shutdown") continue;
        link(probe, action, only === undefined ? ORDER : { only });
      }
    }
  }
}

/**
 * Keeps stopped instances of a clone from being started while a probe cannot be done, because there
 * could be too many; running instances are left alone.
 */
function blockInstances({ first: probe, next: start, binding }: Edge, clone: Resource): void {
  if (clone.kind !== "clone" || start.resource !== clone || start.task !== "start") return;
  if (binding.blocks === "next") return;
  for (const { next } of start.after) {
    const isStopped = next.resource?.runningOn.length === 0 && isPartOf(next.resource, clone);
    if (isStopped && next.task === "start") link(probe, next, NEEDS);
  }
}

/** A probe whose consequences are being followed. */
interface Walk {
  readonly probe: Action;
  readonly resource: Resource;
  readonly seen: Set<Action>;
}

/** Follows everything that has to happen when an action does: a start needs its stop first. */
function orderBeforeRestarts(ordering: Ordering, walk: Walk, action: Action): void {
  const { resource, task } = action;
  if (walk.seen.has(action)) return;
  walk.seen.add(action);
  const reverse = task === "start" ? "stop" : task === "promote" ? "demote" : null;
  if (resource?.kind === "primitive" && resource !== walk.resource && reverse !== null) {
    for (const down of findActions(ordering, resource, reverse)) {
      if (!down.isPoint) link(walk.probe, down);
    }
  }
  const reached = resource === null ? [] : childrenReached(ordering, walk.resource, resource);
  for (const { next, binding } of action.after.toReversed()) {
    const isForced = binding.requires === "next" || binding.requires === "restart";
    if (isForced || reached.some((child) => child === next.resource)) {
      orderBeforeRestarts(ordering, walk, next);
    }
  }
}

/**
 * The children to which a walk leads on from the point of another group or clone: all of them, or,
 * if they are interleaved, the one that goes with the probed resource.
 */
function childrenReached(
  ordering: Ordering,
  probed: Resource,
  parent: Resource,
): readonly Resource[] {
  if (parent === probed.parent) return [];
  if (parent.clone?.isInterleaved !== true) return parent.children;
  const partner = findPartner(ordering, probed, { clone: parent });
  return partner === null ? [] : [partner];
}
