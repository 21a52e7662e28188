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
import { readKernelFile } from "./kernel-file.ts";

const TABLE = "inet lb_cluster_watch";
const REMOVAL = `add table ${TABLE}\ndelete table ${TABLE}\n`;
const NFT_MAX_MS = 2000;
/** Least time between two readings, each of which costs a process. */
const READING_MS = 350;
/** Drops in a second that are a sign, if they are also several times the usual number. */
const DROPS_LEAST = 2;
const SIGN_GAP_SEC = 60;
/** Few clients need some seconds to show that they are dropped. */
const SIGN_LASTS_SEC = 4;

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

/**
 * Notices when this host begins to drop packets that are meant for it. A firewall that faces the
 * internet drops some all day, so a number that is not a record is a sign only once a minute.
 */
export class DropSigns {
  #dropped: number | null = null;
  #usual = 0;
  #peak = 0;
  #secondsSinceSign = SIGN_GAP_SEC;

  /** Takes the count of `countDropped`, once a second. True while a closer look is worthwhile. */
  look(dropped: number): boolean {
    const fresh = Math.max(0, dropped - (this.#dropped ?? dropped));
    const isJump = fresh > 3 * this.#usual && this.#secondsSinceSign >= SIGN_GAP_SEC;
    const isSign = fresh >= DROPS_LEAST && (isJump || fresh > 2 * this.#peak);
    this.#secondsSinceSign = isSign ? 0 : this.#secondsSinceSign + 1;
    this.#dropped = dropped;
    this.#usual += (fresh - this.#usual) / 30;
    this.#peak = Math.max(fresh, this.#peak * 0.995);
    return fresh > 0 && this.#secondsSinceSign < SIGN_LASTS_SEC;
  }
}

/** Packets that were received, and then neither delivered nor forwarded. */
export function countDropped(hasIpv6: boolean): number {
  const [names = [], values = []] = readKernelFile("/proc/net/snmp")
    .split("\n", 2)
    .map((line) => line.split(" "));
  const four = (name: string): number => Number(values[names.indexOf(name)] ?? 0);
  const text = hasIpv6 ? readKernelFile("/proc/net/snmp6") : "";
  const six = (name: string): number =>
    Number(new RegExp(`${name}\\s+(\\d+)`).exec(text)?.[1] ?? 0);
  const ofFour = four("InReceives") - four("InDelivers") - four("ForwDatagrams");
  return hasIpv6 ? ofFour + six("Ip6InReceives") - six("Ip6InDelivers") : ofFour;
}
