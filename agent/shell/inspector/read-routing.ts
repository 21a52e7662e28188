/** Reads this host's routing rules and tables, and notes a few of its recent clients. */

import type { HostRouting, RecentClient } from "../../../base/index.ts";
import {
  asList,
  asObject,
  canonicalAddress,
  findWay,
  type KernelRoute,
  parseJson,
  type RouteTables,
  type RoutingRule,
} from "../../../base/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import {
  kernelForms,
  parseKernelPlace,
  readConnectionTable,
} from "../../../resource-agents/index.ts";

/** A host with more, as from BGP, is not compared: the tables travel with each inspection. */
const ENTRIES_MAX = 1000;
const IP_LIMITS = { timeoutMs: 5000, outputBytesMax: 2 ** 20, isQuery: true };
const CLIENTS_MAX = 16;
const CLIENT_KEPT_MS = 24 * 3_600_000;
/** A busy host has hundreds of thousands of connections, and any of them is a good sample. */
const ROWS_MAX = 1000;
const SAMPLE_MAX = 64;
const TABLE_LINE = /^\s*\d+: (\w+):(\w+) (\w+:\w+) (\w\w) /;
const [OPENING, LISTENING] = ["03", "0A"];

const MAIN_TABLE = 254;
/** Numbers of rtnetlink(7), as `ip -Numeric` prints them. */
const ROUTE_TYPES: Readonly<Record<string, KernelRoute["type"]>> = {
  ...{ 1: "unicast", 2: "local", 9: "throw" },
  ...{ 6: "drop", 7: "drop", 8: "drop" },
};
const PROTOCOLS = { kernel: "2", routerAdvertisement: "9", cluster: "76" } as const;
/** Selectors that the reply of a server does not have. */
const FOREIGN = ["fwmark", "oif", "uid_start", "l3mdev", "tos", "tun_id", "dport", "dport_start"];

type Entry = Readonly<Record<string, unknown>>;

/** Returns a function that reads the routing for these virtual IPs; null: it is not known. */
export function openRoutingLooks(): (
  addresses: readonly string[],
  held: readonly string[],
) => Promise<HostRouting | null> {
  let known: readonly (RecentClient & { readonly atMs: number })[] = [];
  return async (addresses, held) => {
    const tables = await readTables(addresses);
    if (tables === null) return null;
    const atMs = performance.now();
    const seen = (await listClients(held)).map((one) => ({ ...one, atMs }));
    const kept = known.filter((one) => atMs - one.atMs < CLIENT_KEPT_MS);
    known = chooseClients([...seen, ...kept], tables);
    return { ...tables, clients: known.map(({ address, ip }) => ({ address, ip })) };
  };
}

/** One client for each route comes first, so that a crowd does not displace a rare network. */
function chooseClients<One extends RecentClient>(all: readonly One[], tables: RouteTables): One[] {
  const firstOfEach = (keyOf: (one: One) => unknown): One[] => {
    const keys = all.map(keyOf);
    return all.filter((_, at) => keys.indexOf(keys[at]) === at);
  };
  const byRoute = firstOfEach(({ address, ip }) => findWay(tables, address, ip)?.route);
  const byNetwork = firstOfEach(({ address, ip }) => `${address} ${ip.replace(/\w*$/, "")}`);
  return [...new Set([...byRoute, ...byNetwork])].slice(0, CLIENTS_MAX);
}

async function listClients(held: readonly string[]): Promise<readonly RecentClient[]> {
  const wanted = new Map(held.flatMap((ip) => kernelForms(ip).map((form) => [form, ip] as const)));
  const found = new Map<string, RecentClient>();
  for (const table of held.length === 0 ? [] : ["tcp", "tcp6"]) {
    // The kernel shows all listeners first.
    const ports = new Set<string>();
    let rows = 0;
    for await (const lines of readConnectionTable(table)) {
      for (const line of lines) {
        const [, form = "", port = "", far = "", state] = TABLE_LINE.exec(line) ?? [];
        if (state === LISTENING) ports.add(port);
        const address = wanted.get(form);
        // Anybody can forge the source of a SYN.
        if (!address || state === LISTENING || state === OPENING || !ports.has(port)) continue;
        const ip = canonicalAddress(parseKernelPlace(far)?.ip ?? "");
        if (ip !== "") found.set(`${address} ${ip}`, { address, ip });
      }
      rows += lines.length;
      if (rows >= ROWS_MAX || found.size >= SAMPLE_MAX) break;
    }
  }
  return [...found.values()];
}

