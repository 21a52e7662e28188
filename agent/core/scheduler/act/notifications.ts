import { compareText, sortedText } from "../../../../base/index.ts";
import type { ActiveRole, NameValues } from "../../model/index.ts";
import { placesOf } from "../assignment.ts";
import { ORDER } from "../binding.ts";
import { isExcluded, namesOf, primitivesIn, renderRole, topOf } from "../fact-questions.ts";
import type { Copy, Node, Resource } from "../facts.ts";
import {
  type Action,
  findAction,
  findActions,
  link,
  type Notice,
  type Operations,
  type Span,
} from "../operations.ts";
import { goesUp, ROLE } from "../role.ts";
import { addAction, addPoint } from "./add-action.ts";

// With the meta attribute `notify` every instance of a clone hears of what happens to the others:
//
//   pre ─▶ each instance ─▶ confirmed-pre ─▶ the task ─▶ post ─▶ each instance ─▶ confirmed-post
//
// The four points belong to the clone; the instances are told when everything else is decided.

/** The tasks in the order in which their notifications follow each other. */
const SEQUENCE: readonly string[] = ["demote", "stop", "start", "promote"];

/** Tasks that notifications are sent about. */
const NOTIFIED_TASKS: readonly string[] = ["start", "stop", "promote", "demote"];

/** Names of roles in variables, with the roles that each stands for. Two names are old ones. */
const ROLE_NAMES: Readonly<Record<string, readonly ActiveRole[]>> = {
  active: ["Started", "Unpromoted", "Promoted"],
  unpromoted: ["Unpromoted"],
  slave: ["Unpromoted"],
  promoted: ["Promoted"],
  master: ["Promoted"],
};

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

/** The nodes on which a task happens to a primitive; a stop does, too, where a node is fenced. */
function whereHappens(operations: Operations, resource: Resource, task: string): Node[] {
  return findActions(operations, resource, task).flatMap(({ node, isOptional, isRunnable }) => {
    if (isOptional || node === null) return [];
    return isRunnable || (task === "stop" && node.isUnclean) ? [node] : [];
  });
}

/** The state and the plan of a clone, under the names that agents know; a blank for nothing. */
function describeVariables(operations: Operations, clone: Resource): NameValues {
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
