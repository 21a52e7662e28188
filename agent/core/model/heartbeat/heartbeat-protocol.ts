import type { Instant } from "../../../../base/index.ts";
import type { CibVersion } from "../configuration/cib.ts";
import type { ClusterConfig } from "../configuration/cluster-config.ts";
import type { NodeName } from "../names.ts";
import type { Grant, HoldRight, InheritedRight } from "./hold-right.ts";
import type { RingId, RingReason } from "./ring.ts";
import type { WatchdogFacts, WatchdogFeeding } from "./watchdog.ts";

/** Facts that a node reports about itself in each of its tokens, in addition to ring and echo. */
export interface TokenFacts {
  /** `unwell`: the agent behind the heartbeat process hangs or is gone. */
  readonly state: "joining" | "member" | "leaving" | "unwell";
  /** Digest of cluster.yaml's bytes, 14 hexadecimal digits. */
  readonly configHash: string;
  readonly cibVersion: CibVersion;
  /** Addresses that this node holds by lease; sorted, at most 16. */
  readonly holds: readonly string[];
  /** Release of the agent. The peer refuses one that is too old. */
  readonly release: string;
  readonly stance: OfferState;
  /** Absent if the guard has nothing to signal. */
  readonly signal?: GuardSignal;
}

/** Most addresses that a token names. */
export const TOKEN_HOLDS_MAX = 16;

/**
 * A message from one guard to the other, carried in heartbeat tokens.
 *
 * - `asks`: the sender wants to restore lost addresses, and requests a hold-off from the receiver.
 * - `undertakes`: the sender grants that hold-off. It adds no address for a while, and its agent
 *   has to gather the evidence for a takeover again.
 * - `serverDown`: the sender holds addresses without an agent, and all its server ports are closed.
 * - `isolated`: no machine has answered the sender since it took over (see `UnheardRank`).
 */
export type GuardSignal = "asks" | "undertakes" | "serverDown" | "isolated";

/** A decision of a guard without an agent about its addresses; `reason` is for people. */
export interface GuardDecision {
  readonly action: "keep" | "release" | "restore";
  readonly reason: string;
}

/** A decision as a sentence for the log. */
export function describeDecision({ action, reason }: Record<keyof GuardDecision, string>): string {
  const verb = action === "keep" ? "keeps" : action === "restore" ? "restores" : "has released";
  return `without an agent, lb-heartbeat ${verb} the address: ${reason}`;
}

/**
 * A node's role in moving addresses away from a host whose agent has failed.
 *
 * - `keeps`: its guard renews the addresses, and waits for the agent to be restarted.
 * - `offers`: its guard renews the addresses, and will release them if the peer accepts.
 * - `accepts`: its agent is ready to start the addresses that the peer offers.
 * - `idle`: it does none of these.
 */
export type OfferState = "idle" | "keeps" | "offers" | "accepts";

/** What an agent tells its guard in advance. */
export interface KeepingTerms {
  /** False: addresses go with the agent, as with watchdogs. */
  readonly mayKeep: boolean;
  /** Adopted addresses that stay although the agent has not asked for them yet; null: all. */
  readonly unconfirmed: readonly string[] | null;
  /** Configured addresses that ARP can check, so that a guard may put them back. */
  readonly restorable?: readonly string[];
  /** Configured addresses that both hosts may hold at once. */
  readonly cloned?: readonly string[];
  readonly isPeerFenced?: boolean;
  /** This node cannot start what the peer's guard wants to put back. */
  readonly isTakeoverDeclined?: boolean;
}

