/** The table of `lbctl resource files`. */
import { renderBytes } from "../../agent/core/model/index.ts";
import { groupBy, visibleLine } from "../../base/index.ts";
import type { ListedItem, ListedSite } from "../local-agents/list-site.ts";
import { counted } from "./listing-parts.ts";

const NOT_COPIED: Readonly<Record<NonNullable<ListedItem["notCopied"]>, string>> = {
  "not-included": "no: not included",
  "too-large": "no: too large",
  excluded: "no: excluded",
  guessed: "no: guessed",
  host: "no: system file",
  unit: "no: systemd unit",
  writable: "no",
  shared: "no",
  runtime: "no",
};
const COMPARED: Readonly<Record<ListedItem["compared"], string>> = {
  yes: "yes",
  listed: "no warning",
  presence: "warns if missing",
  no: "no",
};

/** Most system files of one folder and ending that get a row each. */
const SYSTEM_ROWS_MAX = 2;

export function renderInventory({ resource, isRefused, items }: ListedSite, node: string): string {
  const titles = ["KIND", "COPIED", "COMPARED", "PATH"];
  const rows = [titles, ...toRows(withoutCovered(items))];
  const widths = titles
    .slice(0, -1)
    .map((_title, at) => rows.reduce((most, row) => Math.max(most, row[at]?.length ?? 0), 0));
  return [
    `Files of ${resource} on ${node}:`,
    ...rows.map((row) => row.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join("  ")),
    ...(isRefused ? ["The server refuses its configuration, so this list is incomplete."] : []),
  ].join("\n");
}

/** A folder's row stands for the files in it that are treated in the same way. */
function withoutCovered(items: readonly ListedItem[]): readonly ListedItem[] {
  const trees = new Map(items.filter(({ form }) => form === "tree").map((one) => [one.path, one]));
  const findTree = (path: string): ListedItem | undefined => {
    const folder = path.slice(0, Math.max(0, path.lastIndexOf("/")));
    return folder === "" ? undefined : (trees.get(folder) ?? findTree(folder));
  };
  return items.filter(({ path, form, isMissing, kind, notCopied, compared }) => {
    const tree = form === "tree" || isMissing ? undefined : findTree(path);
    return tree?.kind !== kind || tree.notCopied !== notCopied || tree.compared !== compared;
  });
}

/** System files that are treated in the same way, such as the modules of httpd, share a row. */
function toRows(items: readonly ListedItem[]): readonly (readonly string[])[] {
  const patternOf = ({ path }: ListedItem): string => path.replace(/[^/]*?(\.\w+)?$/, "*$1");
  const alike = groupBy(items, (one) => {
    const isOfSystem = one.notCopied === "host" && one.form === "file" && !one.isMissing;
    return isOfSystem ? `${one.kind} ${one.compared} ${patternOf(one)}` : one;
  });
  return [...alike.values()].flatMap((same) => {
    const [first] = same;
    if (first === undefined || same.length <= SYSTEM_ROWS_MAX) return same.map(toRow);
    return [toRow({ ...first, path: `${patternOf(first)} (${same.length} files in use)` })];
  });
}

function toRow(item: ListedItem): readonly string[] {
  const { kind, notCopied, compared, path } = item;
  const copied = notCopied === null ? "yes" : NOT_COPIED[notCopied];
  return [kind, copied, COMPARED[compared], `${visibleLine(path)}${renderEnding(item)}`];
}

function renderEnding({ path, form, isMissing, files, bytes, isPastLimit }: ListedItem): string {
  if (isMissing) return " (missing)";
  if (form === "link") return " (link)";
  if (form !== "tree" || path === "/") return "";
  if (isPastLimit) return "/ (past the limit on files and folders)";
  return files === 0 ? "/" : `/ (${counted(files, "file")}, ${renderBytes(Math.max(bytes, 1024))})`;
}
