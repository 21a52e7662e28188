/** The sockets and the clock of a meeting with the `lbctl doctor` of the other host. */
import { randomBytes } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { networkInterfaces } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import {
  COUNT,
  FLAG,
  hasShape,
  INTEGER,
  list,
  nullable,
  object,
  TEXT,
  type ValueOf,
} from "../../agent/core/model/index.ts";
import { PACKET_SENT_BYTES_MAX } from "../../agent/wire/index.ts";
import { addressFamily, asObject, canonicalAddress, parseJson } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { CtlError, EXIT, refused, systemCode } from "../ctl-error.ts";
import { HOST_REPORT, type HostReport } from "./doctor-finding.ts";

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

// The exchange between two `lbctl doctor`, as a pure machine: at each tick, each side sends a
// packet on every way and reports in it what it has heard. So any way that still works carries the
// results of the others.
//
//     calling ──first packet──▶ measuring ──both have all results──▶ parting ──10 ticks──▶ over

export const TICK_MS = 50;
/** Time for which ways, stalls and clocks are measured. */
export const MEASURE_MS = 10_000;
/** Longest wait for the rest of the report after the measurement. */
const PART_MAX_MS = 5000;
/** Ticks for which a process keeps sending after both sides have all results. */
const LINGER_TICKS = 10;
/** With the rest of its packet, a part fits a path of 1280 bytes. */
const PART_CHARACTERS = 480;
const PARTS_MAX = 100;
const SAMPLES_MAX = 400;
/** This many packets from an lb-agent end the wait for a doctor. */
const FOREIGN_MAX = 10;
/** Every fifth packet is large; losses are counted from the others. */
const LARGE_EVERY = 5;

/** One way to the other host: a port on a link, by unicast or to a group. */
export interface Way {
  readonly local: string;
  readonly peer: string;
  readonly port: number;
  /** Null: unicast. */
  readonly group: string | null;
  /** Largest UDP payload that fits the MTU of this link. */
  readonly bytesMax: number;
}

const HEARD = object({
  /** Index of the way, which is the same in both hosts' lists. */
  way: COUNT,
  /** Ticks of the first and the last packet, and the number of small packets received. */
  first: COUNT,
  last: COUNT,
  count: COUNT,
  largest: COUNT,
  /** The largest size that the other host tried. */
  tried: COUNT,
});

export type Heard = ValueOf<typeof HEARD>;

const SELF = object({
  /** Longest stall of the process. */
  stallMs: COUNT,
  /** Packets that the host's kernel has dropped since the meeting began. */
  firewallDropCount: COUNT,
  returnPathDropCount: COUNT,
});

/** Observations of a process about its own host during the meeting. */
export type SelfLook = ValueOf<typeof SELF>;

const PACKET = object({
  doctor: COUNT,
  /** Distinguishes a restarted process from the previous one. */
  from: TEXT,
  tick: COUNT,
  tried: COUNT,
  sentUs: COUNT,
  wallMs: COUNT,
  /** Echoes the last packet received on this way. */
  echo: nullable(object({ sentUs: COUNT, heldUs: INTEGER })),
  heard: list(HEARD, 16),
  self: SELF,
  hasAll: FLAG,
  part: nullable(object({ number: COUNT, total: COUNT, text: TEXT })),
});

type Packet = ValueOf<typeof PACKET>;

const PROTOCOL = 1;

/** The state of the exchange, with everything that is known about the other process. */
export interface Meeting {
  readonly id: string;
  readonly ways: readonly Way[];
  readonly parts: readonly string[];
  readonly tick: number;
  /** The next part of the report to send: the same on all ways, because some may be blocked. */
  readonly nextPart: number;
  readonly metAtMs: number | null;
  readonly peerId: string;
  readonly heard: ReadonlyMap<number, Heard>;
  /** The last packet on each way, for its echo. */
  readonly lastOn: ReadonlyMap<number, { readonly sentUs: number; readonly atUs: number }>;
  /** Round trips on each way, in microseconds. */
  readonly tripsUs: ReadonlyMap<number, readonly number[]>;
  /** The other host's clock minus this one's, measured on the quickest round trip. */
  readonly clock: { readonly aheadMs: number; readonly tripUs: number } | null;
  readonly theirs: ReadonlyMap<number, string>;
  readonly last: Packet | null;
  readonly report: HostReport | null;
  readonly partedTick: number | null;
  /** Packets from the other host that no doctor of this release sends. */
  readonly foreignCount: number;
}

