import { assert } from "../../base/index.ts";
import { ORDER } from "../binding.ts";
import { currentNode, isMultiplyActive } from "../fact-questions.ts";
import type { Migration, Node, Resource } from "../facts.ts";
import { type Action, findActions, link, type Operations } from "../operations.ts";
import { ROLE, type RoleStep, stepsBetween } from "../role.ts";
import { addAction, addCleanup, requireAction } from "./add-action.ts";
import { addRecurring, type Outdated } from "./recurring-actions.ts";
import { orderAfterUnfencing, unfencingOf } from "./unfencing.ts";

/** The way of one primitive from where it is to where it is assigned. */
interface Course {
  readonly operations: Operations;
  readonly resource: Resource;
  /** The node on which the right copy stays while others are stopped (`stop_unexpected`). */
  readonly kept: Node | null;
  /** The target of a migration under way that goes on. */
  readonly arrival: Node | null;
}

/**
 * Makes all actions of one primitive: down from where it is and up again in its present role (which
 * happens only as far as something requires it), on to its next role, its recurring operations, and
 * the migration that may take the place of a stop and a start.
 */
export function addPrimitiveActions(
  operations: Operations,
  resource: Resource,
  outdated: Outdated,
) {
  const { node, role } = operations.assignment.of(resource);
  const { migration, isFailed, settings, runningOn } = resource;
  const current = currentNode(resource);
  const isMoving = current !== null && node !== null && current !== node && role >= ROLE.started;
  const canMigrate = isMoving && isFitToMigrate(resource, { source: current, target: node });
  const goesOn =
    canMigrate &&
    runningOn.length === 2 &&
    migration?.source === current &&
    migration.target === node;
  const policy = migration === null && isMultiplyActive(resource) ? settings.multipleActive : null;
  const kept = policy === "stop_unexpected" && role > ROLE.stopped ? node : null;
  const course = { operations, resource, kept, arrival: goesOn ? node : null };
  for (const source of resource.leftBehindOn) {
    requireAction(operations, { resource, task: "stop", node: source });
    if (operations.facts.options.removesAfterStop)
      addCleanup(operations, { resource, node: source }, true);
  }
  // A start under way is shown, so that the actions that depend on it wait.
  if (resource.isStartPending)
    addAction(operations, { resource, task: "start", node }).isShown = true;
  // A migration that turns out impossible leaves the stop and the start.
  const needsStop =
    isMoving ||
    needsStopInPlace(course) ||
    migration !== null ||
    policy === "stop_start" ||
    policy === "stop_unexpected";
  for (const step of stepsBetween(resource.role, ROLE.stopped)) takeStep(course, step, needsStop);
  if (resource.role <= role && !resource.isBlocked) {
    // After a failure that needs only a demotion, it is promoted again.
    for (const step of stepsBetween(ROLE.stopped, resource.role)) {
      takeStep(course, step, needsStop || (step === "promote" && isFailed));
    }
  }
  // A change of role concerns the copy that stays, too.
  const onward = { ...course, kept: null };
  for (const step of stepsBetween(resource.role, role)) takeStep(onward, step, true);
  addRecurring(operations, resource, outdated);
  if (canMigrate && (migration === null || goesOn))
    addMigration(course, { source: current, target: node });
}

function isFitToMigrate(resource: Resource, { source, target }: Migration): boolean {
  const { settings, isManaged, isFailed, isStartPending } = resource;
  const isWell = isManaged && !isFailed && !isStartPending;
  return settings.allowsMigration && isWell && !source.isUnclean && !target.isUnclean;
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
  if (task === "stop" || task === "demote") {
    for (const node of resource.runningOn.filter((each) => each !== kept)) {
      if (task === "demote") addAction(operations, { resource, task, node }, isRequired);
      else if (node !== course.arrival) addStop(course, node, isRequired);
    }
    return;
  }
  const { node } = operations.assignment.of(resource);
  assert(node !== null, `${task} of ${resource.id} without a node`);
  const isWanted =
    isRequired && !operations.futile.some((x) => x.resource === resource && x.task === task);
  const on = (name: string) =>
    findActions(operations, resource, name).filter((x) => x.node === node);
  if (task === "promote" && on("start").some(({ isRunnable }) => !isRunnable)) {
    for (const promotion of on("promote")) promotion.isRunnable = false;
    return;
  }
  const action = addAction(operations, { resource, task, node }, isWanted && task === "promote");
  if (node === kept) action.isPoint = true;
  if (task === "promote") return;
  orderAfterUnfencing(operations, action, { requires: "next" });
  // A start that cannot be done stays optional, so that it does not force a stop.
  if (isWanted && action.isRunnable && resource.isManaged) action.isOptional = false;
}

function addStop({ operations, resource, kept }: Course, node: Node, isRequired: boolean): void {
  const place = operations.assignment.of(resource);
  const stop = addAction(operations, { resource, task: "stop", node }, isRequired);
  if (place.node === null) stop.reason = place.reason || "no node may run it";
  else if (kept !== null) stop.reason = "it is active on several nodes";
  if (!resource.isManaged) stop.isRunnable = false;
  if (operations.facts.options.removesAfterStop)
    addCleanup(operations, { resource, node }, isRequired);
  if (resource.settings.requires !== "unfencing") return;
  link(stop, unfencingOf(operations, node), { requires: "realStop" });
}

/**
 * Makes the migration that may take the place of the stop and the start: `migrate_to` on the
 * source, unless that was done before, then `migrate_from` on the target, then the stop on the
 * source; the start is only a point. The edges decide later whether it takes place.
 */
function addMigration({ operations, resource, arrival }: Course, migration: Migration): void {
  const add = (task: string, node: Node): Action => {
    const action = addAction(operations, { resource, task, node });
    action.isMigratable = true;
    if (task.startsWith("migrate_")) action.migration = migration;
    return action;
  };
  const [start, stop] = [add("start", migration.target), add("stop", migration.source)];
  const sending = arrival === null ? add("migrate_to", migration.source) : null;
  const receiving = add("migrate_from", migration.target);
  const first = sending ?? receiving;
  start.isPoint = true;
  first.requires = start.requires;
  operations.orderings.push([[resource, "monitor"], first, ORDER]);
  if (sending !== null) operations.orderings.push([sending, receiving, { migrates: "half" }]);
  operations.orderings.push([receiving, [resource, stop.task], { migrates: "half" }]);
  operations.orderings.push([receiving, start, { migrates: "start" }]);
}
