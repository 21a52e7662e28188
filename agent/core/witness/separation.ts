/**
 * Begins, updates and ends a separation: the period in which this node is without its peer. Each
 * separation has two deadlines. Until `keepsUntilAt` this node needs no witness lease (its grace
 * period), and until `passesAt` it must assume that the peer still has its resources.
 */
import { assertNever, type Instant } from "../../../base/index.ts";
import type { PeerLoss, RingId, StoredPromises } from "../model/index.ts";
import { initialPromises } from "./promises.ts";
import {
  liftPromise,
  NO_RING,
  type PeerDeparture,
  type Separation,
  stopRelying,
  type Witness,
} from "./witness.ts";
import { isReleaseBinding, mayKeep } from "./witness-rights.ts";
import { type WitnessTimes, withDrift } from "./witness-times.ts";

/**
 * The most that a new agent's startup probes add to its grace period. The time is limited because a
 * peer that is cut off knows nothing of the restart, and does not wait for the probes.
 */
const PROBING_MS = 500;

/** What the agent knows when this node forms a ring (a membership) without its peer. */
interface LossFacts {
  /** The new ring, which contains only this node. */
  readonly ring: RingId;
  readonly loss: PeerLoss;
  /** True if the peer may put its addresses back, which cancels an earlier victory of this node. */
  readonly mayPeerRestore?: boolean;
  /** Extra time for which both nodes keep their resources, so that a fence device can act first. */
  readonly graceMs?: number;
  /** True if the peer's agent may never have learned of the ring that has just ended. */
  readonly isUnconfirmed?: boolean;
  /** When the peer was last heard. It is set only if `witness-fast-takeover` shortens the wait. */
  readonly shortSince?: Instant;
}

type SeparationCause = Pick<Separation, "how" | "afterRing" | "graceMs">;

/** The state of a new agent. It begins in a separation, because it has not met its peer yet. */
export function initialWitness(
  names: Pick<Witness, "node" | "peer" | "keepsRecords" | "leftRing">,
  times: WitnessTimes,
  now: Instant,
  stored?: StoredPromises,
): Witness {
  const first: Witness = {
    ...names,
    promises: initialPromises(stored),
    promiseTimeout: null,
    times,
    records: null,
    peerSeenAt: now,
    inSightSince: now,
    backAt: now,
    isPeerAnswered: null,
    toldIsAnswered: null,
    space: null,
    open: null,
    nextAskId: 1,
    askedAt: null,
    surprises: 0,
    count: 0,
    heldUntilAt: null,
    separation: null,
    answeredAt: null,
    trouble: null,
  };
  return separate(first, { how: "started", afterRing: NO_RING, graceMs: 0 }, now);
}

/** Ends the separation because both nodes are in one ring, and forgets earlier rings' reports. */
export function noteTogether(state: Witness): Witness {
  const unreported = { isPeerAnswered: null, toldIsAnswered: null };
  const promises = { ...state.promises, sent: null, received: null };
  return { ...state, ...unreported, promises, separation: null, askedAt: null };
}

/** The peer's agent has seen this node rejoin, so it no longer relies on this node's goodbye. */
export function forgetGoodbye(state: Witness): Witness {
  return { ...state, leftRing: null };
}

/** The peer's heartbeats are overdue. Queries the store now, to have a lease before the split. */
export function noteSuspected(state: Witness): Witness {
  return state.keepsRecords ? { ...state, askedAt: null } : state;
}

/**
 * Begins a separation when the peer leaves the ring, or updates one with later news of the peer.
 */