/** A moment on both the monotonic clock and the wall clock. */
interface Moment {
  readonly nowUs: number;
  readonly wallMs: number;
}

/** Starts a meeting. `id` is a random text that identifies this process. */
export function openMeeting(id: string, ways: readonly Way[], report: HostReport): Meeting {
  const text = JSON.stringify(report);
  const parts = Array.from({ length: Math.ceil(text.length / PART_CHARACTERS) }, (_, index) =>
    text.slice(index * PART_CHARACTERS, (index + 1) * PART_CHARACTERS),
  );
  return { ...NOTHING_HEARD, id, ways, parts, tick: 0, nextPart: 0, foreignCount: 0 };
}

const NOTHING_HEARD = {
  metAtMs: null,
  peerId: "",
  heard: new Map(),
  lastOn: new Map(),
  tripsUs: new Map(),
  clock: null,
  theirs: new Map(),
  last: null,
  report: null,
  partedTick: null,
} as const;

/** Processes a received packet. An invalid one is counted and has no other effect. */
export function hear(
  meeting: Meeting,
  { way, bytes }: { readonly way: number; readonly bytes: Uint8Array },
  { nowUs, wallMs }: Moment,
): Meeting {
  const packet = parsePacket(bytes);
  if (packet === null) return { ...meeting, foreignCount: meeting.foreignCount + 1 };
  if (packet.from === meeting.id) return meeting;
  // The other side restarted: what its previous process heard says nothing about this one.
  const known = packet.from === meeting.peerId ? meeting : { ...meeting, ...NOTHING_HEARD };
  const { tick, tried, sentUs, echo, part } = packet;
  const before = known.heard.get(way) ?? { way, first: tick, last: tick, count: 0, largest: 0 };
  const heard: Heard = {
    ...before,
    tried,
    last: Math.max(before.last, tick),
    count: before.count + (isLarge(tick) ? 0 : 1),
    largest: Math.max(before.largest, bytes.length),
  };
  const tripUs = echo === null ? -1 : nowUs - echo.sentUs - echo.heldUs;
  const trips = known.tripsUs.get(way) ?? [];
  const isTimed = tripUs >= 0 && trips.length < SAMPLES_MAX;
  const isQuickest = tripUs >= 0 && tripUs < (known.clock?.tripUs ?? Number.MAX_VALUE);
  const aheadMs = Math.round(packet.wallMs + tripUs / 2000 - wallMs);
  const theirs = part === null ? known.theirs : withPart(known.theirs, part);
  return {
    ...known,
    peerId: packet.from,
    metAtMs: known.metAtMs ?? nowUs / 1000,
    heard: new Map([...known.heard, [way, heard]]),
    lastOn: new Map([...known.lastOn, [way, { sentUs, atUs: nowUs }]]),
    tripsUs: isTimed ? new Map([...known.tripsUs, [way, [...trips, tripUs]]]) : known.tripsUs,
    clock: isQuickest ? { aheadMs, tripUs } : known.clock,
    theirs,
    last: packet.tick >= (known.last?.tick ?? 0) ? packet : known.last,
    report: known.report ?? joinParts(theirs, part?.total ?? 0),
  };
}

