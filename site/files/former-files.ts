/**
 * Copies of files from before a step of `init` or `join`, and the way back to them. Shared storage
 * is left out: other hosts use it too, and it may hang.
 */

import { lstatSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { byPath, type FileEntry, REVISIONS_FOLDER } from "../../agent/core/deployment/index.ts";
import { compareText, findInnermost, isWithin, listParents } from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import { readCommonState } from "../drift/baseline.ts";
import { openConfigurationTest } from "../inventory/configuration.ts";
import { COPIED_MAX, takeInventory } from "../inventory/inventory.ts";
import { listSharedMounts } from "../inventory/shared-mounts.ts";
import { listOutermost } from "../plan/content-layout.ts";
import { flush } from "./flush.ts";
import { kindOf, readEntry, readLabels, runForAll } from "./read-entry.ts";
import { lstatOf, openLocator, placeOfName, unlessChanged } from "./real-paths.ts";
import { RevisionStore } from "./revision-store.ts";
import { listStockFiles } from "./stock-files.ts";
import { walk } from "./walk.ts";
import { replaceEntries } from "./write-entries.ts";

/**
 * Kind, content, mode and owner by path. Records have its digest, so its form and order are fixed.
 */
export type Listing = Readonly<Record<string, string>>;

/** The files and folders of a step, with their listing and the folder of their copies. */
export interface Former {
  readonly tops: readonly string[];
  readonly listing: Listing;
  readonly folder: string;
  /** Files that stay as they are, with their folders. */
  readonly spared?: readonly string[];
}

/** The real places of these names. None lies in another, or is reached through a link. */
export function findTops(names: readonly string[]): readonly string[] {
  return listOutermost(names.flatMap((name) => unlessChanged(() => placeOfName(name)) ?? []));
}

/** True if a file or folder has more than a deployment copies, such as a root with its uploads. */
export function isTooLargeToCopy(top: string, mounts = listSharedMounts()): boolean {
  const place = unlessChanged(() => placeOfName(top));
  if (place === null) return false;
  let room = COPIED_MAX.bytes;
  walk(place, {
    entriesMax: COPIED_MAX.files,
    visit: (path, held) => {
      const stat = isShared(path, mounts) ? null : lstatOf(held);
      room -= stat?.isFile() ? stat.size : 0;
      return room < 0 ? "stop" : stat?.isDirectory() ? "enter" : "pass";
    },
    onUnread: () => {
      room = -1;
      return "stop";
    },
  });
  return room < 0;
}

/** Lists these files and folders, and all below them. */
export function listFiles(tops: readonly string[], mounts = listSharedMounts()): Listing {
  const lines = tops.flatMap((top) => {
    const found: (readonly [string, string])[] = [];
    const place = unlessChanged(() => placeOfName(top));
    const visit = (path: string, held: string) => {
      const stat = isShared(place + path.slice(top.length), mounts) ? null : lstatOf(held);
      const entry = stat && unlessChanged(() => readEntry(held, stat, () => ""));
      if (stat === null || entry === null) return "pass";
      const { kind, content } = entry;
      const access = kind === "link" ? [] : [stat.mode, stat.uid, stat.gid];
      found.push([path, [kind, ...access, ...(kind === "folder" ? [] : [content])].join(" ")]);
      return kind === "folder" ? "enter" : "pass";
    };
    if (place !== null) walk(top, { place, visit });
    // Each folder is followed by all that is in it.
    return found.sort(([a], [b]) => compareText(a.replaceAll("/", "\0"), b.replaceAll("/", "\0")));
  });
  return Object.fromEntries(lines);
}

/** The paths at which two listings differ, each folder before its files. */
export function listChanged(one: Listing, other: Listing): readonly string[] {
  return Object.keys({ ...one, ...other })
    .filter((path) => one[path] !== other[path])
    .sort(compareText);
}

/** Copies files below a folder that only root may enter, with their owners, times and labels. */
export function copyFormer(folder: string, tops: readonly string[], mounts = listSharedMounts()) {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const present = tops.flatMap((top) => listLocalParts(top, mounts));
  // Some releases of cp fail with `--parents` and a full path.
  const { failure } = runForAll(
    ["cp", "-a", "--parents", "-t", folder],
    present.map((path) => path.slice(1)),
  );
  if (failure !== "") {
    // An incomplete copy is of no use, and may be what fills the disk.
    rmSync(folder, { recursive: true, force: true });
    throw new Error(failure.split("\n", 1).join());
  }
  const copies: string[] = [];
  walk(folder, {
    place: placeOfName(folder),
    visit: (path, held) => {
      const kind = kindOf(lstatOf(held));
      if (kind === "file" || kind === "folder") copies.push(path);
      return kind === "folder" ? "enter" : "pass";
    },
  });
  flush(copies);
}

/** The top itself or, if shared storage is mounted in it, the largest parts that have none. */
function listLocalParts(top: string, mounts: readonly string[]): readonly string[] {
  const place = unlessChanged(() => placeOfName(top));
  const parts: string[] = [];
  const visit = (path: string, held: string) => {
    const real = place + path.slice(top.length);
    if (isShared(real, mounts) || lstatOf(held) === null) return "pass";
    if (mounts.some((mount) => isWithin(mount, real))) return "enter";
    parts.push(path);
    return "pass";
  };
  if (place !== null) walk(top, { place, visit });
  return parts;
}

function isShared(place: string, mounts: readonly string[]): boolean {
  return mounts.some((mount) => isWithin(place, mount));
}

/** The paths that go back. `left`: files that were being written when they were copied. */
function planFormer({ tops, listing, folder, spared = [] }: Former, mounts: readonly string[]) {
  const outer = new Map(listOutermost(tops).map((top) => [top, top]));
  const locate = openLocator((path) => findInnermost(outer, path), placeOfName);
  const now = listFiles(tops, mounts);
  const staying = new Set(spared.flatMap((path) => [...listParents(path), path]));
  // Nothing is restored behind a link that must not be followed.
  const due = listChanged(listing, now).filter((path) => {
    const place = unlessChanged(() => locate(path));
    return !staying.has(path) && place !== null && !isShared(place, mounts);
  });
  const left = due.filter((path) => toEntry(path, listing).some((one) => !hasCopy(folder, one)));
  return { locate, now, left, changed: due.filter((path) => !left.includes(path)) };
}

/** What `restoreFormer` would change. */
export function listFormerChanges(former: Former) {
  const { now, changed } = planFormer(former, listSharedMounts());
  return changed.map((path) => {
    const [from = null, to = null] = [now, former.listing].map((one) => toEntry(path, one)[0]);
    return { path, from, to };
  });
}

/**
 * Makes the files as they were. It can be repeated. What it replaces is kept in `keptFolder`, if
 * there is one. `left`: files that stay, because they were being written when they were copied.
 */
export function restoreFormer(
  former: Former,
  keptFolder: string | null,
  mounts = listSharedMounts(),
): { readonly isKept: boolean; readonly left: readonly string[] } {
  const { listing, folder } = former;
  const { locate, now, left, changed } = planFormer(former, mounts);
  const labels = readLabels(changed.map((path) => folder + path));
  const written = changed
    .flatMap((path) => toEntry(path, listing))
    .map((one) => {
      // The listing lacks the owners of links.
      const link = one.kind === "link" && lstatSync(folder + one.path);
      const owner = link ? `${link.uid}:${link.gid}` : one.owner;
      return { ...one, owner, label: labels.get(folder + one.path) ?? "" };
    });
  const next = byPath(written);
  const lost = changed
    .flatMap((path) => toEntry(path, now))
    .filter(({ path, kind }) => kind !== "folder" || next.get(path)?.kind !== "folder");
  const { isKept } = replaceEntries(
    { placeOf: ({ path }) => folder + path, has: () => false, hasAttributes: true },
    { files: written, written, lost, locate, mayExpose: true, known: [], keptFolder },
  );
  return { isKept, left };
}

/**
 * The files in these places that may be an application's data: those outside the configuration, and
 * known data. A copy of the other host's file is not among them, unless an older one would
 * come back.
 */
export function listOwnData(stateFolder: string, { tops, listing }: Former): readonly string[] {
  const store = new RevisionStore(join(stateFolder, REVISIONS_FOLDER));
  const resources = store.listResources();
  const sites = resources.flatMap((resource) => store.readList(resource).site ?? []);
  const tests = [{ configs: [], paths: [] }, ...sites].map((site) => openConfigurationTest(site));
  const items = sites.flatMap((site) => takeInventory(site).items);
  const data = new Map(items.flatMap(({ path, data }) => (data ? [[path, true] as const] : [])));
  const states = resources.map((resource) => readCommonState(stateFolder, resource).common);
  const now = listFiles(tops);
  const outside = listChanged(listing, now)
    .flatMap((path) => toEntry(path, now))
    .filter(({ kind }) => kind !== "folder")
    .filter(({ path }) => findInnermost(data, path) || !tests.some((test) => test(path)));
  const replaced = outside.flatMap(({ path }) => toEntry(path, listing));
  const packaged = findPackages(replaced.map(({ path }) => path));
  const stock = new Set([...listStockFiles(replaced), ...Object.keys(packaged)]);
  const isCopy = ({ path, content }: FileEntry): boolean =>
    states.some((all) => all.get(path)?.content === content);
  const hadOwnFile = ({ path }: FileEntry): boolean =>
    toEntry(path, listing)[0]?.kind === "file" && !stock.has(path);
  return outside.flatMap((one) => (isCopy(one) && !hadOwnFile(one) ? [] : one.path));
}

function hasCopy(folder: string, { path, kind, content }: FileEntry): boolean {
  if (kind === "folder") return true;
  const stat = lstatOf(folder + path);
  if (stat === null || kindOf(stat) !== kind) return false;
  return readEntry(folder + path, stat, () => "").content === content;
}

function toEntry(path: string, listing: Listing): readonly FileEntry[] {
  const line = listing[path];
  if (line === undefined) return [];
  const [kind, mode, uid, gid, content = ""] = line.split(" ");
  if (kind === "file" || kind === "folder")
    return [
      { path, kind, content, mode: Number(mode) & 0o7777, owner: `${uid}:${gid}`, label: "" },
    ];
  return [
    { path, kind: "link", content: line.slice("link ".length), mode: 0, owner: "", label: "" },
  ];
}
