/**
 * Finds out who on the link answers for an address. Without raw sockets: the kernel is made to ask.
 */

import { createSocket, type Socket } from "node:dgram";
import { isIPv6 } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import { codeOf } from "../../base/index.ts";
import { runCommand, waitMs } from "../child-process.ts";
import { isDone } from "../command-result.ts";
import { findProgram } from "../find-program.ts";
import { findFixedMac, isInSubnet, parseArping } from "../host-checks/index.ts";
import { recallInterfaces, shownIpv6 } from "../host-checks/local-addresses.ts";
import { readText } from "../host-checks/read-files.ts";
import { parseJsonRecords } from "../json-records.ts";
import { CannotProbeError } from "../kernel-addresses.ts";

const ARP_TABLE_FILE = "/proc/net/arp";
const POLL_MIN_MS = 3;
/** A healthy link answers within 1 ms. */
const ANSWER_LEAST_MS = 2;
/** Number of polls within the time to wait for an answer. */
const POLLS = 10;
/** Time for which one reading of the kernel's table, however long it is, answers many requests. */
const ARP_TABLE_FRESH_MS = 3;
/** The same for the interfaces of this host, which hardly ever change. */
const OWN_FRESH_MS = 100;
/** Bits of the flags in /proc/net/arp: the hardware address is known; it was set by hand. */
const ARP_COMPLETE = 0x2;
const ARP_PERMANENT = 0x4;

/** A neighbour as the kernel remembers it; `mac` is null while no answer has come. */
export interface Neighbour {
  readonly ip: string;
  readonly mac: string | null;
  /** True when it has answered a request a moment ago. */
  readonly isReachable: boolean;
}

/** The kernel's neighbours of both families. A method rejects only when `ip` does not answer. */
export interface NeighbourTable {
  /** Forgets a neighbour, in whatever state; does nothing if it is not there. */
  forget(ip: string, nic: string): Promise<void>;
  /**
   * The neighbours of a NIC, read at `since` on `performance.now` at the earliest; none when they
   * cannot be read. Callers that wait for an answer may share one reading.
   */
  list(nic: string, since: number): Promise<readonly Neighbour[]>;
  /** The same with those that were asked and have not answered. Absent: `list` has them, too. */
  listAsked?(nic: string): Promise<readonly Neighbour[]>;
  /**
   * Makes the kernel ask the link for an address, without a new process or socket. False: it was
   * refused, or `ip` is older than 5.16. Only a table with a long-lived `ip` has it.
   */
  request?(ip: string, nic: string): Promise<boolean>;
  /** Sets the hardware address of a NIC to the value that it has; otherwise like `request`. */
  setOwnMac?(nic: string): Promise<boolean>;
}

/** One line of /proc/net/arp. */
export interface ArpEntry {
  readonly ip: string;
  readonly isComplete: boolean;
  readonly isPermanent: boolean;
  readonly mac: string;
  readonly nic: string;
}

/** The query of `whoHas`. `waitMs` bounds the wait for an answer. */
export interface WhoHasQuery {
  readonly ip: string;
  readonly nic: string;
  readonly waitMs: number;
  /**
   * Number of requests in that time, because each request and each answer may be lost; 1 by
   * default. A busy host takes longer rather than send fewer.
   */
  readonly requests?: number;
}

interface ArpTable {
  /** The time when the reading began, and the time when it had ended. */
  readonly readAt: number;
  readonly endedAt: number;
  /** Null: it could not be read, as without a free descriptor. */
  readonly entries: ReadonlyMap<string, ArpEntry> | null;
}

interface OwnLinks {
  readonly readAt: number;
  readonly macs: ReadonlySet<string>;
  readonly nics: ReturnType<typeof recallInterfaces>;
}

let arpTable: ArpTable | null = null;
let ownLinks: OwnLinks | null = null;

/**
 * Asks the link who has the address: the MAC that answers first, in lower case, or null when no
 * answer comes within `waitMs` (also when the address is this host's own).
 * Rejects when the table does: that is no silence. A remembered neighbour is forgotten first, so
 * that only an answer given to this request counts.
 */
