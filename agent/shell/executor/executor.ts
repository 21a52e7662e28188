import { setImmediate as nextTurn } from "node:timers/promises";
import { InvariantError, messageOf, OCF_STATUS } from "../../../base/index.ts";
import type { AddressRequest, AddressTable } from "../../../linux/kernel-addresses.ts";
import type {
  ResourceAgent,
  ResourceAgentContext,
  ResourceAgentResult,
  Watch,
} from "../../../resource-agents/contract.ts";
import {
  decideJob,
  decideReport,
  HELD_BACK,
  isSuccess,
  type JobEnd,
  type JobFacts,
  type LastRun,
  mayHold,
  mayStay,
  NO_RUN,
  NO_STARTS,
  noteEnded,
  noteHeld,
  noteHolding,
  noteOrder,
  PREEMPT_AFTER_MS,
  PREEMPTED,
  preempts,
  type Starts,
} from "../../core/execution/index.ts";
import {
  endsRecurring,
  isAddressAgent,
  type OperationOutcome,
  type OperationRequest,
  type ResourceId,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import type { OperationReport, OperationRunner } from "../../ports/index.ts";
import { ABORTED, untilAborted, untilTimelyBeatMs, withinMs, withTimeLimit } from "../clock.ts";
import {
  type ActionPorts,
  findAction,
  queryContext,
  reasonLine,
  restartParameters,
  runAction,
} from "./run-action.ts";

/** Longest wait for an agent's list of watches, which has to be cheap. */
const WATCHES_MAX_MS = 1000;
/** Longest time for which the report of a start waits for the leases of other addresses. */
const OTHERS_HOLD_MAX_MS = 250;
/** Least time for a start after somebody else's stop, which borrows the order of a monitor. */
const START_AGAIN_MIN_MS = 40_000;
/** Resources remembered; idle ones beyond it are forgotten, the oldest first. */
const LANES_MAX = 512;

/** What the executor needs of its node. */
export interface ExecutorPorts extends ActionPorts {
  /** The agent of a full name such as `ocf:heartbeat:IPaddr2`; null when there is none. */
  readonly findResourceAgent: (
    name: string,
  ) => ResourceAgent | null | Promise<ResourceAgent | null>;
  /** Called for every report, never from inside `run`. */
  readonly report: (report: OperationReport) => void;
  /** False while the other node may hold what a repair would restore. Absent: always true. */
  readonly mayRepair?: () => boolean;
  /** Replaces what is watched for a resource; a hint comes back through `monitorNow`. */
  readonly watch: (resource: ResourceId, watches: readonly Watch[]) => void;
}

/** The operation runner of this node; it does nothing until it gets orders. */
export class Executor implements OperationRunner {
  readonly #ports: ExecutorPorts;
  readonly #announcements: Announcements;
  readonly #lanes = new Map<ResourceId, ResourceLane>();
  #starts = NO_STARTS;
  /** Jobs that wait for other starts; each returns true once it goes on. */
  #waiting: (() => boolean)[] = [];
  #lastHold: Promise<unknown> = Promise.resolve();
  #othersHold: Promise<void> | null = null;
  #isClosed = false;

  constructor(ports: ExecutorPorts) {
    this.#ports = ports;
    this.#announcements = new Announcements(ports.addresses);
  }

  run(orderId: number, order: OperationRequest): void {
    if (this.#isClosed) return;
    const lane = this.#laneOf(order.resource);
    if (endsRecurring(order.operation)) lane.cancelRecurring();
    if (/^(start|stop|migrate_to)$/.test(order.operation)) {
      // The resource is about to change: a hint about what it held would be wrong.
      lane.activeBy = null;
      this.#ports.watch(order.resource, []);
      this.#announcements.forget(order.resource);
    }
    this.#starts = noteOrder(this.#starts, orderId, order);
    const isRecurring = order.intervalMs > 0;
    const isTaken = isRecurring ? lane.repeat(orderId, order) : lane.runOnce(orderId, order);
    if (!isTaken) this.#refuse(orderId, order);
  }

  cancel(resource: ResourceId, operation: string, intervalMs: number): void {
    this.#lanes.get(resource)?.cancel(operation, intervalMs);
  }

  monitorNow(resource: ResourceId): void {
    this.#lanes.get(resource)?.trigger();
  }

  /** Runs a resource's quickest monitor at once, because something that it watches has gone. */
  noteEnd(resource: ResourceId): void {
    this.#lanes.get(resource)?.noteEnd(performance.now());
  }

  /**
   * Lets somebody else stop an active resource: no operation runs during `work`. If that says so,
   * the resource is started unless it runs. Its monitor has the last word, and only that is
   * reported. Resolves after the monitor, to true if the start succeeded.
   */
  async interrupt(resource: ResourceId, work: () => Promise<boolean>): Promise<boolean> {
    const lane = this.#laneOf(resource);
    const { activeBy } = lane;
    if (activeBy === null) return false;
    const timeoutMs = Math.max(activeBy.timeoutMs, START_AGAIN_MIN_MS);
    const order = { ...activeBy, operation: "start", intervalMs: 0, timeoutMs };
    const isBack = await lane.between(order, async (cancel) => {
      const agent = (await work()) && !cancel.aborted ? await this.#findAgent(order) : null;
      if (agent === null || "outcome" in agent) return false;
      const call = { order, described: agent.metadata.parameters, cancel, act: agent.start };
      return isSuccess((await runAction(call, this.#action(order))).outcome);
    });
    lane.trigger();
    await lane.between(order, async () => {});
    return isBack;
  }

  /** Calls `act` between two operations of an active resource. Only its monitor is reported. */
  async callBetween(
    resource: ResourceId,
    act: (agent: ResourceAgent, context: ResourceAgentContext) => Promise<ResourceAgentResult>,
  ): Promise<void> {
    const lane = this.#laneOf(resource);
    if (lane.activeBy === null) return;
    const order = { ...lane.activeBy, operation: "reload", intervalMs: 0 };
    await lane.between(order, async (cancel) => {
      const agent = await this.#findAgent(order);
      if ("outcome" in agent || lane.isChangeWaiting) return;
      const call = { order, described: agent.metadata.parameters, cancel };
      await runAction({ ...call, act: (context) => act(agent, context) }, this.#action(order));
    });
    lane.trigger();
  }

  announceAgain(resources: readonly ResourceId[], isRepeat = false): void {
    this.#announcements.announceAgain(resources, isRepeat).catch((error: unknown) => {
      const fields = { reason: `not announced again: ${messageOf(error)}` };
      this.#ports.log({ level: "warning", event: "ipCommandFailed", fields });
    });
  }

  /** Aborts everything and resolves when it has ended; no report follows. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#lanes.values()].map((lane) => lane.close()));
    this.#lanes.clear();
  }

  #laneOf(resource: ResourceId): ResourceLane {
    const found = this.#lanes.get(resource);
    if (found !== undefined) return found;
    const isFull = this.#lanes.size >= LANES_MAX;
    const [oldest] = (isFull && [...this.#lanes].find(([, each]) => each.isIdle)) || [];
    if (oldest !== undefined) this.#lanes.delete(oldest);
    const lane: ResourceLane = new ResourceLane((job) => this.#perform(lane, job));
    this.#lanes.set(resource, lane);
    return lane;
  }

  #refuse(orderId: number, order: OperationRequest): void {
    this.#setStarts(noteEnded(this.#starts, orderId, false));
    const reason = `${order.operation} of "${order.resource}": too many operations are waiting`;
    this.#ports.log({ level: "error", event: "orderRefused", fields: { reason } });
    const outcome: OperationOutcome = { kind: "notSpawned", reason };
    setImmediate(() => this.#report({ orderId, outcome, ranForMs: 0, reason, wasRepaired: false }));
  }

  #report(report: OperationReport): void {
    if (!this.#isClosed) this.#ports.report(report);
  }

  async #perform(lane: ResourceLane, job: Job): Promise<void> {
    const { orderId, order, recurring } = job;
    const startedAtMs = performance.now();
    const found = await this.#findAgent(order);
    const agent = "outcome" in found ? null : found;
    const ran = "outcome" in found ? found : await this.#runJob(lane, job, found);
    const end = job.isPreempted ? PREEMPTED : ran;
    this.#setStarts(noteEnded(this.#starts, orderId, isSuccess(end.outcome)));
    // All addresses are announced before the first report, which keeps the core busy.
    const isAmongStarts =
      /^(start|migrate_from)$/.test(order.operation) && this.#starts.open.length > 0;
    if (isAmongStarts) await this.#untilOthersHold();
    if ((job.cancel.signal.aborted && !job.isPreempted) || this.#isClosed) return;
    const now = performance.now();
    const { last, news } = decideReport(recurring?.last ?? NO_RUN, end, now);
    if (recurring !== null) recurring.last = last;
    const names = agent === null ? undefined : restartParameters(agent);
    const facts = names === undefined ? {} : { restartParameters: names };
    const ranForMs = Math.round(now - startedAtMs);
    if (news !== null) this.#report({ orderId, ranForMs, ...news, ...facts });
    // A repair is verified by another monitor right away.
    if (end.wasRepaired && recurring !== null) lane.triggerOne(recurring);
    const isActive = isSuccess(end.outcome) && ACTIVATING.test(order.operation);
    // The processes of a server may change unnoticed; an address that is still there has not.
    const isWatched = news === null && this.#announcements.isWatched(order.resource);
    if (isActive && !isWatched && agent !== null) await this.#renewWatches(lane, job, agent);
  }

  /** Leases are granted in order, so the last request stands for all of them. */
  #untilOthersHold(): Promise<void> {
    this.#othersHold ??= withinMs(this.#lastHold, OTHERS_HOLD_MAX_MS).then(async () => {
      await nextTurn();
      this.#othersHold = null;
    });
    return this.#othersHold;
  }

  async #findAgent(order: OperationRequest): Promise<ResourceAgent | JobEnd> {
    const name = renderResourceAgentName(order.agent);
    try {
      const agent = await this.#ports.findResourceAgent(name);
      return agent ?? agentFailure(order, OCF_STATUS.notInstalled, "not installed");
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      return agentFailure(order, OCF_STATUS.error, messageOf(error));
    }
  }

  /** Makes the calls that the core decides on. */
  async #runJob(lane: ResourceLane, job: Job, agent: ResourceAgent): Promise<JobEnd> {
    const { orderId, order } = job;
    if (job.isPreempted) return PREEMPTED;
    const action = findAction(agent, order.operation);
    if (action === null) {
      return agentFailure(order, OCF_STATUS.unimplemented, `has no action "${order.operation}"`);
    }
    const acts = { action, undo: agent.stop, repair: agent.repair ?? action };
    const call = { order, described: agent.metadata.parameters, cancel: job.cancel.signal };
    const known = { orderId, order, startsByHold: agent.startsByHold === true };
    const ports = { ...this.#action(order), isChangeWaiting: () => lane.isChangeWaiting };
    const addresses = this.#inOrder(orderId, ports.addresses);
    for (let ends: JobFacts["ends"] = {}; ; ) {
      const canRepair = agent.repair !== undefined && !call.cancel.aborted;
      const mayRepair = canRepair && this.#ports.mayRepair?.() !== false;
      const facts = { ...known, ends, mayRepair, repairedAt: lane.repairedAt };
      const step = await this.#until(() => decideJob(this.#starts, facts, performance.now()));
      if (step.kind === "end") return step.end;
      if (step.kind === "repair") lane.repairedAt = step.repairedAt;
      const end = await runAction({ ...call, act: acts[step.kind] }, { ...ports, addresses });
      ends = { ...ends, [step.kind]: end };
    }
  }

  /** The same table, whose `hold` keeps the order of starts. */
  #inOrder(orderId: number, table: AddressTable): AddressTable {
    const hold: AddressTable["hold"] = async (request, options) => {
      if (!(await this.#until(() => mayHold(this.#starts, orderId)))) return HELD_BACK;
      const holding = table.hold(request, options);
      this.#lastHold = holding.catch(() => null);
      this.#setStarts(noteHolding(this.#starts, orderId));
      const problem = await holding;
      if (problem !== null) return problem;
      if (!(await this.#until(() => mayStay(this.#starts, orderId)))) return HELD_BACK;
      this.#setStarts(noteHeld(this.#starts, orderId, true));
      return null;
    };
    return { ...table, hold };
  }

  /** Resolves to the first decision that is not null; asks again whenever a start goes on. */
  #until<T>(decide: () => T | null): Promise<T> {
    return new Promise((resolve) => {
      const goesOn = (): boolean => {
        const decision = decide();
        if (decision !== null) resolve(decision);
        return decision !== null;
      };
      if (!goesOn()) this.#waiting.push(goesOn);
    });
  }

  #setStarts(starts: Starts): void {
    this.#starts = starts;
    this.#waiting = this.#waiting.filter((goesOn) => !goesOn());
  }

  async #renewWatches(lane: ResourceLane, job: Job, agent: ResourceAgent): Promise<void> {
    if (agent.watches === undefined) return;
    const signal = withTimeLimit(job.cancel.signal, WATCHES_MAX_MS);
    const context = queryContext(job.order, this.#action(job.order), signal);
    let watches: readonly Watch[] | null = null;
    try {
      watches = await untilAborted(agent.watches(context), signal);
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      const reason = `what to watch: ${messageOf(error)}`;
      const fields = { resource: job.order.resource, reason: reasonLine(reason) };
      this.#ports.log({ level: "warning", event: "watchRefused", fields });
    }
    const isWanted = !job.cancel.signal.aborted && !this.#isClosed;
    if (watches === null || !isWanted || lane.isChangeWaiting) return;
    lane.activeBy = job.order;
    this.#announcements.setWatches(job.order.resource, watches);
    this.#ports.watch(job.order.resource, watches);
  }

  #action(order: OperationRequest): ActionPorts {
    return { ...this.#ports, addresses: this.#announcements.tableOf(order.resource) };
  }
}

/** Operations after whose success the resource is active. */
const ACTIVATING = /^(start|monitor|promote|demote|migrate_from)$/;

function agentFailure({ agent }: OperationRequest, status: number, problem: string): JobEnd {
  const reason = reasonLine(`agent ${renderResourceAgentName(agent)}: ${problem}`);
  return { outcome: { kind: "exited", status }, reason, wasRepaired: false };
}

/** One run of an order that was given once, or of a recurring one. */
interface Job {
  readonly orderId: number;
  readonly order: OperationRequest;
  /** Null for an order that is carried out once. */
  readonly recurring: Recurring | null;
  readonly cancel: AbortController;
  /** An urgent order has cancelled it. Unlike other cancellations, that is reported. */
  isPreempted?: boolean;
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
class ResourceLane {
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
    if (this.#queue.length >= JOBS_WAITING_MAX && !order.isUrgent) return false;
    this.#makeWayFor(order);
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

  #makeWayFor(order: OperationRequest): void {
    const preempt = (job: Job): void => {
      job.isPreempted = true;
      job.cancel.abort();
    };
    for (const job of this.#queue) if (preempts(order, job)) preempt(job);
    const running = this.#running;
    if (running === null || !preempts(order, running)) return;
    setTimeout(() => this.#running === running && preempt(running), PREEMPT_AFTER_MS).unref();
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
  return isAddressAgent(agent) ? untilTimelyBeatMs(intervalMs, nowMs, LATE_MAX_MS) : intervalMs;
}

function keyOf(operation: string, intervalMs: number): string {
  return `${operation} ${intervalMs}`;
}

type AnnounceOptions = Parameters<AddressTable["announce"]>[1];
type AddressWatch = Extract<Watch, { kind: "address" }>;

/** Options for an address that was started before this agent: its own are not known. */
const AGAIN: AnnounceOptions = { count: 5, intervalMs: 200 };

/** Remembers what each resource announced, so that it can be announced again after a doubt. */
class Announcements {
  readonly #addresses: AddressTable;
  readonly #announced = new Map<
    ResourceId,
    Map<string, { readonly request: AddressRequest; readonly options: AnnounceOptions }>
  >();
  readonly #watched = new Map<ResourceId, readonly AddressWatch[]>();
  readonly #repeats = new Map<ResourceId, AbortController>();

  constructor(addresses: AddressTable) {
    this.#addresses = addresses;
  }

  /** The table for the agent of `resource`: the same, but its announcements are remembered. */
  tableOf(resource: ResourceId): Required<AddressTable> {
    const table = this.#addresses;
    return {
      list: () => table.list(),
      nics: () => table.nics(),
      hold: (request, options) => table.hold(request, options),
      whoHas: (...query) => table.whoHas(...query),
      isLeased: (place) => table.isLeased?.(place) === true,
      countRings: () => table.countRings?.() ?? 0,
      expect: (place) => table.expect?.(place),
      noteOwners: (place, macs) => table.noteOwners?.(place, macs),
      noteCutOff: (ip, isCutOff) => table.noteCutOff?.(ip, isCutOff),
      release: (address) => {
        this.#announced.get(resource)?.delete(addressKeyOf(address));
        return table.release(address);
      },
      announce: (request, options) => {
        const announced = this.#announced.get(resource) ?? new Map();
        this.#announced.set(resource, announced.set(addressKeyOf(request), { request, options }));
        this.#announce(resource, request, options);
      },
    };
  }

  /** Notes the addresses that a started resource watches: it may never have announced them. */
  setWatches(resource: ResourceId, watches: readonly Watch[]): void {
    const addresses = watches.flatMap((watch) => (watch.kind === "address" ? [watch] : []));
    if (addresses.length > 0) this.#watched.set(resource, addresses);
    else this.#watched.delete(resource);
  }

  /** True for a resource that watches an address. */
  isWatched(resource: ResourceId): boolean {
    return this.#watched.has(resource);
  }

  /**
   * Forgets a resource that is being started, stopped or handed over, and ends its repeats. The
   * source of a handover still holds the address, and would call the clients back.
   */
  forget(resource: ResourceId): void {
    this.#repeats.get(resource)?.abort(ABORTED);
    this.#repeats.delete(resource);
    this.#announced.delete(resource);
    this.#watched.delete(resource);
  }

  /** Announces again all addresses of the resources that are here. Rejects as `list` does. */
  async announceAgain(resources: readonly ResourceId[], isRepeat = false): Promise<void> {
    const there = await this.#addresses.list();
    const keys = new Set(there.map(addressKeyOf));
    for (const resource of resources) {
      const said = new Map(this.#announced.get(resource));
      for (const watch of isRepeat ? [] : (this.#watched.get(resource) ?? [])) {
        const found = there.find((each) => each.ip === watch.ip && each.nic === watch.nic);
        if (found === undefined || said.has(addressKeyOf(watch))) continue;
        const { ip, prefixLength, nic } = found;
        const request = { ip, prefixLength, nic, broadcast: null, label: null };
        said.set(addressKeyOf(watch), { request, options: AGAIN });
      }
      for (const [key, { request, options }] of said) {
        // Only addresses that are here: announcing another host's address would divert its traffic.
        if (!keys.has(key)) continue;
        this.#announce(resource, request, isRepeat ? { ...options, count: 1 } : options);
      }
    }
  }

  #announce(resource: ResourceId, request: AddressRequest, options: AnnounceOptions): void {
    const repeats = this.#repeats.get(resource) ?? new AbortController();
    this.#repeats.set(resource, repeats);
    this.#addresses.announce(request, { ...options, signal: repeats.signal });
  }
}

function addressKeyOf(address: { readonly ip: string; readonly nic: string }): string {
  return `${address.nic} ${address.ip}`;
}