/** What a guard leaves to the next one on its host. An address that is not listed is released. */
export interface OwnershipRecord {
  readonly addresses: readonly (
    | { readonly place: AddressPlace; readonly state: "held"; readonly request: LeaseRequest }
    /** It has to go, and the kernel has not confirmed that it is gone. */
    | { readonly place: AddressPlace; readonly state: "unknown" }
  )[];
  /** `never`: see `KeepingTerms.mayKeep`. The others sum up `right`. */
  readonly keeping: "never" | "whileHeard" | "whileApart" | "always";
  /** The agent's last grant, which no restart extends. */
  readonly right: HoldRight;
  /** Addresses that may be here without a lifetime; they need no guard. */
  readonly unmanaged: readonly string[];
  /** See `TookOver`. False for an unheard takeover. */
  readonly tookOver: boolean;
  /** Absent: `tookOver` and `unheard` give the whole rank. */
  readonly clientRank?: ClientRank;
  /** Absent: the addresses are not from an unheard takeover. */
  readonly unheard?: UnheardRank;
  readonly restoring: Required<Pick<KeepingTerms, "restorable" | "cloned" | "isPeerFenced">> & {
    readonly missing: readonly { readonly place: AddressPlace; readonly request: LeaseRequest }[];
    /** True during a hold-off, in which the guard has guaranteed to add no address. */
    readonly isBound: boolean;
    /** See report `rightsLost`. */
    readonly wasRestored: boolean;
  };
  /** For `lbctl status`. */
  readonly decision?: GuardDecision | null;
}

/** The facts from the peer's last heartbeat token that the local guard needs. */
export interface PeerGuardView {
  /** `silent` if no tokens arrive. */
  readonly offerState: OfferState | "silent";
  /** True while the peer's tokens show that it receives this node's tokens. */
  readonly isLive: boolean;
  /** True while the peer receives this node's tokens and claims no takeover. */
  readonly holdsBack: boolean;
  /** True if the peer's agent hangs or has ended. */
  readonly isUnwell: boolean;
  /** The addresses that the peer lists as held. */
  readonly holds: readonly string[];
  /** Arrival time of the token that `holds` comes from; undefined if `holds` is empty. */
  readonly listedAt?: Instant | undefined;
  /** True while the peer requests a hold-off, so that it can restore addresses (`GuardSignal`). */
  readonly requestsHoldOff: boolean;
  /**
   * If the peer grants a hold-off, the time at which this node sent the last token that the peer
   * has echoed. The hold-off was in force at or after that time. Null if the peer grants none.
   */
  readonly holdOffAt: Instant | null;
  /** True if the peer's agent has failed, and its configuration is newer than this node's. */
  readonly hasNewerCib: boolean;
}

/** The facts that the guard wants membership to send in this node's heartbeat tokens. */
export interface GuardFactsChange {
  readonly kind: "guardFactsChanged";
  /** The offer state for `TokenFacts.stance`; null unless addresses are held without an agent. */
  readonly stance: "keeps" | "offers" | null;
  /** True if the node has to leave the ring, because it has no working agent. */
  readonly isAway: boolean;
  /** The addresses to list as held. */
  readonly holds: readonly string[];
  /** The addresses in `holds` that are being renewed here, and that only one host may have. */
  readonly exclusive: readonly string[];
  readonly signal: GuardSignal | null;
}

/** An address to be held by lease. Same shape as the resource agents' `AddressRequest`. */
export interface LeaseRequest {
  readonly ip: string;
  readonly prefixLength: number;
  readonly nic: string;
  readonly broadcast: string | null;
  readonly label: string | null;
  /** False: no route to the prefix. True by default. */
  readonly hasPrefixRoute?: boolean;
  /** False: IPv6 only, never chosen as a source address. True by default. */
  readonly isPreferredSource?: boolean;
  /** Metric of the address, which a routing daemon passes on. Absent: none. */
  readonly metric?: number;
}

/** What the agent knows about the owners of addresses, for the rule that ends two owners. */
export interface OwnersView {
  /** The ring in which the nodes have met, and no address is active on both; null: none. */
  readonly agreedIn: RingId | null;
  /** Addresses in a handover that this node has not finished. */
  readonly handed: readonly string[];
  /** The same by the ownership record, which no cleanup erases: the peer may have them too. */
  readonly doubted?: readonly string[];
  readonly tookOver: TookOver;
  /** Addresses without a link that the peer has, and whose stop here has not succeeded yet. */
  readonly yielded?: readonly string[];
}

