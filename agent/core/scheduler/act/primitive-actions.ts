/** The actions of one primitive: its starts and stops, its monitors, and unfencing. */
import { assert, OCF_STATUS } from "../../../../base/index.ts";
import { type Binding, DEPENDS, NEEDS, ORDER } from "../binding.ts";
import { isConfigured, type OperationKey } from "../calls/operation-settings.ts";
import { canFence, currentNode, isClean, isMultiplyActive, topOf } from "../fact-queries.ts";
import type { Copy, Migration, Node, Resource } from "../facts.ts";
import { type Action, findActions, link, type Operations } from "../operations.ts";
import { goesUp, ROLE, type Role, type RoleStep, readRole, stepsBetween } from "../score.ts";
import { addAction, addCleanup, requireAction } from "./add-action.ts";

/** The path of one primitive from its present node to its assigned one. */
interface Course {
  readonly operations: Operations;
  readonly resource: Resource;
  /** The node on which the right copy stays while others are stopped (`stop_unexpected`). */
  readonly kept: Node | null;
  /** The migration that may take the place of its stop and its start. */
  readonly migration: Migration | null;
  /** It has to come down: it moves, or has several copies, or a migration is under way. */
  readonly isDisplaced: boolean;
}

/**
 * Makes all actions of one primitive. First the stop and the start in its present role, which
 * happen only if something requires them. Then the change to its next role, its recurring
 * operations, and a migration that may replace the stop and the start.
 */
export function addPrimitiveActions(
  operations: Operations,
  resource: Resource,
  outdated: Outdated,
): void {
  const { node, role } = operations.assignment.of(resource);
  const course = findCourse(operations, resource);
  for (const source of resource.leftBehindOn) stopLeftover(operations, { resource, node: source });
  // A start under way is shown, so that the actions that depend on it wait.
  if (resource.isStartPending) {
    addAction(operations, { resource, task: "start", node }).isShown = true;
  }
  const needsStop = course.isDisplaced || needsStopInPlace(course);
  for (const step of stepsBetween(resource.role, ROLE.stopped)) takeStep(course, step, needsStop);
  if (resource.role <= role && !resource.isBlocked) {
    // After a failure that needs only a demotion, it is promoted again.
    for (const step of stepsBetween(ROLE.stopped, resource.role)) {
      takeStep(course, step, needsStop || (step === "promote" && resource.isFailed));
    }
  }
  // A change of role concerns the copy that stays, too.
  const onward = { ...course, kept: null };
  for (const step of stepsBetween(resource.role, role)) takeStep(onward, step, true);
  addRecurring(operations, resource, outdated);
  if (course.migration !== null) addMigration(course, course.migration);
}

function findCourse(operations: Operations, resource: Resource): Course {
  const { node: target, role } = operations.assignment.of(resource);
  const source = currentNode(resource);
  const isMoving = source !== null && target !== null && source !== target && role >= ROLE.started;
  const canMigrate = isMoving && isFitToMigrate(resource, { source, target });
  const isUnderWay = resource.migration !== null;
  const policy =
    !isUnderWay && isMultiplyActive(resource) ? resource.settings.multipleActive : null;
  return {
    operations,
    resource,
    kept: policy === "stop_unexpected" && role > ROLE.stopped ? target : null,
    migration: canMigrate ? { source, target } : null,
    // If a migration turns out to be impossible, the stop and the start remain.
    isDisplaced: isMoving || isUnderWay || policy === "stop_start" || policy === "stop_unexpected",
  };
}

/** A migration under way is called off unless it is this very one, and there is no third copy. */
function isFitToMigrate(resource: Resource, { source, target }: Migration): boolean {
  const { settings, isManaged, isFailed, isStartPending, migration, runningOn } = resource;
  const isWell = isManaged && !isFailed && !isStartPending;
  const goesOn =
    migration?.source === source && migration.target === target && runningOn.length === 2;
  const areClean = !source.isUnclean && !target.isUnclean;
  return settings.allowsMigration && isWell && areClean && (migration === null || goesOn);
}

