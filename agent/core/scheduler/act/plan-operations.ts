import { compareText, OCF_STATUS, sortedText } from "../../../../base/index.ts";
import type { ActiveRole, NameValues } from "../../model/index.ts";
import { type Assignment, nextNode, placesOf, scoreOn } from "../assignment.ts";
import { NEEDS, ORDER } from "../binding.ts";
import {
  canFence,
  discoveryOn,
  instanceOf,
  isClean,
  isExcluded,
  isPromotable,
  namesOf,
  needsFencing,
  primitivesIn,
  renderRole,
  topOf,
  twinsOf,
} from "../fact-queries.ts";
import type { Copy, Facts, Node, Resource } from "../facts.ts";
import {
  type Action,
  beginOperations,
  doneAs,
  findAction,
  findActions,
  link,
  type Notice,
  type Operations,
  type Span,
} from "../operations.ts";
import { goesUp, ROLE } from "../score.ts";
import { readFlag } from "../values/scalars.ts";
import { addAction, addPoint, requireAction } from "./add-action.ts";
import { answerHistories } from "./answer-histories.ts";
import {
  addPrimitiveActions,
  fenceAction,
  type Outdated,
  orderAfterUnfencing,
} from "./primitive-actions.ts";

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

/**
 * Probes each resource on every online node where its state is unknown: a resource that runs
 * unexpectedly has to be found before anything is started.
 */
export function addProbes(operations: Operations): void {
  const { options, nodes, resources } = operations.facts;
  if (!options.probesAtStartup) return;
  // An old document may say that a node is to be probed again; then that comes first.
  const isReady = ({ attributes }: Node) =>
    readFlag(attributes.get("probe_complete") ?? "1", false);
  for (const node of nodes.filter(isClean).filter(isReady)) {
    for (const top of resources) {
      for (const resource of listAsked(operations, { resource: top, node })) {
        if (needsProbe(resource, node)) addProbe(operations, { resource, node });
      }
    }
  }
}

/** An anonymous clone is probed through one instance: the one that is, or will be, on the node. */
function listAsked({ assignment }: Operations, { resource, node }: Copy): readonly Resource[] {
  if (resource.isUnique) return primitivesIn(resource);
  const { children } = assignment.of(resource);
  const chosen =
    children.find((each) => primitivesIn(each).some(({ knownOn }) => knownOn.includes(node))) ??
    children.find((each) => nextNode(assignment, each) === node) ??
    resource.children[0];
  return chosen === undefined ? [] : primitivesIn(chosen);
}

function needsProbe(resource: Resource, node: Node): boolean {
  // A resource in a container runs only where its container does.
  if (resource.container !== null || resource.isOrphan) return false;
  if (resource.knownOn.includes(node) || isExcluded(resource, node)) return false;
  return discoveryOn(resource, node) !== "never";
}

function addProbe(operations: Operations, { resource, node }: Copy): void {
  const probe = addAction(operations, { resource, task: "monitor", node });
  // A resource that is not managed is probed too.
  probe.isOptional = false;
  orderAfterUnfencing(operations, probe, ORDER);
  const starter = instanceOf(resource)?.parent ?? resource;
  // If the state cannot be found out, nothing is started; running resources go on.
  const isInTheWay = !probe.isRunnable && starter.runningOn.length === 0;
  operations.orderings.push([probe, [starter, "start"], isInTheWay ? NEEDS : ORDER]);
  operations.orderings.push([probe, [starter, "reload-agent"], ORDER]);
}

/**
 * Makes the actions of a resource and of everything inside it. A group or clone has only points;
 * whether they happen follows from the actions inside.
 */
