/**
 * The answers to clients on both hosts, for people. Each host reports a running total, and its
 * growth is noted here. So every answer counts once, whichever host has given it.
 */
import type { Instant } from "../../../base/index.ts";
import { type ClientReport, runningTotalOf } from "../model/index.ts";
import type { Count } from "./client-meters.ts";

const MINUTE_MS = 60_000;
const MINUTES_KEPT = 15;
/** Reports come every 10 s, so those of this time cover the last minute. */
const RECENT_MS = 59_000;

type Side = "here" | "there";

/** The answers that were reported so far. */
export interface AnswerTotals {
  /** The last running total of each host. */
  readonly reported: Readonly<Partial<Record<Side, Count>>>;
  readonly recent: readonly (Count & { readonly at: Instant })[];
  /** By the minutes of this node's clock that had any. */
  readonly minutes: readonly (Count & { readonly minute: number })[];
}

export const NO_ANSWERS: AnswerTotals = { reported: {}, recent: [], minutes: [] };

/** The totals after a report of one host. */
export function addReport(
  totals: AnswerTotals,
  side: Side,
  report: ClientReport | null | undefined,
  now: Instant,
): AnswerTotals {
  if (!report) return totals;
  const minute = Math.floor(now / MINUTE_MS);
  const earlier = totals.minutes.filter((one) => one.minute !== minute);
  const withMinute = (count: Count) =>
    count.good + count.bad === 0
      ? totals.minutes
      : [...earlier, { minute, ...count }].slice(-MINUTES_KEPT);
  const total = runningTotalOf(report);
  // Without a running total, the last report of a minute stands for that minute.
  if (total === null) return { ...totals, minutes: withMinute(sumCounts(report)) };
  const grown = findGrowth(totals.reported[side], total, report);
  const recent = totals.recent.filter(({ at }) => now - at < RECENT_MS);
  return {
    reported: { ...totals.reported, [side]: total },
    recent: grown.good + grown.bad === 0 ? recent : [...recent, { ...grown, at: now }],
    minutes: withMinute(sum([grown, ...totals.minutes.filter((one) => one.minute === minute)])),
  };
}

/** The answers of the last minute. `report`: that of the host with the clients. */
export function countLastMinute(
  { answers }: { readonly answers: AnswerTotals },
  report: ClientReport,
  now: Instant,
): Count {
  if (runningTotalOf(report) === null) return sumCounts(report);
  // The answers since the last report are not known yet, so the minute ends with that report.
  const endAt = Math.max(answers.recent.at(-1)?.at ?? now, now - MINUTE_MS / 4);
  return sum(answers.recent.filter(({ at }) => endAt - at < RECENT_MS));
}

/** The recent minutes that had answers, oldest first. `ago` 0 is the current one. */
export function listMinutes({ answers }: { readonly answers: AnswerTotals }, now: Instant) {
  return answers.minutes
    .map(({ minute, good, bad }) => ({ ago: Math.floor(now / MINUTE_MS) - minute, good, bad }))
    .filter(({ ago }) => ago < MINUTES_KEPT);
}

/** The answers between two reports. Of a first report, only the last minute counts. */
function findGrowth(before: Count | undefined, total: Count, report: ClientReport): Count {
  const lastMinute = sumCounts(report);
  if (before === undefined) {
    return {
      good: Math.min(total.good, lastMinute.good),
      bad: Math.min(total.bad, lastMinute.bad),
    };
  }
  const hasRestarted = total.good < before.good || total.bad < before.bad;
  return hasRestarted ? total : { good: total.good - before.good, bad: total.bad - before.bad };
}

/** The last minute by the meters of one host. The resource "" counts connections. */
function sumCounts({ counts }: ClientReport): Count {
  return sum(counts.filter(({ resource }) => resource !== ""));
}

function sum(counts: readonly Count[]): Count {
  return {
    good: counts.reduce((total, { good }) => total + good, 0),
    bad: counts.reduce((total, { bad }) => total + bad, 0),
  };
}