/** Commands of the agent to its heartbeat process; one JSON line each on its standard input. */
export type HeartbeatCommand =
  | {
      readonly kind: "configure";
      readonly config: ClusterConfig;
      readonly localNode: NodeName;
      /** Hexadecimal text of the authkey: never logged, never in an argument list. */
      readonly authkeyHex: string;
      /** A second key that is accepted while the authkey is being rotated. */
      readonly otherAuthkeyHex: string | null;
      /** Ring sequence numbers start above this one: the highest that this host has seen. */
      readonly ringSeqFloor: number;
      /** True when a supervisor (systemd) starts a dead agent again at once. */
      readonly isSupervised: boolean;
      readonly facts: TokenFacts;
      /** The folder of the ownership record. Absent: none is kept. */
      readonly runFolder?: string;
    }
  | { readonly kind: "keepOnTerms"; readonly terms: KeepingTerms }
  /** The TCP ports of this host's servers. Without an agent, the guard watches them. */
  | { readonly kind: "serverPorts"; readonly ports: readonly number[] }
  /** Answers report `ping`; null: the agent is busy with events and has not read the ping yet. */
  | { readonly kind: "alive"; readonly ping: number | null }
  | {
      readonly kind: "advertise";
      readonly facts: TokenFacts;
      /** See `Token.claims`. */
      readonly claims: boolean;
      /** True if the peer cannot take over early, although the profile is `guest`. */
      readonly isPeerPatient?: true;
      /** True while a pause is to be waited out: docs/develop/ownership.md#the-extended-wait. */
      readonly isWaitExtended?: true;
    }
  /** Nothing answers for the addresses of a peer that is suspected: the wait for it ends. */
  | { readonly kind: "peerSilent" }
  /**
   * With the profile `instant`: the addresses to hold at once if the peer of this ring falls
   * silent. The list replaces the previous one.
   */
  | {
      readonly kind: "takeoverPrepared";
      readonly ring: RingId;
      readonly requests: readonly LeaseRequest[];
    }
  // The request carries its ring and time, because it may no longer be valid if it is read late.
  | {
      readonly kind: "holdLease";
      readonly requestId: number;
      readonly request: LeaseRequest;
      /** The ring that the agent knew; null when it knew none yet. */
      readonly ring: RingId | null;
      /**
       * Time at which it was written, on the host's monotonic clock, which all its processes share.
       */
      readonly writtenAtMs: number;
    }
  | {
      readonly kind: "releaseLease";
      readonly requestId: number;
      readonly ip: string;
      readonly nic: string;
    }
  /**
   * Unmanaged addresses; the list replaces the previous one. While held they need no renewal, and
   * they stay when the agent or its host pauses or ends.
   */
  | { readonly kind: "keepAddresses"; readonly ips: readonly string[] }
  /** Sent only with a witness. `writtenAtMs` is as in `holdLease`; absent: just now. */
  | { readonly kind: "grantRight"; readonly grant: Grant; readonly writtenAtMs?: number }
  | { readonly kind: "viewOwners"; readonly view: OwnersView }
  /** Feeding of the watchdog from now on; it is `off` until the first of these commands. */
  | { readonly kind: "watchdog"; readonly feeding: WatchdogFeeding }
  /** For a drill: tokens from and to the peer are dropped for this long. */
  | { readonly kind: "muteTokens"; readonly forMs: number }
  /** A sealed message, in base64, for the peer's token port; see `MessagePacket.isDetour`. */
  | { readonly kind: "relay"; readonly link: number; readonly sealed: string }
  // Say goodbye a few times, then exit. Held addresses stay for good: they are no longer managed.
  // `isUnbound`: the goodbye is not on the disk, so the peer is told only that the agent is gone.
  | { readonly kind: "leave"; readonly isUnbound?: true }
  // Held addresses stay for this long, until the next agent of this host renews them.
  | { readonly kind: "leaveHolding"; readonly holdForSec: number };

/** A time in which a node did nothing: its host, or its processes, stood still. */
export interface Pause {
  readonly gapMs: number;
  /** Time of day on that host, `10:41:07`: for people only. */
  readonly beganAt: string;
  /** True when `lb-heartbeat` went on: the agent hung, or was stopped. */
  readonly isAgentAlone: boolean;
}

/** Versions of the protocol between nodes that a release writes and reads, both ends included. */
export interface ProtocolVersions {
  readonly oldest: number;
  readonly newest: number;
}

