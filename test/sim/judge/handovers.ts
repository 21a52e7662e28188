// The rules of a handover, in which two hosts hold an address on purpose
// (docs/develop/moves.md#the-handover).

import { isSuccess } from "../../../agent/core/execution/index.ts";
import type {
  OperationOutcome,
  OperationRequest,
  ResourceId,
} from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import { DRAIN_MOST_MS } from "../world/address-agent.ts";
import type { Host } from "../world/host.ts";
import { otherSide } from "../world/network.ts";
import { WAKING_MS } from "./doubles.ts";
import { Drains } from "./drains.ts";
import { PROVIDER_WAIT_MS } from "./limits.ts";
import { Violation } from "./violation.ts";

/** Time that both hosts may hold the address beyond the wait for connections. */
const SLACK_MS = 500;

/** From the beginning of `migrate_to` until the source has let go, or holds the address anew. */
interface Handover {
  isProviderAmiss?: boolean;
  readonly source: Host;
  readonly target: Host;
  phase: "begun" | "offered" | "taking" | "shared";
  /** True once anything has failed or was away: then only the rules about two owners hold. */
  isDisturbed: boolean;
  /** Since when the hosts have been able to end it. */
  ableSinceMs: number;
}

/** Follows the handovers of a run; each method throws a `Violation`. */
export class Handovers {
  /** Handovers that ended with the address on the target alone, and those that were disturbed. */
  readonly counts = { smooth: 0, disturbed: 0 };
  readonly drains: Drains;
  readonly #sim: Simulation;
  readonly #open = new Map<ResourceId, Handover>();
  /** A call that has begun to hang goes on until its timeout. */
  #hangsUntilMs = 0;

  constructor(sim: Simulation) {
    this.#sim = sim;
    this.drains = new Drains(sim);
  }

  /** True while both hosts hold the address because it is being handed over. */
  isShared(resource: ResourceId): boolean {
    return this.#open.get(resource)?.phase === "shared";
  }

  isOpen(resource: ResourceId): boolean {
    return this.#open.has(resource);
  }

  /** A host begins an operation. */
  noteRun(host: Host, { resource, operation, timeoutMs }: OperationRequest): void {
    const hangs = host.troubles.get(`${resource} ${operation}`) === "hangs";
    if (hangs) this.#hangsUntilMs = this.#now + timeoutMs;
    if (operation === "migrate_to" && host.active.has(resource)) this.#begin(host, resource);
    const handover = this.#open.get(resource);
    if (operation === "migrate_from" && handover?.phase === "offered") handover.phase = "taking";
    if (operation !== "stop") return;
    // A node drops in the very event in which it loses its peer
    // (docs/develop/moves.md#the-handover).
    if (!this.#sim.meetings.isInRingOfTwo(host) && !this.#sim.checks.areMet()) this.disturb();
    if (handover?.source === host && !handover.isDisturbed) this.#checkFollowed(handover, resource);
    for (const [address, { source, target, phase, isDisturbed }] of this.#open) {
      if (isDisturbed) continue;
      if (address === resource && host === source && phase !== "shared") {
        this.#fail(`${host.name} stops ${address} in a handover before ${target.name} has it`);
      }
      if (address === resource && host === target) {
        this.#fail(`${host.name} stops ${address} while it is handed over`);
      }
      if (resource === "copy" && host === source) {
        this.#fail(`${host.name} stops its server while connections to ${address} end there`);
      }
    }
  }

  /** An operation that is no monitor has ended. */
  noteEnd(host: Host, { resource, operation }: OperationRequest, outcome: OperationOutcome): void {
    if (!isSuccess(outcome)) this.disturb();
    else if (operation === "migrate_to") {
      // The address may have been put back while the order waited.
      const handover = this.#open.get(resource) ?? this.#begin(host, resource);
      handover.phase = "offered";
    }
  }

  /** The source keeps the address while a provider that says so leads the clients to it. */
  #checkFollowed({ source, phase }: Handover, resource: ResourceId): void {
    const { network, tally } = this.#sim;
    if (network.path.name !== "api" || phase !== "shared") return;
    tally.judge("a move waits for the provider");
    if (network.provider.whereTo(resource, source.side) !== "here") return;
    this.#fail(`${source.name} stops ${resource} while the provider still leads clients to it`);
  }

