/** Reads and changes the content of this host. Other programs may publish at the same moment. */

import * as fs from "node:fs";
import { dirname } from "node:path";
import {
  byPath,
  type FileEntry,
  isExcluded,
  sortEntries,
} from "../../agent/core/deployment/index.ts";
import { findInnermost, isWithin, NOT_OF_A_SERVER } from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import { openOwnerNames } from "../../linux/host-checks/index.ts";
import { COPIED_MAX, ENTRIES_MAX, SEED_MAX } from "../inventory/index.ts";
import { databaseOf, listJournals } from "../plan/by-products.ts";
import type { ContentChange } from "../plan/content-changes.ts";
import { type ContentLayout, type ContentScan, isUnnameable } from "../plan/content-layout.ts";
import { isSameEntry } from "../plan/three-way.ts";
import { isDatabase, readAtRest } from "./databases.ts";
import { AccessReader } from "./parent-folders.ts";
import {
  type Digester,
  digestAnew,
  digestFile,
  kindOf,
  readHeld,
  readLabels,
  withPlainFile,
} from "./read-entry.ts";
import {
  inFolder,
  inFolders,
  isRealFolder,
  lstatOf,
  openLocator,
  placeOf,
  placeOfName,
  unlessChanged,
} from "./real-paths.ts";
import type { RevisionStore } from "./revision-store.ts";
import { Stopped } from "./stopped.ts";
import { type Unread, walk } from "./walk.ts";
import {
  isTemporary,
  type Replacing,
  removeSetAside,
  removeTemporary,
  replaceEntries,
} from "./write-entries.ts";

type Size = typeof SEED_MAX;
/** A change that was not made, and the reason. */
export interface LeftChange {
  readonly path: string;
  readonly why: "changed" | "filled" | "packaged";
}

type Places = Pick<ContentLayout, "tops" | "followed">;

/** Lists the content. `closed`: the cluster's own folders. */
export function scanContent(
  layout: ContentLayout,
  limits: { readonly excluded: readonly string[]; readonly closed: readonly string[] },
  digest = digestAnew,
): ContentScan {
  const locate = locateContent(layout);
  const left = new Map(layout.left.map(({ path, why }) => [path, why]));
  const included = new Set(layout.left.flatMap(({ path, isData }) => (isData ? path : [])));
  const [unlisted, large, unsafe]: [string[], string[], string[]] = [[], [], []];
  const list = (top: string, room: Size, isData: boolean): readonly string[] => {
    const [found, size]: [string[], Size] = [[], { files: 0, bytes: 0 }];
    let isLarge = false;
    const visit = (path: string, held: string) => {
      const why = left.get(path);
      // A network file system may hang, so it is not looked at.
      const stat = why === "other" ? null : lstatOf(held);
      const isLost = stat === null && isUnnameable(path);
      if (isLost && !isData && !isExcluded(limits, path)) unsafe.push(path);
      if ((stat === null && why !== "other" && !isLost) || isTemporary(path)) return "pass";
      // Only one host may let its server write to the outer of two nested places.
      const isOwn = isData && (path === top || (why === "writable" && !included.has(path)));
      const isLeft = why !== undefined && !isOwn;
      if (stat === null || isLeft || kindOf(stat) === null || isExcluded(limits, path)) {
        unlisted.push(path);
        return "pass";
      }
      found.push(path);
      size.files += stat.isDirectory() ? 0 : 1;
      size.bytes += stat.isFile() ? stat.size : 0;
      isLarge = size.files > room.files || size.bytes > room.bytes;
      return isLarge ? "stop" : stat.isDirectory() ? "enter" : "pass";
    };
    const onUnread = (folder: string, why: Unread) => {
      // Whoever can upload must not be able to hold up deployments, such as with a very long path.
      if (why === "unreadable" && !isData) throw new Stopped("failed", `${folder} cannot be read`);
      isLarge = true;
      return "stop" as const;
    };
    const entriesMax = isData ? ENTRIES_MAX.writable : ENTRIES_MAX.site;
    walk(top, { place: locate(top), entriesMax, isData, visit, onUnread });
    if (isLarge) {
      large.push(top);
      unlisted.push(top);
      return isData && lstatOf(locate(top))?.isDirectory() ? [top] : [];
    }
    if (isData)
      Object.assign(room, { files: room.files - size.files, bytes: room.bytes - size.bytes });
    return found;
  };
  const files = layout.tops.flatMap((top) => {
    const place = unlessChanged(() => locate(top));
    if (place !== null && !isClosed(place, limits.closed)) return list(top, COPIED_MAX, false);
    unsafe.push(top);
    return [];
  });
  const rooms = { uploads: { ...SEED_MAX }, data: { ...COPIED_MAX } };
  const data = unlisted
    .filter((path) => left.get(path) === "writable")
    .flatMap((path) => list(path, included.has(path) ? rooms.data : rooms.uploads, true));
  const databases = data.filter((path) =>
    unlessChanged(() => isDatabase(locate(path), lstatOf(locate(path)))),
  );
  return {
    files: readEntries(layout, files, digest),
    data: readEntries(layout, data),
    ...(databases.length > 0 && { databases }),
    unlisted,
    large,
    unsafe,
  };
}