async function readTables(addresses: readonly string[]): Promise<RouteTables | null> {
  const tables: RouteTables[] = [];
  for (const family of new Set(addresses.map((ip) => (ip.includes(":") ? "-6" : "-4")))) {
    const input = "rule show\nroute show table all\n";
    const words = [family, "-json", "-Numeric", "-batch", "-"];
    const result = await runCommand("ip", words, { ...IP_LIMITS, input });
    const isRead = result.kind === "exited" && result.status === 0;
    const read = isRead ? parseTables(result.stdout, family === "-6") : null;
    if (read === null) return null;
    tables.push(read);
  }
  const [rules, routes] = [tables.flatMap((t) => t.rules), tables.flatMap((t) => t.routes)];
  return rules.length === 0 || rules.length + routes.length > ENTRIES_MAX
    ? null
    : { rules, routes };
}

/** Reads two lines of JSON from `ip`: the rules, and the routes. Null: they are something else. */
export function parseTables(text: string, isIpv6: boolean): RouteTables | null {
  const [rules, routes] = text.trim().split("\n").map(parseJson);
  if (!Array.isArray(rules) || !Array.isArray(routes)) return null;
  const prefixOf = (ip: unknown, length?: unknown): string => {
    if (typeof ip !== "string" || ip === "all" || ip === "default")
      return isIpv6 ? "::/0" : "0.0.0.0/0";
    return ip.includes("/") ? ip : `${ip}/${length ?? (isIpv6 ? 128 : 32)}`;
  };
  return {
    rules: rules.map(asObject).flatMap((one) => parseRule(one, prefixOf)),
    routes: routes.map(asObject).flatMap((one) => parseRoute(one, prefixOf(one["dst"]))),
  };
}

function parseRule(one: Entry, prefixOf: (ip: unknown, length: unknown) => string): RoutingRule[] {
  const { priority, table, goto, iif = "lo", ipproto = "tcp", sport } = one;
  const isOfReplies =
    FOREIGN.every((name) => !(name in one)) &&
    iif === "lo" &&
    /^(?:tcp|(?:ipproto-)?6)$/.test(String(ipproto)) &&
    [undefined, 80, 443].some((port) => port === sport);
  const isInverted = "not" in one;
  if ("nop" in one || (!isOfReplies && !isInverted)) return [];
  const suppressed = one["suppress_prefixlen"];
  // The opposite of what selects no reply selects all of them.
  const selector = isOfReplies ? one : {};
  return [
    {
      priority: Number(priority),
      from: prefixOf(selector["src"], selector["srclen"]),
      to: prefixOf(selector["dst"], selector["dstlen"]),
      ...(isInverted && isOfReplies && { isInverted }),
      ...(table !== undefined && { table: Number(table) }),
      ...(typeof goto === "number" && { goto }),
      ...(typeof suppressed === "number" && { suppressedLength: suppressed }),
    },
  ];
}

function parseRoute(one: Entry, to: string): KernelRoute[] {
  const { table = MAIN_TABLE, metric = 0, protocol, prefsrc } = one;
  const type = ROUTE_TYPES[String(one["type"] ?? 1)];
  if (type === undefined || to.startsWith("fe80:")) return [];
  const hops = "nexthops" in one ? asList(one["nexthops"]).map(asObject) : [one];
  const gateways = hops.flatMap(({ gateway, via }) => {
    const ip = gateway ?? asObject(via)["host"];
    return typeof ip === "string" ? ip : [];
  });
  const isMade = protocol === PROTOCOLS.kernel || protocol === PROTOCOLS.routerAdvertisement;
  const isConnected = isMade && type === "unicast" && gateways.length === 0;
  return [
    {
      ...{ table: Number(table), to, type, metric: Number(metric), gateways },
      nic: String(hops[0]?.["dev"] ?? ""),
      ...(isConnected && { isConnected }),
      ...(isConnected && typeof prefsrc === "string" && { source: prefsrc }),
      ...(protocol === PROTOCOLS.cluster && { isOfCluster: true }),
    },
  ];
}
