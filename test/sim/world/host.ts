// One host: what is true of it, whatever the nodes believe, and the processes that run on it.

import {
  type Cib,
  type ClusterNode,
  type NodeName,
  type OperationRequest,
  type OwnershipRecord,
  RELEASE,
  type ResourceId,
} from "../../../agent/core/model/index.ts";
import type { Dice } from "../dice.ts";
import { HandoverTraces } from "./address-agent.ts";
import type { AgentProcess } from "./agent-process.ts";
import { SimulatedDisk } from "./disk.ts";
import { SimulatedDrains } from "./drains.ts";
import type { HeartbeatProcess } from "./heartbeat-process.ts";
import { HostWatchdog } from "./host-watchdog.ts";
import { SimulatedKernel } from "./kernel.ts";
import { Life } from "./life.ts";
import type { Side } from "./network.ts";
import type { ProbedSite, ServiceFault } from "./service-probes.ts";
import type { Timeline } from "./timeline.ts";

/** Each boot starts the monotonic clock anew: instants of two hosts can never be mixed up. */
const CLOCK_AT_BOOT_MAX_MS = 1_000_000;

/** Wall-clock time at the beginning of a run. */
const WALL_AT_START_MS = 1_700_000_000_000;

/** A resource that runs here in truth. */
export interface ActiveResource {
  readonly resource: ResourceId;
  /** The address that it is; null for a server. */
  readonly ip: string | null;
  readonly sinceMs: number;
}

/** The promoted role of a resource, which counts as something of its own that runs once. */
export function promotedOf(resource: ResourceId): ResourceId {
  return `${resource} promoted`;
}

/** The resource that something active belongs to. */
export function resourceOf(active: ResourceId): ResourceId {
  return active.replace(/ promoted$/, "");
}

/**
 * True for what may run on both nodes: by the names that layouts give it. A fence device is only
 * watched where it runs.
 */
export function isCloned(resource: ResourceId): boolean {
  return /^(copy|db|power|strip)$/.test(resource);
}

/** What an operation of a resource does instead of its work. */
export type Trouble = "fails" | "hangs";

/** What the host tells the checks. */
export interface HostEvents {
  readonly onActive: (host: Host, active: ActiveResource) => void;
  readonly onInactive: (host: Host, resource: ResourceId) => void;
  readonly onCib: (host: Host, cib: Cib) => void;
  readonly onReset: (host: Host) => void;
}

/** What differs between hosts of one kind and another. */
export interface HostHabits {
  /** By how many millionths the clock of each host is too fast. */
  readonly driftsPpm: readonly [number, number];
  /** The kernels remove addresses up to 1.25 s after their lifetimes. */
  readonly endsLifetimesLate: boolean;
  /** Their few addresses have the leases of many. Absent: they do not. */
  readonly hasLongLeases?: boolean;
}

/** Clocks that agree, and kernels that are in time. */
export const STEADY_HOSTS: HostHabits = { driftsPpm: [0, 0], endsLifetimesLate: false };

/** What a host is made of. */
export interface HostPorts {
  readonly habits: HostHabits;
  readonly side: Side;
  readonly node: ClusterNode;
  readonly timeline: Timeline;
  readonly dice: Dice;
  readonly events: HostEvents;
}

