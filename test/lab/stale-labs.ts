import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { endNamespacesNow, startTimeOf } from "./namespaces.ts";
import { ordinaryUser } from "./ordinary-user.ts";
import { repositoryRoot } from "./repository-root.ts";

const USER = ordinaryUser();
/** The folder of this user's labs: on the real disk, where a sync costs what it costs. */
export const LABS_FOLDER = `/var/tmp/lb-cluster-lab${USER === undefined ? "" : `-${USER}`}`;

/** A process, told from a later one of the same pid by its start time. */
interface ProcessMark {
  readonly pid: number;
  readonly startTime: string;
}

/** Written into each lab's folder at every change, so that a later run can clean up after it. */
export interface LabRecord {
  readonly owner: ProcessMark;
  readonly inits: readonly ProcessMark[];
  readonly kept: boolean;
  /** Top folder of the checkout that made it; records of older checkouts have none. */
  readonly checkout?: string;
}

const RECORD_FILE = "lab.json";

/** Makes a new lab's folder; its name is not used by any other. */
export function makeLabFolder(): string {
  mkdirSync(LABS_FOLDER, { recursive: true, mode: 0o700 });
  const folder = join(LABS_FOLDER, `${process.pid}-${process.hrtime.bigint().toString(36)}`);
  mkdirSync(folder, { mode: 0o700 });
  return folder;
}

/** Notes which processes belong to the lab. */
export function writeLabRecord(folder: string, initPids: readonly number[], kept: boolean): void {
  const checkout = repositoryRoot();
  const record: LabRecord = { owner: mark(process.pid), inits: initPids.map(mark), kept, checkout };
  writeFileSync(join(folder, RECORD_FILE), `${JSON.stringify(record)}\n`);
}

/** Removes what killed runs of this checkout left, and of checkouts that are gone. */
export function removeStaleLabs(): void {
  for (const folder of foldersIn(LABS_FOLDER)) {
    const record = readLabRecord(folder);
    if (!isAbandoned(folder, record) || record?.kept === true) continue;
    if (isOurs(record)) removeRecorded(folder, record);
  }
}

/** A lab that was left as it is, and whose it is. */
export interface ForeignLab {
  readonly name: string;
  /** "" when its record does not say. */
  readonly checkout: string;
}

/**
 * Removes labs that no process owns any more, the kept ones too: those of this checkout, or the one
 * with this name, whoever made it.
 */
export function removeKeptLabs(
  name: string | null,
  labs = LABS_FOLDER,
): {
  readonly removed: readonly string[];
  readonly foreign: readonly ForeignLab[];
} {
  const removed: string[] = [];
  const foreign: ForeignLab[] = [];
  for (const folder of foldersIn(labs)) {
    const record = readLabRecord(folder);
    if (!isAbandoned(folder, record)) continue;
    if (name === null ? isOurs(record) : basename(folder) === name) {
      removeRecorded(folder, record);
      removed.push(folder);
    } else {
      foreign.push({ name: basename(folder), checkout: record?.checkout ?? "" });
    }
  }
  return { removed, foreign };
}

function isAbandoned(folder: string, record: LabRecord | undefined): boolean {
  return record === undefined ? !ownerMayBeStarting(folder) : !isSame(record.owner);
}

/** A lab without a record, which was killed before anything started, is everybody's. */
function isOurs(record: LabRecord | undefined): boolean {
  if (record === undefined) return true;
  const { checkout } = record;
  return checkout !== undefined && (checkout === repositoryRoot() || !existsSync(checkout));
}

function removeRecorded(folder: string, record: LabRecord | undefined): void {
  const inits = (record?.inits ?? []).filter(isSame);
  removeLab(
    folder,
    inits.map(({ pid }) => pid),
  );
}

/** Ends these sets of namespaces and deletes the lab's folder. */
export function removeLab(folder: string, initPids: readonly number[]): void {
  endNamespacesNow(initPids);
  rmSync(folder, { recursive: true, force: true, maxRetries: 20, retryDelay: 50 });
}

function foldersIn(labs: string): string[] {
  const owner = lstatSync(labs, { throwIfNoEntry: false })?.uid;
  if (owner === undefined) return []; // No lab was ever made here.
  // Anybody can make this name in /var/tmp, and what is found in it gets deleted.
  if (owner !== process.getuid?.()) throw new Error(`lab: ${labs} belongs to another user`);
  return readdirSync(labs).map((name) => join(labs, name));
}

function readLabRecord(folder: string): LabRecord | undefined {
  try {
    const record: unknown = JSON.parse(readFileSync(join(folder, RECORD_FILE), "utf8"));
    return isLabRecord(record) ? record : undefined;
  } catch {
    return undefined; // Killed before it was written: then nothing was started either.
  }
}

function isLabRecord(value: unknown): value is LabRecord {
  if (typeof value !== "object" || value === null) return false;
  return "owner" in value && "inits" in value && Array.isArray(value.inits) && "kept" in value;
}

/** A folder without a record belongs to a lab that is just being made, if its pid is alive. */
function ownerMayBeStarting(folder: string): boolean {
  const pid = Number(/\/(\d+)-[^/]*$/.exec(folder)?.[1]);
  return startTimeOf(pid) !== undefined;
}

function mark(pid: number): ProcessMark {
  return { pid, startTime: startTimeOf(pid) ?? "" };
}

function isSame({ pid, startTime }: ProcessMark): boolean {
  return startTimeOf(pid) === startTime;
}
