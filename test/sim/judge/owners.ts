// How long addresses had two owners, and how long none: what the checks allow is measured here.

import type { ResourceId } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { ActiveResource, Host } from "../world/host.ts";

/**
 * Time with two owners, in milliseconds: in a full cut, after one that it has outlasted, after a
 * person has said that the other host is off, and otherwise.
 */
export interface TwoOwners {
  inCutMs: number;
  afterCutMs: number;
  saidOffMs: number;
  otherwiseMs: number;
}

interface Watched {
  readonly resource: ResourceId;
  owners: number;
  sinceMs: number;
  /** The present time with two owners has seen a full cut. */
  wasCut: boolean;
}

/** Counts the owners of each address after every event. */
export class Owners {
  readonly two: TwoOwners = { inCutMs: 0, afterCutMs: 0, saidOffMs: 0, otherwiseMs: 0 };
  /** Each time without an owner that has ended, in milliseconds. */
  readonly outagesMs: number[] = [];
  readonly #sim: Simulation;
  readonly #addresses: Watched[] = [];
  #lookedAtMs = 0;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** Something is active from now on. */
  noteActive({ resource, ip }: ActiveResource): void {
    const isKnown = this.#addresses.some((address) => address.resource === resource);
    if (ip === null || isKnown) return;
    const sinceMs = this.#sim.timeline.nowMs;
    this.#addresses.push({ resource, owners: 1, sinceMs, wasCut: false });
  }

  /** After every event: what was so before it has lasted until now. */
  afterEvent(): void {
    const { nowMs } = this.#sim.timeline;
    const lastedMs = nowMs - this.#lookedAtMs;
    this.#lookedAtMs = nowMs;
    for (const address of this.#addresses) {
      if (address.owners === 2 && lastedMs > 0) this.#addTwo(address, lastedMs);
      const owners = this.#countOwners(address.resource);
      if (owners !== address.owners) this.#change(address, owners);
    }
  }

  #addTwo(address: Watched, lastedMs: number): void {
    // The two of a handover count once the source answers again.
    const isSilent = this.#sim.hosts.some(({ handovers }) => handovers.isSilent(address.resource));
    if (isSilent) return;
    const isCut = this.#sim.network.isApart;
    address.wasCut ||= isCut;
    if (this.#sim.doubles.wasOverruled) this.two.saidOffMs += lastedMs;
    else if (isCut) this.two.inCutMs += lastedMs;
    else if (address.wasCut) this.two.afterCutMs += lastedMs;
    else this.two.otherwiseMs += lastedMs;
  }

  #change(address: Watched, owners: number): void {
    const { nowMs } = this.#sim.timeline;
    if (address.owners === 0) this.outagesMs.push(nowMs - address.sinceMs);
    address.owners = owners;
    address.sinceMs = nowMs;
    address.wasCut = false;
  }

  /** A host that stands still answers nobody, and so owns nothing. */
  #countOwners(resource: ResourceId): number {
    const [a, b] = this.#sim.hosts;
    return Number(isOwner(a, resource)) + Number(isOwner(b, resource));
  }
}

function isOwner({ active, isPaused }: Host, resource: ResourceId): boolean {
  return !isPaused && active.has(resource);
}
