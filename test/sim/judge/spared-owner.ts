// On a shared segment without fencing, a fault of the standby's link alone, or of the heartbeats
// alone, costs clients nothing. That is a promise of docs/reference/failures.md.

import type { ResourceId } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { ActiveResource, Host } from "../world/host.ts";
import { Violation } from "./violation.ts";

export const SPARED_OWNER = "a fault of the standby's link or of heartbeats costs clients nothing";

/** A start announces its address for this long, also if the cut heals meanwhile. */
const FIRST_ANNOUNCEMENTS_MS = 1000;

/** Judges between `begin` and `end`, while the caller causes no other fault. */
export class SparedOwner {
  readonly #sim: Simulation;
  #owner: Host | null = null;
  #takenAtMs = Number.NEGATIVE_INFINITY;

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
    if (host !== this.#owner && ip !== null) this.#takenAtMs = this.#sim.timeline.nowMs;
  }

  noteInactive(host: Host, resource: ResourceId): void {
    if (host === this.#owner) this.#fail(`${host.name} has lost ${resource}`);
  }

  afterEvent(): void {
    const owner = this.#owner;
    if (owner === null) return;
    const { network, timeline } = this.#sim;
    if (timeline.nowMs - this.#takenAtMs <= FIRST_ANNOUNCEMENTS_MS) return;
    for (const [resource, side] of network.announced) {
      const isDiverted = side !== owner.side && owner.active.has(resource);
      if (isDiverted) this.#fail(`clients of ${resource} are sent to the standby`);
    }
  }

  #fail(problem: string): never {
    throw new Violation(`${problem}, although it had no fault`, this.#sim.timeline.nowMs);
  }
}