/** Packets sent, accepted, and refused by cause, since the start. */
export interface PacketCounters {
  readonly sent: number;
  readonly accepted: number;
  readonly malformed: number;
  readonly foreignCluster: number;
  readonly wrongKey: number;
  readonly wrongVersion: number;
  readonly replayed: number;
  readonly stale: number;
}

/**
 * Measures of the quality of the heartbeats. Peaks cover the last one to two minutes; counts run
 * from the start.
 */
export interface HeartbeatMeasures {
  /** Tokens from the peer that never arrived. */
  readonly tokensLost: number;
  /** Longest round trip of a token. */
  readonly roundTripMs: number;
  /** Longest delay with which this process was scheduled. */
  readonly delayMs: number;
  /** Number of times that this node, or its agent, paused for longer than a lease lasts. */
  readonly pauses: number;
  /** Shortest time that was left of a lease when it was renewed; left out: none was. */
  readonly leaseMarginMs?: number;
}

/** Everything that the heartbeat process counts and measures. */
export type HeartbeatCounters = PacketCounters & Partial<HeartbeatMeasures>;

/**
 * What this node receives from a peer that is not a member. It is `silent` if no heartbeat tokens
 * arrive, `heard` if they do, and `deaf` if they keep arriving without echoing this node's tokens.
 */
export type PeerReception = "silent" | "heard" | "deaf";

/** Packets of one sender that were refused for one cause, since the peer was last heard. */
export interface RefusedPackets {
  readonly cause: Exclude<keyof PacketCounters, "sent" | "accepted">;
  /** The address that they came from; the sender can forge it. */
  readonly from: string;
  readonly count: number;
  /** With `wrongVersion`: the versions that the sender speaks, by its header alone. */
  readonly versions?: ProtocolVersions;
}

