/** Copies of files from before a step of `init` or `join`, and the way back to them. */

import { lstatSync, mkdirSync } from "node:fs";
import { byPath, type FileEntry } from "../../agent/core/deployment/index.ts";
import { compareText, findInnermost } from "../../base/index.ts";
import { listOutermost } from "../plan/content-layout.ts";
import { kindOf, readEntry, readLabels, runForAll } from "./read-entry.ts";
import { lstatOf, openLocator, placeOfName, unlessChanged } from "./real-paths.ts";
import { flush } from "./revision-store.ts";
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
}

/** Lists these files and folders, and all below them. */
export function listFiles(tops: readonly string[]): Listing {
  const lines = tops.flatMap((top) => {
    const found: (readonly [string, string])[] = [];
    const place = unlessChanged(() => placeOfName(top));
    const visit = (path: string, held: string) => {
      const stat = lstatOf(held);
      if (stat === null || kindOf(stat) === null) return "pass";
      const { kind, content } = readEntry(held, stat, () => "");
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
export function copyFormer(folder: string, tops: readonly string[]): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const present = tops.filter((top) => unlessChanged(() => lstatSync(placeOfName(top))));
  // Some releases of cp fail with `--parents` and a full path.
  const words = ["env", "--chdir=/", "cp", "-a", "--parents", "-t", folder];
  const { failure } = runForAll(
    words,
    present.map((path) => path.slice(1)),
  );
  if (failure !== "") throw new Error(failure);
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

/**
 * Makes the files as they were. It can be repeated. What it replaces is kept in `keptFolder`, if
 * there is one. True when copies were kept.
 */
export function restoreFormer({ tops, listing, folder }: Former, keptFolder: string | null) {
  const outer = new Map(listOutermost(tops).map((top) => [top, top]));
  const locate = openLocator((path) => findInnermost(outer, path), placeOfName);
  const now = listFiles(tops);
  // Nothing is restored behind a link that must not be followed.
  const changed = listChanged(listing, now).filter((path) => unlessChanged(() => locate(path)));
  const labels = readLabels(changed.map((path) => folder + path));
  const written = changed
    .flatMap((path) => toEntry(path, listing))
    .map((one) => {
      // The listing lacks the owners of links.
      const { uid, gid } = lstatSync(folder + one.path);
      return { ...one, owner: `${uid}:${gid}`, label: labels.get(folder + one.path) ?? "" };
    });
  const next = byPath(written);
  const lost = changed
    .flatMap((path) => toEntry(path, now))
    .filter(({ path, kind }) => kind !== "folder" || next.get(path)?.kind !== "folder");
  return replaceEntries(
    { placeOf: ({ path }) => folder + path, has: () => false, hasAttributes: true },
    {
      ...{ files: written, written, lost, locate, mayExpose: true },
      ...{ known: keptFolder === null ? lost : [], keptFolder: keptFolder ?? "" },
    },
  );
}

function toEntry(path: string, listing: Listing): readonly FileEntry[] {
  const line = listing[path];
  if (line === undefined) return [];
  const [kind, mode, _uid, _gid, content = ""] = line.split(" ");
  if (kind === "file" || kind === "folder")
    return [{ path, kind, content, mode: Number(mode) & 0o7777, owner: "", label: "" }];
  return [
    { path, kind: "link", content: line.slice("link ".length), mode: 0, owner: "", label: "" },
  ];
}
