import { earliest } from "../../../base/index.ts";
import type { ClonedResource, SchedulerInput, Transition } from "../model/index.ts";
import { planOperations } from "./act/plan-operations.ts";
import { assignResources } from "./assign/assign-resources.ts";
import { PRESENT } from "./explain/describe-decisions.ts";
import {
  describeMeta,
  describeNodes,
  describePlacements,
  describePlan,
  describeStates,
} from "./explain/describe-plan.ts";
import { primitivesIn } from "./fact-queries.ts";
import { findFutile, orderActions } from "./order/order-actions.ts";
import { completeFacts, readPresent } from "./read/read-input.ts";
import type { Reading } from "./read/reading.ts";
import { parametersOn } from "./values/resource-values.ts";

// A plan is made in four phases. Each returns a value, and the later ones only read it:
//
//   read/    input        → facts        nodes, resources, what runs where, failures that count
//   assign/  facts        → assignment   a node and a role for each resource
//   act/     assignment   → operations   the actions that may be needed to get there
//   order/   operations   → plan         the actions that are needed and possible, in order
//
// `explain/` turns these values into the answer.

/**
 * Decides what the cluster does next: where every resource should be and in which role, and the
 * operations, fencing and clean-up that lead there, ordered so that nothing is ever active where
 * it must not be. A pure function of its input. Everything means what it means in Pacemaker, except
 * where docs/develop/scheduler.md#a-configuration-means-what-it-means-in-pacemaker says otherwise.
 */
export function scheduleTransition(input: SchedulerInput): Transition {
  return planFrom(readPresent(input));
}

/** The phases after the first one. */
export function planFrom(present: Reading): Transition {
  const states = describeStates(present, PRESENT);
  const nodeStates = describeNodes(present, PRESENT);
  const facts = completeFacts(present);
  const assignment = assignResources(facts);
  const first = orderActions(planOperations(facts, assignment));
  const futile = findFutile(first);
  const plan =
    futile.length === 0 ? first : orderActions(planOperations(facts, assignment, futile));
  return { states, nodeStates, ...describePlan(plan) };
}

/** The `states` of the transition: what holds now, whatever is planned. */
export function describePresent(input: SchedulerInput): Transition["states"] {
  return describeStates(readPresent(input), PRESENT);
}

/** The same, with the next time at which a rule on dates may change them. */
export function describePresentUntil(
  input: SchedulerInput,
): Pick<Transition, "states" | "recheckAt"> {
  const present = readPresent(input);
  return { states: describeStates(present, PRESENT), recheckAt: earliest(present.rechecks) };
}

/**
 * The placements before any action is made, in a fraction of the time. An instance of a clone may
 * still lose its place when the actions are ordered; nothing else does.
 */
export function assignPlacements(input: SchedulerInput): Transition["placements"] {
  const facts = completeFacts(readPresent(input));
  return describePlacements(facts, assignResources(facts));
}

/** The primitives in clones, once each, as their agents are called for the first instance. */
export function listCloned(input: SchedulerInput): readonly ClonedResource[] {
  // The results of operations take most of the reading, and change no definition.
  const histories = input.histories.map((history) => ({ ...history, resources: [] }));
  const present = readPresent({ ...input, histories });
  const instances = present.resources.flatMap((top) => (top.clone && top.children[0]) ?? []);
  return instances.flatMap(primitivesIn).flatMap((each) => {
    if (each.primitive === null) return [];
    const call = { agent: each.primitive.agent, parameters: parametersOn(present, each, null) };
    return [{ resource: each.baseId, ...call, meta: describeMeta(each, {}) }];
  });
}
