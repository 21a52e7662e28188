import type { Instant, Step } from "../../../base/index.ts";
import {
  type AgentEffect,
  type ClusterNode,
  compareCibVersion,
  type GuardFactsChange,
  type HeartbeatReport,
  INSTANT_MS,
  isQuick,
  type LeaseRequest,
  type PeerVoice,
  type ProbeAnswer,
  type RingId,
  TOKEN_TIMEOUT_MIN_MS,
  TOKENS_PER_TIMEOUT,
  type Token,
  type TokenFacts,
} from "../model/index.ts";

/** Shortest time between two rounds of tokens, however much changes. */
export const TOKEN_GAP_MIN_MS = 5;

/** Rounds of tokens that say goodbye; one that arrives is enough. */
export const FAREWELL_ROUNDS = 5;

/** After this many token timeouts in which all was well, fewer tokens are enough. */
export const CALM_AFTER_TIMEOUTS = 3;

/** Incarnations of the peer that are remembered as over. */
export const PAST_INCARNATIONS_MAX = 16;

/** Settings that stay the same for one life of the heartbeat process. */
export interface MembershipSettings {
  readonly localId: number;
  /** Both nodes, as configured. */
  readonly nodes: readonly ClusterNode[];
  readonly linkCount: number;
  readonly tokenTimeoutMs: number;
  /** The profile `instant` is in force. Absent: it is not. */
  readonly isInstant?: boolean;
  /** Absent: the cluster has no witness. */
  readonly hasWitness?: boolean;
  /** Random, 16 hexadecimal digits. */
  readonly incarnation: string;
  /** Rings of this life are numbered above it. */
  readonly ringSeqFloor: number;
  readonly facts: TokenFacts;
}

/** Everything that membership reacts to. */
export type MembershipEvent =
  | { readonly kind: "tokenReceived"; readonly token: Token }
  | { readonly kind: "timePassed" }
  | {
      readonly kind: "factsAdvertised";
      readonly facts: TokenFacts;
      /** See `Token.claims`. */
      readonly claims: boolean;
    }
  /** The agent hangs or is gone. `holds`: the addresses that are actually held here. */
  | { readonly kind: "agentUnwell"; readonly holds: readonly string[] }
  | { readonly kind: "agentWell" }
  | GuardFactsChange
  /** Nothing answers for the peer's addresses either: it need not be waited for any longer. */
  | { readonly kind: "peerSilent" }
  /** See `HeartbeatCommand`. */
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
  /** Announce it in a few last tokens, then `finished`. */
  | {
      readonly kind: "leave";
      readonly as: "leaving" | "unwell";
      readonly holds: readonly string[];
    };

/** The reports that come from membership alone. */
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

/** Something for the caller to do; the effects of a step are carried out in order. */
export type MembershipEffect =
  | { readonly kind: "sendToken"; readonly token: Token }
  | { readonly kind: "report"; readonly report: MembershipReport }
  /**
   * A correctly sealed token that is not a sign of life: from an incarnation that is over, or not
   * from the peer.
   */
  | { readonly kind: "tokenRefused"; readonly cause: "stale" | "malformed" }
  | (AgentEffect & { readonly kind: "probeAddresses" })
  /** Hold these addresses although the agent has not asked yet. */
  | { readonly kind: "holdAhead"; readonly requests: readonly LeaseRequest[] }
  /** Release those that it has still not asked for. */
  | { readonly kind: "aheadEnded" }
  /** The last farewell was sent: the process may end. */
  | { readonly kind: "finished" };

/** One incarnation heard on one link, to be echoed there. */
export interface Heard {
  readonly incarnation: string;
  readonly sequence: number;
  readonly at: Instant;
}

/** One link as seen from here. */
export interface LinkLife {
  /** Date of the latest proof of life over this link; null: there was none. */
  readonly lifeAt: Instant | null;
  readonly isUp: boolean;
  /** At most two: the known peer, and an incarnation that appears instead of it. */
  readonly heard: readonly Heard[];
}

/** The newest token contents from the live incarnation of the peer. */
export interface Peer {
  readonly incarnation: string;
  readonly sequence: number;
  readonly lifeAt: Instant;
  readonly ring: RingId;
  readonly memberIds: readonly number[];
  readonly hasWithdrawn: boolean;
  readonly proposal: RingId | null;
  readonly facts: TokenFacts;
}

/** The newest token of the peer, whether or not the peer hears this node. */
export interface LastToken {
  readonly incarnation: string;
  readonly sequence: number;
  readonly at: Instant;
  /** Time since which its tokens have come without a silence. */
  readonly since: Instant;
  readonly facts: TokenFacts;
  /** The peer is taking over, or has taken over, this node's resources. */
  readonly isClaim: boolean;
}

