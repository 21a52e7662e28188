/** Holds the drain record in memory, and keeps its file current. */
import { join } from "node:path";
import { DRAIN_RECORD_FILE, messageOf } from "../../base/index.ts";
import type { AddressEntry } from "../drain-port.ts";
import { setAsideIfNewer } from "../json-file.ts";
import {
  DRAIN_FORMAT,
  type DrainRecord,
  digestOf,
  EMPTY_RECORD,
  readDrainRecord,
  writeDrainRecord,
} from "./drain-record.ts";

/** The only writer of one record. A change reaches the kernel by `reconcile`. */
export class DrainStore {
  readonly #path: string;
  readonly #warn: (problem: string) => void;
  #record: DrainRecord;
  #isSaved = true;

  /** OCF executables run side by side, so each names its `resource` and gets a file of its own. */
  constructor(runFolder: string, warn: (problem: string) => void, resource?: string) {
    this.#path = join(runFolder, resource ? `drain-${digestOf(resource)}.json` : DRAIN_RECORD_FILE);
    this.#warn = warn;
    const refusal = setAsideIfNewer(this.#path, DRAIN_FORMAT);
    if (refusal !== null) warn(refusal);
    this.#record = readDrainRecord(this.#path) ?? EMPTY_RECORD;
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
    } catch (error) {
      this.#warn(`a restart of the agent would end the drain: ${messageOf(error)}`);
    }
  }
}