function addActions(operations: Operations, resource: Resource, outdated: Outdated): void {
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

/**
 * Fences the nodes that need it, and lets nodes leave that wait for permission. The DC comes last
 * in both, because it carries out the plan. When no resource is managed, nothing is fenced.
 */
function addFencingAndShutdowns(operations: Operations): void {
  const { facts } = operations;
  const hasManaged = [...facts.byId.values()].some(({ isManaged }) => isManaged);
  const downs = facts.nodes.flatMap((node) => {
    if (hasManaged && node.isUnclean && canFence(facts, node)) {
      return [addFencing(operations, node)];
    }
    return node.isOnline && node.isLeaving ? [addShutdown(operations, node)] : [];
  });
  const ofDc = downs.find(({ node }) => node?.isDc);
  const fencings = downs.filter((down) => down !== ofDc && down.fencing !== null);
  if (!facts.options.isFencingConcurrent) {
    for (const [index, fencing] of fencings.entries()) link(fencings[index - 1], fencing);
  }
  // Fencing the DC does not wait for shutdowns: these wait for stops that may wait for the fencing.
  for (const down of ofDc?.fencing === null ? downs : fencings) link(down, ofDc);
}

function addFencing(operations: Operations, node: Node): Action {
  const { facts } = operations;
  const { fencingAction: method, priorityFencingDelayMs } = facts.options;
  const fencing = fenceAction(operations, node, method);
  fencing.isOptional = false;
  // Even a delay of 0 is given, because it takes the place of a device's own delay.
  if (node.isLost && priorityFencingDelayMs > 0) {
    fencing.fencing = { method, delayMs: isProtected(facts, node) ? priorityFencingDelayMs : 0 };
  }
  for (const resource of facts.primitives.filter(({ isManaged }) => isManaged)) {
    orderAfterFencing(operations, { resource, node }, fencing);
  }
  return fencing;
}

/**
 * True for a lost node whose resources have the highest priority, unless this partition is larger.
 */
function isProtected({ nodes, primitives }: Facts, target: Node): boolean {
  const online = nodes.filter(({ isOnline }) => isOnline).length;
  if (target.isOnline || online > Math.floor(nodes.length / 2)) return false;
  // A promoted resource counts 1 more, if it counts at all.
  const weightOf = (node: Node): number =>
    primitives
      .filter(({ runningOn, settings }) => runningOn.includes(node) && settings.priority !== 0)
      .reduce((sum, x) => sum + x.settings.priority + Number(x.role === ROLE.promoted), 0);
  const weights = nodes.map(weightOf);
  return weightOf(target) === Math.max(...weights) && weightOf(target) > Math.min(...weights);
}

/** Lets starts wait until a node is gone, and turns the stops and demotions there into points. */
function orderAfterFencing(operations: Operations, copy: Copy, fencing: Action): void {
  const { resource, node } = copy;
  const { scores } = operations.assignment.of(resource);
  // A probe counts for other instances, but not in a cloned group, which may be known only in part.
  const asked = resource.parent?.kind === "clone" ? twinsOf(resource) : [resource];
  const mayBeThere = scoreOn(scores, node) !== null && !asked.some((x) => x.knownOn.includes(node));
  for (const action of [...operations.actionsOf(resource)]) {
    const { task, requires } = action;
    if (requires === "fencing" || requires === "unfencing") link(fencing, action);
    // As with a probe, it has to be settled first whether it runs there.
    if (requires === "quorum" && task === "start" && mayBeThere) link(fencing, action, NEEDS);
    if ((task !== "stop" && task !== "demote") || action.node !== node) continue;
    action.isPoint = true;
    action.isRunnable = true;
    if (needsFencing(resource)) link(fencing, action);
    if (task === "demote") continue;
    if (needsFencing(resource)) link(fencing, findAction(operations, topOf(resource), "stop"));
    if (resource.settings.isNotified) notifyAfterFencing(operations, copy, fencing);
  }
}

/** Lets a node leave, after everything on it has been stopped that is not left alone. */
function addShutdown(operations: Operations, node: Node): Action {
  const name = `do_shutdown-${node.name}`;
  const shutdown = requireAction(operations, { resource: null, node, task: "do_shutdown", name });
  for (const stop of operations.actions.filter((x) => x.node === node && x.task === "stop")) {
    const { isInMaintenance, isManaged, isBlocked } = stop.resource ?? {};
    if (isInMaintenance || node.isInMaintenance || !(isManaged || isBlocked)) continue;
    stop.isOptional = false;
    operations.orderings.push([stop, shutdown, NEEDS]);
  }
  return shutdown;
}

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
function addNotice(operations: Operations, clone: Resource, { begin, end }: Span): void {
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
function notifyAfterFencing(operations: Operations, copy: Copy, fencing: Action): void {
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
