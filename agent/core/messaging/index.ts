// One end of a channel is open from the start; it breaks when the peer breaks the rules, and ends
// with its ring: the owner drops the state and opens another one.

import { earlier, earliest, type Instant, type Step, unchanged } from "../../../base/index.ts";
import { isSameRing, type MessagePacket, type RingId } from "../model/index.ts";

/** Packets are sent again every 200 ms: this many go unheard for five seconds. */
const UNHEARD_TRIES = 25;

/** Answers within this time show that small packets still arrive. */
const ANSWERED_WITHIN_MS = 3000;

/** A repeat of the first packet, without its bytes. Every release acknowledges it again. */
const PROBE: Fragment = { sequence: 1, index: 0, count: 1, bytes: new Uint8Array(0) };

/** Faults between two nodes whose tokens arrive. */
export type ChannelTrouble = "portBlocked" | "largePacketsLost" | "messagesLost";

/** Result of `sendText`. A refused text leaves the channel as it was. */
export type SendResult =
  | ({ readonly kind: "queued" } & ChannelStep)
  | { readonly kind: "refused"; readonly reason: "textTooLong" | "queueFull" };

/** A channel between the two members of one ring; both ends open theirs with mirrored ends. */
export function openChannel(ends: ChannelEnds): Channel {
  return {
    ends,
    waiting: [],
    inFlight: [],
    queuedBytes: 0,
    nextSequence: 1,
    received: 0,
    early: [],
    partial: [],
    isAckDue: false,
    isAckHeld: false,
    path: UNUSED_PATH,
  };
}

/** Queues a text: it arrives whole, once and in order, as long as the ring lasts. */
export function sendText(channel: Channel, text: string, now: Instant): SendResult {
  const bytes = new TextEncoder().encode(text);
  if (bytes.length > TEXT_BYTES_MAX) return { kind: "refused", reason: "textTooLong" };
  if (channel.queuedBytes + bytes.length > QUEUE_BYTES_MAX) {
    return { kind: "refused", reason: "queueFull" };
  }
  const waiting = [...channel.waiting, { bytes, nextIndex: 0 }];
  const queued = { ...channel, waiting, queuedBytes: channel.queuedBytes + bytes.length };
  return { kind: "queued", ...sendDue(queued, now) };
}

/**
 * Takes in one packet of the peer. Packets of another ring or incarnation change nothing. Those of
 * a burst share one acknowledgement, which the next `stepTime` sends.
 */
export function receivePacket(
  channel: Channel,
  packet: MessagePacket,
  now: Instant,
  isOfBurst = false,
): ChannelStep {
  if (!isOfChannel(channel.ends, packet)) return unchanged(channel);
  const acked = { ...noteAcks(channel, packet), path: noteAnswer(channel.path, packet, now) };
  const { state, effects } = receiveFragment(acked, packet);
  if (isOfBurst && packet.isDetour !== true && state.isAckDue) {
    return { state: { ...state, isAckDue: false, isAckHeld: true }, effects };
  }
  const isAckOnDetour = packet.isDetour === true && state.isAckDue;
  const sent = sendDue(isAckOnDetour ? { ...state, isAckDue: false } : state, now);
  const acks = isAckOnDetour ? [onDetour(packetOf(state, null))] : [];
  return { state: sent.state, effects: [...effects, ...acks.map(sending), ...sent.effects] };
}

/** Resends fragments whose acknowledgement is overdue, and probes; usually nothing is due. */
export function stepTime(channel: Channel, now: Instant): ChannelStep {
  if (channel.isAckHeld) {
    const { state, effects } = sendDue({ ...channel, isAckHeld: false }, now);
    return { state, effects: [sending(packetOf(state, null)), ...effects] };
  }
  const isIdle = isQuiet(channel) && !channel.isAckDue && now < (probeAt(channel) ?? now + 1);
  return isIdle ? unchanged(channel) : sendDue(channel, now);
}

/** True when everything that was sent has arrived. */
export function isQuiet(channel: Channel): boolean {
  const { inFlight, waiting, gathered = [] } = channel;
  return inFlight.length + waiting.length + gathered.length === 0;
}

