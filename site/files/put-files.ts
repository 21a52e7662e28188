/** Makes the files of this host those of a revision. */

import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import {
  byPath,
  type FileEntry,
  type FileScope,
  findForbidden,
  isData,
  isExcluded,
  listChanges,
} from "../../agent/core/deployment/index.ts";
import { codeOf, groupBy } from "../../base/index.ts";
import { findPackages } from "../../resource-agents/find-packages.ts";
import { readAccounts } from "../../resource-agents/host-checks/index.ts";
import { listAbove } from "../plan/content-layout.ts";
import { listMissingParents } from "./parent-folders.ts";
import {
  digestFile,
  flush,
  followOwnLinks,
  ITSELF,
  inFolder,
  listContents,
  locateIn,
  type RevisionStore,
  withOpen,
} from "./revision-store.ts";
import { hasLabels, runForAll, scanFiles } from "./scan-files.ts";
import { Stopped } from "./stopped.ts";

/** With its dot, no pattern of a server includes such a file. */
export const TEMPORARY = ".lb-deploy-";

/** One change of this host's files. */
export interface Putting {
  readonly scope: FileScope;
  readonly files: readonly FileEntry[];
  /** Single files to remove. */
  readonly gone: readonly string[];
  /** Files that need no copy when they are replaced, and the folder for the copies of others. */
  readonly known: readonly FileEntry[];
  readonly keptFolder: string;
  /** True for a host's first files: it also gets the data that it lacks. */
  readonly isFirst?: boolean;
}

/** Throws unless this host could take the files; gives the numbers of an entry's owner. */
export function checkFiles(scope: FileScope, files: readonly FileEntry[]) {
  const forbidden = findForbidden(scope, files);
  if (forbidden !== undefined) throw new Stopped("notAllowed", forbidden);
  return findOwners(files);
}

/** The numbers of the owners. Throws for one that this host lacks. */
export function findOwners(files: readonly FileEntry[]) {
  const accounts = ["/etc/passwd", "/etc/group"].map((file) => [...readAccounts(file)]);
  const toIds = (owner: string): readonly number[] =>
    owner.split(":").map((name, at) => {
      const id = accounts[at]?.find(([, each]) => each === name)?.[0] ?? Number(name);
      if (!Number.isInteger(id)) throw new Stopped("noOwner", name);
      return id;
    });
  return new Map([...new Set(files.map(({ owner }) => owner))].map((one) => [one, toIds(one)]));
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
  const singles = files.flatMap(({ path, isSingle }) => (isSingle ? [path] : []));
  const found = scanFiles(scope, [...singles, ...gone]).files;
  const [old, next] = [byPath(found), byPath(files)];
  const isSeed = (path: string): boolean => putting.isFirst === true && !fs.existsSync(path);
  const all = listChanges(found, files, gone).filter(
    ({ path, how }) => !isData(scope, path) || (how === "added" && isSeed(path)),
  );
  const owned = findPackages(all.flatMap(({ path, how }) => (how === "removed" ? path : [])));
  const changes = all.filter(({ path }) => owned[path] === undefined);
  const lost = changes.flatMap(({ path, how }) => (how === "access" ? [] : (old.get(path) ?? [])));
  const written = changes.flatMap(({ path }) => next.get(path) ?? []);
  return replaceEntries(store, { ...putting, files, written, lost, locate: locateIn(scope) });
}

/** Entries to write, and present ones that are replaced or removed, sorted by path. */
interface Replacing extends Pick<Putting, "files" | "known" | "keptFolder"> {
  readonly written: readonly FileEntry[];
  readonly lost: readonly FileEntry[];
  readonly locate: (path: string) => string;
  /** True: clients read these files now, so a folder is moved aside before it is emptied. */
  readonly isServed?: true;
}

/**
 * Writes all new files beside the old ones first, so that a full disk changes none. Then come the
 * files, the links that may lead to them, and last the removals, so that clients miss nothing.
 */
export function replaceEntries(store: RevisionStore, replacing: Replacing): boolean {
  const { files, written, lost, locate } = replacing;
  const owners = findOwners(written);
  const isKept = keepCopies(store, lost, replacing);
  const placeOf = ({ path, kind }: FileEntry): string =>
    kind === "folder" ? locate(path) : temporaryOf(locate(path));
  const made = new Set<string>();
  createFolders(store, listMissingParents(store, files));
  try {
    // A folder comes before its files.
    for (const entry of written) {
      const place = placeOf(entry);
      if (entry.kind !== "folder") made.add(place);
      inFolder(place, (held) => write(store, entry, held, owners.get(entry.owner) ?? []));
    }
    for (const [label, some] of groupBy(hasLabels() ? written : [], (one) => one.label)) {
      if (label !== "") runForAll(["chcon", "-h", `--type=${label}`], some.map(placeOf));
    }
    flush(written.filter(({ kind }) => kind === "file").map(placeOf));
    switchEntries(replacing);
  } catch (error) {
    for (const place of made) remove(place, "file");
    throw error;
  }
  const folders = new Set([...written, ...lost].map(({ path }) => dirname(path)));
  flush([...folders].filter((one) => fs.existsSync(one)));
  return isKept;
}

