// On a shared segment without fencing, a fault of the standby's link alone, or of the heartbeats
// alone, costs clients nothing. That is a promise of docs/reference/failures.md.

import type { ResourceId } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { ActiveResource, Host } from "../world/host.ts";
import { Violation } from "./violation.ts";

export const SPARED_OWNER = "a fault of the standby's link or of heartbeats costs clients nothing";

/** A start announces its address for this long, also if the cut heals meanwhile. */
const FIRST_ANNOUNCEMENTS_MS = 1000;
/** Those of a deaf standby reach the clients, until the owner has heard of it and announces too. */
const DEAF_ANNOUNCEMENTS_MS = 2000;

/** Judges between `begin` and `end`, while the caller causes no other fault. */
export class SparedOwner {
  readonly #sim: Simulation;
  #owner: Host | null = null;
  #divertsUntilMs = Number.NEGATIVE_INFINITY;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  begin(owner: Host): void {
    this.#owner = owner;
  }

  end(): void {
    if (this.#owner !== null) this.#sim.tally.judge(SPARED_OWNER);
    this.#owner = null;
  }

  noteActive(host: Host, { ip }: ActiveResource): void {
    if (host === this.#owner || ip === null) return;
    const { network, timeline } = this.#sim;
    const isDeaf = network.cuts.deaf[host.side] > 0;
    this.#divertsUntilMs =
      timeline.nowMs + (isDeaf ? DEAF_ANNOUNCEMENTS_MS : FIRST_ANNOUNCEMENTS_MS);
  }

  noteInactive(host: Host, resource: ResourceId): void {
    if (host === this.#owner) this.#fail(`${host.name} has lost ${resource}`);
  }

  afterEvent(): void {
    const owner = this.#owner;
    if (owner === null) return;
    const { network, timeline } = this.#sim;
    if (timeline.nowMs <= this.#divertsUntilMs) return;
    for (const [resource, side] of network.announced) {
      const isDiverted = side !== owner.side && owner.active.has(resource);
      if (isDiverted) this.#fail(`clients of ${resource} are sent to the standby`);
    }
  }

  #fail(problem: string): never {
    throw new Violation(`${problem}, although it had no fault`, this.#sim.timeline.nowMs);
  }
}
