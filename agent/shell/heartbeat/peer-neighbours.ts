/** The kernel's neighbour entries for the peer, without which no token leaves this host. */
import { isIPv6 } from "node:net";
import { runCommand } from "../../../linux/child-process.ts";
import { parseJsonRecords } from "../../../linux/json-records.ts";
import { readArpTable } from "../../../linux/network/neighbours.ts";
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
 * silent, and the peer could no longer hear that this node is there
 * (docs/develop/ownership.md#a-link-that-works-in-one-direction).
 * As a side effect, other programs that connect to the lost peer time out instead of getting "no
 * route to host". A host that has booted during a cut knows no address, and asks again only at the
 * peer's first token, because switches limit the rate of ARP requests.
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

  /**
   * Call it when a silent peer is heard again. If its hardware address was never known, the answer
   * would wait up to a second for the kernel's next request. A failed entry makes it ask at once.
   */
  askAgain(): void {
    for (const [ip, neighbour] of this.#known) {
      if (neighbour === null) this.#endWait(ip).catch(() => {}); // The kernel's own retry remains.
    }
  }

  async #endWait(ip: string): Promise<void> {
    for (const nic of await listUnanswered(ip)) {
      await this.#batch.run([`neigh replace ${ip} dev ${nic} nud failed`]);
    }
  }

  /** True when the kernel has a complete entry, which is then remembered. */
  #readArp(ip: string): boolean {
    const entry = readArpTable().find((each) => each.ip === ip && each.isComplete);
    if (entry !== undefined) this.#note(ip, entry);
    return entry !== undefined;
  }

  async #learnIpv6(ip: string): Promise<void> {
    for (const { dev: nic, lladdr: mac } of await listEntries(ip)) this.#note(ip, { nic, mac });
  }

  #note(ip: string, { nic, mac }: { readonly nic: unknown; readonly mac: unknown }): void {
    if (typeof nic !== "string" || typeof mac !== "string" || !HARDWARE_ADDRESS.test(mac)) return;
    this.#known.set(ip, { nic, mac });
  }
}

/** The entries for an address, as `ip` prints them; none if it fails. */
async function listEntries(ip: string, ...filter: readonly string[]) {
  const words = ["-json", "neigh", "show", "to", ip, ...filter];
  const result = await runCommand("ip", words, { timeoutMs: 2000 });
  return result.kind === "exited" ? (parseJsonRecords(result.stdout) ?? []) : [];
}

/** The interfaces on which the kernel's request for this address is unanswered. */
async function listUnanswered(ip: string): Promise<readonly string[]> {
  if (!isIPv6(ip)) {
    return readArpTable().flatMap((entry) =>
      entry.ip === ip && !entry.isComplete ? entry.nic : [],
    );
  }
  const entries = await listEntries(ip, "nud", "incomplete");
  return entries.flatMap(({ dev }) => (typeof dev === "string" ? dev : []));
}
