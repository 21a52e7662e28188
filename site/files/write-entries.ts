/**
 * The one writer of the site's files. Deployments, certificates, restores and `cluster destroy`
 * give it entries to write and to remove. It follows no link, changes no existing folder above
 * them, adds no reader and drops none, and keeps a copy of what it replaces.
 */

import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { byPath, type FileEntry } from "../../agent/core/deployment/index.ts";
import { codeOf, groupBy, listParents } from "../../base/index.ts";
import { readAccounts } from "../../linux/host-checks/index.ts";
import { isByProduct } from "../plan/by-products.ts";
import { checkReaders, hasClosedFile, type Readable } from "./check-readers.ts";
import { flush, flushCreated } from "./flush.ts";
import { type AclFacts, type PlannedAcl, planAcls, setAcl } from "./keep-acls.ts";
import { copyToKept, indexKept } from "./kept-files.ts";
import { listMissingParents } from "./parent-folders.ts";
import {
  digestFile,
  encodeTarget,
  hasLabels,
  kindOf,
  readLabels,
  readPlace,
  runForAll,
} from "./read-entry.ts";
import {
  holdFolder,
  ITSELF,
  inFolder,
  isOwn,
  isRealFolder,
  lstatOf,
  placeOf,
  unlessChanged,
  withOpen,
} from "./real-paths.ts";
import type { RevisionStore } from "./revision-store.ts";
import { Stopped, unlessFull } from "./stopped.ts";
import { walk } from "./walk.ts";

/** With its dot, no pattern of a server includes such a file. */
const TEMPORARY = ".lb-deploy-";
const FOLDER_ITSELF = ITSELF | fs.constants.O_DIRECTORY;

/** Where the contents of new files come from. */
export interface Originals extends Pick<RevisionStore, "placeOf" | "has"> {
  /** True: they are copies whose times, ACLs and labels are restored too. */
  readonly hasAttributes?: true;
}

/** What is to be written, as far as it can be checked beforehand. */
export interface Writing extends Readable, AclFacts {
  /** True for `--force`, and for a host's own former files: the readers are not checked. */
  readonly mayExpose?: boolean | undefined;
}

export interface Replacing extends Writing {
  /** Present entries that are replaced or removed, sorted by path. */
  readonly lost: readonly FileEntry[];
  /** Entries that need no copy when they are lost. */
  readonly known: readonly FileEntry[];
  /** The folder for the copies of the others; null: none is kept. */
  readonly keptFolder: string | null;
  /** True: clients read these files now, so a folder is moved aside before it is emptied. */
  readonly isServed?: true;
  /** For a path that somebody writes meanwhile. By default it is replaced, and a copy is kept. */
  readonly onLateEdit?: "stop" | "leave" | undefined;
}

/** `changed`: somebody else has written it meanwhile. `filled`: the folder has other files. */
export type Outcome = "written" | "removed" | "changed" | "filled";

export interface Replaced {
  /** What has happened to each written or lost path. */
  readonly outcomes: ReadonlyMap<string, Outcome>;
  /** True when copies were kept. */
  readonly isKept: boolean;
}