/** Gives the written files and links their names, and removes the lost ones. */
function switchEntries({ written, lost, locate, isServed }: Replacing): void {
  const next = byPath(written);
  const removed = lost
    .filter(({ path, kind }) => kind === "folder" || !next.has(path))
    .toReversed();
  const isInTheWay = (path: string): boolean =>
    [...listAbove(path), path].some((one) => (next.get(one)?.kind ?? "folder") !== "folder");
  const early = new Set(removed.filter(({ path }) => !isServed && isInTheWay(path)));
  for (const { path, kind } of early) remove(locate(path), kind);
  const aside = new Map<string, string>();
  // The link to a release lies above the links inside of it.
  const links = written
    .filter(({ kind }) => kind === "link")
    .sort((a, b) => listAbove(b.path).length - listAbove(a.path).length);
  for (const entry of [...written.filter(({ kind }) => kind === "file"), ...links]) {
    const name = basename(locate(entry.path));
    inFolder(temporaryOf(locate(entry.path)), (held) => {
      const place = join(dirname(held), name);
      if (isServed && fs.lstatSync(place, { throwIfNoEntry: false })?.isDirectory()) {
        fs.renameSync(place, `${held}.${process.pid}`);
        aside.set(entry.path, `${temporaryOf(locate(entry.path))}.${process.pid}`);
      }
      fs.renameSync(held, place);
    });
  }
  for (const { path, kind } of removed.filter((one) => !early.has(one))) {
    const top = [...listAbove(path), path].find((one) => aside.has(one));
    remove(top === undefined ? locate(path) : `${aside.get(top)}${path.slice(top.length)}`, kind);
  }
}

/** A folder gets its name last, so that a crash leaves none with the wrong owner or mode. */
function createFolders(store: RevisionStore, folders: readonly FileEntry[]) {
  const owners = findOwners(folders);
  for (const folder of folders) {
    const place = followOwnLinks(folder.path);
    inFolder(temporaryOf(place), (held) => {
      write(store, folder, held, owners.get(folder.owner) ?? []);
      fs.renameSync(held, join(dirname(held), basename(place)));
    });
    flush([dirname(place)]);
  }
}

/** Owner and mode go to the open file, because its name may have become a link. */
function write(store: RevisionStore, entry: FileEntry, place: string, ids: readonly number[]) {
  const [uid = 0, gid = 0] = ids;
  const there = fs.lstatSync(place, { throwIfNoEntry: false });
  if (there?.isDirectory() === false) fs.unlinkSync(place);
  if (entry.kind === "link") {
    fs.symlinkSync(entry.content, place);
    return fs.lchownSync(place, uid, gid);
  }
  const isFile = entry.kind === "file";
  if (!isFile && !there?.isDirectory()) fs.mkdirSync(place, 0o700);
  withOpen(place, isFile ? "wx" : ITSELF | fs.constants.O_DIRECTORY, (file) => {
    const copy = (part: Buffer): void => fs.writeFileSync(file, part);
    if (isFile && digestFile(store.pathOf(entry.content), copy) !== entry.content) {
      throw new Error(`the stored copy of ${entry.path} is damaged`);
    }
    fs.fchownSync(file, uid, gid);
    fs.fchmodSync(file, entry.mode);
  });
}

/** A folder stays if it has files that belong to this host. */
function remove(place: string, kind: FileEntry["kind"]): void {
  try {
    inFolder(place, kind === "folder" ? fs.rmdirSync : fs.unlinkSync);
  } catch (error) {
    if (!["ENOTEMPTY", "ENOENT"].includes(codeOf(error))) throw error;
  }
}

/** Copies what a person may have written, before it is replaced. */
function keepCopies(store: RevisionStore, lost: readonly FileEntry[], putting: Replacing): boolean {
  const known = new Set(listContents(putting.known));
  const copies = lost
    .filter(({ path, kind }) => kind === "file" && !path.includes(`/${TEMPORARY}`))
    .filter(({ content }) => !known.has(content))
    .flatMap(({ path, content }) => {
      const plain = join(putting.keptFolder, path);
      try {
        fs.mkdirSync(dirname(plain), { recursive: true, mode: 0o700 });
        const isTaken = fs.existsSync(plain) && digestFile(plain) !== content;
        const copy = isTaken ? `${plain}.${content.slice(0, 8)}` : plain;
        fs.copyFileSync(path, copy);
        return [copy];
      } catch (error) {
        // A full disk must not hold up an undo, if a revision has the file anyway.
        if (codeOf(error) === "ENOSPC" && store.has(content)) return [];
        throw error;
      }
    });
  flush(copies);
  return copies.length > 0;
}

/** Removes what an interrupted write of this place has left. */
export function removeTemporary(place: string): void {
  remove(temporaryOf(place), "file");
}

function temporaryOf(path: string): string {
  const name = createHash("sha256").update(path).digest("hex").slice(0, 16);
  return join(dirname(path), `${TEMPORARY}${name}`);
}
