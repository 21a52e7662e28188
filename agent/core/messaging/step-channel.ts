// One end of a channel is open from the start; it breaks when the peer breaks the rules, and ends
// with its ring: the owner drops the state and opens another one.

import { earlier, earliest, type Instant, unchanged } from "../../../base/index.ts";
import { isSameRing, type MessagePacket } from "../model/index.ts";
import {
  type Channel,
  type ChannelEffect,
  type ChannelEnds,
  type ChannelStep,
  FRAGMENT_BYTES,
  FRAGMENTS_MAX,
  type Fragment,
  GAP_ACKS,
  type InFlight,
  packetOf,
  QUEUE_BYTES_MAX,
  RESEND_FIRST_MS,
  RESEND_LAST_MS,
  TEXT_BYTES_MAX,
  WINDOW_PACKETS,
} from "./channel.ts";
import {
  isBlocked,
  isSilent,
  noteAnswer,
  noteAsked,
  probeDueAt,
  UNUSED_PATH,
} from "./direct-path.ts";
import { receiveFragment } from "./receive-fragment.ts";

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
  | { readonly kind: "refused"; readonly reason: "textTooLong" | "queueFull" | "broken" };

/** A channel between the two members of one ring; both ends open theirs with mirrored ends. */
export function openChannel(ends: ChannelEnds): Channel {
  return {
    ends,
    isBroken: false,
    waiting: [],
    inFlight: [],
    queuedBytes: 0,
    nextSequence: 1,
    received: 0,
    early: [],
    partial: [],
    isAckDue: false,
    path: UNUSED_PATH,
  };
}

/** Queues a text: it arrives whole, once and in order, as long as the ring lasts. */
export function sendText(channel: Channel, text: string, now: Instant): SendResult {
  const bytes = new TextEncoder().encode(text);
  if (channel.isBroken) return { kind: "refused", reason: "broken" };
  if (bytes.length > TEXT_BYTES_MAX) return { kind: "refused", reason: "textTooLong" };
  if (channel.queuedBytes + bytes.length > QUEUE_BYTES_MAX) {
    return { kind: "refused", reason: "queueFull" };
  }
  const waiting = [...channel.waiting, { bytes, nextIndex: 0 }];
  const queued = { ...channel, waiting, queuedBytes: channel.queuedBytes + bytes.length };
  return { kind: "queued", ...sendDue(queued, now) };
}

/** Takes in one packet of the peer. Packets of another ring or incarnation change nothing. */
export function receivePacket(channel: Channel, packet: MessagePacket, now: Instant): ChannelStep {
  if (channel.isBroken || !isOfChannel(channel.ends, packet)) return unchanged(channel);
  const acked = { ...noteAcks(channel, packet), path: noteAnswer(channel.path, packet, now) };
  const { state, effects } = receiveFragment(acked, packet);
  const isAckOnDetour = packet.isDetour === true && state.isAckDue && !state.isBroken;
  const sent = sendDue(isAckOnDetour ? { ...state, isAckDue: false } : state, now);
  const acks = isAckOnDetour ? [onDetour(packetOf(state, null))] : [];
  return { state: sent.state, effects: [...effects, ...acks.map(sending), ...sent.effects] };
}

/** Resends fragments whose acknowledgement is overdue, and probes; usually nothing is due. */
export function stepTime(channel: Channel, now: Instant): ChannelStep {
  const isIdle = isQuiet(channel) && !channel.isAckDue && now < (probeAt(channel) ?? now + 1);
  return isIdle ? unchanged(channel) : sendDue(channel, now);
}

/** True when everything that was sent has arrived. */
export function isQuiet(channel: Channel): boolean {
  return channel.isBroken || (channel.inFlight.length === 0 && channel.waiting.length === 0);
}

/** True when messages do not arrive, not even by the detour, which an older peer lacks. */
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
  if (channel.isBroken) return null;
  const resendAt = earliest(channel.inFlight.map((each) => each.resendAt));
  return channel.path.askedAt === null ? resendAt : earlier(resendAt, probeAt(channel));
}

/** Null until the first packet has arrived: the peer would take a probe for that packet. */
function probeAt({ inFlight, nextSequence, path, isBroken }: Channel): Instant | null {
  const oldest = inFlight[0]?.fragment.sequence ?? nextSequence;
  return isBroken || oldest <= PROBE.sequence ? null : probeDueAt(path, inFlight.length > 0);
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
  if (channel.isBroken) return unchanged(channel);
  const filled = fillWindow(channel, now);
  const isDue = ({ resendAt, gapAcks }: InFlight): boolean =>
    resendAt <= now || gapAcks >= GAP_ACKS;
  const due = filled.inFlight.filter(isDue).map(({ fragment }) => fragment);
  const inFlight = filled.inFlight.map((each) => (isDue(each) ? sentAgain(each, now) : each));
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
