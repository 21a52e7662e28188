/** Finds the periods in which a page was not served, from the answers to a series of requests. */

/** The page counts as served again after this time without a failure. */
export const SERVED_AFTER_MS = 500;
/** Most gaps that are listed; later ones are only counted. */
const GAPS_MAX = 1000;

/** The result of one request; times are milliseconds on the monotonic clock. */
export interface Answer {
  readonly startAt: number;
  readonly endAt: number;
  /** Reason why it counts as lost; null: it was served. */
  readonly problem: string | null;
}

/** A period in which the page was not served. */
export interface Gap {
  /** End of the last served request before it; without one, the start of the first lost request. */
  readonly fromAt: number;
  /** End of the first served request after it; null: there has been none yet. */
  readonly untilAt: number | null;
  readonly lostRequests: number;
  /** The problem of its first lost request. */
  readonly problem: string;
}

/** The counts so far. */
export interface Counted {
  readonly requests: number;
  readonly lostRequests: number;
  readonly gapCount: number;
  /** The first `GAPS_MAX` gaps that were closed. */
  readonly gaps: readonly Gap[];
  /** The current gap; null: the page is served. */
  readonly open: Gap | null;
  /** End of the last request that was served. */
  readonly servedAt: number | null;
}

export const NOTHING_COUNTED: Counted = {
  requests: 0,
  lostRequests: 0,
  gapCount: 0,
  gaps: [],
  open: null,
  servedAt: null,
};

/**
 * Counts one more answer. Answers must come in the order in which their requests began: only then
 * does a served request after a lost one prove that the page is back.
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

/** The counts with the current gap added to `gaps`, as a final result needs them. */
export function closeGap(counted: Counted): Counted {
  const { open, gaps, gapCount } = counted;
  if (open === null) return counted;
  const kept = gaps.length < GAPS_MAX ? [...gaps, open] : gaps;
  return { ...counted, gapCount: gapCount + 1, gaps: kept };
}