/** One host. Fields are the truth; methods change it and tell the checks. */
export class Host {
  /** The release that its next agent reports. */
  release: string = RELEASE;
  readonly side: Side;
  readonly id: number;
  readonly name: NodeName;
  readonly disk: SimulatedDisk;
  readonly addresses: SimulatedKernel;
  readonly hasLongLeases: boolean;
  readonly watchdog: HostWatchdog;
  /** Life of the kernel: ends with a crash, and every boot has another one. */
  kernel: Life;
  /** Life of the small programs that the cluster runs, such as `ip`. */
  programs: Life;
  handovers = new HandoverTraces(() => this.clockMs());
  drains = new SimulatedDrains(() => this.clockMs());
  isUp = true;
  isPaused = false;
  /** By how much the wall clock is wrong. */
  wallAheadMs = 0;
  /** How many causes keep the processes of the cluster still, while the kernel goes on. */
  freezes = 0;
  /** When the host last began to run again after a pause. */
  resumedAtMs = Number.NEGATIVE_INFINITY;
  /** The same for a pause in which its clock stood still too. */
  clockResumedAtMs = Number.NEGATIVE_INFINITY;
  heartbeatEndedAtMs = Number.NEGATIVE_INFINITY;
  agentEndedAtMs = Number.NEGATIVE_INFINITY;
  addressLostAtMs = Number.NEGATIVE_INFINITY;
  cibWrittenAtMs = Number.NEGATIVE_INFINITY;
  /** By resource and operation: one that has begun to hang goes on until its timeout. */
  readonly hangsUntilMs = new Map<string, number>();
  agentStartedAtMs = 0;
  agent: AgentProcess | null = null;
  heartbeat: HeartbeatProcess | null = null;
  /** The ownership record in the run folder: it outlives processes, and not a boot. */
  readRecord: (() => OwnershipRecord) | null = null;
  bootedAtMs = 0;
  /** When an agent last wrote the mark of `quorum unblock` into the run folder; null: none. */
  unblockedAtMs: number | null = null;
  /** The list of unmanaged resources that the last agent has left in the run folder. */
  unmanagedOnBoth: readonly ResourceId[] | null = null;
  readonly active = new Map<ResourceId, ActiveResource>();
  /** Addresses that are here for the moment that a renewal of what was gone takes. */
  readonly putBack = new Set<ResourceId>();
  /** By resource and operation, such as `web stop`. */
  readonly troubles = new Map<string, Trouble>();
  /** Servers that end as soon as their disk returns. */
  readonly #killed = new Set<ResourceId>();
  /** What keeps it from serving although it is alive. */
  readonly serviceFaults = new Set<ServiceFault>();
  /** The site of a generated day; null: it has the plain one of service-probes.ts. */
  site: ProbedSite | null = null;
  readonly #ports: HostPorts;
  /** What the clock shows per millisecond. */
  readonly #rate: number;
  #clockOffsetMs = 0;
  /** When the clock was stopped with the host; null: it goes on. */
  #clockStoodAtMs: number | null = null;

  constructor(ports: HostPorts) {
    this.#ports = ports;
    this.side = ports.side;
    this.id = ports.node.id;
    this.name = ports.node.name;
    this.disk = new SimulatedDisk(ports.dice.split("disk"), (cib) => {
      this.cibWrittenAtMs = ports.timeline.nowMs;
      ports.events.onCib(this, cib);
    });
    const { habits, dice } = ports;
    this.hasLongLeases = habits.hasLongLeases === true;
    this.#rate = 1 + habits.driftsPpm[ports.side] / 1_000_000;
    this.addresses = new SimulatedKernel(this, dice.split("kernel"), habits.endsLifetimesLate);
    this.kernel = this.#boot();
    this.programs = new Life(ports.timeline, dice);
    this.watchdog = new HostWatchdog(this, ports.timeline, () => ports.events.onReset(this));
  }

