import { isPromotable, primitivesIn } from "../fact-questions.ts";
import type { Resource } from "../facts.ts";
import { doneAs, findActions, type Operations, type Span } from "../operations.ts";
import { addPoint } from "./add-action.ts";
import { addNotice } from "./notifications.ts";
import { addPrimitiveActions } from "./primitive-actions.ts";
import type { Outdated } from "./recurring-actions.ts";

/**
 * Makes the actions of a resource and of everything inside it. A group or clone has only points;
 * whether they happen follows from the actions inside.
 */
export function addActions(operations: Operations, resource: Resource, outdated: Outdated): void {
  const addInside = (): void => {
    for (const child of resource.children) addActions(operations, child, outdated);
  };
  addInside();
  if (resource.kind === "primitive") {
    addPrimitiveActions(operations, resource, outdated);
  } else if (resource.kind === "group") {
    const roleTasks = isPromotable(resource) ? ["demote", "promote"] : [];
    for (const task of ["start", "stop", ...roleTasks]) addPoints(operations, resource, task);
  } else {
    addStartPoints(operations, resource);
    if (!isPromotable(resource)) return;
    // By now it is known which instances must restart, and which monitors are for a former role.
    addInside();
    addPromotionPoints(operations, resource);
  }
}

function addPoints(operations: Operations, resource: Resource, task: string): Span {
  const add = (name: string) => addPoint(operations, { resource, node: null, task: name });
  return { begin: add(task), end: add(doneAs(task)) };
}

function addStartPoints(operations: Operations, clone: Resource): void {
  const doing = (task: string): readonly Resource[] =>
    primitivesIn(clone).filter((part) =>
      findActions(operations, part, task).some((action) => !action.isOptional && action.isRunnable),
    );
  const [starting, stopping] = [doing("start"), doing("stop")];
  const start = addPoints(operations, clone, "start");
  const stop = addPoints(operations, clone, "stop");
  if (starting.length > 0) requireSpan(start);
  if (stopping.length > 0) requireSpan(stop);
  start.end.isRunnable = starting.length > 0 || clone.runningOn.length > 0;
  stop.begin.isMigratable = !starting.some((part) => stopping.includes(part));
  addNotice(operations, clone, start);
  addNotice(operations, clone, stop);
}

function addPromotionPoints(operations: Operations, clone: Resource): void {
  const spans = ["promote", "demote"].map((task) => {
    const span = addPoints(operations, clone, task);
    const inside = primitivesIn(clone).flatMap((part) => findActions(operations, part, task));
    if (inside.some(({ isOptional }) => !isOptional)) requireSpan(span);
    return span;
  });
  for (const span of spans) addNotice(operations, clone, span);
}

function requireSpan({ begin, end }: Span): void {
  begin.isOptional = false;
  end.isOptional = false;
}
