/** The nodes' readiness to take over now, and their differences. */

import {
  type ClusterStatus,
  type DifferenceStatus,
  type DriftStatus,
  type ReadinessStatus,
  renderFinding,
} from "../../../agent/core/model/index.ts";
import { groupBy } from "../../../base/index.ts";
import { counted } from "../render-agents.ts";
import { renderReadable, renderWallTime } from "../wall-time.ts";

const SECOND_MS = 1000;

/** One line for each standby node, and one about drift. The problems are among the warnings. */
export function readinessSection(status: ClusterStatus): readonly string[] {
  return [
    ...status.readiness.flatMap((one) => renderNode(one, status.nowWallMs).slice(0, 1)),
    ...renderDrift(status),
  ];
}

/** Readiness and drift, but only where something is wrong: `lbctl mon` has no room for more. */
export function amissSection(status: ClusterStatus): readonly string[] {
  const isAmiss = ({ state, findings }: ReadinessStatus): boolean =>
    findings.length > 0 || (state !== "ready" && state !== "active");
  return [
    ...status.readiness.filter(isAmiss).flatMap((one) => renderNode(one, status.nowWallMs)),
    ...(status.drift.differenceCount === 0 ? [] : renderDrift(status)),
  ];
}

/** All nodes, even those without anything to report. */
export function renderCheck({ readiness, nowWallMs }: ClusterStatus): string {
  if (readiness.length === 0) return "Failover readiness: no resources that should run";
  return readiness
    .flatMap((one): readonly string[] => {
      const lines = renderNode(one, nowWallMs);
      if (lines.length > 0) return lines;
      const checked = renderChecked(one, nowWallMs);
      return [`Failover readiness: ${one.node} is active, nothing found${checked}`];
    })
    .join("\n");
}

/** The time since `atWallMs`, in whole seconds: `12 s ago`, `1 min 30 s ago`. */
export function renderAge(atWallMs: number, nowWallMs: number): string {
  const ageMs = Math.max(0, nowWallMs - atWallMs);
  const age = renderReadable(Math.round(ageMs / SECOND_MS) * SECOND_MS);
  return `${age.replace(/[dhms]/g, (unit) => (unit === "m" ? " min " : ` ${unit} `))}ago`;
}

function renderChecked({ checkedAtWallMs }: ReadinessStatus, nowWallMs: number): string {
  if (checkedAtWallMs === 0) return ", not checked yet";
  return `, checked ${renderAge(checkedAtWallMs, nowWallMs)}`;
}

function renderNode(one: ReadinessStatus, nowWallMs: number): readonly string[] {
  const words = describeState(one);
  if (words === null) return [];
  const { node, findings, reason } = one;
  const tail = reason === "" ? renderChecked(one, nowWallMs) : `: ${reason}`;
  return [
    `Failover readiness: ${node} ${words}${tail}`,
    ...findings.map((found) => `  * ${found.resource}: ${renderFinding(found)}`),
  ];
}

function describeState({ state, findings }: ReadinessStatus): string | null {
  const count = findings.length;
  const isBlocked = findings.some(({ severity }) => severity === "blocks");
  const warned = count === 0 ? "" : `, with ${counted(count, "warning")}`;
  switch (state) {
    case "ready":
      return `ready${warned}`;
    case "notReady":
      return "NOT READY";
    case "unknown":
      return "unknown";
    case "active":
      if (count === 0) return null;
      return isBlocked ? "is active, but could NOT START AGAIN" : `is active${warned}`;
  }
}

function renderDrift({ drift, nowWallMs }: ClusterStatus): readonly string[] {
  const { comparedAtWallMs, differences, differenceCount } = drift;
  if (comparedAtWallMs === 0) return [];
  if (differenceCount === 0)
    return [`Drift: none, compared ${renderAge(comparedAtWallMs, nowWallMs)}`];
  const since = Math.min(...differences.map(({ sinceWallMs }) => sinceWallMs));
  const count = counted(differenceCount, "difference");
  return [`Drift: ${count} since ${renderWallTime(since)}; "lbctl drift" shows them`];
}

/** The lines of a comparison of two files, by the name of the file. */
export type Comparisons = ReadonlyMap<string, readonly string[]>;

/** All differences. A file is shown with its differing lines, where these are known. */
export function renderDriftReport(status: ClusterStatus, comparisons: Comparisons): string {
  const { drift, nodes, nowWallMs } = status;
  const names = nodes.map(({ name }) => name).join(" and ");
  if (drift.comparedAtWallMs === 0) {
    const away = nodes.filter(({ isOnline }) => !isOnline).map(({ name }) => name);
    const why = away.length === 0 ? "not compared yet" : `node ${away.join(", ")} is away`;
    return `Nothing is known about ${names}: ${why}`;
  }
  const age = `compared ${renderAge(drift.comparedAtWallMs, nowWallMs)}`;
  const count = drift.differenceCount;
  const declared = renderIgnored(drift);
  if (count === 0) return [`No differences between ${names}, ${age}`, ...declared].join("\n");
  const cut = count - drift.differences.length;
  return [
    `${counted(count, "difference")} between ${names}, ${age}`,
    ...drift.differences.flatMap((one) => ["", ...renderDifference(one, comparisons)]),
    ...(cut > 0 ? ["", `${cut} more are not listed`] : []),
    ...(declared.length > 0 ? ["", ...declared] : []),
  ].join("\n");
}

/** One line about ignored differences, so that the nodes do not seem to be the same. */
function renderIgnored({ ignored, ignoredCount }: DriftStatus): readonly string[] {
  if (ignoredCount === 0) return [];
  const byEntry = groupBy(ignored, ({ entry }) => entry);
  const entries = [...byEntry].map(([entry, { length }]) => `${entry} (${length})`).join(", ");
  const words = counted(ignoredCount, "declared difference is", "declared differences are");
  return [`${words} left alone, by drift-ignore: ${entries}`];
}

function renderDifference(one: DifferenceStatus, comparisons: Comparisons): readonly string[] {
  const { kind, name, resources, sides, sinceWallMs } = one;
  const title = `${kind} ${name} (${resources.join(", ")}), since ${renderWallTime(sinceWallMs)}`;
  const lines = comparisons.get(name) ?? [];
  const values = sides.map(
    ({ node, value }) => `  ${node}: ${value === "" ? "is missing" : value}`,
  );
  return [
    title,
    ...(kind === "file" && lines.length > 0 ? lines.map((line) => `  ${line}`) : values),
  ];
}
