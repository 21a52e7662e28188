// Availability while faults last: if a reachable host can serve an address, clients are served
// within a bound, unless a cause in outage-causes.ts applies. The bound counts from the last fault,
// repair or command. Both are promises of the manual ("No owner" in docs/reference/failures.md and
// docs/reference/split-brain-and-outages.md), and change with it.

import { listPrimitives, type ResourceId } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { ActiveResource, Host } from "../world/host.ts";
import { otherSide, type Side } from "../world/network.ts";
import { BrokenStandby } from "./broken-standby.ts";
import { HostRecord } from "./host-record.ts";
import { outageMaxMs } from "./limits.ts";
import { findOutageCause, isReachable, isServing, type Site } from "./outage-causes.ts";
import { Violation } from "./violation.ts";

const RULE = "clients are served while faults last";
/** Sampling after every event would slow a run down, and the bound is many seconds. */
const SAMPLE_MS = 100;

interface Outage {
  /** When the bound began to count. */
  sinceMs: number;
  situation: string;
  /** Why each host may fail to serve; null: one of them has to. */
  causes: readonly string[] | null;
}

/** Times the outages of a run; `afterEvent` throws a `Violation`. */
export class Availability {
  readonly records: readonly [HostRecord, HostRecord];
  readonly #sim: Simulation;
  readonly #standbys: readonly [BrokenStandby, BrokenStandby];
  readonly #sites = new Map<ResourceId, Site>();
  readonly #outages = new Map<ResourceId, Outage>();
  /** Outages add up while an agent is away, or a loop of offers and restores would pass. */
  readonly #earlier = new Map<ResourceId, { situation: string; downMs: number }>();
  #sampledAtMs = 0;
  #disturbances = 0;

  constructor(sim: Simulation) {
    this.#sim = sim;
    this.#standbys = [new BrokenStandby(sim), new BrokenStandby(sim)];
    this.records = [new HostRecord(sim, 0), new HostRecord(sim, 1)];
  }

  /** True while clients are not served, and no listed cause explains it. */
  get isOverdue(): boolean {
    return [...this.#outages.values()].some(({ causes }) => causes === null);
  }

  get isServed(): boolean {
    return this.#outages.size === 0;
  }

  /** The causes of the present outages. */
  get causes(): readonly string[] {
    return [...this.#outages.values()].flatMap(({ causes }) => causes ?? []);
  }

  /** The address with its server; null: it has never been active. */
  siteOf(address: ResourceId): Site | null {
    return this.#sites.get(address) ?? null;
  }

  noteActive(host: Host, { resource, ip }: ActiveResource): void {
    if (ip === null) return;
    if (resource === "ip") this.#standbys[host.side].noteAddress(host);
    const { cib } = host.disk.content;
    const ids = cib === null ? [] : listPrimitives(cib).map(({ id }) => id);
    const servers = [resource.replace("ip", "web"), "web", "copy"];
    const server = servers.find((id) => ids.includes(id)) ?? null;
    const lostAtMs = this.#sites.get(resource)?.lostAtMs ?? [0, 0];
    this.#sites.set(resource, { address: resource, server, lostAtMs });
  }

  noteInactive({ side }: Host, resource: ResourceId): void {
    const site = this.#sites.get(resource);
    if (site !== undefined) site.lostAtMs[side] = this.#sim.timeline.nowMs;
  }

  /** A resource has died, or was removed. */
  noteKilled(side: Side): void {
    this.records[side].resourceFaultAtMs = this.#sim.timeline.nowMs;
    this.#disturb();
  }

  noteCommand(side: Side, kind: string): void {
    if (kind === "stopNode") this.records[side].stopOrderedAtMs = this.#sim.timeline.nowMs;
    this.#disturb();
  }

  afterEvent(): void {
    const { timeline, hosts } = this.#sim;
    if (timeline.nowMs - this.#sampledAtMs < SAMPLE_MS) return;
    this.#sampledAtMs = timeline.nowMs;
    if (hosts.every(({ agent }) => agent?.life.isRunning)) this.#earlier.clear();
    for (const record of this.records) record.sample();
    for (const host of hosts) this.#standbys[host.side].sample(host);
    for (const site of this.#sites.values()) {
      const serves = (host: Host) => isReachable(this.#sim, host) && isServing(host, site);
      if (!hosts.some(serves)) this.#time(site);
      else this.#end(site);
    }
  }

  #disturb(): void {
    this.#disturbances += 1;
    for (const standby of this.#standbys) standby.reset();
  }

  #end({ address }: Site): void {
    const { tally, hosts, timeline } = this.#sim;
    const outage = this.#outages.get(address);
    if (outage === undefined) return;
    const { situation, sinceMs, causes } = outage;
    if (hosts.some(({ agent }) => agent?.life.isRunning !== true)) {
      this.#earlier.set(address, { situation, downMs: timeline.nowMs - sinceMs });
    }
    const [cause] = causes ?? [];
    if (cause === undefined) tally.judge(RULE);
    else tally.skip(RULE, cause);
    this.#outages.delete(address);
  }

  #time(site: Site): void {
    const sim = this.#sim;
    const { nowMs } = sim.timeline;
    const found = sim.hosts.map((host) => {
      const [own, theirs] = [this.records[host.side], this.records[otherSide(host.side)]];
      return findOutageCause({ sim, site, host, peer: theirs.host, own, theirs, nowMs });
    });
    const able = sim.hosts[found.indexOf(null)];
    const situation = `${this.#describeSituation()} ${able?.name}`;
    const before = this.#outages.get(site.address);
    const earlier = this.#earlier.get(site.address);
    const downMs = earlier?.situation === situation ? earlier.downMs : 0;
    const sinceMs = before?.situation === situation ? before.sinceMs : nowMs - downMs;
    const causes = able === undefined ? found.filter((cause) => cause !== null) : null;
    this.#outages.set(site.address, { sinceMs, situation, causes });
    const limitMs = outageMaxMs(sim);
    if (able === undefined || nowMs - sinceMs <= limitMs) return;
    const problem = `${site.address} is not served for ${limitMs} ms, and ${able.name} could serve`;
    throw new Violation(problem, nowMs);
  }

  /** A text that changes with each fault, repair and command. */
  #describeSituation(): string {
    const { hosts, network, witness, fenceDevice } = this.#sim;
    const ofHosts = hosts.map((host) => [
      [host.isUp, host.isPaused, host.freezes, host.resumedAtMs, host.troubles.size],
      [host.agent?.startedAtMs, host.agent?.hungAtMs, host.cibWrittenAtMs],
    ]);
    const ofOthers = [network.cuts, witness?.troubles, fenceDevice.mood, this.#disturbances];
    return JSON.stringify([ofHosts, ofOthers]);
  }
}
