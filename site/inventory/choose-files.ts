/** Chooses the items of the inventory, outside of a server's folder, that the other host gets. */

import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { extname, join, resolve } from "node:path";
import { VALUE_LENGTH_MAX } from "../../agent/core/configuration/index.ts";
import { groupBy, isLiteralWord, isWithin, NOT_OF_A_SERVER } from "../../base/index.ts";
import { findEdited, findPackages } from "../../linux/find-packages.ts";
import { listFolder, readLink, readText, statOf } from "../../linux/host-checks/index.ts";
import { expandGlob } from "../../resource-agents/server-process/expand-glob.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { openWriteTest, STOCK_ROOT } from "../../resource-agents/server-process/written-folders.ts";
import { WELCOME_PAGES } from "../files/stock-files.ts";
import { COPIED_MAX, type InventoryItem, type SiteSource, takeInventory } from "./index.ts";

/** Files of the host rather than of the balancer. */
const OF_THE_HOST = /^\/(?:etc\/(?:systemd|default|sysconfig)|run|var\/run|dev|proc|tmp)\//;
/** Files in the folders of packages that are looked up one by one. */
const PACKAGED_MAX = 2000;

/** The value of `deploy_include`. `given`: the operator's paths; null: nothing is included. */
export function chooseIncluded(
  source: SiteSource,
  given: readonly string[] | null,
): readonly string[] {
  if (given === null) return [];
  const typed = markWritable(source, given);
  const own = listOwnFiles(source).filter(isIncludable);
  const large = listTooLarge({ ...source, included: typed }, own);
  const fitting = own.filter((path) => !large.includes(path));
  const chosen = fitting.filter(
    (path) =>
      !given.some((top) => isWithin(path, top)) &&
      !fitting.some((top) => path.startsWith(`${top}/`)),
  );
  const needed = typed.filter(
    (word) => word.endsWith("/") || !chosen.some((top) => isWithin(word, top)),
  );
  const words = [...new Set(needed)];
  const fits = (more: readonly string[]) =>
    [...words, ...more].join(" ").length <= VALUE_LENGTH_MAX;
  for (const word of fits(chosen) ? chosen : toPatterns(chosen, large))
    if (fits([word])) words.push(word);
  return words.sort();
}

/** The words of `deploy_include` for paths that the operator has named. */
export function markWritable(source: SiteSource, given: readonly string[]): readonly string[] {
  // The slash tells a deployment that the operator has chosen this folder of data.
  const isWritable = openWriteTest(source.configs);
  // What a unit can write to outside of its roots is data, and needs no slash to be copied.
  const roots = pathsOf(source.paths ?? [], "root");
  const hasPages = (path: string): boolean =>
    source.writer === undefined || roots.some((one) => isWithin(path, one) || isWithin(one, path));
  return given.map((path) => (isWritable(path) && hasPages(path) ? `${path}/` : path));
}

/** False for a path that `deploy_include` cannot name, and for a folder that others use too. */
export function isIncludable(path: string): boolean {
  return isLiteralWord(path) && !NOT_OF_A_SERVER.test(path);
}

/** Those of the paths that would be too large if all were included. */
export function listTooLarge(source: SiteSource, paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return [];
  const { items } = takeInventory({ ...source, included: [...source.included, ...paths] });
  const large = items.filter(
    ({ notCopied, bytes }) =>
      notCopied === "too-large" || (notCopied === null && bytes > COPIED_MAX.bytes),
  );
  return paths.filter((path) => large.some(({ names }) => names.includes(path)));
}

/** The largest item, if its size would stop every deployment. Large content is only left out. */
export function listOverLimit(items: readonly InventoryItem[]): readonly string[] {
  const fixed = items.filter(({ notCopied, kind }) => notCopied === null && kind !== "content");
  const sum = (unit: "files" | "bytes") => fixed.reduce((all, one) => all + one[unit], 0);
  const shareOf = ({ files, bytes }: Pick<InventoryItem, "files" | "bytes">): number =>
    Math.max(files / COPIED_MAX.files, bytes / COPIED_MAX.bytes);
  const isOver = shareOf({ files: sum("files"), bytes: sum("bytes") }) > 1;
  const largest = fixed.toSorted((a, b) => shareOf(b) - shareOf(a)).slice(0, isOver ? 1 : 0);
  return largest.map(({ path }) => path);
}

/** That limit, in words. */
export function describeLimit(): string {
  return `a deployment takes up to ${COPIED_MAX.files} files and ${COPIED_MAX.bytes / 1e6} MB`;
}

