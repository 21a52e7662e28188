import { type LastRun, NO_RUN } from "../../core/execution/index.ts";
import { endsRecurring, isAddressAgent, type OperationRequest } from "../../core/model/index.ts";
import { untilBeatMs } from "../clock/index.ts";

/** One run of an order that was given once, or of a recurring one. */
export interface Job {
  readonly orderId: number;
  readonly order: OperationRequest;
  /** Null for an order that is carried out once. */
  readonly recurring: Recurring | null;
  readonly cancel: AbortController;
  /** Work that takes the lane in place of the order, and is not reported. */
  readonly instead?: (cancel: AbortSignal) => Promise<void>;
}

/** A monitor that repeats until it is cancelled. */
export interface Recurring {
  readonly orderId: number;
  readonly order: OperationRequest;
  timer: NodeJS.Timeout | null;
  /** Its job is in the queue or is running. */
  job: Job | null;
  /** True if it was triggered while running: it runs again right afterwards. */
  runsAgain: boolean;
  last: LastRun;
  isCancelled: boolean;
}

/** More orders than this for one resource at once are refused. */
const JOBS_WAITING_MAX = 64;
/** Longest time by which a monitor is put off so that it runs together with others. */
const LATE_MAX_MS = 100;

/**
 * The operations of one resource: one at a time, in the order given. A recurring monitor is in one
 * of the states waiting (its timer runs) → queued → running → waiting, until it is cancelled.
 */
export class ResourceLane {
  /** Times of the recent repairs. */
  repairedAt: readonly number[] = [];
  /** The last order that found the resource active; null: it has been told to change since. */
  activeBy: OperationRequest | null = null;
  readonly #perform: (job: Job) => Promise<void>;
  readonly #recurring = new Map<string, Recurring>();
  readonly #queue: Job[] = [];
  #running: Job | null = null;
  #isDraining = false;
  #idle: Promise<void> = Promise.resolve();

  /** `perform` carries out a job and reports; it rejects only on a broken invariant. */
  constructor(perform: (job: Job) => Promise<void>) {
    this.#perform = perform;
  }

  /** True when nothing runs, waits or repeats. */
  get isIdle(): boolean {
    return !this.#isDraining && this.#recurring.size === 0;
  }

  /** True when a change of state waits for its turn. */
  get isChangeWaiting(): boolean {
    return this.#queue.some(({ order }) => endsRecurring(order.operation));
  }

  /** Queues an order that is carried out once. False: too many are waiting. */
  runOnce(orderId: number, order: OperationRequest): boolean {
    if (this.#queue.length >= JOBS_WAITING_MAX) return false;
    this.#push({ orderId, order, recurring: null, cancel: new AbortController() });
    return true;
  }

  /** Does other work between two operations. Never settles if the lane is closed before. */
  between<T>(order: OperationRequest, work: (cancel: AbortSignal) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const instead = (cancel: AbortSignal) => work(cancel).then(resolve, reject);
      const job = { orderId: 0, recurring: null, cancel: new AbortController(), instead };
      this.#push({ ...job, order: { ...order, operation: "monitor" } });
    });
  }

  /** Repeats an order, first at once; replaces one of the same name and interval. */
  repeat(orderId: number, order: OperationRequest): boolean {
    this.cancel(order.operation, order.intervalMs);
    if (this.#recurring.size >= JOBS_WAITING_MAX) return false;
    const idle = { timer: null, job: null, runsAgain: false, isCancelled: false };
    const recurring: Recurring = { orderId, order, last: NO_RUN, ...idle };
    this.#recurring.set(keyOf(order.operation, order.intervalMs), recurring);
    this.#enqueue(recurring);
    return true;
  }

  /** Ends a recurring operation, a running one by abort; unknown ones are ignored. */
  cancel(operation: string, intervalMs: number): void {
    const key = keyOf(operation, intervalMs);
    const recurring = this.#recurring.get(key);
    if (recurring === undefined) return;
    this.#recurring.delete(key);
    recurring.isCancelled = true;
    if (recurring.timer !== null) clearTimeout(recurring.timer);
    recurring.timer = null;
    const { job } = recurring;
    if (job === null) return;
    job.cancel.abort();
    const position = this.#queue.indexOf(job);
    if (position >= 0) this.#queue.splice(position, 1);
  }

  /** Ends all recurring operations. */
  cancelRecurring(): void {
    for (const { order } of [...this.#recurring.values()]) {
      this.cancel(order.operation, order.intervalMs);
    }
  }

  /** Something watched has just gone, so the resource counts as good until now. Runs a monitor. */
  noteEnd(nowMs: number): void {
    for (const recurring of this.#recurring.values()) {
      if (recurring.last.goodAt !== null) recurring.last = { ...recurring.last, goodAt: nowMs };
    }
    this.trigger();
  }

  /** Runs the quickest recurring monitor at once, or once more when it is running already. */
  trigger(): void {
    const [quickest] = [...this.#recurring.values()].sort(
      (a, b) => a.order.checkLevel - b.order.checkLevel || a.order.intervalMs - b.order.intervalMs,
    );
    if (quickest !== undefined) this.triggerOne(quickest);
  }

  /** The same for a given monitor; never more than one run is queued. */
  triggerOne(recurring: Recurring): void {
    if (recurring.isCancelled) return;
    if (recurring.job === null) this.#enqueue(recurring);
    else if (recurring.job === this.#running) recurring.runsAgain = true;
  }

  /** Drops the queued jobs, aborts the running one, and resolves when it has ended. */
  close(): Promise<void> {
    this.cancelRecurring();
    this.#queue.length = 0;
    this.#running?.cancel.abort();
    return this.#idle;
  }

  #enqueue(recurring: Recurring): void {
    if (recurring.timer !== null) clearTimeout(recurring.timer);
    recurring.timer = null;
    const { orderId, order } = recurring;
    recurring.job = { orderId, order, recurring, cancel: new AbortController() };
    this.#push(recurring.job);
  }

  #push(job: Job): void {
    this.#queue.push(job);
    if (!this.#isDraining) this.#idle = this.#drain();
  }

  async #drain(): Promise<void> {
    this.#isDraining = true;
    // Yields to the caller first, so that no report comes from inside `run`.
    await Promise.resolve();
    for (let job = this.#queue.shift(); job !== undefined; job = this.#queue.shift()) {
      this.#running = job;
      await (job.instead?.(job.cancel.signal) ?? this.#perform(job));
      this.#running = null;
      if (job.recurring !== null) this.#rearm(job.recurring);
    }
    this.#isDraining = false;
  }

  #rearm(recurring: Recurring): void {
    recurring.job = null;
    if (recurring.isCancelled) return;
    if (recurring.runsAgain) {
      recurring.runsAgain = false;
      this.#enqueue(recurring);
      return;
    }
    const waitMs = untilNextMs(recurring.order, performance.now());
    recurring.timer = setTimeout(() => this.#enqueue(recurring), waitMs);
  }
}

/**
 * Time until the next run of a recurring monitor. Monitors of addresses run at the same moment, so
 * that they share one reading of the kernel.
 */
export function untilNextMs({ agent, intervalMs }: OperationRequest, nowMs: number): number {
  if (!isAddressAgent(agent)) return intervalMs;
  const untilMs = untilBeatMs(intervalMs, nowMs);
  // A monitor that falls into step with the others runs early rather than late.
  return untilMs > intervalMs + LATE_MAX_MS ? untilMs - intervalMs : untilMs;
}

function keyOf(operation: string, intervalMs: number): string {
  return `${operation} ${intervalMs}`;
}
