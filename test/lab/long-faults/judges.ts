/** The promises for a long fault. A new kind of judge is one more entry of `JUDGES`. */
import { judgeRatings } from "../../support/rating/judge-rating.ts";
import { nameOf, type Period, type RowJudge, type RowRecord } from "./run-row.ts";

/** Longest time for which the pair may fail while the single server works. */
const WORSE_MAX_MS = 10_000;
/** The same under a leak, which must not reach the manager at all. */
const LEAK_WORSE_MAX_MS = 1000;
/** docs/reference/failures.md, "Two owners". */
const TWO_OWNERS_MAX_MS = 3000;
/** A reported length may be off by this time, or by this share of the true one. */
const LENGTH_ERROR = { ms: 3000, share: 0.2 };

export const JUDGES: readonly RowJudge[] = [
  { judge: printFigures },
  { judge: judgeRecovery },
  { judge: judgeTimeline },
  { judge: judgeRatings },
];

function judgeRecovery(record: RowRecord): readonly string[] {
  const { row, readyAt, twoOwnersMs } = record;
  const worseMs = findWorseMs(record);
  const mostMs = row.fault === "little-memory" ? LEAK_WORSE_MAX_MS : WORSE_MAX_MS;
  return [
    ...(worseMs > mostMs ? [`failed for ${show(worseMs)} while the single one served`] : []),
    ...(readyAt === null ? ["not ready 2 minutes after the fault"] : []),
    ...(twoOwnersMs > TWO_OWNERS_MAX_MS ? [`two owners for ${show(twoOwnersMs)}`] : []),
  ];
}

/** The timeline gives a range where it is unsure, and the clients' figure has to be in it. */
function judgeTimeline({ pairDown, reported }: RowRecord): readonly string[] {
  const trueMs = totalMs(pairDown);
  const { leastMs, mostMs } = rangeOf(reported);
  const errorMs = Math.max(LENGTH_ERROR.ms, LENGTH_ERROR.share * trueMs);
  if (trueMs >= leastMs - errorMs && trueMs <= mostMs + errorMs) return [];
  return [`the timeline has ${show(leastMs)} to ${show(mostMs)}, and clients saw ${show(trueMs)}`];
}

function printFigures(record: RowRecord): readonly string[] {
  const { row, fault, pairDown, singleDown, reported, readyAt, twoOwnersMs } = record;
  const { leastMs, mostMs } = rangeOf(reported);
  const figures = [
    `single down ${show(totalMs(singleDown))}`,
    `pair down ${show(totalMs(pairDown))}`,
    `worse by ${show(findWorseMs(record))}`,
    `timeline ${show(leastMs)} to ${show(mostMs)}`,
    `ready after ${show((readyAt ?? Number.POSITIVE_INFINITY) - fault.untilAt)}`,
    `two owners ${show(twoOwnersMs)}`,
  ];
  console.log(`      ${nameOf(row)}: ${figures.join(", ")}`);
  return [];
}

/** The time for which the pair's clients failed while those of the single server did not. */
function findWorseMs({ pairDown, singleDown }: RowRecord): number {
  const shared = pairDown.flatMap((own) =>
    singleDown.map(({ fromAt, untilAt }) => ({
      fromAt: Math.max(own.fromAt, fromAt),
      untilAt: Math.min(own.untilAt, untilAt),
    })),
  );
  return totalMs(pairDown) - totalMs(shared);
}

function rangeOf(reported: RowRecord["reported"]): { leastMs: number; mostMs: number } {
  const sure = reported.map((one) => ({ ...one, fromAt: one.fromAt + one.unsureMs }));
  return { leastMs: totalMs(sure), mostMs: totalMs(reported) };
}

/** The time that these periods cover. They may overlap. */
function totalMs(periods: readonly Period[]): number {
  let [sumMs, coveredAt] = [0, Number.NEGATIVE_INFINITY];
  for (const { fromAt, untilAt } of periods.toSorted((a, b) => a.fromAt - b.fromAt)) {
    if (untilAt <= Math.max(fromAt, coveredAt)) continue;
    sumMs += untilAt - Math.max(fromAt, coveredAt);
    coveredAt = untilAt;
  }
  return sumMs;
}

function show(ms: number): string {
  return Number.isFinite(ms) ? `${(ms / 1000).toFixed(1)} s` : "no end";
}
