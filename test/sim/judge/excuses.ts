// The causes for which two hosts may have one resource. Each is a limit that the decisions name.

import type { ResourceId } from "../../../agent/core/model/index.ts";
import { witnessTimes } from "../../../agent/core/witness/index.ts";
import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { IP_TIMEOUT_MS } from "../world/kernel.ts";

/** A service network that has healed may still be taken for cut by a probe begun before. */
const PROBE_AGE_MAX_MS = 500;
/** From the last question of a start until the kernel has the address. */
const ADDING_MS = 2;
/** A host that has just gone on has not noticed yet. */
export const WAKING_MS = 100;

/** The excuses of one run. */
export class Excuses {
  readonly #sim: Simulation;
  /** When each resource last became active on one host alone. */
  readonly #activeAtMs = new Map<ResourceId, number>();
  /** Resources that a partition left on both nodes, which have not met since. */
  readonly #parted = new Set<ResourceId>();

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** A partition and a lie excuse nothing once the nodes have met. */
  afterEvent(): void {
    const isHealing = this.#parted.size > 0 || this.#sim.fenceDevice.hasLied;
    // A lie that is told while they see each other is believed once they do not.
    const isFencing = this.#sim.hosts.some(({ agent }) => agent?.state().fencing.open);
    if (isHealing && !isFencing && this.#sim.checks.areMet()) {
      this.#parted.clear();
      this.#sim.fenceDevice.hasLied = false;
    }
  }

  /** A resource has become active on one host alone. */
  noteSingle(resource: ResourceId): void {
    this.#activeAtMs.set(resource, this.#now);
  }

  /**
   * Why two hosts have the resource although nothing is wrong with the cluster; null: no reason.
   */
  find(host: Host, other: Host, resource: ResourceId): string | null {
    const isAlone = !this.#sim.checks.areMet();
    const { fenceDevice, network, witness } = this.#sim;
    const isFenced = fenceDevice.isInForce;
    // An owner that is not heard gives way only after it has heard the claim for long enough.
    const heardMs = network.isServiceOpen ? 0 : (3 * this.#sim.tokenTimeoutMs) / 4;
    const wasApart = network.wasApartWithin(Math.max(PROBE_AGE_MAX_MS, heardMs));
    const isParted = isAlone && (!isFenced || witness !== null) && wasApart;
    // With a witness that is no excuse, unless a person has said that the other host is off.
    // A fencing overrules it too.
    const isSaidOff = this.wasOverruled && (!isFenced || host.agent?.state().wasUnblocked === true);
    if (isParted && (this.#letsBothServe(other) || isSaidOff)) {
      this.#parted.add(resource);
      return "partition";
    }
    if (isAlone && this.#sim.fenceDevice.hasLied) return "the fence device lied";
    // The lease of a second address that somebody removes is renewed, and so it is back.
    if (isAlone && this.#parted.has(resource)) return "not met since a partition";
    if (host.putBack.has(resource)) return "a renewal of what was gone";
    if (isAlone && !isFenced) {
      const isUnguarded = this.#letsBothServe(other);
      // Maintenance was ended on a node that hears nothing of the owner (docs/decisions/0021).
      const [isKeptHere, isKeptThere] = [host, other].map(({ agent }) =>
        agent?.state().kept.ids.includes(resource),
      );
      const isUnknown = (isUnguarded || !this.#sim.wasPeerSeen(host)) && !network.isServiceOpen;
      if (isKeptThere && !isKeptHere && isUnknown) return "kept in maintenance";
      // The other host began after this one had asked for the address (docs/decisions/0004).
      const addsMs = host.troubles.has("ip of heartbeat") ? IP_TIMEOUT_MS : ADDING_MS;
      const isFresh = this.#now - (this.#activeAtMs.get(resource) ?? 0) <= addsMs;
      if (isFresh && isUnguarded) return "both started it at once";
    }
    for (const each of [host, other]) {
      if (each.isPaused) return `${each.name} stands still`;
      if (this.#now - each.resumedAtMs <= WAKING_MS) return `${each.name} wakes`;
      const isStuck = this.#sim.checks.hasStopFailed(each, resource);
      if (isStuck && !this.hasWatchdogs) return "a stop failed";
      // Heard by nobody, it cannot let go: its lease ends it (docs/decisions/0021).
      const isAskable = this.#sim.network.isServiceOpen;
      const hasStood = this.#now - each.resumedAtMs <= this.#unawareMs(each);
      if ((each.freezes > 0 || hasStood) && !isAskable) {
        return `${each.name} stood still and cannot be asked`;
      }
    }
    return null;
  }

  /** Longer if its clock stood too, and the witness has not answered since (decision 0028). */
  #unawareMs({ side, resumedAtMs, clockResumedAtMs }: Host): number {
    const { witness, tokenTimeoutMs } = this.#sim;
    const isCutOff = witness !== null && witness.answeredAtMs[side] <= resumedAtMs;
    const isUnaware = isCutOff && clockResumedAtMs === resumedAtMs;
    return isUnaware ? witnessTimes(tokenTimeoutMs).holdMs : tokenTimeoutMs;
  }

  get hasWatchdogs(): boolean {
    return this.#sim.config.watchdog !== undefined;
  }

  /** No witness, a gateway that has answered the former owner until now, or a store put back. */
  #letsBothServe({ side }: Host): boolean {
    const { witness, tokenTimeoutMs } = this.#sim;
    if (witness === null) return true;
    if (witness.isStore) return witness.hidesRightOf(side);
    return this.#now - witness.answeredAtMs[side] <= witnessTimes(tokenTimeoutMs).leaseMs;
  }

  /** A person has said that the other host is off, which the witness is not asked for then. */
  get wasOverruled(): boolean {
    return this.#sim.hosts.some(
      ({ agent }) => agent?.state().witness?.separation?.isOverruled === true,
    );
  }

  get #now(): number {
    return this.#sim.timeline.nowMs;
  }
}
