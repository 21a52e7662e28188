// What agent/shell/drains does to a host. It outlives an agent, and not a boot.

import type {
  DrainFacts,
  DrainOrder,
  MessagePacket,
  ResourceId,
} from "../../../agent/core/model/index.ts";
import type { Life } from "./life.ts";

const LOOK_MS = 1000;
const ORDER_MS = 20;

export interface SimulatedDrain {
  readonly beganAtMs: number;
  readonly limitMs: number;
  readonly leastMs: number;
  readonly closesPools: boolean;
}

interface Keeper {
  readonly life: Life;
  readonly post: (facts: DrainFacts) => void;
  isLooking: boolean;
}

export class SimulatedDrains {
  /** Open connections of clients to this host. They last until a scenario ends them. */
  connections = 1;
  /** True: the peer passes for release 0.3.0, whose hello has no report of drains. */
  hasOlderPeer = false;
  readonly draining = new Map<ResourceId, SimulatedDrain>();
  /** Each with the reason why it does not work; "": it does. */
  readonly forwarding = new Map<ResourceId, string>();
  readonly #clockMs: () => number;
  #keeper: Keeper | null = null;
  #isEndUntold = false;

  constructor(clockMs: () => number) {
    this.#clockMs = clockMs;
  }

  /** The port of a new agent, which goes on with what it finds. */
  open(life: Life, post: Keeper["post"]): { carryOut(order: DrainOrder): void } {
    this.#keeper = { life, post, isLooking: false };
    if (this.draining.size + this.forwarding.size > 0) life.after(0, () => this.#tell());
    return {
      carryOut: (order) => {
        if (order.what !== "end" && order.what !== "stopForwarding") return;
        const all = order.what === "end" ? this.draining : this.forwarding;
        for (const resource of order.resources) all.delete(resource);
        this.#isEndUntold = true;
        life.after(ORDER_MS, () => this.#tell());
      },
    };
  }

  begin(resource: ResourceId, terms: Omit<SimulatedDrain, "beganAtMs">): void {
    if (this.connections === 0) return;
    // The real orders take turns, so the end of the last drain is reported first.
    if (this.#isEndUntold) this.#tell();
    this.draining.set(resource, { ...terms, beganAtMs: this.#clockMs() });
    this.#tell();
  }

  noteForwarding(resource: ResourceId): void {
    this.forwarding.set(resource, "");
    this.#tell();
  }

  /** A packet as it arrives from the peer. */
  asReceived(packet: MessagePacket): MessagePacket {
    if (!this.hasOlderPeer) return packet;
    const text = Buffer.from(packet.bytes).toString("latin1").replace("drainReport", "otherMember");
    return { ...packet, bytes: Buffer.from(text, "latin1") };
  }

  /** `nft flush ruleset`. */
  flushRules(): void {
    for (const resource of this.forwarding.keys()) this.forwarding.set(resource, "flushed");
  }

  #tell(): void {
    this.#isEndUntold = false;
    const [keeper, { connections }] = [this.#keeper, this];
    const draining = [...this.draining].map(([resource, { beganAtMs, ...terms }]) => {
      const ageMs = Math.round(this.#clockMs() - beganAtMs);
      return { resource, ...terms, ageMs, connections, problem: "" };
    });
    const forwarding = [...this.forwarding].map(([resource, problem]) => ({ resource, problem }));
    keeper?.post({ draining, forwarding, ports: [] });
    if (keeper === null || keeper.isLooking || draining.length + forwarding.length === 0) return;
    keeper.isLooking = true;
    keeper.life.after(LOOK_MS, () => {
      keeper.isLooking = false;
      this.#tell();
    });
  }
}
