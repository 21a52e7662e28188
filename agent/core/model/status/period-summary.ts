/** The summary of a period, as docs/reference/timeline.md#the-summary-of-a-period describes it. */
import {
  FLAG,
  list,
  NUMBER,
  nullable,
  object,
  TEXT,
  type ValueOf,
} from "../configuration/shape.ts";

const TOTALS = {
  /** These three add up to the period. */
  servedMs: NUMBER,
  outageMs: NUMBER,
  unknownMs: NUMBER,
  /** The parts of `outageMs` that somebody asked for, and in which only some clients failed. */
  plannedMs: NUMBER,
  partialMs: NUMBER,
  withoutStandbyMs: NUMBER,
  outageCount: NUMBER,
  failedRequests: NUMBER,
  resetConnections: NUMBER,
};

/** The sums of a period. */
export const PERIOD_TOTALS = object(TOTALS);
/** The sums of a period. */
export type PeriodTotals = ValueOf<typeof PERIOD_TOTALS>;

const SUMMARY_OUTAGE = object({
  fromWallMs: NUMBER,
  /** Null: it is not over. */
  untilWallMs: nullable(NUMBER),
  /** Its part within the period, and how much shorter that may have been. */
  outageMs: NUMBER,
  unsureMs: NUMBER,
  resources: list(TEXT),
  cause: TEXT,
  isPlanned: FLAG,
  isPartial: FLAG,
  /** Null: none were counted. */
  failedRequests: nullable(NUMBER),
  resetConnections: nullable(NUMBER),
});

/** One outage of a summary. */
export type SummaryOutage = ValueOf<typeof SUMMARY_OUTAGE>;

/** The sums of a period with its outages, oldest first. */
export const PERIOD_SUMMARY = object({ ...TOTALS, outages: list(SUMMARY_OUTAGE) });
/** The sums of a period with its outages, oldest first. */
export type PeriodSummary = ValueOf<typeof PERIOD_SUMMARY>;
