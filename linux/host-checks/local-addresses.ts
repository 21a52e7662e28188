import { existsSync } from "node:fs";
import { BlockList, isIP, isIPv4, isIPv6, SocketAddress } from "node:net";
import { networkInterfaces } from "node:os";
import {
  asObject,
  DRAIN_RECORD_FILE,
  type Obstacle,
  parseJson,
  rememberByText,
} from "../../base/index.ts";
import { blocks, warns } from "../obstacles.ts";
import { readText } from "./read-files.ts";

/** The kernel's switches by which a server may listen on an address that is not here yet. */
export const NONLOCAL_BIND_SYSCTLS: readonly string[] = [
  "net.ipv4.ip_nonlocal_bind",
  "net.ipv6.ip_nonlocal_bind",
];

/** An address on which a server wants to listen, and the addresses that come with the server. */
export interface ListenAddress {
  readonly ip: string;
  readonly port: number;
  /** Addresses that the cluster puts on this node before the server starts; null: not known. */
  readonly comingAddresses: readonly string[] | null;
}

/** Virtual links to containers: they come and go, and lead to no other host. */
const OF_CONTAINERS = /^veth/;
const MACS_MAX = 256;

let lastInterfaces: ReturnType<typeof networkInterfaces> = {};

/** A setting of the kernel, as the operator has made it; null when there is none. */
export function readSysctl(name: string): string | null {
  const value = readText(sysctlPath(name)).trim() || null;
  return value !== "0" && value === findBorrowedValue(name) ? "0" : value;
}

/** The file of a setting such as `net.ipv4.ip_nonlocal_bind`. */
export function sysctlPath(name: string): string {
  return `/proc/sys/${name.replaceAll(".", "/")}`;
}

/** The value that a drain has put in the place of 0, by the agent's drain record. */
function findBorrowedValue(name: string): unknown {
  const path = `${process.env["LB_CLUSTER_RUN"] ?? "/run/lb-cluster"}/${DRAIN_RECORD_FILE}`;
  if (!NONLOCAL_BIND_SYSCTLS.includes(name) || !existsSync(path)) return undefined;
  return asObject(asObject(parseJson(readText(path)))["borrowed"])[name];
}

/** The interfaces; none while the host has no file to spare, which must not end its agent. */
export function readInterfaces(): ReturnType<typeof networkInterfaces> {
  try {
    lastInterfaces = networkInterfaces();
    return lastInterfaces;
  } catch {
    return {};
  }
}

/** The interfaces, or their last reading while the process has no free descriptor. */
export function recallInterfaces(): ReturnType<typeof networkInterfaces> {
  readInterfaces();
  return lastInterfaces;
}

/** True for an address or a name that leads to the host on which it is used, on every host. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost(?:\.localdomain)?|127(?:\.[0-9]{1,3}){3}|::1|0\.0\.0\.0)$/.test(host);
}

/** True when the address is on this host now. All of 127.0.0.0/8 is on every host. */
export function isAddressHere(ip: string): boolean {
  return openAddressTest()(ip);
}

/** The same for many addresses. It asks the kernel at most once. */
export function openAddressTest(): (ip: string) => boolean {
  let own: readonly string[] | undefined;
  return (ip) => {
    const wanted = plainAddress(ip);
    if (wanted === "0.0.0.0" || wanted === "::" || /^127\./.test(wanted)) return true;
    own ??= Object.values(readInterfaces())
      .flatMap((nic) => nic ?? [])
      .map(({ address }) => plainAddress(address));
    return own.includes(wanted);
  };
}

/**
 * True when a server that listens there can be asked from this host. An address that is not here
 * belongs to another host or to none, even while a server waits for it with `ip_nonlocal_bind`.
 */
export function isReachedHere(host: string): boolean {
  return isIP(plainAddress(host)) === 0 || isAddressHere(host);
}

