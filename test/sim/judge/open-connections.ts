// What becomes of the connections that are open on either host when one is paused or cut off
// (docs/reference/failures.md#a-paused-virtual-machine). Their clients never stop sending.

import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { otherSide } from "../world/network.ts";
import { Violation } from "./violation.ts";

export const OPEN_CONNECTIONS = "a short pause or cut of either host loses no open connection";

/** A client may still wait this long to send its request again, after its host is back. */
const BACKOFF_MS = 10_000;
/** A shorter pause in a drain passes unnoticed, and its clients catch up within a moment. */
const NOTICED_MS = 1500;
/** Longest time for which the packets of a host that is back may go unanswered. */
const UNANSWERED_MAX_MS = 3000;

/** The connections of one host. */
interface Followed {
  readonly host: Host;
  backAtMs: number;
  answeredAtMs: number;
  backsOffUntilMs: number;
  hadReloaded: boolean;
}

/** Follows the connections between `begin` and `end`, while the caller causes no other fault. */
export class OpenConnections {
  readonly #sim: Simulation;
  #followed: Followed[] = [];
  #mustSurvive = false;
  #loss: string | null = null;
  /** The last time at which neither host was away. */
  #wellAtMs = 0;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** Why connections are lost; null while none is. */
  get loss(): string | null {
    return this.#loss;
  }

  /** Takes the connections of the active host, and those of a host that drains. */
  begin({ mustSurvive }: { readonly mustSurvive: boolean }): void {
    const { hosts, timeline } = this.#sim;
    const times = { backAtMs: 0, answeredAtMs: timeline.nowMs, backsOffUntilMs: 0 };
    this.#followed = hosts
      .filter(({ active, drains }) => active.has("ip") || drains.draining.has("ip"))
      .map((host) => ({ host, ...times, hadReloaded: host.drains.hasReloaded }));
    this.#mustSurvive = mustSurvive;
    this.#loss = null;
    this.#wellAtMs = timeline.nowMs;
  }

  end(): void {
    if (this.#followed.length > 0 && this.#mustSurvive) this.#sim.tally.judge(OPEN_CONNECTIONS);
    this.#followed = [];
  }

  afterEvent(): void {
    if (this.#followed.length === 0 || this.#loss !== null) return;
    const { hosts, timeline } = this.#sim;
    if (!hosts.some((host) => this.#isAway(host))) this.#wellAtMs = timeline.nowMs;
    this.#loss = this.#followed.flatMap((one) => this.#findLoss(one) ?? [])[0] ?? null;
    if (this.#loss !== null && this.#mustSurvive) {
      throw new Violation(`${OPEN_CONNECTIONS}: ${this.#loss}`, timeline.nowMs);
    }
  }

  #isAway({ isUp, isPaused, side }: Host): boolean {
    return !isUp || isPaused || !this.#sim.network.isConnected(side);
  }

  #findLoss(own: Followed): string | null {
    const { hosts, network, timeline } = this.#sim;
    const [{ host, hadReloaded }, { nowMs }] = [own, timeline];
    const peer = hosts[otherSide(host.side)];
    const reachesPeer = peer.active.has("ip") && network.announced.get("ip") === peer.side;
    if (reachesPeer && !peer.drains.isForwarding("ip")) return `${peer.name} resets them`;
    const isDraining = host.drains.draining.has("ip");
    const isNoticed = isDraining ? nowMs - this.#wellAtMs >= NOTICED_MS : this.#isAway(host);
    if (isNoticed) own.backsOffUntilMs = nowMs + BACKOFF_MS;
    own.hadReloaded = host.drains.hasReloaded;
    if (isDraining && own.hadReloaded && !hadReloaded && nowMs < own.backsOffUntilMs) {
      return `${host.name} closes them while their clients are backing off`;
    }
    if (this.#isAway(host)) own.backAtMs = nowMs;
    if (host.active.has("ip") || (isDraining && reachesPeer)) own.answeredAtMs = nowMs;
    const unansweredMs = nowMs - Math.max(own.answeredAtMs, own.backAtMs);
    return unansweredMs > UNANSWERED_MAX_MS ? `${host.name} does not answer them` : null;
  }
}
