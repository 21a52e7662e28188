/** Times in which a page was not served, from the answers to one request after the other. */

/** The page counts as served again after this time without a failure. */
export const SERVED_AFTER_MS = 500;
/** Gaps that are kept one by one; all later ones are only counted. */
const GAPS_MAX = 1000;

/** The end of one request, in milliseconds of one clock. */
export interface Answer {
  readonly startAt: number;
  readonly endAt: number;
  /** Reason why it counts as lost; null: it was served. */
  readonly problem: string | null;
}

/** A time in which the page was not served. */
export interface Gap {
  /** End of the last request that was served before it; the first lost one's start without any. */
  readonly fromAt: number;
  /** End of the first request that was served after it; null: none has been yet. */
  readonly untilAt: number | null;
  readonly lostRequests: number;
  /** The first problem. */
  readonly problem: string;
}

/** All that was counted. */
export interface Counted {
  readonly requests: number;
  readonly lostRequests: number;
  readonly gapCount: number;
  /** The first ones, also one that is not over. */
  readonly gaps: readonly Gap[];
  /** The one that is not over; null: the page is served. */
  readonly open: Gap | null;
  /** End of the last request that was served. */
  readonly servedAt: number | null;
}

/** Nothing was asked. */
export const NOTHING_COUNTED: Counted = {
  requests: 0,
  lostRequests: 0,
  gapCount: 0,
  gaps: [],
  open: null,
  servedAt: null,
};

/**
 * Counts one more answer. They come in the order in which the requests began: an answer that is
 * served after a lost one then really says that the page is back.
 */
export function countAnswer(earlier: Counted, answer: Answer): Counted {
  const { startAt, endAt, problem } = answer;
  const backAt = earlier.open?.untilAt ?? null;
  const isOver = backAt !== null && startAt - backAt >= SERVED_AFTER_MS;
  const before = isOver ? { ...closeGap(earlier), open: null } : earlier;
  const { open } = before;
  const requests = before.requests + 1;
  if (problem !== null) {
    const gap = open ?? { fromAt: before.servedAt ?? startAt, lostRequests: 0, problem };
    const next = { ...gap, untilAt: null, lostRequests: gap.lostRequests + 1 };
    return { ...before, requests, lostRequests: before.lostRequests + 1, open: next };
  }
  const isBack = open !== null && open.untilAt === null;
  const served = isBack ? { ...open, untilAt: endAt } : open;
  return { ...before, requests, servedAt: endAt, open: served };
}

/** The same with the open gap among the others, for the end. */
export function closeGap(counted: Counted): Counted {
  const { open, gaps, gapCount } = counted;
  if (open === null) return counted;
  const kept = gaps.length < GAPS_MAX ? [...gaps, open] : gaps;
  return { ...counted, gapCount: gapCount + 1, gaps: kept };
}
