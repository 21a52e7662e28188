import type { Instant, Step } from "../../../base/index.ts";
import type { MessagePacket, RingId } from "../model/index.ts";
import type { DirectPath } from "./direct-path.ts";

/** Bytes of one text in one packet. With seal, UDP and IPv6 headers, the packet has 1280. */
export const FRAGMENT_BYTES = 1141;

/** Most bytes in a fragment that is accepted: older releases send this many. */
export const FRAGMENT_ACCEPTED_BYTES = 1200;

/** Packets in flight at once; the receiver buffers as many that arrive out of order. */
export const WINDOW_PACKETS = 32;

/** Longest text, in bytes of UTF-8. */
export const TEXT_BYTES_MAX = 1024 * 1024;

/** Most fragments of one text. Older releases take more as a broken channel. */
export const FRAGMENTS_MAX = Math.ceil(TEXT_BYTES_MAX / FRAGMENT_ACCEPTED_BYTES);

/** Bytes of texts that wait or are on their way; more are refused. */
export const QUEUE_BYTES_MAX = 4 * 1024 * 1024;

/** First wait for an acknowledgement; it doubles with each try, up to `RESEND_LAST_MS`. */
export const RESEND_FIRST_MS = 20;
/** Greatest wait for an acknowledgement. */
export const RESEND_LAST_MS = 200;

/** This many acknowledgements of later packets mean that one was lost. */
export const GAP_ACKS = 2;

/** The two ends of a channel: one ring, one incarnation of each process. */
export interface ChannelEnds {
  readonly ring: RingId;
  readonly ownIncarnation: string;
  readonly peerIncarnation: string;
}

/** Something that a channel does; the effects of a step are carried out in order. */
export type ChannelEffect =
  | { readonly kind: "sendPacket"; readonly packet: MessagePacket }
  | { readonly kind: "deliverText"; readonly text: string }
  /** The peer broke the rules of the channel: nothing more is sent or delivered. */
  | { readonly kind: "broken"; readonly reason: string };

/** One part of a text. */
export interface Fragment {
  readonly sequence: number;
  readonly index: number;
  readonly count: number;
  readonly bytes: Uint8Array;
}

export interface InFlight {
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
  readonly isBroken: boolean;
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
  readonly path: DirectPath;
}

export type ChannelStep = Step<Channel, ChannelEffect>;

/** The packet of one fragment, with the latest acknowledgement. */
export function packetOf(channel: Channel, fragment: Fragment | null): MessagePacket {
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
