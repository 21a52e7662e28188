/**
 * Tells a ban of a few clients from a firewall that shuts out all. Addresses are compared here
 * while the watch's table counts, and only a yes or no leaves this file.
 */
import { runCommand } from "../../../resource-agents/index.ts";
import { SOURCES_MAX } from "../../../resource-agents/nft/index.ts";
import { BAN } from "../../core/service-watch/index.ts";

const LISTED_MS = 5000;
const COMMAND_MAX_MS = 2000;

/** Packets by kind and client address, since the table began to count. */
export type SourceCounts = Readonly<Record<string, ReadonlyMap<string, number> | undefined>>;

/** The clients of one period of counting. */
export class ShutOutClients {
  readonly #listServed: () => Promise<readonly string[]>;
  readonly #unanswered = new Set<string>();
  #before: SourceCounts = {};
  #served: { readonly clients: readonly string[]; readonly atMs: number } | null = null;

  /** `listServed`: the clients that have lately ended a connection. */
  constructor(listServed: () => Promise<readonly string[]>) {
    this.#listServed = listServed;
  }

  /** True if, by the readings so far, more clients get no answer than a ban would explain. */
  get areMany(): boolean {
    return this.#unanswered.size >= BAN.clients;
  }

  /** Takes a reading. True if only a few clients get no answer, and as many others are served. */
  async areOthersServed(counts: SourceCounts): Promise<boolean> {
    const listGrown = (kind: string): readonly string[] =>
      [...(counts[kind] ?? [])].flatMap(([ip, count]) =>
        count === this.#before[kind]?.get(ip) ? [] : ip,
      );
    for (const ip of listGrown("arrived")) this.#unanswered.add(ip);
    for (const ip of listGrown("answered")) this.#unanswered.delete(ip);
    this.#before = counts;
    const { size } = this.#unanswered;
    if (size === 0 || size >= BAN.clients || (counts["arrived"]?.size ?? 0) >= SOURCES_MAX)
      return false;
    if (this.#served === null || performance.now() - this.#served.atMs > LISTED_MS) {
      this.#served = { clients: await this.#listServed(), atMs: performance.now() };
    }
    const served = new Set([...this.#served.clients, ...(counts["acknowledged"]?.keys() ?? [])]);
    return [...served].filter((ip) => !this.#unanswered.has(ip)).length >= size;
  }
}

/**
 * The recent clients of these addresses, from the kernel's cache of TCP metrics. It works for any
 * server and log. If it cannot be read, only clients with open connections count as served.
 */
export async function listRecentClients(addresses: readonly string[]): Promise<readonly string[]> {
  const result = await runCommand("ip", ["tcp_metrics", "show"], { timeoutMs: COMMAND_MAX_MS });
  return (result.kind === "exited" ? result.stdout : "").split("\n").flatMap((line) => {
    const words = line.trim().split(" ");
    const after = (name: string): string => words[words.indexOf(name) + 1] ?? "";
    const isRecent = 1000 * Number.parseFloat(after("age")) < BAN.servedMs;
    return isRecent && addresses.includes(after("source")) ? (words[0] ?? []) : [];
  });
}
