// Runs operations on the simulated host as the executor does: one at a time for each resource.

import {
  countRepair,
  type DeepFinding,
  endsRecurring,
  isRepairable,
  type OperationOutcome,
  type OperationRequest,
  type ResourceId,
} from "../../../agent/core/model/index.ts";
import type { OperationReport, OperationRunner } from "../../../agent/ports/index.ts";
import type { Dice } from "../dice.ts";
import { type Host, promotedOf } from "./host.ts";
import type { Life } from "./life.ts";
import type { Appointment } from "./timeline.ts";

const SUCCESS = 0;
const FAILURE = 1;
const NOT_RUNNING = 7;
const PROMOTED = 8;

/** A hint comes so late after what it hints at. */
const HINT_LATE_MAX_MS = 5;
/** How long an address is asked for before it is added, at a start and at a repair. */
const OWNER_WAIT_MS = 30;
const OWNER_WAIT_REPAIR_MS = 10;

/** So long a monitor looks at processes that do nothing. */
const STILL_MS = 1300;

/** Time that a call has to end after it was told to, as in agent/shell/executor. */
const ABANDON_AFTER_MS = 1500;

/** Least and most time that an operation takes, by kind of resource. */
const DURATIONS_MS = {
  address: { start: [2, 10], stop: [2, 12], monitor: [1, 4] },
  server: { start: [20, 600], stop: [20, 500], monitor: [3, 30] },
} as const;

/** What the runner needs of its host and of the agent that it belongs to. */
export interface RunnerPorts {
  readonly host: Host;
  /** Life of the agent process, which the runner is a part of. */
  readonly life: Life;
  readonly dice: Dice;
  readonly report: (report: OperationReport) => void;
  /** Has the heartbeat process hold or release an address; null, or why it did not. */
  readonly askLease: (want: "hold" | "release", ip: string, then: Told) => void;
  /** True when the other host answers for the address, asked for in that time. */
  readonly isOwnedElsewhere: (ip: string, waitMs: number) => boolean;
  /** False while what a repair puts back may be the other host's. */
  readonly mayRepair: () => boolean;
  /** The network is told that the address is here, and believes it. */
  readonly onAnnounced: (resource: ResourceId) => void;
  /** An operation begins, for the checks. */
  readonly onRun: (order: OperationRequest) => void;
  /** An operation that is no monitor has ended, for the checks. */
  readonly onEnd: (order: OperationRequest, outcome: OperationOutcome) => void;
}

/** Called once with what went wrong; null: nothing did. */
type Told = (problem: string | null) => void;

interface Recurring {
  readonly orderId: number;
  readonly order: OperationRequest;
  timer: Appointment | null;
  isQueued: boolean;
  runsAgain: boolean;
  reported: string | null;
  isCancelled: boolean;
}

interface Job {
  readonly orderId: number;
  readonly order: OperationRequest;
  readonly recurring: Recurring | null;
}

interface Lane {
  readonly queue: Job[];
  readonly recurring: Map<string, Recurring>;
  running: Job | null;
}

interface JobEnd {
  readonly outcome: OperationOutcome;
  readonly reason: string;
  readonly wasRepaired: boolean;
  readonly ranForMs: number;
  readonly deep?: DeepFinding;
  readonly wasHeldBack?: true;
}

/** The operation runner of one agent process. */
export class SimulatedRunner implements OperationRunner {
  readonly #ports: RunnerPorts;
  /** Whether a call that was killed had done its work. */
  readonly #killDice: Dice;
  readonly #lanes = new Map<ResourceId, Lane>();
  /** Starts that have not ended, and what waits for the end of each. */
  readonly #starts = new Map<ResourceId, ((isSuccess: boolean) => void)[]>();
  readonly #repairedAtMs = new Map<ResourceId, readonly number[]>();

  constructor(ports: RunnerPorts) {
    this.#ports = ports;
    this.#killDice = ports.dice.split("killed calls");
  }

  run(orderId: number, order: OperationRequest): void {
    this.#ports.onRun(order);
    const lane = this.#laneOf(order.resource);
    if (endsRecurring(order.operation)) this.#cancelAll(lane);
    if (order.operation === "start") this.#starts.set(order.resource, []);
    if (order.intervalMs === 0) {
      this.#push(lane, { orderId, order, recurring: null });
      return;
    }
    this.cancel(order.resource, order.operation, order.intervalMs);
    const state = { timer: null, isQueued: false, runsAgain: false, reported: null };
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
    const lane = this.#lanes.get(resource) ?? { queue: [], recurring: new Map(), running: null };
    this.#lanes.set(resource, lane);
    return lane;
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
    if (job !== null) this.#perform(job, (end) => this.#finish(lane, job, end));
  }

