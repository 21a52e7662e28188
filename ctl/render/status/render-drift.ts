/** `lbctl drift`: the differences between the nodes, with their age and details. */

import type {
  ClusterStatus,
  DifferenceStatus,
  DriftStatus,
} from "../../../agent/core/model/index.ts";
import { groupBy } from "../../../base/index.ts";
import { counted } from "../listing.ts";
import { renderWallTime } from "../wall-time.ts";
import { renderAge } from "./render-readiness.ts";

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
