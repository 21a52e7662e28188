// The rules for the service watch. They hold while hosts that serve badly are the only faults.

import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { otherSide } from "../world/network.ts";
import { SERVICE_FAULTS, type ServiceFault } from "../world/service-questions.ts";
import { Violation } from "./violation.ts";

/** Time that the watch gets to notice that a fault has begun or ended. */
const NOTICE_MS = 6000;
/** Time within which clients are served again, if the other host can serve them. */
const MOVED_WITHIN_MS = 8000;
/** Time for which the other host has to be well before it must count as better. */
const WELL_MS = 20_000;
/** Least time between the first two moves; it doubles with each move. */
const DAMPING = { firstMs: 15_000, mostMs: 960_000 } as const;
const LOOK_MS = 1000;

interface Period {
  readonly host: Host;
  readonly fault: ServiceFault;
  readonly fromMs: number;
  untilMs: number;
}

/** Knows when each host served badly, and judges the verdicts by that. */
export class ServiceJudge {
  readonly #sim: Simulation;
  readonly #periods: Period[] = [];
  #isJudging = false;
  #verdictAtMs: number | null = null;
  #moves = 0;
  #movedAtMs = Number.NEGATIVE_INFINITY;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** From now on nothing else goes wrong, and the rules hold. */
  begin(): void {
    this.#isJudging = true;
    this.#look();
  }

  end(): void {
    this.#isJudging = false;
  }

  /** A fault begins or ends on a host. */
  setFault(host: Host, fault: ServiceFault, isBroken: boolean): void {
    if (host.serviceFaults.has(fault) === isBroken) return;
    const { nowMs } = this.#sim.timeline;
    this.#sim.write(host.name, `${fault}: ${isBroken ? "broken" : "well"}`);
    if (isBroken) {
      host.serviceFaults.add(fault);
      this.#periods.push({ host, fault, fromMs: nowMs, untilMs: Number.POSITIVE_INFINITY });
      return;
    }
    host.serviceFaults.delete(fault);
    const open = this.#periods.findLast((one) => one.host === host && one.fault === fault);
    if (open !== undefined) open.untilMs = nowMs;
  }

  /** An agent has logged an event about this node. */
  noteLog(event: string, node: unknown): void {
    const host = this.#sim.hosts.find(({ name }) => name === node);
    if (!this.#isJudging || host === undefined) return;
    if (event === "clientsUnserved" && this.#since(host, NOTICE_MS).length === 0) {
      this.#fail(`${host.name} is said not to serve, and has no fault`);
    }
    if (event === "serviceLeaves") this.#judgeVerdict(host);
  }

  /** A host has got the address. */
  noteMove(): void {
    if (!this.#isJudging) return;
    const { nowMs } = this.#sim.timeline;
    if (this.#verdictAtMs === null) this.#fail("the address moves without a verdict");
    if (nowMs - this.#movedAtMs < this.#dampingMs()) {
      this.#fail(`move ${this.#moves + 1} comes ${nowMs - this.#movedAtMs} ms after the last`);
    }
    this.#verdictAtMs = null;
    this.#moves += 1;
    this.#movedAtMs = nowMs;
  }

  #judgeVerdict(left: Host): void {
    const { nowMs } = this.#sim.timeline;
    this.#verdictAtMs = nowMs;
    const own = this.#since(left, NOTICE_MS);
    const others = this.#since(this.#peerOf(left), NOTICE_MS);
    const isShared = ({ fault, fromMs, untilMs }: Period): boolean =>
      others.some((one) => one.fault === fault && one.fromMs <= fromMs && one.untilMs >= untilMs);
    if (own.every(isShared)) this.#fail(`the service leaves ${left.name} for no fault of its own`);
    const worse = others.find(
      ({ fault, fromMs, untilMs }) =>
        fromMs <= nowMs - NOTICE_MS && untilMs > nowMs && own.every((one) => one.fault !== fault),
    );
    if (worse !== undefined) this.#fail(`the service moves to a host with bad ${worse.fault}`);
  }

  #look(): void {
    const { hosts, timeline } = this.#sim;
    if (!this.#isJudging) return;
    timeline.after(LOOK_MS, () => this.#look());
    const [holder, second] = hosts.filter(({ active }) => active.has("ip"));
    if (holder === undefined || second !== undefined) return;
    const waitMs = this.#dampingMs() + WELL_MS + MOVED_WITHIN_MS;
    if (timeline.nowMs - this.#movedAtMs < waitMs) return;
    if (this.#since(this.#peerOf(holder), waitMs).length > 0) return;
    const fault = SERVICE_FAULTS.find((kind) =>
      this.#since(holder, 0).some(
        (one) => one.fault === kind && one.fromMs <= timeline.nowMs - MOVED_WITHIN_MS,
      ),
    );
    if (fault !== undefined) this.#fail(`the service stays on ${holder.name} with bad ${fault}`);
  }

  /** Runs are shorter than the hour after which damping starts over. */
  #dampingMs(): number {
    return this.#moves === 0
      ? 0
      : Math.min(DAMPING.firstMs * 2 ** (this.#moves - 1), DAMPING.mostMs);
  }

  /** The faults that a host has had within this time. */
  #since(host: Host, ms: number): readonly Period[] {
    const fromMs = this.#sim.timeline.nowMs - ms;
    return this.#periods.filter((one) => one.host === host && one.untilMs > fromMs);
  }

  #peerOf({ side }: Host): Host {
    return this.#sim.hosts[otherSide(side)];
  }

  #fail(rule: string): never {
    throw new Violation(rule, this.#sim.timeline.nowMs);
  }
}
