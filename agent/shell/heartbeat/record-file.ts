/** The ownership record in the run folder: it outlives processes, and ends with the boot. */
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../../base/index.ts";
import { openJsonFile, setAsideIfNewer } from "../../../linux/json-file.ts";
import { OWNERSHIP_FORMAT, openOwnership } from "../../../migrations/index.ts";
import { GUARD_PID_FILE, markOf, OWNERSHIP_FILE, readRunFile } from "../../../proto/guard-files.ts";
import type { HeartbeatReport, OwnershipRecord } from "../../core/model/index.ts";
import { hostMonotonicMs } from "./own-process.ts";

/** The core's clock begins with the process, so the file has its times on that of the host. */
const STARTED_AT_HOST_MS = Math.round(hostMonotonicMs() - performance.now());

/** Most decisions that wait for the next agent's log. */
const UNLOGGED_MAX = 16;

export type DecisionReport = HeartbeatReport & { readonly kind: "decided" };

type Stored = OwnershipRecord & {
  readonly serverPorts: readonly number[];
  readonly unlogged?: readonly DecisionReport[];
};

/** Reads the record of the previous guard, and writes that of this one. */
export class RecordFile {
  /** What the previous guard has left. */
  readonly found: Stored | null;
  serverPorts: readonly number[];
  readonly #folder: string | undefined;
  readonly #onWarning: (text: string) => void;
  #read: (() => OwnershipRecord) | null = null;
  #isDue = false;
  #isFailing = false;
  #written = "";
  #unlogged: readonly DecisionReport[] = [];

  /** Without a folder nothing is found or stored. */
  constructor(folder: string | undefined, onWarning: (text: string) => void) {
    this.#folder = folder;
    this.#onWarning = onWarning;
    this.found = folder === undefined ? null : readRecord(join(folder, OWNERSHIP_FILE), onWarning);
    this.serverPorts = this.found?.serverPorts ?? [];
  }

  /** Writes the record if it differs, once for all changes of a turn of the event loop. */
  store(read = this.#read): void {
    this.#read = read;
    if (this.#isDue || read === null) return;
    this.#isDue = true;
    setImmediate(() => {
      this.#isDue = false;
      this.#writeRecord();
    });
  }

  /** Writes the record at once. If that fails, it removes the outdated one. */
  flush(): void {
    if (this.#folder === undefined || this.#read === null || this.#writeRecord()) return;
    try {
      rmSync(join(this.#folder, OWNERSHIP_FILE), { force: true });
    } catch (error) {
      this.#onWarning(`an outdated ${OWNERSHIP_FILE} cannot be removed: ${messageOf(error)}`);
    }
  }

  /** Keeps a decision until the next guard passes it to its agent. */
  keepForLog(decision: DecisionReport): void {
    this.#unlogged = [...this.#unlogged, decision].slice(-UNLOGGED_MAX);
    this.store();
  }

  /** Names this process as the guard of the host. False: a successor could not find it. */
  register(): boolean {
    if (this.#folder === undefined) return false;
    const mark = markOf(process.pid);
    if (readRunFile(this.#folder, GUARD_PID_FILE) === mark) return true;
    this.#written = ""; // Whoever has removed the one file may have removed both.
    return this.#write(GUARD_PID_FILE, mark);
  }

  #writeRecord(): boolean {
    const text = JSON.stringify({
      format: OWNERSHIP_FORMAT,
      ...(this.#read && shiftTimes(this.#read(), STARTED_AT_HOST_MS)),
      serverPorts: this.serverPorts,
      unlogged: this.#unlogged,
    });
    if (text !== this.#written) this.#written = this.#write(OWNERSHIP_FILE, text) ? text : "";
    return text === this.#written;
  }

  #write(name: string, text: string): boolean {
    if (this.#folder === undefined) return true;
    const path = join(this.#folder, name);
    try {
      writeFileSync(`${path}.new`, text, { mode: 0o644 });
      renameSync(`${path}.new`, path);
      this.#isFailing = false;
    } catch (error) {
      const effect = "addresses may be lost while lb-agent is down";
      if (!this.#isFailing) this.#onWarning(`${path}: ${messageOf(error)}; ${effect}`);
      this.#isFailing = true;
    }
    return !this.#isFailing;
  }
}

function shiftTimes<Given extends OwnershipRecord>(record: Given, byMs: number): Given {
  const { right } = record;
  if (right.limit === null) return record;
  const { renewsUntil, removesAt } = right.limit;
  const limit = { renewsUntil: renewsUntil + byMs, removesAt: removesAt + byMs };
  return { ...record, right: { ...right, limit } };
}

/** Without a usable record, each address counts as held until the agent has probed it. */
function readRecord(path: string, onWarning: (text: string) => void): Stored | null {
  const refusal = setAsideIfNewer(path, OWNERSHIP_FORMAT);
  if (refusal !== null) onWarning(refusal);
  const opened = openJsonFile(path, openOwnership);
  if (opened?.kind === "opened") return shiftTimes(opened.value, -STARTED_AT_HOST_MS);
  if (opened?.kind === "damaged") {
    onWarning(`${opened.problem}; each address counts as held until lb-agent has probed it`);
  }
  return null;
}
