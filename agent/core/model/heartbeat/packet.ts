import type { TokenFacts } from "./heartbeat-protocol.ts";
import type { RingId } from "./ring.ts";

/** Proof of having heard a sender: its incarnation, and the highest sequence heard on this link. */
export interface TokenEcho {
  readonly incarnation: string;
  readonly sequence: number;
  /** Time from hearing it to sending this echo. */
  readonly agoMs: number;
}

/** Most echoes in a token: one of the known peer, and one of a peer that appears instead of it. */
export const TOKEN_ECHOES_MAX = 2;

/** The heartbeat packet of one node on one link. */
export interface Token {
  /** Node id of the sender. */
  readonly from: number;
  /** Index of the link that it was sent on, from 0. */
  readonly link: number;
  /** Identifies this run of the sender's process: 16 hexadecimal digits. */
  readonly incarnation: string;
  /** Counts the sender's rounds of tokens; the same on all links in one round. */
  readonly sequence: number;
  /** Tokens that the sender heard on this very link: they reveal a link that works only one way. */
  readonly echoes: readonly TokenEcho[];
  readonly ring: RingId;
  /** Node ids of the ring's members, ascending. */
  readonly memberIds: readonly number[];
  /** The sender is alone for a reason of its own (start, pause, unwell), not by losing the peer. */
  readonly hasWithdrawn: boolean;
  /** The ring that the representative asks the other to install. */
  readonly proposal: RingId | null;
  /**
   * The sender hears nothing from the peer, and takes over, or has taken over, the peer's
   * resources.
   */
  readonly claims: boolean;
  readonly facts: TokenFacts;
}

/** One packet of the ordered messages between the two members of a ring. */
export interface MessagePacket {
  readonly ring: RingId;
  readonly fromIncarnation: string;
  readonly toIncarnation: string;
  /** Counts packets with a fragment from 1; 0 marks a bare acknowledgement. */
  readonly sequence: number;
  /** All packets up to this sequence have arrived. */
  readonly ack: number;
  /** Bit i, from the lowest, says that `ack + 2 + i` has arrived too: 32 bits. */
  readonly ackMask: number;
  readonly fragmentIndex: number;
  readonly fragmentCount: number;
  /** Part of the UTF-8 form of one text. */
  readonly bytes: Uint8Array;
  /**
   * The packet goes, or came, over the port of the tokens, relayed by the heartbeat processes. It
   * is not part of the sealed bytes: the receiver sees which way they came.
   */
  readonly isDetour?: true;
}
