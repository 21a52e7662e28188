import { OCF_STATUS } from "../../../../base/index.ts";
import { DEPENDS, NEEDS } from "../binding.ts";
import { isConfigured, type OperationKey } from "../calls/operation-settings.ts";
import { isClean, topOf } from "../fact-questions.ts";
import type { Copy, Node, Resource } from "../facts.ts";
import { type Action, findActions, link, type Operations } from "../operations.ts";
import { ROLE, type Role, readRole, stepsBetween } from "../role.ts";
import { addAction, requireAction } from "./add-action.ts";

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
export function addRecurring(operations: Operations, resource: Resource, outdated: Outdated): void {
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
