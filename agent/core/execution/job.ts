/**
 * One run of an order: which calls of its resource agent it makes, and what it reports.
 *
 *   action ──a start before it has failed──▶ undo
 *      └─────a recurring monitor has failed──▶ repair
 */
import { type Instant, OCF_STATUS } from "../../../base/index.ts";
import type { OperationOutcome, OperationReport, OperationRequest } from "../model/index.ts";
import { mayStay, type Starts } from "./ordered-starts.ts";

/** The result of one call of a resource agent. */
export type ActionEnd = Pick<OperationReport, "outcome" | "reason" | "deep">;

/** The result of all calls of a job. */
export type JobEnd = ActionEnd & Pick<OperationReport, "wasRepaired" | "wasHeldBack">;

/** A job under way. */
export interface JobFacts {
  readonly orderId: number;
  readonly order: OperationRequest;
  /** Results of the calls made so far. */
  readonly ends: { readonly [call in "action" | "undo" | "repair"]?: ActionEnd };
  /** True for an agent whose start has no effect before it holds an address. */
  readonly startsByHold: boolean;
  /** False if the agent cannot repair, or the other node may hold what it would restore. */
  readonly mayRepair: boolean;
  readonly repairedAt: readonly Instant[];
}

/** The next call of a job, or its end. An undo is a stop. */
export type JobStep =
  | { readonly kind: "action" | "undo" }
  | { readonly kind: "repair"; readonly repairedAt: readonly Instant[] }
  | { readonly kind: "end"; readonly end: JobEnd };

/** The reason of a start that is skipped or undone. */
export const HELD_BACK = "skipped: an earlier start did not succeed, or a stop follows";

/** Decides how a job goes on; null: it waits for the starts before it. */
export function decideJob(starts: Starts, job: JobFacts, now: Instant): JobStep | null {
  const { action, undo, repair } = job.ends;
  if (action === undefined && job.startsByHold) return { kind: "action" };
  if (action !== undefined && isSuccess(action.outcome)) return endWith(action);
  const stays = mayStay(starts, job.orderId);
  if (stays === null) return null;
  if (!stays) {
    if (action !== undefined && undo === undefined) return { kind: "undo" };
    // What could not be undone may be active, so it counts as a failed start.
    if (action !== undefined && undo !== undefined && !isSuccess(undo.outcome)) {
      return endWith(action);
    }
    const outcome = { kind: "notSpawned", reason: HELD_BACK } as const;
    return endWith({ outcome, reason: HELD_BACK, wasHeldBack: true });
  }
  if (action === undefined) return { kind: "action" };
  if (repair !== undefined) {
    const repaired = { ...repair, reason: action.reason, wasRepaired: true };
    return endWith(isSuccess(repair.outcome) ? repaired : action);
  }
  const mayRepair = job.mayRepair && isRepairable(job.order, action.outcome);
  const repairedAt = mayRepair ? countRepair(job.repairedAt, now) : null;
  return repairedAt === null ? endWith(action) : { kind: "repair", repairedAt };
}

function endWith(end: ActionEnd & Partial<JobEnd>): JobStep {
  return { kind: "end", end: { wasRepaired: false, ...end } };
}

/**
 * Most repairs in place that may hide a failure within the time below; after more the failure is
 * reported. A person who tries things out stays below this limit, a script that fights for an
 * address does not.
 */
const REPAIRS_MAX = 12;
const REPAIRS_WITHIN_MS = 60_000;

/** Exit statuses of the failures that a repair can fix. */
const REPAIRABLE: readonly number[] = [OCF_STATUS.notRunning, OCF_STATUS.error];

/** True when a recurring monitor has found a failure that its agent may repair in place. */
export function isRepairable(order: OperationRequest, found: OperationOutcome): boolean {
  if (order.operation !== "monitor" || order.intervalMs === 0) return false;
  return found.kind === "exited" && REPAIRABLE.includes(found.status);
}

/**
 * The repairs of a resource that count, including this one; null: it was repaired so often that the
 * failure has to be reported (docs/decisions/0006).
 */
export function countRepair(
  repairedAt: readonly Instant[],
  now: Instant,
): readonly Instant[] | null {
  const recent = repairedAt.filter((at) => now - at < REPAIRS_WITHIN_MS);
  return recent.length < REPAIRS_MAX ? [...recent, now] : null;
}

/** The last run of a recurring monitor. */
export interface LastRun {
  /** Its exit status, or why it has none; null: whatever comes next is news. */
  readonly result: number | string | null;
  /** Last time at which the resource was surely good; null: it has failed since, or never was. */
  readonly goodAt: Instant | null;
}

/** Before the first run, and for an order that runs once. */
export const NO_RUN: LastRun = { result: null, goodAt: null };

/** Decides what to report of a run; `news` is null if it only repeats the one before. */
export function decideReport(before: LastRun, end: JobEnd, now: Instant) {
  const { outcome, deep, wasRepaired } = end;
  const status = outcome.kind === "exited" ? outcome.status : outcome.kind;
  // The other node may describe the result of a deep check differently each time.
  const result = deep === undefined ? status : null;
  const isGood = isSuccess(outcome) && deep === undefined;
  const last: LastRun = { result, goodAt: isGood ? now : null };
  if (result !== null && result === before.result && !wasRepaired) return { last, news: null };
  if ((isGood && !wasRepaired) || before.goodAt === null) return { last, news: end };
  return { last, news: { ...end, lastGoodMsAgo: Math.round(now - before.goodAt) } };
}

/** True for a call after which the resource is as it should be. */
export function isSuccess(outcome: OperationOutcome): boolean {
  if (outcome.kind !== "exited") return false;
  return outcome.status === OCF_STATUS.ok || outcome.status === OCF_STATUS.promoted;
}