export function noteApart(state: Witness, facts: LossFacts, now: Instant): Witness {
  const { ring, loss, graceMs = 0, isUnconfirmed = false, mayPeerRestore } = facts;
  const how = departureOf(state, loss);
  // The new ring of this node alone has a higher number than the last ring of both nodes.
  const cause = { how, afterRing: ring.seq - 1, graceMs };
  if (loss === "evicted") return noteEvicted(state, cause, now);
  // Both nodes know that a promise ends when the node that relied on it gives up its resources.
  const freed = how === "goodbye" || how === "released" ? liftPromise(state) : state;
  const apart = separate(mayPeerRestore ? forgetVictory(freed) : freed, cause, now);
  // A peer that expects a restart of this node's agent keeps its resources for longer.
  const mayPeerAwaitRestart = loss === "ownAgentHung" || isUnconfirmed;
  const waiting = mayPeerAwaitRestart
    ? extendWaitForPeer(apart, state.times.passesStartedMs, now)
    : applyShortWait(apart, facts);
  // A peer that this agent has never met may have won long ago. Its release does not undo that, so
  // this node gets no grace period and has to win at the store first.
  const isUnmet = state.keepsRecords && state.separation?.afterRing === NO_RING;
  return how === "released" && isUnmet ? endGrace(waiting, now) : waiting;
}

function departureOf(state: Witness, loss: PeerLoss): PeerDeparture {
  switch (loss) {
    case "leftCleanly":
    case "leftWithAddresses": {
      // Only a member of the ring notes its goodbye on disk. A peer that stops during a split may
      // come back and take over when this node's lease expires, so that lease is still needed.
      const wasMember = state.separation === null || state.separation.how === "goodbye";
      return wasMember || !state.keepsRecords ? "goodbye" : "released";
    }
    case "released":
    case "releasedBeforeFencing":
      return "released";
    case "restarted":
    case "agentDownWithAddresses":
    case "agentDownWithServers":
      return "restarted";
    case "neverMet":
    case "silent":
    case "timedOut":
    case "ownAgentHung":
    case "evicted":
      return "lost";
    default:
      return assertNever(loss);
  }
}

/** After an eviction the peer may have taken over, so this node's earlier rights are in doubt. */
function noteEvicted(state: Witness, cause: SeparationCause, now: Instant): Witness {
  const doubting = stopRelying(state);
  const apart = isReleaseBinding(state)
    ? { ...doubting, askedAt: null }
    : separate(doubting, cause, now);
  // The peer may take this for a restart of this node's agent, and keep its resources for longer.
  return suspendVictory(extendWaitForPeer(apart, state.times.passesStartedMs, now), now);
}

/**
 * The guard has reported to the peer that this host holds nothing, so the peer may have won since.
 * This node's victory counts again only after a renewal, which the store refuses in that case.
 */
function suspendVictory(state: Witness, now: Instant): Witness {
  const { separation, keepsRecords } = state;
  if (!keepsRecords || separation === null || separation.won === null) return state;
  const suspended = { ...separation, won: "lease", keepsUntilAt: now } as const;
  return { ...state, heldUntilAt: null, separation: suspended };
}

function forgetVictory(state: Witness): Witness {
  const { separation } = state;
  return { ...state, separation: separation && { ...separation, won: null, isOverruled: false } };
}

/** Sets the deadlines of a new or continuing separation, and makes a query due at once. */
function separate(state: Witness, cause: SeparationCause, now: Instant): Witness {
  const { times, separation: before } = state;
  const { how, afterRing, graceMs } = cause;
  // The time for a fence device is granted only once, because the peer counts it from the beginning
  // of the separation.
  const keepsFromAt = before === null ? now + graceMs : now;
  const passesMs = how === "started" ? times.passesStartedMs : times.passesLostMs;
  const fresh: Separation = {
    how,
    graceMs,
    beganAt: now,
    afterRing,
    keepsUntilAt: keepsFromAt + gracePeriodMs(times, how),
    passesAt: now + passesMs + withDrift(graceMs),
    won: null,
    isPassed: false,
    isOverruled: false,
    letGoAt: null,
  };
  const separation = before === null ? fresh : continueSeparation(state, before, fresh, now);
  return { ...state, separation, askedAt: null };
}

function gracePeriodMs(times: WitnessTimes, how: PeerDeparture): number {
  if (how === "restarted" || how === "released") return times.keepsRestartedMs;
  return how === "lost" ? times.keepsLostMs : 0;
}

