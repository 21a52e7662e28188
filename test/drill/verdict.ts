import { complaintOf, type RunFigures } from "./measure.ts";
import type { FaultScenario } from "./scenarios/index.ts";
import type { FaultReport } from "./table.ts";

/** Shorter ones are between two samples of one host's tables and the next one's. */
const TWO_OWNERS_LEAST_MS = 20;

/**
 * What the drill has found, in sentences: the sum first, then what a reader would ask about.
 * `cutShortBy` is the error that ended the drill early.
 */
export function renderVerdict(
  reports: readonly FaultReport[],
  scenarios: ReadonlyMap<string, FaultScenario>,
  cutShortBy?: string,
): string {
  const titleOf = ({ scenario }: FaultReport) => scenarios.get(scenario)?.title ?? scenario;
  const broken = reports.flatMap((report) => {
    const scenario = scenarios.get(report.scenario);
    const complaint = report.runs.map((run) => judgeRun(run, scenario)).find((it) => it !== null);
    return complaint === undefined || complaint === null ? [] : [{ report, complaint }];
  });
  const failed = `FAILED in ${broken.length} of ${count(reports.length, "scenario")}:`;
  const sum = [
    ...(cutShortBy === undefined ? [] : [`FAILED: the drill was cut short: ${cutShortBy}`]),
    ...(broken.length === 0 ? [] : [failed]),
  ];
  if (sum.length === 0) sum.push(`All is well: ${praise(reports)}`);
  const faults = broken.map(({ report, complaint }) => `  * ${titleOf(report)}: ${complaint}`);
  const explained = reports.flatMap((report) => {
    const why = scenarios.get(report.scenario)?.whyTwoOwners;
    const longestMs = longestTwoOwners(report);
    if (why === undefined || longestMs < TWO_OWNERS_LEAST_MS) return [];
    return [
      "",
      `${titleOf(report)}: both hosts held the address for ${seconds(longestMs)}.\n${why}`,
    ];
  });
  const downloads = reports
    .filter(({ runs }) => runs.every(({ download }) => download === "kept"))
    .map((report) => `${titleOf(report)}: a download that began before it arrived whole.`);
  return [...sum, ...faults, ...downloads, ...explained].join("\n");
}

/** Why a run is not as it should be, or null. */
export function judgeRun(run: RunFigures, scenario: FaultScenario | undefined): string | null {
  const complaint = complaintOf(run);
  if (complaint !== undefined) return complaint;
  const isExplained = scenario?.whyTwoOwners !== undefined;
  if (isExplained || run.double_owner_ms < TWO_OWNERS_LEAST_MS) return null;
  return `two hosts held the address for ${seconds(run.double_owner_ms)}`;
}

function praise(reports: readonly FaultReport[]): string {
  const longestMs = Math.max(...reports.map(({ outage_ms }) => outage_ms.max));
  const outage =
    longestMs === 0 ? "no request failed" : `the longest outage was ${seconds(longestMs)}`;
  return `${count(reports.length, "scenario")}, and ${outage}.`;
}

function longestTwoOwners({ runs }: FaultReport): number {
  return Math.max(...runs.map(({ double_owner_ms }) => double_owner_ms));
}

function seconds(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}
