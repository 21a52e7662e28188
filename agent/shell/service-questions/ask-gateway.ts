/** Asks the default gateway: by ARP while all is well, with pings in a closer look. */
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import { canonicalAddress } from "../../../base/index.ts";
import { readText } from "../../../resource-agents/host-checks/index.ts";
import { readArpTable, runCommand } from "../../../resource-agents/index.ts";
import { readKernelFile } from "./kernel-file.ts";
import type { Reply } from "./question.ts";

/** The child asks once a second; this much silence is a sign. */
const SILENT_MS = 1500;
/** Silence that counts as an answer. */
const DEAD_MS = 2200;
/** The child ends by itself after this long, also when the agent has been killed. */
const CHILD_SEC = 300;
/** Least time between two starts of the child. */
const RESTART_MS = 5000;
const PINGS = 10;
/** Fewer answers than this are a loss. */
const PINGS_WHOLE = 9;
const PING_MAX_MS = 3000;
const MTU_MAX_BYTES = 1500;
const HEADER_BYTES = { 4: 28, 6: 48 } as const;
const ROUTE_REJECTS = 0x200;
const LINES = Buffer.allocUnsafe(4096);

export type Family = 4 | 6;

/** A default route. `ip` "": it has no router, as on a tunnel. */
export interface Route {
  readonly ip: string;
  readonly nic: string;
}

/** The best default route in /proc/net/route or /proc/net/ipv6_route; null: there is none. */
export function parseDefaultRoute(table: string, family: Family): Route | null {
  const rows = table.split("\n").map((line) => line.trim().split(/\s+/));
  const routes = rows.flatMap((row) => {
    const [nic = "", router = "", flags = "", metric = ""] = (
      family === 4 ? [0, 2, 3, 6] : [9, 4, 8, 5]
    ).map((column) => row[column]);
    const isDefault = family === 4 ? row[7] === "00000000" : row[1] === "00";
    if (!isDefault || nic === "*" || (Number.parseInt(flags, 16) & ROUTE_REJECTS) !== 0) return [];
    const ip = /^0+$/.test(router) ? "" : parseRouter(router);
    return [{ ip, nic, metric: Number.parseInt(metric, family === 4 ? 10 : 16) }];
  });
  const [best] = routes.sort((a, b) => a.metric - b.metric);
  return best === undefined ? null : { ip: best.ip, nic: best.nic };
}

function parseRouter(hex: string): string {
  if (hex.length === 8) return [...Buffer.from(hex, "hex")].reverse().join(".");
  return canonicalAddress(hex.replace(/(.{4})(?=.)/g, "$1:"));
}

function readRoutes(family: Family): string {
  return family === 4 ? readKernelFile("/proc/net/route") : readText("/proc/net/ipv6_route");
}

/** The kernel's tables, as far as they tell where packets for the gateway go. */
interface Tables {
  readonly readRoutes: (family: Family) => string;
  readonly readArpTable: typeof readArpTable;
}

/** The default gateway of one family. */
export class Gateway {
  readonly #family: Family;
  readonly #folder: string;
  readonly #tables: Tables;
  #table = "";
  #route: Route | null = null;
  /** The child writes to a file, because each line in a pipe would wake this process. */
  #output: { readonly file: number; position: number } | null = null;
  #child: ChildProcess | null = null;
  #startedAtMs = Number.NEGATIVE_INFINITY;
  #heardAtMs = 0;
  /** True once this gateway has answered the child. */
  #wasHeard = false;
  /** True once arping has had a reply: from then on it asks that hardware address alone. */
  #isBound = false;
  /** The address in whose name arping asks; "": not known yet. */
  #source = "";
  /** The hardware address in the last reply to arping; "": none. */
  #mac = "";
  /** True once this gateway has answered a ping. */
  #answersPings = false;

  /** `folder` takes the child's output. */
  constructor(family: Family, folder: string, tables: Tables = { readRoutes, readArpTable }) {
    this.#tables = tables;
    this.#folder = folder;
    this.#family = family;
  }

