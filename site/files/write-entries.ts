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
import { copyOut, type RevisionStore } from "./revision-store.ts";
import { Stopped } from "./stopped.ts";
import { walk } from "./walk.ts";

/** With its dot, no pattern of a server includes such a file. */
const TEMPORARY = ".lb-deploy-";
/** Characters of a link's name that leave room for the endings of its copy. */
const NAME_MAX = 60;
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
    const now = unlessChanged(() => readPlace(locate(path), () => ""));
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

/** Copies what a person may have written. A link becomes a file, so that none leads out of here. */
function keepCopies(originals: Originals, { lost, known, keptFolder, locate }: Replacing): boolean {
  if (keptFolder === null) return false;
  const contents = new Set(known.map(({ content }) => content));
  const due = lost.filter(
    ({ path, kind, content }) => kind !== "folder" && !isTemporary(path) && !contents.has(content),
  );
  const copies = due.flatMap(({ path, kind, content, mode }) => {
    const part = join(keptFolder, TEMPORARY);
    try {
      fs.mkdirSync(keptFolder, { recursive: true, mode: 0o700 });
      if (kind === "link") fs.writeFileSync(part, encodeTarget(`${content}\n`), { mode: 0o600 });
      const digest = kind === "link" ? digestFile(part) : copyOut(locate(path), part);
      if (kind === "file") fs.chmodSync(part, (mode & 0o777) | 0o600);
      const name = join(dirname(path), basename(path).slice(0, NAME_MAX));
      const copy = nameCopy(keptFolder, kind === "link" ? `${name}.symlink` : path, digest);
      fs.renameSync(part, copy);
      return [copy];
    } catch (error) {
      fs.rmSync(part, { force: true });
      // A full disk must not hold up an undo, if a revision has the file anyway.
      if (codeOf(error) === "ENOSPC" && (kind === "link" || originals.has(content))) return [];
      throw error;
    }
  });
  flush([...copies, ...new Set(copies.map(dirname))]);
  return copies.length > 0;
}

/** Creates the folders of a copy. No earlier copy is replaced, also where the kinds differ. */
function nameCopy(keptFolder: string, path: string, digest: string): string {
  let folder = keptFolder;
  for (const name of dirname(path).split("/")) {
    const isFile = fs.lstatSync(join(folder, name), { throwIfNoEntry: false })?.isFile();
    folder = join(folder, isFile ? `${name}.folder` : name);
  }
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  const plain = join(folder, basename(path));
  const there = fs.lstatSync(plain, { throwIfNoEntry: false });
  const isFree = there === undefined || (there.isFile() && digestFile(plain) === digest);
  return isFree ? plain : `${plain}.${digest.slice(0, 8)}`;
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
