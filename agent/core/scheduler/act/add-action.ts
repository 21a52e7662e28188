import { OCF_STATUS } from "../../../../base/index.ts";
import type { NameValues } from "../../model/index.ts";
import { type Binding, ORDER } from "../binding.ts";
import { isClean, isPromotable, primitivesIn, quorumPolicy, topOf } from "../fact-queries.ts";
import type { Copy, Facts, Resource } from "../facts.ts";
import type { Action, ActionRequest, Operations } from "../operations.ts";
import { goesUp, ROLE } from "../score.ts";

/**
 * Finds the action of that name and node, or adds an optional one. An action without a node gets
 * this node. Each call judges again whether the action is runnable.
 */
export function addAction(
  operations: Operations,
  request: ActionRequest,
  isRequired = false,
): Action {
  const action = findOrMake(operations, request);
  const { resource, node, isPoint, intervalMs } = action;
  // Only recurring operations are required of a resource that is not managed.
  const isLeftAlone = resource?.isManaged === false && node !== null && !isPoint;
  if (isLeftAlone && intervalMs === 0) action.isOptional = true;
  else if (isRequired) action.isOptional = false;
  if (resource !== null && !isPoint) judgeRunnable(operations, action, resource);
  return action;
}

/** As `addAction`, for an action that has to happen. The first reason stays. */
export function requireAction(operations: Operations, request: ActionRequest, reason = ""): Action {
  const action = addAction(operations, request, true);
  action.reason ||= reason;
  return action;
}

/** A point for others to be ordered by; it happens when something needs it. */
export function addPoint(operations: Operations, request: ActionRequest): Action {
  const point = findOrMake(operations, request);
  point.isPoint = true;
  point.isRunnable = true;
  return point;
}

/** Lets a node forget a resource between its stop and its next start. */
export function addCleanup(
  operations: Operations,
  { resource, node }: Copy,
  isRequired: boolean,
): void {
  // A failure has to stay visible.
  if (resource.isFailed || !isClean(node)) return;
  addAction(operations, { resource, task: "delete", node }, isRequired);
  // An optional one happens if the stop does; then the start has to follow.
  const binding: Binding = isRequired ? ORDER : { requires: "next" };
  operations.orderings.push([[resource, "stop"], [resource, "delete"], binding]);
  operations.orderings.push([[resource, "delete"], [resource, "start"], binding]);
}

const NO_META: NameValues = {};

function findOrMake({ actions, actionsOf }: Operations, request: ActionRequest): Action {
  const { resource, node, task, intervalMs = 0, name = task, about = task } = request;
  const own = actionsOf(resource);
  for (const known of own) {
    if (known.name !== name || known.intervalMs !== intervalMs) continue;
    known.node ??= node;
    if (node === null || known.node === node) return known;
  }
  const action: Action = {
    id: actions.length,
    resource,
    node,
    task,
    intervalMs,
    name,
    about,
    isOptional: true,
    isRunnable: true,
    isPoint: false,
    isShown: false,
    isMigratable: false,
    few: null,
    requires: goesUp(task) && resource !== null ? resource.settings.requires : "nothing",
    reason: "",
    before: [],
    after: [],
    expectedStatus: OCF_STATUS.ok,
    meta: NO_META,
    migration: null,
    fencing: null,
  };
  actions.push(action);
  own.push(action);
  return action;
}

function judgeRunnable(operations: Operations, action: Action, resource: Resource): void {
  const { facts } = operations;
  const { node, task } = action;
  // The DC deletes a history from its own records, also that of a node that is away.
  if (node === null || (task !== "lrm_delete" && (!node.isOnline || node.isPending))) {
    action.isRunnable = false;
    return;
  }
  const copy = { resource, node };
  const obstacle =
    (action.requires === "nothing" ? null : lackOfQuorum(operations, resource)) ??
    (goesUp(task) ? rivalOf(facts, copy, task) : null) ??
    (task === "promote" ? stuckTwinOf(facts, copy) : null);
  // While the cluster is frozen, a start that was impossible once stays so.
  const isFrozen = action.requires !== "nothing" && quorumPolicy(facts) === "freeze";
  action.isRunnable = obstacle === null && (action.isRunnable || !isFrozen);
  action.reason = obstacle ?? action.reason;
}

/** The reason why `no-quorum-policy` forbids a start or promotion; null: it does not. */
function lackOfQuorum({ facts, assignment }: Operations, resource: Resource): string | null {
  const policy = quorumPolicy(facts);
  // With `demote`, a promotable resource that runs is demoted and goes on; all others are stopped.
  const goesOn = resource.role >= (isPromotable(resource) ? ROLE.started : ROLE.unpromoted);
  if (policy === "stop" || (policy === "demote" && !goesOn)) return "there is no quorum";
  if (policy !== "freeze") return null;
  const isActive = resource.runningOn.some((x) => x.isUnclean || x.isOnline || !resource.isManaged);
  const isKept = isActive && assignment.of(resource).role <= resource.role;
  return isKept ? null : "without quorum nothing more is started (freeze)";
}

/**
 * The reason to wait if a lost node, which is not known to be down, may start the same resource.
 */
function rivalOf(
  { nodes }: Facts,
  { resource, node }: Copy,
  task: "start" | "promote",
): string | null {
  const { clone } = topOf(resource);
  const isActiveHere = resource.runningOn.includes(node);
  const isOneTooMany =
    task === "promote"
      ? !(isActiveHere && resource.role === ROLE.promoted) &&
        (clone?.promotedMax ?? 1) < nodes.length
      : !isActiveHere && (resource.isUnique || (clone?.max ?? 0) < nodes.length);
  const done = task === "promote" ? "promoted" : "started";
  const id = resource.isUnique ? resource.id : resource.baseId;
  const rival = nodes.find(({ leavesToOthers }) => leavesToOthers?.[done].includes(id) === false);
  if (rival === undefined || !isOneTooMany || resource.isFenceDevice) return null;
  return `it may be ${done} by ${rival.name}, which is lost but not known to be down`;
}

/**
 * Nothing is promoted while another copy could not be stopped: that one may be promoted, because
 * its role is no longer known. In a history of Pacemaker the last result counts, as it does there.
 */
function stuckTwinOf({ nodes, isForeign }: Facts, { resource, node }: Copy): string | null {
  const top = topOf(resource);
  if (isForeign || (top.clone?.promotedMax ?? 1) >= nodes.length) return null;
  const place = primitivesIn(top)
    .filter((other) => other !== resource && other.baseId === resource.baseId && other.isBlocked)
    .flatMap(({ runningOn }) => runningOn)
    .find((other) => other !== node);
  return place ? `its copy on ${place.name} could not be stopped, and may be promoted` : null;
}
