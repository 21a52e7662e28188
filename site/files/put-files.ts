/** Makes the files of this host those of a revision. */

import * as fs from "node:fs";
import { dirname } from "node:path";
import {
  byPath,
  type FileEntry,
  type FileScope,
  findForbidden,
  isData,
  isExcluded,
  listChanges,
} from "../../agent/core/deployment/index.ts";
import { groupBy, listParents } from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import { databaseOf, isByProduct } from "../plan/by-products.ts";
import { digestAnew } from "./read-entry.ts";
import type { RevisionStore } from "./revision-store.ts";
import { locateIn, scanFiles } from "./scan-files.ts";
import { Stopped } from "./stopped.ts";
import {
  checkWriting,
  findOwners,
  isTemporary,
  type Replacing,
  replaceEntries,
} from "./write-entries.ts";

/** One change of this host's files. */
export interface Putting
  extends Pick<Replacing, "known" | "keptFolder" | "mayExpose" | "common" | "isUndo"> {
  readonly scope: FileScope;
  readonly files: readonly FileEntry[];
  /** Single files to remove. */
  readonly gone: readonly string[];
  /** The result of `scanForPutting`, if the caller has it. */
  readonly present?: readonly FileEntry[];
  /** True for a host's first files: it also gets the data that it lacks. */
  readonly isFirst?: boolean;
  /** Paths that stay as this host has them. */
  readonly written?: readonly string[];
  /** The files before and after the plan. Another state is a later edit: it stops, or stays. */
  readonly surveyed?: { readonly files: readonly FileEntry[]; readonly onEdit: "stop" | "leave" };
}

/** Throws unless this host could take the files; gives the numbers of an entry's owner. */
export function checkFiles(scope: FileScope, files: readonly FileEntry[]) {
  const forbidden = findForbidden(scope, files);
  if (forbidden !== undefined) throw new Stopped("notAllowed", forbidden);
  return findOwners(files);
}

/** Throws unless each file system has room for its part of these files, beside the old ones. */
export function checkSpace(store: RevisionStore, files: readonly FileEntry[]): void {
  const free = new Map<number, number>();
  for (const { path, content } of files) {
    let folder = dirname(path);
    while (!fs.existsSync(folder)) folder = dirname(folder);
    const [{ dev }, { bfree, bsize, blocks }] = [fs.statSync(folder), fs.statfsSync(folder)];
    const left =
      (free.get(dev) ?? bfree) - Math.ceil(fs.statSync(store.pathOf(content)).size / bsize);
    // A file system without a limit says that it has no blocks.
    if (left < 0 && blocks > 0) throw new Stopped("diskFull", folder);
    free.set(dev, left);
  }
}

/**
 * It may be repeated after a crash at any point. It removes nothing that a package owns. True when
 * copies were kept.
 */
export function putFiles(store: RevisionStore, putting: Putting): boolean {
  const { scope, gone } = putting;
  const files = putting.files.filter(({ path }) => !isExcluded(scope, path));
  checkFiles(scope, files);
  const found = putting.present ?? scanForPutting(putting);
  const [old, next] = [byPath(found), byPath(files)];
  const isSeed = (path: string): boolean =>
    putting.isFirst === true && !fs.existsSync(path) && !fs.existsSync(databaseOf(path));
  const spared = new Set(putting.written);
  const all = listChanges(found, files, gone).filter(({ path, how }) => {
    if (spared.has(path)) return false;
    return !isData(scope, path) || (how === "added" && isSeed(path));
  });
  const owned = findPackages(all.flatMap(({ path, how }) => (how === "removed" ? path : [])));
  const isEdited = openEditTest(putting, next);
  const edits = new Set(all.filter(({ path }) => isEdited(path, old.get(path))));
  if (edits.size > 0 && putting.surveyed?.onEdit === "stop") throw new Stopped("changed");
  const changes = all.filter((one) => owned[one.path] === undefined && !edits.has(one));
  const lost = changes.flatMap(({ path, how }) => (how === "access" ? [] : (old.get(path) ?? [])));
  const written = changes.flatMap(({ path }) => next.get(path) ?? []);
  const onLateEdit = putting.surveyed?.onEdit === "stop" ? "stop" : undefined;
  const locate = locateIn(scope);
  const replacing = { ...putting, files, written, lost, locate, onLateEdit } as const;
  return replaceEntries(store, replacing).isKept;
}

/** This host's files at all paths that the change may touch. */
export function scanForPutting(
  { scope, files, gone }: Pick<Putting, "scope" | "files" | "gone">,
  digest = digestAnew,
): readonly FileEntry[] {
  const singles = files.flatMap(({ path, isSingle }) =>
    isSingle && !isExcluded(scope, path) ? [path] : [],
  );
  return scanFiles(scope, [...singles, ...gone], { digest }).files;
}

/** Throws for all that would stop `putFiles` on a host that has `present`. Gives what it writes. */
export function checkPutting(
  { scope, files, ...more }: Pick<Putting, "scope" | "files" | "mayExpose" | "common">,
  present: readonly FileEntry[],
): readonly FileEntry[] {
  checkFiles(scope, files);
  const changed = new Set(listChanges(present, files).map(({ path }) => path));
  const written = files.filter(({ path }) => changed.has(path) && !isExcluded(scope, path));
  checkWriting({ files, written, locate: locateIn(scope), ...more });
  return written;
}

/** Returns a test for a path that somebody has written or removed since the survey. */
function openEditTest({ surveyed }: Putting, next: ReadonlyMap<string, FileEntry>) {
  const states = groupBy(surveyed?.files ?? [], ({ path }) => path);
  const isFolder = (path: string): boolean => (next.get(path)?.kind ?? "folder") === "folder";
  return (path: string, entry: FileEntry | undefined): boolean => {
    if (surveyed === undefined) return false;
    if (entry === undefined) {
      // A deployment never removes what the host has both before and after it.
      const [before, after] = states.get(path) ?? [];
      return after?.kind === "file" && before?.kind === "file" && !isByProduct(path);
    }
    const { kind, content, isSingle } = entry;
    // Among other programs' files, the survey has looked only for those that this host uses.
    if (isTemporary(path) || (isSingle && !states.has(path))) return false;
    if (isByProduct(path)) return false;
    if (states.get(path)?.some((one) => one.kind === kind && one.content === content)) return false;
    // An undo has to end, so what is in its way goes, with a copy.
    const fits = !next.has(path) || isFolder(path) === (kind === "folder");
    return surveyed.onEdit === "stop" || (fits && listParents(path).every(isFolder));
  };
}