/** The takeover ahead of the agent; see take-ahead.ts for its arrows. */
export interface Ahead {
  /** The addresses that the agent would start first if the peer were lost now. */
  readonly requests: readonly LeaseRequest[];
  /** All of them have answered a probe in the short time that it gives. */
  readonly isProven: boolean;
  /** A silence after an earlier token gets the wait of `fast`. */
  readonly trustedFromAt: Instant;
  readonly silence: Silence | null;
  readonly openProbeId: number | null;
  readonly nextProbeId: number;
  /** Time until which the addresses are held without the agent; null: they are not. */
  readonly takenUntilAt: Instant | null;
}

/** A silence of the peer's tokens and addresses. */
export interface Silence {
  /** Time of the last token before it. */
  readonly heardAt: Instant;
  /** False in its first stage; in the second this node's tokens claim the takeover. */
  readonly isClaim: boolean;
  /** Beginning and unanswered probes of the stage. */
  readonly sinceAt: Instant;
  readonly probes: number;
}

/** A round of tokens that may still be echoed. */
export interface SentRound {
  readonly sequence: number;
  readonly at: Instant;
}

/** State of the machine; see step-membership.ts for its arrows. */
export interface Membership {
  readonly settings: MembershipSettings;
  readonly facts: TokenFacts;
  readonly condition: "well" | "unwell" | "leaving";
  /** Addresses held here, unless two working agents share a ring. */
  readonly holds: readonly string[];
  /** See `GuardFactsChange`. */
  readonly exclusive: readonly string[];
  readonly signal: GuardFactsChange["signal"];
  /** The guard's stance while it keeps addresses without an agent; null: it does not. */
  readonly stance: GuardFactsChange["stance"];
  readonly startedAt: Instant;
  /** Before this time the agent is too new, or too recently unwell, to accept an offer. */
  readonly steadyAt: Instant;
  /** Rounds of farewell still to send; null: not leaving. */
  readonly farewellsLeft: number | null;
  readonly ring: RingId;
  readonly memberIds: readonly number[];
  readonly hasWithdrawn: boolean;
  readonly proposal: RingId | null;
  /** Sequence number of the last proposal, even if it is withdrawn: it may still be on its way. */
  readonly seqProposed: number;
  /** Highest sequence number of all rings and proposals, made here or shown by live tokens. */
  readonly seqSeen: number;
  readonly isSuspected: boolean;
  /** End of a pause that has ended the ring, until the peer's reaction is known; else null. */
  readonly resumedAt: Instant | null;
  /** Until then the link counts as lossy, because a token of the peer was lost. */
  readonly lossyUntilAt: Instant;
  readonly ahead: Ahead;
  readonly peer: Peer | null;
  readonly pastIncarnations: readonly string[];
  readonly lastToken: LastToken | null;
  /** Date of the latest round of tokens that the peer has echoed; null: none. */
  readonly heardByPeerAt: Instant | null;
  /** The voice of a peer that is not a member, as last reported to the agent. */
  readonly peerVoice: PeerVoice;
  /** The peer is taking over: every address here must go at once, and none may be added. */
  readonly hasGivenWay: boolean;
  /** The claim in this node's own tokens; see `Token.claims`. */
  readonly claims: boolean;
  readonly links: readonly LinkLife[];
  readonly sequence: number;
  readonly sent: readonly SentRound[];
  readonly nextTokenAt: Instant;
  /** Time since which all has been well, with every token in time; null: it is not. */
  readonly wellSince: Instant | null;
  readonly lastStepAt: Instant;
}

/**
 * The state at the time of a step. Every member is listed, because Node.js 20 is forty times slower
 * at spreading an object that was itself made by spreading: so each step starts from a fresh
 * object.
 */
export function atStep(state: Membership, lastStepAt: Instant): Membership {
  return {
    settings: state.settings,
    facts: state.facts,
    condition: state.condition,
    holds: state.holds,
    exclusive: state.exclusive,
    signal: state.signal,
    stance: state.stance,
    startedAt: state.startedAt,
    steadyAt: state.steadyAt,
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
    heardByPeerAt: state.heardByPeerAt,
    peerVoice: state.peerVoice,
    hasGivenWay: state.hasGivenWay,
    claims: state.claims,
    links: state.links,
    sequence: state.sequence,
    sent: state.sent,
    nextTokenAt: state.nextTokenAt,
    wellSince: state.wellSince,
    lastStepAt,
  };
}