/** Throws for a change outside of the layout, or in a folder of the cluster. */
export function checkContent(
  layout: Places,
  changes: readonly ContentChange[],
  closed: readonly string[],
) {
  const tops = new Map(layout.tops.map((top) => [top, top]));
  for (const { path, to } of changes) {
    const top = findInnermost(tops, path);
    const isPlain = !/\/\.{0,2}(?:\/|$)|\0/.test(path) && (to?.path ?? path) === path;
    if (top === undefined || !isPlain || isClosed(top, closed))
      throw new Stopped("notAllowed", path);
  }
}

/** Stores the files that are still as listed. Gives the paths of the others. */
export function storeContent(store: RevisionStore, layout: Places, entries: readonly FileEntry[]) {
  const locate = locateContent(layout);
  const changed = entries
    .filter(({ kind }) => kind === "file")
    .filter(
      ({ path, content }) => unlessChanged(() => store.addFile(path, content, locate)) === null,
    );
  store.settle();
  return changed.map(({ path }) => path);
}

/** When each listed version was written. It is 0 for a file that has been written again since. */
export function readWritingTimes(layout: Places, entries: readonly FileEntry[]): readonly number[] {
  const locate = locateContent(layout);
  const readTime = (held: string, { kind, content }: FileEntry) => {
    const writtenAtMs = lstatOf(held)?.mtimeMs;
    return kind !== "file" || digestFile(held) === content ? writtenAtMs : 0;
  };
  return inFolders(entries, ({ path }) => locate(path), readTime).map((time) => time ?? 0);
}

/**
 * Passes each file as it is now to `pack`, which gives its digest. Drops those that have gone. Each
 * of `databases` is read together with its journals, and dropped if they are never still.
 */
export function readContent(
  layout: Places,
  entries: readonly FileEntry[],
  pack: (bytes: Buffer) => string,
  databases: readonly string[] = [],
) {
  const locate = locateContent(layout);
  const readHeld = (held: string) => withPlainFile(held, (file) => fs.readFileSync(file));
  const read = (path: string) => unlessChanged(() => inFolder(locate(path), readHeld));
  const all = entries.flatMap((one): readonly FileEntry[] => {
    if (one.kind !== "file") return [one];
    const isOfDatabase = databases.includes(databaseOf(one.path));
    if (isOfDatabase && !databases.includes(one.path)) return [];
    // SQLite rebuilds its shared memory from the other files.
    const journals = isOfDatabase ? listJournals(one.path) : [];
    const paths = [one.path, ...journals.filter((path) => !path.endsWith("-shm"))];
    const contents = isOfDatabase ? readAtRest(paths, read) : paths.map(read);
    return paths.flatMap((path, at) => {
      const bytes = contents?.[at];
      return bytes ? { ...one, path, content: pack(bytes) } : [];
    });
  });
  return sortEntries(all);
}

/**
 * Makes the changes, except where a path is no longer as they expect: somebody has published
 * meanwhile. A package's file is removed only if it is `known`, so that both hosts had it. It may
 * be repeated, and reversed, after a crash.
 */
