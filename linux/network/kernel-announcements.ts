/**
 * Makes the kernel announce an address, where `arping` or `ndptool` is missing or cannot be
 * started. With a long-lived `ip` this needs neither a new process nor a free descriptor.
 */

import { openSync, readSync, writeSync } from "node:fs";
import { isIPv6 } from "node:net";
import { endianness, type NetworkInterfaceInfo } from "node:os";
import { runCommand, waitMs } from "../child-process.ts";
import { isDone } from "../command-result.ts";
import { readInterfaces } from "../host-checks/local-addresses.ts";
import { readText } from "../host-checks/read-files.ts";
import type { AddressRequest } from "../kernel-addresses.ts";
import { type NeighbourTable, readArpTable, sendEmptyDatagram } from "./neighbours.ts";

const LINK_TIMEOUT_MS = 2000;
const NEIGHBOURS_SOLICITED_MAX = 64;
const FREE_HOSTS_TRIED_MAX = 64;
const GATEWAYS_MAX = 4;
/** Pause between two runs: each advertises all addresses of a NIC, however many there are. */
const KERNEL_PAUSE_MS = 50;
/** While such a switch is on, setting a hardware address announces the addresses of its NIC. */
const NOTIFY_SWITCHES = {
  ipv4: "/proc/sys/net/ipv4/conf/all/arp_notify",
  ipv6: "/proc/sys/net/ipv6/conf/all/ndisc_notify",
} as const;

type Place = Pick<AddressRequest, "ip" | "nic">;

/** The descriptors of the switches, by path. They stay open. */
const switches = new Map<string, number>();
/** By switch and NIC, the run in which the kernel will advertise next: later requests join it. */
const nextRuns = new Map<string, Promise<boolean>>();
/** The ends of the latest runs. Runs share a switch or a neighbour entry, so they take turns. */
let lastAdvertising: Promise<unknown> = Promise.resolve();
let lastRequests: Promise<unknown> = Promise.resolve();

/** Opens the files that an announcement needs, for a time when no descriptor is free. */
export function prepareKernelAnnouncements(): void {
  for (const path of Object.values(NOTIFY_SWITCHES)) openSwitch(path);
}

/**
 * Announces once. For IPv4, setting the hardware address is the last resort, because it empties the
 * neighbour table of the NIC. IPv6 has no other way to reach all neighbours.
 */
export async function announceByKernel(place: Place, neighbours: NeighbourTable): Promise<void> {
  if (isIPv6(place.ip)) {
    if (!(await advertiseAll(place, neighbours))) await solicitIpv6Neighbours(place, neighbours);
    return;
  }
  const requested = lastRequests.then(() => requestAsSender(place, neighbours));
  lastRequests = requested.catch(() => {}); // The caller gets the failure.
  if (!(await requested)) await advertiseAll(place, neighbours);
}

/**
 * A datagram from the address to a host that is not known makes the kernel broadcast an ARP
 * request. Its sender is the address, so every host with an entry for it updates that.
 */
export async function solicitArp({ ip, nic }: Place): Promise<void> {
  const to = findUnknownHost(nic, readArpTable());
  if (to !== null) await sendEmptyDatagram({ to, from: ip });
}

/**
 * Like `solicitArp`, and also asks for each gateway: some routers learn only from a request for
 * their own address. False: the kernel cannot be made to send one with this sender.
 */
async function requestAsSender({ ip, nic }: Place, neighbours: NeighbourTable): Promise<boolean> {
  // With `arp_announce` the kernel may put another address of the host in the sender's place.
  const isOff = (of: string) => readText(`/proc/sys/net/ipv4/conf/${of}/arp_announce`) === "0\n";
  if (!isOff("all") || !isOff(nic)) return false;
  const known = readArpTable().filter(({ isComplete }) => isComplete);
  const isFixed = (to: string) => known.some((entry) => entry.ip === to && entry.isPermanent);
  const gateways = parseGateways(readText("/proc/net/route"), nic).filter((to) => !isFixed(to));
  const unknown = findUnknownHost(nic, known);
  const receivers = [...gateways.slice(0, GATEWAYS_MAX), ...(unknown === null ? [] : [unknown])];
  for (const to of receivers) {
    await neighbours.forget(to, nic);
    await sendEmptyDatagram({ to, from: ip });
  }
  return receivers.length > 0;
}