/** A state with the effects so far. */
export type MembershipStep = Step<Membership, MembershipEffect>;

export function reporting(state: Membership, report: MembershipReport): MembershipStep {
  return { state, effects: [{ kind: "report", report }] };
}

/**
 * Time between two rounds of tokens when nothing changes: longer after a time without trouble. A
 * peer with a different cluster file may have any token timeout, so it gets enough tokens for the
 * shortest one.
 */
export function tokenIntervalMs(state: Membership, now: Instant): number {
  const { settings, facts, peer } = state;
  if (isClaimNews(state, now)) {
    return Math.max(TOKEN_GAP_MIN_MS, intervalMs(settings, TOKENS_PER_TIMEOUT.claiming));
  }
  const ownMs = isCalm(state, now)
    ? calmIntervalMs(settings)
    : intervalMs(settings, TOKENS_PER_TIMEOUT.restless);
  const hasOtherFile = peer !== null && peer.facts.configHash !== facts.configHash;
  return hasOtherFile ? Math.min(ownMs, TOKEN_TIMEOUT_MIN_MS / TOKENS_PER_TIMEOUT.calm) : ownMs;
}

/**
 * True while a claim may still have to reach the peer: a peer that hears it releases its addresses
 * before this node takes over, and a bad network may lose most tokens.
 */
function isClaimNews({ claims, condition, peer, settings }: Membership, now: Instant): boolean {
  if (condition !== "well") return false;
  return claims && peer !== null && now - peer.lifeAt < 2 * settings.tokenTimeoutMs;
}

/** True when all has been well for so long that fewer tokens are sent. */
export function isCalm({ settings, wellSince }: Membership, now: Instant): boolean {
  return wellSince !== null && now - wellSince >= CALM_AFTER_TIMEOUTS * settings.tokenTimeoutMs;
}

/** The longest time between two rounds of tokens of the peer. */
export function calmIntervalMs(settings: MembershipSettings): number {
  return intervalMs(settings, TOKENS_PER_TIMEOUT.calm);
}

function intervalMs(settings: MembershipSettings, tokensPerTimeout: number): number {
  const { isInstant, tokenTimeoutMs } = settings;
  const spanMs = isInstant === true ? INSTANT_MS.token * TOKENS_PER_TIMEOUT.calm : tokenTimeoutMs;
  return Math.max(1, Math.floor(spanMs / tokensPerTimeout));
}

/** A peer that has waited this long for a token of this node has missed one. */
export function missedMs(settings: MembershipSettings): number {
  return Math.floor((5 * calmIntervalMs(settings)) / 4);
}

/**
 * A link without life for this long has lost a token. A round is sent before that, so the timer of
 * a calm node never runs out for it: it would wake the process even after the token has come.
 */
export function latenessMs(settings: MembershipSettings): number {
  return Math.ceil((9 * calmIntervalMs(settings)) / 4);
}

/**
 * Silence for this long is worth probing the addresses: half of the token timeout or, if that is
 * short, the time in which a missed token has been asked for and has not come.
 */
export function suspicionMs({ tokenTimeoutMs }: MembershipSettings): number {
  return Math.floor(isQuick(tokenTimeoutMs) ? (3 * tokenTimeoutMs) / 10 : tokenTimeoutMs / 2);
}

/**
 * Silence for this long means that the peer cannot be heard. It is shorter than the wait for a lost
 * peer, which may end before a short token timeout does: a crashed peer's last tokens must not hold
 * back the takeover.
 */
export function hearingMs({ tokenTimeoutMs }: MembershipSettings): number {
  return Math.floor(isQuick(tokenTimeoutMs) ? tokenTimeoutMs / 2 : (3 * tokenTimeoutMs) / 4);
}

export function isPaired(state: Membership): boolean {
  return state.memberIds.length === 2;
}

/** True while the peer has shown life within the token timeout. */
export function isPeerLive(state: Membership, now: Instant): boolean {
  return state.peer !== null && now - state.peer.lifeAt < state.settings.tokenTimeoutMs;
}

/** The state with a round of tokens due as soon as the bounded rate allows. */
export function hurryToken(state: Membership, now: Instant): Membership {
  const last = state.sent.at(-1);
  const soonest = last === undefined ? now : Math.max(now, last.at + TOKEN_GAP_MIN_MS);
  return { ...state, nextTokenAt: Math.min(state.nextTokenAt, soonest) };
}

/** True when both say the same. Asked for every token, so it avoids converting them to text. */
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
