import { isIPv6 } from "node:net";
import { runCommand } from "../../../resource-agents/child-process.ts";
import { readArpTable } from "../../../resource-agents/network/neighbours.ts";
import type { LeaseBatch } from "./lease-batch.ts";

/**
 * Interval at which IPv6 neighbours are renewed blindly: reading the kernel's table would need a
 * child.
 */
const BLIND_EVERY_MS = 500;
const HARDWARE_ADDRESS = /^[0-9a-f]{2}(:[0-9a-f]{2}){5,19}$/i;

interface Neighbour {
  readonly mac: string;
  readonly nic: string;
}

/**
 * Keeps the neighbour entry of a silent peer. The kernel forgets the hardware address of a host
 * that does not answer, and sends it nothing more: then a link that works one way would fall
 * silent, and the peer could no longer hear that this node is there (docs/decisions/0021).
 */
export class PeerNeighbours {
  readonly #batch: Pick<LeaseBatch, "run">;
  readonly #known = new Map<string, Neighbour | null>();
  #blindAt = Number.NEGATIVE_INFINITY;

  /** `addresses`: the peer's, of all links. */
  constructor(batch: Pick<LeaseBatch, "run">, addresses: readonly string[]) {
    this.#batch = batch;
    for (const address of addresses) this.#known.set(address, null);
  }

  /** Call it while the peer is heard: remembers its hardware address, unless it is routed. */
  learn(): void {
    for (const ip of this.#known.keys()) {
      if (isIPv6(ip))
        this.#learnIpv6(ip).catch(() => {}); // The next ring brings another try.
      else this.#readArp(ip);
    }
  }

  /** To be called with each round of tokens to a peer that does not answer. */
  keep(): void {
    const now = performance.now();
    const isBlindDue = now - this.#blindAt >= BLIND_EVERY_MS;
    if (isBlindDue) this.#blindAt = now;
    for (const [ip, neighbour] of this.#known) {
      const isKnown = isIPv6(ip) ? !isBlindDue : this.#readArp(ip);
      if (isKnown || neighbour === null) continue;
      const { mac, nic } = neighbour;
      // A stale entry is used at once, and is replaced as soon as the peer announces itself.
      void this.#batch.run([`neigh replace ${ip} lladdr ${mac} dev ${nic} nud stale`]);
    }
  }

  /** True when the kernel has a complete entry, which is then remembered. */
  #readArp(ip: string): boolean {
    const entry = readArpTable().find((each) => each.ip === ip && each.isComplete);
    if (entry !== undefined) this.#note(ip, entry);
    return entry !== undefined;
  }

  async #learnIpv6(ip: string): Promise<void> {
    const result = await runCommand("ip", ["-json", "neigh", "show", "to", ip], {
      timeoutMs: 2000,
    });
    if (result.kind !== "exited") return;
    const shown: unknown = JSON.parse(result.stdout || "[]");
    if (!Array.isArray(shown)) return;
    for (const { dev: nic, lladdr: mac } of shown) this.#note(ip, { nic, mac });
  }

  #note(ip: string, { nic, mac }: { readonly nic: unknown; readonly mac: unknown }): void {
    if (typeof nic !== "string" || typeof mac !== "string" || !HARDWARE_ADDRESS.test(mac)) return;
    this.#known.set(ip, { nic, mac });
  }
}
