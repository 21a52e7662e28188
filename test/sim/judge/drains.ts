// The rules of connection draining (docs/reference/draining.md).

import type { ResourceId } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { SimulatedDrain } from "../world/drains.ts";
import type { Host } from "../world/host.ts";
import { otherSide } from "../world/network.ts";
import { Violation } from "./violation.ts";

/** Time for a new agent to probe, and to act on a limit. */
const SLACK_MS = 7000;
/** The new host waits this long for an agent that may be restarting. */
const ABSENCE_MS = 15_000;
/** An order to restart or to stop that is so recent may shorten a drain. */
const ORDER_MS = 30_000;
/** Losses over less time are no reason to end a drain: 5 s, less the error of sampling. */
const LOSS_LEAST_MS = 3000;
/** A drain that keeps losing all packets ends within this time. */
const LOSS_MOST_MS = 10_000;

/** Follows the drains of a run, and throws a `Violation`. */
export class Drains {
  readonly #sim: Simulation;
  readonly #open = new Map<SimulatedDrain, { host: Host; resource: ResourceId; isCalm: boolean }>();
  /** For each side, since when it could have ended what it should not have any more. */
  readonly #overdueSinceMs: [number | null, number | null] = [null, null];
  #hurriedAtMs = Number.NEGATIVE_INFINITY;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** An operator has asked for something that ends a drain sooner. */
  noteHurry(): void {
    this.#hurriedAtMs = this.#sim.timeline.nowMs;
  }

  /** `isAble`: both hosts work, and no call hangs. */
  afterEvent(isAble: () => boolean): void {
    const { hosts } = this.#sim;
    const isIdle = hosts.every(({ drains }) => drains.draining.size + drains.forwarding.size === 0);
    if (isIdle) this.#overdueSinceMs.fill(null);
    if (isIdle && this.#open.size === 0) return;
    const areWell = isAble();
    for (const host of hosts) {
      this.#checkOverdue(host, areWell);
      for (const [resource, drain] of host.drains.draining) {
        if (!this.#open.has(drain)) this.#open.set(drain, { host, resource, isCalm: true });
      }
    }
    for (const [drain, open] of this.#open) {
      const { host, resource } = open;
      open.isCalm &&= areWell && this.#isCalm(host, resource);
      if (host.drains.draining.get(resource) === drain) {
        if (open.isCalm) this.#checkLosses(host, drain);
        continue;
      }
      this.#open.delete(drain);
      this.#checkEnd(host, drain, open.isCalm && !host.active.has(resource));
    }
  }

  #isCalm(host: Host, resource: ResourceId): boolean {
    const { hosts, network, checks, timeline } = this.#sim;
    const peer = hosts[otherSide(host.side)];
    const isServed = peer.active.has(resource) && !peer.drains.forwarding.get(resource);
    const isHurried = timeline.nowMs < this.#hurriedAtMs + ORDER_MS;
    return (
      host.drains.problem === "" &&
      isServed &&
      !isHurried &&
      network.wellSinceMs !== null &&
      checks.areMet()
    );
  }

  #checkLosses(host: Host, drain: SimulatedDrain): void {
    const lost = host.drains.lostAtMs.get(drain) ?? [];
    const isCounted = this.#sim.hosts.every(({ drains }) => drains.readsCounters);
    // A few lost packets are no proof.
    if (isCounted && lost.length > 3 && (lost.at(-1) ?? 0) - (lost[0] ?? 0) > LOSS_MOST_MS) {
      this.#fail(`${host.name} lets its clients hang behind a filter`);
    }
  }

  #checkEnd(host: Host, drain: SimulatedDrain, isCalm: boolean): void {
    const { beganAtMs, limitMs } = drain;
    const { checks, tally } = this.#sim;
    checks.judge("a drain ends by its limit");
    if (limitMs === 0 || host.drains.connections === 0) return;
    if ((host.drains.longestLossMs.get(drain) ?? 0) >= LOSS_LEAST_MS) return;
    const rule = "a drain is not cut short";
    if (isCalm) checks.judge(rule);
    else tally.skip(rule, "a fault or an order during it");
    const lastedMs = Math.ceil(host.clockMs() - beganAtMs) + 1;
    if (isCalm && lastedMs < limitMs) {
      this.#fail(`${host.name} cuts its connections after ${lastedMs} of ${limitMs} ms`);
    }
  }

  #checkOverdue(host: Host, areWell: boolean): void {
    const { hosts, timeline, network } = this.#sim;
    const peer = hosts[otherSide(host.side)];
    const isLate = [...host.drains.draining.values()].some(
      ({ beganAtMs, limitMs }) =>
        host.clockMs() > beganAtMs + limitMs || host.drains.problem !== "",
    );
    const isInVain =
      network.wellSinceMs !== null &&
      [...host.drains.forwarding.keys()].some(
        (resource) => !peer.active.has(resource) && !peer.drains.draining.has(resource),
      );
    // An address that is arriving or leaving waits for its network.
    const { isReceiving } = this.#sim.availability.records[host.side];
    const isMoving = isReceiving || hosts.every(({ active }) => active.has("ip"));
    const isAble = areWell && !isMoving && network.provider.mood === "works";
    const sinceMs = this.#overdueSinceMs[host.side] ?? timeline.nowMs;
    this.#overdueSinceMs[host.side] = isAble && (isLate || isInVain) ? sinceMs : null;
    const overdueMs = isAble ? timeline.nowMs - sinceMs - SLACK_MS : 0;
    if (isLate && overdueMs > 0) this.#fail(`${host.name} drains beyond its limit or its failure`);
    if (isInVain && overdueMs > ABSENCE_MS) this.#fail(`${host.name} forwards to nobody`);
  }

  #fail(rule: string): never {
    throw new Violation(rule, this.#sim.timeline.nowMs);
  }
}
