import { InvariantError, messageOf, OCF_STATUS } from "../../../base/index.ts";
import type { AddressTable, ResourceAgent, Watch } from "../../../resource-agents/contract.ts";
import {
  decideJob,
  decideReport,
  HELD_BACK,
  isSuccess,
  type JobEnd,
  type JobFacts,
  mayHold,
  mayStay,
  NO_RUN,
  NO_STARTS,
  noteEnded,
  noteHeld,
  noteHolding,
  noteOrder,
  type Starts,
} from "../../core/execution/index.ts";
import {
  endsRecurring,
  type OperationOutcome,
  type OperationRequest,
  type ResourceId,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import type { OperationReport, OperationRunner } from "../../ports/index.ts";
import { untilAborted, withTimeLimit } from "../clock/index.ts";
import { Announcements } from "./announcements.ts";
import { type Job, ResourceLane } from "./resource-lane.ts";
import {
  type ActionPorts,
  findAction,
  questionContext,
  reasonLine,
  restartParameters,
  runAction,
} from "./run-action.ts";

/** Longest wait for an agent's list of watches, which has to be cheap. */
const WATCHES_MAX_MS = 1000;
/** Least time for a start after somebody else's stop, which borrows the order of a monitor. */
const START_AGAIN_MIN_MS = 40_000;
/** Resources remembered; idle ones beyond it are forgotten, the oldest first. */
const LANES_MAX = 512;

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
      const agent = (await work()) ? await this.#findAgent(order) : null;
      if (agent === null || "outcome" in agent) return false;
      const call = { order, described: agent.metadata.parameters, cancel, act: agent.start };
      return isSuccess((await runAction(call, this.#action(order))).outcome);
    });
    lane.trigger();
    await lane.between(order, async () => {});
    return isBack;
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
    const end = "outcome" in found ? found : await this.#runJob(lane, job, found);
    this.#setStarts(noteEnded(this.#starts, orderId, isSuccess(end.outcome)));
    // All addresses are announced before the first report, which keeps the core busy.
    const isAmongStarts = order.operation === "start" && this.#starts.open.length > 0;
    if (isAmongStarts) await new Promise((resolve) => setImmediate(resolve));
    if (job.cancel.signal.aborted || this.#isClosed) return;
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
