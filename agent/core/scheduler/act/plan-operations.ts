import { OCF_STATUS } from "../../../../base/index.ts";
import type { Assignment } from "../assignment.ts";
import type { Facts, Resource } from "../facts.ts";
import { beginOperations, type Operations } from "../operations.ts";
import { addProbes } from "./add-probes.ts";
import { answerHistories } from "./answer-histories.ts";
import { addFencingAndShutdowns } from "./fencing-actions.ts";
import { addActions } from "./resource-actions.ts";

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