  #finish(lane: Lane, job: Job, end: JobEnd): void {
    if (lane.running !== job) return;
    const { order, orderId, recurring } = job;
    if (order.operation === "start") this.#endStart(order, end);
    this.#next(lane);
    if (recurring?.isCancelled === true) return;
    // Of deep checks that fail nothing is kept: whatever comes next is news.
    const told = end.deep === undefined ? JSON.stringify(end.outcome) : "";
    const isNews = told === "" || end.wasRepaired || recurring?.reported !== told;
    if (recurring !== null) {
      recurring.reported = told;
      this.#rearm(lane, recurring, end.wasRepaired);
    }
    const isDone = order.operation !== "monitor" && end.wasHeldBack !== true;
    if (isDone) this.#ports.onEnd(order, end.outcome);
    if (isNews) this.#ports.report({ orderId, ...end });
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

  #endStart({ resource }: OperationRequest, { outcome }: JobEnd): void {
    const waiting = this.#starts.get(resource) ?? [];
    this.#starts.delete(resource);
    const isSuccess = outcome.kind === "exited" && outcome.status === SUCCESS;
    for (const tell of waiting) tell(isSuccess);
  }

  /** A start behind others begins when they have succeeded, and is left undone if one has not. */
  #perform(job: Job, finish: (end: JobEnd) => void): void {
    const [first, ...others] = job.order.behind ?? [];
    if (first === undefined) {
      this.#performNow(job, finish);
      return;
    }
    const goOn = (isSuccess: boolean): void => {
      if (isSuccess) {
        this.#perform({ ...job, order: { ...job.order, behind: others } }, finish);
        return;
      }
      const outcome = { kind: "notSpawned", reason: "left undone" } as const;
      finish({ ...ended(outcome, "left undone", 0), wasHeldBack: true });
    };
    const waiting = this.#starts.get(first);
    if (waiting !== undefined) waiting.push(goOn);
    else goOn(this.#ports.host.active.has(first));
  }

  #performNow(job: Job, finish: (end: JobEnd) => void): void {
    const { life, host } = this.#ports;
    const { order } = job;
    const trouble = host.troubles.get(`${order.resource} ${order.operation}`);
    if (trouble === "hangs") {
      life.after(order.timeoutMs, () => {
        const end = () => finish(ended({ kind: "timedOut" }, "timed out", order.timeoutMs));
        // A call that is told to end may do its work all the same, until it is abandoned.
        const works = order.operation !== "monitor" && this.#killDice.happens(500);
        if (works) this.#takeEffect(order, end);
        else end();
        life.after(ABANDON_AFTER_MS, end);
      });
      return;
    }
    if (order.operation === "monitor" && standsStill(host, order.resource)) {
      const found = ended(exited(FAILURE), "no answer, and none of its processes", STILL_MS);
      life.after(STILL_MS, () => finish(found));
      return;
    }
    const ranForMs = this.#durationMs(order);
    life.after(ranForMs, () => {
      if (trouble === "fails") {
        finish(ended(exited(FAILURE), `${order.operation} was made to fail`, ranForMs));
        return;
      }
      this.#complete(job, ranForMs, finish);
    });
  }

  #complete(job: Job, ranForMs: number, finish: (end: JobEnd) => void): void {
    const { order, recurring } = job;
    const failed = (reason: string): JobEnd => ended(exited(FAILURE), reason, ranForMs);
    const isActive = this.#ports.host.active.has(order.resource);
    if (order.operation === "monitor" && !isActive) {
      this.#repair(job, ranForMs, finish);
      return;
    }
    const deep = recurring === null ? null : findDeepTrouble(this.#ports.host, order.resource);
    if (order.operation === "monitor" && deep !== null) {
      finish({ ...ended(exited(FAILURE), "the page is not as expected", ranForMs), deep });
      return;
    }
    if (order.operation === "monitor") {
      const isPromoted = this.#ports.host.active.has(promotedOf(order.resource));
      const found = ended(exited(isPromoted ? PROMOTED : SUCCESS), "", ranForMs);
      // A fresh agent takes over the renewal, or the address of its predecessor would run out.
      if (ipOf(order) === null || recurring !== null) finish(found);
      else this.#takeEffect(order, (problem) => finish(problem === null ? found : failed(problem)));
      return;
    }
    this.#takeEffect(order, (problem) =>
      finish(problem === null ? ended(exited(SUCCESS), "", ranForMs) : failed(problem)),
    );
  }

  /** Puts a removed address back, if that was not tried too often and nobody else has it. */
  #repair({ order, recurring }: Job, ranForMs: number, finish: (end: JobEnd) => void): void {
    const { host, life, isOwnedElsewhere } = this.#ports;
    const failed = ended(exited(NOT_RUNNING), "not running", ranForMs);
    const ip = ipOf(order);
    const before = this.#repairedAtMs.get(order.resource) ?? [];
    const repairedAtMs = isRepairable(order, failed.outcome)
      ? countRepair(before, host.clockMs())
      : null;
    if (recurring === null || ip === null || repairedAtMs === null || !this.#ports.mayRepair()) {
      finish(failed);
      return;
    }
    this.#repairedAtMs.set(order.resource, repairedAtMs);
    const isOwned = isOwnedElsewhere(ip, OWNER_WAIT_REPAIR_MS);
    life.after(isOwned ? 1 : OWNER_WAIT_REPAIR_MS, () => {
      const end: Told = (problem) => {
        if (problem !== null) finish({ ...failed, reason: problem });
        else finish({ ...ended(exited(SUCCESS), "put back", ranForMs), wasRepaired: true });
      };
      if (isOwned || recurring.isCancelled) end("in use elsewhere");
      else this.#takeEffect(order, end);
    });
  }

  /** Does the work of a start or stop (of a start: also for a monitor). */
  #takeEffect(order: OperationRequest, then: Told): void {
    const { host, isOwnedElsewhere, onAnnounced, askLease } = this.#ports;
    const { operation, resource } = order;
    const ip = ipOf(order);
    if (operation === "validate-all") then(null);
    else if (operation === "reload") then(host.active.has(resource) ? null : "not running");
    else if (ip === null) then(takeServerEffect(host, order));
    else if (operation === "stop") {
      askLease("release", ip, (problem) => {
        host.deactivate(resource); // What was not leased is removed by the agent itself.
        then(problem);
      });
    } else if (!host.active.has(resource) && isOwnedElsewhere(ip, OWNER_WAIT_MS)) {
      then("in use elsewhere");
    } else {
      host.addresses.name(ip, resource);
      askLease("hold", ip, (problem) => {
        if (problem === null) onAnnounced(resource);
        then(problem);
      });
    }
  }

  #durationMs(order: OperationRequest): number {
    const { dice, host } = this.#ports;
    const isAddress = ipOf(order) !== null;
    const kind = DURATIONS_MS[isAddress ? "address" : "server"];
    const operation = order.operation === "stop" || order.operation === "start";
    const [least, most] = kind[operation ? startOrStop(order.operation) : "monitor"];
    const isAsked = isAddress && order.operation === "start" && !host.active.has(order.resource);
    return dice.between(least, most) + (isAsked ? OWNER_WAIT_MS : 0);
  }
}