export function putContent(
  store: RevisionStore,
  layout: Places,
  changes: readonly ContentChange[],
  keeping: Pick<
    Replacing,
    "known" | "keptFolder" | "mayExpose" | "onLateEdit" | "common" | "isUndo"
  > & {
    /** Folders of the source host above the changes. */
    readonly folders?: readonly FileEntry[];
  },
): { readonly isKept: boolean; readonly left: readonly LeftChange[] } {
  const locate = locateContent(layout);
  const present = byPath(
    readEntries(
      layout,
      changes.map(({ path }) => path),
    ),
  );
  const known = byPath(keeping.known);
  const owned = findPackages(
    changes.flatMap(({ path, from, to }) => (to || isSameEntry(known.get(path), from) ? [] : path)),
  );
  const created = new Set<string>();
  const places = new Set(changes.map(({ path }) => locate(path)));
  const real = new Set([...new Set([...places].map(dirname))].filter(isRealFolder));
  const hasFolder = (path: string): boolean =>
    layout.tops.includes(path) || created.has(dirname(path)) || real.has(dirname(locate(path)));
  const due = changes.filter(({ path, from, to }) => {
    if (!hasFolder(path)) return false;
    unlessChanged(() => removeTemporary(locate(path)));
    if (from !== null && to !== null && (from.kind === "folder") !== (to.kind === "folder"))
      unlessChanged(() => removeSetAside(locate(path), places));
    // A folder is replaced in two steps, and a crash may come between them.
    const isHalfDone = !present.has(path) && from !== null && to !== null && from.kind !== to.kind;
    const isDue = (isHalfDone || isSameEntry(present.get(path), from)) && !(path in owned);
    if (isDue && to?.kind === "folder") created.add(path);
    return isDue;
  });
  // Through a link that is followed, two paths may name one file.
  const once = [...new Map(due.map((one) => [locate(one.path), one])).values()];
  const written = once.flatMap(({ to }) => to ?? []);
  const lost = once.flatMap(({ path, from, to }) =>
    from?.kind === to?.kind && from?.content === to?.content ? [] : (present.get(path) ?? []),
  );
  const files = [...(keeping.folders ?? []), ...written];
  const { isKept, outcomes } = replaceEntries(store, {
    ...keeping,
    files,
    written,
    lost,
    locate,
    isServed: true,
  });
  const atPlace = new Map(once.map(({ path }) => [locate(path), outcomes.get(path)]));
  const left = changes.flatMap(({ path, from, to }): readonly LeftChange[] => {
    const outcome = atPlace.get(locate(path));
    if (outcome === "changed" || outcome === "filled") return [{ path, why: outcome }];
    if (outcome !== undefined || isSameEntry(present.get(path), to)) return [];
    if (!(path in owned)) return [{ path, why: "changed" }];
    return [{ path, why: from?.kind === "folder" ? "filled" : "packaged" }];
  });
  return { isKept, left };
}

/** The links above a top are followed, and the top itself only if the layout says so. */
export function locateContent({ tops, followed }: Places): (path: string) => string {
  const all = new Map(tops.map((top) => [top, top]));
  return openLocator(
    (path) => findInnermost(all, path),
    (top) => (followed.includes(top) ? placeOf(top) : placeOfName(top)),
  );
}

function readEntries(
  layout: Places,
  paths: readonly string[],
  digest: Digester = digestAnew,
): readonly FileEntry[] {
  const [locate, nameOf, tops] = [locateContent(layout), openOwnerNames(), new Set(layout.tops)];
  const access = new AccessReader(nameOf);
  const read = (held: string, path: string): FileEntry | null => {
    const entry = readHeld(held, nameOf, () => digest(held, locate(path)));
    if (entry === null) return null;
    if (!tops.has(path)) return { path, ...entry };
    const parents = entry.kind === "link" ? access.describeParents(path) : access.describeWay(path);
    return { path, ...entry, parents };
  };
  const entries = access.withAcls(
    inFolders(paths, locate, read).filter((one) => one !== null),
    locate,
  );
  const labels = readLabels(entries.map(({ path }) => locate(path)));
  return sortEntries(entries.map((one) => ({ ...one, label: labels.get(locate(one.path)) ?? "" })));
}

function isClosed(top: string, closed: readonly string[]): boolean {
  const isOfSystem = NOT_OF_A_SERVER.test(top) && lstatOf(top)?.isDirectory() === true;
  return isOfSystem || closed.some((one) => isWithin(one, top) || isWithin(top, one));
}
