/**
 * The kernel's counts of clients. Its statistics cost nothing and are read each second. A table of
 * nft counts by port, and shows what no probe from the same network can: a rule that drops only
 * clients from outside, and a probe that never left its host.
 */
import { openSync, readSync } from "node:fs";
import { join } from "node:path";
import { type CountedPlaces, renderWatch, WATCH_TABLE } from "../../../linux/nft/index.ts";
import type { PortCount } from "../../core/service-watch/index.ts";
import { CountingTable, parseElements } from "../counting-table.ts";
import type { SourceCounts } from "./shut-out-clients.ts";

export { type CountedPlaces, SYN_PROBE_PORTS } from "../../../linux/nft/index.ts";

/** A short connection through a gateway, or to a container, has about this many packets. */
const PACKETS_PER_CONNECTION = 10;
const BYTES = Buffer.allocUnsafe(8192);
const files = new Map<string, number>();

/** Counts since the boot. */
export interface KernelCounts {
  /** Connections that were made to this host, or about as many through it. */
  readonly opened: number;
  /** Packets that were received and then neither delivered nor forwarded, or had no route. */
  readonly dropped: number;
  /** Segments of TCP. */
  readonly received: number;
  readonly sent: number;
  readonly resent: number;
}

export function readKernelCounts(hasIpv6: boolean): KernelCounts {
  const six = hasIpv6 ? readKernelFile("/proc/net/snmp6") : "";
  return parseKernelCounts(readKernelFile("/proc/net/snmp"), six);
}

/** Connections that were ever made to this host, are open, and are in TIME_WAIT: cheap to read. */
export function countConnections(): Readonly<Record<"opened" | "open" | "closed", number>> {
  const tcp = tableOf(readKernelFile("/proc/net/snmp"), "Tcp:");
  const closed = Number(/ tw (\d+)/.exec(readKernelFile("/proc/net/sockstat"))?.[1] ?? 0);
  return { opened: tcp("PassiveOpens"), open: tcp("CurrEstab"), closed };
}

/** The counts of one protocol in /proc/net/snmp, by name. */
function tableOf(snmp: string, title: string): (name: string) => number {
  const lines = snmp.split("\n");
  const at = lines.findIndex((line) => line.startsWith(title));
  const [names = [], values = []] = lines.slice(at, at + 2).map((line) => line.split(" "));
  return (name) => Number(values[names.indexOf(name)] ?? 0);
}

/** Takes the texts of /proc/net/snmp and /proc/net/snmp6. */
export function parseKernelCounts(snmp: string, snmp6: string): KernelCounts {
  const [four, tcp] = [tableOf(snmp, "Ip:"), tableOf(snmp, "Tcp:")];
  const six = (name: string): number =>
    snmp6 === "" ? 0 : Number(new RegExp(`Ip6${name}\\s+(\\d+)`).exec(snmp6)?.[1] ?? 0);
  // Kernels that have `OutTransmits` count a forwarded packet before the firewall has seen it.
  const left = four("OutTransmits") - four("OutRequests");
  const isEarly = four("OutTransmits") > 0 && four("ForwDatagrams") > 0;
  const forwarded = (isEarly ? left : four("ForwDatagrams")) + six("OutForwDatagrams");
  const lost = (of: typeof four): number => of("InReceives") - of("InDelivers") + of("OutNoRoutes");
  return {
    opened: tcp("PassiveOpens") + Math.floor(forwarded / PACKETS_PER_CONNECTION),
    dropped: lost(four) + lost(six) - forwarded,
    ...{ received: tcp("InSegs"), sent: tcp("OutSegs"), resent: tcp("RetransSegs") },
  };
}

/** The beginning of a file in /proc that is read each second. It stays open; "": it is missing. */
function readKernelFile(path: string): string {
  try {
    const file = files.get(path) ?? openSync(path, "r");
    files.set(path, file);
    return BYTES.toString("latin1", 0, readSync(file, BYTES, 0, BYTES.length, 0));
  } catch {
    // Without counts no client is called served, and the probes go on.
    return "";
  }
}

/** One reading. `sent`: places to which a request of this host has left it, as `IP PORT`. */
export interface TableCounts {
  readonly ports: readonly PortCount[];
  readonly sent: ReadonlySet<string>;
  readonly sources: SourceCounts;
}

/**
 * The table, which exists only while it is needed. It counts before and after all other rules. Its
 * one verdict is for SYN probes: it drops their last packet of the handshake, so that the other
 * side never accepts a connection.
 */
export class WatchTable {
  readonly #table: CountingTable;

  constructor(runFolder: string) {
    this.#table = new CountingTable({ table: WATCH_TABLE, mark: join(runFolder, "watch-table") });
  }

  /** False: nft is missing or refuses. */
  open(places: CountedPlaces): Promise<boolean> {
    return this.#table.open(renderWatch(places));
  }

  /** The counts since it was opened; null: there are none. */
  async read(places: CountedPlaces): Promise<TableCounts | null> {
    const listing = await this.#table.list(renderWatch(places));
    return listing === null ? null : parseCounts(listing);
  }

  remove(): Promise<unknown> {
    return this.#table.remove();
  }
}

/** Parses the output of `nft list table`. */
export function parseCounts(listing: string): TableCounts {
  const ports = new Map<string, PortCount>();
  const sent = new Set<string>();
  const sources: Record<string, Map<string, number>> = {};
  for (const { set, ip, port, packets } of parseElements(listing)) {
    if (port === null) {
      sources[set] = (sources[set] ?? new Map()).set(ip, packets);
      continue;
    }
    const key = `${ip} ${port}`;
    const none = { ip, port, arrived: 0, answered: 0, acknowledged: 0 };
    if (set === "sent") sent.add(key);
    else ports.set(key, { ...none, ...ports.get(key), [set]: packets });
  }
  return { ports: [...ports.values()], sent, sources };
}