export async function whoHas(
  asked: WhoHasQuery,
  neighbours: NeighbourTable,
): Promise<string | null> {
  const fixed = findFixedMac(asked.nic);
  const [ip, nic] = [isIPv6(asked.ip) ? shownIpv6(asked.ip) : asked.ip, fixed?.parent ?? asked.nic];
  const query = { ...asked, ip, nic };
  const { macs, nics } = readOwnLinks();
  // An answer from a fixed MAC address is the peer's.
  const own = fixed === null ? macs : new Set([...macs].filter((mac) => mac !== fixed.mac));
  // A host may have hundreds of addresses that are no subnet.
  const has = ({ address, family, cidr }: NetworkInterfaceInfo): boolean =>
    cidr?.endsWith(family === "IPv6" ? "/128" : "/32") ? address === ip : isInSubnet(ip, cidr);
  const isInside = nic === "lo" || (nics[nic] ?? []).some(has);
  if (!isInside && !isIPv6(ip) && findProgram("arping") !== null) {
    const heard = await askByArping(ip, nic, query.waitMs);
    if (heard !== NOT_STARTED) return heard;
    // The kernel asks in its place, but needs a sender that the holder accepts.
    const hasSender = nics[nic]?.some(({ family }) => family === "IPv4") === true;
    if (!hasSender) throw new Error(`arping -I ${nic}: no request was sent`);
  }
  const isRouted = isInside || (await hasLinkRoute(query));
  const count = query.requests ?? 1;
  const gapMs = query.waitMs / count;
  const beganAt = performance.now();
  for (let turn = 1; ; turn++) {
    await forget(query, neighbours);
    if (!(await sendRequest(query, neighbours, isRouted))) {
      if (!isIPv6(ip)) return askWithoutKernel(query);
      await solicit(query);
    }
    // The time counts from the request on: on a busy host its preparation alone may take as long
    // as the wait. All requests but the last wait less, to make up for that.
    const askedAt = performance.now();
    const leastMs = turn < count ? Math.min(gapMs, ANSWER_LEAST_MS) : gapMs;
    const untilAt = Math.max(askedAt + leastMs, beganAt + turn * gapMs);
    const mac = await awaitAnswer(query, neighbours, own, untilAt);
    if (mac !== null || turn >= count) return mac;
  }
}

/** Forgets the neighbour: the kernel asks at once only if it has no entry, in any state. */
async function forget(query: WhoHasQuery, neighbours: NeighbourTable): Promise<void> {
  const { ip, nic } = query;
  if (!isIPv6(ip)) {
    const entries = readArpEntries(Number.NEGATIVE_INFINITY);
    if (entries?.has(`${nic} ${ip}`) !== false) await neighbours.forget(ip, nic);
    return;
  }
  const asked = neighbours.listAsked?.(nic) ?? neighbours.list(nic, Number.NEGATIVE_INFINITY);
  if ((await asked).some((each) => each.ip === ip)) await neighbours.forget(ip, nic);
}

/**
 * Makes the kernel ask for the hardware address, by a datagram if one can get there. False: no
 * request has gone out.
 */
async function sendRequest(
  { ip, nic }: WhoHasQuery,
  neighbours: NeighbourTable,
  isRouted: boolean,
): Promise<boolean> {
  const to = ip.startsWith("fe80:") ? `${ip}%${nic}` : ip;
  // The kernel resolves no address for a datagram that this host's firewall drops.
  if (isRouted && (await sendEmptyDatagram({ to, from: null })) === "passed") return true;
  return (await neighbours.request?.(ip, nic)) === true;
}

async function awaitAnswer(
  query: WhoHasQuery,
  neighbours: NeighbourTable,
  own: ReadonlySet<string>,
  untilAt: number,
): Promise<string | null> {
  const askedAt = performance.now();
  const pollMs = Math.max(POLL_MIN_MS, Math.floor(query.waitMs / POLLS));
  for (;;) {
    // The wait comes first: polling right after each of many requests would read the table once
    // for each.
    await waitMs(Math.max(0, Math.min(pollMs, Math.ceil(untilAt - performance.now()))));
    const isLast = performance.now() >= untilAt;
    // The last poll must not reuse a reading that was taken before the time was over.
    const since = isLast ? untilAt : askedAt;
    const mac = await findAnswer(query, neighbours, since);
    if (mac !== null && !own.has(mac)) return mac;
    if (isLast) return null;
  }
}

/** Parses /proc/net/arp; lines that are not understood are left out. */
export function parseArpTable(text: string): ArpEntry[] {
  return text
    .split("\n")
    .slice(1)
    .flatMap((line) => {
      const [ip, , flags, mac, , nic] = line.trim().split(/\s+/);
      if (ip === undefined || flags === undefined || mac === undefined || nic === undefined)
        return [];
      const isComplete = (Number(flags) & ARP_COMPLETE) !== 0;
      const isPermanent = (Number(flags) & ARP_PERMANENT) !== 0;
      return [{ ip, isComplete, isPermanent, mac: mac.toLowerCase(), nic }];
    });
}

