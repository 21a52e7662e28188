import { compareText, sortedText } from "../../base/index.ts";
import type { NameValues } from "../../model/index.ts";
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
} from "../operations.ts";
import { ROLE } from "../role.ts";
import { addAction, addPoint } from "./add-action.ts";

// With the meta attribute `notify` every instance of a clone hears of what happens to the others:
//
//   pre ─▶ each instance ─▶ confirmed-pre ─▶ the task ─▶ post ─▶ each instance ─▶ confirmed-post
//
// The four points belong to the clone; the instances are told when everything else is decided.

const TASKS: readonly string[] = ["start", "stop", "promote", "demote"];
/** The tasks in the order in which their notifications follow each other. */
const SEQUENCE: readonly string[] = ["demote", "stop", "start", "promote"];

/** Makes the points around one task of a clone, which begins and ends at the points given. */
export function addNotice(operations: Operations, clone: Resource, ends: Notice["post"]): void {
  if (!clone.settings.isNotified) return;
  const [begin, end] = ends;
  const { task } = begin;
  const pre = addPair(operations, clone, { task, side: "pre", at: begin });
  const post = addPair(operations, clone, { task, side: "post", at: end });
  link(pre[1], begin);
  link(pre[1], post[0]);
  for (const other of operations.noticesOf(clone)) {
    if (SEQUENCE.indexOf(other.task) < SEQUENCE.indexOf(task)) link(other.post[1], pre[0]);
    else link(post[1], other.pre?.[0]);
  }
  operations.noticesOf(clone).push({ task, pre, post });
}

/** Tells every instance that is or will be active about each task that happens to any of them. */
export function addNotifications(operations: Operations, clone: Resource): void {
  if (!clone.settings.isNotified) return;
  const parts = primitivesIn(clone);
  // A stop on a node to be fenced is reported even if it cannot be done.
  const happening = (task: string) =>
    parts
      .flatMap((part) => findActions(operations, part, task))
      .filter((x) => !x.isOptional && (x.isRunnable || (task === "stop" && x.node?.isUnclean)))
      .flatMap(({ resource, node }) => (resource && node ? [{ resource, node }] : []));
  const variables = describeVariables(operations, clone, happening);
  for (const notice of operations.noticesOf(clone)) {
    const happens = happening(notice.task).length > 0;
    for (const point of [...(notice.pre ?? []), ...notice.post]) point.isOptional &&= !happens;
    // Stops are not counted first: a fencing may bring them about without an action.
    if (happens || notice.task === "stop") {
      for (const part of parts) tellInstance(operations, part, { notice, variables });
    }
  }
}

/** Tells the instances that stay active about a stop that the fencing of its node brings about. */
export function notifyAfterFencing(operations: Operations, copy: Copy, fencing: Action): void {
  const { resource, node } = copy;
  const post = addPair(operations, resource, { task: "stop", side: "post", at: fencing });
  const variables = { notify_stop_resource: resource.id, notify_stop_uname: node.name };
  const news = { notice: { task: "stop", pre: null, post }, variables };
  for (const part of primitivesIn(topOf(resource))) tellInstance(operations, part, news);
}

/** The two points between which the instances are told, before or after the action `at`. */
function addPair(
  operations: Operations,
  resource: Resource,
  { task, side, at }: { readonly task: string; readonly side: "pre" | "post"; readonly at: Action },
): Notice["post"] {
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
  return [begin, end];
}

/** A notice, and the variables that agents get with it. */
interface News {
  readonly notice: Notice;
  readonly variables: NameValues;
}

function tellInstance(
  operations: Operations,
  resource: Resource,
  { notice, variables }: News,
): void {
  const { task } = notice;
  const own = operations.actionsOf(resource);
  for (const action of own.filter((x) => !x.isOptional && x.node && TASKS.includes(x.task))) {
    action.meta = { ...action.meta, ...variables };
  }
  const tell = (side: "pre" | "post", node: Node): void => {
    const [begin, end] = notice[side] ?? [];
    // The monitors of an instance wait until all have heard.
    for (const action of side === "post" ? own : []) {
      if (action.intervalMs > 0 && action.task !== "cancel") link(end, action);
    }
    if (begin?.isRunnable !== true || !node.isOnline) return;
    const request = { resource, node, task: "notify", name: `${side}_notify_${task}`, about: task };
    const told = addAction(operations, request, !begin.isOptional);
    told.meta = { ...begin.meta, ...told.meta, ...variables };
    link(begin, told);
    link(told, end);
  };
  const goesDown = task === "stop" || task === "demote";
  const change = findAction(operations, resource, goesDown ? "stop" : "start");
  // An instance is not there before its own start, nor after its own stop.
  const isThroughout = task === "demote" || task === "promote" || change?.isOptional !== false;
  const next = goesDown ? [] : placesOf(operations.assignment, resource);
  for (const node of goesDown && resource.role !== ROLE.stopped ? resource.runningOn : next) {
    // A node that is being fenced hears nothing.
    if (goesDown && change?.isPoint === true && node.isUnclean) continue;
    if (goesDown || isThroughout) tell("pre", node);
    if (!goesDown || isThroughout) tell("post", node);
  }
}

/** The variables under the names that agents know them by; a blank where there is nothing. */
function describeVariables(
  { facts, assignment }: Operations,
  clone: Resource,
  happening: (task: string) => readonly Copy[],
): NameValues {
  const variables: Record<string, string> = {};
  const set = (name: string, words: readonly string[]): void => {
    variables[`notify_${name}`] = words.join(" ") || " ";
  };
  const parts = primitivesIn(clone).toSorted((a, b) => compareText(a.id, b.id));
  const list = (name: string, nodesOf: (part: Resource) => readonly Node[]): void => {
    const named = parts.filter((part) => nodesOf(part).length > 0);
    set(
      `${name}_resource`,
      named.map(({ id }) => id),
    );
    set(
      `${name}_uname`,
      named.flatMap((part) => sortedText(namesOf(nodesOf(part))).slice(0, 1)),
    );
  };
  for (const task of TASKS) {
    const copies = happening(task);
    list(task, (part) => copies.filter((x) => x.resource === part).map(({ node }) => node));
  }
  const inRole = (words: readonly string[]) => (part: Resource) =>
    part.role >= ROLE.started && words.includes(renderRole(part, part.role))
      ? part.runningOn.slice(0, 1)
      : [];
  list("active", inRole(["Started", "Unpromoted", "Promoted"]));
  for (const name of ["unpromoted", "slave"]) list(name, inRole(["Unpromoted"]));
  for (const name of ["promoted", "master"]) list(name, inRole(["Promoted"]));
  set(
    "inactive_resource",
    parts.flatMap(({ role, id }) => (role === ROLE.stopped ? [id] : [])),
  );
  const candidates = assignment.of(clone).scores.map(({ node }) => node);
  set("available_uname", namesOf(candidates.filter((node) => !isExcluded(clone, node))));
  set("all_uname", namesOf(facts.nodes));
  return variables;
}
