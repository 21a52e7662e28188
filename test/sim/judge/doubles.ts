// Rule 1: a resource is active on one host. Two owners begin only for a listed cause, and end in
// time whatever caused them. Both are promises of docs/reference/split-brain-and-outages.md,
// and change with it.

import type { ResourceId } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import { type ActiveResource, type Host, isCloned, resourceOf } from "../world/host.ts";
import { IP_TIMEOUT_MS } from "../world/kernel.ts";
import { otherSide } from "../world/network.ts";
import {
  FENCING_FIRST_MS,
  fallsSilentMs,
  HELD_FOR_AGENT_MAX_MS,
  mayPromiseEnd,
  PROMISE_TIMEOUT_MS,
  TWO_OWNERS_MAX_MS,
  WATCHDOG_WAIT_MS,
  witnessTimes,
} from "./limits.ts";
import { Violation } from "./violation.ts";

/** A service network that has healed may still be taken for cut by a probe begun before. */
const PROBE_AGE_MAX_MS = 500;
/** From the last request of a start until the kernel has the address. */
const ADDING_MS = 2;
/** A host that has just gone on has not noticed yet. */
export const WAKING_MS = 100;
/** Hosts that are well and in one ring have settled their owners after this and three tokens. */
const MEETING_MS = 500;
/** A server's stop may take so long. */
const SERVER_STOP_MS = 1500;
/** An address that a renewal has put back is removed again within this time. */
const PUT_BACK_MS = 100;
/** Where up to 30 % of all frames get lost, the bound is so many times longer. */
const LOSS_FACTOR = 4;
/** A restart in place takes at most this long, unless one of its operations hangs. */
const RESTART_MAX_MS = 3000;
/** After a pause with its clock, a host may take an old notice for a fresh one for this long. */
const STALE_NOTICE_MS = 1000;
/** An address is gone this long after the witness has stopped allowing it. */
const REMOVAL_MS = 500;

/** Operations that a stop or demotion for a lost lease does not wait for. */
const PREEMPTED = / (notify|promote)$/;

const ONE_OWNER = "a resource starts on one host only";
const ENDS = "two owners end in time";

/** The causes for which a second host may get a resource. */
type Excuse =
  | "handover"
  | "no answer could come"
  | "no client reaches it"
  | "said to be off"
  | "a host stood still"
  | "a renewal of what was gone"
  | "a server that nothing ends";

interface Double {
  readonly ip: string | null;
  readonly excuse: Excuse;
  /** The hosts whose peer could not know what had happened when it began. */
  readonly winners: readonly Host[];
  /** Time for which one host has been able to hear the other, without a break. */
  heardMs: number;
  /** The same for which nothing at all has been wrong. */
  calmMs: number;
  /** The same for which a guard has not been there to act. */
  unguardedMs: number;
  /** Since when the witness has been able to end it; null: it is not. */
  arbitratedSinceMs: number | null;
  /** True once any of them has run. */
  wasTimed: boolean;
  /** How fast these three run until the next event. */
  rates: readonly [number, number, number];
}

/** A split brain in which one host has stopped the resource, perhaps only to restart it. */
interface Interrupted {
  readonly double: Double;
  readonly agent: Host["agent"];
  readonly atMs: number;
}