/** The packets of one tick, one per way. */
export function speak(
  meeting: Meeting,
  self: SelfLook,
  { nowUs, wallMs }: Moment,
): readonly [Meeting, readonly Uint8Array[]] {
  const { tick, ways, parts, lastOn } = meeting;
  const hasAll = isMeasured(meeting, nowUs / 1000) && meeting.report !== null;
  const isParting = hasAll && meeting.last?.hasAll === true;
  const number = meeting.nextPart % parts.length;
  const hasPart = tick % 2 === 1 && !isLarge(tick);
  const packets = ways.map((way, index) => {
    const heardLast = lastOn.get(index);
    const packet: Packet = {
      doctor: PROTOCOL,
      from: meeting.id,
      tick,
      tried: Math.max(way.bytesMax, PACKET_SENT_BYTES_MAX),
      sentUs: Math.round(nowUs),
      wallMs,
      echo:
        heardLast === undefined
          ? null
          : { sentUs: heardLast.sentUs, heldUs: Math.round(nowUs - heardLast.atUs) },
      heard: [...meeting.heard.values()],
      self,
      hasAll,
      part: hasPart ? { number, total: parts.length, text: parts[number] ?? "" } : null,
    };
    return encodePacket(packet, sizeAt(tick, way));
  });
  const partedTick = meeting.partedTick ?? (isParting ? tick : null);
  const nextPart = hasPart ? number + 1 : number;
  return [{ ...meeting, tick: tick + 1, nextPart, partedTick }, packets];
}

/** True once both sides have all results, the time is up, or another program answers. */
export function isOver(meeting: Meeting, nowMs: number): boolean {
  if (meeting.metAtMs === null) return meeting.foreignCount >= FOREIGN_MAX;
  if (meeting.partedTick !== null) return meeting.tick - meeting.partedTick >= LINGER_TICKS;
  return nowMs - meeting.metAtMs >= MEASURE_MS + PART_MAX_MS;
}

/** The percentage of small packets that were lost. */
export function lossPercent({ first, last, count }: Heard): number {
  const ticks = last - first + 1;
  const large = Math.floor((last + 1) / LARGE_EVERY) - Math.floor(first / LARGE_EVERY);
  const sent = ticks - large;
  return sent <= 0 ? 0 : Math.max(0, Math.round((1 - count / sent) * 100));
}

function isMeasured({ metAtMs }: Meeting, nowMs: number): boolean {
  return metAtMs !== null && nowMs - metAtMs >= MEASURE_MS;
}

function isLarge(tick: number): boolean {
  return tick % LARGE_EVERY === LARGE_EVERY - 1;
}

/** Large packets alternate between the cluster's largest size and the link's; 0: no padding. */
function sizeAt(tick: number, { bytesMax }: Way): number {
  if (!isLarge(tick)) return 0;
  const isFull = Math.floor(tick / LARGE_EVERY) % 2 === 1;
  return isFull ? Math.max(bytesMax, PACKET_SENT_BYTES_MAX) : PACKET_SENT_BYTES_MAX;
}

/** Pads the packet to `size` with spaces, which JSON ignores. */
function encodePacket(packet: Packet, size: number): Uint8Array {
  const bytes = Buffer.from(JSON.stringify(packet));
  const blanks = Math.max(0, size - bytes.length);
  return blanks === 0 ? bytes : Buffer.concat([bytes, Buffer.alloc(blanks, " ")]);
}

function parsePacket(bytes: Uint8Array): Packet | null {
  const value = parseJson(Buffer.from(bytes).toString("utf8"));
  return hasShape(PACKET, value) && value.doctor === PROTOCOL ? value : null;
}

function withPart(
  theirs: ReadonlyMap<number, string>,
  { number, total, text }: NonNullable<Packet["part"]>,
): ReadonlyMap<number, string> {
  if (total > PARTS_MAX || number >= total || theirs.has(number)) return theirs;
  if (text.length > PART_CHARACTERS) return theirs;
  return new Map([...theirs, [number, text]]);
}

function joinParts(theirs: ReadonlyMap<number, string>, total: number): HostReport | null {
  if (total === 0 || theirs.size < total) return null;
  const texts = Array.from({ length: total }, (_, number) => theirs.get(number) ?? "");
  return parseReport(texts.join(""));
}

/** Parses a report, ignoring members that later releases add; null: invalid. */
export function parseReport(text: string): HostReport | null {
  const { name, release, settings, findings } = asObject(parseJson(text));
  const known = { name, release, settings, findings };
  return hasShape(HOST_REPORT, known) ? known : null;
}