/** Parses `ip -json neigh show`; what is not understood is left out. */
export function parseNeighbours(text: string): Neighbour[] {
  return (parseJsonRecords(text) ?? []).flatMap(({ dst: ip, state, lladdr }) => {
    if (typeof ip !== "string") return [];
    const states = Array.isArray(state) ? state : [];
    const isKnown = !states.includes("FAILED") && !states.includes("INCOMPLETE");
    const mac = isKnown && typeof lladdr === "string" ? lladdr.toLowerCase() : null;
    return [{ ip, mac, isReachable: states.includes("REACHABLE") }];
  });
}

/** The IPv4 neighbours of all NICs, read from the kernel; none without IPv4. */
export function readArpTable(): readonly ArpEntry[] {
  return parseArpTable(readText(ARP_TABLE_FILE));
}

/** Looks only at what was read after the request went out: an earlier answer may be old. */
async function findAnswer(
  { ip, nic }: WhoHasQuery,
  neighbours: NeighbourTable,
  askedAt: number,
): Promise<string | null> {
  const entries = isIPv6(ip) ? null : readArpEntries(askedAt);
  if (entries === null) {
    return (await neighbours.list(nic, askedAt)).find((each) => each.ip === ip)?.mac ?? null;
  }
  const entry = entries.get(`${nic} ${ip}`);
  return entry?.isComplete === true ? entry.mac : null;
}

/** The kernel's entries by `nic ip`, read after `since` and a moment ago at most. */
function readArpEntries(since: number): ArpTable["entries"] {
  const now = performance.now();
  const isFresh =
    arpTable !== null && arpTable.readAt > since && now - arpTable.endedAt < ARP_TABLE_FRESH_MS;
  if (!isFresh || arpTable === null) {
    // An empty table still has its heading.
    const text = readText(ARP_TABLE_FILE);
    const pairs = parseArpTable(text).map((entry) => [`${entry.nic} ${entry.ip}`, entry] as const);
    const entries = text === "" ? null : new Map(pairs);
    arpTable = { readAt: now, endedAt: performance.now(), entries };
  }
  return arpTable.entries;
}

function readOwnLinks(): OwnLinks {
  const readAt = performance.now();
  if (ownLinks === null || readAt - ownLinks.readAt >= OWN_FRESH_MS) {
    const nics = recallInterfaces();
    const macs = new Set(Object.values(nics).flatMap((nic) => nic?.map(({ mac }) => mac) ?? []));
    ownLinks = { readAt, macs, nics };
  }
  return ownLinks;
}

// Requests for an address that no datagram reaches: it is outside the interface's subnets, or this
// host's firewall drops the datagram. The silence that follows would prove nothing.

const SILENCES = 3;
const ROUND_MIN_MS = 25;
const ROUND_MAX_MS = 2000;
const COMMAND_TIMEOUT_MS = 5000;
/** Interfaces on which nobody can answer. */
const NO_LINK = /is down|not ARPable|not available|No such device/;
const NOT_STARTED = Symbol("not started");
const NO_ROOM = "no free process or file descriptor";

/**
 * Asks from 0.0.0.0: with `rp_filter` the holder would ignore a sender from another network.
 * Resolves to its MAC, or null. Rejects when no request goes out.
 */
async function askByArping(
  ip: string,
  nic: string,
  waitMs: number,
): Promise<string | null | typeof NOT_STARTED> {
  let roundMs = Math.max(ROUND_MIN_MS, Math.ceil(waitMs / SILENCES));
  for (let silences = 0; silences < SILENCES; ) {
    if (roundMs > ROUND_MAX_MS) throw new Error(`arping -I ${nic}: no request was sent`);
    // Its own limit counts whole seconds.
    const words = ["-s", "INT", String(roundMs / 1000), "arping", "-D", "-I", nic, ip];
    const options = { timeoutMs: COMMAND_TIMEOUT_MS, environment: { LC_ALL: "C" } };
    const result = await runCommand("timeout", words, options);
    if (result.kind === "notSpawned") return NOT_STARTED;
    const said = result.kind === "exited" ? result.stdout + result.stderr : "";
    const [heard] = parseArping(said);
    if (heard !== undefined || NO_LINK.test(said)) return heard?.mac ?? null;
    // On a busy host it may be ended before it has asked.
    if (/^Sent [1-9]/m.test(said)) silences += 1;
    else roundMs *= 2;
  }
  return null;
}

