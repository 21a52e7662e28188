/** Operations on this node: orders to its executor, and their results in its own history. */
import { type Instant, OCF_STATUS } from "../../../../base/index.ts";
import {
  forgetOperation,
  forgetResource,
  isFailure,
  isFoundActive,
  recordResult,
} from "../../history/index.ts";
import {
  type AgentEffect,
  endsRecurring,
  isAddressAgent,
  listPrimitives,
  type NodeHistory,
  type OperationRecord,
  type OperationReport,
  type OperationRequest,
  type ResourceId,
  readProperty,
  withoutNumber,
} from "../../model/index.ts";
import { packFailcounts, packResource } from "../../replication/index.ts";
import { digestOrder, digestRestart, planOperationOn } from "../../scheduler/index.ts";
import { hasSucceeded, newestRecord, newestRecordOf } from "../queries/active.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { withNetworkWait } from "../queries/declined-moves.ts";
import { instanceIds, propertiesOf, viewOf } from "../queries/effective-values.ts";
import { hangsHere } from "../queries/hanging-copies.ts";
import { enterHolding, isTracked } from "../queries/ownership.ts";
import { attributeTrigger, historyTrigger } from "../queries/plan-causes.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep, Part } from "../state/agent-state.ts";
import { withoutPeer } from "../state/asker.ts";
import type { OpenOrder, OperationsPart, Purpose } from "../state/operations-part.ts";
import { noteTurnEnd } from "../updates/changes-updates.ts";
import { dropEvent, inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { noteInWalk, planAgain, withPlanDue, withPlanTrigger } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { noteOwnFound, noteSurvey } from "../updates/takeover-updates.ts";

/**
 * A start within this time after the resource's stop is the second half of a move or of a restart.
 */
const STOP_FRESH_MS = 1000;

type Called = Pick<OperationRequest, "agent" | "parameters">;

/** Begins one operation on this node and notes it in the history while it is under way. */
export function beginOperation(
  state: AgentState,
  order: OperationRequest,
  purpose: Purpose,
  now: Instant,
): AgentStep {
  const replaced = (next: AgentState): AgentStep =>
    closeOrders(next, (open) => isReplacedBy(open, order), now);
  return inTurn(state, [replaced, (next) => openOrder(next, order, purpose, now)]);
}

function openOrder(
  state: AgentState,
  order: OperationRequest,
  purpose: Purpose,
  now: Instant,
): AgentStep {
  const { id: orderId, taken } = takeId(state);
  const open: OpenOrder = {
    orderId,
    order,
    callId: orderId,
    purpose,
    hasReported: false,
  };
  const orders = new Map(state.orders).set(orderId, open);
  const begun: AgentState = { ...taken, orders };
  const told = {
    ...(followsStop(state, order, now) ? { followsStop: true } : {}),
    ...(order.operation === "stop" && hangsHere(state, order.resource)
      ? { followsHang: true }
      : {}),
  };
  const run: AgentEffect = {
    kind: "runOperation",
    orderId,
    order: { ...withNetworkWait(state, order), ...told },
  };
  if (order.intervalMs > 0) return perform(begun, run);
  const pending = recordOutcome(begun, open, {
    outcome: { kind: "pending" },
    ranForMs: 0,
    reason: "",
    now,
    wallMs: 0,
  });
  return inTurn(pending, [
    (next) => perform(next, run),
    (next) => shareResource(next, order.resource, now),
  ]);
}

/** True when the resource ran until just now. A stop after a failed start does not show that. */
function followsStop(state: AgentState, order: OperationRequest, now: Instant): boolean {
  if (order.operation !== "start") return false;
  if (wasJustReleased(state, order, now)) return true;
  const histories = hasPeer(state) ? [state.localHistory, state.peerHistory] : [state.localHistory];
  return histories.some(({ resources }) => {
    const own = resources.find(({ resource }) => resource === order.resource);
    const newest = own === undefined ? null : newestRecord(own);
    if (newest?.operation !== "stop" || own?.records.some(isFailedStart)) return false;
    // A new address may belong to another machine: holding the old one proves nothing.
    const before = own?.lastCall?.parameters["ip"] ?? order.parameters["ip"];
    if (before !== order.parameters["ip"]) return false;
    return hasSucceeded(newest) && now - newest.changedAt <= STOP_FRESH_MS;
  });
}

/** True when the peer has let go of it just now, and ran it with the parameters of this order. */
function wasJustReleased(
  { lastRelease }: AgentState,
  order: OperationRequest,
  now: Instant,
): boolean {
  if (lastRelease === null || now - lastRelease.at > STOP_FRESH_MS) return false;
  return lastRelease.resources.some(
    ({ resource, digest }) => resource === order.resource && digest === order.digest,
  );
}

function isFailedStart(record: OperationRecord): boolean {
  return record.operation === "start" && !hasSucceeded(record);
}

/**
 * One report of the executor. Reports of orders that are no longer open are dropped and counted.
 */
export function acceptReport(
  state: AgentState,
  report: OperationReport,
  clock: { readonly now: Instant; readonly wallMs: number },
): AgentStep {
  const open = state.orders.get(report.orderId);
  if (open === undefined) {
    return dropEvent(state);
  }
  const orders = new Map(state.orders);
  if (open.order.intervalMs > 0) orders.set(open.orderId, { ...open, hasReported: true });
  else orders.delete(open.orderId);
  const recorded = recordReport({ ...state, orders }, open, report, clock);
  const counted = report.wasRepaired ? countRepair(recorded, open.order.resource) : recorded;
  return inTurn(counted, [
    (next) => perform(next, describeReport(open, report)),
    (next) => shareResource(next, open.order.resource, clock.now),
  ]);
}

/** Records a stop without running it, because nothing is left of the resource. */
export function recordProvedStop(
  state: AgentState,
  order: OperationRequest,
  clock: { readonly now: Instant; readonly wallMs: number },
): AgentStep {
  const { id: orderId, taken } = takeId(state);
  const purpose = { kind: "former" } as const;
  const open: OpenOrder = { orderId, order, callId: orderId, purpose, hasReported: false };
  const outcome = { kind: "exited", status: OCF_STATUS.ok } as const;
  const report = { orderId, outcome, ranForMs: 0, reason: "", wasRepaired: false } as const;
  const orders = new Map(state.orders).set(orderId, open);
  return finishOperation({ ...taken, orders }, { ...report, wasProved: true }, clock);
}

/** Records a report. An operation that was held back has no result, so its record is removed. */
function recordReport(
  state: AgentState,
  open: OpenOrder,
  report: OperationReport,
  clock: { readonly now: Instant; readonly wallMs: number },
): AgentState {
  if (report.wasHeldBack !== true) return recordOutcome(state, open, { ...report, ...clock });
  const { order } = open;
  const history = forgetOperation(state.localHistory, order.resource, order);
  return withHistory(state, "local", history, order.resource);
}

/**
 * True when the operation did what was expected of it. A probe may find any state, and the result
 * of a notification is ignored.
 */
export function isExpected(order: OperationRequest, { outcome }: OperationReport): boolean {
  return !isFailure({ ...order, outcome });
}

export function shareResource(state: AgentState, resource: ResourceId, now: Instant): AgentStep {
  const history = state.localHistory.resources.find((entry) => entry.resource === resource);
  const failcounts = state.localHistory.failcounts.filter((entry) => entry.resource === resource);
  if (state.meeting.sentHello === null) return withoutEffects(state);
  return send(
    state,
    {
      kind: "history",
      resource,
      history: history === undefined ? null : packResource(history, now),
      failcounts: packFailcounts(failcounts, now),
    },
    now,
  );
}

/** Ends the recurring operations of a resource, in the executor and in the state. */
export function cancelRecurring(
  state: AgentState,
  resource: ResourceId,
  matches: (order: OperationRequest) => boolean,
  now: Instant,
): AgentStep {
  const isMeant = (order: OperationRequest): boolean =>
    order.resource === resource && order.intervalMs > 0 && matches(order);
  const ended = [...state.orders.values()].filter(({ order }) => isMeant(order));
  const effects = ended.map(({ order }): AgentEffect => {
    const { resource, operation, intervalMs } = order;
    return { kind: "cancelOperation", resource, operation, intervalMs };
  });
  return inTurn(state, [
    (next) => perform(next, ...effects),
    (next) => closeOrders(next, isMeant, now),
  ]);
}

/**
 * Removes orders for which no report will come. An action that waits for one of them counts as
 * done, because its operation is no longer wanted.
 */
function closeOrders(
  state: AgentState,
  matches: (order: OperationRequest) => boolean,
  now: Instant,
): AgentStep {
  const closed = [...state.orders.values()].filter(({ order }) => matches(order));
  if (closed.length === 0) return withoutEffects(state);
  const orders = new Map(state.orders);
  for (const { orderId } of closed) orders.delete(orderId);
  const unreported = closed.filter(({ hasReported }) => !hasReported);
  return inTurn(
    { ...state, orders },
    unreported.map(
      ({ purpose }) =>
        (next: AgentState): AgentStep =>
          endAction(next, purpose, { isOk: true, now }),
    ),
  );
}

/** Forgets all that this node knows of a resource, so that it is probed again. */
export function forgetHere(state: AgentState, resource: ResourceId, now: Instant): AgentStep {
  return inTurn(state, [
    (next) => cancelRecurring(next, resource, () => true, now),
    (next) => changeHistory(next, resource, forgetResource, now),
  ]);
}

/** Replaces this node's history through a pure change, and tells the peer about one resource. */
export function changeHistory(
  state: AgentState,
  resource: ResourceId,
  change: (history: NodeHistory, resource: ResourceId) => NodeHistory,
  now: Instant,
): AgentStep {
  const localHistory = change(state.localHistory, resource);
  return shareResource(withHistory(state, "local", localHistory, resource), resource, now);
}

/** Takes in a host's history in which one resource has changed, and updates its record. */
export function withHistory(
  state: AgentState,
  host: "local" | "peer",
  history: NodeHistory,
  resource: ResourceId,
): AgentState {
  const next =
    host === "local" ? { ...state, localHistory: history } : { ...state, peerHistory: history };
  const entry = history.resources.find((one) => one.resource === resource);
  const before = state.ownership[host];
  const record = entry
    ? enterHolding(before, entry)
    : before.filter(
        (one) =>
          one.resource !== resource || (one.state !== "released" && isTracked(next, host, one)),
      );
  const changed = { ...next, ownership: { ...state.ownership, [host]: record } };
  // A failure is the cause of the next plan even if a walk was waiting for this result.
  const old = host === "local" ? state.localHistory : state.peerHistory;
  const trigger = historyTrigger({ before: old, after: history }, resource);
  return trigger.kind === "failure" ? withPlanTrigger(changed, trigger) : changed;
}

interface Result {
  readonly outcome: OperationReport["outcome"];
  readonly ranForMs: number;
  readonly reason: string;
  readonly restartParameters?: readonly string[];
  readonly waitsForDisk?: true;
  readonly wasShort?: true;
  readonly now: Instant;
  readonly wallMs: number;
}

function recordOutcome(state: AgentState, open: OpenOrder, result: Result): AgentState {
  const { order, callId } = open;
  const hasFailed = isFailure({ ...order, outcome: result.outcome });
  const record = {
    operation: order.operation,
    intervalMs: order.intervalMs,
    callId,
    outcome: result.outcome,
    expectedStatus: order.expectedStatus,
    digest: order.digest,
    changedAt: result.now,
    changedAtWallMs: result.wallMs,
    ranForMs: result.ranForMs,
    reason: result.reason,
    ...(result.waitsForDisk && { waitsForDisk: result.waitsForDisk }),
    ...(result.wasShort && { wasShort: result.wasShort }),
    ...(hasFailed ? { definition: digestOrder(order) } : {}),
    ...(order.migration === undefined ? {} : { migration: order.migration }),
    ...describeRestart(order, result.restartParameters),
  };
  const isFatal = readProperty(propertiesOf(state, result.now), "start-failure-is-fatal");
  const localHistory = recordResult(state.localHistory, order.resource, record, {
    isStartFailureFatal: isFatal,
    bansNode: result.waitsForDisk === true,
    onFail: hasFailed && isNoFault(state, open) ? "ignore" : order.onFail,
    call: { agent: order.agent, parameters: order.parameters },
    lockedSinceS: order.lockedSinceS,
  });
  const recorded = withHistory(state, "local", localHistory, order.resource);
  return hasSucceeded(record) ? noteHeldAgain(recorded, order) : recorded;
}

/**
 * True when a failure is not the address's fault: the heartbeat process refuses a start from a ring
 * that has ended, a start gives way to a stop, and a monitor misses an address that was released.
 */
function isNoFault(state: AgentState, { order, purpose }: OpenOrder): boolean {
  if (!isAddressAgent(order.agent)) return false;
  const isItsStop = ({ order: { resource, operation } }: OpenOrder): boolean =>
    resource === order.resource && operation === "stop";
  if (order.operation === "start")
    return purpose.kind === "former" || [...state.orders.values()].some(isItsStop);
  return order.operation === "monitor" && wasLetGo(state, order);
}

/** Facts from which the next plan finds out whether a reload is enough for new parameters. */
function describeRestart(
  { operation, intervalMs, parameters }: OperationRequest,
  names: readonly string[] | undefined,
): Pick<OperationRecord, "restart"> {
  if (names === undefined || intervalMs > 0 || operation === "notify") return {};
  return { restart: { digest: digestRestart(parameters, names), parameters: names } };
}

function countRepair(state: AgentState, resource: ResourceId): AgentState {
  const resources = state.localHistory.resources.map((entry) =>
    entry.resource === resource ? { ...entry, repairs: entry.repairs + 1 } : entry,
  );
  return { ...state, localHistory: { ...state.localHistory, resources } };
}

function describeReport({ order }: OpenOrder, report: OperationReport): AgentEffect {
  const {
    outcome,
    ranForMs,
    reason,
    wasRepaired,
    lastGoodMsAgo,
    waitsForDisk,
    wasProved,
    wasShort,
  } = report;
  const fields = {
    resource: order.resource,
    operation: order.operation,
    intervalMs: order.intervalMs,
    outcome: outcome.kind === "exited" ? `exited ${outcome.status}` : outcome.kind,
    ranForMs,
    reason,
    ...(lastGoodMsAgo === undefined ? {} : { lastGoodMsAgo }),
    ...(waitsForDisk && { waitsForDisk }),
    ...(wasProved && { wasProved }),
    ...(wasShort && { wasShort }),
    ...(order.agent.standard === "stonith" ? { isFenceDevice: true } : {}),
  };
  if (wasRepaired) return log("warning", "operationRepaired", fields);
  const isGood = isExpected(order, report) && !waitsForDisk && !wasShort;
  return log(isGood ? "info" : "warning", "operationFinished", fields);
}

/**
 * A change of state or role ends the recurring monitors of its resource, and a recurring operation
 * replaces one of the same name and interval. The executor does both by itself.
 */
function isReplacedBy(open: OperationRequest, order: OperationRequest): boolean {
  if (open.resource !== order.resource || open.intervalMs === 0) return false;
  const isLike = open.operation === order.operation && open.intervalMs === order.intervalMs;
  return endsRecurring(order.operation) || isLike;
}

/** The ring has ended: its actions run on, but their end is no longer awaited. */
export function operationsAfterRing({
  orders,
  stopping,
}: OperationsPart): Pick<OperationsPart, "orders" | "stopping"> {
  const left = [...orders].map(([id, open]): readonly [number, OpenOrder] => {
    const isAction = open.purpose.kind === "action";
    return [id, isAction ? { ...open, purpose: { kind: "former" } } : open];
  });
  return {
    orders: new Map(left),
    stopping: stopping && { ...stopping, askers: stopping.askers.map(withoutPeer) },
  };
}

/** One report of the executor: into the history, and to the action that waits for it. */
export function finishOperation(
  state: AgentState,
  report: OperationReport,
  clock: { readonly now: Instant; readonly wallMs: number },
): AgentStep {
  const open = state.orders.get(report.orderId);
  const accepted = (next: AgentState) => acceptReport(next, report, clock);
  if (open === undefined) return accepted(state);
  const isOk = isExpected(open.order, report);
  if (open.hasReported) return inTurn(state, [accepted, (next) => planAgain(next, "result")]);
  // A probe that finds a running resource is news that the plan did not count on.
  const isNews = open.order.expectedStatus === null && open.order.operation === "monitor";
  const { outcome } = report;
  const hasFound = isNews && outcome.kind === "exited" && isFoundActive(outcome.status);
  return inTurn(state, [
    accepted,
    (next) => {
      const { reason } = report;
      return endAction(next, open.purpose, { isOk: isOk && !hasFound, reason, now: clock.now });
    },
  ]);
}

/** True when the address of this resource has gone for that reason. */
export function wasLetGo({ letGo }: AgentState, { agent, parameters }: Called): boolean {
  return isAddressAgent(agent) && letGo.includes(parameters["ip"] ?? "");
}

/** The address is back: its next failure counts. */
function noteHeldAgain(state: AgentState, called: Called): AgentState {
  if (!wasLetGo(state, called)) return state;
  return { ...state, letGo: state.letGo.filter((ip) => ip !== called.parameters["ip"]) };
}

/** Sets attributes of this node that last until its agent restarts; "" removes one. */
export function setAttributes(
  state: AgentState,
  values: Readonly<Record<string, string>>,
): AgentState {
  const merged = Object.entries({ ...state.localHistory.attributes, ...values });
  const attributes = Object.fromEntries(merged.filter(([, value]) => value !== ""));
  const localHistory = { ...state.localHistory, attributes };
  const trigger = attributeTrigger(state.cib, state.localHistory, localHistory);
  return withPlanDue({ ...state, localHistory }, trigger);
}

export function shareAttributes(state: AgentState, now: Instant): AgentStep {
  return send(state, { kind: "attributes", attributes: state.localHistory.attributes }, now);
}

// The end of an action: the walk goes on, or the DC on the other node hears of it.

/** An action ended: the walk goes on when the DC is here, otherwise the DC hears of it. */
export function endAction(
  state: AgentState,
  purpose: Purpose,
  end: { readonly isOk: boolean; readonly reason?: string; readonly now: Instant },
): AgentStep {
  if (purpose.kind === "former") return planAgain(state, "followUp");
  if (purpose.kind !== "action") return planAgain(state, "result");
  const { transitionId, actionId, from } = purpose;
  if (from === "peer") {
    const { isOk, reason = "" } = end;
    return send(state, { kind: "actionDone", transitionId, actionId, isOk, reason }, end.now);
  }
  return noteActionEnd(state, { transitionId, actionId, ...end });
}

/**
 * Notes the end of an action in the walk, or in the reload that it belongs to; one of a former
 * transition makes the DC plan again.
 */
export function noteActionEnd(
  state: AgentState,
  end: {
    readonly transitionId: number;
    readonly actionId: number;
    readonly isOk: boolean;
    readonly reason?: string;
  },
): AgentStep {
  if (state.reload?.transitionId === end.transitionId)
    return withoutEffects(noteTurnEnd(state, end));
  return withoutEffects(noteInWalk(state, end));
}

// The survey: probes at the agent's start that find the resources already active on this node.

/** Longest wait for these probes. */
const SURVEY_MAX_MS = 5000;

/** Begins or ends the survey. It comes before the hello to the peer. */
export function settleSurvey(state: AgentState, now: Instant): AgentStep {
  if (state.survey === "done") return withoutEffects(state);
  if (state.survey === "running") return endSurvey(state, now);
  // It waits for the heartbeat process, which renews the lease of any address that is found.
  if (state.ring === null) return withoutEffects(state);
  const unmanaged = listUnmanaged(state, now);
  const orders = planProbes(state, now).map((order) =>
    unmanaged.has(withoutNumber(order.resource)) ? order : { ...order, removesDouble: true },
  );
  const surveyEndsAt = now + SURVEY_MAX_MS;
  return inTurn({ ...noteSurvey(state, now), survey: "running", surveyEndsAt }, [
    (next) => beginProbes(next, orders, now),
    (next) => endSurvey(next, now),
  ]);
}

/**
 * Probes the resources of which this node knows nothing since its survey, as after a refresh or a
 * cleanup. Until a probe has ended, its resource counts as active.
 */
export function probeUnknown(state: AgentState, now: Instant): AgentStep {
  if (state.survey !== "done") return withoutEffects(state);
  const isUnknown = ({ resource }: OperationRequest): boolean =>
    newestRecordOf(state.localHistory, resource) === null;
  return beginProbes(state, planProbes(state, now).filter(isUnknown), now);
}

function planProbes(state: AgentState, now: Instant): readonly OperationRequest[] {
  const view = viewOf(state, now);
  return listPrimitives(state.cib).flatMap((primitive) => {
    const order = planOperationOn(view, primitive.id, "probe");
    if (order === null) return [];
    return instanceIds(state.cib, primitive).map((resource) => ({ ...order, resource }));
  });
}

function beginProbes(
  state: AgentState,
  orders: readonly OperationRequest[],
  now: Instant,
): AgentStep {
  const begin =
    (order: OperationRequest): Part =>
    (next) =>
      beginOperation(next, order, { kind: "survey" }, now);
  return inTurn(state, orders.map(begin));
}

/**
 * Ends the survey when all probes have ended, or when its time is over: a probe that hangs must not
 * hold up a standby.
 */
function endSurvey(state: AgentState, now: Instant): AgentStep {
  const isUnderWay = [...state.orders.values()].some(({ purpose }) => purpose.kind === "survey");
  const hasTime = state.surveyEndsAt !== null && now < state.surveyEndsAt;
  if (isUnderWay && hasTime) return withoutEffects(state);
  const found: AgentState = { ...noteOwnFound(state, now), survey: "done", surveyEndsAt: null };
  return planAgain(found, "result");
}