/** Reports of the heartbeat process to its agent; one JSON line each on its standard output. */
export type HeartbeatReport =
  | {
      readonly kind: "ready";
      /** `realtime` when SCHED_RR was granted, otherwise why not. */
      readonly scheduling: string;
      readonly links: readonly string[];
      /**
       * This process's random incarnation as 16 hexadecimal digits; messages are sealed under it
       * too.
       */
      readonly incarnation: string;
    }
  | { readonly kind: "ping"; readonly ping: number }
  /** These addresses of the previous guard are renewed, by `AddressPlace.name`. */
  | { readonly kind: "adopted"; readonly places: readonly string[] }
  /** The previous guard held them by this right. Comes before the first ring. */
  | { readonly kind: "rightInherited"; readonly right: InheritedRight }
  /** The ownership record no longer names such a right. */
  | { readonly kind: "rightRecorded" }
  /** The previous guard held the adopted addresses with this rank. */
  | { readonly kind: "rankInherited"; readonly rank: UnheardRank | ClientRank }
  /** They had been released and were put back, so a promise of the peer no longer covers them. */
  | { readonly kind: "rightsLost" }
  /** The witness's time ran out while the agent hung. Earlier reports are that old. */
  | { readonly kind: "rightExpired" }
  /** An agent reads it late, so `decidedAt` is added on the way: the time of day. */
  | ({ readonly kind: "decided"; readonly decidedAt?: string } & GuardDecision)
  /** Answers `leaveHolding`: this process runs on until the next agent's guard replaces it. */
  | { readonly kind: "staying" }
  | {
      readonly kind: "ringChanged";
      readonly ring: RingId;
      /** One or two names, in node id order. */
      readonly members: readonly NodeName[];
      readonly reason: RingReason;
      /** The peer's incarnation while it is a member, otherwise null. */
      readonly peerIncarnation: string | null;
      /** With `peerUnwell` and `goodbye`: the peer said that it holds no address any more. */
      readonly hasPeerReleased: boolean;
      /** With `peerUnwell`: the peer may put back what it has released. */
      readonly mayPeerRestore?: true;
      /** With `tokenLost`: the time since the last token of the peer. */
      readonly silentForMs?: number;
    }
  /** Nothing heard for half of the token timeout or so: time to probe the addresses. */
  | {
      readonly kind: "peerSuspected";
      /** Tokens of the peer were lost shortly before. */
      readonly isLinkLossy?: true;
    }
  | { readonly kind: "peerHeard" } // Ends a suspicion without a ring change.
  /**
   * The reception of a peer that is not a member has changed: whether its tokens arrive, and
   * whether they echo this node's tokens.
   */
  | { readonly kind: "peerVoice"; readonly voice: PeerReception }
  // Reported on each change.
  | { readonly kind: "peerFacts"; readonly facts: TokenFacts }
  | { readonly kind: "linkChanged"; readonly link: number; readonly isUp: boolean }
  | { readonly kind: "counters"; readonly counters: HeartbeatCounters }
  /** Reported on each change; an empty list: such packets have stopped, or the peer is heard. */
  | {
      readonly kind: "packetsRefused";
      readonly refused: readonly RefusedPackets[];
      readonly ours: ProtocolVersions;
    }
  /** Each port was opened, or waits for an address that is not on this host yet. */
  | { readonly kind: "linksOpened" }
  /** A sealed message of the peer, in base64, that came to the token port. */
  | { readonly kind: "relayed"; readonly sealed: string }
  | {
      readonly kind: "leaseHeld";
      readonly requestId: number;
      readonly problem: string | null;
      /** The problem is one of this moment, such as a stall: the kernel has refused nothing. */
      readonly isLate?: true;
      /** It was undone, or has waited for an `ip` that hung: its ARP check no longer counts. */
      readonly isOutdated?: true;
    }
  /** The renewal has ended; with a problem the address may still be there. */
  | { readonly kind: "leaseReleased"; readonly requestId: number; readonly problem: string | null }
  /** A lease ended although the agent wanted it: a pause, or the kernel refused. */
  | {
      readonly kind: "leaseLost";
      readonly ip: string;
      readonly nic: string;
      readonly reason: string;
      /** True when somebody else has removed the address; left out: this node has released it. */
      readonly wasRemoved?: true;
    }
  /**
   * The peer was heard to hold addresses of this host. `ceded`: all that were released for that
   * reason, and that it still holds. `stayed`: those that it has just left to this host.
   */
  | {
      readonly kind: "ownersChanged";
      readonly ceded: readonly Pick<LeaseRequest, "ip" | "nic">[];
      readonly stayed: readonly string[];
    }
  /**
   * This process, and so probably this host, stood still for longer than a lease lasts. `isAgent`:
   * it was the agent that paused, and it answers again.
   */
  | {
      readonly kind: "paused";
      readonly gapMs: number;
      readonly isAgent: boolean;
      /** Added on the way to the agent; see `Pause`. */
      readonly beganAt?: string;
    }
  /** Reported on each change. */
  | { readonly kind: "watchdog"; readonly facts: WatchdogFacts }
  | { readonly kind: "warning"; readonly text: string }
  // One clear line; the process then exits with 1.
  | { readonly kind: "fatal"; readonly text: string };

/** Two hosts of which one receives the other's frames share an address for at most this long. */
export const TWO_OWNERS_MAX_MS = 3000;

/**
 * "I hold this", said on the link of the address. It is sealed with the key of the cluster, so no
 * other machine is taken for the peer. A host recognises only the notices that it listens for.
 */
export interface HoldNotice {
  readonly nic: string;
  /**
   * One address, or several, sorted and joined by spaces. "": more than are named one by one.
   * "restarted": an address on this link has come back.
   */
  readonly addresses: string;
  readonly tookOver: TookOver;
}

/**
 * The rank of a takeover by a host that does not know whether it reaches the clients.
 *
 * - `unheard`: it loses the tie-break.
 * - `isolated`: no machine has answered the host at all, so an owner does not even give way if the
 *   host is deaf.
 */
export type UnheardRank = "unheard" | "isolated";

/**
 * The ranks that depend on clients. A switch may answer ARP for the gateway on a port that passes
 * nothing else, so only a client proves that a host is not cut off.
 *
 * - `awaitsClients`: the host has taken over, and no client has reached it since.
 * - `keepsClients`: it has taken nothing over, and clients have reached it since it lost its peer.
 */
export type ClientRank = "awaitsClients" | "keepsClients";

/** Whether a host has started an address since the nodes last agreed on the owners, and how. */
export type TookOver = boolean | UnheardRank | ClientRank;

