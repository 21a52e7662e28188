import { LateAnswerError } from "../../../linux/kernel-addresses.ts";
import type { WriteLog } from "../event-log.ts";
import { type BatchOutputLine, IpBatch, START_MAX_MS } from "../ip-batch.ts";

/** Longest time for one answer; after it the child is replaced, and the next one is asked. */
const ANSWER_MAX_MS = 2000;
const REQUESTS_WAITING_MAX = 256;
const ERROR_LINES_MAX = 8;

/** The kernel's answer after the change, and the error messages of `ip`. */
export interface BatchAnswer {
  /** One line of JSON: the answer to the query; "" when the query itself failed. */
  readonly shown: string;
  /** Error texts of this request, "" when there were none. */
  readonly problem: string;
}

interface Waiting {
  readonly line: string | null;
  readonly show: string;
  readonly isRepeated: boolean;
  /** Line number of the query, among all lines that the child was given. */
  readonly lastLine: number;
  readonly errors: string[];
  readonly settle: (answer: BatchAnswer | Error) => void;
}

/** The query that ends a request unless another is given. */
const SHOW_ADDRESSES = "address show";

/**
 * The agent's requests to `ip`. Each is a change (or none) followed by a query, whose one line
 * of JSON ends the request. The child is started when it is needed, also after it has ended.
 */
export class IpQueries {
  readonly #log: WriteLog;
  #child: IpBatch | null = null;
  #waiting: Waiting[] = [];
  #hasAnswered = false;
  #timer: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(log: WriteLog) {
    this.#log = log;
  }

  /**
   * Runs `line`, which may be several lines or null for none, and then the query `show` (by
   * default: all addresses). `ip -json` must answer `show` with one line, or refuse it. Rejects
   * when `ip` cannot be run or does not answer.
   */
  ask(line: string | null, show = SHOW_ADDRESSES): Promise<BatchAnswer> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) return reject(new Error("ip: closed"));
      if (this.#waiting.length >= REQUESTS_WAITING_MAX) {
        return reject(new LateAnswerError(`ip: ${REQUESTS_WAITING_MAX} requests are waiting`));
      }
      const settle = (answer: BatchAnswer | Error): void =>
        answer instanceof Error ? reject(answer) : resolve(answer);
      this.#send({ line, show, isRepeated: false, settle });
    });
  }

  /** Ends the child; waiting requests fail. */
  close(): void {
    this.#isClosed = true;
    void this.#child?.finish();
    this.#fail("closed");
  }

  #send(request: Omit<Waiting, "lastLine" | "errors">): void {
    const child = this.#child ?? this.#start();
    child.send([...(request.line?.split("\n") ?? []), request.show]);
    this.#waiting.push({ ...request, lastLine: child.lines, errors: [] });
    const limitMs = this.#hasAnswered ? ANSWER_MAX_MS : START_MAX_MS;
    this.#timer ??= setTimeout(() => this.#giveUp(), limitMs);
  }

  #start(): IpBatch {
    const child = new IpBatch({
      isUrgent: true,
      onOutput: (saying) => this.#onOutput(child, saying),
      onEnd: (reason) => this.#fail(reason),
    });
    this.#child = child;
    this.#hasAnswered = false;
    return child;
  }

  #onOutput(child: IpBatch, saying: BatchOutputLine): void {
    if (saying.kind === "shown") {
      const [first] = this.#waiting;
      if (first !== undefined) this.#settle(child, first, saying.json);
      return;
    }
    const waiting = this.#waiting.find(({ lastLine }) => saying.line <= lastLine);
    if (waiting === undefined) return;
    if (waiting.errors.length < ERROR_LINES_MAX) waiting.errors.push(saying.reason);
    // A refused query gets no other answer.
    if (saying.line === waiting.lastLine) this.#settle(child, waiting, "");
  }

  #settle(child: IpBatch, waiting: Waiting, shown: string): void {
    this.#waiting = this.#waiting.filter((each) => each !== waiting);
    this.#hasAnswered = true;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer =
      this.#waiting.length === 0 ? null : setTimeout(() => this.#giveUp(), ANSWER_MAX_MS);
    waiting.settle({ shown, problem: waiting.errors.join("; ") });
    if (!child.isWorn || this.#waiting.length > 0 || this.#isClosed) return;
    void child.finish();
    this.#start();
  }

  #giveUp(): void {
    // The child or the whole host may have stalled: a stop must not fail because of that.
    this.#fail("no answer in time", { isLate: true });
  }

  #fail(reason: string, { isLate = false } = {}): void {
    if (!this.#isClosed) this.#child?.kill();
    this.#child = null;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    const waiting = this.#waiting;
    this.#waiting = [];
    if (!this.#isClosed) {
      const fields = { reason: `ip -batch: ${reason}`, requestsFailed: waiting.length };
      this.#log({ level: "warning", event: "ipCommandFailed", fields });
    }
    for (const [index, each] of waiting.entries()) {
      // The first request may have ended the child. The others are idempotent, and are repeated.
      if ((index === 0 && !isLate) || each.isRepeated || this.#isClosed) {
        each.settle(new (isLate ? LateAnswerError : Error)(`ip: ${reason}`));
      } else {
        this.#send({ ...each, isRepeated: true });
      }
    }
  }
}
