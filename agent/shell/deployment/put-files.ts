/** Makes the files of this host those of a revision. */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { codeOf, groupBy } from "../../../base/index.ts";
import {
  byPath,
  type FileEntry,
  type FileScope,
  findForbidden,
  isExcluded,
  listChanges,
} from "../../core/deployment/index.ts";
import { digestFile, flush, listContents, type RevisionStore } from "./revision-store.ts";
import { hasLabels, readAccounts, runForAll, scanFiles } from "./scan-files.ts";
import { Stopped } from "./stopped.ts";

/** With its dot, no pattern of a server includes such a file. */
const TEMPORARY = ".lb-deploy-";

/** One change of this host's files. */
export interface Putting {
  readonly scope: FileScope;
  readonly files: readonly FileEntry[];
  /** Single files to remove. */
  readonly gone: readonly string[];
  /** Files that need no copy when they are replaced, and the folder for the copies of others. */
  readonly known: readonly FileEntry[];
  readonly keptFolder: string;
}

/** Throws unless this host could take the files; gives the numbers of an entry's owner. */
export function checkFiles(scope: FileScope, files: readonly FileEntry[]) {
  const forbidden = findForbidden(scope, files);
  if (forbidden !== undefined) throw new Stopped("notAllowed", forbidden);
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
 * Writes all new files beside the old ones first, so that a full disk changes none, and then
 * renames them. It may be repeated after a crash at any point. True when copies were kept.
 */
export function putFiles(store: RevisionStore, putting: Putting): boolean {
  const { scope, gone } = putting;
  const files = putting.files.filter(({ path }) => !isExcluded(scope, path));
  const owners = checkFiles(scope, files);
  const singles = files.flatMap(({ path, isSingle }) => (isSingle ? [path] : []));
  const found = scanFiles(scope, [...singles, ...gone]).files;
  const [old, next] = [byPath(found), byPath(files)];
  const changes = listChanges(found, files, gone);
  const lost = changes.flatMap(({ path, how }) => (how === "access" ? [] : (old.get(path) ?? [])));
  const isKept = keepCopies(store, lost, putting);
  const written = changes.flatMap(({ path }) => next.get(path) ?? []);
  const placeOf = ({ path, kind }: FileEntry) => (kind === "folder" ? path : temporaryOf(path));
  const made = new Set<string>();
  try {
    for (const entry of written) {
      // A folder comes before its files, and is no link when they are written.
      if (entry.kind !== "folder") made.add(placeOf(entry));
      write(store, entry, placeOf(entry), old.get(entry.path));
      const [uid = 0, gid = 0] = owners.get(entry.owner) ?? [];
      const setOwner = entry.kind === "link" ? fs.lchownSync : fs.chownSync;
      setOwner(placeOf(entry), uid, gid);
      if (entry.kind !== "link") fs.chmodSync(placeOf(entry), entry.mode);
    }
    for (const [label, some] of groupBy(hasLabels() ? written : [], (one) => one.label)) {
      if (label !== "") runForAll(["chcon", "-h", `--type=${label}`], some.map(placeOf));
    }
    flush(written.filter(({ kind }) => kind === "file").map(placeOf));
    for (const { path, kind } of lost.toReversed()) {
      const isEmptied = kind === "folder" || !next.has(path);
      if (isEmptied && !made.has(path)) remove(path, kind);
    }
    for (const entry of written.filter(({ kind }) => kind !== "folder")) {
      fs.renameSync(placeOf(entry), entry.path);
    }
  } catch (error) {
    for (const path of made) fs.rmSync(path, { force: true });
    throw error;
  }
  flush([...new Set(changes.map(({ path }) => dirname(path)))].filter((one) => fs.existsSync(one)));
  return isKept;
}

function write(store: RevisionStore, entry: FileEntry, place: string, old?: FileEntry): void {
  if (old?.kind === "folder" && entry.kind === "folder") return;
  // The folders above an allowed one are no part of a revision.
  fs.mkdirSync(dirname(place), { recursive: true, mode: 0o755 });
  const there = fs.lstatSync(place, { throwIfNoEntry: false });
  if (there?.isDirectory() === false) fs.unlinkSync(place);
  if (entry.kind === "folder") return void fs.mkdirSync(place, { recursive: true, mode: 0o700 });
  if (entry.kind === "link") return void fs.symlinkSync(entry.content, place);
  const file = fs.openSync(place, "wx", 0o600);
  try {
    const digest = digestFile(store.pathOf(entry.content), (part) => fs.writeFileSync(file, part));
    if (digest !== entry.content) throw new Error(`the stored copy of ${entry.path} is damaged`);
  } finally {
    fs.closeSync(file);
  }
}

/** A folder stays if it has files that belong to this host. */
function remove(path: string, kind: FileEntry["kind"]): void {
  try {
    if (kind === "folder") fs.rmdirSync(path);
    else fs.unlinkSync(path);
  } catch (error) {
    if (!["ENOTEMPTY", "ENOENT"].includes(codeOf(error))) throw error;
  }
}

/** Copies what a person may have written, before it is replaced. */
function keepCopies(store: RevisionStore, lost: readonly FileEntry[], putting: Putting): boolean {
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

function temporaryOf(path: string): string {
  const name = createHash("sha256").update(path).digest("hex").slice(0, 16);
  return join(dirname(path), `${TEMPORARY}${name}`);
}
