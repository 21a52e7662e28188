/**
 * The exchange between two `lbctl doctor`, as a pure machine: at each tick, each side sends a
 * packet on every way and reports in it what it has heard. So any way that still works carries the
 * results of the others.
 *
 *     calling ──first packet──▶ measuring ──both have all results──▶ parting ──10 ticks──▶ over
 */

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
import { asObject, parseJson } from "../../base/index.ts";
import { HOST_REPORT, type HostReport } from "./doctor-finding.ts";

export const TICK_MS = 50;
/** Time for which ways, stalls and clocks are measured. */
export const MEASURE_MS = 10_000;
/** Longest wait for the rest of the report after the measurement. */
const PART_MAX_MS = 5000;
/** Ticks for which a process keeps sending after both sides have all results. */
const LINGER_TICKS = 10;
/** With the rest of its packet, a part fits a path of 1280 bytes. Older releases send 600. */
const PART_CHARACTERS = 480;
const PART_ACCEPTED_CHARACTERS = 600;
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
export interface Moment {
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
  if (text.length > PART_ACCEPTED_CHARACTERS) return theirs;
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
