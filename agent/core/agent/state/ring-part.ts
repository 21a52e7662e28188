/** The part of the agent's state about the ring: who is in it, and how far the meeting is. */

import type { Instant } from "../../../../base/index.ts";
import type { KeptChange } from "../../configuration/index.ts";
import type { Channel } from "../../messaging/index.ts";
import type {
  HeartbeatCounters,
  HeartbeatReport,
  NodeName,
  Pause,
  ProtocolVersions,
  RefusedPackets,
  ResourceId,
  RingId,
  RingReason,
  TokenFacts,
  UnsharedChange,
} from "../../model/index.ts";
import type { Hello } from "../../replication/index.ts";

export type RingChange = HeartbeatReport & { readonly kind: "ringChanged" };

/** The membership that the heartbeat process reported last. */
export interface RingState {
  readonly ring: RingId;
  readonly hasPeer: boolean;
  readonly reason: RingReason;
  readonly peerIncarnation: string | null;
}

/** Things that must still happen before the DC of a new ring may plan. */
export interface Meeting {
  readonly beganAt: Instant;
  /** Problem that keeps the nodes from agreeing, once it takes too long; null: none known. */
  readonly problem: string | null;
  readonly sentHello: Hello | null;
  readonly peerHello: Hello | null;
  /**
   * The changes that the DC made while it was alone, oldest first; null: it has not told them.
   */
  readonly madeThere: readonly KeptChange[] | null;
  /** DC: the changes that it made while it was alone. */
  readonly madeHere: readonly UnsharedChange[];
  /** DC: the peer has not yet stored the DC's CIB. */
  readonly awaitsCib: boolean;
  /** DC: the peer has not yet dropped what this side keeps. */
  readonly awaitsDrop: boolean;
  /** What was wrong with the last message that was dropped in this ring; absent: none was. */
  readonly malformed?: string;
}

/** The heartbeat process's own report of itself and its links. */
export interface HeartbeatView {
  readonly scheduling: string;
  readonly incarnation: string | null;
  readonly linksUp: readonly boolean[];
  readonly counters: HeartbeatCounters | null;
  /** Packets that were refused since the peer was last heard, and that keep arriving. */
  readonly refused: readonly RefusedPackets[];
  /** Protocol versions of this release; null: the heartbeat process has not said yet. */
  readonly speaks: ProtocolVersions | null;
}

/** The last pause of each node, and in which ring the peer was told of the one here. */
export interface Pauses {
  readonly here: { readonly pause: Pause; readonly at: Instant } | null;
  readonly there: { readonly pause: Pause; readonly at: Instant } | null;
  readonly toldIn: RingState | null;
}

/** The ring, the links, and what the two nodes have told each other of themselves. */
export interface RingPart {
  readonly ring: RingState | null;
  readonly channel: Channel | null;
  readonly meeting: Meeting;
  readonly dc: NodeName | null;
  readonly heartbeat: HeartbeatView;
  readonly peerFacts: TokenFacts | null;
  readonly advertised: TokenFacts | null;
  /** True when this node's tokens say that it takes over; see `Token.claims`. */
  readonly claims: boolean;
  /** True if the heartbeat process was told that the peer cannot take over early. */
  readonly isPeerPatient: boolean;
  /** True if it was told to wait longer than the token timeout. */
  readonly isWaitExtended: boolean;
  readonly pauses: Pauses;
  /** Network interfaces of this host without a carrier, the latest last. */
  readonly downNics: readonly DownNic[];
  /** The network interface on which each address was found when it was here last. */
  readonly addressNics: ReadonlyMap<ResourceId, string>;
  readonly wereBothSeen: boolean;
}

/** An interface that is down, and the latest time at which it can have gone down. */
export interface DownNic {
  readonly nic: string;
  readonly downAt: Instant;
}

/** Commit id of the CIB that a DC sends at the beginning of a ring. */
export const SYNC_COMMIT_ID = 0;

export function initialRing(now: Instant): RingPart {
  return {
    ring: null,
    channel: null,
    meeting: newMeeting(now),
    dc: null,
    heartbeat: {
      scheduling: "",
      incarnation: null,
      linksUp: [],
      counters: null,
      refused: [],
      speaks: null,
    },
    peerFacts: null,
    advertised: null,
    claims: false,
    isPeerPatient: false,
    isWaitExtended: false,
    pauses: { here: null, there: null, toldIn: null },
    downNics: [],
    addressNics: new Map(),
    wereBothSeen: false,
  };
}

export function newMeeting(now: Instant): Meeting {
  return {
    beganAt: now,
    problem: null,
    sentHello: null,
    peerHello: null,
    madeThere: null,
    madeHere: [],
    awaitsCib: false,
    awaitsDrop: false,
  };
}
