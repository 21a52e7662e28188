// Runs operations on the simulated host, one at a time for each resource. What is skipped, undone,
// repaired and reported is decided by agent/core/execution, as it is for the executor.

import {
  type ActionEnd,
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
} from "../../../agent/core/execution/index.ts";
import {
  type DeepFinding,
  endsRecurring,
  type OperationOutcome,
  type OperationRequest,
  PROVE_STOPPED,
  type ResourceId,
} from "../../../agent/core/model/index.ts";
import type { OperationReport, OperationRunner } from "../../../agent/ports/index.ts";
import { OCF_STATUS } from "../../../base/index.ts";
import type { Dice } from "../dice.ts";
import {
  type AddressCall,
  actOnAddress,
  type Done,
  endOf,
  exited,
  NOT_RUNNING,
  OWNER_WAIT_MS,
  repairAddress,
  type Told,
} from "./address-agent.ts";
import type { SimulatedPath } from "./client-path.ts";
import { type Host, promotedOf } from "./host.ts";
import type { Life } from "./life.ts";
import type { SimulatedProvider } from "./provider.ts";
import type { Appointment } from "./timeline.ts";

/** A hint comes so late after what it hints at. */
const HINT_LATE_MAX_MS = 5;

/** So long a monitor looks at processes that do nothing. */
const STILL_MS = 1300;

/** An operation notices within this time that a disk is back. */
const DISK_LOOK_MS = 100;

/** Time that a call has to end after it was told to, as in agent/shell/executor. */
const ABANDON_AFTER_MS = 1500;

/** Least and most time that an operation takes, by kind of resource. */
const DURATIONS_MS = {
  address: { start: [2, 10], stop: [2, 12], monitor: [1, 4] },
  server: { start: [20, 600], stop: [20, 500], monitor: [3, 30] },
} as const;
/** Each half of a handover calls nft. */
const MIGRATE_MS = [8, 40] as const;

/** What the runner needs of its host and of the agent that it belongs to. */
export interface RunnerPorts {
  readonly host: Host;
  /** Life of the agent process, which the runner is a part of. */
  readonly life: Life;
  readonly dice: Dice;
  readonly report: (report: OperationReport) => void;
  /** Has the heartbeat process hold an address; null, or why it did not. */
  readonly holdLease: (ip: string, then: Told) => void;
  readonly releaseLease: (ip: string, then: () => void) => void;
  readonly isLeased: (ip: string) => boolean;
  /** Number of rings that the heartbeat process has reported. */
  readonly countRings: () => number;
  readonly provider: SimulatedProvider;
  readonly path: () => SimulatedPath;
  /** True when the other host answers for the address, asked for in that time. */
  readonly isOwnedElsewhere: (ip: string, waitMs: number) => boolean;
  /** False while what a repair puts back may be the other host's. */
  readonly mayRepair: () => boolean;
  readonly isUncontested: (resource: ResourceId) => boolean;
  /** The network is told that the address is here, and believes it. */
  readonly onAnnounced: (resource: ResourceId) => void;
  /** An operation begins, for the checks. */
  readonly onRun: (order: OperationRequest) => void;
  /** An operation that does not recur has ended, for the checks. */
  readonly onEnd: (order: OperationRequest, outcome: OperationOutcome) => void;
}

interface Recurring {
  readonly orderId: number;
  readonly order: OperationRequest;
  timer: Appointment | null;
  isQueued: boolean;
  runsAgain: boolean;
  last: LastRun;
  isCancelled: boolean;
}

interface Job {
  readonly orderId: number;
  readonly order: OperationRequest;
  readonly recurring: Recurring | null;
  isPreempted?: boolean;
}

interface Lane {
  readonly queue: Job[];
  readonly recurring: Map<string, Recurring>;
  running: Job | null;
  repairedAt: readonly number[];
}

