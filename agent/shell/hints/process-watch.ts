import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { codeOf } from "../../../base/index.ts";
import { Helper } from "../../../linux/helper-process.ts";
import { listFolder, readText } from "../../../linux/host-checks/read-files.ts";
import { untilBeatMs } from "../clock.ts";

/** Poll interval while any process lacks a confirmed waiter. */
const POLL_MS = 40;
/** Poll interval when every process has a waiter: a waiter may have been stopped. */
const GUARD_MS = 1000;
/** A waiter costs a fork and 1 MiB: only for processes that live on, and not during a takeover. */
const WAITER_AFTER_MS = 1000;
const WAITERS_MAX = 8;
const RETRY_MAX_MS = 600_000;
/** Writing to /tmp would block the whole agent while that disk is frozen. */
const IN_MEMORY = "/dev/shm";
/** Each watched process costs an open file. */
const PROCESSES_MAX = 256;
const STAT_MAX_BYTES = 512;
const CLOSING_PARENTHESIS = 0x29;
const ZOMBIE = 0x5a;
const DEAD = 0x58;

interface Watched {
  readonly stat: number;
  readonly listeners: Set<() => void>;
  readonly since: number;
  waiter: ProcessWaiter | "later";
  waiterDueAt: number;
}

/** The helper dies with the thread that started it, so a killed agent leaves none behind. */
const COMMAND = ["setpriv", "--pdeathsig", "KILL", "pidwait", "-F", "/dev/stdin"] as const;

/**
 * Reports when processes end. An open /proc/PID/stat belongs to one process for good: once the
 * process has gone, a read fails even when the number is in use again, so no start time is
 * compared. A zombie counts as ended. A process that lives on gets a waiter, whose exit triggers a
 * check at once; then there is no need to poll often.
 */
export class ProcessWatch {
  readonly #guardMs: number;
  readonly #watched = new Map<number, Watched>();
  readonly #buffer = Buffer.alloc(STAT_MAX_BYTES);
  #timer: NodeJS.Timeout | null = null;
  #isPollSoon = false;

  constructor(guardMs = GUARD_MS) {
    this.#guardMs = guardMs;
  }

