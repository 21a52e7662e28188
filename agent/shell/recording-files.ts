import { type FileHandle, mkdir, open, readdir, stat, unlink } from "node:fs/promises";
import { join } from "node:path";
import { messageOf } from "../../base/index.ts";
import type { WriteLog } from "./event-log.ts";
import { LOGGED_AGAIN_AFTER_MS } from "./malfunctions.ts";

const FILE_MODE = 0o600;
const FOLDER_MODE = 0o750;
const FILE_NAME = /^recording-[\dTZ.-]+\.rec$/;
/** Largest total size of the old files when a new one begins, which may add a third of that. */
const BYTES_MAX = 24 * 1024 * 1024;
/** An agent in a crash loop begins a small file each time. */
const FILES_MAX = 100;

/** The folder of the recordings, its size limit, and the log for failures. */
export interface RecordingPorts {
  readonly folder: string;
  readonly log: WriteLog;
  readonly bytesMax?: number;
}

interface Batch {
  readonly isNew: boolean;
  readonly lines: string[];
}

/** The files of the recordings. Their folder is made at the first write. */
export class RecordingFiles {
  readonly #folder: string;
  readonly #bytesMax: number;
  readonly #log: WriteLog;
  /** Time at which the present failure was last logged; null: writing works. */
  #failedAtMs: number | null = null;
  #batches: Batch[] = [];
  #file: FileHandle | null = null;
  /** The time in the name of the latest file. */
  #begunAtMs = 0;
  /** Bytes of whole lines in it. */
  #size = 0;

  constructor({ folder, log, bytesMax = BYTES_MAX }: RecordingPorts) {
    this.#log = log;
    this.#folder = folder;
    this.#bytesMax = bytesMax;
  }

  /** Begins a new file for all later lines; the oldest files are deleted if there are too many. */
  beginFile(): void {
    this.#batches.push({ isNew: true, lines: [] });
  }

  write(lines: string): void {
    const last = this.#batches.at(-1);
    if (last === undefined) this.#batches.push({ isNew: false, lines: [lines] });
    else last.lines.push(lines);
  }

  /**
   * Writes what was given, without waiting for the disk itself. False: it could not be written, and
   * is lost; the log says why, rarely while it lasts. Never rejects.
   */
  async flush(): Promise<boolean> {
    const batches = this.#batches;
    this.#batches = [];
    try {
      for (const { isNew, lines } of batches) {
        if (isNew) await this.#openNext();
        await this.#append(Buffer.from(lines.join("")));
      }
      this.#failedAtMs = null;
    } catch (error) {
      if (performance.now() - (this.#failedAtMs ?? -Infinity) < LOGGED_AGAIN_AFTER_MS) return false;
      this.#failedAtMs = performance.now();
      const fields = { problem: `recording in ${this.#folder}: not written: ${messageOf(error)}` };
      this.#log({ level: "warning", event: "recordingFailed", fields });
    }
    return this.#failedAtMs === null;
  }

  async #append(bytes: Buffer): Promise<void> {
    const file = this.#file;
    if (file === null || bytes.length === 0) return;
    try {
      // Somebody has cleaned up: further lines would go to a deleted file.
      if ((await file.stat()).nlink === 0) throw new Error("the file was deleted");
      await file.appendFile(bytes);
      this.#size += bytes.length;
    } catch (error) {
      // Half of a line would look like damage, and takes room on a full disk.
      await file.truncate(this.#size).catch(() => {}); // The first failure is the one to tell.
      await this.close();
      throw error;
    }
  }

  async #openNext(): Promise<void> {
    await this.close();
    await mkdir(this.#folder, { recursive: true, mode: FOLDER_MODE });
    await this.#removeOldest();
    // Two files of the same millisecond would get the same name.
    this.#begunAtMs = Math.max(Date.now(), this.#begunAtMs + 1);
    const time = new Date(this.#begunAtMs).toISOString().replaceAll(":", "");
    const name = `recording-${time}.rec`;
    this.#file = await open(join(this.#folder, name), "a", FILE_MODE);
    this.#size = 0;
  }

  /** Closes the file that is open. What was not flushed is lost. */
  async close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close().catch(() => {}); // The lines written so far stay.
  }

  async #removeOldest(): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => FILE_NAME.test(name)).sort();
    let bytes = 0;
    for (const [age, name] of names.reverse().entries()) {
      const path = join(this.#folder, name);
      bytes += (await stat(path)).size;
      if (bytes > this.#bytesMax || age >= FILES_MAX - 1) await unlink(path);
    }
  }
}