/** The operation runner of one agent process. */
export class SimulatedRunner implements OperationRunner {
  /** Number of recurring monitors that have failed, for the checks. */
  failedMonitors = 0;
  readonly #ports: RunnerPorts;
  /** Whether a call that was killed had done its work. */
  readonly #killDice: Dice;
  readonly #lanes = new Map<ResourceId, Lane>();
  #starts = NO_STARTS;
  /** Calls that wait for other starts. */
  #waiting: (() => void)[] = [];

  constructor(ports: RunnerPorts) {
    this.#ports = ports;
    this.#killDice = ports.dice.split("killed calls");
  }

  run(orderId: number, order: OperationRequest): void {
    this.#ports.onRun(order);
    const lane = this.#laneOf(order.resource);
    if (endsRecurring(order.operation)) this.#cancelAll(lane);
    this.#starts = noteOrder(this.#starts, orderId, order);
    if (order.intervalMs === 0) {
      this.#makeWayFor(lane, order);
      this.#push(lane, { orderId, order, recurring: null });
      return;
    }
    this.cancel(order.resource, order.operation, order.intervalMs);
    const state = { timer: null, isQueued: false, runsAgain: false, last: NO_RUN };
    const recurring: Recurring = { orderId, order, ...state, isCancelled: false };
    lane.recurring.set(keyOf(order.operation, order.intervalMs), recurring);
    this.#enqueue(lane, recurring);
  }

  cancel(resource: ResourceId, operation: string, intervalMs: number): void {
    const lane = this.#laneOf(resource);
    const recurring = lane.recurring.get(keyOf(operation, intervalMs));
    if (recurring !== undefined) this.#cancelOne(lane, recurring);
  }

  announceAgain(resources: readonly ResourceId[]): void {
    const { host, onAnnounced } = this.#ports;
    for (const resource of resources) {
      if ((host.active.get(resource)?.ip ?? null) !== null) onAnnounced(resource);
    }
  }

  monitorNow(resource: ResourceId): void {
    this.hint(resource);
  }

  /** Something that the resource needs has gone: its monitor runs soon. */
  hint(resource: ResourceId): void {
    const { life, dice } = this.#ports;
    life.after(1 + dice.below(HINT_LATE_MAX_MS), () => {
      const lane = this.#laneOf(resource);
      const [recurring] = lane.recurring.values();
      if (recurring === undefined) return;
      if (!recurring.isQueued) this.#enqueue(lane, recurring);
      else if (lane.running?.recurring === recurring) recurring.runsAgain = true;
    });
  }

  /** The longest queue of a resource, for the checks. */
  longestQueue(): number {
    return Math.max(0, ...[...this.#lanes.values()].map(({ queue }) => queue.length));
  }

  #laneOf(resource: ResourceId): Lane {
    const lane = this.#lanes.get(resource) ?? {
      queue: [],
      recurring: new Map(),
      running: null,
      repairedAt: [],
    };
    this.#lanes.set(resource, lane);
    return lane;
  }

