import { InvariantError, messageOf, OCF_STATUS } from "../../../base/index.ts";
import type { ResourceAgent, Watch } from "../../../resource-agents/contract.ts";
import {
  countRepair,
  endsRecurring,
  isRepairable,
  type OperationOutcome,
  type OperationRequest,
  type ResourceId,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import type { OperationReport, OperationRunner } from "../../ports/index.ts";
import { untilAborted, withTimeLimit } from "../clock/index.ts";
import { Announcements } from "./announcements.ts";
import { type Job, type Recurring, ResourceLane } from "./resource-lane.ts";
import {
  type ActionEnd,
  type ActionPorts,
  findAction,
  questionContext,
  reasonLine,
  restartParameters,
  runAction,
} from "./run-action.ts";
import { StartsInOrder } from "./starts-in-order.ts";

/** Longest wait for an agent's list of watches, which has to be cheap. */
const WATCHES_MAX_MS = 1000;
/** Resources remembered; idle ones beyond it are forgotten, the oldest first. */
const LANES_MAX = 512;

/** Ports that the executor needs. */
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

/** The operation runner of this node. */
export interface Executor extends OperationRunner {
  /** Runs a resource's quickest monitor at once, because something that it watches has gone. */
  readonly noteEnd: (resource: ResourceId) => void;
  /** Aborts everything and resolves when it has ended; no report follows. */
  readonly close: () => Promise<void>;
}

/** Makes the executor of this node; it does nothing until it gets orders. */
export function openExecutor(ports: ExecutorPorts): Executor {
  return new Runner(ports);
}

const NOT_DONE = "skipped: an earlier start did not succeed";

/** The result of a start that is skipped because an earlier one failed. */
const LEFT_UNDONE = {
  outcome: { kind: "notSpawned", reason: NOT_DONE },
  reason: NOT_DONE,
  wasHeldBack: true,
} as const;

/** The result of a job, its repair included. */
interface JobEnd extends ActionEnd {
  readonly wasRepaired: boolean;
  /** True for a start that was skipped because an earlier one failed. */
  readonly wasHeldBack?: true;
  /** The agent that was found, to be asked what to watch. */
  readonly agent: ResourceAgent | null;
}

class Runner implements Executor {
  readonly #ports: ExecutorPorts;
  readonly #announcements: Announcements;
  readonly #starts = new StartsInOrder();
  readonly #lanes = new Map<ResourceId, ResourceLane>();
  readonly #repairedAtMs = new Map<ResourceId, readonly number[]>();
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
      this.#ports.watch(order.resource, []);
      this.#announcements.forget(order.resource);
    }
    this.#starts.note(orderId, order);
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

  noteEnd(resource: ResourceId): void {
    this.#lanes.get(resource)?.noteEnd(performance.now());
  }

  announceAgain(resources: readonly ResourceId[]): void {
    this.#announcements.announceAgain(resources).catch((error: unknown) => {
      const fields = { reason: `not announced again: ${messageOf(error)}` };
      this.#ports.log({ level: "warning", event: "ipCommandFailed", fields });
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#lanes.values()].map((lane) => lane.close()));
    this.#lanes.clear();
  }

  #laneOf(resource: ResourceId): ResourceLane {
    const found = this.#lanes.get(resource);
    if (found !== undefined) return found;
    if (this.#lanes.size >= LANES_MAX) this.#forgetOldest();
    const lane: ResourceLane = new ResourceLane((job) => this.#perform(lane, job));
    this.#lanes.set(resource, lane);
    return lane;
  }

  #forgetOldest(): void {
    for (const [resource, lane] of this.#lanes) {
      if (!lane.isIdle) continue;
      this.#lanes.delete(resource);
      this.#repairedAtMs.delete(resource);
      return;
    }
  }

  #refuse(orderId: number, order: OperationRequest): void {
    this.#starts.end(orderId, order, false);
    const reason = `${order.operation} of "${order.resource}": too many operations are waiting`;
    this.#ports.log({ level: "error", event: "orderRefused", fields: { reason } });
    const outcome: OperationOutcome = { kind: "notSpawned", reason };
    setImmediate(() => this.#report({ orderId, outcome, ranForMs: 0, reason, wasRepaired: false }));
  }

  #report(report: OperationReport): void {
    if (!this.#isClosed) this.#ports.report(report);
  }

  async #perform(lane: ResourceLane, job: Job): Promise<void> {
    const { order, recurring } = job;
    const startedAtMs = performance.now();
    const end = await this.#runJob(job);
    const hasFollowers = this.#starts.find(job.orderId)?.hasFollowers === true;
    this.#starts.end(job.orderId, order, isSuccess(end.outcome));
    // All addresses are announced before the first report, which keeps the core busy.
    if (hasFollowers) await new Promise((resolve) => setImmediate(resolve));
    if (job.cancel.signal.aborted || this.#isClosed) return;
    const ranForMs = Math.round(performance.now() - startedAtMs);
    const { outcome, reason, wasRepaired, deep } = end;
    const told = deep === undefined ? textOf(outcome) : "";
    // The other node may describe the result of a deep check differently each time.
    const isSame = recurring !== null && deep === undefined && recurring.reported === told;
    const isNews = !isSame || wasRepaired;
    if (recurring !== null) recurring.reported = told;
    const names = end.agent === null ? undefined : restartParameters(end.agent);
    const facts = names === undefined ? {} : { restartParameters: names };
    const looked = deep === undefined ? {} : { deep };
    const held = end.wasHeldBack === true ? { wasHeldBack: true as const } : {};
    const known = { ...facts, ...looked, ...held, ...noteGood(recurring, end) };
    const report = { orderId: job.orderId, outcome, ranForMs, reason, wasRepaired, ...known };
    if (isNews) this.#report(report);
    // A repair is verified by another monitor right away.
    if (wasRepaired && recurring !== null) lane.triggerOne(recurring);
    const isActive = isSuccess(outcome) && ACTIVATING.test(order.operation);
    // The processes of a server may change unnoticed; an address that is still there has not.
    const isWatched = !isNews && this.#announcements.isWatched(order.resource);
    if (isActive && !isWatched && end.agent !== null) await this.#renewWatches(job, end.agent);
  }

  async #runJob(job: Job): Promise<JobEnd> {
    const { order } = job;
    const name = renderResourceAgentName(order.agent);
    const nothing = { wasRepaired: false, agent: null };
    let agent: ResourceAgent | null;
    try {
      agent = await this.#ports.findResourceAgent(name);
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      const outcome: OperationOutcome = { kind: "exited", status: OCF_STATUS.error };
      return { ...nothing, outcome, reason: reasonLine(`agent ${name}: ${messageOf(error)}`) };
    }
    if (agent === null) {
      const outcome: OperationOutcome = { kind: "exited", status: OCF_STATUS.notInstalled };
      return { ...nothing, outcome, reason: `agent ${name}: not installed` };
    }
    const act = findAction(agent, order.operation);
    if (act === null) {
      const outcome: OperationOutcome = { kind: "exited", status: OCF_STATUS.unimplemented };
      return { ...nothing, outcome, reason: `agent ${name}: has no action "${order.operation}"` };
    }
    const described = agent.metadata.parameters;
    const call = { order, described, act, cancel: job.cancel.signal };
    const start = this.#starts.find(job.orderId);
    // An agent that cannot keep the order itself begins when all starts before it are done.
    const mayBegin = agent.startsByHold === true || start === null || (await start.mayStay);
    if (!mayBegin) return { ...nothing, ...LEFT_UNDONE, agent };
    const ports = this.#action(order);
    const addresses = start === null ? ports.addresses : start.inOrder(ports.addresses);
    const end = await runAction(call, { ...ports, addresses });
    if (start !== null && !isSuccess(end.outcome) && !(await start.mayStay)) {
      const undone = await runAction({ ...call, act: agent.stop }, ports);
      if (isSuccess(undone.outcome)) return { ...nothing, ...LEFT_UNDONE, agent };
    }
    const repaired = await this.#repair(job, agent, end);
    return { ...(repaired ?? end), wasRepaired: repaired !== null, agent };
  }

  /** The result of a successful repair after a failed monitor; otherwise null. */
  async #repair(job: Job, agent: ResourceAgent, failed: ActionEnd): Promise<ActionEnd | null> {
    const { order, cancel } = job;
    if (agent.repair === undefined || !isRepairable(order, failed.outcome)) return null;
    if (cancel.signal.aborted || this.#ports.mayRepair?.() === false) return null;
    const before = this.#repairedAtMs.get(order.resource) ?? [];
    const repairedAtMs = countRepair(before, performance.now());
    if (repairedAtMs === null) return null;
    this.#repairedAtMs.set(order.resource, repairedAtMs);
    const described = agent.metadata.parameters;
    const call = { order, described, act: agent.repair, cancel: cancel.signal };
    const end = await runAction(call, this.#action(order));
    return isSuccess(end.outcome) ? { ...end, reason: failed.reason } : null;
  }

  async #renewWatches(job: Job, agent: ResourceAgent): Promise<void> {
    if (agent.watches === undefined) return;
    const signal = withTimeLimit(job.cancel.signal, WATCHES_MAX_MS);
    const context = questionContext(job.order, this.#action(job.order), signal);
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
    if (watches === null || !isWanted || this.#isStopping(job)) return;
    this.#announcements.setWatches(job.order.resource, watches);
    this.#ports.watch(job.order.resource, watches);
  }

  #isStopping({ order }: Job): boolean {
    return this.#lanes.get(order.resource)?.isChangeWaiting ?? true;
  }

  #action(order: OperationRequest): ActionPorts {
    return { ...this.#ports, addresses: this.#announcements.tableOf(order.resource) };
  }
}

/** Operations after whose success the resource is active. */
const ACTIVATING = /^(start|monitor|promote|demote|migrate_from)$/;

/** Notes whether the resource is good now; if it is not, returns how long ago it last was. */
function noteGood(
  recurring: Recurring | null,
  { outcome, wasRepaired, deep }: JobEnd,
): Pick<OperationReport, "lastGoodMsAgo"> {
  if (recurring === null) return {};
  const now = performance.now();
  const { goodAtMs } = recurring;
  const isGood = isSuccess(outcome) && deep === undefined;
  recurring.goodAtMs = isGood ? now : null;
  const wasGood = isGood && !wasRepaired;
  return wasGood || goodAtMs === null ? {} : { lastGoodMsAgo: Math.round(now - goodAtMs) };
}

function isSuccess(outcome: OperationOutcome): boolean {
  if (outcome.kind !== "exited") return false;
  return outcome.status === OCF_STATUS.ok || outcome.status === OCF_STATUS.promoted;
}

function textOf(outcome: OperationOutcome): string {
  return outcome.kind === "exited" ? `exited ${outcome.status}` : outcome.kind;
}
