import { compareText, sortedText } from "../../../../base/index.ts";
import type { ActiveRole, NameValues } from "../../model/index.ts";
import { isExcluded, namesOf, primitivesIn, renderRole } from "../fact-questions.ts";
import type { Node, Resource } from "../facts.ts";
import { findActions, type Operations } from "../operations.ts";
import { ROLE } from "../role.ts";

/** Tasks that notifications are sent about. */
export const NOTIFIED_TASKS: readonly string[] = ["start", "stop", "promote", "demote"];

/** Names of roles in variables, with the roles that each stands for. Two names are old ones. */
const ROLE_NAMES: Readonly<Record<string, readonly ActiveRole[]>> = {
  active: ["Started", "Unpromoted", "Promoted"],
  unpromoted: ["Unpromoted"],
  slave: ["Unpromoted"],
  promoted: ["Promoted"],
  master: ["Promoted"],
};

/** The nodes on which a task happens to a primitive; a stop does, too, where a node is fenced. */
export function whereHappens(operations: Operations, resource: Resource, task: string): Node[] {
  return findActions(operations, resource, task).flatMap(({ node, isOptional, isRunnable }) => {
    if (isOptional || node === null) return [];
    return isRunnable || (task === "stop" && node.isUnclean) ? [node] : [];
  });
}

/** The state and the plan of a clone, under the names that agents know; a blank for nothing. */
export function describeVariables(operations: Operations, clone: Resource): NameValues {
  const variables: Record<string, string> = {};
  const set = (name: string, words: readonly string[]): void => {
    variables[`notify_${name}`] = words.join(" ") || " ";
  };
  const parts = primitivesIn(clone).toSorted((a, b) => compareText(a.id, b.id));
  // Each instance is named once, with the first of its nodes.
  const list = (name: string, nodesOf: (part: Resource) => readonly Node[]): void => {
    const named = parts.filter((part) => nodesOf(part).length > 0);
    const ids = named.map(({ id }) => id);
    const nodes = named.flatMap((part) => sortedText(namesOf(nodesOf(part))).slice(0, 1));
    set(`${name}_resource`, ids);
    set(`${name}_uname`, nodes);
  };
  for (const task of NOTIFIED_TASKS) list(task, (part) => whereHappens(operations, part, task));
  for (const [name, roles] of Object.entries(ROLE_NAMES)) {
    list(name, (part) => {
      const fits = part.role >= ROLE.started && roles.includes(renderRole(part, part.role));
      return fits ? part.runningOn.slice(0, 1) : [];
    });
  }
  const inactive = parts.filter(({ role }) => role === ROLE.stopped).map(({ id }) => id);
  const candidates = operations.assignment.of(clone).scores.map(({ node }) => node);
  set("inactive_resource", inactive);
  set("available_uname", namesOf(candidates.filter((node) => !isExcluded(clone, node))));
  set("all_uname", namesOf(operations.facts.nodes));
  return variables;
}
