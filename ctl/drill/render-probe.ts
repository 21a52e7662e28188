import { renderSeconds } from "../../agent/core/journal/index.ts";
import { renderTime } from "../render/history/render-timeline.ts";
import type { Counted, Gap } from "./count-gaps.ts";

/** One interruption, in wall-clock time. */
export interface Interruption {
  readonly fromWallMs: number;
  /** Null: it is not over. */
  readonly outageMs: number | null;
  readonly lostRequests: number;
  readonly problem: string;
}

/** The result of probing a page; the JSON of the command. */
export interface ProbeSummary {
  readonly url: string;
  readonly fromWallMs: number;
  readonly untilWallMs: number;
  readonly requests: number;
  readonly lostRequests: number;
  readonly interruptionCount: number;
  readonly interruptions: readonly Interruption[];
}

/** The gap in wall-clock time. `wallAheadMs` is the wall clock minus the monotonic clock. */
export function interruptionOf(gap: Gap, wallAheadMs: number): Interruption {
  const { fromAt, untilAt, lostRequests, problem } = gap;
  const outageMs = untilAt === null ? null : Math.round(untilAt - fromAt);
  return { fromWallMs: Math.round(fromAt + wallAheadMs), outageMs, lostRequests, problem };
}

/** The line for a change since the previous answer; null: nothing has changed. */
export function renderChange(
  counted: Counted,
  before: Counted,
  wallAheadMs: number,
): string | null {
  const { open } = counted;
  if (open !== null && before.open === null) {
    const { fromWallMs, problem } = interruptionOf(open, wallAheadMs);
    return `${renderTime(new Date(fromWallMs), true)}  not served: ${problem}`;
  }
  if (open !== null || before.open === null) return null;
  const { fromWallMs, outageMs, lostRequests } = interruptionOf(before.open, wallAheadMs);
  const back = new Date(fromWallMs + (outageMs ?? 0));
  const how = `after ${renderSeconds(outageMs ?? 0)}, ${countRequests(lostRequests)} lost`;
  return `${renderTime(back, true)}  served again ${how}`;
}

export function renderProbe(summary: ProbeSummary): string {
  const { fromWallMs, untilWallMs, requests, lostRequests, interruptions } = summary;
  const during = `In ${renderSeconds(untilWallMs - fromWallMs)}`;
  if (lostRequests === 0) return `${during} none of ${countRequests(requests)} was lost`;
  const lost = `${during} ${lostRequests} of ${countRequests(requests)} were lost`;
  if (interruptions.some(({ outageMs }) => outageMs === null)) return `${lost}; still not served`;
  const longestMs = Math.max(...interruptions.map(({ outageMs }) => outageMs ?? 0));
  const count = summary.interruptionCount;
  const times = count === 1 ? "1 interruption" : `${count} interruptions, the longest`;
  return `${lost}: ${times} of ${renderSeconds(longestMs)}`;
}

function countRequests(count: number): string {
  return count === 1 ? "1 request" : `${count} requests`;
}
