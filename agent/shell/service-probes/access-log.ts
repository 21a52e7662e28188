/** Reads the end of an access log, within a limit of bytes and a budget of time. */
import { type FileHandle, open, stat } from "node:fs/promises";
import { codeOf, type LogFormat, type LogLine, makeLogScanner } from "../../../base/index.ts";

/** Time in each second that parsing may take on the agent's thread, for the logs of one server. */
export const BUDGET_MS = 20;
/** The clock is read after this much text, so each reading parses a sample at least. */
const SLICE_BYTES = 2048;

/** The time that parsing has used in the current second. */
export class ParseBudget {
  readonly #clock: () => number;
  #second = 0;
  #usedMs = 0;

  constructor(clock = () => performance.now()) {
    this.#clock = clock;
  }

  /** Runs a piece of work. False: the budget is used up. */
  spend(work: () => void): boolean {
    const beganMs = this.#clock();
    const second = Math.floor(beganMs / 1000);
    if (second !== this.#second) [this.#second, this.#usedMs] = [second, 0];
    work();
    this.#usedMs += this.#clock() - beganMs;
    return this.#usedMs < BUDGET_MS;
  }
}

/** Takes a line. `weight`: the number of lines that it stands for, if only a sample was parsed. */
type OnLine = (line: LogLine, weight: number) => void;

/** One log. It is read asynchronously: its disk may hang, and the agent must not. */
export class AccessLog {
  readonly path: string;
  readonly #scanners: readonly ((line: string) => LogLine | null)[];
  readonly #budget: ParseBudget;
  #file: { readonly handle: FileHandle; readonly inode: number } | null = null;
  /** Null: nothing has been read yet, so all that is there is old. */
  #position: number | null = null;
  /** True if the position is inside a line. The rest of it is a client's text, and no line. */
  #isInsideLine = false;
  #isReading = false;
  #isClosed = false;

  constructor(path: string, formats: readonly LogFormat[], budget: ParseBudget) {
    this.path = path;
    this.#scanners = formats.map(makeLogScanner);
    this.#budget = budget;
  }

  /** Reads what is new, unless the last reading still hangs. */
  async read(limitBytes: number, onLine: OnLine): Promise<void> {
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      // The name is missing for a moment during a rotation.
      const named = await stat(this.path).catch(() => null);
      // A log that was closed meanwhile would look like a new file, and be read from its start.
      if (this.#isClosed) return;
      const isOther = named?.isFile() === true && named.ino !== this.#file?.inode;
      const isSame = named !== null && !isOther;
      // After a rotation the server goes on writing to the old file, until it is told.
      const size = isSame ? named.size : ((await this.#file?.handle.stat())?.size ?? 0);
      await this.#readUpTo(size, limitBytes, onLine);
      if (!isOther || (named.size === 0 && this.#file !== null)) return;
      this.#release();
      this.#file = { handle: await open(this.path, "r"), inode: named.ino };
      this.#position = this.#position === null ? named.size : 0;
      await this.#readUpTo(named.size, limitBytes, onLine);
    } catch (error) {
      if (codeOf(error) === "") throw error;
      // A log that yields nothing while clients come is reported, and probes take its place.
      this.#release();
      this.#position = null;
    } finally {
      this.#isReading = false;
      if (this.#isClosed) this.#release();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#release();
  }

  #release(): void {
    // Nothing was written, so a failed close loses nothing.
    void this.#file?.handle.close().catch(() => {});
    this.#file = null;
  }

  async #readUpTo(size: number, limitBytes: number, onLine: OnLine): Promise<void> {
    if (this.#file === null || this.#position === null || size === this.#position) return;
    // A file that has shrunk was emptied in place.
    const start = size < this.#position ? 0 : this.#position;
    const from = Math.max(start, size - limitBytes);
    const bytes = Buffer.allocUnsafe(size - from);
    const { bytesRead } = await this.#file.handle.read(bytes, 0, bytes.length, from);
    const text = bytes.toString("latin1", 0, bytesRead);
    const isCut = from > start || (this.#isInsideLine && from > 0);
    const end = text.lastIndexOf("\n") + 1;
    this.#position = from + end;
    this.#isInsideLine = isCut && end === 0;
    const { lines, parsedBytes } = this.#parse(text.slice(isCut ? text.indexOf("\n") + 1 : 0, end));
    // One long line that was cut off must not multiply the few short ones behind it.
    const cutBytes = isCut ? text.indexOf("\n") + 1 : 0;
    for (const line of lines) onLine(line, (from + end - start) / (parsedBytes + cutBytes));
  }

  /** Parses whole lines, the newest first, while the budget lasts. */
  #parse(text: string) {
    const left = text.split("\n").slice(0, -1);
    const lines: LogLine[] = [];
    let parsedBytes = 0;
    const parseSlice = (): void => {
      for (const until = parsedBytes + SLICE_BYTES; parsedBytes < until && left.length > 0; ) {
        const raw = left.pop() ?? "";
        const line = this.#scanners.reduce<LogLine | null>(
          (found, scan) => found ?? scan(raw),
          null,
        );
        if (line !== null) lines.push(line);
        parsedBytes += raw.length + 1;
      }
    };
    for (let hasTime = true; hasTime && left.length > 0; ) hasTime = this.#budget.spend(parseSlice);
    return { lines: lines.reverse(), parsedBytes };
  }
}
