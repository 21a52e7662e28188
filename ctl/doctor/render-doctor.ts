/** The output of `lbctl doctor`. */

import { type Finding, sortFindings } from "../../agent/core/model/index.ts";
import type { MeasuredWay, RoundTrip } from "./check-meeting.ts";
import { type AccessReport, type ReportedFinding, toReported } from "./doctor-finding.ts";

/** Everything that one run found out; the JSON of the command. */
export interface Examination extends AccessReport {
  readonly hosts: readonly string[];
  /** True if nothing endangers the service or a failover. */
  readonly isHealthy: boolean;
  readonly ways: readonly MeasuredWay[];
  readonly roundTrips: readonly RoundTrip[];
  /** Always empty. */
  readonly newerDefaults?: readonly never[];
  /** Optional improvements, which are no findings. */
  readonly advice?: readonly string[];
}

/** Results that come from the other host or from the agents. */
export interface Beside extends Pick<Examination, "hosts" | "ways" | "roundTrips" | "advice"> {
  readonly findings: readonly Finding[];
  /** True if a watchdog would protect something. Only the agent can tell. */
  readonly needsWatchdog?: boolean;
}

/** Combines this host's report with the other results, the most urgent findings first. */
export function addUp(
  own: AccessReport,
  { needsWatchdog = false, ...beside }: Beside,
): Examination {
  const all = [...beside.findings.map(toReported), ...own.findings];
  const findings = sortFindings(all.filter(({ code }) => code !== "no-watchdog" || needsWatchdog));
  const isHealthy = findings.every(({ affects }) => affects === "nothing");
  return { ...own, ...beside, isHealthy, findings };
}

const TITLES = [
  ["service", "Endangers the service:"],
  ["failover", "Endangers a failover:"],
  ["nothing", "Not urgent:"],
] as const;

/**
 * The measurements, then the findings grouped by what is at stake. A report has one member for
 * both kinds of advice, so `sources` tell which commands only show more.
 */
export function renderExamination(
  examination: Examination,
  untried: readonly string[] = [],
  sources: readonly Finding[] = [],
): string {
  const { hosts, ways, roundTrips, findings } = examination;
  const looks = new Set(sources.map(({ lookAt }) => lookAt));
  const render = (one: ReportedFinding) =>
    renderFinding(one, looks.has(one.fix) ? "look at" : "fix");
  const groups = TITLES.flatMap(([stake, title]) => {
    const own = findings.filter(({ affects }) => affects === stake);
    return own.length === 0 ? [] : ["", title, ...joinHosts(own).flatMap(render)];
  });
  const end = findings.length === 0 ? ["", "Nothing is wrong."] : [];
  const measured = [...new Set(ways.map(linkOf))].flatMap((link) => renderLink(link, ways));
  const heads = [`Examined: ${hosts.join(" and ")}`, ...measured, ...roundTrips.map(renderTrip)];
  const advice = (examination.advice ?? []).flatMap((text) => ["", `Optional: ${text}`]);
  return [...heads, ...untried, ...advice, ...groups, ...end].join("\n");
}

function linkOf({ from, to }: MeasuredWay): string {
  return [from, to].sort().join(" and ");
}

/** One line for a link whose ways all gave the same result, else one line for each way. */
function renderLink(link: string, all: readonly MeasuredWay[]): readonly string[] {
  const ways = all.filter((way) => linkOf(way) === link);
  const states = new Set(ways.map(renderState));
  const [state] = states;
  const ports = [...new Set(ways.map(({ port }) => port))].join(" and ");
  if (states.size === 1) return [`  ${link}, UDP ${ports}, both ways: ${state}`];
  return ways.map((way) => {
    const group = way.group === "" ? "" : ` (multicast ${way.group})`;
    return `  ${way.from} to ${way.to}, UDP ${way.port}${group}: ${renderState(way)}`;
  });
}

function renderState({ arrives, lossPercent, bytesMax }: MeasuredWay): string {
  if (arrives === null) return "not known";
  if (!arrives) return "blocked";
  return `${lossPercent} % lost, packets of up to ${bytesMax} bytes`;
}

function renderTrip({ local, peer, quickestMs, usualMs, longestMs }: RoundTrip): string {
  const [best, usual, worst] = [quickestMs, usualMs, longestMs].map((ms) => ms.toFixed(1));
  return `  ${local} to ${peer} and back: ${best} ms at best, usually ${usual}, at most ${worst}`;
}

/** A finding that both hosts have is listed once. */
function joinHosts(findings: readonly ReportedFinding[]): readonly ReportedFinding[] {
  const joined = new Map<string, ReportedFinding>();
  for (const one of findings) {
    const key = `${one.code} ${one.text}`;
    const known = joined.get(key);
    const isOnBoth = known !== undefined && known.host !== one.host;
    joined.set(key, isOnBoth ? { ...one, host: `${known.host} and ${one.host}` } : one);
  }
  return [...joined.values()];
}

function renderFinding(
  { host, text, why, fix, code }: ReportedFinding,
  label: string,
): readonly string[] {
  return [
    `* ${host === "" ? "" : `${host}: `}${text} [${code}]`,
    ...(why === "" ? [] : [`    why: ${why}`]),
    ...(fix === "" ? [] : [`    ${label}: ${fix}`]),
  ];
}
