/** The state folder: the configuration and its history, written so that a crash loses nothing. */
import {
  existsSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  unlinkSync,
} from "node:fs";
import { type FileHandle, link, open, rename, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { codeOf, messageOf } from "../../base/index.ts";
import { readText, statOf } from "../../linux/host-checks/read-files.ts";
import { openJsonFile } from "../../linux/json-file.ts";
import {
  openLeftOnPeer,
  openPromises,
  openRingNumber,
  openWitnessAddresses,
} from "../../migrations/index.ts";
import {
  type CibNotes,
  NO_NOTES,
  type PeerExemptions,
  renderCibVersion,
  type SetAsideCopy,
  type StoredPromises,
  type UnsharedChange,
} from "../core/model/index.ts";
import type { Disk, LostCib, NotedCib } from "../ports/index.ts";
import {
  CIB_FILE,
  decodeUnshared,
  GENERATIONS_MAX,
  generationName,
  openCib,
  openRecord,
  readCibNotes,
  readLost,
  refuseNewerRecord,
  SET_ASIDE_NAME,
  sealCib,
  sealCopy,
  sealRecord,
  UNSHARED_KIND,
} from "../wire/index.ts";
import type { WriteLog } from "./event-log.ts";

const RING_FILE = "ring-seq.json";
const RING_KIND = "lb-cluster-ring-seq";
const PROMISES_FILE = "witness-promises.json";
const PROMISES_KIND = "lb-cluster-witness-promises";
const LEFT_FILE = "left-on-peer.json";
const LEFT_KIND = "lb-cluster-left-on-peer";
/** The cache of `etcd/address-book.ts`. */
export const WITNESS_ADDRESSES_FILE = "witness-addresses.json";
const FOLDER_MODE = 0o750;
const LABEL_MAX_CHARACTERS = 64;
/** Copies of one version and label with different contents. */
const SAME_LABEL_MAX = 100;

/** The highest ring sequence number that was kept. `damaged`: it is not known. */
export type RingSeqOnDisk =
  | { readonly kind: "absent" }
  /** `leftRing`: the last ring that this node left with a goodbye, if there is a witness. */
  | { readonly kind: "found"; readonly seq: number; readonly leftRing?: number }
  | { readonly kind: "damaged"; readonly problem: string };

export interface DiskPorts {
  readonly folder: string;
  readonly log: WriteLog;
}

/** The file of changes that may still reach the other node. */
const UNSHARED_FILE = "unshared-changes.json";

/**
 * Opens the folder (made when missing), reads what is there, and removes unfinished files of a
 * crash. Blocks, so call it at the start only. Throws one clear line when the folder is unusable.
 */
export function openDisk(ports: DiskPorts): ClusterDisk {
  try {
    // On a frozen disk `mkdir` blocks even for a folder that exists.
    if (!statOf(ports.folder)?.isDirectory()) {
      mkdirSync(ports.folder, { recursive: true, mode: FOLDER_MODE });
    }
    cleanLeftovers(ports);
    return new ClusterDisk(ports);
  } catch (error) {
    throw new Error(`folder "${ports.folder}": ${messageOf(error)}`, { cause: error });
  }
}

/**
 * The line that refuses a folder whose configuration has a newer format; null: it has none. Such a
 * file is not damaged, so the folder must not be opened: an older generation would replace it.
 */
export function refuseNewerFolder(folder: string): string | null {
  const path = join(folder, CIB_FILE);
  return refuseNewerRecord(path, readText(path));
}

/** The disk port with what was on disk at the start. */
export class ClusterDisk implements Disk {
  readonly #cibAtStart: CibOnDisk;
  readonly #notesAtStart: CibNotes;
  readonly #ringSeqAtStart: RingSeqOnDisk;
  readonly #folder: string;
  readonly #log: WriteLog;
  /** The lines that refuse files with a newer format, by file name. */
  readonly #refusals: ReadonlyMap<string, string>;
  /** The content of the ring's file. */
  #rings: { readonly seq: number; readonly leftRing?: number };
  readonly #writes = new WriteQueue(({ what }, error) => this.#explain(what, error));
  /** Copies from the last listing. They can be cached, because their files never change. */
  #copies: readonly SetAsideCopy[] = [];
  /** Copies that are not on the disk yet, by their texts. */
  readonly #unwritten = new Map<string, SetAsideCopy>();
  /** File names of the copies written since the start, by the name that they had while pending. */
  readonly #written = new Map<string, string>();
  /** True when `cib.json` is one that may become an older generation. */
  #isCurrentGood: boolean;
  /** The text of `cib.json` as this process has written it; "": not yet. */
  #lastText = "";

  constructor({ folder, log }: DiskPorts) {
    this.#folder = folder;
    this.#log = log;
    this.#refusals = findNewerFiles(folder);
    for (const problem of this.#refusals.values())
      log({ level: "warning", event: "storeRefused", fields: { problem } });
    this.#cibAtStart = readCibFiles(folder);
    this.#notesAtStart = readNotes(folder, this.#cibAtStart);
    this.#isCurrentGood = this.#cibAtStart.kind === "found";
    this.#ringSeqAtStart = readRingSeq(folder);
    const { kind: _, ...rings } = this.#ringSeqAtStart;
    this.#rings = "seq" in rings ? rings : { seq: -1 };
    if (this.#cibAtStart.kind === "damaged") {
      const fields = { problem: this.#cibAtStart.problem, recoveredFrom: this.#cibAtStart.from };
      log({ level: "error", event: "cibDamaged", fields });
    }
  }

  readCib(): CibOnDisk {
    return this.#cibAtStart;
  }

  /** The notes beside that CIB. */
  readNotes(): CibNotes {
    return this.#notesAtStart;
  }

  readRingSeq(): RingSeqOnDisk {
    return this.#ringSeqAtStart;
  }

  /** Changes of the CIB that no other node has. */
  readUnshared(): readonly UnsharedChange[] {
    return decodeUnshared(readOptional(join(this.#folder, UNSHARED_FILE), UNSHARED_KIND));
  }

  /** An unreadable file may have held a promise of this node, and proves none of the peer. */
  readPromises(): StoredPromises {
    try {
      const text = readFileSync(join(this.#folder, PROMISES_FILE), "utf8");
      const opened = openRecord(PROMISES_KIND, text);
      const read = openPromises(PROMISES_FILE, opened.kind === "good" ? opened.content : null);
      return read.kind === "opened" ? read.value : { isGiven: true, isHeld: false };
    } catch (error) {
      return { isGiven: codeOf(error) !== "ENOENT", isHeld: false };
    }
  }

  writePromises(promises: StoredPromises, done: (problem: string | null) => void): void {
    const path = join(this.#folder, PROMISES_FILE);
    const write = async (): Promise<void> => {
      if (promises.isGiven || promises.isHeld) {
        return replaceFile(path, sealRecord(PROMISES_KIND, promises));
      }
      // A read-only file system refuses to remove even a file that does not exist.
      if (existsSync(path)) await unlink(path);
      await syncFolder(this.#folder);
    };
    this.#writeUnlessRefused({ what: PROMISES_FILE, write, afterFailure: "drop" }, done);
  }

  /** Null: none is stored. An unreadable file may have named anything. */
  readPeerMark(): PeerExemptions | null {
    const path = join(this.#folder, LEFT_FILE);
    if (!existsSync(path)) return null;
    const opened = openLeftOnPeer(path, readOptional(path, LEFT_KIND));
    if (opened.kind === "opened") return opened.value;
    if (!this.#refusals.has(LEFT_FILE)) {
      const problem = `${opened.problem}: resources count as held by the peer until it is back`;
      this.#log({ level: "error", event: "diskFailed", fields: { problem } });
    }
    return { ids: [], fencing: "off", isDamaged: true };
  }

  /** The file is a list of ids. Its last entry may be about fencing instead. */
  writePeerMark({ ids, fencing }: PeerExemptions, done: (problem: string | null) => void): void {
    const list = fencing === "off" ? ids : [...ids, { fencing }];
    this.#writeList({ file: LEFT_FILE, kind: LEFT_KIND }, list, done);
  }

  writeCib({ cib, notes }: NotedCib, done: (problem: string | null) => void): void {
    // Sealed at once: what is written is what was given, whatever happens meanwhile.
    const text = sealCib(cib, notes);
    const write = async (): Promise<void> => {
      await replaceFile(join(this.#folder, CIB_FILE), text, () => this.#keepGeneration(text));
      this.#isCurrentGood = true;
      this.#lastText = text;
    };
    this.#writes.add({ what: CIB_FILE, write, afterFailure: "drop" }, done);
  }

  writeUnshared(changes: readonly UnsharedChange[], done: (problem: string | null) => void): void {
    this.#writeList({ file: UNSHARED_FILE, kind: UNSHARED_KIND }, changes, done);
  }

  /** An empty list is stored by removing the file. */
  #writeList(
    { file, kind }: { readonly file: string; readonly kind: string },
    list: readonly unknown[],
    done: (problem: string | null) => void,
  ): void {
    const path = join(this.#folder, file);
    const write = async (): Promise<void> => {
      if (list.length > 0) return replaceFile(path, sealRecord(kind, list));
      await unlink(path).catch(ignoreMissing);
      await syncFolder(this.#folder);
    };
    this.#writeUnlessRefused({ what: file, write, afterFailure: "latest" }, done);
  }

  setAside({ cib, lost }: LostCib, label: string, done: (problem: string | null) => void): void {
    const text = sealCopy(cib, lost);
    const words = label.replace(/[^A-Za-z0-9._-]+/g, "-").slice(0, LABEL_MAX_CHARACTERS);
    const version = renderCibVersion(cib.version);
    const stem = `cib.set-aside-${version}-${words}`;
    this.#unwritten.set(text, { name: version, lost });
    const write = async (): Promise<void> => {
      this.#written.set(version, await this.#createCopy(stem, text));
      this.#unwritten.delete(text);
    };
    this.#writes.add({ what: stem, write, afterFailure: "first" }, done);
  }

  dropSetAside(name: string, done: (problem: string | null) => void): void {
    const write = () =>
      unlink(join(this.#folder, this.#written.get(name) ?? name)).catch(ignoreMissing);
    this.#writes.add({ what: name, write, afterFailure: "drop" }, done);
  }

  async #createCopy(stem: string, text: string): Promise<string> {
    for (let number = 1; number <= SAME_LABEL_MAX; number++) {
      const name = `${stem}${number === 1 ? "" : `-${number}`}.json`;
      if (await createFile(join(this.#folder, name), text)) return name;
      if (readFileSync(join(this.#folder, name), "utf8") === text) return name;
    }
    throw new Error(`${SAME_LABEL_MAX} other copies already have this name`);
  }

  /**
   * Copies that were set aside, by the names of their files; the previous list while the folder is
   * unreadable.
   */
  listSetAside(): readonly SetAsideCopy[] {
    const known = new Map(this.#copies.map((copy) => [copy.name, copy]));
    let names: readonly string[];
    try {
      names = readdirSync(this.#folder);
    } catch {
      // A query for the status must not end the agent because of a broken disk.
      return [...this.#copies, ...this.#unwritten.values()];
    }
    this.#copies = names
      .filter((name) => SET_ASIDE_NAME.test(name))
      .sort()
      .map((name) => known.get(name) ?? { name, lost: this.#readLost(name) });
    return [...this.#copies, ...this.#unwritten.values()];
  }

  #readLost(name: string): readonly UnsharedChange[] {
    try {
      return readLost(readFileSync(join(this.#folder, name), "utf8"));
    } catch {
      return []; // It has been removed meanwhile.
    }
  }

  writeRingSeq(seq: number, done: (problem: string | null) => void): void {
    // The stored number never goes down.
    const write = async () => (seq > this.#rings.seq ? this.#writeRings({ seq }) : undefined);
    this.#writeUnlessRefused({ what: RING_FILE, write, afterFailure: "latest" }, done);
  }

  writeLeftRing(leftRing: number, done: (problem: string | null) => void): void {
    const write = () => this.#writeRings({ seq: Math.max(this.#rings.seq, leftRing), leftRing });
    this.#writeUnlessRefused({ what: RING_FILE, write, afterFailure: "drop" }, done);
  }

  async #writeRings(changed: { readonly seq: number; readonly leftRing?: number }): Promise<void> {
    const rings = { ...this.#rings, ...changed };
    await replaceFile(join(this.#folder, RING_FILE), sealRecord(RING_KIND, rings));
    this.#rings = rings;
  }

  /** A write to a file with a newer format fails as on a read-only disk, and is not retried. */
  #writeUnlessRefused(write: Write, done: (problem: string | null) => void): void {
    const refusal = this.#refusals.get(write.what);
    if (refusal === undefined) this.#writes.add(write, done);
    else setImmediate(() => done(refusal));
  }

  /** Resolves when all writes asked for have ended; later ones are refused. */
  close(): Promise<void> {
    return this.#writes.close();
  }

  #explain(what: string, error: unknown): string {
    const problem = `${what} in ${this.#folder}: not written: ${messageOf(error)}`;
    this.#log({ level: "error", event: "diskFailed", fields: { problem } });
    return problem;
  }

  /**
   * Makes the present file the newest generation. It is linked, not renamed: there is no moment
   * without a `cib.json`. A crash between two steps leaves a gap in the numbers, no more.
   */
  async #keepGeneration(text: string): Promise<void> {
    const path = (name: string): string => join(this.#folder, name);
    if (!this.#isCurrentGood) {
      // A damaged file that could not be moved at the start must not be written over either.
      if (this.#cibAtStart.kind === "damaged" && hasFile(this.#folder, CIB_FILE)) {
        const said = moveAside(this.#folder, CIB_FILE);
        if (hasFile(this.#folder, CIB_FILE)) throw new Error(`the damaged file was ${said}`);
      }
      return;
    }
    if (!hasFile(this.#folder, CIB_FILE)) return; // Somebody removed it: nothing to keep.
    if (text === this.#lastText) return; // The same content again: nothing is lost.
    for (let number = GENERATIONS_MAX - 1; number >= 1; number--) {
      const next = path(generationName(number + 1));
      await rename(path(generationName(number)), next).catch(ignoreMissing);
    }
    const newest = path(generationName(1));
    await unlink(newest).catch(ignoreMissing);
    await link(path(CIB_FILE), newest);
  }
}

/** The agent starts without these files. Each counts as unreadable, to be on the safe side. */
function findNewerFiles(folder: string): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const name of [RING_FILE, PROMISES_FILE, LEFT_FILE, UNSHARED_FILE]) {
    const refusal = refuseNewerRecord(join(folder, name), readText(join(folder, name)));
    if (refusal !== null) found.set(name, refusal);
  }
  const addresses = openJsonFile(join(folder, WITNESS_ADDRESSES_FILE), openWitnessAddresses);
  if (addresses?.kind === "newer") found.set(WITNESS_ADDRESSES_FILE, addresses.problem);
  return found;
}

function ignoreMissing(error: unknown): void {
  if (codeOf(error) !== "ENOENT") throw error;
}

function hasFile(folder: string, name: string): boolean {
  return readdirSync(folder).includes(name);
}

function cleanLeftovers({ folder, log }: DiskPorts): void {
  for (const name of readdirSync(folder)) {
    if (!/^(cib|ring-seq|unshared|left-on-peer)/.test(name) || !name.endsWith(TEMPORARY_SUFFIX))
      continue;
    try {
      unlinkSync(join(folder, name));
      log({ level: "info", event: "diskCleaned", fields: { file: name } });
    } catch (error) {
      // On a read-only disk the agent still starts and says so; the leftover is never read.
      const fields = { problem: `${name}: not removed: ${messageOf(error)}` };
      log({ level: "warning", event: "diskFailed", fields });
    }
  }
}

/** The notes in the file that the CIB was read from. */
function readNotes(folder: string, found: CibOnDisk): CibNotes {
  const name = found.kind === "found" ? CIB_FILE : found.kind === "damaged" ? found.from : "";
  return name === "" ? NO_NOTES : readCibNotes(readFileSync(join(folder, name), "utf8"));
}

function readRingSeq(folder: string): RingSeqOnDisk {
  let text: string;
  try {
    text = readFileSync(join(folder, RING_FILE), "utf8");
  } catch (error) {
    if (codeOf(error) === "ENOENT") return { kind: "absent" };
    return { kind: "damaged", problem: `${RING_FILE}: ${messageOf(error)}` };
  }
  const opened = openRecord(RING_KIND, text);
  if (opened.kind === "bad") return { kind: "damaged", problem: `${RING_FILE}: ${opened.problem}` };
  const read = openRingNumber(RING_FILE, opened.content);
  if (read.kind === "opened") return { kind: "found", ...read.value };
  return { kind: "damaged", problem: `${RING_FILE}: not a whole number` };
}

/** The content of a record without which an agent can still start; null: it cannot be read. */
function readOptional(path: string, kind: string): unknown {
  try {
    const opened = openRecord(kind, readFileSync(path, "utf8"));
    return opened.kind === "good" ? opened.content : null;
  } catch {
    return null;
  }
}

const DAMAGED_MAX = 1000;

/** The CIB on disk. `cib` is unchecked JSON of the right checksum; the configuration checks it. */
type CibOnDisk =
  | { readonly kind: "absent" }
  | { readonly kind: "found"; readonly cib: unknown }
  | {
      readonly kind: "damaged";
      /** The damage, in one line for people, with what was done about it. */
      readonly problem: string;
      /** The newest older generation that is good; null when there is none. */
      readonly recovered: unknown;
      /** The file that `recovered` is from, "" when there is none. */
      readonly from: string;
    };

/**
 * Reads the CIB at the start. A damaged file is never used and never deleted: it is moved aside as
 * `cib.damaged-N.json`, and the newest good generation is read instead. Throws only when the folder
 * itself cannot be read.
 */
function readCibFiles(folder: string): CibOnDisk {
  const names = new Set(readdirSync(folder));
  const current = readOne(folder, CIB_FILE);
  if (current.kind === "good") return { kind: "found", cib: current.content };
  const generations = Array.from({ length: GENERATIONS_MAX }, (_, index) =>
    generationName(index + 1),
  ).filter((name) => names.has(name));
  const wasThere = names.has(CIB_FILE);
  if (!wasThere && generations.length === 0) return { kind: "absent" };
  const problems = [
    wasThere
      ? `${CIB_FILE}: ${current.problem}; ${moveAside(folder, CIB_FILE)}`
      : `${CIB_FILE}: missing, but older generations exist`,
  ];
  for (const name of generations) {
    const opened = readOne(folder, name);
    if (opened.kind === "good") {
      problems.push(`${name} is used instead`);
      const problem = problems.join("; ");
      return { kind: "damaged", problem, recovered: opened.content, from: name };
    }
    problems.push(`${name}: ${opened.problem}; ${moveAside(folder, name)}`);
  }
  problems.push("no good generation is left");
  return { kind: "damaged", problem: problems.join("; "), recovered: null, from: "" };
}

/**
 * Returns a function that says what is wrong with the CIB's file while an agent runs; "": nothing,
 * or there is none. A good file is not read again until it changes: a long one holds up the agent.
 */
export function openCibCheck(folder: string): () => string {
  let goodFile: string | null = null;
  return () => {
    const file = identify(join(folder, CIB_FILE));
    if (file === null || file === goodFile) return "";
    const found = readOne(folder, CIB_FILE);
    goodFile = found.kind === "good" ? file : null;
    return found.kind === "good" ? "" : `${CIB_FILE}: ${found.problem}`;
  };
}

/** A stamp that changes whenever the file does; null: the file does not exist. */
function identify(path: string): string | null {
  try {
    const found = statSync(path, { throwIfNoEntry: false });
    return found === undefined ? null : [found.ino, found.size, found.ctimeMs].join(" ");
  } catch {
    return ""; // The attempt to read it will report the error.
  }
}

/** Moves a damaged file to the first free `cib.damaged-N.json`; returns the outcome in words. */
function moveAside(folder: string, name: string): string {
  for (let number = 1; number <= DAMAGED_MAX; number++) {
    const aside = `cib.damaged-${number}.json`;
    try {
      // A link refuses an existing name, a rename would replace another damaged file.
      linkSync(join(folder, name), join(folder, aside));
      unlinkSync(join(folder, name));
      return `kept as ${aside}`;
    } catch (error) {
      if (codeOf(error) === "EEXIST") continue;
      return `not moved aside: ${messageOf(error)}`;
    }
  }
  return `not moved aside: ${DAMAGED_MAX} damaged files are already kept`;
}

function readOne(folder: string, name: string): ReturnType<typeof openCib> {
  try {
    return openCib(readFileSync(join(folder, name), "utf8"));
  } catch (error) {
    const problem = `cannot be read: ${messageOf(error)}`;
    return { kind: "bad", problem };
  }
}

/** Most pending writes, including failed ones that are still to be retried. */
const WAITING_MAX = 64;

/** One write; `write` rejects when it fails. */
export interface Write {
  /** For people: the thing that is written. */
  readonly what: string;
  readonly write: () => Promise<void>;
  /**
   * Treatment of a failed write. `drop`: not retried; the caller asks again. `latest`: retried
   * before the next write, unless that write replaces the same thing. `first`: retried too, and no
   * `drop` write runs until it succeeds, because that would destroy the content that this one
   * saves.
   */
  readonly afterFailure: "drop" | "latest" | "first";
}

/** Writes one at a time, in the order in which they were asked for. */
class WriteQueue {
  readonly #onFailure: (write: Write, error: unknown) => string;
  /** Resolves after the last write that was asked for. */
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;
  #owed: readonly Write[] = [];
  #isClosed = false;

  /** `onFailure` makes one clear line of a failure; it is called once for each write. */
  constructor(onFailure: (write: Write, error: unknown) => string) {
    this.#onFailure = onFailure;
  }

  /** Never throws: `done` gets null, or why it was not written. */
  add(write: Write, done: (problem: string | null) => void): void {
    const isFull = this.#waiting + this.#owed.length >= WAITING_MAX;
    if (isFull || this.#isClosed) {
      const why = isFull ? `${WAITING_MAX} writes are already waiting` : "closed";
      setImmediate(() => done(`${write.what}: not written: ${why}`));
      return;
    }
    this.#waiting += 1;
    this.#last = this.#last.then(async () => {
      const problem = await this.#run(write);
      this.#waiting -= 1;
      done(problem);
    });
  }

  /** Resolves when all writes asked for have ended; later ones are refused. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#last;
  }

  async #run(write: Write): Promise<string | null> {
    try {
      await this.#makeUpFor(write);
      await write.write();
      return null;
    } catch (error) {
      if (write.afterFailure !== "drop") this.#owed = [...this.#owed, write];
      return this.#onFailure(write, error);
    }
  }

  async #makeUpFor(next: Write): Promise<void> {
    const isNewer = ({ what, afterFailure }: Write): boolean =>
      afterFailure === "latest" && what === next.what;
    const owed = this.#owed.filter((one) => !isNewer(one));
    this.#owed = [];
    let problem: unknown = null;
    for (const one of owed) {
      try {
        await one.write();
      } catch (error) {
        this.#owed = [...this.#owed, one];
        if (one.afterFailure === "first") problem ??= error;
      }
    }
    if (problem !== null && next.afterFailure === "drop") throw problem;
  }
}

/** Suffix of files that are being written; after a crash they are leftovers. */
export const TEMPORARY_SUFFIX = ".writing";
const FILE_MODE = 0o600;

/**
 * Writes a file that replaces `path` at once and survives a loss of power: temporary file, fsync,
 * `beforeRename`, rename, fsync of the folder. On failure the old file stays; rejects.
 */
export async function replaceFile(
  path: string,
  text: string,
  beforeRename?: () => Promise<void>,
): Promise<void> {
  const temporary = await writeTemporary(path, text);
  try {
    await beforeRename?.();
    await rename(temporary, path);
  } catch (error) {
    await unlink(temporary).catch(() => {}); // The first failure is the one to tell.
    throw error;
  }
  await syncFolder(dirname(path));
}

/** Writes a new file durably. False when there is one of that name: it is left alone. */
async function createFile(path: string, text: string): Promise<boolean> {
  const temporary = await writeTemporary(path, text);
  try {
    await link(temporary, path);
  } catch (error) {
    if (codeOf(error) === "EEXIST") return false;
    throw error;
  } finally {
    await unlink(temporary).catch(() => {}); // A leftover is cleaned at the next start.
  }
  await syncFolder(dirname(path));
  return true;
}

/** Makes renames, links and removals in the folder durable. */
async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

async function writeTemporary(target: string, text: string): Promise<string> {
  const path = `${target}${TEMPORARY_SUFFIX}`;
  let handle: FileHandle | null = null;
  try {
    handle = await open(path, "w", FILE_MODE);
    await handle.writeFile(text);
    await handle.sync();
    await handle.close();
    return path;
  } catch (error) {
    await handle?.close().catch(() => {}); // The first failure is the one to tell.
    await unlink(path).catch(() => {});
    throw error;
  }
}