/** News of the peer during a separation changes its deadlines, but not who has won at the store. */
function continueSeparation(
  state: Witness,
  before: Separation,
  fresh: Separation,
  now: Instant,
): Separation {
  const { afterRing, won, isPassed, isOverruled } = before;
  const passesAt = Math.max(before.passesAt, fresh.passesAt);
  // The peer may have won since this node's right expired, so only the store can give it back.
  const { keepsUntilAt } = hasRightExpired(state, before, now) ? before : fresh;
  const inherited = before.isInherited === true && { isInherited: true };
  return { ...fresh, passesAt, afterRing, won, isPassed, isOverruled, ...inherited, keepsUntilAt };
}

function hasRightExpired(state: Witness, { how, letGoAt }: Separation, now: Instant): boolean {
  const hadRight = how !== "started" || letGoAt !== null;
  return state.keepsRecords && hadRight && !mayKeep(state, now);
}

function applyShortWait(state: Witness, { shortSince }: LossFacts): Witness {
  const { separation, times } = state;
  if (separation === null || shortSince === undefined) return state;
  const passesAt = Math.min(separation.passesAt, shortSince + times.passesShortMs);
  return { ...state, separation: { ...separation, passesAt } };
}

/**
 * Heartbeats of the peer have arrived from outside the ring, so the wait before a takeover starts
 * again.
 */
export function notePeerToken(state: Witness, now: Instant): Witness {
  return extendWaitForPeer(state, state.times.passesLostMs, now);
}

/**
 * The peer may have learned that this node's agent was down. It then keeps its resources for
 * longer, in expectation of a restart, so this node must wait longer before a takeover.
 */
export function noteAgentHung(state: Witness, now: Instant): Witness {
  return extendWaitForPeer(state, state.times.passesStartedMs, now);
}

function extendWaitForPeer(state: Witness, waitMs: number, now: Instant): Witness {
  const { separation } = state;
  if (separation === null) return state;
  const passesAt = Math.max(separation.passesAt, now + waitMs + withDrift(separation.graceMs));
  return { ...state, separation: { ...separation, passesAt } };
}

/** Ends the grace period: from now on this node needs a right from the witness to run resources. */
export function endGrace(state: Witness, now: Instant): Witness {
  const { separation } = state;
  if (separation === null || separation.keepsUntilAt <= now) return state;
  return { ...state, separation: { ...separation, keepsUntilAt: now } };
}

/**
 * A new agent begins to probe for resources that its predecessor left running. They get a grace
 * period that is long enough to request a witness lease, or to hear the peer if it is there.
 */
export function noteProbing(state: Witness, now: Instant): Witness {
  const { separation, times } = state;
  if (separation?.how !== "started" && separation?.isInherited !== true) return state;
  const keepsUntilAt = now + PROBING_MS + times.holdMs;
  return { ...state, separation: { ...separation, keepsUntilAt } };
}

/** The new agent's probes have ended. Takes back their unused time, and queries the store now. */
export function noteProbingEnded(state: Witness, now: Instant): Witness {
  const { separation, times } = state;
  if (separation?.how !== "started") return state;
  const keepsUntilAt = Math.min(separation.keepsUntilAt, now + times.holdMs);
  return { ...state, separation: { ...separation, keepsUntilAt }, askedAt: null };
}

/** An operator has confirmed that the peer is off, so this node needs no lease until they meet. */
export function overrule(state: Witness): Witness {
  if (state.separation === null) return state;
  const separation = { ...state.separation, isOverruled: true };
  return { ...liftPromise(state), separation, askedAt: null };
}

/**
 * Cancels the operator's confirmation that the peer is off, because the peer is in fact running.
 */
export function endOverruling(state: Witness): Witness {
  const { separation } = state;
  return { ...state, separation: separation && { ...separation, isOverruled: false } };
}

/** Records that this node is giving up its resources because its right to them has ended. */
export function noteLetGo(state: Witness, now: Instant): Witness {
  if (state.separation === null) return state;
  return { ...state, separation: { ...state.separation, letGoAt: now } };
}