/** Throws for all that the writer would refuse. Gives the numbers of the owners. */
export function checkWriting(writing: Writing, acls?: ReadonlyMap<string, PlannedAcl>) {
  const owners = findOwners(writing.written);
  if (writing.mayExpose !== true && hasClosedFile(writing))
    checkReaders(writing, acls ?? planAcls(writing));
  return owners;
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

/**
 * Writes all new files beside the old ones first, so that a full disk changes none. Then come the
 * files, the links that may lead to them, and last the removals, so that clients miss nothing.
 */
export function replaceEntries(originals: Originals, replacing: Replacing): Replaced {
  const { files, written, lost, locate } = replacing;
  const acls = planAcls(replacing);
  const owners = checkWriting(replacing, acls);
  let isKept = keepCopies(originals, replacing);
  const newPlace = ({ path, kind }: FileEntry): string =>
    kind === "folder" ? locate(path) : temporaryOf(locate(path));
  const made = new Set<string>();
  const outcomes = new Map<string, Outcome>();
  createFolders(originals, listMissingParents(originals, { files, written }));
  try {
    // A folder comes before its files.
    for (const entry of written) {
      const place = newPlace(entry);
      if (entry.kind !== "folder") made.add(place);
      const access = { ids: owners.get(entry.owner) ?? [], acl: acls.get(entry.path) };
      inFolder(place, (held) => write(originals, entry, held, access));
    }
    if (hasLabels()) setLabels(written.map((one) => ({ ...one, path: newPlace(one) })));
    flushCreated(written.filter(({ kind }) => kind === "file").map(newPlace));
    const late = listLateEdits(replacing);
    for (const path of chooseLeft(late, replacing)) {
      outcomes.set(path, "changed");
      unlessChanged(() => removeTemporary(locate(path)));
    }
    const isDue = ({ path }: FileEntry): boolean => !outcomes.has(path);
    isKept = keepCopies(originals, { ...replacing, lost: late.filter(isDue) }) || isKept;
    const due = { ...replacing, written: written.filter(isDue), lost: lost.filter(isDue) };
    for (const [path, outcome] of switchEntries(due)) outcomes.set(path, outcome);
  } catch (error) {
    for (const place of made) unlessChanged(() => remove(place, "file"));
    throw error;
  }
  const folders = new Set([...written, ...lost].map(({ path }) => dirname(locate(path))));
  flush([...folders].filter(isRealFolder));
  return { outcomes, isKept };
}

/** True for what an interrupted write has left. */
export function isTemporary(path: string): boolean {
  return path.includes(`/${TEMPORARY}`);
}

/** What somebody has written in the way while the new files were prepared, which may take long. */
function listLateEdits({ written, lost, locate }: Replacing): readonly FileEntry[] {
  return [...byPath([...written, ...lost]).values()].flatMap(({ path, content }) => {
    const now = unlessChanged(() => readPlace(locate(path), ({ uid, gid }) => `${uid}:${gid}`));
    return now === null || now.content === content ? [] : { ...now, path };
  });
}

/** The late edits that stay. A folder cannot stay in the way, because its files depend on it. */
function chooseLeft(late: readonly FileEntry[], { written, lost, onLateEdit }: Replacing) {
  if (late.length === 0 || onLateEdit === undefined) return [];
  const [former, next] = [byPath(lost), byPath(written)];
  // The new folders are in place already.
  const edits = late.filter(
    ({ path }) =>
      next.get(path)?.kind !== "folder" && (onLateEdit === "leave" || !isByProduct(path)),
  );
  if (onLateEdit === "stop" && edits.length > 0) throw new Stopped("changed");
  const isFolder = (path: string) => (next.get(path)?.kind ?? "folder") === "folder";
  return edits
    .filter(({ path }) => former.get(path)?.kind !== "folder")
    .flatMap(({ path }) => (listParents(path).every(isFolder) ? path : []));
}

/** Most new files inherit the right label. `chcon` would follow a link in the place of a folder. */
function setLabels(places: readonly FileEntry[]): void {
  const present = readLabels(places.map(({ path }) => path));
  const due = places.filter(({ path, label }) => label !== "" && present.get(path) !== label);
  for (const [folder, inside] of groupBy(due, ({ path }) => dirname(path))) {
    for (const [label, some] of groupBy(inside, (one) => one.label)) {
      const names = some.map(({ path }) => basename(path));
      holdFolder(folder, (handle) => run(["chcon", "-h", `--type=${label}`], names, handle));
    }
  }
}

/** Gives the written files and links their names, and removes the lost ones. */
function switchEntries({ written, lost, locate, isServed }: Replacing) {
  const next = byPath(written);
  const outcomes = new Map<string, Outcome>();
  const removed = lost
    .filter(({ path, kind }) => kind === "folder" || !next.has(path))
    .toReversed();
  const isInTheWay = (path: string): boolean =>
    [...listParents(path), path].some((one) => (next.get(one)?.kind ?? "folder") !== "folder");
  const early = new Set(removed.filter(({ path }) => !isServed && isInTheWay(path)));
  for (const { path, kind } of early) outcomes.set(path, remove(locate(path), kind));
  const aside = new Map<string, string>();
  // The link to a release lies above the links inside of it.
  const links = written
    .filter(({ kind }) => kind === "link")
    .sort((a, b) => listParents(b.path).length - listParents(a.path).length);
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
    const top = [...listParents(path), path].find((one) => aside.has(one));
    const place = top === undefined ? locate(path) : `${aside.get(top)}${path.slice(top.length)}`;
    outcomes.set(path, remove(place, kind));
  }
  for (const { path } of written) outcomes.set(path, "written");
  return outcomes;
}

/** A folder gets its name last, so that a crash leaves none with the wrong owner or mode. */
function createFolders(originals: Originals, folders: readonly FileEntry[]) {
  const owners = findOwners(folders);
  for (const folder of folders) {
    const place = placeOf(folder.path);
    inFolder(temporaryOf(place), (held) => {
      write(originals, folder, held, { ids: owners.get(folder.owner) ?? [], acl: undefined });
      fs.renameSync(held, join(dirname(held), basename(place)));
    });
    flush([dirname(place)]);
  }
}