  #makeWayFor({ queue, running }: Lane, order: OperationRequest): void {
    for (const job of queue) if (preempts(order, job)) job.isPreempted = true;
    if (running === null || !preempts(order, running)) return;
    this.#ports.life.after(PREEMPT_AFTER_MS, () => {
      running.isPreempted = true;
      this.#finish(running, PREEMPTED, PREEMPT_AFTER_MS);
    });
  }

  #cancelAll(lane: Lane): void {
    for (const recurring of [...lane.recurring.values()]) this.#cancelOne(lane, recurring);
  }

  #cancelOne(lane: Lane, recurring: Recurring): void {
    const { operation, intervalMs } = recurring.order;
    lane.recurring.delete(keyOf(operation, intervalMs));
    recurring.isCancelled = true;
    if (recurring.timer !== null) recurring.timer.isCancelled = true;
    const position = lane.queue.findIndex((job) => job.recurring === recurring);
    if (position >= 0) lane.queue.splice(position, 1);
    if (lane.running?.recurring === recurring) this.#abort(lane, lane.running);
  }

  /** What is running is ended; the next one begins a moment later. */
  #abort(lane: Lane, job: Job): void {
    this.#ports.life.after(1 + this.#ports.dice.below(4), () => {
      if (lane.running === job) this.#next(lane);
    });
  }

  #enqueue(lane: Lane, recurring: Recurring): void {
    if (recurring.timer !== null) recurring.timer.isCancelled = true;
    recurring.timer = null;
    recurring.isQueued = true;
    this.#push(lane, { orderId: recurring.orderId, order: recurring.order, recurring });
  }

  #push(lane: Lane, job: Job): void {
    lane.queue.push(job);
    // The caller gets its turn back before anything happens: no report comes from inside `run`.
    if (lane.running === null && lane.queue.length === 1) {
      this.#ports.life.after(0, () => {
        if (lane.running === null) this.#next(lane);
      });
    }
  }

  #next(lane: Lane): void {
    const job = lane.queue.shift() ?? null;
    lane.running = job;
    if (job === null) return;
    const { host } = this.#ports;
    const beganAt = host.clockMs();
    if (job.isPreempted) this.#ports.life.after(0, () => this.#finish(job, PREEMPTED, 0));
    else this.#goOn(job, {}, (end) => this.#finish(job, end, host.clockMs() - beganAt));
  }

  #finish(job: Job, end: JobEnd, ranForMs: number): void {
    const { order, orderId, recurring } = job;
    const lane = this.#laneOf(order.resource);
    if (lane.running !== job) return;
    this.#setStarts(noteEnded(this.#starts, orderId, isSuccess(end.outcome)));
    this.#next(lane);
    if (recurring?.isCancelled === true) return;
    const { last, news } = decideReport(recurring?.last ?? NO_RUN, end, this.#ports.host.clockMs());
    if (recurring !== null) {
      const isExpected =
        end.outcome.kind === "exited" && end.outcome.status === order.expectedStatus;
      if (!isExpected) this.failedMonitors += 1;
      recurring.last = last;
      this.#rearm(lane, recurring, end.wasRepaired);
    }
    const isDone = order.intervalMs === 0 && end.wasHeldBack !== true;
    if (isDone) this.#ports.onEnd(order, end.outcome);
    if (news !== null) this.#ports.report({ orderId, ranForMs, ...news });
  }

  #rearm(lane: Lane, recurring: Recurring, isAtOnce: boolean): void {
    recurring.isQueued = false;
    if (recurring.runsAgain || isAtOnce) {
      recurring.runsAgain = false;
      this.#enqueue(lane, recurring);
      return;
    }
    recurring.timer = this.#ports.life.after(recurring.order.intervalMs, () => {
      if (!recurring.isCancelled) this.#enqueue(lane, recurring);
    });
  }

  /** Makes the next call that the core decides on. */
  #goOn(job: Job, ends: JobFacts["ends"], finish: (end: JobEnd) => void): void {
    const { orderId, order, recurring } = job;
    const lane = this.#laneOf(order.resource);
    const ip = ipOf(order);
    // A monitor that was made to fail would fail again after a repair.
    const canRepair = ip !== null && !this.#ports.host.active.has(order.resource);
    const mayRepair = canRepair && recurring?.isCancelled === false && this.#ports.mayRepair();
    const facts = { orderId, order, ends, startsByHold: ip !== null, mayRepair };
    const decide = () =>
      decideJob(
        this.#starts,
        { ...facts, repairedAt: lane.repairedAt },
        this.#ports.host.clockMs(),
      );
    this.#until(decide, (step) => {
      const done: Done = (end) => this.#goOn(job, { ...ends, [step.kind]: end }, finish);
      if (step.kind === "end") finish(step.end);
      else if (step.kind === "repair") {
        lane.repairedAt = step.repairedAt;
        repairAddress(this.#addressCall(job, ip ?? "", false), done);
      } else if (step.kind === "action") this.#call(job, done);
      else this.#call({ ...job, order: { ...order, operation: "stop" } }, done);
    });
  }

  #until<T>(decide: () => T | null, then: (decision: T) => void): void {
    const decision = decide();
    if (decision === null) this.#waiting.push(() => this.#until(decide, then));
    else then(decision);
  }

  #setStarts(starts: Starts): void {
    this.#starts = starts;
    for (const goOn of this.#waiting.splice(0)) this.#ports.life.after(0, goOn);
  }

  #call(job: Job, done: Done): void {
    const { life, host } = this.#ports;
    const { order } = job;
    const trouble = host.troubles.get(`${order.resource} ${order.operation}`);
    if (order.operation === PROVE_STOPPED) {
      life.after(1, () => this.#proveStopped(order, done));
    } else if (waitsForDisk(host, order.resource) && isHeldUp(host, order)) {
      this.#awaitDisk(job, done);
    } else if (trouble === "hangs") {
      host.noteOperationHangs(order);
      life.after(order.timeoutMs, () => this.#timeOut(job, done));
    } else if (order.operation === "monitor" && host.troubles.has(`${order.resource} files`)) {
      life.after(1, () => done({ ...endOf("too many open files"), wasShort: true }));
    } else if (order.operation === "monitor" && standsStill(host, order.resource)) {
      life.after(STILL_MS, () => done(endOf("no answer, and none of its processes")));
    } else {
      life.after(this.#durationMs(order), () => {
        if (trouble === "fails") done(endOf(`${order.operation} was made to fail`));
        else this.#act(job, false, done);
      });
    }
  }

  /** A server that is killed meanwhile ends when its disk returns, however late that is. */
  #awaitDisk(job: Job, done: Done): void {
    const { host, life } = this.#ports;
    const { resource, operation, timeoutMs } = job.order;
    const isStop = operation === "stop";
    if (isStop) host.noteKilledInVain(job.order);
    const look = (leftMs: number): void => {
      if (!waitsForDisk(host, resource)) this.#act(job, false, done);
      else if (leftMs > 0) life.after(DISK_LOOK_MS, () => look(leftMs - DISK_LOOK_MS));
      else if (isStop) done(endOf("still running after SIGKILL"));
      else done({ ...endOf("no answer"), waitsForDisk: true });
    };
    look(isStop ? timeoutMs - DISK_LOOK_MS : timeoutMs / 2);
  }

  #proveStopped(order: OperationRequest, done: Done): void {
    const { host, releaseLease } = this.#ports;
    const ip = ipOf(order);
    const look = (): void => done(host.active.has(order.resource) ? endOf(null) : NOT_RUNNING);
    if (ip === null || host.active.has(order.resource)) look();
    else releaseLease(ip, look);
  }

  /** A call that is told to end may do its work all the same, until it is abandoned. */
  #timeOut(job: Job, done: Done): void {
    let isOver = false;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      done({ outcome: { kind: "timedOut" }, reason: "timed out" });
    };
    if (job.order.operation !== "monitor" && this.#killDice.happens(500)) this.#act(job, true, end);
    else end();
    this.#ports.life.after(ABANDON_AFTER_MS, end);
  }

  #act(job: Job, hasTimedOut: boolean, done: Done): void {
    if (job.isPreempted) return;
    const ip = ipOf(job.order);
    if (ip === null) done(actOnServer(this.#ports.host, job.order));
    else actOnAddress(this.#addressCall(job, ip, hasTimedOut), done);
  }

  #addressCall(job: Job, ip: string, hasTimedOut: boolean): AddressCall {
    const { host, life, dice, releaseLease, isLeased, onAnnounced, isOwnedElsewhere } = this.#ports;
    const { order, recurring } = job;
    host.addresses.name(ip, order.resource);
    return {
      ...{ order, ip, host, life, dice, path: this.#ports.path() },
      isAborted: () => hasTimedOut || recurring?.isCancelled === true,
      hold: (then) => this.#holdInOrder(job.orderId, ip, then),
      release: (then) => releaseLease(ip, then),
      isLeased: () => isLeased(ip),
      countRings: this.#ports.countRings,
      provider: this.#ports.provider,
      isChangeWaiting: () =>
        this.#laneOf(order.resource).queue.some((one) => endsRecurring(one.order.operation)),
      announce: () => onAnnounced(order.resource),
      isUncontested: () => this.#ports.isUncontested(order.resource),
      isOwnedElsewhere: (waitMs) => isOwnedElsewhere(ip, waitMs),
    };
  }

  #holdInOrder(orderId: number, ip: string, then: Told): void {
    const once = (may: typeof mayHold, goOn: () => void): void => {
      this.#until(
        () => may(this.#starts, orderId),
        (isSo) => (isSo ? goOn() : then(HELD_BACK)),
      );
    };
    const stay = (): void => {
      this.#setStarts(noteHeld(this.#starts, orderId, true));
      then(null);
    };
    once(mayHold, () => {
      this.#ports.holdLease(ip, (problem) =>
        problem === null ? once(mayStay, stay) : then(problem),
      );
      this.#setStarts(noteHolding(this.#starts, orderId));
    });
  }

  #durationMs(order: OperationRequest): number {
    const { dice, host } = this.#ports;
    const { operation, resource } = order;
    if (operation.startsWith("migrate_")) return dice.between(...MIGRATE_MS);
    const isAddress = ipOf(order) !== null;
    const kind = DURATIONS_MS[isAddress ? "address" : "server"];
    const [least, most] =
      kind[operation === "stop" || operation === "start" ? operation : "monitor"];
    const isAsked = isAddress && operation === "start" && !host.active.has(resource);
    return dice.between(least, most) + (isAsked ? OWNER_WAIT_MS : 0);
  }
}