/** True when messages do not arrive, not even by the detour. */
export function isUnheard({ inFlight }: Channel): boolean {
  return inFlight.some(({ tries }) => tries >= UNHEARD_TRIES);
}

/** The fault of the path to the peer; null: none is known. */
export function findTrouble(channel: Channel, now: Instant): ChannelTrouble | null {
  const { path } = channel;
  const isAnswered = path.answeredAt !== null && now - path.answeredAt < ANSWERED_WITHIN_MS;
  if (isUnheard(channel)) return isAnswered ? "largePacketsLost" : "messagesLost";
  if (isAnswered || path.askedAt === null) return isBlocked(path) ? "portBlocked" : null;
  return path.sentAt - path.askedAt >= UNHEARD_TRIES * RESEND_LAST_MS ? "messagesLost" : null;
}

/**
 * The latest time to call `stepTime`; null: nothing is on its way. The probe of an idle channel is
 * not worth a wake-up: it waits for the step that the heartbeat process causes every second.
 */
export function nextDeadline(channel: Channel): Instant | null {
  const resendAt = earliest(channel.inFlight.slice(0, RESENT_MAX).map((each) => each.resendAt));
  return channel.path.askedAt === null ? resendAt : earlier(resendAt, probeAt(channel));
}

/** Null until the first packet has arrived: the peer would take a probe for that packet. */
function probeAt({ inFlight, nextSequence, path }: Channel): Instant | null {
  const oldest = inFlight[0]?.fragment.sequence ?? nextSequence;
  return oldest <= PROBE.sequence ? null : probeDueAt(path, inFlight.length > 0);
}

function isOfChannel(ends: ChannelEnds, packet: MessagePacket): boolean {
  return (
    isSameRing(packet.ring, ends.ring) &&
    packet.fromIncarnation === ends.peerIncarnation &&
    packet.toIncarnation === ends.ownIncarnation
  );
}

function noteAcks(channel: Channel, { ack, ackMask }: MessagePacket): Channel {
  const hasArrived = (sequence: number): boolean => {
    const bit = sequence - ack - 2;
    return sequence <= ack || (bit >= 0 && bit < 32 && ((ackMask >>> bit) & 1) === 1);
  };
  const arrived = channel.inFlight.filter(({ fragment }) => hasArrived(fragment.sequence));
  const highest = arrived.at(-1)?.fragment.sequence ?? 0;
  const inFlight = channel.inFlight
    .filter(({ fragment }) => !hasArrived(fragment.sequence))
    .map((each) =>
      each.fragment.sequence < highest ? { ...each, gapAcks: each.gapAcks + 1 } : each,
    );
  const bytes = arrived.reduce((sum, { fragment }) => sum + fragment.bytes.length, 0);
  return { ...channel, inFlight, queuedBytes: channel.queuedBytes - bytes };
}

function sendDue(channel: Channel, now: Instant): ChannelStep {
  const filled = fillWindow(channel, now);
  const isDue = ({ resendAt, gapAcks, tries }: InFlight, index: number): boolean =>
    (resendAt <= now && (tries === 0 || index < RESENT_MAX)) || gapAcks >= GAP_ACKS;
  const due = filled.inFlight.filter(isDue).map(({ fragment }) => fragment);
  const inFlight = filled.inFlight.map((each, index) =>
    isDue(each, index) ? sentAgain(each, now) : each,
  );
  const isProbeDue =
    now >= (probeAt(filled) ?? now + 1) && (due.length === 0 || filled.path.askedAt !== null);
  const fragments = isProbeDue ? [...due, PROBE] : due;
  const asked = fragments.length === 0 ? filled.path : noteAsked(filled.path, now);
  const path = isProbeDue ? { ...asked, probedAt: now } : asked;
  const state = { ...filled, inFlight, isAckDue: false, path };
  const direct = fragments.map((fragment) => packetOf(state, fragment));
  const acks = direct.length === 0 && channel.isAckDue ? [packetOf(state, null)] : [];
  const detours = isSilent(path, now) ? direct.map(onDetour) : [];
  return { state, effects: [...acks, ...direct, ...detours].map(sending) };
}

