/** The state, events and effects of membership. README.md explains the terms and the states. */
import type { Instant, Step } from "../../../base/index.ts";
import {
  type AgentEffect,
  type ClusterNode,
  compareCibVersion,
  GUEST_MS,
  type GuardFactsChange,
  type HeartbeatReport,
  type LeaseRequest,
  type PeerReception,
  type ProbeAnswer,
  type RingId,
  type Token,
  type TokenFacts,
} from "../model/index.ts";

/** Settings that do not change while the heartbeat process runs. */
export interface MembershipSettings {
  readonly localId: number;
  /** Both nodes of the cluster, including this one. */
  readonly nodes: readonly ClusterNode[];
  readonly linkCount: number;
  readonly tokenTimeoutMs: number;
  /** True if the cluster uses the timing profile `instant`. The default is false. */
  readonly isInstant?: boolean;
  /** True if the cluster has a witness. The default is false. */
  readonly hasWitness?: boolean;
  /** A random id for this run of the heartbeat process, as 16 hexadecimal digits. */
  readonly incarnation: string;
  /** The highest ring number that this host has seen before. New rings get higher numbers. */
  readonly ringSeqFloor: number;
  /** What the heartbeat tokens report about this node until the agent sends an update. */
  readonly facts: TokenFacts;
}

/** The inputs of membership. They come from the network, the timer, the agent and the guard. */
export type MembershipEvent =
  | { readonly kind: "tokenReceived"; readonly token: Token }
  | { readonly kind: "timePassed" }
  /** The agent has updated what this node's tokens report to the peer. */
  | {
      readonly kind: "factsAdvertised";
      readonly facts: TokenFacts;
      /** True if the agent is taking over the peer's resources, or has done so. */
      readonly claims: boolean;
      readonly isPeerPatient?: true;
      readonly isWaitExtended?: true;
    }
  /** The agent hangs or has exited. `holds` lists the addresses that are still on this host. */
  | { readonly kind: "agentUnwell"; readonly holds: readonly string[] }
  | { readonly kind: "agentWell" }
  | GuardFactsChange
  /** The agent's probes for the suspected peer's addresses got no answer, so the wait may end. */
  | { readonly kind: "peerSilent" }
  /** The agent lists the addresses to add at once if the peer of this ring falls silent. */
  | {
      readonly kind: "takeoverPrepared";
      readonly ring: RingId;
      readonly requests: readonly LeaseRequest[];
    }
  | {
      readonly kind: "addressesProbed";
      readonly probeId: number;
      readonly answers: readonly ProbeAnswer[];
    }
  /** The process is about to exit. Membership announces that in a few last tokens. */
  | {
      readonly kind: "leave";
      readonly as: "leaving" | "unwell";
      readonly holds: readonly string[];
    };

/** The reports to the agent that membership produces. The guard produces most of the others. */
export type MembershipReport = Extract<
  HeartbeatReport,
  {
    readonly kind:
      | "ringChanged"
      | "peerSuspected"
      | "peerHeard"
      | "peerVoice"
      | "peerFacts"
      | "linkChanged"
      | "paused";
  }
>;

/** An action for the driver, which performs the effects of a step in order. */
export type MembershipEffect =
  | { readonly kind: "sendToken"; readonly token: Token }
  | { readonly kind: "report"; readonly report: MembershipReport }
  /**
   * An authenticated token was dropped. It is `stale` if the peer's process that sent it has been
   * replaced, and `malformed` if it has the wrong sender or an unknown link.
   */
  | { readonly kind: "tokenRefused"; readonly cause: "stale" | "malformed" }
  | (AgentEffect & { readonly kind: "probeAddresses" })
  /** The guard must add these addresses now, without waiting for the agent to request them. */
  | { readonly kind: "holdAhead"; readonly requests: readonly LeaseRequest[] }
  /** The guard must remove the addresses of `holdAhead` that the agent has not requested since. */
  | { readonly kind: "aheadEnded" }
  /** The last farewell token has been sent, so the process may exit. */
  | { readonly kind: "finished" };

/** The newest token that a link has received from one incarnation. Replies on the link echo it. */
export interface ReceivedToken {
  readonly incarnation: string;
  readonly sequence: number;
  readonly at: Instant;
}