/** Stops the copy that a migration left on its source. */
function stopLeftover(operations: Operations, copy: Copy): void {
  requireAction(operations, { ...copy, task: "stop" });
  if (operations.facts.options.removesAfterStop) addCleanup(operations, copy, true);
}

function needsStopInPlace({ operations, resource }: Course): boolean {
  const { node } = operations.assignment.of(resource);
  if (resource.isFailed) return resource.needsStop;
  if (resource.isBlocked) return true;
  if (resource.role <= ROLE.started || node === null) return false;
  // A change of its parameters may have asked for a start: then it has to come down first.
  return !addAction(operations, { resource, task: "start", node }).isOptional;
}

/** Makes the actions of one step: upward on its next node, downward wherever it is active. */
function takeStep(course: Course, task: RoleStep, isRequired: boolean): void {
  const { operations, resource, kept } = course;
  if (goesUp(task)) {
    const { node } = operations.assignment.of(resource);
    assert(node !== null, `${task} of ${resource.id} without a node`);
    const isFutile = operations.futile.some((x) => x.resource === resource && x.task === task);
    (task === "start" ? addStart : addPromotion)(course, node, isRequired && !isFutile);
    return;
  }
  // The copy on the target of a migration that goes on is the one that stays.
  const arrived = resource.migration && course.migration?.target;
  for (const node of resource.runningOn.filter((each) => each !== kept)) {
    if (task === "demote") addAction(operations, { resource, task, node }, isRequired);
    else if (node !== arrived) addStop(course, node, isRequired);
  }
}

function addStart({ operations, resource, kept }: Course, node: Node, isRequired: boolean): void {
  const start = addAction(operations, { resource, task: "start", node });
  orderAfterUnfencing(operations, start, { requires: "next" });
  // A start that cannot be done stays optional, so that it does not force a stop.
  if (isRequired && start.isRunnable && resource.isManaged) start.isOptional = false;
  if (node === kept) start.isPoint = true;
}

function addPromotion(
  { operations, resource, kept }: Course,
  node: Node,
  isRequired: boolean,
): void {
  const find = (task: string) =>
    findActions(operations, resource, task).find((x) => x.node === node);
  if (find("start")?.isRunnable === false) {
    const known = find("promote");
    if (known !== undefined) known.isRunnable = false;
    return;
  }
  const promotion = addAction(operations, { resource, task: "promote", node }, isRequired);
  if (node === kept) promotion.isPoint = true;
}

function addStop({ operations, resource, kept }: Course, node: Node, isRequired: boolean): void {
  const place = operations.assignment.of(resource);
  const stop = addAction(operations, { resource, task: "stop", node }, isRequired);
  if (place.node === null) stop.reason = place.reason || "no node may run it";
  else if (kept !== null) stop.reason = "it is active on several nodes";
  if (!resource.isManaged) stop.isRunnable = false;
  if (operations.facts.options.removesAfterStop) {
    addCleanup(operations, { resource, node }, isRequired);
  }
  if (resource.settings.requires !== "unfencing") return;
  link(stop, unfencingOf(operations, node), { requires: "realStop" });
}

/**
 * Makes the migration that may take the place of the stop and the start: `migrate_to` on the
 * source, unless that was done before, then `migrate_from` on the target, then the stop on the
 * source; the start is only a point. The edges decide later whether it takes place.
 */
function addMigration({ operations, resource }: Course, migration: Migration): void {
  const add = (task: string, node: Node): Action => {
    const action = addAction(operations, { resource, task, node });
    action.isMigratable = true;
    if (task.startsWith("migrate_")) action.migration = migration;
    return action;
  };
  const start = add("start", migration.target);
  add("stop", migration.source);
  const sending = resource.migration === null ? add("migrate_to", migration.source) : null;
  const receiving = add("migrate_from", migration.target);
  const first = sending ?? receiving;
  start.isPoint = true;
  first.requires = start.requires;
  operations.orderings.push([[resource, "monitor"], first, ORDER]);
  if (sending !== null) operations.orderings.push([sending, receiving, { migrates: "half" }]);
  operations.orderings.push([receiving, [resource, "stop"], { migrates: "half" }]);
  operations.orderings.push([receiving, start, { migrates: "start" }]);
}

