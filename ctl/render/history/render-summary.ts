/** The summary of a period: its sums, and a line for each outage. */
import { type Period, renderLength, renderSeconds } from "../../../agent/core/journal/index.ts";
import type { PeriodSummary, SummaryOutage } from "../../../agent/core/model/index.ts";
import { counted } from "../listing-parts.ts";
import { renderDuration } from "../wall-time.ts";
import { renderDay, renderTime } from "./render-timeline.ts";

/** From this length on, `renderSeconds` would round to minutes. */
const LONG_MS = 120_000;

/** A summary with its period and its shares, as JSON has it. */
export interface ShownSummary extends Period, PeriodSummary {
  /** Of the recorded time; null: nothing is recorded. */
  readonly servedShare: number | null;
  /** Of the period. */
  readonly recordedShare: number;
  /** Both in words. */
  readonly headline: string;
}

/** What clients have lost in one outage. */
export type Losses = Pick<SummaryOutage, "failedRequests" | "resetConnections">;

/** Adds the shares. */
export function withShares(period: Period, summary: PeriodSummary): ShownSummary {
  const { servedMs, outageMs, unknownMs } = summary;
  const recordedMs = servedMs + outageMs;
  const recordedShare = recordedMs / (recordedMs + unknownMs);
  const servedShare = recordedMs === 0 ? null : servedMs / recordedMs;
  const served = `Clients were served ${renderPercent(servedShare ?? 0)} of the`;
  const headline =
    servedShare === null
      ? "Nothing is recorded of this period."
      : unknownMs === 0
        ? `${served} time. The record covers the whole period.`
        : `${served} recorded time. The record covers only ${renderLong(recordedMs)}, ` +
          `or ${renderPercent(recordedShare)} of the period.`;
  return { ...period, headline, servedShare, recordedShare, ...summary };
}

export function renderSummary(summary: ShownSummary): string {
  const { fromWallMs, untilWallMs, outageCount, outageMs, plannedMs, partialMs } = summary;
  const head = [`From ${renderMoment(fromWallMs)} until ${renderMoment(untilWallMs)}`];
  if (summary.servedShare === null) return [...head, summary.headline].join("\n");
  const parts = [
    ...(plannedMs > 0 ? [`${renderLong(plannedMs)} planned`] : []),
    ...(partialMs > 0 ? [`${renderLong(partialMs)} for some clients only`] : []),
  ];
  const sum = `${outageCount}, for ${renderLong(outageMs)} in all`;
  const rows = [
    ["Outages", outageCount === 0 ? "none" : [sum, ...parts].join("; ")],
    ["Without a standby", renderLong(summary.withoutStandbyMs)],
    ["Not recorded", renderLong(summary.unknownMs)],
    ["Failed requests", `${summary.failedRequests || "none"} counted`],
    ["Reset connections", `${summary.resetConnections || "none"} counted`],
  ].map(([name, value]) => `  ${`${name}:`.padEnd(20)}${value}`);
  const outages = summary.outages.map((one) => renderOutage(one, summary));
  return [...head, summary.headline, ...rows, ...(outageCount ? ["", ...outages] : [])].join("\n");
}

/** `197 failed requests`, and the like; none where nothing was counted. */
export function listLosses({ failedRequests, resetConnections }: Losses): readonly string[] {
  return [
    ...(failedRequests === null ? [] : [counted(failedRequests, "failed request")]),
    ...(resetConnections === null ? [] : [counted(resetConnections, "reset connection")]),
  ];
}

function renderOutage(outage: SummaryOutage, period: Period): string {
  const { fromWallMs, untilWallMs, outageMs, unsureMs, cause } = outage;
  const long = `${2 * unsureMs > outageMs ? "up to " : ""}${renderLong(outageMs)}`;
  const length = outageMs < LONG_MS ? renderLength(outageMs, unsureMs) : long;
  const isCut = fromWallMs < period.fromWallMs || (untilWallMs ?? 0) > period.untilWallMs;
  const extent = untilWallMs === null ? " and not over" : isCut ? " within the period" : "";
  const losses = listLosses(outage);
  const counts = losses.length === 0 ? "" : ` (${losses.join(", ")})`;
  return `${renderMoment(fromWallMs)}  ${length}${extent}: ${cause}${counts}`;
}

function renderMoment(wallMs: number): string {
  const at = new Date(wallMs);
  return `${renderDay(at)} ${renderTime(at)}`;
}

function renderLong(ms: number): string {
  return ms === 0 ? "none" : ms < LONG_MS ? renderSeconds(ms) : renderDuration(ms);
}

/** Rounded down, so that only a period without an outage has 100 %. */
function renderPercent(share: number): string {
  return `${Math.floor(share * 100_000) / 1000} %`;
}