  /** `isLossSeen`: a connection has just failed. A gateway that limits pings is not a loss. */
  async ask(isClose: boolean, isLossSeen: () => boolean): Promise<Reply | null> {
    const route = this.#follow();
    if (route === null) return { outcome: "noRoute" };
    if (route.ip === "") return { outcome: "ok" };
    const detail = route.ip;
    const count = isClose ? await this.#ping(route, []) : null;
    if (count !== null && count > 0) {
      this.#answersPings = true;
      return count < PINGS_WHOLE && isLossSeen() ? { outcome: "lossy", detail } : { outcome: "ok" };
    }
    if (this.#child === null) return null;
    this.#readOutput();
    if (count === 0 && this.#isMisdirected(route)) return { outcome: "noAnswer", detail };
    const silentMs = performance.now() - this.#heardAtMs;
    if (silentMs < SILENT_MS) return this.#wasHeard ? { outcome: "ok" } : null;
    // Another router may have taken over the gateway's address.
    if (this.#isBound) this.#spawn(route);
    if (!this.#canBeWritten()) return null;
    const isSure = silentMs >= DEAD_MS || (count === 0 && this.#answersPings);
    return isSure ? { outcome: "noAnswer", detail } : { outcome: "slow" };
  }

  /** Null: the gateway does not answer small pings well enough to tell. */
  async askLarge(): Promise<Reply | null> {
    const route = this.#route;
    if (route === null || route.ip === "") return null;
    const mtu = Number(readText(`/sys/class/net/${route.nic}/mtu`)) || MTU_MAX_BYTES;
    const bytes = Math.min(mtu, MTU_MAX_BYTES);
    const large = await this.#ping(route, ["-s", String(bytes - HEADER_BYTES[this.#family])]);
    if (large === null) return null;
    if (large > 0) return { outcome: "ok" };
    const isSmallFine = ((await this.#ping(route, [])) ?? 0) >= PINGS_WHOLE;
    return isSmallFine ? { outcome: "dropped", detail: String(bytes) } : null;
  }

  /**
   * Takes the service's addresses that this host does not hold. arping keeps its source when that
   * address moves, and each of its requests would draw the gateway's traffic back here.
   */
  disown(addresses: readonly string[]): void {
    if (this.#child === null || this.#route === null || addresses.length === 0) return;
    if (this.#source === "") this.#readOutput();
    if (addresses.includes(this.#source)) this.#spawn(this.#route);
  }

  /** True once this gateway has answered a ping. */
  answersPings(): boolean {
    return this.#answersPings;
  }

  close(): void {
    this.#child?.kill();
    this.#child = null;
    if (this.#output !== null) closeSync(this.#output.file);
    this.#output = null;
  }

  /** Reads the route, and keeps the child that asks its router running. */
  #follow(): Route | null {
    const table = this.#tables.readRoutes(this.#family);
    const route = table === this.#table ? this.#route : parseDefaultRoute(table, this.#family);
    const nowMs = performance.now();
    this.#table = table;
    if (route?.ip !== this.#route?.ip || route?.nic !== this.#route?.nic) {
      this.close();
      this.#answersPings = false;
      this.#wasHeard = false;
      this.#startedAtMs = Number.NEGATIVE_INFINITY;
      this.#route = route;
    }
    const isDue = this.#child === null && nowMs - this.#startedAtMs >= RESTART_MS;
    if (isDue && route !== null && route.ip !== "") this.#start(route);
    return route;
  }

  #start(route: Route): void {
    const path = join(this.#folder, `gateway-${this.#family}`);
    this.close();
    this.#startedAtMs = performance.now();
    this.#heardAtMs = this.#startedAtMs;
    try {
      this.#output = { file: openSync(path, "w+", 0o600), position: 0 };
      unlinkSync(path);
      this.#spawn(route);
    } catch {
      // No file can be made now, so the gateway is not asked.
    }
  }

  /** Replaces the child. Many routers ignore pings, and none ignores ARP; IPv6 has only pings. */
  #spawn({ ip, nic }: Route): void {
    if (this.#output === null) return;
    const words = ["-w", String(CHILD_SEC), "-I", nic, ip];
    const [program, ...args] = this.#family === 4 ? ["arping", ...words] : ["ping", "-n", ...words];
    this.#child?.kill();
    this.#child = null;
    this.#isBound = false;
    this.#source = "";
    this.#mac = "";
    try {
      const child = spawn(program, args, { stdio: ["ignore", this.#output.file, "ignore"] });
      const onEnd = (): void => {
        if (this.#child === child) this.#child = null;
      };
      this.#child = child.on("error", onEnd).on("exit", onEnd);
    } catch {
      // No process can be made now, so the gateway is not asked.
    }
  }

  #readOutput(): void {
    if (this.#output === null) return;
    const length = readSync(this.#output.file, LINES, 0, LINES.length, this.#output.position);
    this.#output.position += length;
    const text = LINES.toString("latin1", 0, length);
    this.#source = /^ARPING \S+ from (\S+)/m.exec(text)?.[1] ?? this.#source;
    this.#mac = /\[([\dA-F:]{17})\]/i.exec(text)?.[1]?.toLowerCase() ?? this.#mac;
    if (!/(?:reply|bytes) from/.test(text)) return;
    this.#heardAtMs = performance.now();
    this.#wasHeard = true;
    this.#isBound = this.#family === 4;
  }

  /** True when an entry that was set by hand sends packets elsewhere. Others mend themselves. */
  #isMisdirected({ ip, nic }: Route): boolean {
    if (this.#mac === "") return false;
    const entry = this.#tables.readArpTable().find((one) => one.ip === ip && one.nic === nic);
    return entry?.isPermanent === true && entry.mac !== this.#mac;
  }

  /** A full file system is as silent as a dead gateway: arping writes nothing before a reply. */
  #canBeWritten(): boolean {
    try {
      return this.#output !== null && writeSync(this.#output.file, "\n") === 1;
    } catch {
      return false;
    }
  }

  /** The number of answers; null: ping could not be run. */
  async #ping({ ip, nic }: Route, more: readonly string[]): Promise<number | null> {
    const words = ["-n", "-q", "-c", String(PINGS), "-i", "0.02", "-W", "0.2", "-I", nic, ...more];
    const result = await runCommand("ping", [...words, ip], { timeoutMs: PING_MAX_MS });
    const count = result.kind === "exited" ? /(\d+) received/.exec(result.stdout)?.[1] : undefined;
    return count === undefined ? null : Number(count);
  }
}
