// The rules for the service watch. They hold while hosts that serve badly are the only faults.

import { PAGE_MS } from "../../../agent/core/service-watch/index.ts";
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
/** Time within which a move that has made things worse is undone. */
const RETURNED_WITHIN_MS = 14_000;
/** What makes clients fail, and so may be reported and acted on. */
const HARMFUL: readonly ServiceFault[] = [...HOST_FAULTS, "poison", "cold"];
/** While clients are few or wait anyway, a fault takes longer to show: service-watch.md, Limits. */
const BLURRING: readonly ServiceFault[] = ["night", "slow", "peak", "knocks", "flaky", "cache"];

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
  /** The causes that a check has found to follow the address. */
  readonly #futile = new Set<unknown>();
  #isReturning = false;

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

  /** An agent has logged an event. */
  noteLog(event: string, { node, cause, result }: Readonly<Record<string, unknown>>): void {
    const host = this.#sim.hosts.find(({ name }) => name === node);
    if (!this.#isJudging || host === undefined) return;
    if (event === "clientsUnserved" && !this.#haveClientsFailed(host, NOTICE_MS)) {
      this.#fail(`${host.name} is said not to serve, and no client has failed`);
    }
    if (event === "serviceLeaves") this.#judgeVerdict(host, cause);
    if (event !== "moveChecked" || (result !== "same" && result !== "worse")) return;
    const sinceMs = this.#sim.timeline.nowMs - this.#movedAtMs + 1;
    const isExplained = this.#since(this.#peerOf(host), sinceMs, ["night", "slow"]).length > 0;
    if (!isExplained && !this.#haveClientsFailed(this.#peerOf(host), sinceMs)) {
      this.#fail("a move is said not to have helped, and no client has failed since");
    }
    this.#futile.add(cause);
    this.#isReturning = result === "worse";
  }

  /** A host has got the address. */
  noteMove(): void {
    if (!this.#isJudging) return;
    const { nowMs } = this.#sim.timeline;
    if (this.#verdictAtMs === null && !this.#isReturning) {
      this.#fail("the address moves without a verdict");
    }
    if (!this.#isReturning && nowMs - this.#movedAtMs < this.#dampingMs()) {
      this.#fail(`move ${this.#moves + 1} comes ${nowMs - this.#movedAtMs} ms after the last`);
    }
    this.#moves += this.#isReturning ? 0 : 1;
    this.#verdictAtMs = null;
    this.#movedAtMs = nowMs;
    if (!this.#isReturning) this.#sim.timeline.after(RETURNED_WITHIN_MS, () => this.#judgeMove());
    this.#isReturning = false;
  }

  /** No move leaves clients worse off, unless the site has changed since. */
  #judgeMove(): void {
    const { hosts, timeline } = this.#sim;
    const holder = hosts.find(({ active }) => active.has("ip"));
    const fromMs = timeline.nowMs - RETURNED_WITHIN_MS - NOTICE_MS;
    const hasChanged = this.#periods.some((one) =>
      [one.fromMs, one.untilMs].some((atMs) => atMs > fromMs && atMs <= timeline.nowMs),
    );
    if (!this.#isJudging || holder === undefined || hasChanged) return;
    const [now, before] = [percentServed(holder), percentServed(this.#peerOf(holder))];
    if (now < before && !holder.serviceFaults.has("night")) {
      this.#fail(`after a move ${now} % of the clients are served, and ${before} % were before`);
    }
  }

  #haveClientsFailed(host: Host, withinMs: number): boolean {
    const isCached = ({ fault, fromMs, untilMs }: Period): boolean =>
      fault === "members" &&
      this.#since(host, withinMs, ["cache"]).some(
        (one) => one.fromMs <= fromMs && one.untilMs >= untilMs,
      );
    return !this.#since(host, withinMs).every(isCached) || this.#isAmbiguous(host);
  }

  /** Clients that stop at the very moment at which a probe begins to fail look shut out. */
  #isAmbiguous(host: Host): boolean {
    const harmless = this.#since(host, NOTICE_MS, ["no gateway", "knocks", "members"]);
    return this.#since(host, WELL_MS, ["night", "slow"]).some((pause) =>
      harmless.some(({ fromMs }) => Math.abs(fromMs - pause.fromMs) <= NOTICE_MS),
    );
  }

  #judgeVerdict(left: Host, cause: unknown): void {
    const { nowMs } = this.#sim.timeline;
    this.#verdictAtMs = nowMs;
    const own = this.#since(left, NOTICE_MS);
    const others = this.#since(this.#peerOf(left), NOTICE_MS);
    // No probe can tell beforehand that these would be the same on the other host: one move does.
    const isHidden = (fault: ServiceFault): boolean =>
      ["poison", "cold", "outside"].includes(fault);
    const isShared = ({ fault, fromMs, untilMs }: Period): boolean =>
      !(isHidden(fault) && !(this.#futile.has(cause) && this.#hasLasted(left, fault))) &&
      others.some((one) => one.fault === fault && one.fromMs <= fromMs && one.untilMs >= untilMs);
    // Where no client comes, a probe that fails here and works there is enough.
    const isUnseen = this.#since(left, NOTICE_MS, ["night", "no gateway"]).length >= 2;
    if (own.every(isShared) && !isUnseen && !this.#isAmbiguous(left)) {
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
    const { hosts, timeline } = this.#sim;
    if (!this.#isJudging) return;
    timeline.after(LOOK_MS, () => this.#look());
    const [holder, second] = hosts.filter(({ active }) => active.has("ip"));
    if (holder === undefined || second !== undefined) return;
    const waitMs = this.#dampingMs() + WELL_MS + MOVED_WITHIN_MS;
    if (timeline.nowMs - this.#movedAtMs < waitMs) return;
    if (this.#since(this.#peerOf(holder), waitMs).length > 0 || this.#futile.size > 0) return;
    if (this.#since(holder, WELL_MS + MOVED_WITHIN_MS, BLURRING).length > 0) return;
    // A server that has paused before is given the whole time of a probe.
    const hasPaused = this.#since(holder, DAMPING.mostMs, ["slow", "peak", "workers"]).length > 1;
    const withinMs = (kind: ServiceFault): number =>
      MOVED_WITHIN_MS + (kind === "workers" && hasPaused ? PAGE_MS : 0);
    const fault = listProbed(this.#peerOf(holder)).find((kind) =>
      this.#since(holder, 0).some(
        (one) => one.fault === kind && one.fromMs <= timeline.nowMs - withinMs(kind),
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

  /** The faults of these kinds that a host has had within this time. */
  #since(host: Host, ms: number, kinds = HARMFUL): readonly Period[] {
    const fromMs = this.#sim.timeline.nowMs - ms;
    return this.#periods.filter(
      (one) => one.host === host && one.untilMs > fromMs && kinds.includes(one.fault),
    );
  }

  /** True for a fault that has been there since before the last move. */
  #hasLasted(host: Host, fault: ServiceFault): boolean {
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
  return ["errors", "workers", "poison", "members"].includes(fault) ? "page" : fault;
}