/** The gateways on a NIC, from /proc/net/route, which has them in the byte order of the host. */
export function parseGateways(routes: string, nic: string): readonly string[] {
  const gateways = routes.split("\n").flatMap((line) => {
    const [name, , gateway = ""] = line.split("\t");
    const isOne = name === nic && /^[0-9A-F]{8}$/.test(gateway) && gateway !== "00000000";
    if (!isOne) return [];
    const bytes = Buffer.from(gateway, "hex");
    return (endianness() === "LE" ? bytes.reverse() : bytes).join(".");
  });
  return [...new Set(gateways)];
}

function findUnknownHost(nic: string, known: readonly { readonly ip: string }[]): string | null {
  const own = addressesOn(nic);
  const taken = new Set([...known.map(({ ip }) => ip), ...own.map(({ address }) => address)]);
  const cidr = own.find((each) => each.family === "IPv4" && !each.cidr?.endsWith("/32"))?.cidr;
  return cidr === undefined || cidr === null ? null : findFreeHost(cidr, taken);
}

/** The highest host of an IPv4 subnet such as `10.0.0.5/24` that is not in `taken`, or null. */
export function findFreeHost(cidr: string, taken: ReadonlySet<string>): string | null {
  const [address, length] = cidr.split("/");
  const prefixLength = Number(length);
  if (address === undefined || !(prefixLength > 0 && prefixLength < 31)) return null;
  const value = address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
  const size = 2 ** (32 - prefixLength);
  const network = value - (value % size);
  const triesMax = Math.min(size - 2, FREE_HOSTS_TRIED_MAX);
  for (let tried = 0; tried < triesMax; tried++) {
    const host = network + size - 2 - tried;
    const text = [24, 16, 8, 0].map((shift) => Math.floor(host / 2 ** shift) % 256).join(".");
    if (!taken.has(text)) return text;
  }
  return null;
}

/**
 * Makes the kernel announce all addresses of this family that the NIC has when its turn has come.
 * False: the driver refused.
 */
export function advertiseAll({ ip, nic }: Place, neighbours: NeighbourTable): Promise<boolean> {
  const path = NOTIFY_SWITCHES[isIPv6(ip) ? "ipv6" : "ipv4"];
  const key = `${path} ${nic}`;
  const next = nextRuns.get(key);
  if (next !== undefined) return next;
  const run = lastAdvertising.then(() => {
    nextRuns.delete(key);
    return whileOn(path, () => neighbours.setOwnMac?.(nic) ?? setOwnMac(nic));
  });
  lastAdvertising = run.then(() => waitMs(KERNEL_PAUSE_MS));
  nextRuns.set(key, run);
  return run;
}

/** Does the work while a switch of the kernel is on. False: either of the two failed. */
async function whileOn(path: string, work: () => Promise<boolean>): Promise<boolean> {
  const descriptor = openSwitch(path);
  if (descriptor === null) return false;
  try {
    const value = Buffer.alloc(1);
    readSync(descriptor, value, 0, 1, 0);
    const wasOff = value.toString() === "0";
    if (wasOff) writeSync(descriptor, "1", 0);
    return await work().finally(() => wasOff && writeSync(descriptor, "0", 0));
  } catch {
    return false; // `ip` did not answer.
  }
}

function openSwitch(path: string): number | null {
  try {
    const descriptor = switches.get(path) ?? openSync(path, "r+");
    switches.set(path, descriptor);
    return descriptor;
  } catch {
    return null; // A kernel without IPv6, or a container that forbids it.
  }
}

async function setOwnMac(nic: string): Promise<boolean> {
  const mac = addressesOn(nic)[0]?.mac;
  if (mac === undefined) return false;
  const words = ["link", "set", "dev", nic, "address", mac];
  return isDone(await runCommand("ip", words, { timeoutMs: LINK_TIMEOUT_MS }));
}

/** Solicits known neighbours from the address, so that they learn its new hardware address. */
async function solicitIpv6Neighbours(request: Place, neighbours: NeighbourTable): Promise<void> {
  const known = await neighbours.list(request.nic, performance.now());
  for (const { ip } of known.slice(0, NEIGHBOURS_SOLICITED_MAX)) {
    if (!isIPv6(ip) || ip.startsWith("fe80:")) continue;
    await neighbours.forget(ip, request.nic);
    await sendEmptyDatagram({ to: ip, from: request.ip });
  }
}

function addressesOn(nic: string): readonly NetworkInterfaceInfo[] {
  return Object.entries(readInterfaces()).flatMap(([name, found = []]) =>
    nicOf(name) === nic ? found : [],
  );
}

/** Node.js lists an address with a label under the label, such as `eth0:vip`. */
export function nicOf(name: string): string | undefined {
  return name.split(":", 1)[0];
}