/** The used paths that neither a deployment nor a package brings: first those that it reads. */
export function listOwnFiles(
  source: SiteSource,
  isWanted: (path: string) => boolean = () => true,
): readonly string[] {
  const { items, scope, ofReleases } = takeInventory(source);
  const configured = new Set(source.paths?.map(({ path }) => path));
  const isLeft = (path: string): boolean =>
    !OF_THE_HOST.test(`${path}/`) &&
    ![...scope.trees, ...scope.shared].some((top) => isWithin(path, top));
  const present = items.filter(({ isMissing }) => !isMissing);
  const read = present
    .filter(({ kind, notCopied }) => kind !== "content" && notCopied === "not-included")
    .flatMap(({ path, form, names }) => (form === "link" ? names : [...names, path]));
  // A root goes by its configured name, because its link may lead to another release tomorrow.
  const roots = present
    .filter(
      ({ role, form, notCopied }) =>
        role === "root" &&
        form !== "link" &&
        (notCopied === "not-included" || notCopied === "writable"),
    )
    .flatMap(({ path, names }) =>
      names
        .filter((name) => configured.has(name) && !source.included.includes(resolve(name)))
        .map((name) => (isLeft(name) && !isWithin(name, "/usr/share") ? resolve(name) : path)),
    );
  const all = [...read, ...roots, ...ofReleases].filter(
    (path) => path !== STOCK_ROOT && isLeft(path) && isWanted(path),
  );
  const stock = roots.includes(STOCK_ROOT) ? listOwnOfStockRoot(source) : [];
  return [...new Set([...withoutPackaged(all), ...stock])].filter(isLeft);
}

/** Replaces paths that differ in one name by a pattern, unless that matches anything unrelated. */
function toPatterns(paths: readonly string[], harmless: readonly string[]): readonly string[] {
  const allowed = new Set([...paths, ...harmless]);
  const variants = paths.flatMap((path) =>
    path
      .split("/")
      .flatMap((name, at, names) =>
        ["*", "*.*", `*${extname(name)}`, `${name.slice(0, 1)}*`].flatMap((star) =>
          at < 2 ? [] : names.with(at, star).join("/"),
        ),
      ),
  );
  const common = [...groupBy(variants, (one) => one)].sort(([, a], [, b]) => b.length - a.length);
  const patterns = new Map<string, string>();
  for (const [pattern] of common.filter(([, all]) => all.length > 2)) {
    const matches = expandGlob(pattern).paths;
    if (matches.length < 2 || !matches.every((path) => allowed.has(path))) continue;
    for (const path of matches) if (!patterns.has(path)) patterns.set(path, pattern);
  }
  return [...new Set(paths.map((path) => patterns.get(path) ?? path))];
}

/** The whole folder, if it has a site, so that the other host loses its welcome page. */
function listOwnOfStockRoot(source: SiteSource): readonly string[] {
  const entries = listFolder(STOCK_ROOT).map((name) => join(STOCK_ROOT, name));
  const having = (texts: readonly string[]) =>
    entries.filter((path) => /\/index\.[^/]*$/.test(path) && texts.includes(readText(path).trim()));
  // A start page with nothing but the host's name is there to show which host serves.
  const marks = having([hostname()]);
  const left = [...marks, ...having(WELCOME_PAGES.map((path) => readText(path).trim()))];
  const own = entries.filter((path) => !left.includes(path) && existsSync(path));
  const isWhole = marks.length === 0 && listTooLarge(source, [STOCK_ROOT]).length === 0;
  return own.length > 0 && isWhole ? [STOCK_ROOT] : own;
}

/** Replaces each folder of a package by the files that were added to it, or edited. */
export function withoutPackaged(paths: readonly string[], room = PACKAGED_MAX): readonly string[] {
  if (paths.length === 0) return [];
  const owners = findPackages(paths);
  const packaged = paths.filter((path) => owners[path] !== undefined);
  const files = packaged.filter((path) => statOf(path)?.isFile());
  const edited = findEdited([...new Set(files.flatMap((path) => owners[path] ?? []))]);
  const folders = packaged.filter((path) => readLink(path) === null && statOf(path)?.isDirectory());
  const inner = folders.flatMap((folder) => listFolder(folder).map((name) => join(folder, name)));
  return [
    ...paths.filter((path) => owners[path] === undefined || edited.includes(path)),
    ...(inner.length > room
      ? folders
      : withoutPackaged(inner.filter(existsSync), room - inner.length)),
  ];
}
