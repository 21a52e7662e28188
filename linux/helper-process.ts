/**
 * Long-lived helper processes, such as `ip monitor`: a running child costs no fork when
 * milliseconds count. Starting, reading and ending them is the same for all.
 *
 *   running ──ends, or cannot start──▶ `onEnd`, once
 *   running ──`kill`, `finish`──▶ nothing more is reported
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { getPriority, setPriority } from "node:os";
import { messageOf } from "../base/index.ts";

/** Priority above the usual work of a busy host: a takeover is little work that must not wait. */
const NICENESS = -10;
/** Longest line of a helper, in characters, unless its options say otherwise. */
const LINE_MAX = 65_536;
/** A helper that lived shorter than this did not work at all: the next one waits. */
const SHORT_LIFE_MS = 1000;
const BACKOFF_MS = { first: 50, most: 5000 } as const;

/** How a helper is started, and who hears of it. */
export interface HelperOptions {
  /** Open files in place of the pipes. */
  readonly stdin?: number;
  readonly stdout?: number;
  /** Absent: that of this process. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly isUrgent?: boolean;
  /** True: the signals of the terminal do not reach it. */
  readonly isDetached?: boolean;
  readonly lineMax?: number;
  /** Gets each line at once. After one that is too long nothing can be trusted: the helper ends. */
  readonly onLine?: (line: string) => void;
  /** Gets what it writes to its standard error. */
  readonly onComplaint?: (text: string) => void;
  /** Never called from within a call to the helper, but for `fail`. */
  readonly onEnd: (reason: string) => void;
}

/** The reason for the end of a helper that has done its work. */
export const ENDED_WELL = "exit status 0";

/** One helper. Most end with this process, because their input closes. */
export class Helper {
  readonly #child: ChildProcess | null = null;
  readonly #ended: Promise<void>;
  #onEnd: HelperOptions["onEnd"] | null;
  #isDismissed = false;

  constructor([program = "", ...words]: readonly string[], options: HelperOptions) {
    const { stdin = "pipe", lineMax = LINE_MAX, onLine, onComplaint, environment } = options;
    const stdout = options.stdout ?? (onLine ? "pipe" : "ignore");
    this.#onEnd = options.onEnd;
    let noteEnd = (_reason: string): void => {};
    this.#ended = new Promise((resolve) => {
      noteEnd = (reason) => {
        resolve();
        this.#report(reason);
      };
    });
    try {
      this.#child = spawn(program, words, {
        stdio: [stdin, stdout, onComplaint ? "pipe" : "ignore"],
        detached: options.isDetached === true,
        env: environment ?? process.env,
      });
    } catch (error) {
      setImmediate(noteEnd, messageOf(error));
      return;
    }
    const child = this.#child;
    if (options.isUrgent === true) makeUrgent(child);
    child.on("error", (error) => noteEnd(error.message));
    child.on("exit", (status, signal) => noteEnd(signal ?? `exit status ${status}`));
    child.stdin?.on("error", () => this.fail("it has closed its input"));
    child.stderr?.on("data", (bytes) => this.#isDismissed || onComplaint?.(String(bytes)));
    if (!child.stdout) return;
    splitLines(child.stdout, lineMax, {
      onLine: (line) => this.#isDismissed || onLine?.(line),
      onTooLong: () => this.fail("a line is too long"),
    });
  }

  /** Null once it has ended. */
  get pid(): number | null {
    return this.#onEnd === null ? null : (this.#child?.pid ?? null);
  }

  write(text: string): void {
    this.#child?.stdin?.write(text);
  }

  kill(): void {
    this.#dismiss();
    this.#child?.kill("SIGKILL");
  }

  /** Kills it, and reports that as its end. */
  fail(reason: string): void {
    const onEnd = this.#onEnd;
    this.kill();
    onEnd?.(reason);
  }

  /** Closes its input after a last text. Resolves when it has ended by itself. */
  finish(text = ""): Promise<void> {
    this.#dismiss();
    this.#child?.stdin?.end(text);
    return this.#ended;
  }

  #dismiss(): void {
    this.#isDismissed = true;
    this.#onEnd = null;
  }

  #report(reason: string): void {
    const onEnd = this.#onEnd;
    this.#onEnd = null;
    onEnd?.(reason);
  }
}

/** A helper that is started again when it ends: at once, or with a backoff if it never works. */
export function keepHelper(
  command: readonly string[],
  options: Omit<HelperOptions, "onEnd"> & {
    readonly backoffMaxMs?: number;
    readonly onStart?: () => void;
    readonly onEnd?: (reason: string, restartsAfterMs: number) => void;
  },
): Pick<Helper, "pid" | "kill"> {
  const { backoffMaxMs = BACKOFF_MS.most } = options;
  let waitMs = 0;
  let timer: NodeJS.Timeout | undefined;
  const start = (): Helper => {
    const startedAtMs = performance.now();
    options.onStart?.();
    const onEnd = (reason: string): void => {
      const backoffMs = Math.min(backoffMaxMs, Math.max(BACKOFF_MS.first, 2 * waitMs));
      waitMs = performance.now() - startedAtMs < SHORT_LIFE_MS ? backoffMs : 0;
      options.onEnd?.(reason, waitMs);
      if (waitMs === 0) restart();
      else timer = setTimeout(restart, waitMs).unref();
    };
    return new Helper(command, { ...options, onEnd });
  };
  const restart = (): void => {
    helper = start();
  };
  let helper = start();
  return {
    get pid() {
      return helper.pid;
    },
    kill: () => {
      clearTimeout(timer);
      helper.kill();
    },
  };
}

/** Runs a command while this process waits. Null on success, or else its first complaint. */
export function runAtOnce(program: string, words: readonly string[]): string | null {
  const { error, status, stderr } = spawnSync(program, words, { encoding: "utf8", timeout: 2000 });
  if (error !== undefined) return `${program}: ${error.message}`;
  if (status === 0) return null;
  return stderr.trim().split("\n")[0] || `${program} ended with status ${status}`;
}

/** Raises the scheduling priority of a process. False: not permitted, or it is gone. */
export function makeUrgent({ pid }: { readonly pid?: number | undefined }): boolean {
  if (pid === undefined) return false;
  try {
    if (getPriority(pid) > NICENESS) setPriority(pid, NICENESS);
    return true;
  } catch {
    return false;
  }
}

/** Splits a stream into lines of at most `lineMax` characters, and leaves out empty ones. */
export function splitLines(
  stream: NodeJS.ReadableStream,
  lineMax: number,
  events: { onLine(line: string): void; onTooLong(): void; onEnd?(): void },
): void {
  let rest = "";
  stream.setEncoding("utf8");
  stream.on("data", (text: string) => {
    const lines = text.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    for (const line of lines) if (line !== "") events.onLine(line);
    if (rest.length > lineMax) events.onTooLong();
  });
  // An error of a pipe is its end: `close` follows.
  stream.on("error", () => {});
  stream.on("close", () => events.onEnd?.());
}
