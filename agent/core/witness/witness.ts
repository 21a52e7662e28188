/**
 * The state that a node keeps about the witness: a third party, usually an etcd store, that decides
 * which node may serve when the two cannot hear each other. README.md explains the terms and
 * states. Recordings store this state, so its members cannot be renamed.
 */
import type { Instant } from "../../../base/index.ts";
import type { NodeName, WitnessQuery, WitnessRecords, WitnessSpace } from "../model/index.ts";
import type { Promises } from "./promises.ts";
import type { WitnessTimes } from "./witness-times.ts";

/**
 * How the peer left, as far as that matters to the witness.
 *
 * - `started`: this agent has just started, and has not heard the peer yet.
 * - `lost`: the peer may still be serving, for example behind a network cut.
 * - `restarted`: the peer's agent is down or has restarted, and usually comes back soon.
 * - `released`: the peer has reported that it holds nothing, but it may return and compete again.
 * - `goodbye`: the peer stopped cleanly, and has noted on its disk that this node needs no lease.
 */
export type PeerDeparture = "started" | "lost" | "restarted" | "released" | "goodbye";

/** A period in which this node is without its peer. It ends when both are in one ring again. */
export interface Separation {
  readonly how: PeerDeparture;
  /** When the separation began, or when the latest news of the peer's departure arrived. */
  readonly beganAt: Instant;
  /** The number of the last ring of both nodes. Records with a higher one belong to this split. */
  readonly afterRing: number;
  /** Extra time that both nodes wait so that a fence device can act first, in milliseconds. */
  readonly graceMs: number;
  /** The end of the grace period, in which this node may keep its resources without a lease. */
  readonly keepsUntilAt: Instant;
  /** The time by which a peer without a witness lease has certainly released its resources. */
  readonly passesAt: Instant;
  /** The right that this node got when the store accepted its takeover. Null if it has not won. */
  readonly won: "lease" | "sole" | null;
  /** True if the peer has won at the store, so this node must give up its resources. */
  readonly isPassed: boolean;
  /** True if an operator has confirmed that the peer is off, which overrules the witness. */
  readonly isOverruled: boolean;
  /** When this node gave up its resources for lack of a right, or null if it has not had to. */
  readonly letGoAt: Instant | null;
  /** When this node last renewed a witness lease that had already expired, if it ever did. */
  readonly resumedAt?: Instant;
  /** True while a right from the previous agent awaits the probes that must find an address. */
  readonly isInherited?: boolean;
}

/** The value of `Separation.afterRing` if this agent has never been in a ring with its peer. */
export const NO_RING = -1;

/** A query that has been sent to the store, and has not been answered yet. */
export interface OpenQuery {
  readonly askId: number;
  readonly sentAt: Instant;
  readonly query: WitnessQuery;
  /** The `beganAt` of the separation in which it was sent, or null if the nodes were together. */
  readonly apartSince: Instant | null;
  /** The incarnations of both heartbeat processes, if the nodes were together and use a store. */
  readonly lives?: readonly string[];
}

/** What this node knows about the witness, and which rights it has from it. */
export interface Witness {
  readonly node: NodeName;
  readonly peer: NodeName;
  readonly times: WitnessTimes;
  /** False if the witness is only a gateway. It stores nothing, so every right needs renewals. */
  readonly keepsRecords: boolean;
  /**
   * The number of the ring that a previous agent of this node left with a goodbye, unless the nodes
   * have met since. That goodbye lets the peer serve without a lease, whatever its record shows.
   */
  readonly leftRing?: number | null;
  /** True while the guard's ownership record may list a right that the next agent would inherit. */
  readonly isInheritable?: boolean;
  readonly promises: Promises;
  /**
   * Set while a peer that needs no lease sends no heartbeats and answers no ARP probes, as it has
   * since `silentSince`. Its right ends after `afterMs`. Null if it is heard or no timeout applies.
   */
  readonly promiseTimeout: { readonly silentSince: Instant; readonly afterMs: number } | null;
  /** The records in the store's last answer, or null before the first answer. */
  readonly records: WitnessRecords | null;
  /** Recent times at which a record was found that neither node has written. */
  readonly foreignWritesAt?: readonly Instant[];
  /** When an answer first showed the peer's current record. The peer's lease is timed from then. */
  readonly peerSeenAt: Instant;
  /** The time since which the store has answered every query and shown no sign of lost data. */
  readonly inSightSince: Instant;
  /** The end of the last long gap between answers. A backup may have been restored in that gap. */
  readonly backAt: Instant;
  /**
   * Whether the store answers the peer, as the peer has reported in this ring. Null if it has not
   * reported that yet. Until then, this node's record keeps changing.
   */
  readonly isPeerAnswered: boolean | null;
  /** Whether the store answers this node, as last sent to the peer in this ring. Null if unsent. */
  readonly toldIsAnswered: boolean | null;
  /** The size and quota of the store's data, or null if they are unknown. */
  readonly space: WitnessSpace | null;
  readonly open: OpenQuery | null;
  readonly nextAskId: number;
  /** When the last query was sent. Setting it to null makes the next query due at once. */
  readonly askedAt: Instant | null;
  /**
   * How many queries in a row the store has refused because it held other records than expected.
   */
  readonly surprises: number;
  /** Counts the queries. A written record includes the count, so that each renewal changes it. */
  readonly count: number;
  /** When this node's witness lease expires, or null if it has none. */
  readonly heldUntilAt: Instant | null;
  /** Null while both nodes are in one ring. */
  readonly separation: Separation | null;
  readonly answeredAt: Instant | null;
  /** Why the last query failed, and since when queries have been failing. Null after an answer. */
  readonly trouble: { readonly problem: string; readonly since: Instant } | null;
}

/** The facts from the rest of the agent that decide what this node writes to the store. */
export interface WitnessFacts {
  /**
   * The random id (incarnation) of the local heartbeat process. While it is null, no query is sent.
   */
  readonly life: string | null;
  /** The incarnation of the peer's heartbeat process, if the peer is a member of the ring. */
  readonly peerLife?: string | null;
  readonly ringSeq: number;
  /** True if this host may be a clone, which must not overwrite the records of the original. */
  readonly mayBeCopy?: boolean;
  /** True if this node runs, or is starting, a resource that must not run on both nodes. */
  readonly hasOwn: boolean;
  /** True if the resources that this node gave up would start again as soon as it has a lease. */
  readonly wouldResume?: boolean;
  /** True if the peer's heartbeats are overdue. */
  readonly isPeerSuspected: boolean;
  /** True if all evidence other than the witness allows a takeover. */
  readonly isPeerSilent: boolean;
  /** Whether a takeover would start anything here. It is called only when this node could win. */
  readonly wouldTakeOver: () => boolean;
  /** True if a resource here is unmanaged and the peer does not know: the right must not expire. */
  readonly needsSole?: boolean;
  /** Whether the peer may let this node's `sole` time out. It is called only to write `sole`. */
  readonly canSoleExpire?: () => boolean;
}

/** The effect that sends a query to the store. */
export interface WitnessOrder {
  readonly kind: "askWitness";
  readonly askId: number;
  readonly query: WitnessQuery;
  /** The query counts as failed if the store has not answered within this time. */
  readonly limitMs: number;
}

/** Frees this node from its promise not to take over. */
export function liftPromise(state: Witness): Witness {
  return { ...state, promises: { ...state.promises, isGiven: false } };
}

/** Stops relying on the peer's promise, which may have been lifted. A lease is needed again. */
export function stopRelying(state: Witness): Witness {
  return { ...state, promises: { ...state.promises, isHeld: false } };
}
