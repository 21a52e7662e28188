// The rules for the service watch. They hold while hosts that serve badly are the only faults.
// What agents log is a claim to be judged. Excuses and limits come from the simulated world alone.

import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { otherSide } from "../world/network.ts";
import { HOST_FAULTS, percentServed, type ServiceFault } from "../world/service-probes.ts";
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
/** A server that has paused before may hang for this much longer: service-watch.md, Limits. */
const HANG_MS = 10_000;
/** Time within which a move that has made things worse is undone. */
const RETURNED_WITHIN_MS = 14_000;
/** What makes clients fail, and so may be reported and acted on. */
const HARMFUL: readonly ServiceFault[] = [...HOST_FAULTS, "poison", "cold", "hang", "loss"];
/** While clients are few or wait anyway, a fault takes longer to show: service-watch.md, Limits. */
const BLURRING: readonly ServiceFault[] = ["night", "slow", "peak"];
/** Beside errors or dropped packets that are usual, a fault may take this much longer. */
const NOISE = { kinds: ["knocks", "flaky"], moreMs: 20_000 } as const;

/** The rules, as a run counts them. */
const WATCH_RULES = {
  outage: "watch: an outage is reported only if clients failed",
  verdict: "watch: the service leaves only for a better host",
  move: "watch: no move leaves clients worse off",
  damp: "watch: the service stays for the damping time after a move",
  stay: "watch: the service leaves a host that alone has a fault",
} as const;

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
  /** The faults of the host that was last left, at that time. */
  #leftFor: readonly ServiceFault[] = [];
  /** The symptoms that a move has not cured. The watch need not move for them again. */
  readonly #futile = new Set<string>();
  #hasReturned = false;
  /** True until the host that was left has been well for the time of the damping. */
  #isDamped = false;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** From now on nothing else goes wrong, and the rules hold. */
  begin(): void {
    this.#isJudging = true;
    this.#look();
  }

  /** An operator has switched the watch off and on, which makes it forget all moves. */
  forgetMoves(): void {
    this.#moves = 0;
    this.#isDamped = false;
    this.#leftFor = [];
    this.#futile.clear();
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

  /** An agent has logged an event. */
  noteLog(event: string, { node, result }: Readonly<Record<string, unknown>>): void {
    const host = this.#sim.hosts.find(({ name }) => name === node);
    if (!this.#isJudging || host === undefined) return;
    if (event === "clientsUnserved") this.#sim.tally.judge(WATCH_RULES.outage);
    // A peak turns three clients in five away. That is an outage, and no reason for a move.
    const isPeak = this.#since(host, NOTICE_MS, ["peak"]).length > 0;
    if (event === "clientsUnserved" && !isPeak && !this.#haveClientsFailed(host, NOTICE_MS)) {
      this.#fail(`${host.name} is said not to serve, and no client has failed`);
    }
    if (event === "serviceLeaves") this.#judgeVerdict(host);
    if (event !== "moveChecked" || (result !== "same" && result !== "worse")) return;
    if (!this.#hasFaredBadly(this.#peerOf(host))) {
      this.#fail("a move is said not to have helped, and no client has failed since");
    }
  }

  /** A host has got the address. */
  noteMove(target: Host): void {
    if (!this.#isJudging) return;
    const { timeline } = this.#sim;
    const [left, afterMs] = [this.#peerOf(target), timeline.nowMs - this.#movedAtMs];
    const isReturn = this.#verdictAtMs === null;
    const mayReturn =
      !this.#hasReturned && afterMs <= RETURNED_WITHIN_MS && this.#hasFaredBadly(left);
    if (isReturn && !mayReturn) this.#fail("the address moves without a verdict");
    if (!isReturn && afterMs < this.#dampingMs()) {
      this.#fail(`move ${this.#moves + 1} comes ${afterMs} ms after the last`);
    }
    this.#verdictAtMs = null;
    this.#movedAtMs = timeline.nowMs;
    this.#hasReturned = isReturn;
    this.#isDamped = true;
    if (isReturn) return;
    this.#moves += 1;
    this.#leftFor = this.#since(left, NOTICE_MS, [...HARMFUL, "no gateway"]).map(
      ({ fault }) => fault,
    );
    // The watch cannot know yet what has changed within the time that it gets to notice.
    const isHarmful = Math.max(...this.#listShares(target)) < Math.min(...this.#listShares(left));
    timeline.after(RETURNED_WITHIN_MS, () => this.#judgeMove(target, isHarmful));
  }

  /** A move is harmless when it is made, or else it is undone in time. */
  #judgeMove(target: Host, isHarmful: boolean): void {
    const { hosts, tally } = this.#sim;
    if (this.#hasReturned || this.#hasFaredBadly(target)) {
      for (const fault of this.#leftFor) this.#futile.add(symptomOf(fault));
    }
    const holder = hosts.find(({ active }) => active.has("ip")) ?? target;
    const isSteady =
      this.#isJudging &&
      this.#listChanges(RETURNED_WITHIN_MS).length === 0 &&
      !holder.serviceFaults.has("night");
    if (isHarmful && holder === target && !isSteady) {
      tally.skip(WATCH_RULES.move, "the site changed or had no clients before it could be undone");
      return;
    }
    tally.judge(WATCH_RULES.move);
    const [now, before] = [percentServed(holder), percentServed(this.#peerOf(holder))];
    const wasKnown = isHarmful || this.#listChanges(RETURNED_WITHIN_MS + NOTICE_MS).length === 0;
    if (isSteady && wasKnown && now < before) {
      this.#fail(`after a move ${now} % of the clients are served, and ${before} % were before`);
    }
  }

  /** The times at which a fault has begun or ended, within this time. */
  #listChanges(withinMs: number): readonly number[] {
    const { nowMs } = this.#sim.timeline;
    const times = this.#periods.flatMap(({ fromMs, untilMs }) => [fromMs, untilMs]);
    return times.filter((atMs) => atMs > nowMs - withinMs && atMs <= nowMs);
  }

  /** The shares of clients that a host would have served in the last moments. */
  #listShares(host: Host): readonly number[] {
    return [this.#sim.timeline.nowMs - NOTICE_MS, ...this.#listChanges(NOTICE_MS)].map((atMs) => {
      const own = this.#periods.filter(
        (one) => one.host === host && one.fromMs <= atMs && atMs < one.untilMs,
      );
      return percentServed({ serviceFaults: new Set(own.map(({ fault }) => fault)) });
    });
  }

  /** True if clients have failed, waited or been absent since the last move. */
  #hasFaredBadly(host: Host): boolean {
    const sinceMs = this.#sim.timeline.nowMs - this.#movedAtMs + 1;
    return (
      this.#since(host, sinceMs, ["night", "slow"]).length > 0 ||
      this.#haveClientsFailed(host, sinceMs)
    );
  }

  #haveClientsFailed(host: Host, withinMs: number): boolean {
    const isCached = ({ fault, fromMs, untilMs }: Period): boolean =>
      fault === "members" &&
      this.#since(host, withinMs, ["cache"]).some(
        (one) => one.fromMs <= fromMs && one.untilMs >= untilMs,
      );
    return !this.#since(host, withinMs).every(isCached);
  }

  #judgeVerdict(left: Host): void {
    const { nowMs } = this.#sim.timeline;
    this.#verdictAtMs = nowMs;
    this.#sim.tally.judge(WATCH_RULES.verdict);
    const own = this.#since(left, NOTICE_MS);
    const others = this.#since(this.#peerOf(left), NOTICE_MS);
    // No probe can tell beforehand that these would be the same on the other host: one move does.
    const isHidden = (fault: ServiceFault): boolean =>
      ["poison", "cold", "outside"].includes(fault);
    const isShared = ({ fault, fromMs, untilMs }: Period): boolean =>
      !(isHidden(fault) && !this.#wasTried(left, fault)) &&
      others.some((one) => one.fault === fault && one.fromMs <= fromMs && one.untilMs >= untilMs);
    // Where no client comes, a probe that fails here and works there is enough.
    const isUnseen = this.#since(left, NOTICE_MS, ["night", "no gateway"]).length >= 2;
    if (own.every(isShared) && !isUnseen) {
      this.#fail(`the service leaves ${left.name} for no fault of its own`);
    }
    const worse = others.find(
      ({ fault, fromMs, untilMs }) =>
        !isHidden(fault) &&
        listProbed(this.#peerOf(left)).includes(fault) &&
        fromMs <= nowMs - NOTICE_MS &&
        untilMs > nowMs &&
        own.every((one) => showsAs(one.fault) !== showsAs(fault)),
    );
    if (worse !== undefined) this.#fail(`the service moves to a host with bad ${worse.fault}`);
  }

  #look(): void {
    const { hosts, tally, timeline } = this.#sim;
    if (!this.#isJudging) return;
    timeline.after(LOOK_MS, () => this.#look());
    const [holder, second] = hosts.filter(({ active }) => active.has("ip"));
    if (holder === undefined || second !== undefined) return;
    const peer = this.#peerOf(holder);
    const waitMs = this.#dampingMs() + WELL_MS + MOVED_WITHIN_MS;
    this.#isDamped &&=
      timeline.nowMs - this.#movedAtMs < waitMs || this.#since(peer, waitMs).length > 0;
    // Staying is right unless the other host would serve better.
    if (percentServed(holder) > 0 || this.#since(peer, 0).length > 0) return;
    if (timeline.nowMs - this.#movedAtMs < this.#dampingMs()) {
      // In this time `noteMove` fails on any new verdict.
      tally.judge(WATCH_RULES.damp);
      return;
    }
    for (const { fault, fromMs } of this.#since(holder, 0, HOST_FAULTS)) {
      const excuse = this.#findExcuse(holder, fault);
      if (excuse !== null) {
        tally.skip(WATCH_RULES.stay, excuse);
        continue;
      }
      tally.judge(WATCH_RULES.stay);
      const hasPaused = this.#since(holder, DAMPING.mostMs, ["slow", "peak", "workers"]).length > 1;
      const isNoisy = this.#since(holder, WELL_MS + MOVED_WITHIN_MS, NOISE.kinds).length > 0;
      const moreMs =
        (fault === "workers" && hasPaused ? HANG_MS : 0) + (isNoisy ? NOISE.moreMs : 0);
      if (timeline.nowMs - fromMs >= MOVED_WITHIN_MS + moreMs) {
        this.#fail(`the service stays on ${holder.name} with bad ${fault}`);
      }
    }
  }

  /** A documented reason for which the service may stay with this fault; null: there is none. */
  #findExcuse(holder: Host, fault: ServiceFault): string | null {
    const [peer, lateMs] = [this.#peerOf(holder), WELL_MS + MOVED_WITHIN_MS];
    if (!listProbed(peer).includes(fault)) return "the standby runs no server to compare";
    if (this.#isDamped) return "the standby has not been well for the damping time";
    if (this.#since(peer, lateMs).length > 0) return "the standby has only just recovered";
    if (this.#futile.has(symptomOf(fault))) return "a move for the same symptom did not help";
    return this.#since(holder, lateMs, BLURRING).length > 0
      ? "clients are few, or wait anyway"
      : null;
  }

  /** Runs are shorter than the hour after which damping starts over. */
  #dampingMs(): number {
    return this.#moves === 0
      ? 0
      : Math.min(DAMPING.firstMs * 2 ** (this.#moves - 1), DAMPING.mostMs);
  }

  /** The faults of these kinds that a host has had within this time. */
  #since(host: Host, ms: number, kinds = HARMFUL): readonly Period[] {
    const fromMs = this.#sim.timeline.nowMs - ms;
    return this.#periods.filter(
      (one) => one.host === host && one.untilMs > fromMs && kinds.includes(one.fault),
    );
  }

  /** True for a fault that was the only reason of the last move, and has been there ever since. */
  #wasTried(host: Host, fault: ServiceFault): boolean {
    if (this.#leftFor.some((one) => one !== fault)) return false;
    return this.#since(host, 0, [fault]).some(({ fromMs }) => fromMs < this.#movedAtMs);
  }

  #peerOf({ side }: Host): Host {
    return this.#sim.hosts[otherSide(side)];
  }

  #fail(rule: string): never {
    throw new Violation(rule, this.#sim.timeline.nowMs);
  }
}

/** Where the server follows the address, the standby has no page: service-watch.md, Limits. */
function listProbed({ active }: Host): readonly ServiceFault[] {
  return HOST_FAULTS.filter((kind) => active.has("copy") || !["errors", "workers"].includes(kind));
}

/** Faults that the same probe finds are the same to the watch. */
function showsAs(fault: ServiceFault): string {
  return ["errors", "workers", "poison", "members", "hang"].includes(fault) ? "page" : fault;
}

/** What clients notice of a fault. */
function symptomOf(fault: ServiceFault): string {
  return showsAs(fault) === "page" || fault === "cold" ? "bad answers" : "no connection";
}
