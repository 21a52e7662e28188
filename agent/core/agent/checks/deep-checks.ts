/**
 * Before a failed deep check counts against this node, the peer runs the same check. If it fails
 * there in the same way, this node is not at fault and a move would not help:
 * docs/develop/watch-and-rating.md#deep-checks.
 *
 *   reported ──no node could take over──▶ degraded
 *      └──asked──▶ ──fails there too──▶ degraded
 *             ├──passes there──▶ failed, where clients are served
 *             └──no answer in time──▶ counts as reported
 */

import type { Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { degradedStatus, isOutcomeEqual, undegradedStatus } from "../../history/index.ts";
import {
  type DeepFinding,
  type DeepQuery,
  INFINITY_SCORE,
  listPrimitives,
  type OnFail,
  type OperationOutcome,
  type OperationRecord,
  type OperationReport,
  type OperationRequest,
  type ResourceId,
} from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import { compareFindings, type DeepComparison } from "../../service-watch/index.ts";
import { acceptReport, finishOperation, isExpected } from "../operations/local-operations.ts";
import { placementsOf } from "../queries/ask-scheduler.ts";
import {
  cloneOf,
  findPrimitive,
  migrationThreshold,
  nodeAttributes,
  viewOf,
} from "../queries/effective-values.ts";
import { isServing } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { DeepQueries, HeldReport } from "../state/checks-part.ts";
import type { OpenOrder } from "../state/operations-part.ts";
import { dropEvent, inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";
import { runOptional } from "./optional-parts.ts";
import { noteDeepFault } from "./watch-service.ts";

/** The longest wait for the peer's answer; half of the monitor's own timeout where that is less. */
const ANSWER_MAX_MS = 10_000;
/** Percentage of that wait which the peer may use: its answer has to come back in time. */
const LOOK_PERCENT = 80;
/** Most reports that may wait. Further ones count as reported, without asking the peer. */
const HELD_MAX = 32;
const REASON_MAX_CHARACTERS = 512;
/** Values of `on-fail` that may move a resource. With any other, the operator's choice stands. */
const MOVING: ReadonlySet<OnFail> = new Set(["restart", "standby"]);

/** Verdict on a deep check that failed here; `alone`: no other node could take over. */
type Verdict = DeepComparison | "alone";

/** Takes in a report of the executor. A failed deep check is held until the peer was asked. */
export function acceptOperation(
  state: AgentState,
  report: OperationReport,
  clock: { readonly now: Instant; readonly wallMs: number },
): AgentStep {
  const { held } = state.deepQueries;
  const position = held.findIndex((one) => one.report.orderId === report.orderId);
  const own = asHeld(state, report, clock.wallMs);
  if (own === null || (position < 0 && held.length >= HELD_MAX)) {
    return finishOperation(withoutHeld(state, position), report, clock);
  }
  const next = position < 0 ? [...held, own] : held.with(position, own);
  return withoutEffects(withQueries(state, { held: next }));
}

/** Asks the peer about the next held report, and gives up on an answer that is overdue. */
export function settleDeepChecks(state: AgentState, now: Instant): AgentStep {
  const { asked, held } = state.deepQueries;
  const [first] = held;
  if (first === undefined) return withoutEffects(state);
  const goOn = (next: AgentState): AgentStep => settleDeepChecks(next, now);
  if (asked !== null) {
    const isOpen = asked.ring === state.ring && now < asked.endsAt;
    return isOpen
      ? withoutEffects(state)
      : inTurn(state, [(next) => conclude(next, null, now), goOn]);
  }
  const open = state.orders.get(first.report.orderId);
  if (open === undefined) return goOn(withoutHeld(state, 0));
  if (canAsk(state)) return ask(state, open.order, now);
  return inTurn(state, [(next) => conclude(next, null, now), goOn]);
}

export function deepDeadline({ deepQueries }: AgentState): Instant | null {
  return deepQueries.asked?.endsAt ?? null;
}

export function acceptDeepAnswer(
  state: AgentState,
  answer: { readonly askId: number; readonly finding: DeepFinding | null },
  now: Instant,
): AgentStep {
  const { asked } = state.deepQueries;
  if (asked?.askId !== answer.askId) {
    return dropEvent(state);
  }
  return conclude(state, answer.finding, now);
}

/** Runs a deep check for the peer, one at a time. The answer is null when that is not possible. */
export function acceptDeepQuery(
  state: AgentState,
  { askId, question: query }: { readonly askId: number; readonly question: DeepQuery },
  now: Instant,
): AgentStep {
  const { resource, checkLevel, withinMs } = query;
  const primitive = findPrimitive(state.cib, resource);
  const order =
    primitive === null ? null : planOperationOn(viewOf(state, now), primitive.id, "probe");
  if (order === null || state.deepQueries.looking !== null) {
    return send(state, { kind: "deepAnswer", askId, finding: null }, now);
  }
  const { id: lookId, taken } = takeId(state);
  const looking = { lookId, askId, ring: state.ring };
  const asked = withQueries(taken, { looking });
  const look = { ...order, resource, checkLevel, timeoutMs: Math.max(1, withinMs) };
  return perform(asked, { kind: "lookDeep", lookId, order: look });
}

/** Sends the result of a deep check to the peer that asked for it. */
export function acceptDeepLook(
  state: AgentState,
  { lookId, finding }: { readonly lookId: number; readonly finding: DeepFinding | null },
  now: Instant,
): AgentStep {
  const { looking } = state.deepQueries;
  if (looking?.lookId !== lookId) {
    return dropEvent(state);
  }
  const done = withQueries(state, { looking: null });
  // In a new ring the peer may have restarted, and used the id for another query.
  if (looking.ring !== state.ring) return withoutEffects(done);
  return send(done, { kind: "deepAnswer", askId: looking.askId, finding }, now);
}

function asHeld(state: AgentState, report: OperationReport, wallMs: number): HeldReport | null {
  const { deep } = report;
  const open = state.orders.get(report.orderId);
  if (deep === undefined || open === undefined) return null;
  const isRecurring = open.order.operation === "monitor" && open.order.intervalMs > 0;
  return isRecurring && report.outcome.kind === "exited" ? { report, deep, wallMs } : null;
}

function canAsk(state: AgentState): boolean {
  return !isAlone(state) && state.channel !== null;
}

/** True when nothing can move to the peer now: a failure could only stop what still works. */
function isAlone(state: AgentState): boolean {
  if (!hasPeer(state) || !isMeetingOver(state)) return true;
  return readBoolean(nodeAttributes(state, state.identity.peer.name), "standby", false);
}

function ask(state: AgentState, order: OperationRequest, now: Instant): AgentStep {
  const waitMs = Math.min(ANSWER_MAX_MS, Math.floor(order.timeoutMs / 2));
  const { id: askId, taken } = takeId(state);
  const asked = { askId, ring: state.ring, endsAt: now + waitMs };
  const { resource, checkLevel } = order;
  const withinMs = Math.floor((waitMs * LOOK_PERCENT) / 100);
  const waiting = withQueries(taken, { asked });
  const query = { resource, checkLevel, withinMs };
  return send(waiting, { kind: "askDeep", askId, question: query }, now);
}

/** Judges and records the first held report; null: the peer gave no answer. */
function conclude(state: AgentState, answer: DeepFinding | null, now: Instant): AgentStep {
  const [first] = state.deepQueries.held;
  const freed = withoutHeld(state, 0);
  const open = first === undefined ? undefined : freed.orders.get(first.report.orderId);
  if (first === undefined || open === undefined) return withoutEffects(freed);
  const clock = { now, wallMs: first.wallMs };
  const compared = isAlone(freed) ? "alone" : compareFindings(first.deep, answer);
  const counted = judge(freed, { held: first, verdict: compared, order: open.order }, now);
  const isEnd = endsService(freed, open.order, counted, clock);
  const verdict: Verdict = isEnd ? "alone" : compared;
  const report = isEnd ? judge(freed, { held: first, verdict, order: open.order }, now) : counted;
  const { resource } = open.order;
  const isLeftToWatch = verdict === "onlyHere" && !canMove(freed, open.order, now);
  const noted = runOptional(freed, "watch", now, () =>
    withoutEffects(isLeftToWatch ? noteDeepFault(freed, resource, now) : freed),
  );
  const recorded = findRecorded(noted.state, open, report.outcome);
  if (recorded?.reason === report.reason) return noted;
  const judged = { orderId: report.orderId, resource, verdict, hasLasted: recorded !== undefined };
  return inTurn(noted.state, [
    (next) => perform(next, ...noted.effects),
    (next) => warnOfVerdict(next, judged),
    (next) => finishOperation(next, report, clock),
  ]);
}

/** A fault of both nodes is one warning, even if dying backends cause one error after another. */
function warnOfVerdict(
  state: AgentState,
  judged: {
    readonly orderId: number;
    readonly resource: ResourceId;
    readonly verdict: Verdict;
    readonly hasLasted: boolean;
  },
): AgentStep {
  const { orderId, resource, verdict, hasLasted } = judged;
  const { alike = [] } = state.deepQueries;
  if (verdict === "alike" && hasLasted && alike.includes(orderId)) return withoutEffects(state);
  const others = alike.filter((id) => id !== orderId && state.orders.has(id));
  return perform(
    withQueries(state, { alike: verdict === "alike" ? [...others, orderId] : others }),
    log("warning", "deepCheckJudged", { resource, verdict, peer: state.identity.peer.name }),
  );
}

function judge(
  state: AgentState,
  context: {
    readonly held: HeldReport;
    readonly verdict: Verdict;
    readonly order: OperationRequest;
  },
  now: Instant,
): OperationReport {
  const { held, verdict, order } = context;
  const { report } = held;
  if (report.outcome.kind !== "exited" || verdict === "unknown") return report;
  const failed = undegradedStatus(report.outcome.status);
  const peer = state.identity.peer.name;
  if (verdict === "onlyHere") {
    // Without clients here a restart would fix nothing and cost the standby.
    if (!hasClients(state, order)) return report;
    const isGateway = failed !== report.outcome.status;
    const stays = isGateway && !canMove(state, order, now);
    const why = stays ? `passes from ${peer}, but no migration-threshold` : `passes from ${peer}`;
    const reason = cutReason(`${report.reason}; ${why}`);
    return stays ? { ...report, reason } : { ...report, outcome: exited(failed), reason };
  }
  const outcome = exited(degradedStatus(order.expectedStatus));
  const words = verdict === "alike" ? describeSharedFailure(held) : `${peer} could not take over`;
  return { ...report, outcome, reason: cutReason(`${words}: ${report.reason}`) };
}

/** Without a threshold a failure restarts the server where it is, again and again. */
function canMove(state: AgentState, { resource, onFail }: OperationRequest, now: Instant): boolean {
  const threshold = migrationThreshold(state, resource, now);
  return onFail !== "restart" || (threshold > 0 && threshold < INFINITY_SCORE);
}

function exited(status: number): OperationOutcome {
  return { kind: "exited", status };
}

function describeSharedFailure({ report, deep }: HeldReport): string {
  const { outcome } = report;
  const groups = deep.groups ?? [];
  const isOfGateway =
    outcome.kind === "exited" && undegradedStatus(outcome.status) !== outcome.status;
  if (!isOfGateway && groups.length === 0) return "fails the same way on both nodes";
  const names = groups.length === 0 ? "backends" : `backends of ${groups.join(", ")}`;
  return `${names} are down, seen from both nodes`;
}

/**
 * True when the server has clients here. A cloned server has them on the node that also runs an
 * exclusive resource, such as the address.
 */
function hasClients(state: AgentState, { resource }: OperationRequest): boolean {
  return cloneOf(state.cib, resource) === null || isServing(state, "local");
}

/** True when reacting to this failure would leave a running resource without a node. */
function endsService(
  state: AgentState,
  order: OperationRequest,
  report: OperationReport,
  clock: { readonly now: Instant; readonly wallMs: number },
): boolean {
  if (isExpected(order, report) || !MOVING.has(order.onFail)) return false;
  const before = placementsOf(state, clock.now);
  const after = placementsOf(acceptReport(state, report, clock).state, clock.now);
  return listPrimitives(state.cib).some(
    ({ id }) => (before[id] ?? null) !== null && (after[id] ?? null) === null,
  );
}

/** The record of this monitor, if it has that outcome already. A result is news only once. */
function findRecorded(
  { localHistory }: AgentState,
  { order, callId }: OpenOrder,
  outcome: OperationOutcome,
): OperationRecord | undefined {
  const own = localHistory.resources.find(({ resource }) => resource === order.resource);
  return own?.records.findLast(
    (record) =>
      record.operation === order.operation &&
      record.intervalMs === order.intervalMs &&
      record.callId === callId &&
      isOutcomeEqual(record.outcome, outcome),
  );
}

function cutReason(text: string): string {
  return text.slice(0, REASON_MAX_CHARACTERS);
}

/** Removes the held report at this position. The open query belongs to the first one. */
function withoutHeld(state: AgentState, position: number): AgentState {
  if (position < 0) return state;
  const held = state.deepQueries.held.filter((_, index) => index !== position);
  return withQueries(state, position === 0 ? { held, asked: null } : { held });
}

function withQueries(state: AgentState, changes: Partial<DeepQueries>): AgentState {
  return { ...state, deepQueries: { ...state.deepQueries, ...changes } };
}
