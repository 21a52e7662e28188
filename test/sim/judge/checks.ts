// The rules that hold all the time, checked after every event against the truth of the world.

import { type AgentState, UNSHARED_MAX } from "../../../agent/core/agent/index.ts";
import { stampOf } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type CibStamp,
  compareCibVersion,
  isSameRing,
  LINEAGE_MAX,
  listPrimitives,
  type OperationOutcome,
  type OperationRequest,
  PROVE_STOPPED,
  type ResourceId,
  renderCibVersion,
  renderRing,
  type Token,
} from "../../../agent/core/model/index.ts";
import { OCF_STATUS } from "../../../base/index.ts";
import type { Simulation } from "../simulation.ts";
import { type Host, isCloned } from "../world/host.ts";
import { otherSide, type Side } from "../world/network.ts";
import { Notifications } from "./notifications.ts";
import { Violation } from "./violation.ts";

/** Hosts that have been well this long have met, even if an operation hung before. */
const MEETING_MAX_MS = 40_000;
/** A clock that is fast by so much shows the end of a wait before it has come. */
const CLOCK_FAST_MAX = 0.01;

/** Queues and records that a long run must not let grow. */
const ORDERS_MAX = 200;
const RECORDS_OF_RESOURCE_MAX = 12;
const RESOURCES_MAX = 32;
/** An answer of the peer about a deep check is not older than that. */
const DEEP_ANSWER_MAX_MS = 10_000;
const QUEUE_MAX = 32;
const REQUESTS_OPEN_MAX = 64;

/** Operations whose result does not say whether a resource runs. */
const STATELESS: readonly string[] = ["notify", "reload", "validate-all"];

interface Watched {
  state: AgentState | null;
  cib: Cib | null;
  /** Changes that this side alone had, before the last event. */
  unshared: number;
}

/** The checks of one run; each method throws a `Violation`. */
export class Checks {
  /** How many comparisons with a rule were made. */
  count = 0;
  readonly notifications: Notifications;
  readonly #sim: Simulation;
  readonly #watched: readonly [Watched, Watched];
  readonly #dcOfRing = new Map<string, string>();
  /** The last token of each side, if it proposed a ring. */
  readonly #proposing: [Token | null, Token | null] = [null, null];
  /** Parents of every configuration that was seen on a disk, by digest. */
  readonly #parents = new Map<string, string>();
  readonly #stamps = new WeakMap<Cib, CibStamp>();
  /** The newest change that was acknowledged as saved on both nodes. */
  #ackedOnBoth: CibStamp | null = null;
  readonly #onDisk: [Cib | null, Cib | null] = [null, null];
  /** What each disk had confirmed, and has lost since: the answer may still be on its way. */
  readonly #torn: [Cib | null, Cib | null] = [null, null];
  /** Stops that failed, by node and resource, not settled since. */
  readonly #failedStops = new Set<string>();
  /** The last operation by node and resource, if it has failed. A cleanup does not change that. */
  readonly #failures = new Map<string, string>();
  /** Stops that have begun: one that hangs holds up what waits for it until its timeout. */
  readonly #stopsUnderWay = new Set<string>();
  readonly #demotions = new Set<string>();
  /** Members of the ring that each side has named in its last token. */
  readonly #members: [number, number] = [0, 0];
  /** When anything was last wrong with a host or the network. */
  #troubledAtMs = 0;
  /** Since when the deep checks of a resource have failed on both hosts. */
  readonly #alikeSinceMs = new Map<ResourceId, number>();

  constructor(sim: Simulation) {
    this.#sim = sim;
    this.notifications = new Notifications(sim);
    const unseen = { state: null, cib: null, unshared: 0 };
    this.#watched = [{ ...unseen }, { ...unseen }];
  }