/** Asks for an IPv4 address by `arping`, whose packets pass no firewall of this host. */
async function askWithoutKernel({ ip, nic, waitMs }: WhoHasQuery): Promise<string | null> {
  if (findProgram("arping") === null) throw new CannotProbeError(nic, "arping");
  const heard = await askByArping(ip, nic, waitMs);
  if (heard === NOT_STARTED) throw new Error(`cannot ask who has it on ${nic}: ${NO_ROOM}`);
  return heard;
}

/** Sends a neighbour solicitation by a new process. The answer goes into the kernel's table. */
async function solicit({ ip, nic }: WhoHasQuery): Promise<void> {
  const entry = ["neigh", "replace", ip, "dev", nic];
  const used = await run("ip", ...entry, "use");
  if (isDone(used)) return;
  if (used.kind === "notSpawned") throw new Error(`cannot ask who has it on ${nic}: ${NO_ROOM}`);
  if (findProgram("ndptool") === null) throw new CannotProbeError(nic, "ndptool");
  // The kernel ignores an answer unless it has an entry that has not failed.
  const isAwaited = isDone(await run("ip", ...entry, "nud", "none"));
  const isSent = isAwaited && isDone(await run("ndptool", "-t", "ns", "-i", nic, "-T", ip, "send"));
  if (!isSent) throw new Error(`ndptool -i ${nic}: no request was sent`);
}

/** True if a datagram to the address would leave by this interface, and not to a gateway. */
async function hasLinkRoute({ ip, nic }: WhoHasQuery): Promise<boolean> {
  const route = await run("ip", "route", "get", ip);
  return isDone(route) && !/ via /.test(route.stdout) && route.stdout.includes(` dev ${nic} `);
}

function run(program: string, ...words: readonly string[]) {
  return runCommand(program, words, { timeoutMs: COMMAND_TIMEOUT_MS });
}

// Datagrams that only make the kernel resolve the address of their receiver.

/** The discard port: nothing has to listen there, only the address resolution matters. */
const DISCARD_PORT = 9;
/**
 * A datagram to an address without an answer stays in the kernel for seconds, and counts against
 * its socket's buffer. With more of them the next one would block, and no request would go out.
 */
const DATAGRAMS_OF_SOCKET_MAX = 32;

type Family = "udp4" | "udp6";

/** `passed`: the kernel has taken the datagram, or refused it for another reason than a filter. */
type Fate = "passed" | "filtered" | "noSocket";

/** One socket for what is sent at the same time: opening a socket costs more than its datagrams. */
interface SharedSocket {
  readonly socket: Socket;
  readonly open: Set<(fate: Fate) => void>;
  sent: number;
}

const sockets = new Map<Family, SharedSocket>();

/** Resolves when the kernel has taken the datagram or refused it. */
export function sendEmptyDatagram({
  to,
  from,
}: {
  readonly to: string;
  readonly from: string | null;
}): Promise<Fate> {
  const family = isIPv6(to.split("%")[0] ?? to) ? "udp6" : "udp4";
  return new Promise((resolve) => {
    const shared = from === null ? sharedSocket(family) : openSocket(family);
    const { socket, open } = shared;
    const done = (fate: Fate): void => {
      if (!open.delete(done)) return;
      resolve(fate);
      if (open.size === 0) close(family, shared);
    };
    open.add(done);
    shared.sent++;
    const send = (): void =>
      socket.send(Buffer.alloc(0), DISCARD_PORT, to, (error) =>
        done(codeOf(error) === "EPERM" ? "filtered" : "passed"),
      );
    if (from === null) send();
    else socket.bind(0, from, send);
  });
}

function sharedSocket(family: Family): SharedSocket {
  const current = sockets.get(family);
  if (current !== undefined && current.sent < DATAGRAMS_OF_SOCKET_MAX) return current;
  const next = openSocket(family);
  sockets.set(family, next);
  return next;
}

function openSocket(family: Family): SharedSocket {
  const shared: SharedSocket = { socket: createSocket(family), open: new Set(), sent: 0 };
  shared.socket.on("error", () => {
    // A socket that could not be opened calls none of its callbacks.
    for (const done of [...shared.open]) done("noSocket");
  });
  return shared;
}

function close(family: Family, shared: SharedSocket): void {
  if (sockets.get(family) === shared) sockets.delete(family);
  shared.socket.close();
}
