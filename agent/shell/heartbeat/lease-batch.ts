import type { KernelAddress } from "../../../linux/kernel-addresses.ts";
import { parseShownNics } from "../../../linux/network/shown-nics.ts";
import { type BatchOutputLine, IpBatch, START_MAX_MS } from "../ip-batch.ts";

export type IpAnswer =
  /** `problem` is the reason of the first line that failed; null: none did. */
  | {
      readonly kind: "answered";
      readonly shown: readonly KernelAddress[];
      readonly problem: string | null;
    }
  /** It died or hung: whether the lines were carried out is not known. */
  | { readonly kind: "unanswered"; readonly reason: string }
  /** Not one of the lines was carried out. */
  | { readonly kind: "refused"; readonly reason: string };

export interface RunOptions {
  readonly refuse?: RefuseRun;
  /** Carried out by a new child: an old one may have cached outdated interfaces. */
  readonly isFresh?: boolean;
  /** A query that comes before the lines; runs that are written together ask it only once. */
  readonly look?: string;
  /** The same after the lines. A run has one of the two at most. */
  readonly check?: string;
}

/** Called right before the lines are written. Returns null to allow them, or a reason to refuse. */
export type RefuseRun = () => string | null;

interface Run {
  readonly lines: readonly string[];
  readonly refuse: RefuseRun;
  readonly isFresh: boolean;
  readonly look: string | null;
  readonly check: string | null;
  readonly resolve: (answer: IpAnswer) => void;
}

interface WrittenRun {
  /** Number of its last line, among all lines that this child was given. */
  lastLine: number;
  problem: string | null;
  readonly resolve: (answer: IpAnswer) => void;
}

/** Runs that share their queries. All output up to the answer to the last one belongs to them. */
interface WrittenBlock {
  readonly runs: readonly WrittenRun[];
  readonly shown: KernelAddress[];
}

/** Runs that are written at once: together they leave the pipe far from full. */
const WRITTEN_MAX = 128;
/** Longest wait for an answer, counted from the write or from the previous answer. */
const ANSWER_TIMEOUT_MS = 200;
const RESTART_AFTER_MS = 100;
/**
 * The query that ends a run: every release of `ip` answers it with one line on every host, and
 * no other answer here contains a link type.
 */
const LAST_QUERY = "addr show dev lo";
const LAST_ANSWER = '"link_type":"loopback"';

/**
 * The heartbeat process's runs of `ip`, so that nothing is forked when an address has to move. The
 * child is started again at once when it dies, and killed when it does not answer. A new one
 * gets lines only after it has answered a query, so that a slow start carries out nothing late.
 */
export class LeaseBatch {
  readonly #command: readonly string[];
  readonly #answerTimeoutMs: number;
  #child: IpBatch | null = null;
  #written: WrittenBlock[] = [];
  #timer: NodeJS.Timeout | null = null;
  /** Runs until the child has answered its first query. */
  #starting: NodeJS.Timeout | null = null;
  #answers = 0;
  #waiting: Run[] = [];
  #startedAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  /** `command` is put in front of `ip`, such as `chrt -r 10`. */
  constructor(command: readonly string[], answerTimeoutMs = ANSWER_TIMEOUT_MS) {
    this.#answerTimeoutMs = answerTimeoutMs;
    this.#command = command;
    this.#start();
  }

