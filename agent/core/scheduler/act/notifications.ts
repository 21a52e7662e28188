import type { NameValues } from "../../model/index.ts";
import { placesOf } from "../assignment.ts";
import { ORDER } from "../binding.ts";
import { primitivesIn, topOf } from "../fact-questions.ts";
import type { Copy, Resource } from "../facts.ts";
import {
  type Action,
  findAction,
  link,
  type Notice,
  type Operations,
  type Span,
} from "../operations.ts";
import { goesUp, ROLE } from "../role.ts";
import { addAction, addPoint } from "./add-action.ts";
import { describeVariables, NOTIFIED_TASKS, whereHappens } from "./notice-variables.ts";

// With the meta attribute `notify` every instance of a clone hears of what happens to the others:
//
//   pre ─▶ each instance ─▶ confirmed-pre ─▶ the task ─▶ post ─▶ each instance ─▶ confirmed-post
//
// The four points belong to the clone; the instances are told when everything else is decided.

/** The tasks in the order in which their notifications follow each other. */
const SEQUENCE: readonly string[] = ["demote", "stop", "start", "promote"];

/** Makes the points for the notifications around one task of a clone. */
export function addNotice(operations: Operations, clone: Resource, { begin, end }: Span): void {
  if (!clone.settings.isNotified) return;
  const { task } = begin;
  const pre = addSpan(operations, clone, { task, side: "pre", at: begin });
  const post = addSpan(operations, clone, { task, side: "post", at: end });
  link(pre.end, begin);
  link(pre.end, post.begin);
  for (const other of operations.noticesOf(clone)) {
    if (SEQUENCE.indexOf(other.task) < SEQUENCE.indexOf(task)) link(other.post.end, pre.begin);
    else link(post.end, other.pre?.begin);
  }
  operations.noticesOf(clone).push({ task, pre, post });
}

/** Tells every instance that is or will be active about each task that happens to any of them. */
export function addNotifications(operations: Operations, clone: Resource): void {
  if (!clone.settings.isNotified) return;
  const parts = primitivesIn(clone);
  const variables = describeVariables(operations, clone);
  for (const notice of operations.noticesOf(clone)) {
    const { task, pre, post } = notice;
    const happens = parts.some((part) => whereHappens(operations, part, task).length > 0);
    // Stops are not counted first: a fencing may bring them about without an action.
    if (!happens && task !== "stop") continue;
    for (const point of [pre?.begin, pre?.end, post.begin, post.end]) {
      if (happens && point !== undefined) point.isOptional = false;
    }
    for (const part of parts) tellInstance(operations, part, { notice, variables });
  }
}

/** Tells the instances that stay active about a stop that the fencing of its node brings about. */
export function notifyAfterFencing(operations: Operations, copy: Copy, fencing: Action): void {
  const { resource, node } = copy;
  const post = addSpan(operations, resource, { task: "stop", side: "post", at: fencing });
  const variables = { notify_stop_resource: resource.id, notify_stop_uname: node.name };
  const news = { notice: { task: "stop", pre: null, post }, variables };
  for (const part of primitivesIn(topOf(resource))) tellInstance(operations, part, news);
}

/** The two points between which the instances are told, before or after the action `at`. */
function addSpan(
  operations: Operations,
  resource: Resource,
  { task, side, at }: { readonly task: string; readonly side: "pre" | "post"; readonly at: Action },
): Span {
  const add = (type: string, own: string): Action => {
    const name = `${type}_notify_${at.task}`;
    const point = addPoint(operations, { resource, node: null, task: own, name, about: at.task });
    point.isOptional &&= at.isOptional;
    point.isRunnable = side === "pre" || at.isRunnable;
    const key = { notify_key_type: type, notify_key_operation: at.task };
    point.meta = { ...key, notify_type: side, notify_operation: task };
    return point;
  };
  const [begin, end] = [add(side, "notify"), add(`confirmed-${side}`, "notified")];
  if (side === "post") link(at, begin, { requires: "next" });
  link(begin, end, side === "post" ? { requires: "next" } : ORDER);
  return { begin, end };
}

/** A notice, and the variables that agents get with it. */
interface News {
  readonly notice: Notice;
  readonly variables: NameValues;
}

function tellInstance(operations: Operations, resource: Resource, news: News): void {
  const { task } = news.notice;
  for (const action of operations.actionsOf(resource)) {
    const isAboutRole = NOTIFIED_TASKS.includes(action.task) && action.node !== null;
    if (isAboutRole && !action.isOptional) action.meta = { ...action.meta, ...news.variables };
  }
  const change = findAction(operations, resource, goesUp(task) ? "start" : "stop");
  // An instance is not there before its own start, nor after its own stop.
  const isThroughout = task === "demote" || task === "promote" || change?.isOptional !== false;
  if (goesUp(task)) {
    for (const node of placesOf(operations.assignment, resource)) {
      if (isThroughout) tell(operations, { resource, node, side: "pre" }, news);
      tell(operations, { resource, node, side: "post" }, news);
    }
  } else if (resource.role !== ROLE.stopped) {
    for (const node of resource.runningOn) {
      // A node that is being fenced hears nothing.
      if (change?.isPoint === true && node.isUnclean) continue;
      tell(operations, { resource, node, side: "pre" }, news);
      if (isThroughout) tell(operations, { resource, node, side: "post" }, news);
    }
  }
}

function tell(
  operations: Operations,
  { resource, node, side }: Copy & { readonly side: "pre" | "post" },
  { notice, variables }: News,
): void {
  const span = notice[side];
  if (span === null) return;
  // The monitors of an instance wait until all have heard.
  for (const action of operations.actionsOf(resource)) {
    const isMonitor = action.intervalMs > 0 && action.task !== "cancel";
    if (side === "post" && isMonitor) link(span.end, action);
  }
  if (!span.begin.isRunnable || !node.isOnline) return;
  const name = `${side}_notify_${notice.task}`;
  const request = { resource, node, task: "notify", name, about: notice.task };
  const told = addAction(operations, request, !span.begin.isOptional);
  told.meta = { ...span.begin.meta, ...told.meta, ...variables };
  link(span.begin, told);
  link(told, span.end);
}
