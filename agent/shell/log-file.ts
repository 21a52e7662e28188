/**
 * The file behind the agent's log. winston's own file transport stays silent for good after one
 * failed write, and makes its folder synchronously, which blocks the agent on a frozen disk.
 */
import { type FileHandle, mkdir, open, rename, stat } from "node:fs/promises";
import { dirname, join, parse } from "node:path";
import { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { codeOf, messageOf } from "../../base/index.ts";

const FILE_MODE = 0o640;
const FOLDER_MODE = 0o750;
const FILES_MAX = 4;

export interface LogFileOptions {
  readonly path: string;
  /** At this size `agent.log` becomes `agent1.log`, and so on. */
  readonly maxBytes: number;
  /** Time between two checks that the file has not been deleted or renamed. */
  readonly lookEveryMs: number;
  /** Time between two attempts while the disk refuses. */
  readonly retryMs: number;
  /** Called when writing begins to fail, and with null when it works again. */
  readonly onProblem: (problem: string | null) => void;
}

/** A stream that never fails: text waits in it until the disk takes it. */
export function openLogFile(options: LogFileOptions): Writable {
  const file = new LogFile(options);
  return new Writable({
    writev: (chunks, done) =>
      void file.append(Buffer.concat(chunks.map(({ chunk }) => chunk))).then(() => done()),
    final: (done) => void file.close().then(() => done()),
  });
}

class LogFile {
  readonly #options: LogFileOptions;
  #handle: FileHandle | null = null;
  #size = 0;
  #lookedAtMs = 0;
  #isFailing = false;

  constructor(options: LogFileOptions) {
    this.#options = options;
  }

  /** Resolves when all is written. After a partial write it goes on in the middle of the line. */
  async append(bytes: Buffer): Promise<void> {
    for (let written = 0; written < bytes.length; ) {
      try {
        const handle = await this.#open({ mayRotate: written === 0 });
        const { bytesWritten } = await handle.write(bytes, written);
        written += bytesWritten;
        this.#size += bytesWritten;
      } catch (error) {
        this.#note(`${this.#options.path}: ${messageOf(error)}`);
        await this.close();
        await sleep(this.#options.retryMs, null, { ref: false });
      }
    }
    this.#note(null);
  }

  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = null;
    await handle?.close().catch(() => {}); // What was written stays.
  }

  #note(problem: string | null): void {
    if (this.#isFailing === (problem !== null)) return;
    this.#isFailing = problem !== null;
    this.#options.onProblem(problem);
  }

  async #open({ mayRotate }: { readonly mayRotate: boolean }): Promise<FileHandle> {
    const { path, maxBytes } = this.#options;
    if (await this.#isGone()) await this.close();
    const handle = this.#handle ?? (await this.#begin());
    if (!mayRotate || this.#size < maxBytes) return handle;
    await this.close();
    await rotate(path);
    return this.#begin();
  }

  async #begin(): Promise<FileHandle> {
    const { path } = this.#options;
    await mkdir(dirname(path), { recursive: true, mode: FOLDER_MODE });
    const handle = await open(path, "a", FILE_MODE);
    this.#handle = handle;
    this.#size = (await handle.stat()).size;
    return handle;
  }

  /** Somebody may have cleaned up: lines written to a deleted file would never be seen. */
  async #isGone(): Promise<boolean> {
    const { path, lookEveryMs } = this.#options;
    if (this.#handle === null || performance.now() - this.#lookedAtMs < lookEveryMs) return false;
    this.#lookedAtMs = performance.now();
    const own = await this.#handle.stat();
    this.#size = own.size; // It may have been emptied in place.
    return (await stat(path).catch(() => null))?.ino !== own.ino;
  }
}

async function rotate(path: string): Promise<void> {
  const { dir, name, ext } = parse(path);
  const numbered = (age: number): string => join(dir, `${name}${age || ""}${ext}`);
  for (let age = FILES_MAX - 1; age > 0; age--) {
    await rename(numbered(age - 1), numbered(age)).catch((error: unknown) => {
      if (codeOf(error) !== "ENOENT") throw error;
    });
  }
}
