/**
 * Plain copies of the files that a command has replaced or removed, below a folder that only root
 * may enter. An index in that folder has their places, owners and modes, so that they can go back.
 */
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import type { FileEntry } from "../../agent/core/deployment/index.ts";
import { parseJson } from "../../base/index.ts";
import { openOwnerNames, readText } from "../../linux/host-checks/index.ts";
import { openKeptEntry, unlessDamaged } from "../../migrations/index.ts";
import { flush } from "./flush.ts";
import { digestFile, encodeTarget, readPlace } from "./read-entry.ts";
import { placeOf, unlessChanged } from "./real-paths.ts";
import { copyOut } from "./revision-store.ts";

/** One line of JSON for each copy and each folder, so that a crash damages at most the last one. */
export const KEPT_INDEX = ".lb-index";
const PART = ".lb-deploy-";
/** Characters of a link's name that leave room for the endings of its copy. */
const NAME_MAX = 60;

/** An entry with its real place as the path. `copy` is relative to the index; a folder has none. */
export interface KeptEntry extends FileEntry {
  readonly copy: string;
}

/**
 * Copies a file or link from the real place `from`. `name` is its path below the folder. A link
 * becomes a file, so that none leads out of there.
 */
export function copyToKept(
  folder: string,
  entry: FileEntry,
  name: string,
  from: string,
): KeptEntry {
  const { kind, content, mode } = entry;
  const part = join(folder, PART);
  try {
    fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
    if (kind === "link") fs.writeFileSync(part, encodeTarget(`${content}\n`), { mode: 0o600 });
    const digest = kind === "link" ? digestFile(part) : copyOut(from, part);
    if (kind === "file") fs.chmodSync(part, (mode & 0o777) | 0o600);
    const ofLink = `${join(dirname(name), basename(name).slice(0, NAME_MAX))}.symlink`;
    const copy = nameCopy(folder, kind === "link" ? ofLink : name, digest);
    fs.renameSync(part, copy);
    const stored = kind === "link" ? content : digest;
    return { ...entry, content: stored, copy: copy.slice(folder.length) };
  } catch (error) {
    fs.rmSync(part, { force: true });
    throw error;
  }
}

/** Keeps a copy of a single file, if it exists. */
export function keepFile(folder: string, name: string): void {
  const path = placeOf(name);
  const found = unlessChanged(() => readPlace(path, openOwnerNames()));
  if (found?.kind === "file")
    indexKept(folder, [copyToKept(folder, { ...found, path }, path, path)]);
}

/** Makes the copies durable, and adds them to the index. `folders` have held some of them. */
export function indexKept(
  folder: string,
  copies: readonly KeptEntry[],
  folders: readonly FileEntry[] = [],
): void {
  if (copies.length === 0) return;
  // This refuses an index of a newer format.
  readKeptIndex(folder);
  const places = copies.map(({ copy }) => folder + copy);
  flush([...places, ...new Set(places.map((place) => dirname(place)))]);
  const lines = [...folders.map((one) => ({ ...one, copy: "" })), ...copies].map(
    (one) => `\n${JSON.stringify(one)}`,
  );
  fs.appendFileSync(join(folder, KEPT_INDEX), lines.join(""), { mode: 0o600, flush: true });
}

/** The entries of a folder's index, oldest first. */
export function readKeptIndex(folder: string): readonly KeptEntry[] {
  const path = join(folder, KEPT_INDEX);
  const lines = readText(path).split("\n");
  return lines.flatMap((line) => unlessDamaged(openKeptEntry(path, parseJson(line))) ?? []);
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
