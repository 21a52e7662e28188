/** The differences between the nodes: one line for the status, and the report of `lbctl drift`. */
import type {
  ClusterStatus,
  DifferenceStatus,
  DriftRemedy,
  DriftStatus,
} from "../../../agent/core/model/index.ts";
import {
  groupBy,
  type ListedReason,
  type Remark,
  type UncomparedReason,
} from "../../../base/index.ts";
import { counted } from "../listing-parts.ts";
import { renderAge, renderWallTime } from "../wall-time.ts";

const REASONS: Readonly<Record<ListedReason | UncomparedReason, string>> = {
  new: "has just changed; a warning follows unless the other host gets it within a minute",
  writable: "the server can write there; after a failover, clients get the other host's files",
  guessed: "named by a directive that lb-cluster does not know; to copy it, use deploy_include",
  excluded: "in deploy_exclude",
  packaged: "belongs to the system's packages",
  unused: "the configuration does not use it",
  "host-name": "a page that shows its host's name, or a welcome page",
  comments: "both hosts have rewritten it, and only its comments differ",
  "time-of-writing": "each host has generated it, and only the time of writing in it differs",
  placeholder: "the distribution has made it for each host, and no client trusts either",
  access: "only owners or modes differ, and they have never been the same",
  "same-files": "the link differs, but leads to the same files",
  traffic: "written by traffic or health checks",
  pending: "still being read",
  "too-many": "past the limit on the number of files and folders, or on their depth",
  "too-large": "too large; only the size, the start and the end were compared",
  unreadable: "cannot be read",
  shared: "on shared storage",
  system: "a folder of the system",
  ignored: "in drift-ignore",
  "foreign-link": "another user's link leads out of its folder, or links form a loop",
  "one-host": "only one host's configuration uses it",
  refused: "the server refuses its configuration, so some of its paths are not known",
  unresolved: "depends on the request; add the folders that it stands for to deploy_include",
  htaccess: "named by a .htaccess file; if the site needs it, add it to deploy_include",
  application:
    "an application on the host; its packages and settings are not compared, " +
    "and its code only in a document root or in deploy_include",
  "older-peer": "the other host cannot inspect this server",
  unknown: "one host could not find it out",
  failed: "the comparison has failed",
};
/** With these, clients get the same site from both hosts. */
const INVISIBLE: readonly ListedReason[] = [
  "unused",
  "host-name",
  "comments",
  "time-of-writing",
  "placeholder",
  "access",
  "same-files",
];

/** The lines of a comparison of two files, by the name of the file. */
export type Comparisons = ReadonlyMap<string, readonly string[]>;

/** The line of the status. */
export function renderDrift({ drift, nowWallMs }: ClusterStatus): readonly string[] {
  const { comparedAtWallMs, differences, differenceCount, remedies = [] } = drift;
  if (comparedAtWallMs === 0) return [];
  const rest = renderCounts(drift);
  const hint = '; "lbctl drift" shows them';
  if (differenceCount === 0) {
    const verdict = countVisible(drift) === 0 ? "none" : "no warning";
    const age = renderAge(comparedAtWallMs, nowWallMs);
    return [`Drift: ${verdict}, compared ${age}${rest}${rest && hint}`];
  }
  const since = renderWallTime(Math.min(...differences.map(({ sinceWallMs }) => sinceWallMs)));
  const [node, other] = new Set(remedies.flatMap(({ node }) => node || []));
  const behind = node === undefined || other !== undefined ? "" : `; ${node} is behind`;
  return [`Drift: ${counted(differenceCount, "difference")} since ${since}${behind}${rest}${hint}`];
}

/** All differences. A file is shown with its differing lines, where these are known. */
export function renderDriftReport(status: ClusterStatus, comparisons: Comparisons): string {
  const { drift, nodes, nowWallMs } = status;
  const names = nodes.map(({ name }) => name).join(" and ");
  if (drift.comparedAtWallMs === 0) {
    const away = nodes.filter(({ isOnline }) => !isOnline).map(({ name }) => name);
    const why = away.length === 0 ? "not compared yet" : `node ${away.join(", ")} is away`;
    return `Nothing is known about ${names}: ${why}`;
  }
  const age = `compared ${renderAge(drift.comparedAtWallMs, nowWallMs)}${renderCounts(drift)}`;
  const count = drift.differenceCount;
  const cut = count - drift.differences.length;
  const calm = countVisible(drift) === 0 ? "No differences between" : "No warning about";
  const verdict = count === 0 ? calm : `${counted(count, "difference")} between`;
  const paragraphs = [
    [`${verdict} ${names}, ${age}`, ...(count === 0 ? renderIgnored(drift) : [])],
    ...drift.differences.map((one) => renderDifference(one, comparisons)),
    cut > 0 ? [`${cut} more are not listed`] : [],
    count === 0 ? [] : renderIgnored(drift),
    renderRemarks("Listed without a warning:", drift.listed, drift.listedCount),
    renderRemarks("Not compared:", drift.uncompared, drift.uncomparedCount),
    ...(drift.remedies ?? []).map(renderRemedy),
  ];
  return paragraphs.flatMap((lines) => lines.join("\n") || []).join("\n\n");
}

/** The number of listed differences that clients may notice after a failover. */
function countVisible({ listed = [], listedCount = 0 }: DriftStatus): number {
  const invisible = listed.filter(({ reason }) => INVISIBLE.includes(reason));
  return invisible.reduce((left, { count }) => left - count, listedCount);
}

function renderCounts(drift: DriftStatus): string {
  const [visible, { uncomparedCount = 0 }] = [countVisible(drift), drift];
  const other = drift.differenceCount === 0 ? "" : "other ";
  return [
    visible === 0 ? "" : `; ${counted(visible, `${other}item differs`, `${other}items differ`)}`,
    uncomparedCount === 0 ? "" : `; ${counted(uncomparedCount, "item")} not compared`,
  ].join("");
}

function renderRemarks(
  title: string,
  remarks: readonly Remark<keyof typeof REASONS>[] = [],
  total = 0,
): readonly string[] {
  if (remarks.length === 0) return [];
  const cut = remarks.reduce((left, { count }) => left - count, total);
  const lines = remarks.map(
    ({ name, reason, count }) =>
      `  ${name}${count > 1 ? ` (${count} items)` : ""}: ${REASONS[reason] ?? reason}`,
  );
  return [title, ...lines, ...(cut > 0 ? [`  ${cut} more are not listed`] : [])];
}

function renderRemedy({ text, fix, choices }: DriftRemedy): readonly string[] {
  return [
    text,
    ...(fix === "" ? [] : [`  to fix: ${fix}`]),
    ...choices.map(({ node, command }) => `  to keep the files of ${node}: ${command}`),
  ];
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
