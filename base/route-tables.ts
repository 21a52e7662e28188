/**
 * The way of a reply through a host's routing rules and tables. The kernel answers `ip route get`
 * only for a source that the host has, which on a standby the virtual IP is not. So its rules are
 * followed here, as ip-rule(8) describes.
 */
import { canonicalAddress } from "./ip-address.ts";

/** A rule that may apply to an unmarked reply of a server. Prefixes are `ADDRESS/LENGTH`. */
export interface RoutingRule {
  readonly priority: number;
  readonly from: string;
  readonly to: string;
  /** True: it applies to the packets that `from` and `to` do not select. */
  readonly isInverted?: boolean;
  /** The table to look in. Absent, and without `goto`: the packet is dropped. */
  readonly table?: number;
  readonly goto?: number;
  /** Routes with a prefix of at most this length are passed over. */
  readonly suppressedLength?: number;
}

/** A route of any table. */
export interface KernelRoute {
  readonly table: number;
  readonly to: string;
  /** `throw`: the next rule decides. `drop`: unreachable, prohibit or blackhole. */
  readonly type: "unicast" | "local" | "throw" | "drop";
  readonly metric: number;
  readonly nic: string;
  /** Empty: the destination is on the link. */
  readonly gateways: readonly string[];
  /** True for a route that the kernel has made for an address; `source` is then that address. */
  readonly isConnected?: boolean;
  readonly source?: string;
  /** True for a route of `ocf:lb:route`, which moves with the address. */
  readonly isOfCluster?: boolean;
}

/** The rules, by priority, and the routes of the address families in use. */
export interface RouteTables {
  readonly rules: readonly RoutingRule[];
  readonly routes: readonly KernelRoute[];
}

/** A client, and the virtual IP that it has connected to. */
export interface RecentClient {
  readonly address: string;
  readonly ip: string;
}

/** The tables of a host, and a few of the clients that it has served in the last day. */
export interface HostRouting extends RouteTables {
  readonly clients: readonly RecentClient[];
}

/** What decides about a packet. `route` is null if a rule drops it. */
export interface Way {
  readonly rule: RoutingRule;
  readonly route: KernelRoute | null;
}

/** The way from an address to another one, or with null to the rest of the world. Null: none. */
export function findWay(tables: RouteTables, from: string, to: string | null): Way | null {
  const reaches = (prefix: string): boolean =>
    to === null ? isEverything(prefix, from) : isInPrefix(to, prefix);
  let nextPriority = 0;
  for (const rule of tables.rules.filter((one) => isSameFamily(one.from, from))) {
    const isSelected = isInPrefix(from, rule.from) && reaches(rule.to);
    if (rule.priority < nextPriority || isSelected === (rule.isInverted === true)) continue;
    if (rule.goto !== undefined) {
      nextPriority = rule.goto;
      continue;
    }
    if (rule.table === undefined) return { rule, route: null };
    const [route] = tables.routes
      .filter((one) => one.table === rule.table && reaches(one.to))
      .sort((a, b) => lengthOf(b.to) - lengthOf(a.to) || a.metric - b.metric);
    if (route === undefined || route.type === "throw") continue;
    if (lengthOf(route.to) > (rule.suppressedLength ?? -1)) return { rule, route };
  }
  return null;
}

/** True if a prefix, such as `192.0.2.0/24`, contains the address. */
export function isInPrefix(ip: string, prefix: string): boolean {
  if (!isSameFamily(ip, prefix)) return false;
  const [network = ""] = prefix.split("/");
  const length = lengthOf(prefix);
  return length === 0 || bitsOf(ip).slice(0, length) === bitsOf(network).slice(0, length);
}

/** The halves that some VPNs use in place of a default route count as one. */
function isEverything(prefix: string, family: string): boolean {
  return isSameFamily(prefix, family) && lengthOf(prefix) <= 1;
}

function isSameFamily(a: string, b: string): boolean {
  return a.includes(":") === b.includes(":");
}

function lengthOf(prefix: string): number {
  return Number(prefix.slice(prefix.indexOf("/") + 1));
}

function bitsOf(ip: string): string {
  const binary = (number: number, width: number) => number.toString(2).padStart(width, "0");
  if (!ip.includes(":")) return ip.replace(/(\d+)\.?/g, (_, part) => binary(Number(part), 8));
  const [head = "", tail = ""] = canonicalAddress(ip)
    .split("::")
    .map((half) => half.replace(/(\w+):?/g, (_, part) => binary(Number.parseInt(part, 16), 16)));
  return head.padEnd(128 - tail.length, "0") + tail;
}
