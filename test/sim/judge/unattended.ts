// Two rules for a host whose agent hangs or is dead
// (docs/develop/ownership.md#without-an-agent-the-guard-keeps-the-address). Both are judged by the
// simulated world alone: processes, kernels, disks and the network.
//
// Rule 9: it gives its addresses to a peer that can take them.
// Rule 10: it does not drop an address that nobody can take.

import type { Cib, ResourceId } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { RESTART_HOLD_SEC } from "../world/kernel.ts";
import { otherSide } from "../world/network.ts";
import { percentServed } from "../world/service-probes.ts";
import { Violation } from "./violation.ts";

const GIVES = "a host without an agent gives its address to a working peer";
const KEEPS = "no address is dropped for nobody";

/** An agent is pinged this often, and has at least this long to answer. */
const PING_MS = 1020;
const ANSWER_MIN_MS = 1500;
/** Its addresses are removed within this time. */
const REMOVE_MS = 500;
/** A peer's agent has worked this long before it must accept: its probes may take 5 s. */
const STEADY_MS = 6000;
/** With fencing, the peer gives a restart this long, in whole token timeouts. */
const FENCING_WAIT_MS = 16_000;
/** The watch takes this long to see that a standby is repaired. */
const VERDICT_MS = 30_000;
/** What an agent has ordered just before its end still happens. */
const LAST_ORDER_MS = 2;

/** The last time at which something was true of a host. */
class Seen {
  workingAt = 0;
  notWorkingAt = 0;
  /** Its guard was dead or stood still, or its `ip` hung. */
  unguardedAt = 0;
  /** The same by a fault, and not because the guard has ended by itself. */
  guardFailedAt = Number.NEGATIVE_INFINITY;
  /** Its guard stood still after the previous event, and so it did until this one. */
  wasStuck = false;
  notInStandbyAt = 0;
  /** It would have failed clients, or could not have fenced its peer or attracted them. */
  notReadyAt = Number.NEGATIVE_INFINITY;
  /** The absence that rule 9 has counted, by its beginning. */
  countedAt = -1;
  /** The agent under which an operation has failed: its host may be barred. */
  failedUnder: Host["agent"] = null;
  /** An operator has stopped the node. */
  stoppedAt = Number.NEGATIVE_INFINITY;
}

/** Follows the hosts without a working agent; each method throws a `Violation`. */
export class Unattended {
  readonly #sim: Simulation;
  readonly #seen = [new Seen(), new Seen()] as const;
  #networkBadAt = Number.NEGATIVE_INFINITY;
  #witnessBadAt = Number.NEGATIVE_INFINITY;
  /** Set while the world itself removes an address. */
  isRemoving = false;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  noteFailure(host: Host): void {
    this.#seen[host.side].failedUnder = host.agent;
  }

  /** An operator has stopped the node. */
  noteStop(host: Host): void {
    this.#seen[host.side].stoppedAt = this.#now;
  }

  noteGuardKilled(host: Host): void {
    this.#seen[host.side].guardFailedAt = this.#now;
  }

  afterEvent(): void {
    const { hosts, network, witness } = this.#sim;
    if (network.wellSinceMs === null) this.#networkBadAt = this.#now;
    if (witness !== null && !witness.isWell) this.#witnessBadAt = this.#now;
    for (const host of hosts) this.#look(host);
    for (const host of hosts) if (!isWorking(host)) this.#checkGives(host);
  }

  /** Rule 10, at the moment when a host loses a resource. */
  noteInactive(host: Host, resource: ResourceId): void {
    const { tally } = this.#sim;
    if (host.addresses.ipOf(resource) === null || !host.isUp || this.isRemoving) return;
    if (host.putBack.has(resource) || (host.agent !== null && !host.agent.isHung)) return;
    const peer = this.#peerOf(host);
    const isForNobody = !peer.active.has(resource) && this.#cannotTake(peer, host);
    const excuse = isForNobody ? this.#findReasonToDrop(host, resource) : null;
    if (excuse !== null) tally.skip(KEEPS, excuse);
    else if (!isForNobody) tally.judge(KEEPS);
    else this.#fail(`${host.name} drops ${resource}, which ${peer.name} cannot take`);
    this.#count(host, this.#findObstacle(peer));
  }

