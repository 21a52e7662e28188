/**
 * A line at the bottom of a terminal that says what a command is doing, and for how long. A pipe or
 * a log gets it as a line of its own after each long silence.
 *
 * A thread of its own draws it, because commands block: they wait for systemctl, or read thousands
 * of files. The two threads share a few cells and the text. The cell `lock` keeps the line out of
 * other output.
 */
import type * as FileSystem from "node:fs";
import { Worker } from "node:worker_threads";

const CELL = { lock: 0, isDrawn: 1, textBytes: 2, stepAtMs: 3, outputAtMs: 4, columns: 5 } as const;
const TEXT_MAX_BYTES = 512;
/** The line appears after this much silence, so that a quick command never shows it. */
const SILENCE_MS = 1000;
/** With the start of the command on a busy host, a pipe then waits less than five seconds. */
const PLAIN_SILENCE_MS = 3000;
const DRAW_EVERY_MS = 250;
const ERASE = "\r\u001b[K";

/** The terminal that the line is drawn on. */
export interface Screen {
  readonly fd: number;
  /** 0: unknown. */
  readonly columns?: number;
  /** True where nothing can be erased. */
  readonly isPlain?: boolean;
  write(text: string): unknown;
}

/** All that the drawing thread gets. Times in the cells count from `originMs`. */
interface Shared {
  readonly cells: Int32Array;
  readonly text: Uint8Array;
  readonly fd: number;
  readonly isPlain: boolean;
  readonly originMs: number;
  readonly constants: typeof CONSTANTS;
}

const CONSTANTS = { CELL, SILENCE_MS, PLAIN_SILENCE_MS, DRAW_EVERY_MS, ERASE };

export class ProgressLine {
  readonly #screen: Screen;
  readonly #cells = new Int32Array(new SharedArrayBuffer(Object.keys(CELL).length * 4));
  readonly #text = new Uint8Array(new SharedArrayBuffer(TEXT_MAX_BYTES));
  readonly #originMs = monotonicMs();

  constructor(screen: Screen) {
    this.#screen = screen;
    const [cells, text, originMs] = [this.#cells, this.#text, this.#originMs];
    const { fd, isPlain = false } = screen;
    const workerData: Shared = { cells, text, fd, isPlain, originMs, constants: CONSTANTS };
    const code = `(${draw})(require("node:fs"), require("node:worker_threads").workerData)`;
    try {
      new Worker(code, { eval: true, execArgv: [], workerData }).on("error", () => {}).unref();
    } catch {
      // A host that cannot start a thread must still be able to run the command.
    }
  }

  /** "" removes the line. With `isSameStep`, its clock goes on. */
  show(text: string, isSameStep = false): void {
    this.#locked(() => {
      if (text === "") this.#erase();
      this.#cells[CELL.textBytes] = new TextEncoder().encodeInto(text, this.#text).written;
      this.#cells[CELL.columns] = this.#screen.columns || 80;
      if (!isSameStep) this.#cells[CELL.stepAtMs] = monotonicMs() - this.#originMs;
    });
  }

  /** Removes the line, and calls `write`. The line comes back after the next silence. */
  makeRoom(write: () => void): void {
    this.#locked(() => {
      this.#erase();
      write();
      this.#cells[CELL.outputAtMs] = monotonicMs() - this.#originMs;
    });
  }

  #erase(): void {
    if (this.#cells[CELL.isDrawn] === 1) this.#screen.write(ERASE);
    this.#cells[CELL.isDrawn] = 0;
  }

  #locked(act: () => void): void {
    while (Atomics.compareExchange(this.#cells, CELL.lock, 0, 1) !== 0) {
      Atomics.wait(this.#cells, CELL.lock, 1);
    }
    try {
      act();
    } finally {
      Atomics.store(this.#cells, CELL.lock, 0);
    }
  }
}

/** The same clock in both threads, unlike `performance.now()`. */
function monotonicMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

/** The drawing thread. It gets this function as text, so nothing outside of it is in reach. */
function draw(fs: typeof FileSystem, shared: Shared): void {
  const { cells, text, fd, isPlain, originMs, constants } = shared;
  const { CELL, SILENCE_MS, PLAIN_SILENCE_MS, DRAW_EVERY_MS, ERASE } = constants;
  let drawn = "";
  setInterval(() => {
    if (Atomics.compareExchange(cells, CELL.lock, 0, 1) !== 0) return;
    try {
      const nowMs = Number(process.hrtime.bigint() / 1_000_000n) - originMs;
      const step = Buffer.from(text.slice(0, cells[CELL.textBytes])).toString();
      const silentMs = nowMs - (cells[CELL.outputAtMs] ?? 0);
      if (step === "" || silentMs < (isPlain ? PLAIN_SILENCE_MS : SILENCE_MS)) return;
      const clock = `... ${Math.floor((nowMs - (cells[CELL.stepAtMs] ?? 0)) / 1000)} s`;
      if (isPlain) {
        cells[CELL.outputAtMs] = nowMs;
        fs.writeSync(fd, `${step}${clock}\n`);
        return;
      }
      // A job in the background would write over what its user is typing.
      const stat = fs.readFileSync("/proc/self/stat", "latin1");
      const [, , group, , , foreground] = stat.slice(stat.lastIndexOf(") ") + 2).split(" ");
      if (foreground !== "-1" && foreground !== group) return;
      // A line that wraps could not be erased.
      const room = Math.max(0, (cells[CELL.columns] ?? 0) - clock.length - 1);
      const end = step.length <= room ? room : step.lastIndexOf(" ", room);
      const line = `${step.slice(0, end < 0 ? room : end).replace(/[,;:]$/, "")}${clock}`;
      if (line === drawn && cells[CELL.isDrawn] === 1) return;
      fs.writeSync(fd, `${ERASE}${line}`);
      [drawn, cells[CELL.isDrawn]] = [line, 1];
    } catch {
      // The terminal is busy or gone. The next turn tries again.
    } finally {
      Atomics.store(cells, CELL.lock, 0);
      Atomics.notify(cells, CELL.lock);
    }
  }, DRAW_EVERY_MS);
}