function onDetour(packet: MessagePacket): MessagePacket {
  return { ...packet, isDetour: true };
}

function sending(packet: MessagePacket): ChannelEffect {
  return { kind: "sendPacket", packet };
}

function sentAgain(each: InFlight, now: Instant): InFlight {
  const waitMs = Math.min(RESEND_FIRST_MS * 2 ** Math.min(each.tries, 10), RESEND_LAST_MS);
  return { ...each, tries: each.tries + 1, resendAt: now + waitMs, gapAcks: 0 };
}

/** Moves fragments of waiting texts into the window, due at once. */
function fillWindow(channel: Channel, now: Instant): Channel {
  const inFlight = [...channel.inFlight];
  const waiting = [...channel.waiting];
  let nextSequence = channel.nextSequence;
  // The window is a span of sequences: beyond it the receiver could not keep what comes early.
  const oldest = inFlight[0]?.fragment.sequence ?? nextSequence;
  while (nextSequence < oldest + WINDOW_PACKETS) {
    const text = waiting[0];
    if (text === undefined) break;
    // Only a text of about a megabyte needs larger fragments; a configuration has half of that.
    const size = Math.max(FRAGMENT_BYTES, Math.ceil(text.bytes.length / FRAGMENTS_MAX));
    const count = Math.max(1, Math.ceil(text.bytes.length / size));
    const index = text.nextIndex;
    const start = index * size;
    const bytes = text.bytes.subarray(start, start + size);
    const fragment = { sequence: nextSequence, index, count, bytes };
    inFlight.push({ fragment, tries: 0, resendAt: now, gapAcks: 0 });
    nextSequence += 1;
    if (index + 1 === count) waiting.shift();
    else waiting[0] = { ...text, nextIndex: index + 1 };
  }
  return { ...channel, inFlight, waiting, nextSequence };
}

/** Bytes of one text in one packet. With seal, UDP and IPv6 headers, the packet has 1280. */
export const FRAGMENT_BYTES = 1141;

/** Most bytes in a fragment that is accepted. Only the longest texts need this many. */
const FRAGMENT_ACCEPTED_BYTES = 1200;

/** Packets in flight at once; the receiver buffers as many that arrive out of order. */
export const WINDOW_PACKETS = 32;

/** Longest text, in bytes of UTF-8. */
export const TEXT_BYTES_MAX = 1024 * 1024;

/** Most fragments of one text. The receiver refuses more. */
const FRAGMENTS_MAX = Math.ceil(TEXT_BYTES_MAX / FRAGMENT_ACCEPTED_BYTES);

/** Bytes of texts that wait or are on their way; more are refused. */
export const QUEUE_BYTES_MAX = 4 * 1024 * 1024;

/** First wait for an acknowledgement; it doubles with each try, up to `RESEND_LAST_MS`. */
const RESEND_FIRST_MS = 20;
/** Greatest wait for an acknowledgement. */
const RESEND_LAST_MS = 200;

/** Only the oldest overdue packets are sent again: a merely busy peer must read them all. */
const RESENT_MAX = 8;

/** This many acknowledgements of later packets mean that one was lost. */
const GAP_ACKS = 2;

/** The two ends of a channel: one ring, one incarnation of each process. */
interface ChannelEnds {
  readonly ring: RingId;
  readonly ownIncarnation: string;
  readonly peerIncarnation: string;
}

/** Something that a channel does; the effects of a step are carried out in order. */
export type ChannelEffect =
  | { readonly kind: "sendPacket"; readonly packet: MessagePacket }
  | { readonly kind: "deliverText"; readonly text: string }
  /** The peer broke the rules for fragments, so that text is lost. Later ones are delivered. */
  | { readonly kind: "dropText"; readonly reason: string };

/** One part of a text. */
interface Fragment {
  readonly sequence: number;
  readonly index: number;
  readonly count: number;
  readonly bytes: Uint8Array;
}

