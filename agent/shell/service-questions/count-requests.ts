/**
 * Counts connection requests in the kernel. This shows what no question from the same network can:
 * a rule that drops only clients from outside, and a question that never left its host.
 */
import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { isIP } from "node:net";
import { join } from "node:path";
import { isDone } from "../../../resource-agents/contract.ts";
import { runCommand } from "../../../resource-agents/index.ts";

const TABLE = "inet lb_cluster_watch";
const REMOVAL = `add table ${TABLE}\ndelete table ${TABLE}\n`;
const NFT_MAX_MS = 2000;
/** Least time between two readings, each of which costs a process. */
const READING_MS = 350;

/** `arrived` and `answered`: requests of clients. `sent`: those of this host, as they left it. */
export type Counted = "arrived" | "answered" | "sent";

/** Counts by `countKey`; a missing key counts 0. */
export type Counts = ReadonlyMap<string, number>;

export function countKey(what: Counted, ip: string, port: number): string {
  return `${what} ${ip} ${port}`;
}

/** The addresses and ports to count for. The peer is no client. */
export interface CountedPlaces {
  readonly addresses: readonly string[];
  readonly peerAddresses: readonly string[];
  readonly ports: readonly number[];
}

/** A table of nft that counts, before and after all other rules. It exists while it is read. */
export class RequestCounts {
  /** The rules in the kernel; "": none; null: unknown, an earlier agent may have left some. */
  #rules: string | null = null;
  #work: Promise<unknown> = Promise.resolve();
  #reading: { readonly atMs: number; readonly counts: Promise<Counts | null> } | null = null;

  /** This file exists while the table may, for the next agent and the removal of the package. */
  readonly #mark: string;

  constructor(runFolder: string) {
    this.#mark = join(runFolder, "watch-table");
    if (existsSync(this.#mark)) this.#work = this.#load("");
  }

  /** Counts since the first reading; null: nft is missing or refuses. Callers share a reading. */
  read(places: CountedPlaces): Promise<Counts | null> {
    const atMs = performance.now();
    if (this.#reading !== null && atMs - this.#reading.atMs < READING_MS) {
      return this.#reading.counts;
    }
    const counts = this.#work.then(() => this.#list(renderRules(places)));
    this.#work = counts;
    this.#reading = { atMs, counts };
    return counts;
  }

  /** Removes the table. */
  stop(): Promise<unknown> {
    if (this.#reading !== null) this.#work = this.#work.then(() => this.#load(""));
    this.#reading = null;
    return this.#work;
  }

  async #list(rules: string): Promise<Counts | null> {
    if (rules !== this.#rules) return (await this.#load(rules)) ? new Map() : null;
    const listed = await runCommand("nft", ["-n", `list table ${TABLE}`], {
      timeoutMs: NFT_MAX_MS,
    });
    if (isDone(listed)) return parseCounts(listed.stdout);
    this.#rules = null; // A reload of the firewall may have removed it.
    return null;
  }

  async #load(rules: string): Promise<boolean> {
    const input = `${REMOVAL}${rules}`;
    // Without the mark a killed agent leaves a table that only counts, and is replaced when needed.
    if (rules !== "") await writeFile(this.#mark, "").catch(() => {});
    const isLoaded = isDone(await runCommand("nft", ["-f", "-"], { input, timeoutMs: NFT_MAX_MS }));
    this.#rules = isLoaded ? rules : null;
    if (this.#rules === "") await rm(this.#mark).catch(() => {});
    return isLoaded;
  }
}

function renderRules({ addresses, peerAddresses, ports }: CountedPlaces): string {
  const listed = `{ ${ports.join(", ")} }`;
  const lines = (["ip", "ip6"] as const).flatMap((ip) => {
    // The peer's addresses come from the network, and nft takes no zones.
    const ofFamily = (all: readonly string[]) =>
      all.filter((one) => isIP(one) === (ip === "ip6" ? 6 : 4) && !one.includes("%"));
    if (ofFamily(addresses).length === 0) return [];
    const peers = ofFamily(peerAddresses);
    const count = (what: Counted, hook: string, [own, far]: readonly string[], flags: string) => {
      const port = own === "daddr" ? "dport" : "sport";
      const asked = what === "sent" ? [...addresses, ...peerAddresses] : addresses;
      const others = what === "sent" || peers.length === 0 ? "" : `${ip} ${far} != { ${peers} }`;
      return [
        `set ${what}_${ip} { type ${ip === "ip" ? "ipv4" : "ipv6"}_addr . inet_service;`,
        "flags dynamic; size 4096; }",
        `chain ${what}_${ip} { type filter hook ${hook};`,
        `${what === "arrived" ? "iif" : "oif"} != lo tcp flags & (syn | ack) == ${flags} ` +
          `${ip} ${own} { ${ofFamily(asked)} } tcp ${port} ${listed} ${others} ` +
          `add @${what}_${ip} { ${ip} ${own} . tcp ${port} counter }`,
        "}",
      ];
    };
    return [
      ...count("arrived", "prerouting priority -500", ["daddr", "saddr"], "syn"),
      ...count("answered", "postrouting priority 500", ["saddr", "daddr"], "syn | ack"),
      ...count("sent", "postrouting priority 500", ["daddr", "saddr"], "syn"),
    ];
  });
  return [`table ${TABLE} {`, ...lines, "}", ""].join("\n");
}

/** Parses the output of `nft list table`. */
export function parseCounts(listing: string): Counts {
  const sets = [...listing.matchAll(/set (arrived|answered|sent)_ip6? \{([^}]*)\}/g)];
  return new Map(
    sets.flatMap(([, what, body = ""]) =>
      [...body.matchAll(/([0-9a-f.:]+) \. (\d+) counter packets (\d+)/g)].map(
        ([, ip, port, packets]) => [`${what} ${ip} ${port}`, Number(packets)] as const,
      ),
    ),
  );
}