/**
 * Reason why a server cannot listen on the address now, with the ways to fix it; null: it can. The
 * host's name service is not asked: the server resolves names itself.
 */
export function explainAbsentAddress(ip: string, port: number): string | null {
  const absence = findAbsence(ip, port);
  return absence === null ? null : `${absence.problem}; to fix: ${absence.ways}`;
}

/**
 * Checks whether a server can listen on the address: null when it can, or when the address is known
 * to come. An address that may come with the service warns; one that is known not to come blocks.
 */
export function checkListenAddress({ ip, port, comingAddresses }: ListenAddress): Obstacle | null {
  const absence = findAbsence(ip, port);
  if (absence === null) return null;
  const { problem, ways, sysctl } = absence;
  const wanted = plainAddress(ip);
  if (comingAddresses?.some((each) => plainAddress(each) === wanted) === true) return null;
  const summary = `${problem}, and no resource adds it before the server starts`;
  const remedy = `sysctl -w ${sysctl}=1`;
  return comingAddresses === null
    ? warns(`${problem}; it must be added before the server starts, or ${ways}`, remedy)
    : blocks(`${summary}; ${ways}`, remedy, { summary });
}

function findAbsence(ip: string, port: number) {
  const wanted = plainAddress(ip);
  if (isIP(wanted) === 0 || isAddressHere(ip)) return null;
  const sysctl = isIPv4(wanted) ? "net.ipv4.ip_nonlocal_bind" : "net.ipv6.ip_nonlocal_bind";
  if (readSysctl(sysctl) === "1") return null;
  const problem = `address ${wanted} of port ${port}: not on this host`;
  const all = isIPv4(wanted) ? "*" : "[::]";
  return { problem, ways: `set ${sysctl}=1 on both hosts or listen on ${all}:${port}`, sysctl };
}

/**
 * The hardware addresses of this host in lower case, sorted. All of them, because Linux answers for
 * an address on whichever interface the request arrives.
 */
export function listOwnMacs(): readonly string[] {
  const nics = Object.entries(recallInterfaces()).filter(([name]) => !OF_CONTAINERS.test(name));
  const macs = nics.flatMap(
    ([, addresses]) => addresses?.map(({ mac }) => mac.toLowerCase()) ?? [],
  );
  const real = macs.filter((mac) => mac !== "00:00:00:00:00:00");
  return [...new Set(real)].sort().slice(0, MACS_MAX);
}

/**
 * An IP address in the one form that can be compared: no zone, IPv6 shortened in lower case, an
 * IPv4 address inside of IPv6 as the IPv4 one. Anything else is returned unchanged.
 */
export function plainAddress(text: string): string {
  const [address = text] = withoutBrackets(text).split("%");
  if (!isIPv6(address)) return address;
  const plain = shownIpv6(address);
  return /^::ffff:([0-9]+\.[0-9.]+)$/i.exec(plain)?.[1] ?? plain;
}

/** An IPv6 address in the form in which the kernel shows it. */
export const shownIpv6 = rememberByText(
  (address) => new SocketAddress({ address, family: "ipv6" }).address,
);

/** A host without the brackets that enclose an IPv6 address in a URL. */
export function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, "");
}

/** `host:port`, with brackets around an IPv6 address. */
export function showHostPort(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** True when the address lies in a network such as `10.0.0.5/24`, of its own family. */
export function isInSubnet(ip: string, cidr: string | null): boolean {
  return cidr !== null && isPairInside(`${ip} ${cidr}`);
}

const isPairInside = rememberByText((pair) => {
  const [ip = "", cidr = ""] = pair.split(" ");
  const [network = "", length] = cidr.split("/");
  if (length === undefined || isIPv6(network) !== isIPv6(ip)) return false;
  const family = isIPv6(ip) ? "ipv6" : "ipv4";
  const subnet = new BlockList();
  subnet.addSubnet(network, Number(length), family);
  return subnet.check(ip, family);
});
