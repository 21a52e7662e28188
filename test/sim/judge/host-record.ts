// The past of one host, as far as the causes of an outage depend on it. All of it is taken from the
// simulated world, and nothing from the state of an agent.

import { isSuccess } from "../../../agent/core/execution/index.ts";
import {
  type Cib,
  listAddresses,
  type OperationOutcome,
  type OperationRequest,
  type ResourceId,
} from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { otherSide, type Side } from "../world/network.ts";

const NEVER = Number.NEGATIVE_INFINITY;
/** A host that has met its peer gives `sole` back within this time, and two token timeouts. */
const SOLE_ENDS_MS = 3000;

/** Each `…AtMs` is the last time at which something was true. */
export class HostRecord {
  agentWorkedAtMs = NEVER;
  agentAwayAtMs = NEVER;
  /** `lb-heartbeat` was dead or stalled, or its `ip` hung. */
  guardAwayAtMs = NEVER;
  networkFaultAtMs = NEVER;
  /** The witness did not answer it reliably. */
  witnessFaultAtMs = NEVER;
  /** The peer could have heard it: by tokens, by ARP or at the witness. */
  showedLifeAtMs = NEVER;
  fenceFaultAtMs = NEVER;
  providerFaultAtMs = NEVER;
  startFailedAtMs = NEVER;
  /** A resource died, or one of its operations was made to fail. */
  resourceFaultAtMs = NEVER;
  stopOrderedAtMs = NEVER;
  /** The resources whose stop has failed here, until they start here again. */
  readonly stopFailedAtMs = new Map<ResourceId, number>();
  /**
   * What the peer had in maintenance mode when the agents were last in contact, and the addresses
   * that an agent has missed since, when it started in that mode.
   */
  leftOnPeer: readonly ResourceId[] = [];
  readonly #sim: Simulation;
  readonly #side: Side;
  #unwritten: { cib: Cib | null; over: Cib | null; agent: Host["agent"] } | null = null;
  #receiver: Host["agent"] = null;
  #sampledAgent: Host["agent"] = null;
  /** The agents were not in contact. */
  #aloneAtMs = NEVER;
  /** It had had its agent, its peer and the witness for long enough to give `sole` back. */
  #settledAtMs = NEVER;

  constructor(sim: Simulation, side: Side) {
    this.#sim = sim;
    this.#side = side;
  }

  get host(): Host {
    return this.#sim.hosts[this.#side];
  }

  /** The configuration in force: an agent also adopts one that its own disk could not take. */
  get cib(): Cib | null {
    const { agent, disk } = this.host;
    const shared = this.#unwritten;
    return shared?.agent === agent && shared.over === disk.content.cib
      ? shared.cib
      : disk.content.cib;
  }

  /** True while this host takes an address in a handover, which may wait for the network. */
  get isReceiving(): boolean {
    return this.#receiver !== null && this.#receiver === this.host.agent;
  }

  /** True if it has reached the witness since it last had no reason to be `sole`. */
  get mayBeSole(): boolean {
    return (this.#sim.witness?.answeredAtMs[this.#side] ?? NEVER) > this.#settledAtMs;
  }

  noteRun({ operation }: OperationRequest): void {
    if (operation === "migrate_from") this.#receiver = this.host.agent;
  }

  sample(): void {
    const { network, witness, fenceDevice, timeline } = this.#sim;
    const [{ host }, { nowMs }] = [this, timeline];
    if (host.agent?.life.isRunning) this.agentWorkedAtMs = nowMs;
    else this.agentAwayAtMs = nowMs;
    if (!host.heartbeat?.life.isRunning || host.troubles.has("ip of heartbeat")) {
      this.guardAwayAtMs = nowMs;
    }
    if (network.wellSinceMs === null) this.networkFaultAtMs = nowMs;
    if (witness?.isWellFor(host.side) === false) this.witnessFaultAtMs = nowMs;
    const isHeard = host.heartbeat !== null && network.carriesTokens(host.side);
    const isAsked = network.isServiceOpen && host.active.has("ip");
    const isWriting = witness !== null && nowMs - witness.answeredAtMs[host.side] < 1000;
    if (!host.isPaused && (isHeard || isAsked || isWriting)) this.showedLifeAtMs = nowMs;
    if (fenceDevice.mood !== "works") this.fenceFaultAtMs = nowMs;
    if (network.provider.mood !== "works") this.providerFaultAtMs = nowMs;
    if (host.troubles.size > 0) this.resourceFaultAtMs = nowMs;
    this.#sampleUnwritten();
    this.#sampleLeftOnPeer();
    this.#sampleSettled();
  }

  #sampleSettled(): void {
    const { meetings, timeline, tokenTimeoutMs } = this.#sim;
    if (!meetings.isOver) this.#aloneAtMs = timeline.nowMs;
    const troubledAtMs = Math.max(this.#aloneAtMs, this.agentAwayAtMs, this.witnessFaultAtMs);
    if (timeline.nowMs - troubledAtMs > SOLE_ENDS_MS + 2 * tokenTimeoutMs) {
      this.#settledAtMs = timeline.nowMs;
    }
  }

  #sampleLeftOnPeer(): void {
    const { hosts, meetings } = this.#sim;
    const { agent, active } = this.host;
    const isUnmanaged = this.cib?.properties["maintenance-mode"] === "true";
    if (meetings.isOver) {
      this.leftOnPeer = isUnmanaged ? [...hosts[otherSide(this.#side)].active.keys()] : [];
    } else if (isUnmanaged && agent !== null && agent !== this.#sampledAgent) {
      const addresses = (this.cib ? listAddresses(this.cib) : new Map()).keys();
      const missing = [...addresses].filter((id) => !active.has(id));
      this.leftOnPeer = [...new Set([...this.leftOnPeer, ...missing])];
    }
    this.#sampledAgent = agent;
  }

  #sampleUnwritten(): void {
    const { hosts, meetings } = this.#sim;
    const { agent, disk } = this.host;
    const [over, cib] = [disk.content.cib, hosts[otherSide(this.#side)].disk.content.cib];
    const isBehind = (cib?.version.epoch ?? 0) > (over?.version.epoch ?? 0);
    if (isBehind && meetings.isOver) this.#unwritten = { cib, over, agent };
  }

  noteEnd({ resource, operation }: OperationRequest, outcome: OperationOutcome): void {
    const { nowMs } = this.#sim.timeline;
    if (operation === "migrate_from") this.#receiver = null;
    if (operation === "start") this.stopFailedAtMs.delete(resource);
    if (isSuccess(outcome)) return;
    if (operation === "start") this.startFailedAtMs = nowMs;
    if (operation === "stop") this.stopFailedAtMs.set(resource, nowMs);
  }
}