  /** Process ids of the children that wait for processes. */
  get waiterPids(): readonly number[] {
    return [...this.#watched.values()].flatMap(({ waiter }) => {
      const pid = typeof waiter === "string" ? null : waiter.childPid;
      return pid === null ? [] : [pid];
    });
  }

  /**
   * Calls `onGone` once when the process ends, soon when it has ended already. Returns a function
   * that ends the watch, or null when too many processes are watched or files are open.
   */
  add(pid: number, onGone: () => void): (() => void) | null {
    let watched = this.#watched.get(pid);
    if (watched !== undefined && this.#isGone(watched)) {
      this.#forget(pid, watched);
      watched = undefined;
    }
    if (watched === undefined) {
      const stat = this.#watched.size < PROCESSES_MAX ? openStat(pid) : null;
      if (stat === null) return null;
      if (stat === "gone") {
        const immediate = setImmediate(onGone);
        return () => clearImmediate(immediate);
      }
      const since = performance.now();
      const waiterDueAt = since + WAITER_AFTER_MS;
      watched = { stat, listeners: new Set(), since, waiter: "later", waiterDueAt };
      this.#watched.set(pid, watched);
      this.#arm(true);
    }
    const { listeners } = watched;
    listeners.add(onGone);
    return () => this.#remove(pid, onGone, listeners);
  }

  close(): void {
    for (const [pid, watched] of this.#watched) this.#end(pid, watched);
  }

  #poll(): void {
    this.#timer = null;
    for (const [pid, watched] of this.#watched) this.#look(pid, watched);
    if (this.#watched.size === 0) return;
    const isEachWaitedFor = [...this.#watched.values()].every(({ waiter }) => isWaiting(waiter));
    this.#arm(!isEachWaitedFor);
  }

  #look(pid: number, watched: Watched): void {
    if (this.#isGone(watched)) this.#forget(pid, watched);
    else if (watched.waiter === "later") this.#startWaiter(pid, watched);
  }

  #startWaiter(pid: number, watched: Watched): void {
    if (performance.now() < watched.waiterDueAt) return;
    if (this.waiterPids.length >= WAITERS_MAX) return;
    watched.waiter = new ProcessWaiter(pid, () => {
      // It was killed or could not be started. If it is not installed, the attempts become rare.
      const now = performance.now();
      watched.waiter = "later";
      watched.waiterDueAt = now + Math.min(now - watched.since, RETRY_MAX_MS);
      if (this.#watched.get(pid) === watched) this.#look(pid, watched);
      if (this.#watched.size > 0) this.#arm(true);
    });
  }

  #forget(pid: number, watched: Watched): void {
    this.#end(pid, watched);
    for (const onGone of watched.listeners) onGone();
  }

  #end(pid: number, { stat, waiter }: Watched): void {
    this.#watched.delete(pid);
    closeSync(stat);
    if (typeof waiter !== "string") waiter.close();
    if (this.#watched.size > 0 || this.#timer === null) return;
    clearTimeout(this.#timer);
    this.#timer = null;
  }

  #arm(isSoon: boolean): void {
    if (this.#timer !== null && this.#isPollSoon) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#isPollSoon = isSoon;
    this.#timer = setTimeout(() => this.#poll(), isSoon ? POLL_MS : untilBeatMs(this.#guardMs));
  }

  #remove(pid: number, onGone: () => void, listeners: Set<() => void>): void {
    listeners.delete(onGone);
    const watched = this.#watched.get(pid);
    if (watched?.listeners !== listeners || listeners.size > 0) return;
    this.#end(pid, watched);
  }

  #isGone({ stat }: Watched): boolean {
    let size: number;
    try {
      size = readSync(stat, this.#buffer, 0, STAT_MAX_BYTES, 0);
    } catch {
      return true; // ESRCH: the process has gone. Any other failure deserves a monitor too.
    }
    if (size === 0) return true;
    // The name before the state may hold any character, parentheses too: the last one closes it.
    const nameEnd = this.#buffer.lastIndexOf(CLOSING_PARENTHESIS, size - 1);
    const state = this.#buffer[nameEnd + 2];
    return state === ZOMBIE || state === DEAD;
  }
}

function isWaiting(waiter: Watched["waiter"]): boolean {
  return typeof waiter !== "string" && waiter.isWaiting();
}

function openStat(pid: number): number | "gone" | null {
  try {
    return openSync(`/proc/${pid}/stat`, "r");
  } catch (error) {
    const code = codeOf(error);
    return code === "ENOENT" || code === "ESRCH" ? "gone" : null;
  }
}

/**
 * Waits in the kernel for the end of one process, by a `pidwait` child with a pidfd. The child's
 * exit is a reason to check, never proof that the process ended: `pidwait` may have been killed, or
 * may not be installed.
 */
export class ProcessWaiter {
  readonly #pid: number;
  readonly #child: Helper | null;
  #isWaiting = false;
  #hasEnded = false;

  /** `onEnd` is called once when the child ends or cannot be started, never after `close`. */
  constructor(pid: number, onEnd: () => void) {
    this.#pid = pid;
    const end = (): void => {
      if (this.#hasEnded) return;
      this.#hasEnded = true;
      onEnd();
    };
    this.#child = start(pid, end);
    if (this.#child === null) setImmediate(end);
  }

  /** Process id of the child, null when it could not be started or has ended. */
  get childPid(): number | null {
    return this.#child?.pid ?? null;
  }

  /** True once the child is seen to hold the process's pidfd: from then on its end is reported. */
  isWaiting(): boolean {
    if (this.#hasEnded) return false;
    this.#isWaiting ||= holdsPidfd(this.#child?.pid ?? undefined, this.#pid);
    return this.#isWaiting;
  }

  /** Ends the child; nothing more is reported. */
  close(): void {
    this.#hasEnded = true;
    this.#child?.kill();
  }
}

function start(pid: number, onEnd: () => void): Helper | null {
  try {
    const list = openNamelessFile();
    try {
      writeSync(list, `${pid}\n`, 0); // At a position, so that the child reads from the start.
      return new Helper(COMMAND, { stdin: list, isUrgent: true, onEnd });
    } finally {
      closeSync(list);
    }
  } catch {
    return null; // No file or process can be made now: the caller polls instead.
  }
}

/** A regular file, which `pidwait` insists on, that has no name any more. */
function openNamelessFile(): number {
  const folder = mkdtempSync(join(process.env["TMPDIR"] ?? IN_MEMORY, "lb-pid-"));
  try {
    return openSync(join(folder, "pid"), "wx+", 0o600);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function holdsPidfd(holder: number | undefined, pid: number): boolean {
  const folder = `/proc/${holder}/fdinfo`;
  return listFolder(folder).some(
    (fd) => Number(/^Pid:\s+(\d+)$/m.exec(readText(`${folder}/${fd}`))?.[1]) === pid,
  );
}