/** The state of one network link between the nodes. */
export interface LinkState {
  /** The last time at which the link is known to have worked both ways, or null if it never has. */
  readonly aliveAt: Instant | null;
  readonly isUp: boolean;
  /** At most two entries: the peer's known incarnation, and a new one that may be replacing it. */
  readonly received: readonly ReceivedToken[];
}

/** The peer as described by its newest token that echoed a recent token of this node. */
export interface Peer {
  readonly incarnation: string;
  readonly sequence: number;
  /** The last time at which tokens are known to have passed both ways, on any link. */
  readonly aliveAt: Instant;
  readonly ring: RingId;
  readonly memberIds: readonly number[];
  readonly hasWithdrawn: boolean;
  readonly proposal: RingId | null;
  readonly facts: TokenFacts;
}

/** The newest token of the peer, whether or not it echoed a token of this node. */
export interface LastToken {
  readonly incarnation: string;
  readonly sequence: number;
  readonly at: Instant;
  /** The time since which the peer's tokens have arrived without a gap of `receptionTimeoutMs`. */
  readonly arrivingSince: Instant;
  /** When the peer's tokens last resumed after one of them had been missed. */
  readonly gapEndedAt: Instant;
  readonly facts: TokenFacts;
  /** True if the peer is taking over this node's resources, or has done so. */
  readonly isClaim: boolean;
}

/** The state of a takeover that begins without waiting for the agent (see take-ahead.ts). */
export interface TakeoverAhead {
  /** The addresses that the agent would start first if the peer were lost now. */
  readonly requests: readonly LeaseRequest[];
  /** True if all of these addresses answered a test probe in time, so silence is meaningful. */
  readonly isProven: boolean;
  /** If the peer's last token is older than this time, the takeover is left to the agent. */
  readonly trustedFromAt: Instant;
  readonly silence: Silence | null;
  readonly openProbeId: number | null;
  readonly nextProbeId: number;
  /** The deadline for the agent to request the added addresses, or null if none were added. */
  readonly takenUntilAt: Instant | null;
}

/** A period in which the peer sends no tokens and its addresses answer no probes. */
export interface Silence {
  /** The arrival time of the peer's last token before the silence. */
  readonly lastTokenAt: Instant;
  /** False in the first stage. True in the second, when this node's tokens claim the takeover. */
  readonly isClaim: boolean;
  readonly stageBeganAt: Instant;
  /** The number of unanswered probes in the current stage. */
  readonly probes: number;
}

/** A round of tokens (one on each link) that this node has sent, and that the peer may echo. */
export interface SentRound {
  readonly sequence: number;
  readonly at: Instant;
}

/** The whole state of membership on one node. */
export interface Membership {
  readonly settings: MembershipSettings;
  /** What the agent last asked this node's tokens to report. */
  readonly facts: TokenFacts;
  /** `unwell` means that the local agent hangs or has exited. Only a `well` node joins the peer. */
  readonly condition: "well" | "unwell" | "leaving";
  /** The addresses that tokens list as held here. Empty while both agents agree on the owners. */
  readonly holds: readonly string[];
  /** The leased addresses in `holds` that the peer must not hold at the same time. */
  readonly exclusive: readonly string[];
  /** The message that the local guard sends to the peer's guard in every token, if any. */
  readonly signal: GuardFactsChange["signal"];
  /** Whether a guard without an agent keeps or offers its addresses. Null if it does neither. */
  readonly offerState: GuardFactsChange["stance"];
  readonly startedAt: Instant;
  /** The time from which the agent has worked long enough to accept addresses from the peer. */
  readonly agentStableAt: Instant;
  /** The number of farewell rounds still to send, or null if the process is not exiting. */
  readonly farewellsLeft: number | null;
  readonly ring: RingId;
  readonly memberIds: readonly number[];
  /** True if this node is alone for a reason in `WITHDRAWAL_REASONS`, such as its own start. */
  readonly hasWithdrawn: boolean;
  /** The ring of both nodes that this node is proposing to the peer, if any. */
  readonly proposal: RingId | null;
  /** The ring number of the last proposal. A cancelled proposal may still reach the peer. */
  readonly seqProposed: number;
  /** The highest ring number that either node is known to have installed or proposed. */
  readonly seqSeen: number;
  /** True if the peer is still a member, but has shown no sign of life for `suspicionMs`. */
  readonly isSuspected: boolean;
  /** When this node resumed from a long pause. Null once it knows whether the peer took over. */
  readonly resumedAt: Instant | null;
  /** The network counts as lossy until this time, because a token of the peer was lost. */
  readonly lossyUntilAt: Instant;
  readonly ahead: TakeoverAhead;
  readonly peer: Peer | null;
  /** Earlier runs of the peer's heartbeat process. Their tokens are refused as stale. */
  readonly pastIncarnations: readonly string[];
  readonly lastToken: LastToken | null;
  /** When this node sent the newest round that the peer has echoed. Null before the first echo. */
  readonly echoedRoundAt: Instant | null;
  /** The reception last reported to the agent. It is reset to `silent` when the peer joins. */
  readonly reportedReception: PeerReception;
  /** True if this node has yielded its addresses to a peer that cannot hear it. */
  readonly hasGivenWay: boolean;
  /** True if the local agent is taking over the peer's resources, or has done so. */
  readonly claims: boolean;
  /** True while the local agent knows that the peer waits for the whole token timeout. */
  readonly isPeerPatient: boolean;
  /** True while the local agent wants both nodes to wait longer than that. */
  readonly isWaitExtended: boolean;
  readonly links: readonly LinkState[];
  /** The sequence number of the last round of tokens that this node sent. */
  readonly sequence: number;
  readonly sent: readonly SentRound[];
  readonly nextTokenAt: Instant;
  /** Since when the nodes have shared a ring without a late token. Null if they do not now. */
  readonly healthySince: Instant | null;
  readonly lastStepAt: Instant;
}