/** Recurring operations that run, and have to begin again with their present parameters. */
export type Outdated = ReadonlySet<Action>;

interface Recurring extends OperationKey {
  readonly resource: Resource;
  /** Null: for every active role but the promoted one. */
  readonly role: Role | null;
}

/** Operations that change something must not repeat. */
const ONCE_ONLY = /^(stop|start|demote|promote|reload-agent|migrate_to|migrate_from)$/;

/** Makes the recurring operations of a primitive, and the cancels of those for another role. */
function addRecurring(operations: Operations, resource: Resource, outdated: Outdated): void {
  if (resource.isBlocked || resource.isInMaintenance) return;
  const { node, role } = operations.assignment.of(resource);
  const isWatched =
    node?.isInMaintenance === false && (role !== ROLE.stopped || !resource.isManaged);
  const start = isWatched ? addAction(operations, { resource, task: "start", node }) : null;
  for (const operation of listRecurring(resource)) {
    if (operation.role === ROLE.stopped) watchWhereStopped(operations, operation);
    else if (start !== null && node !== null) {
      const running = findRunning(operations, operation, node);
      const goesOn = start.isOptional && running !== undefined && !outdated.has(running);
      watchWhereActive(operations, operation, { start, node, goesOn });
    }
  }
}

/**
 * Ends a recurring operation. It takes over the action that stands for the running operation: both
 * at once would contradict each other.
 */
export function addCancel(
  operations: Operations,
  { resource, node }: Copy,
  key: OperationKey,
): Action {
  const { task, intervalMs } = key;
  const cancel = requireAction(operations, { resource, task, intervalMs, node });
  cancel.task = "cancel";
  return cancel;
}

/** An operation that is defined twice is ignored: it is not clear which of the two is meant. */
function listRecurring(resource: Resource): readonly Recurring[] {
  const all = resource.primitive?.operations ?? [];
  const recurring: Recurring[] = [];
  for (const { name: task, intervalMs, options } of all) {
    if (intervalMs === 0 || ONCE_ONLY.test(task)) continue;
    const role = options["role"] === undefined ? null : readRole(options["role"]);
    const isTwice = all.filter((x) => x.name === task && x.intervalMs === intervalMs).length > 1;
    const operation = { resource, task, intervalMs, role };
    if (!isTwice && role !== ROLE.unknown && isConfigured(resource, operation)) {
      recurring.push(operation);
    }
  }
  return recurring;
}

function findRunning(
  { actionsOf }: Operations,
  { resource, task, intervalMs }: Recurring,
  node: Node,
): Action | undefined {
  return actionsOf(resource).find(
    (x) => x.name === task && x.intervalMs === intervalMs && x.node === node,
  );
}

function watchWhereActive(
  operations: Operations,
  operation: Recurring,
  {
    start,
    node,
    goesOn,
  }: { readonly start: Action; readonly node: Node; readonly goesOn: boolean },
): void {
  const { orderings } = operations;
  const { resource, task, intervalMs } = operation;
  const { role } = operations.assignment.of(resource);
  const [step] = stepsBetween(resource.role, role === ROLE.started ? ROLE.unpromoted : role);
  if (operation.role === null ? role === ROLE.promoted : role !== operation.role) {
    if (!goesOn) return;
    const cancel = addCancel(operations, { resource, node }, operation);
    const change = resource.role === ROLE.promoted ? "demote" : step;
    if (change !== undefined && change !== "start") {
      orderings.push([cancel, [resource, change], NEEDS]);
    }
    return;
  }
  const action = addAction(operations, { resource, task, intervalMs, node }, !goesOn);
  if (!start.isRunnable || !isClean(node)) action.isRunnable = false;
  if (role === ROLE.promoted) action.expectedStatus = OCF_STATUS.promoted;
  if (!resource.isManaged) return;
  orderings.push(
    [[resource, "start"], action, DEPENDS],
    [[resource, "reload-agent"], action, DEPENDS],
  );
  if (role === ROLE.promoted) orderings.push([[resource, "promote"], action, NEEDS]);
  else if (resource.role === ROLE.promoted) orderings.push([[resource, "demote"], action, NEEDS]);
}