/** True while the processes of a server are there and do nothing: a stop ends that. */
export function standsStill({ troubles, active }: Host, resource: ResourceId): boolean {
  return troubles.has(`${resource} answer`) && active.has(resource);
}

/** What of the deep checks of a resource fails on a host; null: nothing. */
export function findDeepTrouble({ troubles }: Host, resource: ResourceId): DeepFinding | null {
  if (!troubles.has(`${resource} deep`)) return null;
  return { checks: ["page"], groups: ["balancer"] };
}

function takeServerEffect(host: Host, { operation, resource }: OperationRequest): string | null {
  if (operation === "start") host.activate(resource, null);
  if (operation === "stop") host.deactivate(resource);
  if (operation === "demote") host.deactivate(promotedOf(resource));
  if (operation !== "promote") return null;
  if (!host.active.has(resource)) return "not running";
  host.activate(promotedOf(resource), null);
  return null;
}

function startOrStop(operation: string): "start" | "stop" {
  return operation === "stop" ? "stop" : "start";
}

function exited(status: number): OperationOutcome {
  return { kind: "exited", status };
}

function ended(outcome: OperationOutcome, reason: string, ranForMs: number): JobEnd {
  return { outcome, reason, ranForMs, wasRepaired: false };
}

function ipOf(order: OperationRequest): string | null {
  return order.agent.type === "IPaddr2" ? (order.parameters["ip"] ?? null) : null;
}

function keyOf(operation: string, intervalMs: number): string {
  return `${operation} ${intervalMs}`;
}
