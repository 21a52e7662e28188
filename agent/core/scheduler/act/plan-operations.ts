import { OCF_STATUS } from "../../base/index.ts";
import type { Assignment } from "../assignment.ts";
import { isPromotable, primitivesIn } from "../fact-questions.ts";
import type { Facts, Resource } from "../facts.ts";
import { beginOperations, DONE, findActions, type Operations } from "../operations.ts";
import { addPoint } from "./add-action.ts";
import { addProbes } from "./add-probes.ts";
import { answerHistories } from "./answer-histories.ts";
import { addFencingAndShutdowns } from "./fencing-actions.ts";
import { addNotice } from "./notifications.ts";
import { addPrimitiveActions } from "./primitive-actions.ts";
import type { Outdated } from "./recurring-actions.ts";

/** Makes the actions that may be needed to get from the facts to an assignment. */
export function planOperations(
  facts: Facts,
  assignment: Assignment,
  futile: Operations["futile"] = [],
): Operations {
  const operations = { ...beginOperations(facts, assignment), futile };
  const outdated = answerHistories(operations);
  for (const resource of facts.primitives) {
    if (assignment.of(resource).node === null) giveUpActions(operations, resource);
  }
  addProbes(operations);
  for (const resource of facts.resources) addActions(operations, resource, outdated);
  addFencingAndShutdowns(operations);
  return operations;
}

/** Turns the actions of a primitive that has no node into its stop. */
export function giveUpActions({ actionsOf }: Operations, resource: Resource): void {
  for (const action of actionsOf(resource)) {
    const watchesActive = action.intervalMs > 0 && action.expectedStatus !== OCF_STATUS.notRunning;
    if (action.task === "stop") action.isOptional = false;
    else if (action.task === "start" || watchesActive) action.isRunnable = false;
  }
}

/** A group or clone has points; whether they happen follows from the actions inside. */
function addActions(operations: Operations, resource: Resource, outdated: Outdated): void {
  if (resource.kind === "primitive") {
    addPrimitiveActions(operations, resource, outdated);
    return;
  }
  const addInside = (): void => {
    for (const child of resource.children) addActions(operations, child, outdated);
  };
  addInside();
  if (resource.kind === "group") {
    const tasks = isPromotable(resource)
      ? ["start", "stop", "demote", "promote"]
      : ["start", "stop"];
    for (const task of tasks) addPoints(operations, resource, task);
    return;
  }
  addStartPoints(operations, resource);
  if (!isPromotable(resource)) return;
  // By now it is known which instances must restart, and which monitors are for a role they leave.
  addInside();
  addPromotionPoints(operations, resource);
}

/** The points at which a group or clone begins a task, and has done it. */
function addPoints(operations: Operations, resource: Resource, task: string) {
  const add = (name: string) => addPoint(operations, { resource, node: null, task: name });
  return [add(task), add(DONE[task] ?? task)] as const;
}

function addStartPoints(operations: Operations, clone: Resource): void {
  const parts = primitivesIn(clone);
  const does = (part: Resource, task: string): boolean =>
    findActions(operations, part, task).some((action) => !action.isOptional && action.isRunnable);
  const [starts, stops] = [
    addPoints(operations, clone, "start"),
    addPoints(operations, clone, "stop"),
  ];
  const isStarting = parts.some((part) => does(part, "start"));
  for (const point of starts) point.isOptional = !isStarting;
  for (const point of stops) point.isOptional &&= !parts.some((part) => does(part, "stop"));
  starts[1].isRunnable = isStarting || clone.runningOn.length > 0;
  stops[0].isMigratable = !parts.some((part) => does(part, "start") && does(part, "stop"));
  for (const points of [starts, stops]) addNotice(operations, clone, points);
}

function addPromotionPoints(operations: Operations, clone: Resource): void {
  const pairs = ["promote", "demote"].map((task) => {
    const points = addPoints(operations, clone, task);
    const inside = primitivesIn(clone).flatMap((part) => findActions(operations, part, task));
    for (const point of points) point.isOptional = inside.every(({ isOptional }) => isOptional);
    return points;
  });
  for (const points of pairs) addNotice(operations, clone, points);
}