/** A monitor of role Stopped runs where the resource is not, to find unexpected copies. */
function watchWhereStopped(operations: Operations, operation: Recurring): void {
  const { facts, assignment, orderings } = operations;
  const { resource, task, intervalMs } = operation;
  const place = assignment.of(resource);
  // No node knows which instance of an anonymous clone it does not run.
  if (!topOf(resource).isUnique) return;
  for (const node of facts.nodes) {
    const isRunning = findRunning(operations, operation, node) !== undefined;
    if (node === place.node) {
      const cancel = isRunning ? addCancel(operations, { resource, node }, operation) : null;
      const starts = place.role === ROLE.started || place.role === ROLE.unpromoted;
      if (cancel !== null && starts) orderings.push([cancel, [resource, "start"], NEEDS]);
      continue;
    }
    const action = addAction(operations, { resource, task, intervalMs, node }, !isRunning);
    const on = (name: string) =>
      findActions(operations, resource, name).find((x) => x.node === node);
    const stop = on("stop");
    action.expectedStatus = OCF_STATUS.notRunning;
    if (stop?.isRunnable === false || !isClean(node)) action.isRunnable = false;
    if (!resource.isManaged) continue;
    link(on("monitor"), action, NEEDS);
    // It would fail while the resource is being stopped.
    if (stop !== undefined) orderings.push([stop, action, DEPENDS]);
  }
}

/** The unfencing of a node. It happens only if something needs it. */
export function unfencingOf(operations: Operations, node: Node): Action {
  return fenceAction(operations, node, "on");
}

/**
 * Unfences a node because a fence device has changed. If the node itself cannot be unfenced now,
 * all others on which the device may run are.
 */
export function unfenceFor(operations: Operations, { resource, node }: Copy, reason: string): void {
  if (!resource.isFenceDevice) return;
  const others = operations.assignment.of(resource).scores.map((each) => each.node);
  for (const each of canBeUnfenced(node) ? [node] : others) {
    requireUnfencing(operations, each, reason);
  }
}

/**
 * Orders an action after the unfencing of its node where that matters to its resource: for fence
 * devices, whose agents often cannot tell anything before, and for resources that require it. The
 * unfencing is necessary only the first time: else each new resource would restart the others.
 */
export function orderAfterUnfencing(
  operations: Operations,
  action: Action,
  binding: Binding,
): void {
  const { resource, node, task } = action;
  if (resource === null || node === null || !operations.facts.usesUnfencing) return;
  if (!resource.isFenceDevice && resource.settings.requires !== "unfencing") return;
  link(unfencingOf(operations, node), action, binding);
  if ((node.attributes.get("#node-unfenced") ?? "0") !== "0") return;
  requireUnfencing(operations, node, `the ${task} of ${resource.id} needs it`);
}

function canBeUnfenced(node: Node): boolean {
  return isClean(node) && !node.isLeaving;
}

function requireUnfencing(operations: Operations, node: Node, reason: string): void {
  if (!operations.facts.usesUnfencing || !canBeUnfenced(node)) return;
  const unfencing = unfencingOf(operations, node);
  unfencing.isOptional &&= !canFence(operations.facts, node);
  unfencing.reason ||= reason;
}

/** The fencing of a node by one method, made as an optional action when first asked for. */
export function fenceAction(
  operations: Operations,
  node: Node,
  method: "reboot" | "off" | "on",
): Action {
  const name = `stonith-${node.name}-${method}`;
  const action = addAction(operations, { resource: null, node, task: "stonith", name });
  action.fencing ??= { method };
  return action;
}