/**
 * Copies the state and sets the time of the current step. The members are listed one by one because
 * Node.js 20 is forty times slower at spreading an object that was itself made by spreading.
 */
export function atStep(state: Membership, lastStepAt: Instant): Membership {
  return {
    settings: state.settings,
    facts: state.facts,
    condition: state.condition,
    holds: state.holds,
    exclusive: state.exclusive,
    signal: state.signal,
    offerState: state.offerState,
    startedAt: state.startedAt,
    agentStableAt: state.agentStableAt,
    farewellsLeft: state.farewellsLeft,
    ring: state.ring,
    memberIds: state.memberIds,
    hasWithdrawn: state.hasWithdrawn,
    proposal: state.proposal,
    seqProposed: state.seqProposed,
    seqSeen: state.seqSeen,
    isSuspected: state.isSuspected,
    resumedAt: state.resumedAt,
    lossyUntilAt: state.lossyUntilAt,
    ahead: state.ahead,
    peer: state.peer,
    pastIncarnations: state.pastIncarnations,
    lastToken: state.lastToken,
    echoedRoundAt: state.echoedRoundAt,
    reportedReception: state.reportedReception,
    hasGivenWay: state.hasGivenWay,
    claims: state.claims,
    isPeerPatient: state.isPeerPatient,
    isWaitExtended: state.isWaitExtended,
    links: state.links,
    sequence: state.sequence,
    sent: state.sent,
    nextTokenAt: state.nextTokenAt,
    healthySince: state.healthySince,
    lastStepAt,
  };
}

/** The result of a step: the next state, and the effects for the driver to perform. */
export type MembershipStep = Step<Membership, MembershipEffect>;

export function withReport(state: Membership, report: MembershipReport): MembershipStep {
  return { state, effects: [{ kind: "report", report }] };
}

export function isPaired(state: Membership): boolean {
  return state.memberIds.length === 2;
}

/** The token timeout that is in force. The extended wait ends with the ring. */
export function timeoutInForceMs(state: Membership): number {
  const isExtended = state.isWaitExtended && isPaired(state);
  return isExtended ? GUEST_MS.extendedWait : state.settings.tokenTimeoutMs;
}

/** True if tokens have passed in both directions within the token timeout. */
export function isPeerLive(state: Membership, now: Instant): boolean {
  return state.peer !== null && now - state.peer.aliveAt < timeoutInForceMs(state);
}

/** Compares field by field, because serializing the facts of every token would be too slow. */
export function isSameFacts(a: TokenFacts, b: TokenFacts): boolean {
  return (
    a === b ||
    (a.state === b.state &&
      a.configHash === b.configHash &&
      compareCibVersion(a.cibVersion, b.cibVersion) === 0 &&
      a.release === b.release &&
      a.stance === b.stance &&
      a.signal === b.signal &&
      a.holds.length === b.holds.length &&
      a.holds.every((address, index) => address === b.holds[index]))
  );
}