/** True while the processes of a server are there and do nothing: a stop ends that. */
export function standsStill(host: Host, resource: ResourceId): boolean {
  const { troubles, active } = host;
  return (
    (troubles.has(`${resource} answer`) && active.has(resource)) || waitsForDisk(host, resource)
  );
}

function waitsForDisk({ troubles, active }: Host, resource: ResourceId): boolean {
  return (
    ["disk", "share"].some((one) => troubles.has(`${resource} ${one}`)) && active.has(resource)
  );
}

/** SIGKILL ends a wait for a share, but not one for a local disk. */
function isHeldUp({ troubles }: Host, { resource, operation }: OperationRequest): boolean {
  return operation === "monitor" || (operation === "stop" && troubles.has(`${resource} disk`));
}

/** What of the deep checks of a resource fails on a host; null: nothing. */
export function findDeepTrouble({ troubles }: Host, resource: ResourceId): DeepFinding | null {
  if (!troubles.has(`${resource} deep`)) return null;
  return { checks: ["page"], groups: ["balancer"] };
}

function actOnServer(host: Host, { operation, resource, intervalMs }: OperationRequest): ActionEnd {
  const isActive = host.active.has(resource);
  if (operation === "monitor") {
    if (!isActive) return NOT_RUNNING;
    const deep = intervalMs === 0 ? null : findDeepTrouble(host, resource);
    if (deep !== null) return { ...endOf("the page is not as expected"), deep };
    return exited(host.active.has(promotedOf(resource)) ? OCF_STATUS.promoted : OCF_STATUS.ok);
  }
  if ((operation === "promote" || operation === "reload") && !isActive) return endOf("not running");
  if (operation === "start") host.activate(resource, null);
  if (operation === "stop") host.deactivate(resource);
  if (operation === "promote") host.activate(promotedOf(resource), null);
  if (operation === "demote") host.deactivate(promotedOf(resource));
  return endOf(null);
}

function ipOf(order: OperationRequest): string | null {
  return order.agent.type === "IPaddr2" ? (order.parameters["ip"] ?? null) : null;
}

function keyOf(operation: string, intervalMs: number): string {
  return `${operation} ${intervalMs}`;
}
