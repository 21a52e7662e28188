import {
  type Failover,
  isCommand,
  type PastDrill,
  renderSeconds,
} from "../../agent/core/journal/index.ts";
import type { DrillScenario } from "../../agent/core/model/index.ts";
import { renderDay, renderTime } from "../render/history/render-timeline.ts";
import type { DrillPlan, DrillReport } from "./run-drill.ts";

/** The effect of each scenario; `NODE` stands for the active node. */
const EFFECTS: Readonly<Record<DrillScenario, string>> = {
  switchover: "NODE goes into standby, so that everything moves to the other node",
  "server-killed": "every process of the servers on NODE is killed",
  "agent-killed": "lb-agent on NODE is killed",
  "heartbeat-cut": "the nodes cannot hear each other for a few seconds",
  "host-crash": "NODE is reset at once: nothing on it is stopped or saved first",
};

const BAR_COLUMNS = 20;

/**
 * The steps of a drill and their cost. `last`: the previous run of the same drill. `handsOver`: a
 * planned move of this pair interrupts nothing.
 */
export function renderPlan(plan: DrillPlan, last: PastDrill | null, handsOver: boolean): string {
  const { scenario, node, promisedMs, movesService } = plan;
  const effect = `${scenario}: ${EFFECTS[scenario].replace("NODE", node)}.`;
  if (handsOver && scenario === "switchover") {
    const lastMs = last?.outageMs ?? 0;
    const missed = lastMs === 0 ? "" : `; the last time they missed ${renderSeconds(lastMs)}`;
    return [
      effect,
      `The VIP is handed over, so clients should notice nothing${missed}.`,
      `Then the service goes back to ${node} in the same way.`,
    ].join("\n");
  }
  const promise =
    promisedMs === 0
      ? "Clients should notice nothing"
      : `Clients will be without service for at most ${renderSeconds(promisedMs)}`;
  const measured = last?.outageMs ?? null;
  const before = measured === null ? "" : `; the last time it was ${renderSeconds(measured)}`;
  const back = handsOver
    ? `Then the service is handed back to ${node}, which clients should not notice.`
    : `Then the service goes back to ${node}, which is a second interruption.`;
  return [effect, `${promise}${before}.`, ...(movesService ? [back] : [])].join("\n");
}

/** The measured figures next to the promised ones. */
export function renderReport(report: DrillReport): string {
  const { scenario, node, promisedMs, outageMs, wayBackMs, isKept, problem } = report;
  const measured = outageMs === null ? "not served again" : renderOutage(outageMs);
  const rows = [
    ["outage", measured],
    ["promised", promisedMs === 0 ? renderOutage(0) : `at most ${renderOutage(promisedMs)}`],
    ...(report.movesService ? [["way back", renderOutage(wayBackMs ?? 0)]] : []),
    ["lost requests", `${report.lostRequests} of ${report.requests}`],
    ["announcements", `${report.announcements} of the address`],
  ];
  const verdict = isKept ? "passed" : "FAILED";
  const end = problem === "" ? verdict : `${verdict}: ${problem}`;
  const table = rows.map(([name = "", value]) => `  ${name.padEnd(13)}  ${value}`);
  return [`${scenario} of ${node}: ${end}`, ...table].join("\n");
}

/** One line of the history. */
export interface PastFailover {
  /** `asked`: a command has caused the outage. */
  readonly kind: "drill" | "real" | "asked";
  /** The scenario of a drill, or the resources that were down. */
  readonly what: string;
  readonly node: string;
  readonly by: string;
  readonly fromWallMs: number;
  readonly outageMs: number | null;
  /** Null: nothing was promised. */
  readonly promisedMs: number | null;
  readonly problem: string;
}

/** Drills and other outages in one list, newest first. */
export function joinPast(
  drills: readonly PastDrill[],
  failovers: readonly Failover[],
): readonly PastFailover[] {
  const tried = drills.map((one): PastFailover => {
    const { scenario: what, node, by, fromWallMs, outageMs, promisedMs, problem } = one;
    return { kind: "drill", what, node, by, fromWallMs, outageMs, promisedMs, problem };
  });
  const drillAt = (atMs: number): PastDrill | undefined =>
    drills.find((one) => one.fromWallMs <= atMs && atMs <= (one.untilWallMs ?? 0));
  // A drill stands for its outages only if it has measured them.
  const others = failovers.filter((one) => (drillAt(one.fromWallMs)?.outageMs ?? null) === null);
  const real = others.map(({ outages, chain, fromWallMs, untilWallMs }): PastFailover => {
    const kind = isCommand(chain[0]) || drillAt(fromWallMs) !== undefined ? "asked" : "real";
    const names = [...new Set(outages.map(({ resource }) => resource))];
    const outageMs = untilWallMs === null ? null : untilWallMs - fromWallMs;
    const node = outages[0]?.node ?? "";
    const problem = untilWallMs === null ? "not over" : "";
    const rest = { by: "", promisedMs: null, problem };
    return { kind, what: names.join(", "), node, fromWallMs, outageMs, ...rest };
  });
  return [...tried, ...real].sort((a, b) => b.fromWallMs - a.fromWallMs);
}

/** One line each, with a bar that shows how long clients were without service. */
export function renderPast(past: readonly PastFailover[]): string {
  if (past.length === 0) return "No drills or failovers recorded; try: lbctl drill run switchover";
  const longestMs = Math.max(1, ...past.map(({ outageMs }) => outageMs ?? 0));
  const width = Math.max(...past.map(({ what }) => what.length));
  return past
    .map((one) => {
      const at = new Date(one.fromWallMs);
      const share = Math.ceil((BAR_COLUMNS * (one.outageMs ?? 0)) / longestMs);
      const bar = "#".repeat(share).padEnd(BAR_COLUMNS);
      const when = `${renderDay(at)} ${renderTime(at).slice(0, 5)}`;
      const what = `${one.kind.padEnd(5)}  ${one.what.padEnd(width)}  ${one.node}`;
      return `${when}  ${what}  ${bar}  ${renderTimes(one)}`;
    })
    .join("\n");
}

/** `0.3 s, promised 1.2 s`. A drill that ended early has put no promise to the test. */
export function renderTimes({ outageMs, promisedMs, problem }: PastFailover): string {
  if (outageMs === null) return problem;
  const measured = renderOutage(outageMs);
  if (problem !== "") return `${outageMs === 0 ? "" : `${measured}, `}ended early: ${problem}`;
  return promisedMs === null ? measured : `${measured}, promised ${renderOutage(promisedMs)}`;
}

function renderOutage(ms: number): string {
  return ms === 0 ? "none" : renderSeconds(ms);
}
