import type { Cib, CibNotes, UnsharedChange } from "../core/model/index.ts";

/** A configuration that lost against the peer's, with the local changes that were lost with it. */
export interface LostCib {
  readonly cib: Cib;
  readonly lost: readonly UnsharedChange[];
}

/** A configuration with the notes that are stored beside it. */
export interface NotedCib {
  readonly cib: Cib;
  readonly notes: CibNotes;
}

/** The CIB's place on disk. Every call ends in its callback; failures are values. */
export interface Disk {
  /**
   * Writes the CIB durably: temporary file, fsync, rename, fsync of the folder. The previous
   * content, if it differs, is kept as an older generation. Calls `done(null)` only after all of
   * that, or `done` with a one-line problem.
   */
  writeCib(noted: NotedCib, done: (problem: string | null) => void): void;
  /** Remembers the changes of the CIB that no other node has. */
  writeUnshared(changes: readonly UnsharedChange[], done: (problem: string | null) => void): void;
  /** Stores a configuration that lost, with the reason (`label`) in its file name. */
  setAside(copy: LostCib, label: string, done: (problem: string | null) => void): void;
  /** Removes such a copy, by its name as it was listed. */
  dropSetAside(name: string, done: (problem: string | null) => void): void;
  /** Remembers the highest ring sequence number seen. */
  writeRingSeq(seq: number, done: (problem: string | null) => void): void;
}