  #look(host: Host): void {
    const seen = this.#seen[host.side];
    if (isWorking(host)) seen.workingAt = this.#now;
    else seen.notWorkingAt = this.#now;
    const isStuck = host.isPaused || host.freezes > 0 || host.troubles.has("ip of heartbeat");
    if (isStuck || seen.wasStuck || !host.isUp) seen.guardFailedAt = this.#now;
    seen.wasStuck = isStuck;
    if (isStuck || host.heartbeat === null) seen.unguardedAt = this.#now;
    const { isInForce, mood } = this.#sim.fenceDevice;
    const { path, provider } = this.#sim.network;
    const lacksPath = path.name === "api" && provider.mood === "is down";
    if (percentServed(host) < 100 || (isInForce && mood !== "works") || lacksPath) {
      seen.notReadyAt = this.#now;
    }
    const says = (cib: Cib | null) => cib?.nodes[host.side]?.attributes["standby"] === "on";
    // The agent may have adopted a newer configuration that its disk could not take.
    const isStandby =
      says(host.disk.content.cib) && says(this.#sim.availability.records[host.side].cib);
    if (!isStandby || host.disk.mood !== "well") seen.notInStandbyAt = this.#now;
  }

  #checkGives(host: Host): void {
    const { workingAt, unguardedAt } = this.#seen[host.side];
    const sinceMs = Math.max(workingAt, unguardedAt, host.agent?.hungAtMs ?? 0);
    const limitMs = host.heartbeat?.isOrphan === true ? RESTART_HOLD_SEC * 1010 : this.#hangMs;
    if (this.#now - sinceMs <= limitMs + REMOVE_MS) return;
    for (const { resource, ip } of host.active.values()) {
      if (ip === null || (host.addresses.isEndless(resource) && mayBeUnmanaged(host))) continue;
      const obstacle = this.#findObstacle(this.#peerOf(host));
      if (obstacle === null) this.#fail(`${host.name} has ${resource}, and no working agent`);
      if (this.#count(host, obstacle)) this.#sim.tally.judge(KEEPS);
    }
  }

  /** Counts each absence once; false: it has been. */
  #count(host: Host, obstacle: string | null): boolean {
    const seen = this.#seen[host.side];
    if (seen.countedAt === seen.workingAt) return false;
    seen.countedAt = seen.workingAt;
    if (obstacle === null) this.#sim.tally.judge(GIVES);
    // Without an agent on the peer it is a case of rule 10 alone.
    else if (isWorking(this.#peerOf(host))) this.#sim.tally.skip(GIVES, obstacle);
    return true;
  }

  /** Why the peer may be unable to take an address; null: it surely can. */
  #findObstacle(peer: Host): string | null {
    const { fenceDevice, checks, hosts, tokenTimeoutMs } = this.#sim;
    const { notWorkingAt, unguardedAt, failedUnder, stoppedAt } = this.#seen[peer.side];
    const calmFromMs =
      this.#now - STEADY_MS - tokenTimeoutMs - (fenceDevice.isInForce ? FENCING_WAIT_MS : 0);
    const isNew =
      Math.max(notWorkingAt, unguardedAt) > calmFromMs || !this.#sim.meetings.hasTokenArrived(peer);
    if (isNew || stoppedAt >= peer.agentStartedAtMs) return "the peer's agent is new or stopping";
    if (!checks.mayStart(peer)) return "the peer has no quorum";
    if (Math.max(this.#networkBadAt, this.#witnessBadAt) > calmFromMs)
      return "network or witness fault";
    const isTroubled =
      peer.troubles.size > 0 || peer.disk.mood !== "well" || checks.isStopping(peer);
    if (isTroubled || failedUnder === peer.agent) return "failures on the peer";
    const { cib, resourceFaultAtMs } = this.#sim.availability.records[peer.side];
    const isAtThreshold = (peer.agent?.failedMonitors ?? 0) >= lowestThreshold(cib);
    if (resourceFaultAtMs >= peer.agentStartedAtMs && isAtThreshold)
      return "the peer's migration threshold";
    // If the owner does not serve either, availability.ts demands the takeover.
    const { workingAt } = this.#seen[otherSide(peer.side)];
    if (this.#seen[peer.side].notReadyAt > workingAt - VERDICT_MS) return "the peer was not ready";
    const isBarred = hosts.some(({ disk }) => mayBar(disk.content.cib, peer));
    if (isBarred || peer.cibWrittenAtMs > this.#now - 2 * PING_MS)
      return "standby, ban or maintenance";
    const endedAtMs = this.#peerOf(peer).agentEndedAtMs;
    return fenceDevice.isInForce && endedAtMs > calmFromMs ? "fencing waits for a restart" : null;
  }

  /** True when the peer has had no chance to accept, or its last answer is long out of date. */
  #cannotTake(peer: Host, host: Host): boolean {
    const { workingAt, notInStandbyAt } = this.#seen[peer.side];
    const staleMs = this.#now - this.#hangMs - this.#sim.tokenTimeoutMs;
    const isBoth = !isWorking(peer) && workingAt <= this.#seen[host.side].workingAt;
    const isCalm = this.#networkBadAt < staleMs && peer.addressLostAtMs < staleMs;
    return Math.min(workingAt, notInStandbyAt) < staleMs || (isBoth && isCalm);
  }

  /** The promises that come before keeping an address; null: none applies. */
  #findReasonToDrop(host: Host, resource: ResourceId): string | null {
    const { config, witness, tokenTimeoutMs } = this.#sim;
    const { guardFailedAt, stoppedAt, workingAt } = this.#seen[host.side];
    const peer = this.#peerOf(host);
    const recentMs = this.#now - this.#hangMs - tokenTimeoutMs;
    // A lease outlasts its guard by seconds.
    const isGuardDead = host.heartbeat === null && guardFailedAt >= host.heartbeatEndedAtMs;
    if (isGuardDead || guardFailedAt > recentMs) return "the guard has failed too";
    if (config.watchdog !== undefined) return "watchdogs";
    if (stoppedAt >= host.agentStartedAtMs || this.#now - workingAt <= LAST_ORDER_MS)
      return "it was stopped";
    if (this.#sim.handovers.isOpen(resource) || peer.addressLostAtMs > recentMs)
      return "it was being moved";
    // A guard that does not know of the hang yet leaves the ring as usual.
    if (workingAt > recentMs && this.#networkBadAt > recentMs) return "network fault";
    // Nor does the peer's guard after a freeze, so it repeats the claim of its agent.
    const mayClaim = peer.agent?.isHung === true && peer.freezes === 0 && !peer.isPaused;
    const hasWoken = this.#seen[peer.side].guardFailedAt > recentMs;
    if (mayClaim && hasWoken && this.#networkBadAt > recentMs) return "network fault";
    const unheardAt = Math.max(this.#networkBadAt, this.#seen[peer.side].unguardedAt);
    return witness !== null && unheardAt > recentMs ? "the witness's lease" : null;
  }

  /** The longest time until a guard notices that its agent hangs. */
  get #hangMs(): number {
    return Math.max(ANSWER_MIN_MS, 2 * this.#sim.tokenTimeoutMs - 1000) + PING_MS;
  }

  #peerOf({ side }: Host): Host {
    return this.#sim.hosts[otherSide(side)];
  }

  get #now(): number {
    return this.#sim.timeline.nowMs;
  }

  #fail(rule: string): never {
    throw new Violation(rule, this.#now);
  }
}

function isWorking({ agent }: Host): boolean {
  return agent?.life.isRunning === true;
}

/** True if a configuration on the host's disk leaves anything unmanaged. */
export function mayBeUnmanaged({ disk }: Host): boolean {
  return [disk.content.cib, disk.content.formerCib].some((cib) => UNMANAGED.test(textOf(cib)));
}

const UNMANAGED = /"maintenance(-mode)?":"(true|on)"|"is-managed":"false"/;

/** True if an operator has set anything that may keep an address off this host. */
function mayBar(cib: Cib | null, { side, name }: Host): boolean {
  if (cib === null || cib.nodes[side]?.attributes["standby"] === "on") return true;
  const isBanned = cib.constraints.some(
    (one) => one.kind === "location" && "node" in one && one.node === name && one.score < 0,
  );
  return isBanned || UNMANAGED.test(textOf(cib)) || textOf(cib).includes('"Stopped"');
}

/** Infinity if none is set. */
export function lowestThreshold(cib: Cib | null): number {
  const found = textOf(cib).matchAll(/"migration-threshold":"([1-9]\d*)"/g);
  return Math.min(...Array.from(found, ([, count]) => Number(count)));
}

const TEXTS = new WeakMap<Cib, string>();

export function textOf(cib: Cib | null): string {
  if (cib === null) return "";
  const text = TEXTS.get(cib) ?? JSON.stringify(cib);
  TEXTS.set(cib, text);
  return text;
}
