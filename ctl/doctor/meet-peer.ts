/** The sockets and the clock of a meeting with the `lbctl doctor` of the other host. */

import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { networkInterfaces } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { addressFamily, canonicalAddress } from "../../base/index.ts";
import { readText } from "../../resource-agents/host-checks/index.ts";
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

/** Nothing is sent to this port: it only serves to ask the kernel for a route. */
const ANY_PORT = 9;
/**
 * A host refuses at least once a second while its port is closed, so a longer pause means that the
 * port was open.
 */
const REFUSAL_PAUSE_MS = 4000;
/** The kernel's reasons why a link cannot be used: no route, no such address, no interface. */
export const LINK_DOWN: readonly string[] = ["ENETUNREACH", "EADDRNOTAVAIL", "ENODEV"];

export interface WayErrors {
  /**
   * `ECONNREFUSED`: nothing listens there. `EHOSTUNREACH`: a firewall there rejects packets.
   * `EPERM`: this host's firewall does. "": no error.
   */
  readonly last: string;
  /** True if something listened there for a while, although it sent nothing. */
  readonly wasOpen: boolean;
}

export interface Met {
  readonly meeting: Meeting;
  readonly errors: readonly WayErrors[];
  readonly self: SelfLook;
  readonly peerCommand: string;
}

export interface MeetingPlan {
  readonly ways: readonly Way[];
  readonly report: HostReport;
  readonly patienceMs: number;
  /** The command to run on the other host. */
  readonly peerCommand: string;
  /** Called once, when the first packet arrives. */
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
    // IPv6 reports a rejecting firewall as EACCES.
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
      for (const [way, packet] of packets.entries()) lines[way]?.send(packet);
      if (isOver(meeting, nowMs)) break;
      const canMeet = refusals.some(({ last }) => !LINK_DOWN.includes(last));
      if (meeting.metAtMs === null && (nowMs - beganMs >= patienceMs || !canMeet)) break;
      dueMs = nowMs + TICK_MS;
      await pause(TICK_MS);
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

/** Packets that arrived and reached no program, according to the kernel's counters. */
function readDrops(): Drops {
  const texts = ["snmp", "snmp6", "netstat"].map((name) => readText(`/proc/self/net/${name}`));
  const counters = parseCounters(texts.join("\n"));
  const count = (name: string): number => counters.get(name) ?? 0;
  const received = count("Ip.InReceives") + count("Ip6InReceives");
  const delivered = count("Ip.InDelivers") + count("Ip6InDelivers");
  const forwarded = count("Ip.ForwDatagrams") + count("Ip6OutForwDatagrams");
  const returnPathDropCount = count("TcpExt.IPReversePathFilter");
  const firewallDropCount = received - delivered - forwarded - returnPathDropCount;
  return { firewallDropCount, returnPathDropCount };
}

/** Parses counters of /proc/net: a line of names above a line of values, or one pair a line. */
export function parseCounters(text: string): ReadonlyMap<string, number> {
  const counters = new Map<string, number>();
  let names: readonly string[] = [];
  for (const line of text.split("\n")) {
    const [first = "", ...words] = line.trim().split(/\s+/);
    if (first === "") continue;
    if (!first.endsWith(":")) counters.set(first, Number(words[0]));
    else if (words.some((word) => /^[A-Z]/i.test(word))) names = words;
    else {
      const group = first.slice(0, -1);
      for (const [at, word] of words.entries()) counters.set(`${group}.${names[at]}`, Number(word));
    }
  }
  return counters;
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

/** Opens all ways or none: a port that is in use is refused before anything is sent. */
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

/** Skips a link that is down; the other links can still report it to the other host. */
function giveUp(error: unknown, index: number, events: LineEvents): Line {
  const code = systemCode(error);
  if (!LINK_DOWN.includes(code)) throw error;
  events.onRefused(index, code);
  return { send: () => {}, close: () => {} };
}

/** A connected socket receives only the other host's packets, and its ICMP refusals. */
async function openUnicast(index: number, way: Way, events: LineEvents): Promise<Line> {
  const { local, peer, port } = way;
  const socket = await bind(local, port);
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

/** Connects without sending anything; returns the error if there is no route, else null. */
function connect(socket: Socket, peer: string, port: number): Promise<Error | null> {
  return new Promise((resolve) => {
    // Node.js passes an error to this callback, although its types do not say so.
    socket.connect(port, peer, (...given: readonly unknown[]) => {
      resolve(given[0] instanceof Error ? given[0] : null);
    });
  });
}

/** One socket listens to the group; another sends to it from the address of the link. */
async function openGroup(index: number, way: Way, events: LineEvents): Promise<Line> {
  const { local, peer, port, group } = way;
  const to = group ?? peer;
  const [hearing, sending] = [await bind(to, port), await bind(local, 0)];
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

function bind(address: string, port: number): Promise<Socket> {
  const socket = createSocket(addressFamily(address) === 6 ? "udp6" : "udp4");
  // The socket of a link that was only half opened must not keep this process alive.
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

/** The interface of an address, as multicast calls name it: the address, or `::%eth0` in IPv6. */
function interfaceOf(local: string): string {
  if (addressFamily(local) !== 6) return local;
  const wanted = canonicalAddress(local);
  const found = Object.entries(networkInterfaces()).find(([, all = []]) =>
    all.some(({ address }) => canonicalAddress(address) === wanted),
  );
  return `::%${found?.[0] ?? ""}`;
}