interface InFlight {
  readonly fragment: Fragment;
  readonly tries: number;
  readonly resendAt: Instant;
  /** Acknowledgements of later packets since it was last sent. */
  readonly gapAcks: number;
}

/** A text of which some fragments have not been sent. */
export interface WaitingText {
  readonly bytes: Uint8Array;
  readonly nextIndex: number;
}

/** State of one end. */
export interface Channel {
  readonly ends: ChannelEnds;
  /** Messages that the owner gathers for one text, and has not queued yet. Absent: none. */
  readonly gathered?: readonly { readonly kind: string }[];
  readonly waiting: readonly WaitingText[];
  readonly inFlight: readonly InFlight[];
  readonly queuedBytes: number;
  readonly nextSequence: number;
  /** The highest sequence up to which everything has arrived. */
  readonly received: number;
  /** Fragments beyond a gap, in order of sequence. */
  readonly early: readonly Fragment[];
  /** Fragments of the text that is arriving. */
  readonly partial: readonly Uint8Array[];
  readonly isAckDue: boolean;
  readonly isAckHeld: boolean;
  readonly path: DirectPath;
}

type ChannelStep = Step<Channel, ChannelEffect>;

/** The packet of one fragment, with the latest acknowledgement. */
function packetOf(channel: Channel, fragment: Fragment | null): MessagePacket {
  const { ring, ownIncarnation, peerIncarnation } = channel.ends;
  const mask = channel.early.reduce((bits, { sequence }) => {
    const bit = sequence - channel.received - 2;
    return bit < 32 ? (bits | (1 << bit)) >>> 0 : bits;
  }, 0);
  return {
    ring,
    fromIncarnation: ownIncarnation,
    toIncarnation: peerIncarnation,
    sequence: fragment?.sequence ?? 0,
    ack: channel.received,
    ackMask: mask,
    fragmentIndex: fragment?.index ?? 0,
    fragmentCount: fragment?.count ?? 0,
    bytes: fragment?.bytes ?? new Uint8Array(0),
  };
}

/** Takes in the fragment of a packet and delivers the texts that it completes, in order. */
function receiveFragment(channel: Channel, packet: MessagePacket): ChannelStep {
  const { sequence, fragmentIndex: index, fragmentCount: count, bytes } = packet;
  if (sequence === 0) return unchanged(channel);
  // A fragment seen before is acknowledged again: the first acknowledgement may be lost.
  const due = { ...channel, isAckDue: true };
  const isKnown =
    sequence <= channel.received || channel.early.some((each) => each.sequence === sequence);
  if (isKnown || sequence > channel.received + WINDOW_PACKETS) return unchanged(due);
  const fragment = { sequence, index, count, bytes };
  const early = [...channel.early, fragment].sort((a, b) => a.sequence - b.sequence);
  return takeInOrder({ ...due, early });
}

function takeInOrder(channel: Channel): ChannelStep {
  const effects: ChannelEffect[] = [];
  const drop = (reason: string) => effects.push({ kind: "dropText", reason });
  const partial = [...channel.partial];
  let received = channel.received;
  for (const fragment of channel.early) {
    if (fragment.sequence !== received + 1) break;
    received += 1;
    if (fragment.index === 0 && partial.splice(0).length > 0) drop("a text without its end");
    const problem = checkFragment(fragment, partial.length);
    if (problem !== null) {
      partial.length = 0;
      drop(problem);
      continue;
    }
    partial.push(fragment.bytes);
    if (fragment.index + 1 < fragment.count) continue;
    const text = decodeText(partial.splice(0));
    if (text === null) drop("a text that is not UTF-8");
    else effects.push({ kind: "deliverText", text });
  }
  const early = channel.early.filter(({ sequence }) => sequence > received);
  return { state: { ...channel, received, early, partial }, effects };
}

function checkFragment({ index, count, bytes }: Fragment, expected: number): string | null {
  if (index !== expected) return "a fragment out of order";
  if (index >= count || count > FRAGMENTS_MAX) return `fragment ${index} of ${count}`;
  return bytes.length > FRAGMENT_ACCEPTED_BYTES ? `fragment of ${bytes.length} bytes` : null;
}

