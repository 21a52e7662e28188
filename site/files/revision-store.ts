/**
 * The revisions of this host, in a folder that only root can read:
 *
 *   objects/SHA256   contents of files, lists of files and plans, each once
 *   lists/RESOURCE   its revisions
 *   drafts/RESOURCE  the edits that deployments have stopped here
 *   kept/RESOURCE-N  copies of what deployment N replaced, as in `kept-files.ts`; never swept
 *   open.json        the deployment under way
 *   certificate*     the records of `certificates/`
 */

import { createHash, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import {
  type Deployment,
  DRAFTS_FOLDER,
  type Drafts,
  type FileEntry,
  OPEN_DEPLOYMENT,
  type RevisionList,
} from "../../agent/core/deployment/index.ts";
import { assert, parseJson } from "../../base/index.ts";
import { openJsonFile } from "../../linux/json-file.ts";
import {
  type Opener,
  openBroughtFiles,
  openContentChanges,
  openDeployment,
  openDrafts,
  openFileList,
  openRevisionList,
  requireOpened,
  requireWritable,
} from "../../migrations/index.ts";
import type { SiteSource } from "../inventory/index.ts";
import { flush, flushCreated } from "./flush.ts";
import { digestFile } from "./read-entry.ts";
import { inFolder, namingFolder, placeOf, withOpen } from "./real-paths.ts";
import { Stopped } from "./stopped.ts";

const LISTS_KEPT_MAX = 6;

/** The revisions of a resource, with the facts by which a backup finds its content. */
export type StoredList = RevisionList & { readonly site?: SiteSource };

/** The store. A name in `objects` appears only when its content is whole and durable. */
export class RevisionStore {
  readonly #folder: string;
  /** New objects that are not durable yet, with their temporary files. */
  readonly #unsettled = new Map<string, string>();
  /** The lists of files that were read last. A deployment asks for the same few again and again. */
  readonly #lists = new Map<string, readonly FileEntry[]>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** The file of an object, also of one that is not durable yet. */
  pathOf(digest: string): string {
    assert(/^[0-9a-f]{64}$/.test(digest), "the name of an object is a SHA-256");
    return this.#unsettled.get(digest) ?? `${this.#folder}/objects/${digest}`;
  }

  /** The object of an entry or, if it was only listed, the file itself. */
  placeOf({ path, content }: Pick<FileEntry, "path" | "content">): string {
    return this.has(content) ? this.pathOf(content) : path;
  }

  keptFolder(resource: string, revision: number): string {
    return join(this.#folder, "kept", `${resource}-${revision}`);
  }

  has(digest: string): boolean {
    return fs.existsSync(this.pathOf(digest));
  }

  /** Call it when a command begins: somebody may have emptied the folder since the last one. */
  forget(): void {
    this.#lists.clear();
  }

  /** The name of a file that `adopt` will take. */
  newPart(): string {
    return this.#made("objects", `${randomUUID()}.part`);
  }

  /** Takes a file as an object. It is durable after `settle`. */
  adopt(part: string, digest: string): void {
    if (digestFile(part) !== digest) throw new Stopped("changed");
    this.#unsettled.set(digest, part);
  }

  /** Keeps a copy of a file. `locate` gives its real place. */
  addFile(path: string, digest: string, locate = placeOf): void {
    if (this.has(digest)) return;
    const part = this.newPart();
    if (copyOut(locate(path), part) !== digest) throw new Stopped("changed");
    this.#unsettled.set(digest, part);
  }

  settle(): void {
    const parts = [...this.#unsettled];
    this.#unsettled.clear();
    if (parts.length === 0) return;
    flushCreated(parts.map(([, part]) => part));
    for (const [digest, part] of parts) fs.renameSync(part, this.pathOf(digest));
    flush([join(this.#folder, "objects")]);
  }

  /** Keeps bytes as an object, and gives their digest. */
  addBytes(bytes: string | Buffer): string {
    const digest = createHash("sha256").update(bytes).digest("hex");
    if (this.has(digest)) return digest;
    const part = this.newPart();
    fs.writeFileSync(part, bytes, { mode: 0o600 });
    this.#unsettled.set(digest, part);
    return digest;
  }

  write(value: unknown): string {
    const digest = this.addBytes(JSON.stringify(value));
    this.settle();
    return digest;
  }

  /** An object that was made for the command under way, by either host. */
  read<Value>(digest: string): Value {
    return JSON.parse(fs.readFileSync(this.pathOf(digest), "utf8"));
  }

  /** An object that may have been stored long ago. */
  open<Value>(digest: string, open: Opener<Value>): Value {
    const path = this.pathOf(digest);
    return requireOpened(open(path, parseJson(fs.readFileSync(path, "utf8"))));
  }

  /** The files of a revision; "": there is none. */
  readFiles(digest: string): readonly FileEntry[] {
    if (digest === "") return [];
    const files = this.#lists.get(digest) ?? this.open(digest, openFileList);
    if (this.#lists.size >= LISTS_KEPT_MAX && !this.#lists.has(digest)) this.#lists.clear();
    this.#lists.set(digest, files);
    return files;
  }

  listResources(): readonly string[] {
    return this.#names("lists").filter((name) => !name.startsWith("."));
  }

  readList(resource: string): StoredList {
    return (
      this.readNamed(join("lists", resource), openRevisionList) ?? { inForce: 0, revisions: [] }
    );
  }

  writeList(resource: string, list: StoredList): void {
    writeRecord(this.#made("lists", resource), openRevisionList, list);
  }

  readDrafts(resource: string): Drafts {
    const none = { takenBack: [], refused: null };
    return this.readNamed(join(DRAFTS_FOLDER, resource), openDrafts) ?? none;
  }

  writeDrafts(resource: string, drafts: Drafts): void {
    const isEmpty = drafts.takenBack.length === 0 && drafts.refused === null;
    if (isEmpty) removeRecord(join(this.#folder, DRAFTS_FOLDER, resource), openDrafts);
    else writeRecord(this.#made(DRAFTS_FOLDER, resource), openDrafts, { format: 1, ...drafts });
  }

  /** Its stamp changes with each deployment. */
  get listsFolder(): string {
    return join(this.#folder, "lists");
  }

  /** Null for a record that does not exist. */
  openNamed<Value>(name: string, open: Opener<Value>) {
    return openJsonFile(join(this.#folder, name), open);
  }

  /** The same, but it throws for a record that is damaged, or has a newer format. */
  readNamed<Value>(name: string, open: Opener<Value>): Value | null {
    const opened = this.openNamed(name, open);
    return opened && requireOpened(opened);
  }

  /** Writes a record durably; null removes it. It throws if the present one has a newer format. */
  writeNamed(name: string, open: Opener<unknown>, value: object | null): void {
    const path = join(this.#folder, name);
    if (value !== null) return void writeRecord(path, open, value);
    removeRecord(path, open);
    flush([this.#folder]);
  }

  readOpen(): Deployment | null {
    return this.readNamed(OPEN_DEPLOYMENT, openDeployment);
  }

  /** Null removes the record. */
  writeOpen(deployment: Deployment | null): void {
    this.writeNamed(OPEN_DEPLOYMENT, openDeployment, deployment);
  }

  /** Removes the objects that no revision needs. Call it while no deployment is under way. */
  sweep(): void {
    const lists = this.listResources().flatMap((resource) => this.readList(resource).revisions);
    const drafts = this.listResources().flatMap((resource) => this.readDrafts(resource).takenBack);
    const needed = new Set([...lists, ...drafts].map(({ files }) => files));
    for (const { base } of drafts) needed.add(base);
    for (const digest of [...needed].filter((one) => this.has(one))) {
      for (const content of listContents(this.readFiles(digest))) needed.add(content);
    }
    for (const digest of new Set(lists.flatMap(({ brought }) => brought ?? []))) {
      const versions = this.has(digest) ? this.open(digest, openBroughtFiles).versions : [];
      for (const one of [digest, ...listContents(versions ?? [])]) needed.add(one);
    }
    for (const digest of lists.flatMap(({ content, pages }) => content || pages || [])) {
      const changes = this.has(digest) ? this.open(digest, openContentChanges) : [];
      for (const one of [digest, ...listContents(changes.flatMap(({ from }) => from ?? []))])
        needed.add(one);
    }
    for (const name of this.#names("objects").filter((one) => !needed.has(one))) {
      fs.rmSync(join(this.#folder, "objects", name));
    }
  }

  #names(folder: string): readonly string[] {
    const path = join(this.#folder, folder);
    return fs.existsSync(path) ? fs.readdirSync(path) : [];
  }

  #made(folder: string, name: string): string {
    fs.mkdirSync(join(this.#folder, folder), { recursive: true, mode: 0o700 });
    return join(this.#folder, folder, name);
  }
}

/** The objects that these entries need. */
export function listContents(
  files: readonly Pick<FileEntry, "kind" | "content">[],
): readonly string[] {
  return files.flatMap(({ kind, content }) => (kind === "file" ? [content] : []));
}

/** Copies a real place into a new file of the cluster's own folders, and gives the digest. */
export function copyOut(place: string, copy: string): string {
  return withOpen(copy, "w", (file) => {
    const write = (part: Buffer) => namingFolder(dirname(copy), () => fs.writeFileSync(file, part));
    return inFolder(place, (held) => digestFile(held, write));
  });
}

function removeRecord(path: string, open: Opener<unknown>): void {
  requireWritable(openJsonFile(path, open));
  fs.rmSync(path, { force: true });
}

function writeRecord(path: string, open: Opener<unknown>, value: unknown): void {
  requireWritable(openJsonFile(path, open));
  const temporary = join(dirname(path), ".writing");
  fs.writeFileSync(temporary, JSON.stringify(value), { mode: 0o600, flush: true });
  fs.renameSync(temporary, path);
  flush([dirname(path)]);
}