  /** After every event: whatever changed is looked at. */
  afterEvent(): void {
    if (!this.#isAllWell()) this.#troubledAtMs = this.#now;
    for (const host of this.#sim.hosts) {
      const state = host.agent?.state() ?? null;
      const watched = this.#watched[host.side];
      if (watched.state === state) continue;
      watched.state = state;
      if (state !== null) this.#checkAgent(host, state, watched);
      else watched.cib = null;
      // The list is emptied before the other configuration is on the disk.
      const { length } = host.disk.content.unshared;
      if (length > 0 || host.disk.isIdle) watched.unshared = length;
    }
  }

  /** From now on the deep checks of a resource fail on both hosts, or do so no more. */
  noteAlike(resource: ResourceId, isAlike: boolean): void {
    if (isAlike) this.#alikeSinceMs.set(resource, this.#now);
    else this.#alikeSinceMs.delete(resource);
  }

  /** Rule 8: what fails on both hosts is never found to be the fault of one of them. */
  noteJudged(host: Host, resource: ResourceId, verdict: string): void {
    const rule = "a fault of both hosts is not blamed on one";
    const sinceMs = this.#alikeSinceMs.get(resource);
    if (sinceMs === undefined) return;
    const isNew = this.#now - sinceMs < DEEP_ANSWER_MAX_MS;
    if (isNew) this.#sim.tally.skip(rule, "the peer's answer may be older");
    else this.judge(rule);
    if (isNew || verdict !== "onlyHere") return;
    this.#fail(`deep checks of ${resource} fail on both hosts, and ${host.name} blames itself`);
  }

  /** Rule 3: the peer may install a proposal much later, so no ring of one has its number. */
  noteToken(side: Side, token: Token): void {
    this.#members[side] = token.memberIds.length;
    const proposing = this.#proposing[side];
    this.#proposing[side] = token.proposal === null ? null : token;
    if (token.memberIds.length > 1 || proposing?.incarnation !== token.incarnation) return;
    this.judge("a proposed ring number is not reused");
    if (proposing.proposal === null || !isSameRing(proposing.proposal, token.ring)) return;
    this.#fail(`ring ${renderRing(token.ring)} was proposed for two nodes, and has one`);
  }

  /** Rules 2 and 6, at the moment when a node begins an operation. */
  noteRun(host: Host, order: OperationRequest): void {
    if (order.operation === PROVE_STOPPED) return;
    this.notifications.noteRun(host, order);
    this.#sim.handovers.noteRun(host, order);
    this.#sim.availability.records[host.side].noteRun(order);
    if (order.operation === "stop") this.#stopsUnderWay.add(`${host.name} ${order.resource}`);
    if (order.operation === "demote") this.#demotions.add(`${host.name} ${order.resource}`);
    if (!["start", "promote", "migrate_from"].includes(order.operation)) return;
    this.judge("no start without quorum, or after a failed stop");
    if (!this.mayStart(host)) {
      this.#fail(`${host.name} ${order.operation}s ${order.resource} without quorum`);
    }
    const other = this.#sim.hosts[otherSide(host.side)];
    if (isCloned(order.resource)) return;
    const isStuckThere = this.#failedStops.has(`${other.name} ${order.resource}`);
    if (isStuckThere && this.areMet()) {
      this.#fail(`${host.name} starts ${order.resource}, whose stop failed on ${other.name}`);
    }
  }

  /** A stop that failed leaves a doubt until a later one works, or a probe finds nothing. */
  noteEnd(host: Host, order: OperationRequest, outcome: OperationOutcome): void {
    const key = `${host.name} ${order.resource}`;
    const status = outcome.kind === "exited" ? outcome.status : null;
    if (order.operation === PROVE_STOPPED) {
      if (!host.active.has(order.resource)) this.#failedStops.delete(key);
      return;
    }
    if (order.operation !== "monitor") this.#sim.handovers.noteEnd(host, order, outcome);
    else if (status === OCF_STATUS.notRunning) this.#failedStops.delete(key);
    const isProbed = order.expectedStatus === null && status === OCF_STATUS.notRunning;
    const isGood = isProbed || status === OCF_STATUS.ok || status === OCF_STATUS.promoted;
    this.#sim.availability.records[host.side].noteEnd(order, outcome);
    if (!isGood) this.#sim.unattended.noteFailure(host);
    if (STATELESS.includes(order.operation)) return;
    if (isGood) this.#failures.delete(key);
    else this.#failures.set(key, order.operation);
    if (order.operation === "demote") this.#demotions.delete(key);
    if (order.operation !== "stop") return;
    this.#stopsUnderWay.delete(key);
    if (status === OCF_STATUS.ok) this.#failedStops.delete(key);
    else this.#failedStops.add(key);
  }

  /** A resource that ends without a stop has failed, whichever monitor finds that. */
  noteInactive(host: Host, resource: ResourceId): void {
    this.notifications.noteInactive(host, resource);
    const key = `${host.name} ${resource}`;
    if (!this.#failures.has(key)) this.#failures.set(key, "monitor");
  }

  /** A cleanup ends the doubts about the resource that it names; that of a group or of all, all. */
  noteCleanup(host: Host, named: ResourceId | null): void {
    const { cib } = host.disk.content;
    const isSingle = cib !== null && listPrimitives(cib).some(({ id }) => id === named);
    if (!isSingle) this.#failedStops.clear();
    for (const { name } of this.#sim.hosts) this.#failedStops.delete(`${name} ${named}`);
  }

  /** The reset of a failcount is a cleanup of one resource on one node. */
  noteFailcountReset(resource: ResourceId | null, node: string | null): void {
    this.#failedStops.delete(`${node} ${resource}`);
  }

  /** Doubts about what a node stopped end with its processes. */
  forgetStops(host: Host): void {
    const isOfHost = (key: string): boolean => key.startsWith(`${host.name} `);
    for (const key of [...this.#failedStops]) if (isOfHost(key)) this.#failedStops.delete(key);
    for (const key of [...this.#demotions]) if (isOfHost(key)) this.#demotions.delete(key);
    for (const key of [...this.#stopsUnderWay]) if (isOfHost(key)) this.#stopsUnderWay.delete(key);
  }

  /** Rule 5: what was saved on both disks stays under whatever is saved later. */
  noteCibOnDisk(host: Host, cib: Cib): void {
    this.judge("a change saved on both hosts is never lost");
    const stamp = this.#stampOf(cib);
    const [parent] = cib.lineage;
    if (parent !== undefined) this.#parents.set(stamp.digest, parent.digest);
    this.#onDisk[host.side] = cib;
    this.#torn[host.side] = null;
    if (this.#ackedOnBoth !== null && !this.#descends(stamp.digest, this.#ackedOnBoth.digest)) {
      const version = renderCibVersion(cib.version);
      const acked = renderCibVersion(this.#ackedOnBoth.version);
      this.#fail(`CIB ${version} written on ${host.name} lost ${acked}, saved on both nodes`);
    }
  }

  /** One of the two copies is lost: until the next change nothing is surely on both. */
  noteTorn(host: Host, found: Cib): void {
    this.#torn[host.side] = this.#onDisk[host.side];
    this.#onDisk[host.side] = found;
    this.#ackedOnBoth = null;
  }

  /** A client was told that its change is saved on these nodes. */
  noteAcknowledged(cibVersion: string, savedOn: readonly string[]): void {
    this.judge("an acknowledged change is on disk");
    for (const host of this.#sim.hosts.filter(({ name }) => savedOn.includes(name))) {
      const cib = this.#torn[host.side] ?? this.#onDisk[host.side];
      if (cib === null || !this.#hasVersion(cib, cibVersion)) {
        const found = cib === null ? "nothing" : renderCibVersion(cib.version);
        this.#fail(`CIB ${cibVersion} acknowledged as saved on ${host.name}: found ${found}`);
      }
    }
    const cib = this.#onDisk[0];
    const isOnBoth = savedOn.length === 2 && this.#torn.every((one) => one === null);
    if (isOnBoth && cib !== null && renderCibVersion(cib.version) === cibVersion) {
      this.#ackedOnBoth = this.#stampOf(cib);
    }
  }

  get #now(): number {
    return this.#sim.timeline.nowMs;
  }

  #isAllWell(): boolean {
    return this.#sim.network.wellSinceMs !== null && this.areHostsWell();
  }

  /** Counts a case of a rule. */
  judge(rule: string): void {
    this.count += 1;
    this.#sim.tally.judge(rule);
  }

  #checkAgent(host: Host, state: AgentState, watched: Watched): void {
    this.judge("nothing grows with time");
    if (watched.cib !== state.cib) this.#checkCibChange(host, state, watched);
    this.#checkSameRing();
    this.#checkBounds(host, state);
  }

  /**
   * Rule 4: the version never goes back but by adopting another copy. Its own is kept then, beside
   * it or, where all that had been changed in it is known, as an older generation.
   */
  #checkCibChange(host: Host, state: AgentState, watched: Watched): void {
    const before = watched.cib;
    watched.cib = state.cib;
    if (before === null) return;
    this.judge("a replaced configuration is kept");
    const [old, next] = [this.#stampOf(before), this.#stampOf(state.cib)];
    const [parent] = state.cib.lineage;
    if (parent !== undefined) this.#parents.set(next.digest, parent.digest);
    if (this.#descends(next.digest, old.digest)) return;
    const { formerCib } = host.disk.content;
    const setAside = [...host.disk.content.setAside, ...host.disk.owed];
    const isKnown = watched.unshared > 0 && watched.unshared < UNSHARED_MAX;
    const copies = isKnown && formerCib !== null ? [...setAside, formerCib] : setAside;
    const isKept = copies.some((cib) => this.#stampOf(cib).digest === old.digest);
    const isEmpty =
      compareCibVersion(old.version, { adminEpoch: 0, epoch: 0, numUpdates: 0 }) === 0;
    const [from, to] = [renderCibVersion(old.version), renderCibVersion(next.version)];
    if (isKept || isEmpty || host.disk.mood === "failing") return;
    this.#fail(`CIB of ${host.name} changed from ${from} to ${to} and the old one is nowhere`);
  }

  /** Rules 3 and 4 for two nodes of one ring. */
  #checkSameRing(): void {
    const [a, b] = this.#sim.hosts.map((each) => each.agent?.state() ?? null);
    if (a === undefined || b === undefined || a === null || b === null) return;
    if (a.ring === null || b.ring === null || !isSameRing(a.ring.ring, b.ring.ring)) return;
    // A node whose disk failed to keep the number may form a ring of itself under one that was
    // used.
    if (a.ring.hasPeer !== b.ring.hasPeer) return;
    this.judge("a ring has one DC and one configuration");
    const ring = renderRing(a.ring.ring);
    // Two disks that failed at once may let both nodes use a number again in other lives.
    const life = `${ring} ${a.heartbeat.incarnation} ${b.heartbeat.incarnation}`;
    for (const { dc } of [a, b]) {
      if (dc === null) continue;
      const known = this.#dcOfRing.get(life) ?? dc;
      this.#dcOfRing.set(life, known);
      if (known !== dc) this.#fail(`ring ${ring} has two DCs: ${known} and ${dc}`);
    }
    if (a.cib === b.cib || !isMet(a) || !isMet(b)) return;
    if (compareCibVersion(a.cib.version, b.cib.version) !== 0) return;
    if (this.#stampOf(a.cib).digest === this.#stampOf(b.cib).digest) return;
    this.#fail(`ring ${ring}: CIB ${renderCibVersion(a.cib.version)} has two contents`);
  }

  /** Rule 7: nothing grows with time. */
  #checkBounds(host: Host, state: AgentState): void {
    const records = state.localHistory.resources.map((entry) => entry.records.length);
    const rows: readonly (readonly [string, number, number])[] = [
      ["orders", state.orders.size, ORDERS_MAX],
      ["records of a resource", Math.max(0, ...records), RECORDS_OF_RESOURCE_MAX],
      ["resources in the history", records.length, RESOURCES_MAX],
      ["failcounts", state.localHistory.failcounts.length, RESOURCES_MAX * 4],
      ["ancestors of the CIB", state.cib.lineage.length, LINEAGE_MAX],
      ["queue of operations", host.agent?.longestQueue() ?? 0, QUEUE_MAX],
      ["requests", host.agent?.openRequests ?? 0, REQUESTS_OPEN_MAX],
      ["past incarnations", host.heartbeat?.membership.pastIncarnations.length ?? 0, 16],
      ["rounds of tokens", host.heartbeat?.membership.sent.length ?? 0, 400],
    ];
    for (const [what, found, most] of rows) {
      if (found > most) this.#fail(`${host.name}: ${found} ${what}, at most ${most}`);
    }
  }

  /** True for a resource that waits for a person: nobody manages it, or its stop has failed. */
  isLeftAlone(resource: ResourceId): boolean {
    return this.#sim.hosts.some((host) => {
      const isKept = host.disk.content.cib?.properties["maintenance-mode"] === "true";
      return isKept || this.hasStopFailed(host, resource);
    });
  }

  hasStopFailed({ name }: Host, resource: ResourceId): boolean {
    return this.#failedStops.has(`${name} ${resource}`);
  }

  /** True while a stop of the resource has failed on either host, or is under way. */
  isStopStuck(resource: ResourceId): boolean {
    return this.#sim.hosts.some(({ name }) => {
      const key = `${name} ${resource}`;
      return this.#failedStops.has(key) || this.#stopsUnderWay.has(key);
    });
  }

  /** True while nothing is wrong with either host. */
  areHostsWell(): boolean {
    return this.#sim.hosts.every((host) => {
      if (!host.isUp || host.isPaused || host.freezes > 0 || host.troubles.size > 0) return false;
      const { agent, heartbeat, disk } = host;
      if (agent === null || heartbeat === null || disk.mood !== "well") return false;
      // What could not be stopped waits for its host to be off.
      if (this.isFencing(host)) return false;
      return agent.life.isRunning && heartbeat.life.isRunning;
    });
  }

  /** True while a host stops or demotes anything. */
  isStopping({ name }: Host): boolean {
    return [...this.#stopsUnderWay, ...this.#demotions].some((key) => key.startsWith(`${name} `));
  }

  isDemoting({ name }: Host, resource: ResourceId): boolean {
    return this.#demotions.has(`${name} ${resource}`);
  }

  /** True while the device works for this host, or has yet to end what could not be stopped. */
  isFencing(host: Host): boolean {
    const { fenceDevice } = this.#sim;
    const last = this.#now <= fenceDevice.askedUntilMs ? fenceDevice.lastCommandOf(host) : null;
    return last === "under way" || (last === "failed" && this.#failedStops.size > 0);
  }

  /** True for a resource that has failed, and whose recovery waits behind a failed stop. */
  isBlocked(resource: ResourceId): boolean {
    const hasFailed = this.#sim.hosts.some(({ name }) => this.#failures.has(`${name} ${resource}`));
    return hasFailed && [...this.#failures.values()].includes("stop");
  }

  /** The resources whose last operation on this host is a stop that has failed. */
  listBlockedByStop({ name }: Host): readonly ResourceId[] {
    const own = [...this.#failures].filter(
      ([key, last]) => last === "stop" && key.startsWith(`${name} `),
    );
    return own.map(([key]) => key.slice(name.length + 1));
  }

  /** True when the host's last token has named a ring of two. */
  isPaired({ side, heartbeat }: Host): boolean {
    return heartbeat !== null && this.#members[side] === 2;
  }

  /**
   * The hosts have had the time to meet, or their agents say sooner that they have. That ends
   * excuses, so the agents' word can only make the rules stricter.
   */
  areMet(): boolean {
    if (this.#now - this.#troubledAtMs > MEETING_MAX_MS && this.#isAllWell()) return true;
    return this.#sim.meetings.isOver;
  }

  /** True when quorum lets the host start resources. */
  mayStart(host: Host): boolean {
    const { meetings, config } = this.#sim;
    const { quorum } = config;
    if (!quorum.isTwoNode) {
      const isIgnored = host.disk.content.cib?.properties["no-quorum-policy"] === "ignore";
      return isIgnored || (meetings.wasPeerSeen(host) && meetings.isInRingOfTwo(host));
    }
    if (meetings.wasPeerSeen(host) || meetings.wasUnblocked(host)) return true;
    if (quorum.waitsForAll || quorum.aloneAfterMs === null) return false;
    const waitedMs = this.#now - (host.agent?.startedAtMs ?? this.#now);
    return waitedMs >= quorum.aloneAfterMs * (1 - CLOCK_FAST_MAX);
  }

  #stampOf(cib: Cib): CibStamp {
    const known = this.#stamps.get(cib);
    if (known !== undefined) return known;
    const stamp = stampOf(cib);
    this.#stamps.set(cib, stamp);
    return stamp;
  }

  #descends(digest: string, ancestor: string): boolean {
    for (
      let next: string | undefined = digest;
      next !== undefined;
      next = this.#parents.get(next)
    ) {
      if (next === ancestor) return true;
    }
    return false;
  }

  #hasVersion(cib: Cib, version: string): boolean {
    const stamps = [cib.version, ...cib.lineage.map((stamp) => stamp.version)];
    return stamps.some((each) => renderCibVersion(each) === version);
  }

  #fail(rule: string): never {
    throw new Violation(rule, this.#now);
  }
}

function isMet(state: AgentState): boolean {
  const { peerHello, sentHello, awaitsCib, awaitsDrop } = state.meeting;
  return peerHello !== null && sentHello !== null && !awaitsCib && !awaitsDrop && !state.isDropping;
}

/** The sides in order. */
export const SIDES: readonly [Side, Side] = [0, 1];