  /**
   * Carries out the lines in order, after all those given before; lines that are given in one turn
   * of the loop are written at once. `refuse` is called right before the write, which may be late:
   * the lines may be outdated by then.
   */
  run(lines: readonly string[], options: RunOptions = {}): Promise<IpAnswer> {
    const { refuse = () => null, isFresh = false, look = null, check = null } = options;
    return new Promise((resolve) => {
      this.#waiting.push({ lines, refuse, isFresh, look, check, resolve });
      queueMicrotask(() => this.#next());
    });
  }

  /** Ends the child after what was written; later runs are not answered. */
  close(): void {
    this.#isClosed = true;
    void this.#child?.finish();
  }

  /** Writes the waiting runs, once all earlier ones have been answered. */
  #next(): void {
    if (this.#written.length > 0 || this.#waiting.length === 0) return;
    if (this.#child === null && !this.#isClosed) this.#start();
    const [first] = this.#waiting;
    if (first?.isFresh === true) {
      this.#waiting[0] = { ...first, isFresh: false };
      if (this.#starting === null && !this.#isClosed) this.#replace();
    }
    if (this.#starting !== null && !this.#isClosed) {
      if (this.#timer === null) this.#await(() => this.#refuseWaiting());
      return;
    }
    const runs: Run[] = [];
    while (runs.length < WRITTEN_MAX) {
      const run = this.#waiting[0];
      // A fresh run replaces the child, so it cannot share a write with earlier runs.
      if (run === undefined || run.isFresh) break;
      this.#waiting.shift();
      const refusal = run.refuse();
      if (refusal === null) runs.push(run);
      else run.resolve({ kind: "refused", reason: refusal });
    }
    const lines: string[] = [];
    while (runs.length > 0) {
      const before = (this.#child?.lines ?? 0) + lines.length;
      lines.push(...this.#addBlock(runs.splice(0, countSharingQueries(runs)), before));
    }
    if (lines.length > 0) this.#write(lines);
    else this.#next();
  }

  #refuseWaiting(): void {
    const waiting = this.#waiting.splice(0);
    for (const { resolve } of waiting) resolve({ kind: "refused", reason: "ip is still starting" });
    this.#finish();
  }

  /** Calls `onLate` unless an answer comes in time. */
  #await(onLate: () => void): void {
    const timer = setTimeout(() => {
      // This process itself may have stood still: the answer may be waiting in the pipe.
      const answers = this.#answers;
      setImmediate(() => this.#timer === timer && this.#answers === answers && onLate());
    }, this.#answerTimeoutMs);
    this.#timer = timer;
  }

  /** Notes runs that are written as one, after so many lines, and gives their own. */
  #addBlock(runs: readonly Run[], before: number): readonly string[] {
    const lines = [...new Set(runs.flatMap(({ look }) => look ?? []))];
    const written = runs.map((run): WrittenRun => {
      lines.push(...run.lines);
      return { lastLine: before + lines.length, problem: null, resolve: run.resolve };
    });
    lines.push(...new Set(runs.flatMap(({ check }) => check ?? [])), LAST_QUERY);
    // An error in the last queries belongs to the last run.
    const last = written.at(-1);
    if (last !== undefined) last.lastLine = before + lines.length;
    this.#written.push({ runs: written, shown: [] });
    return lines;
  }

  #write(lines: readonly string[]): void {
    if (this.#child === null || this.#isClosed) {
      this.#fail("ip is not running");
      return;
    }
    this.#await(() => this.#fail("ip did not answer in time"));
    this.#child.send(lines);
  }

  #replace(): void {
    this.#child?.kill();
    this.#startSuccessor();
  }

  /** The pause between two starts is for children that fail, so a planned change has none. */
  #startSuccessor(): void {
    this.#startedAt = Number.NEGATIVE_INFINITY;
    this.#start();
  }

  #start(): void {
    if (performance.now() - this.#startedAt < RESTART_AFTER_MS) return;
    this.#startedAt = performance.now();
    this.#child = new IpBatch({
      prefix: this.#command,
      // A renewal may wait for this start, and the prefix takes effect only at its end.
      isUrgent: true,
      onOutput: (saying) => this.#note(saying),
      onEnd: (reason) => this.#fail(`ip ended: ${reason}`),
    });
    const startMaxMs = Math.max(START_MAX_MS, this.#answerTimeoutMs);
    this.#starting = setTimeout(() => this.#fail("ip did not start"), startMaxMs).unref();
    this.#child.send([LAST_QUERY]);
  }

  #endStarting(): void {
    if (this.#starting !== null) clearTimeout(this.#starting);
    this.#starting = null;
  }

  #note(saying: BatchOutputLine): void {
    if (this.#starting !== null) {
      this.#endStarting();
      this.#finish();
      return;
    }
    if (saying.kind === "failed") {
      const runs = this.#written.flatMap((block) => block.runs);
      const run = runs.find(({ lastLine }) => saying.line <= lastLine);
      if (run !== undefined) run.problem ??= saying.reason;
      return;
    }
    const [block] = this.#written;
    if (block === undefined) return;
    const { shown } = block;
    if (!saying.json.includes(LAST_ANSWER)) {
      const nics = parseShownNics(saying.json) ?? [];
      shown.push(...nics.flatMap(({ addresses }) => addresses));
      return;
    }
    this.#written.shift();
    this.#answers += 1;
    this.#timer?.refresh();
    for (const { problem, resolve } of block.runs) resolve({ kind: "answered", shown, problem });
    if (this.#written.length === 0) this.#finish();
  }

  #fail(reason: string): void {
    this.#endStarting();
    this.#child?.kill();
    this.#child = null;
    if (!this.#isClosed) this.#start();
    for (const { runs } of this.#written) {
      for (const { resolve } of runs) resolve({ kind: "unanswered", reason });
    }
    this.#written = [];
    this.#finish();
  }

  #finish(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    if (this.#child?.isWorn === true && this.#waiting.length === 0) this.#retire();
    this.#next();
  }

  #retire(): void {
    if (this.#isClosed) return;
    void this.#child?.finish();
    this.#startSuccessor();
  }
}

/** Number of runs, from the first, that can share their queries: all before, or all after. */
function countSharingQueries(runs: readonly Run[]): number {
  const [first] = runs;
  const side = first?.look === null ? "check" : "look";
  const end = runs.findIndex((run) => run[side] === null);
  return end < 0 ? runs.length : Math.max(1, end);
}