/** Owner and mode go to the open file, because its name may have become a link. */
function write(
  originals: Originals,
  entry: FileEntry,
  held: string,
  { ids, acl }: { readonly ids: readonly number[]; readonly acl: PlannedAcl | undefined },
) {
  const [uid = 0, gid = 0] = ids;
  const there = fs.lstatSync(held, { throwIfNoEntry: false });
  if (there?.isDirectory() === false) fs.unlinkSync(held);
  if (entry.kind === "link") return writeLink(entry.content, held, { uid, gid });
  const isFile = entry.kind === "file";
  if (!isFile && !there?.isDirectory()) fs.mkdirSync(held, 0o700);
  withOpen(held, isFile ? "wx" : FOLDER_ITSELF, (file) => {
    const original = isFile ? originals.placeOf(entry) : "";
    if (isFile && digestFile(original, (part) => fs.writeFileSync(file, part)) !== entry.content) {
      throw new Error(`the stored copy of ${entry.path} is damaged`);
    }
    fs.fchownSync(file, uid, gid);
    if (isFile && originals.hasAttributes) {
      // This sets the mode too. It opens the file again, so the file has to be writable until then.
      const copy = `/proc/${process.pid}/fd/${file}`;
      run(["cp", "--attributes-only", "--preserve=all"], [original, copy]);
      return;
    }
    if (acl?.isInherited === false) setAcl(file, acl.acl);
    fs.fchmodSync(file, entry.mode);
  });
}

/**
 * A new link belongs to root for a moment, and root's links are followed anywhere. So it gets its
 * owner in a closed folder, out of which nobody can take it.
 */
function writeLink(target: string, held: string, { uid, gid }: Pick<fs.Stats, "uid" | "gid">) {
  const closed = `${held}.link`;
  fs.mkdirSync(closed, { mode: 0o700, recursive: true });
  try {
    withOpen(closed, FOLDER_ITSELF, (folder) => {
      const [stat, link] = [fs.fstatSync(folder), `/proc/self/fd/${folder}/link`];
      if (!isOwn(stat) || (stat.mode & 0o077) !== 0) throw new Stopped("changed");
      if (fs.lstatSync(link, { throwIfNoEntry: false })) fs.unlinkSync(link);
      fs.symlinkSync(encodeTarget(target), link);
      fs.lchownSync(link, uid, gid);
      fs.renameSync(link, held);
    });
  } finally {
    unlessChanged(() => removeName(closed, "folder"));
  }
}

/** It looks first, because a read-only file system also refuses to remove what is not there. */
function remove(place: string, kind: FileEntry["kind"]): Outcome {
  try {
    return inFolder(place, (held) =>
      fs.lstatSync(held, { throwIfNoEntry: false }) ? removeName(held, kind) : "removed",
    );
  } catch (error) {
    if (codeOf(error) !== "ENOENT") throw error;
    return "removed";
  }
}

/** A folder stays if it has files that belong to this host. */
function removeName(held: string, kind: FileEntry["kind"]): Outcome {
  try {
    if (kind === "folder") fs.rmdirSync(held);
    else fs.unlinkSync(held);
    return "removed";
  } catch (error) {
    if (codeOf(error) !== "ENOTEMPTY") throw error;
    return "filled";
  }
}

/** Copies what a person or an application may have written. */
function keepCopies(originals: Originals, { lost, known, keptFolder, locate }: Replacing): boolean {
  if (keptFolder === null) return false;
  const contents = new Set(known.map(({ content }) => content));
  const due = lost.filter(
    ({ path, kind, content }) => kind !== "folder" && !isTemporary(path) && !contents.has(content),
  );
  const placed = (entry: FileEntry): FileEntry => ({ ...entry, path: locate(entry.path) });
  const copies = due.flatMap((entry) => {
    try {
      return [copyToKept(keptFolder, placed(entry), entry.path, locate(entry.path))];
    } catch (error) {
      // A full disk must not hold up an undo, if a revision has the file anyway.
      const isStored = entry.kind === "link" || originals.has(entry.content);
      if (codeOf(error) === "ENOSPC" && isStored) return [];
      throw error;
    }
  });
  const above = new Set(due.flatMap(({ path }) => listParents(path)));
  const folders = lost.filter(({ path, kind }) => kind === "folder" && above.has(path));
  unlessFull(() => indexKept(keptFolder, copies, folders.map(placed)));
  return copies.length > 0;
}

function run(words: readonly string[], paths: readonly string[], folder?: string): void {
  const { failure } = runForAll(words, paths, folder);
  if (failure !== "") throw new Error(failure);
}

/** Removes what an interrupted write of this place has left. */
export function removeTemporary(place: string): void {
  remove(temporaryOf(place), "file");
}

/** The same for a folder that was moved aside. `inner`: the paths in it that were to be removed. */
export function removeSetAside(place: string, inner: ReadonlySet<string>): void {
  const found: (readonly [string, FileEntry["kind"]])[] = [];
  const [folder, start] = [dirname(place), `${temporaryOf(place)}.`];
  walk(folder, {
    visit: (path, held) => {
      if (path === folder) return "enter";
      const rest = path.slice(start.length).replace(/^\d+/, "");
      const isOurs = path.startsWith(start) && (rest === "" || inner.has(place + rest));
      const kind = isOurs ? kindOf(lstatOf(held)) : null;
      if (kind !== null) found.push([path, kind]);
      return kind === "folder" ? "enter" : "pass";
    },
  });
  for (const [path, kind] of found.toReversed()) remove(path, kind);
}

function temporaryOf(path: string): string {
  const name = createHash("sha256").update(path).digest("hex").slice(0, 16);
  return join(dirname(path), `${TEMPORARY}${name}`);
}
