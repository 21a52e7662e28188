/** Holds the drain record in memory, and keeps its file current. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { DRAIN_RECORD_FILE, messageOf } from "../../base/index.ts";
import type { AddressEntry } from "../drain-port.ts";
import { setAsideIfNewer } from "../json-file.ts";
import {
  DRAIN_FORMAT,
  type DrainRecord,
  digestOf,
  readDrainRecord,
  writeDrainRecord,
} from "./drain-record.ts";
import { readOlderFiles } from "./older-files.ts";

/** The only writer of one record. A change reaches the kernel by `reconcile`. */
export class DrainStore {
  readonly #path: string;
  readonly #warn: (problem: string) => void;
  #record: DrainRecord;
  #olderPaths: readonly string[] = [];
  #isSaved = true;

  /** OCF executables run side by side, so each names its `resource` and gets a file of its own. */
  constructor(runFolder: string, warn: (problem: string) => void, resource?: string) {
    this.#path = join(runFolder, resource ? `drain-${digestOf(resource)}.json` : DRAIN_RECORD_FILE);
    this.#warn = warn;
    const refusal = setAsideIfNewer(this.#path, DRAIN_FORMAT);
    if (refusal !== null) warn(refusal);
    const stored = readDrainRecord(this.#path);
    const older = readOlderFiles(runFolder, resource);
    this.#record = stored ?? older.record;
    this.#olderPaths = older.paths;
    if (older.paths.length > 0) this.update({});
  }

  get record(): DrainRecord {
    return this.#record;
  }

  entryOf(resource: string): AddressEntry {
    return this.#record.addresses[digestOf(resource)] ?? {};
  }

  /** Sets members of an address's entry; `undefined` removes one. */
  updateEntry(resource: string, change: AddressEntry): void {
    const key = digestOf(resource);
    const { [key]: before, ...others } = this.#record.addresses;
    const entry = { ...before, ...change };
    const isEmpty = Object.values(entry).every((member) => member === undefined);
    if (isEmpty && before === undefined) return;
    this.update({ addresses: isEmpty ? others : { ...this.#record.addresses, [key]: entry } });
  }

  /** The changes of one turn of the event loop share a write: many addresses move together. */
  update(change: Partial<DrainRecord>): void {
    this.#record = { ...this.#record, ...change };
    if (this.#isSaved) process.nextTick(() => this.save());
    this.#isSaved = false;
  }

  /** Writes pending changes now. If that fails, the move continues from memory. */
  save(): void {
    if (this.#isSaved) return;
    this.#isSaved = true;
    try {
      writeDrainRecord(this.#path, this.#record);
      for (const path of this.#olderPaths) rmSync(path, { force: true });
      this.#olderPaths = [];
    } catch (error) {
      this.#warn(`a restart of the agent would end the drain: ${messageOf(error)}`);
    }
  }
}
