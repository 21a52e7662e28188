/** The sockets and the clock of a meeting with the `lbctl doctor` of the other host. */
import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { addressFamily, canonicalAddress } from "../../agent/wire/index.ts";
import { CtlError, EXIT, refused, systemCode } from "../ctl-error.ts";
import type { HostReport } from "./doctor-finding.ts";
import {
  hear,
  isOver,
  type Meeting,
  type Moment,
  openMeeting,
  type SelfLook,
  speak,
  TICK_MS,
  type Way,
} from "./meeting.ts";

/** Port that is never sent to: the kernel is asked for a route alone. */
const ANY_PORT = 9;
/** A host refuses at least once a second while nothing listens on the port. */
const REFUSAL_PAUSE_MS = 4000;
/** The kernel's reasons why a link cannot be used: no route, no such address, no interface. */
export const LINK_DOWN: readonly string[] = ["ENETUNREACH", "EADDRNOTAVAIL", "ENODEV"];

/** Errors that the kernel reported for one way. */
export interface WayErrors {
  /**
   * `ECONNREFUSED`: nothing listens there. `EHOSTUNREACH`: a firewall there rejects packets.
   * `EPERM`: this host's firewall does. "": no error.
   */
  readonly last: string;
  /** True if something listened there for a while, although it sent nothing. */
  readonly wasOpen: boolean;
}

/** The end of a meeting. */
export interface Met {
  readonly meeting: Meeting;
  readonly errors: readonly WayErrors[];
  readonly self: SelfLook;
  readonly peerCommand: string;
}

/** The meeting to hold. */
export interface MeetingPlan {
  readonly ways: readonly Way[];
  readonly report: HostReport;
  /** Longest wait for the other one. */
  readonly patienceMs: number;
  /** The command to run on the other host. */
  readonly peerCommand: string;
  /** Called once, when the first packet has come. */
  readonly onMet: () => void;
}

/** The address of this host from which packets go to another one. Throws when there is no route. */
export async function localAddressTo(peer: string): Promise<string> {
  const socket = createSocket(addressFamily(peer) === 6 ? "udp6" : "udp4");
  try {
    const error = await connect(socket, peer, ANY_PORT);
    if (error === null) return socket.address().address;
    throw refused(`--peer ${peer}: no route from this host (${systemCode(error)})`);
  } finally {
    socket.close();
  }
}

/** Calls the other host until both have all results, or until the wait for an answer times out. */
export async function meetPeer(plan: MeetingPlan): Promise<Met> {
  const { ways, report, patienceMs, peerCommand, onMet } = plan;
  let meeting = openMeeting(randomBytes(8).toString("hex"), ways, report);
  const refusals = ways.map(() => ({ last: "", atMs: 0, wasOpen: false }));
  const onPacket = (way: number, bytes: Uint8Array): void => {
    const isFirst = meeting.metAtMs === null;
    meeting = hear(meeting, { way, bytes }, readMoment());
    if (isFirst && meeting.metAtMs !== null) onMet();
  };
  const onRefused = (way: number, code: string): void => {
    const refusal = refusals[way];
    if (refusal === undefined) return;
    const nowMs = performance.now();
    if (refusal.last !== "" && nowMs - refusal.atMs > REFUSAL_PAUSE_MS) refusal.wasOpen = true;
    // IPv6 has another code for a firewall that refuses.
    Object.assign(refusal, { last: code === "EACCES" ? "EHOSTUNREACH" : code, atMs: nowMs });
  };
  const lines = await openLines(ways, { onPacket, onRefused });
  const [beganMs, before] = [performance.now(), readDrops()];
  let [dueMs, self] = [beganMs, NOTHING_SEEN];
  try {
    for (;;) {
      const nowMs = performance.now();
      self = lookAtSelf(before, Math.max(self.stallMs, nowMs - dueMs));
      const [next, packets] = speak(meeting, self, readMoment());
      meeting = next;
      packets.forEach((packet, way) => {
        lines[way]?.send(packet);
      });
      if (isOver(meeting, nowMs)) break;
      const canMeet = refusals.some(({ last }) => !LINK_DOWN.includes(last));
      if (meeting.metAtMs === null && (nowMs - beganMs >= patienceMs || !canMeet)) break;
      dueMs = nowMs + TICK_MS;
      await new Promise((resolve) => {
        setTimeout(resolve, TICK_MS);
      });
    }
  } finally {
    for (const { close } of lines) close();
  }
  return { meeting, errors: refusals, self, peerCommand };
}

const NOTHING_SEEN: SelfLook = { stallMs: 0, firewallDropCount: 0, returnPathDropCount: 0 };

type Drops = Omit<SelfLook, "stallMs">;

function lookAtSelf(before: Drops, stallMs: number): SelfLook {
  const now = readDrops();
  const since = (name: keyof Drops): number => Math.max(0, now[name] - before[name]);
  return {
    stallMs: Math.round(stallMs),
    firewallDropCount: since("firewallDropCount"),
    returnPathDropCount: since("returnPathDropCount"),
  };
}

/** Packets that came off the wire and reached no program, by the kernel's counters. */
function readDrops(): Drops {
  const [ip, ip6, more] = ["snmp", "snmp6", "netstat"].map((name) => parseCounters(readNet(name)));
  const count = (from: Counters | undefined, name: string): number => from?.get(name) ?? 0;
  const returnPathDropCount = count(more, "TcpExt.IPReversePathFilter");
  const lost = ["InReceives", "InDelivers", "ForwDatagrams"].map((name) => {
    const name6 = name.replace("Forw", "OutForw");
    return count(ip, `Ip.${name}`) + count(ip6, `Ip6${name6}`);
  });
  const [came = 0, delivered = 0, forwarded = 0] = lost;
  const firewallDropCount = came - delivered - forwarded - returnPathDropCount;
  return { firewallDropCount, returnPathDropCount };
}

