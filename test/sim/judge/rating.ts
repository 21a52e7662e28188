// Gives the judge of the rating a client and the agents' statuses.

import { describeStatus } from "../../../agent/core/agent/index.ts";
import { ratePair } from "../../../agent/core/inspection/index.ts";
import { claimOf } from "../../support/rating/claim-of.ts";
import {
  AROUND_MS,
  judgeLook,
  LATE_MS,
  type Look,
  MEMORY_MS,
  type Request,
} from "../../support/rating/judge-rating.ts";
import { Dice } from "../dice.ts";
import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { otherSide, type Side } from "../world/network.ts";
import { standsStill } from "../world/runner.ts";
import { percentServed, SERVERS } from "../world/service-probes.ts";
import { isWorking } from "./headline.ts";
import { Violation } from "./violation.ts";

const REQUEST_MS = 125;
/** A status is costly, so the hosts take turns, and slowly unless a request has failed lately. */
const LOOK_MS = { failing: 1000, calm: 4000 } as const;
/** Of the requests that a server ends in a peak, it turns three in five away. */
const PEAK_SERVED = 0.4;

/**
 * Its client has dice of its own and sets no timer, so it changes no run. While a host, an agent,
 * a link or a resource is down, other judges are in charge, and this one begins again afterwards.
 */
export class RatingJudge {
  readonly #sim: Simulation;
  readonly #dice: Dice;
  #requests: Request[] = [];
  /** By side. The newest ones wait for the requests that follow them. */
  #looks: [Look[], Look[]] = [[], []];
  #nextRequestMs = 0;
  #nextLookMs = 0;
  #judgedUntilMs = 0;
  #isJudging = false;
  #turn: Side = 0;
  #hasChanceFaults = false;
  /** The host that the last client reached, and its faults. */
  #causes: readonly string[] = [];

  constructor(sim: Simulation, seed: number) {
    this.#sim = sim;
    this.#dice = new Dice(seed, "client of the judge");
  }

  /** Not for runs with random faults of operations: the client does not know what those cost. */
  begin(): void {
    this.#isJudging = true;
  }

  /**
   * For faults of the site that begin and end at any moment. The client alone cannot tell a fault
   * that goes on from the next one a second later, so it is told when one has ended.
   */
  beginWithChanceFaults(): void {
    this.#hasChanceFaults = true;
    this.begin();
  }

  afterEvent(): void {
    const { nowMs } = this.#sim.timeline;
    if (!this.#isJudging || nowMs < this.#nextRequestMs) return;
    if (!this.#isWhole()) {
      if (this.#requests.length > 0) [this.#requests, this.#looks] = [[], [[], []]];
      this.#nextRequestMs = nowMs + REQUEST_MS;
      return;
    }
    const holder = this.#findHolder();
    const permille = holder === undefined ? 0 : permilleServed(holder);
    this.#noteChange(holder);
    for (; this.#nextRequestMs <= nowMs; this.#nextRequestMs += REQUEST_MS) {
      if (permille === null) continue;
      this.#requests.push({ at: this.#nextRequestMs, ok: this.#dice.happens(permille) });
    }
    if (holder === undefined || nowMs < this.#nextLookMs) return;
    this.#requests = this.#requests.filter(({ at }) => at > nowMs - MEMORY_MS);
    const isFailing = this.#requests.some(({ at, ok }) => !ok && at > nowMs - LATE_MS.outage);
    this.#nextLookMs = nowMs + (isFailing ? LOOK_MS.failing : LOOK_MS.calm);
    this.#turn = otherSide(this.#turn);
    this.#look(this.#sim.hosts[this.#turn]);
    for (const looks of this.#looks) this.#judge(looks);
    this.#judgedUntilMs = nowMs - AROUND_MS;
  }

  /** The time of both nodes begins again when a fault has ended, or the address has moved. */
  #noteChange(holder: Host | undefined): void {
    const [before, { nowMs }] = [this.#causes, this.#sim.timeline];
    const causes = holder === undefined ? [] : [holder.name, ...holder.serviceFaults];
    this.#causes = causes;
    if (!this.#hasChanceFaults || before.every((one) => causes.includes(one))) return;
    for (const host of this.#sim.hosts) {
      this.#looks[host.side].push({ at: nowMs, node: host.name, claim: "excused", line: "" });
    }
    if (!before.includes("night")) return;
    // An outage outlasts a night, and its end may take as long to tell as any other.
    [this.#judgedUntilMs, this.#nextLookMs] = [nowMs, nowMs + LATE_MS.outage];
  }

  #look(host: Host): void {
    const { timeline } = this.#sim;
    const state = host.agent?.state();
    if (state === undefined) return;
    const status = describeStatus(state, host.clockMs());
    const { level, summary } = ratePair(status);
    const line = `${level} ${summary}`.trim();
    const looks = this.#looks[host.side].filter(({ at }) => at > timeline.nowMs - MEMORY_MS);
    looks.push({ at: timeline.nowMs, node: host.name, claim: claimOf(status), line });
    this.#looks[host.side] = looks;
  }

  #judge(looks: readonly Look[]): void {
    const { timeline, tally } = this.#sim;
    for (const look of looks) {
      if (look.at <= this.#judgedUntilMs || look.at > timeline.nowMs - AROUND_MS) continue;
      const ruling = judgeLook(look, { requests: this.#requests, looks });
      if (ruling !== null) tally.judge(ruling.rule);
      if (!ruling?.problem) continue;
      const text = `${ruling.problem}: at ${look.at} ms ${look.node} said: ${look.line}`;
      throw new Violation(text, timeline.nowMs);
    }
  }

  /** False if more is wrong than the site. */
  #isWhole(): boolean {
    const isWhole = (host: Host): boolean => {
      const state = isWorking(host) ? host.agent?.state() : undefined;
      return state?.ring?.hasPeer === true;
    };
    return this.#sim.hosts.every(isWhole);
  }

  /** The host that clients reach. Without one they fail, and other judges read the status. */
  #findHolder(): Host | undefined {
    return this.#sim.hosts.find(
      (host) =>
        host.active.has("ip") &&
        this.#sim.network.cuts.serviceLink[host.side] === 0 &&
        SERVERS.some((id) => host.active.has(id) && !standsStill(host, id)),
    );
  }
}

/** Null: no client comes. */
function permilleServed(host: Host): number | null {
  const { serviceFaults: faults } = host;
  if (faults.has("night")) return null;
  if (host.troubles.has("ip path")) return 0;
  return 10 * percentServed(host) * (faults.has("peak") ? PEAK_SERVED : 1);
}
