/**
 * With the property `auto-recovery`, a node forgets the failures that keep a resource off it, as a
 * cleanup would. The scheduler then does what it always does
 * (docs/develop/scheduler.md#failures-are-forgotten-when-their-cause-has-gone).
 *
 *   barred ──the cause has gone, or the wait is over──▶ forgotten ──it fails again──▶ barred
 *
 * Each wait is a share of the time since the first failure, so the waits grow.
 */

import { type Instant, isSameContent } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import {
  type Barred,
  isAnyDown,
  listBarred,
  previewForgetting,
} from "../queries/barred-resources.ts";
import { isAutoRecovering } from "../queries/effective-values.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { isMeetingOver } from "../queries/ring-members.ts";
import { listFailures } from "../queries/shown-history.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Retry } from "../state/operations-part.ts";
import { inTurn, log, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { forgetHere } from "./local-operations.ts";

interface Pace {
  readonly minMs: number;
  readonly maxMs: number;
  /** The wait is the time since the first failure, divided by this. */
  readonly share: number;
}

/** The service is down, and the readiness check knows no reason. */
const URGENT: Pace = { minMs: 1000, maxMs: 30_000, share: 20 };
/** The other node serves, or the readiness check expects another failure. */
const PATIENT: Pace = { minMs: 30_000, maxMs: 600_000, share: 2 };
/** The attempt would move what runs, and may fail again. */
const MOVING: Pace = { minMs: 60_000, maxMs: Number.MAX_SAFE_INTEGER, share: 1 };
/** Readiness checks while the service is down. */
const CHECKING: Pace = { minMs: 500, maxMs: 5000, share: 50 };

/** A failure this long after the last attempt begins a new series. */
const SERIES_ENDS_MS = 120_000;
/** Time until the scheduler is asked again about an attempt that was put off. */
const PUT_OFF_MS = 30_000;

/** Most resources that the scheduler is asked about singly: each costs two plans. */
const TRIED_ALONE_MAX = 4;

type Case = Barred & Retry;

/** Forgets the failures that are due. Called every second, and after each inspection. */
export function retryFailed(state: AgentState, now: Instant): AgentStep {
  const barred = isAutoRecovering(state, now) ? listBarred(state, now) : [];
  if (barred.length === 0 && state.retries.length === 0) return withoutEffects(state);
  // A resource that is being tried counts as active: its series must outlast a slow start.
  if (isWorkUnderWay(state) || !isMeetingOver(state) || state.stopping !== null) {
    return withoutEffects(state);
  }
  const cases = barred.map((one) => ({ ...one, ...continueSeries(state, one) }));
  const isDown = isAnyDown(state, barred, now);
  const due = cases.filter((one) => isDue(one, isDown, now));
  const allowed = chooseAllowed(state, due, now);
  const retries = [
    ...state.retries.filter(
      ({ resource, triedAt }) =>
        triedAt !== null &&
        now - triedAt < SERIES_ENDS_MS &&
        !barred.some((one) => one.resource === resource),
    ),
    ...cases.map((one): Retry => {
      const { resource, sinceAt, triedAt, wasBlocked } = one;
      if (allowed.includes(one)) {
        const forgotten = listFailures(state.localHistory).filter((x) => x.resource === resource);
        return { resource, sinceAt, triedAt: now, forgotten, wasBlocked: false, putOff: null };
      }
      const putOff = due.includes(one)
        ? { at: now, wasDown: isDown, wasCauseGone: isCauseGone(one) }
        : one.putOff;
      return { resource, sinceAt, triedAt, forgotten: [], wasBlocked, putOff };
    }),
  ];
  // A step that changes nothing is not recorded, and a standby may be barred for weeks.
  const noted = isSameContent(retries, state.retries) ? state : { ...state, retries };
  if (allowed.length === 0) return isDown ? checkSoon(noted, cases, now) : withoutEffects(noted);
  return inTurn(noted, [
    ...allowed.map((one) => (next: AgentState) => retry(next, one, now)),
    (next) => planAgain(next, "cleanup"),
  ]);
}

/** Notes that what held up a resource has passed. A series of failures keeps its backoff. */
export function noteCauseGone(state: AgentState, resource: ResourceId, now: Instant): AgentState {
  if (state.retries.some((one) => one.resource === resource)) return state;
  const series = { ...beginSeries(resource, now), wasBlocked: true };
  return { ...state, retries: [...state.retries, series] };
}

function beginSeries(resource: ResourceId, sinceAt: Instant): Retry {
  return { resource, sinceAt, triedAt: null, forgotten: [], wasBlocked: false, putOff: null };
}

function continueSeries({ retries }: AgentState, { resource, failedAt, readiness }: Barred): Retry {
  const series =
    retries.find((one) => one.resource === resource) ?? beginSeries(resource, failedAt);
  return readiness === "blocks" ? { ...series, wasBlocked: true } : series;
}

function isCauseGone({ wasBlocked, readiness }: Case): boolean {
  return wasBlocked && readiness === "passes";
}

function isDue(one: Case, isDown: boolean, now: Instant): boolean {
  const { putOff, readiness } = one;
  const isAsBefore = putOff?.wasDown === isDown && putOff.wasCauseGone === isCauseGone(one);
  if (isAsBefore && now - putOff.at < PUT_OFF_MS) return false;
  if (isCauseGone(one)) return true;
  if (isDown) return hasWaited(one, readiness === "blocks" ? PATIENT : URGENT, now);
  return readiness === "passes" && !one.hasTimedOut && hasWaited(one, PATIENT, now);
}

function hasWaited({ sinceAt, failedAt }: Case, pace: Pace, now: Instant): boolean {
  return now - failedAt >= waitMs(pace, failedAt - sinceAt);
}

function waitMs({ minMs, maxMs, share }: Pace, failingForMs: number): number {
  return Math.min(maxMs, Math.max(minMs, Math.floor(failingForMs / share)));
}

/** Leaves out those whose attempt would disturb what runs, unless it may end an outage. */
function chooseAllowed(state: AgentState, due: readonly Case[], now: Instant): readonly Case[] {
  const mayTry = (cases: readonly Case[]): boolean => {
    const effect = previewForgetting(
      state,
      cases.map(({ resource }) => resource),
      now,
    );
    if (effect !== "revives") return effect === "harmless";
    return cases.every((one) => isCauseGone(one) || hasWaited(one, MOVING, now));
  };
  if (due.length === 0 || mayTry(due)) return due;
  // One at a time: two that are harmless alone may move something together.
  const first =
    due.length === 1 ? undefined : due.slice(0, TRIED_ALONE_MAX).find((one) => mayTry([one]));
  return first === undefined ? [] : [first];
}

function retry(state: AgentState, one: Case, now: Instant): AgentStep {
  const { resource } = one;
  const line = log("info", "failuresForgotten", { resource, isCauseGone: isCauseGone(one) });
  return inTurn(state, [(next) => perform(next, line), (next) => forgetHere(next, resource, now)]);
}

/** The inspector's own pace, every 5 s while it finds a problem, is too slow for an outage. */
function checkSoon(state: AgentState, cases: readonly Case[], now: Instant): AgentStep {
  const { here } = state.inspections;
  if (here === null || !cases.some(({ readiness }) => readiness === "blocks")) {
    return withoutEffects(state);
  }
  const sinceAt = Math.max(...cases.map((one) => one.sinceAt));
  const ageMs = now + state.wallAheadMs - here.atWallMs;
  if (ageMs < waitMs(CHECKING, now - sinceAt)) return withoutEffects(state);
  const { id: askId, taken } = takeId(state);
  return perform(taken, { kind: "inspectNow", askId });
}