type Counters = ReadonlyMap<string, number>;

/** Counters of /proc/net: a line of names above one of values, or a name and a value a line. */
export function parseCounters(text: string): Counters {
  const counters = new Map<string, number>();
  let names: readonly string[] = [];
  for (const line of text.split("\n")) {
    const [first = "", ...words] = line.trim().split(/\s+/);
    if (first === "") continue;
    if (!first.endsWith(":")) counters.set(first, Number(words[0]));
    else if (words.some((word) => /^[A-Z]/i.test(word))) names = words;
    else
      words.forEach(
        (word, index) => void counters.set(`${first.slice(0, -1)}.${names[index]}`, Number(word)),
      );
  }
  return counters;
}

function readNet(name: string): string {
  try {
    return readFileSync(`/proc/self/net/${name}`, "utf8");
  } catch {
    return ""; // No IPv6.
  }
}

function readMoment(): Moment {
  return { nowUs: Math.round(performance.now() * 1000), wallMs: Date.now() };
}

interface Line {
  readonly send: (packet: Uint8Array) => void;
  readonly close: () => void;
}

interface LineEvents {
  readonly onPacket: (way: number, bytes: Uint8Array) => void;
  readonly onRefused: (way: number, code: string) => void;
}

/** Opens all, or none: a port that is taken is refused before anything is sent. */
async function openLines(ways: readonly Way[], events: LineEvents): Promise<readonly Line[]> {
  const lines: Line[] = [];
  try {
    for (const [index, way] of ways.entries()) {
      const open = way.group === null ? openUnicast : openGroup;
      lines.push(await open(index, way, events).catch((error) => giveUp(error, index, events)));
    }
    return lines;
  } catch (error) {
    for (const { close } of lines) close();
    throw error;
  }
}

/** A link that is down leaves the others, which can tell it to the other host. */
function giveUp(error: unknown, index: number, events: LineEvents): Line {
  const code = systemCode(error);
  if (!LINK_DOWN.includes(code)) throw error;
  events.onRefused(index, code);
  return { send: () => {}, close: () => {} };
}

/** The kernel gives a connected socket packets of the other host alone, and its refusals. */
async function openUnicast(index: number, way: Way, events: LineEvents): Promise<Line> {
  const { local, peer, port } = way;
  const socket = await bind(local, way);
  const failure = await connect(socket, peer, port);
  if (failure !== null) {
    socket.close();
    throw failure;
  }
  const refuse = (error: Error | null): void => {
    if (error !== null) events.onRefused(index, systemCode(error));
  };
  socket.on("error", refuse);
  socket.on("message", (bytes) => events.onPacket(index, bytes));
  return { send: (packet) => socket.send(packet, refuse), close: () => socket.close() };
}

/** Returns the reason why there is no way to it; null: there is one. Nothing is sent. */
function connect(socket: Socket, peer: string, port: number): Promise<Error | null> {
  return new Promise((resolve) => {
    // The types do not know that an error comes here too.
    socket.connect(port, peer, (...given: readonly unknown[]) => {
      resolve(given[0] instanceof Error ? given[0] : null);
    });
  });
}

/** One socket hears the group; another one sends to it, from the address of the link. */
async function openGroup(index: number, way: Way, events: LineEvents): Promise<Line> {
  const { local, peer, port, group } = way;
  const to = group ?? peer;
  const [hearing, sending] = [await bind(to, way), await bind(local, { ...way, port: 0 })];
  const nic = interfaceOf(local);
  hearing.addMembership(to, nic);
  sending.setMulticastInterface(nic);
  sending.setMulticastLoopback(false);
  const sender = canonicalAddress(peer);
  hearing.on("message", (bytes, { address }) => {
    if (canonicalAddress(address.split("%")[0] ?? "") === sender) events.onPacket(index, bytes);
  });
  return {
    send: (packet) => sending.send(packet, port, to, () => {}),
    close: () => {
      hearing.close();
      sending.close();
    },
  };
}

function bind(address: string, { port }: Pick<Way, "port">): Promise<Socket> {
  const socket = createSocket(addressFamily(address) === 6 ? "udp6" : "udp4");
  // One of a link that is given up half-way does not keep this process alive.
  socket.unref();
  return new Promise((resolve, reject) => {
    socket.once("error", (error) => {
      socket.close();
      reject(explain(error, `${address} port ${port}`));
    });
    socket.bind({ address, port, exclusive: true }, () => {
      socket.removeAllListeners("error");
      resolve(socket);
    });
  });
}

function explain(error: Error, place: string): Error {
  const code = systemCode(error);
  if (code === "EADDRINUSE") {
    const what = "in use by another program, such as lb-agent or another lbctl doctor";
    return new CtlError(EXIT.failed, `${place}: ${what}; free it first`);
  }
  if (LINK_DOWN.includes(code)) return error;
  return new CtlError(EXIT.failed, `${place}: ${error.message}`);
}

/** Name of an address's interface in multicast calls: the address itself, or `::%eth0` in IPv6. */
function interfaceOf(local: string): string {
  if (addressFamily(local) !== 6) return local;
  const wanted = canonicalAddress(local);
  const found = Object.entries(networkInterfaces()).find(([, all = []]) =>
    all.some(({ address }) => canonicalAddress(address) === wanted),
  );
  return `::%${found?.[0] ?? ""}`;
}