/** Follows the doubles of a run; each method throws a `Violation`. */
export class Doubles {
  readonly #sim: Simulation;
  readonly #open = new Map<ResourceId, Double>();
  readonly #interrupted = new Map<ResourceId, Interrupted>();
  /** When the `ip` of each host last hung. */
  readonly #ipHungAtMs: [number, number] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];
  /** When each agent last worked while its tokens did not get through. */
  readonly #unheardAtMs: [number, number] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];
  /** When each resource last became active on one host alone. */
  readonly #activeAtMs = new Map<ResourceId, number>();
  /** Resources of which a person has said, since the nodes last met, that they are stopped. */
  readonly #saidStopped = new Set<ResourceId>();
  /** A person has overruled the witness, or pings off a segment, since the nodes last met. */
  wasOverruled = false;
  #wasEverUnblocked = false;
  #lookedAtMs = 0;
  /** When the hosts could last not probe each other. */
  #serviceCutAtMs = Number.NEGATIVE_INFINITY;
  /** With a gateway: when the agents were last in contact. */
  #metAtMs = 0;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  /** A resource has become active. */
  noteActive(host: Host, { resource, ip }: ActiveResource): void {
    if (isCloned(resource)) return;
    const other = this.#sim.hosts[otherSide(host.side)];
    const isAgreed = this.#sim.handovers.noteActive(host, resource);
    if (!other.active.has(resource)) {
      this.#sim.checks.judge(ONE_OWNER);
      this.#activeAtMs.set(resource, this.#now);
      return;
    }
    const resumed = isAgreed ? null : this.#findEpisode(host, other, resource);
    if (resumed !== null) {
      this.#open.set(resource, resumed);
      this.#sim.write("world", `double ${resource} goes on after a restart on ${host.name}`);
      return;
    }
    const excuse = isAgreed ? "handover" : this.#findExcuse(host, other, { resource, ip });
    const where = `on ${host.name} while ${other.name} has it`;
    if (excuse === null) this.#fail(`resource ${resource} became active ${where}`);
    this.#sim.tally.skip(ONE_OWNER, excuse);
    const clocks = {
      wasTimed: false,
      heardMs: 0,
      calmMs: 0,
      unguardedMs: 0,
      arbitratedSinceMs: null,
      rates: [0, 0, 0],
    } as const;
    const winners = [host, other].filter((one) =>
      this.#isUnaware(one === host ? other : host, this.#addingMs(host)),
    );
    this.#open.set(resource, { ip, excuse, winners, ...clocks });
    this.#sim.write("world", `double ${resource} ${where} (${excuse})`);
  }

  /** A host has lost a resource. Never do both leave an address to the other. */
  noteInactive(host: Host, resource: ResourceId): void {
    const ip = host.addresses.ipOf(resource);
    const other = this.#sim.hosts[otherSide(host.side)];
    const hasCeded = ({ heartbeat }: Host): boolean =>
      heartbeat?.guard.owning.ceded.some(({ place }) => place.ip === ip) === true;
    const hasLostTime = [host, other].some(
      ({ clockResumedAtMs }) => this.#now - clockResumedAtMs <= STALE_NOTICE_MS,
    );
    if (hasCeded(host) && hasCeded(other) && !other.active.has(resource) && !hasLostTime) {
      this.#fail(`each host has left ${resource} to the other`);
    }
    const double = this.#open.get(resource);
    this.#interrupted.delete(resource);
    if (double === undefined) return;
    const isSplit = double.excuse !== "handover" && double.excuse !== "a renewal of what was gone";
    if (isSplit && this.#sim.checks.isStopping(host)) {
      this.#interrupted.set(resource, { double, agent: host.agent, atMs: this.#now });
    }
    if (double.wasTimed) this.#sim.checks.judge(ENDS);
    else if (double.excuse !== "handover")
      this.#sim.tally.skip(ENDS, "over before a limit applied");
    this.#open.delete(resource);
    this.#sim.write("world", `single ${resource}`);
  }

  /** A person has refreshed a resource by its name, which is a word about the absent node too. */
  noteRefreshed(resource: ResourceId): void {
    this.#saidStopped.add(resource);
  }

  wasRefreshed(resource: ResourceId): boolean {
    return this.#saidStopped.has(resource);
  }

  /** A person says that the other host is off. */
  noteUnblocked(): void {
    this.#wasEverUnblocked = true;
    this.wasOverruled = this.#sim.witness !== null || !this.#sim.network.path.hasArp;
  }

  /** True once a person or a fence device has been asked about a host. */
  get wasEverSaidOff(): boolean {
    const { fenceDevice, config } = this.#sim;
    return this.#wasEverUnblocked || fenceDevice.askedUntilMs > 0 || config.watchdog !== undefined;
  }

