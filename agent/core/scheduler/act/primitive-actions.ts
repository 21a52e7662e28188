import { assert } from "../../../../base/index.ts";
import { ORDER } from "../binding.ts";
import { currentNode, isMultiplyActive } from "../fact-questions.ts";
import type { Copy, Migration, Node, Resource } from "../facts.ts";
import { type Action, findActions, link, type Operations } from "../operations.ts";
import { goesUp, ROLE, type RoleStep, stepsBetween } from "../role.ts";
import { addAction, addCleanup, requireAction } from "./add-action.ts";
import { addRecurring, type Outdated } from "./recurring-actions.ts";
import { orderAfterUnfencing, unfencingOf } from "./unfencing.ts";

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