  /** A host gets the address; true if that is the agreed step of a handover. */
  noteActive(host: Host, resource: ResourceId): boolean {
    const handover = this.#open.get(resource);
    if (handover?.target !== host) return false;
    // A source that has fallen silent is on its way out, however the target gets the address.
    if (handover.phase !== "taking" && !handover.source.handovers.isSilent(resource)) return false;
    handover.phase = "shared";
    return true;
  }

  /** A host has lost a resource. */
  noteInactive(host: Host, resource: ResourceId): void {
    const handover = this.#open.get(resource);
    if (handover === undefined) return;
    if (host === handover.target) {
      handover.phase = "taking";
      return;
    }
    this.#open.delete(resource);
    this.counts[handover.isDisturbed ? "disturbed" : "smooth"] += 1;
    const rule = "a handover leaves no gap";
    if (handover.isDisturbed) this.#sim.tally.skip(rule, "a fault during it");
    else this.#sim.checks.judge(rule);
    if (handover.isDisturbed || handover.phase === "shared") return;
    this.#fail(`${resource} has no owner in its handover`);
  }

  /** Something has gone wrong, from which the hosts may recover in another way. */
  disturb(): void {
    for (const handover of this.#open.values()) handover.isDisturbed = true;
  }

  /**
   * A handover ends in time, also if the heartbeat is lost in its middle: hosts that can ask each
   * other for the address never stay two owners.
   */
  afterEvent(): void {
    this.drains.afterEvent(
      () => this.#sim.checks.areHostsWell() && this.#now >= this.#hangsUntilMs,
    );
    if (this.#open.size === 0) return;
    const { checks, network, tokenTimeoutMs } = this.#sim;
    const areWell = checks.areHostsWell() && this.#now >= this.#hangsUntilMs;
    if (!areWell || network.wellSinceMs === null || !checks.areMet()) this.disturb();
    const isHeard = network.carriesTokens(0) || network.carriesTokens(1);
    const isClear = network.wellSinceMs !== null || !isHeard;
    const isAble = areWell && isClear && network.isServiceOpen && network.isCalm;
    for (const [resource, handover] of this.#open) {
      const { isDisturbed, phase, source } = handover;
      const isKept = isDisturbed && (phase !== "shared" || checks.isLeftAlone(resource));
      if (!isAble || isKept) handover.ableSinceMs = this.#now;
      const limitMs = DRAIN_MOST_MS + SLACK_MS + (isDisturbed ? 2 * tokenTimeoutMs : 0);
      const { arrivalMs, leavingMs } = network.path;
      handover.isProviderAmiss ||= network.provider.mood !== "works";
      const waitsMs = arrivalMs + leavingMs + (handover.isProviderAmiss ? PROVIDER_WAIT_MS : 0);
      if (this.#now - handover.ableSinceMs <= limitMs + waitsMs) continue;
      this.#fail(`handover of ${resource} does not end: ${source.name} still has it`);
    }
  }

  #begin(source: Host, resource: ResourceId): Handover {
    const target = this.#sim.hosts[otherSide(source.side)];
    // A host that has just gone on may have a lease that ran out meanwhile.
    const isWaking = this.#now - source.resumedAtMs <= WAKING_MS;
    // An address that somebody has just deleted is back only for the moment of its renewal.
    const isDisturbed = isWaking || source.putBack.has(resource);
    const calm = { isDisturbed, ableSinceMs: this.#now };
    const handover: Handover = { source, target, phase: "begun", ...calm };
    this.#open.set(resource, handover);
    return handover;
  }

  get #now(): number {
    return this.#sim.timeline.nowMs;
  }

  #fail(rule: string): never {
    throw new Violation(rule, this.#now);
  }
}