  /** What was so before this event has lasted until now. */
  afterEvent(): void {
    const lastedMs = this.#now - this.#lookedAtMs;
    this.#lookedAtMs = this.#now;
    for (const [resource, double] of this.#open) this.#time(resource, double, lastedMs);
    const { fenceDevice, hosts, checks, network, witness } = this.#sim;
    if (!network.isServiceOpen) this.#serviceCutAtMs = this.#now;
    if (witness?.isStore === false && checks.areMet()) this.#metAtMs = this.#now;
    if (this.#interrupted.size > 0 && checks.areMet()) this.#interrupted.clear();
    for (const { side, troubles, agent } of hosts) {
      if (troubles.size > 0 && troubles.has("ip of heartbeat")) this.#ipHungAtMs[side] = this.#now;
      const isHeard = network.isCalm && network.carriesTokens(side);
      if (!isHeard && agent?.life.isRunning) this.#unheardAtMs[side] = this.#now;
    }
    if (!fenceDevice.hasLied && !this.wasOverruled && this.#saidStopped.size === 0) return;
    // A lie that is told while they see each other is believed once they do not.
    if (hosts.some((host) => checks.isFencing(host)) || !checks.areMet()) return;
    const lieAgeMs = Math.min(...hosts.map((host) => fenceDevice.lieAgeMs(host)));
    fenceDevice.hasLied &&= lieAgeMs <= fallsSilentMs(this.#sim.tokenTimeoutMs);
    this.wasOverruled = false;
    this.#saidStopped.clear();
  }

  #time(resource: ResourceId, double: Double, lastedMs: number): void {
    const { checks, handovers, tokenTimeoutMs } = this.#sim;
    const [heard, calm, unguarded] = double.rates;
    double.wasTimed ||= heard + calm + unguarded > 0;
    double.heardMs = heard === 0 ? 0 : double.heardMs + heard * lastedMs;
    double.calmMs = calm === 0 ? 0 : double.calmMs + lastedMs;
    double.unguardedMs = unguarded === 0 ? 0 : double.unguardedMs + lastedMs;
    const meetingMs = MEETING_MS + (3 * tokenTimeoutMs) / 10;
    const heardMaxMs =
      double.excuse === "a renewal of what was gone" ? PUT_BACK_MS : TWO_OWNERS_MAX_MS;
    if (double.heardMs > heardMaxMs) {
      this.#fail(`${resource} has two owners for ${heardMaxMs} ms, and one hears the other`);
    }
    const isLate = double.calmMs > meetingMs + (double.ip === null ? SERVER_STOP_MS : 0);
    if (isLate || double.unguardedMs > HELD_FOR_AGENT_MAX_MS) {
      this.#fail(`resource ${resource} stays active on both nodes`);
    }
    this.#timeAfterPause(resource, double);
    // Within its ring a handover has a limit of its own: see handovers.ts.
    const isHanded =
      handovers.isShared(resource) && this.#sim.hosts.every((host) => checks.isPaired(host));
    double.rates = isHanded ? [0, 0, 0] : this.#ratesOf(resource, double);
  }

  /** After a pause, a store ends two owners even if they have no contact. */
  #timeAfterPause(resource: ResourceId, double: Double): void {
    if (double.excuse !== "a host stood still" || double.ip === null) return;
    const { checks, hosts, witness, fenceDevice, tokenTimeoutMs } = this.#sim;
    const isBound = (host: Host): boolean =>
      !this.#letsBothServe(host) &&
      isGuarding(host, resource) &&
      !host.addresses.isEndless(resource);
    const isArbitrated =
      witness?.isStore === true &&
      // Only the winner can write a lost record of its victory again.
      double.winners.every(({ side }) => witness.answeredAtMs[side] > witness.lostAtMs) &&
      checks.areHostsWell() &&
      hosts.every(isBound) &&
      !this.#isSaidOff(resource);
    double.arbitratedSinceMs = isArbitrated ? (double.arbitratedSinceMs ?? this.#now) : null;
    const graceMs = fenceDevice.isInForce ? FENCING_FIRST_MS : 0;
    const limitMs = witnessTimes(tokenTimeoutMs).holdMs + graceMs + REMOVAL_MS;
    if (this.#now - (double.arbitratedSinceMs ?? this.#now) <= limitMs) return;
    this.#fail(`${resource} has two owners ${limitMs} ms after a pause, despite the witness`);
  }

  #ratesOf(resource: ResourceId, { ip }: Double): Double["rates"] {
    const { checks, hosts, network, handovers } = this.#sim;
    const isWell = network.wellSinceMs !== null && hosts.every(({ disk }) => disk.isIdle);
    const isStuck = checks.isStopStuck(resource) || handovers.isShared(resource);
    const calm = Number(isWell && !isStuck && checks.areHostsWell());
    if (ip === null) return [0, checks.areMet() ? calm : 0, 0];
    // A host that stands still, or has no carrier, answers nobody.
    const isMute = ({ isPaused, side }: Host) => isPaused || network.cuts.serviceLink[side] > 0;
    if (hosts.some((host) => isMute(host) || this.#isOutOfReach(host))) return [0, 0, 0];
    const unguarded = hosts.filter((host) => !isGuarding(host, resource));
    // Such an address ends with its lifetime. Without one it has been left to its host on purpose.
    const isEnding = (host: Host): boolean =>
      !host.addresses.isEndless(resource) && !host.troubles.has("ip of heartbeat");
    if (unguarded.length > 0) return [0, calm, Number(unguarded.some(isEnding))];
    if (network.path.hasArp && (network.carriesFrames(0) || network.carriesFrames(1))) {
      return [network.serviceLossPermille > 0 ? 1 / LOSS_FACTOR : 1, calm, 0];
    }
    const hasTokens = network.isCalm && (network.carriesTokens(0) || network.carriesTokens(1));
    // On tokens alone the owner gives way once it has not been heard for a token timeout.
    const slowness = Math.max(1, this.#sim.tokenTimeoutMs / 1000);
    return [hasTokens ? 1 / slowness : 0, calm, 0];
  }

  /**
   * The split brain that a restart of an address continues, with its clocks; null: this is a new
   * one. Where ARP, a device or a store could have told the host of the other owner, it is new.
   */
  #findEpisode(host: Host, other: Host, resource: ResourceId): Double | null {
    const { network, fenceDevice } = this.#sim;
    const last = this.#interrupted.get(resource);
    if (last === undefined || last.agent !== host.agent || last.double.ip === null) return null;
    if (network.path.hasArp && network.isServiceOpen) return null;
    const couldBeTold = fenceDevice.isInForce || !this.#letsBothServe(other);
    if (couldBeTold && !this.#outlastsPause(other, last.double)) return null;
    const sinceMs = Math.max(last.atMs, ...host.hangsUntilMs.values());
    return this.#now - sinceMs <= RESTART_MAX_MS ? last.double : null;
  }

  /**
   * True while a host whose clock stood may still have the address, by the documented limit.
   * The store cannot warn the other host then, because that one rightly has the lease.
   */
  #outlastsPause({ clockResumedAtMs }: Host, { excuse }: Double): boolean {
    const { holdMs } = witnessTimes(this.#sim.tokenTimeoutMs);
    return excuse === "a host stood still" && this.#now - clockResumedAtMs <= holdMs;
  }

  /** How long after the decision an address may reach the kernel of this host. */
  #addingMs({ side }: Host): number {
    return this.#now - this.#ipHungAtMs[side] <= IP_TIMEOUT_MS ? 2 * IP_TIMEOUT_MS : ADDING_MS;
  }

  /** Why `host` may get what `other` has; null: it may not. */
  #findExcuse(
    host: Host,
    other: Host,
    { resource, ip }: Pick<ActiveResource, "resource" | "ip">,
  ): Excuse | null {
    const { checks, fenceDevice, network, witness } = this.#sim;
    if ([host, other].some(({ putBack }) => putBack.has(resource)))
      return "a renewal of what was gone";
    const isAlone = !checks.areMet();
    const canBeAsked = ip !== null && network.path.hasArp;
    const isOutOfReach = !canBeAsked || !network.isServiceOpen || this.#wasApart || other.isPaused;
    // A host that was said to be off while it stood still carries out what it had begun.
    const addsMs = this.#addingMs(host);
    const isWaking = this.#now - host.resumedAtMs <= Math.max(WAKING_MS, addsMs);
    // The other host began, or resumed, after this one had asked for the address.
    const isFresh = this.#now - (this.#activeAtMs.get(resource) ?? 0) <= addsMs;
    const hasResumed = this.#now - other.resumedAtMs <= addsMs;
    const isUnasked = isOutOfReach || isWaking || isFresh || hasResumed;
    if (isAlone && isUnasked && this.#isSaidOff(resource)) return "said to be off";
    // A witness behind a device decides when that fails, with the limits of a witness.
    if (fenceDevice.isInForce && witness === null) return null;
    if ([host, other].some((each) => this.#isUnaware(each, addsMs))) return "a host stood still";
    if (!isAlone) return null;
    const isUnanswered =
      this.#wasApart || isFresh || (ip !== null && this.#isLeft(other, resource));
    if (isUnanswered && this.#letsBothServe(other)) return "no answer could come";
    if (ip !== null && this.#isOutOfReach(host)) return "no client reaches it";
    const isUnended = this.#isUnended(other, resource) || this.#endsStartAfterHang(host);
    return ip === null && isUnended ? "a server that nothing ends" : null;
  }

  /** True for a deaf host on a segment. With a witness, fencing or watchdogs that is no excuse. */
  #isOutOfReach({ side }: Host): boolean {
    const { network, witness, fenceDevice, config } = this.#sim;
    if (witness !== null || fenceDevice.isInForce || config.watchdog !== undefined) return false;
    return network.path.hasArp && network.cuts.deaf[side] > 0;
  }

  /** An agent that hung amid a start could not stop that server either. A watchdog could. */
  #endsStartAfterHang({ agent }: Host): boolean {
    const isWaking = agent !== null && this.#now - agent.resumedAtMs <= WAKING_MS;
    return isWaking && this.#sim.config.watchdog === undefined;
  }

  /** Nobody can ask for a server: only a witness, a watchdog or the peer's tokens end it. */
  #isUnended(other: Host, resource: ResourceId): boolean {
    const { config, network, witness } = this.#sim;
    const isTold = !this.#letsBothServe(other);
    if (config.watchdog === undefined) return !isTold || !this.#couldStop(other, resource);
    // Without etcd the wait counts from the cut, and the watchdog from the agent's later failure.
    const wasCutOff = this.#now - this.#unheardAtMs[other.side] <= WATCHDOG_WAIT_MS;
    if (wasCutOff && witness?.isStore !== true && !this.#couldStop(other, resource)) return true;
    return !isTold && !(network.carriesTokens(other.side) && network.isCalm);
  }

  /** True when an agent has been at work on that host for long enough to stop the resource. */
  #couldStop(host: Host, resource: ResourceId): boolean {
    const { agent, disk, freezes, troubles, resumedAtMs } = host;
    if (agent === null || !agent.life.isRunning || !disk.isIdle) return false;
    if ([...troubles.keys()].some((key) => !PREEMPTED.test(key))) return false;
    // A new agent cannot begin while the heartbeat process of the old one stands still on its port.
    if (freezes > 0) return false;
    const sinceMs = Math.max(agent.startedAtMs, resumedAtMs);
    const id = resourceOf(resource);
    const hung = [...host.hangsUntilMs].filter(([, untilMs]) => untilMs > this.#now);
    const isQueued = hung.length > 0 && hung.every(([key]) => PREEMPTED.test(key));
    const { checks } = this.#sim;
    const isBusy =
      checks.hasStopFailed(host, id) ||
      (!isQueued && (checks.isDemoting(host, id) || checks.isStopStuck(id)));
    return !isBusy && this.#now - sinceMs > witnessTimes(this.#sim.tokenTimeoutMs).holdMs;
  }

  /** An owner that is not heard gives way only after it has heard the claim for a token timeout. */
  get #wasApart(): boolean {
    const { network, tokenTimeoutMs } = this.#sim;
    const heardMs = network.isServiceOpen ? 0 : tokenTimeoutMs;
    return network.wasApartWithin(Math.max(PROBE_AGE_MAX_MS, heardMs));
  }

  /** On a link that works one way, the owner's process has ended, or cannot remove the address. */
  #isLeft(other: Host, resource: ResourceId): boolean {
    const { network, tokenTimeoutMs } = this.#sim;
    if (network.isServiceOpen || isGuarding(other, resource)) return false;
    const isStuck = other.troubles.has("ip of heartbeat") && !network.carriesFrames(other.side);
    return isStuck || this.#now - other.heartbeatEndedAtMs <= 2 * tokenTimeoutMs;
  }

  #isSaidOff(resource: ResourceId): boolean {
    return this.#sim.fenceDevice.hasLied || this.wasOverruled || this.#saidStopped.has(resource);
  }

  /** True for a host that stands still, or has stood and cannot know yet what it has missed. */
  #isUnaware(
    { side, isPaused, freezes, resumedAtMs, clockResumedAtMs }: Host,
    addsMs: number,
  ): boolean {
    const { network, witness, tokenTimeoutMs, fenceDevice } = this.#sim;
    const goesForMs = this.#now - resumedAtMs - (addsMs - ADDING_MS);
    // Off a segment a start does not ask again, so it rests on the last probe of the host.
    const probeAgeMs = network.path.hasArp ? WAKING_MS : PROBE_AGE_MAX_MS;
    if (isPaused || goesForMs <= probeAgeMs) return true;
    // Longer if its clock stood too, and the witness has not answered since
    // (docs/develop/witness-and-fencing.md#the-witness).
    const isCutOff = witness !== null && witness.answeredAtMs[side] <= resumedAtMs;
    const hasLostTime = isCutOff && clockResumedAtMs === resumedAtMs;
    // Off a segment, an open network does not let the peer ask for the address.
    const wasOpen = network.isServiceOpen && this.#now - this.#serviceCutAtMs > probeAgeMs;
    if (wasOpen && (network.path.hasArp || !hasLostTime)) return false;
    const graceMs = fenceDevice.isInForce ? FENCING_FIRST_MS : 0;
    const unawareMs = hasLostTime ? witnessTimes(tokenTimeoutMs).holdMs + graceMs : tokenTimeoutMs;
    return freezes > 0 || goesForMs <= unawareMs;
  }

  /** No witness, a gateway that has answered the former owner until now, or a store put back. */
  #letsBothServe(other: Host): boolean {
    const { side } = other;
    const { witness, tokenTimeoutMs } = this.#sim;
    if (witness === null || this.#hasPromiseEnded(other)) return true;
    if (witness.isStore) return witness.hidesRightOf(side);
    return this.#now - witness.answeredAtMs[side] <= witnessTimes(tokenTimeoutMs).leaseMs;
  }

  /** The price of `witness-promise-timeout`: an owner needs no lease, and is cut off. */
  #hasPromiseEnded(owner: Host): boolean {
    const { witness, hosts } = this.#sim;
    if (witness === null || !mayPromiseEnd(this.#sim, hosts[otherSide(owner.side)])) return false;
    // A gateway keeps no record that would show the standby when the owner has last reached it.
    const seenAtMs = witness.isStore ? witness.answeredAtMs[owner.side] : this.#metAtMs;
    // Clocks may be fast by 1 %.
    const isSilent = this.#now - seenAtMs >= 0.99 * PROMISE_TIMEOUT_MS;
    return (
      isSilent && (owner.disk.content.promises?.isHeld === true || witness.wasSole[owner.side])
    );
  }

  get #now(): number {
    return this.#sim.timeline.nowMs;
  }

  #fail(rule: string): never {
    throw new Violation(rule, this.#now);
  }
}

/** True when a heartbeat process runs with a working `ip`. It has to know every leased address. */
function isGuarding(host: Host, resource: ResourceId): boolean {
  const isRunning = host.heartbeat?.life.isRunning === true;
  return (
    isRunning && !host.troubles.has("ip of heartbeat") && !host.addresses.isLeftForGood(resource)
  );
}