function decodeText(parts: readonly Uint8Array[]): string | null {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(whole);
  } catch {
    return null; // The decoder's only error: the bytes are not UTF-8.
  }
}

// Messages have a port of their own, so that bulk never delays a token. While that port does not
// answer, they also take a detour over the port of the tokens
// (docs/develop/processes.md#when-the-port-for-messages-is-blocked).
//
//   answered ──a packet is sent──▶ asked ──100 ms──▶ silent: both ways are used
//   silent ──answers by the detour alone──▶ blocked; any state ──a direct answer──▶ answered
//
// An answer is a bare acknowledgement. It goes back the way that its packet came, so a direct one
// proves both directions of the port.

/** Silence after which the detour is used too. A shorter one would add load to a busy peer. */
const DETOUR_AFTER_MS = 100;

/** An idle channel is probed this often, so that a blocked port is named before it is needed. */
const PROBE_IDLE_MS = 3000;
/** Time between two probes of a port that has not answered. */
const PROBE_SILENT_MS = 200;
/** The same once it is known to be blocked, or has been silent for `PROBE_QUICKLY_FOR_MS`. */
const PROBE_BLOCKED_MS = 1000;
const PROBE_QUICKLY_FOR_MS = 4000;

/** Answers by the detour alone that show a blocked port. Loss would hit both ways equally. */
const BLOCKED_ANSWERS = 12;
/** They must span this time: a peer that wakes up may answer a whole backlog on one way first. */
const BLOCKED_FOR_MS = 2000;

/** The port of the messages, as one end of a channel sees it. */
interface DirectPath {
  /** Time of the first packet that was sent since the last direct answer; null: none. */
  readonly askedAt: Instant | null;
  /** Time of the last packet that asks for an answer. */
  readonly sentAt: Instant;
  readonly probedAt: Instant;
  /** Answers that came by the detour since `askedAt`, and the times of the first and the last. */
  readonly detour: { readonly count: number; readonly from: Instant; readonly to: Instant } | null;
  /** Time of the last answer on either way; null: none. */
  readonly answeredAt: Instant | null;
}

/** A port that has not been used yet. */
const UNUSED_PATH: DirectPath = {
  askedAt: null,
  sentAt: 0,
  probedAt: 0,
  detour: null,
  answeredAt: null,
};

/** Notes that a packet with a fragment is sent. */
function noteAsked(path: DirectPath, now: Instant): DirectPath {
  return { ...path, askedAt: path.askedAt ?? now, sentAt: now };
}

/** Notes a packet of the peer. */
function noteAnswer(path: DirectPath, packet: MessagePacket, now: Instant): DirectPath {
  if (packet.sequence !== 0) return path;
  if (packet.isDetour !== true) return { ...path, askedAt: null, detour: null, answeredAt: now };
  if (path.askedAt === null) return path;
  const { count = 0, from = now } = path.detour ?? {};
  return { ...path, detour: { count: count + 1, from, to: now }, answeredAt: now };
}

/** True when packets have to take the detour as well. */
function isSilent({ askedAt }: DirectPath, now: Instant): boolean {
  return askedAt !== null && now - askedAt >= DETOUR_AFTER_MS;
}

/** True when only the detour carries messages. */
function isBlocked({ detour }: DirectPath): boolean {
  if (detour === null) return false;
  return detour.count >= BLOCKED_ANSWERS && detour.to - detour.from >= BLOCKED_FOR_MS;
}

/** Time of the next probe. Fragments that wait for their answer may be too large for the path. */
function probeDueAt(path: DirectPath, hasFragmentsOut: boolean): Instant {
  const { askedAt, sentAt, probedAt } = path;
  if (askedAt === null) return sentAt + PROBE_IDLE_MS;
  if (hasFragmentsOut) return Math.max(askedAt, probedAt) + PROBE_BLOCKED_MS;
  const isSettled = isBlocked(path) || sentAt - askedAt >= PROBE_QUICKLY_FOR_MS;
  return sentAt + (isSettled ? PROBE_BLOCKED_MS : PROBE_SILENT_MS);
}