/** The ranks above an unheard takeover, lowest first. A host's rank never moves down this list. */
const STANDINGS: readonly TookOver[] = [false, "awaitsClients", "keepsClients", true];

/** True for a takeover that the gateway has not answered. */
export function isUnheardRank(rank: TookOver): rank is UnheardRank {
  return rank === "unheard" || rank === "isolated";
}

/** True for a rank that depends on clients. */
export function isClientRank(rank: TookOver): rank is ClientRank {
  return rank === "awaitsClients" || rank === "keepsClients";
}

/** A rank as `OwnerRank.standing`. */
export function standingOf(rank: TookOver): number {
  return STANDINGS.indexOf(rank);
}

/** A notice of the peer, and how long before the query it came last. */
export interface HeardNotice extends HoldNotice {
  readonly agoMs: number;
}

/** What decides which of two owners stays. */
export interface OwnerRank {
  readonly nodeId: number;
  /** From `standingOf`; null if the host has not said it. */
  readonly standing: number | null;
  /** Higher for a later takeover, on a scale that both nodes share. */
  readonly recency: number;
  /** It has taken over before its gateway answered, so the network may not have followed it. */
  readonly isUnheard: boolean;
}

/**
 * The one tie-break between two owners: the one that took over last stays, because the network
 * believes its announcement. For the same reason an unheard takeover ranks lowest, and one that no
 * client has followed ranks below an owner that still has clients. Among equals the lower id stays
 * (docs/develop/ownership.md#during-and-after-a-partition).
 */
export function staysBefore(a: OwnerRank, b: OwnerRank): boolean {
  if (a.isUnheard !== b.isUnheard) return b.isUnheard;
  if (a.standing !== null && b.standing !== null && a.standing !== b.standing) {
    return a.standing > b.standing;
  }
  return a.recency === b.recency ? a.nodeId < b.nodeId : a.recency > b.recency;
}

/** Kernel lifetime of an address that stays until somebody removes it. */
export const FOREVER_SEC = 0xff_ff_ff_ff;

/** An address on an interface. */
export interface AddressPlace {
  /** The same however the address is spelled. */
  readonly name: string;
  /** The address in its one canonical form. */
  readonly address: string;
  readonly ip: string;
  readonly nic: string;
}

/** The kernel's answer to a task. */
export type KernelAnswer =
  /**
   * The prefix lengths with which the address was shown, and the reason why the first failed line
   * failed. A task that renews shows the address as it was before.
   */
  | {
      readonly kind: "answered";
      readonly prefixLengths: readonly number[];
      readonly problem: string | null;
    }
  /** It is not known whether the task was carried out. */
  | { readonly kind: "unanswered"; readonly reason: string }
  /** The task was refused: nothing was carried out. */
  | { readonly kind: "refused"; readonly reason: string };

/** A task for the kernel; each is answered once, and tasks for the same place in order. */
export type KernelTask =
  /** Add the address or set its lifetime, then show it. `isFresh`: by a new child process. */
  | {
      readonly kind: "add";
      readonly request: LeaseRequest;
      readonly lifetimeSec: number;
      readonly isFresh: boolean;
    }
  /** Show the address, then set its lifetime. */
  | { readonly kind: "renew"; readonly request: LeaseRequest; readonly lifetimeSec: number }
  | { readonly kind: "show"; readonly place: AddressPlace }
  /** Delete the address with each of these prefix lengths, then show it. */
  | {
      readonly kind: "remove";
      readonly place: AddressPlace;
      readonly prefixLengths: readonly number[];
    };

/** Minimum time between two requests for one address, in milliseconds. */
export const REQUEST_GAP_MIN_MS = 5;

/** Up to this many addresses that start together are probed repeatedly; more are probed once. */
const STARTS_ASKED_OFTEN_MAX = 4;

/**
 * Number of requests for an address in the time before its start, when `startCount` start
 * together. With packet loss a single request proves little, and the peer may have taken over.
 */
export function requestsOfStart(waitMs: number, startCount: number): number {
  return startCount > STARTS_ASKED_OFTEN_MAX ? 1 : Math.ceil(waitMs / REQUEST_GAP_MIN_MS);
}