  /** The monotonic clock of this boot. */
  clockMs(): number {
    return Math.floor(this.#ports.timeline.nowMs * this.#rate) + this.#clockOffsetMs;
  }

  /** The wall clock, which somebody may have set. */
  wallMs(): number {
    return WALL_AT_START_MS + this.#ports.timeline.nowMs + this.wallAheadMs;
  }

  /** How long it takes in truth until the clock shows this instant; at least a millisecond. */
  waitMs(at: number): number {
    return Math.max(1, Math.ceil((at - this.clockMs()) / this.#rate));
  }

  /** A server that waits for its disk has got SIGKILL. */
  noteKilledInVain(stop: OperationRequest): void {
    this.noteOperationHangs(stop);
    this.#killed.add(stop.resource);
  }

  /** Ends a trouble of a resource, such as `stop` or `disk`. */
  endTrouble(resource: ResourceId, what: string): void {
    this.troubles.delete(`${resource} ${what}`);
    if (what === "disk" && this.#killed.has(resource)) this.deactivate(resource);
  }

  /** The resource runs here from now on. */
  activate(resource: ResourceId, ip: string | null): void {
    if (this.active.has(resource)) return;
    const active = { resource, ip, sinceMs: this.#ports.timeline.nowMs };
    this.active.set(resource, active);
    this.#ports.events.onActive(this, active);
  }

  /** The resource does not run here any more, whatever ended it. The agent gets a hint. */
  deactivate(resource: ResourceId): void {
    if (this.active.get(resource)?.ip) this.addressLostAtMs = this.#ports.timeline.nowMs;
    if (!this.active.delete(resource)) return;
    this.troubles.delete(`${resource} answer`); // Of its processes, which have ended.
    this.#killed.delete(resource);
    this.#ports.events.onInactive(this, resource);
    this.putBack.delete(resource);
    this.agent?.hint(resourceOf(resource));
    // What runs no more is promoted no more.
    this.deactivate(promotedOf(resource));
  }

  /** True when the host answers for the address on the service network. */
  answersFor(ip: string): boolean {
    if (!this.isUp || this.isPaused) return false;
    if (this.#ports.node.addresses.includes(ip)) return true;
    return [...this.active.values()].some(
      (active) => active.ip === ip && !this.handovers.isSilent(active.resource),
    );
  }

  noteOperationHangs({ resource, operation, timeoutMs }: OperationRequest): void {
    this.hangsUntilMs.set(`${resource} ${operation}`, this.#ports.timeline.nowMs + timeoutMs);
  }

  noteHeartbeatEnd(heartbeat: HeartbeatProcess): void {
    if (this.heartbeat !== heartbeat) return;
    this.heartbeat = null;
    this.heartbeatEndedAtMs = this.#ports.timeline.nowMs;
  }

  noteAgentEnd(agent: AgentProcess): void {
    if (this.agent !== agent) return;
    this.agent = null;
    this.agentEndedAtMs = this.#ports.timeline.nowMs;
  }

  /** The power goes: everything but the disk is gone. */
  crash(): void {
    this.isUp = false;
    this.isPaused = false;
    this.#clockStoodAtMs = null;
    this.watchdog.stop();
    this.kernel.end();
    this.programs.end();
    this.agent?.end();
    this.heartbeat?.end();
    this.agent = null;
    this.heartbeat = null;
    this.disk.abandon();
    for (const resource of [...this.active.keys()]) this.deactivate(resource);
    this.addresses.forget();
    this.readRecord = null;
    this.unblockedAtMs = null;
    this.unmanagedOnBoth = null;
    this.handovers = new HandoverTraces(() => this.clockMs());
    this.drains.draining.clear(); // Ends the traffic of their clients.
    this.drains = new SimulatedDrains(() => this.clockMs());
  }

  /** The power is back; nothing runs yet. */
  boot(): void {
    this.isUp = true;
    this.kernel = this.#boot();
    this.programs = new Life(this.#ports.timeline, this.#ports.dice);
  }

  /**
   * All of the host stands still, as a virtual machine does during a snapshot. Some machines stop
   * their monotonic clock as well: then nothing on the host can find out.
   */
  pause(stopsClock = false): void {
    this.isPaused = true;
    if (stopsClock) this.#clockStoodAtMs = this.#ports.timeline.nowMs;
    this.kernel.stop();
    this.programs.stop();
    this.heartbeat?.life.stop();
    this.agent?.life.stop();
  }

  /** It goes on; its clock has gone on meanwhile. */
  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    this.resumedAtMs = this.#ports.timeline.nowMs;
    const stoodMs = this.resumedAtMs - (this.#clockStoodAtMs ?? this.resumedAtMs);
    if (stoodMs > 0) this.clockResumedAtMs = this.resumedAtMs;
    this.#clockStoodAtMs = null;
    this.#clockOffsetMs -= Math.ceil(stoodMs * this.#rate);
    this.kernel.resume(1);
    this.programs.resume(2);
    this.heartbeat?.life.resume(3);
    this.agent?.life.resume(8);
  }

  /** The processes of the cluster stand still, and go on when the function returned is called. */
  freeze(): () => void {
    const lives = [this.programs, this.heartbeat?.life, this.agent?.life];
    for (const life of lives) life?.stop();
    this.freezes += 1;
    return () => {
      this.freezes -= 1;
      this.resumedAtMs = this.#ports.timeline.nowMs;
      for (const life of lives) life?.resume(3);
    };
  }

  #boot(): Life {
    const { dice, timeline } = this.#ports;
    this.bootedAtMs = timeline.nowMs;
    this.#clockOffsetMs = dice.below(CLOCK_AT_BOOT_MAX_MS) - timeline.nowMs;
    return new Life(timeline, dice);
  }
}
