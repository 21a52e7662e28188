/**
 * A third party that both nodes reach decides which of them may serve when they hear nothing from
 * each other. It keeps one record of each node (docs/decisions/0028).
 *
 *   together ──peer lost──▶ apart: keeps what it has ──lease not renewed──▶ apart: has let go
 *      ▲                        │                                             │
 *      │                        └──the peer has surely let go, and the store──┤
 *      │                           accepts both records at once               ▼
 *      └──────a ring of two, from each of them────────────────── won: may take over
 *
 * The winner renews a lease while the peer shows life at the store. Once the peer shows none, the
 * right is written without a time limit, so that it survives a failure of the witness.
 *
 * While the nodes see each other, the records are only kept ready for a split: they are read, and
 * written when they are wrong. Every write names the records that it replaces, so the store accepts
 * only one of two conflicting writes.
 */
import { assertNever, type Instant } from "../../../base/index.ts";
import {
  GUEST_MS,
  isGuest,
  leaseEndMaxMs,
  type NodeName,
  type PeerLoss,
  RESTART_GRACE_MS,
  type RingId,
  type StoredPromises,
  shortEchoMs,
  type WitnessQuery,
  type WitnessRecords,
  type WitnessSpace,
} from "../model/index.ts";
import { initialPromises, type Promises } from "./promises.ts";

/**
 * How the peer left. `goodbye`: it holds nothing and is not there to start anything; `released`:
 * its agent hangs, and it has said that it holds nothing; `restarted`: it has spoken, and usually
 * comes back; `started`: this node has not heard it since its own start.
 */
export type PeerGone = "started" | "lost" | "restarted" | "released" | "goodbye";

/** Facts from the heartbeat process about a ring of this node alone. */
interface LossFacts {
  readonly ring: RingId;
  readonly loss: PeerLoss;
  /** The peer may put its addresses back, so what this node has won no longer counts. */
  readonly mayPeerRestore?: boolean;
  /** Extra time for which both nodes keep what they have, so that a fence device can act first. */
  readonly graceMs?: number;
  /** The peer may have missed the last ring of two, and still be in the separation before it. */
  readonly isUnconfirmed?: boolean;
  /** With the short wait: when the peer was last heard. */
  readonly shortSince?: Instant;
}

/** The time since the last ring of two. */
export interface Separation {
  readonly how: PeerGone;
  readonly beganAt: Instant;
  /** The number of the last ring of two; what the peer wrote later concerns this separation. */
  readonly afterRing: number;
  /** The extra time for a fence device, in milliseconds. */
  readonly graceMs: number;
  /** Until then this node may keep what it has without a lease. */
  readonly keepsUntilAt: Instant;
  /** From then on a peer without a lease has surely let go. */
  readonly passesAt: Instant;
  /** The right with which the store has let this node pass its peer; null: it has not. */
  readonly won: "lease" | "sole" | null;
  /** The peer has won instead. */
  readonly isPassed: boolean;
  /** A person has said that the peer is off. */
  readonly isOverruled: boolean;
  /** Time at which this node let go of what it had; null: it has not had to. */
  readonly letGoAt: Instant | null;
  /** Time at which it last renewed a lease that had run out; absent: it has not. */
  readonly resumedAt?: Instant;
  /** The right comes from the previous agent, and the probes have yet to find an address. */
  readonly isInherited?: boolean;
}

/** The `afterRing` of an agent that has been in no ring of two. */
const NO_RING = -1;

interface OpenQuery {
  readonly askId: number;
  readonly sentAt: Instant;
  readonly query: WitnessQuery;
  /** Beginning of the separation in which it was asked; null: the nodes saw each other. */
  readonly apartSince: Instant | null;
  /** The incarnations of both members; absent: the nodes were apart. */
  readonly lives?: readonly string[];
}

/** All that is known of the witness, and what it allows. */
export interface Witness {
  readonly node: NodeName;
  readonly peer: NodeName;
  readonly times: WitnessTimes;
  /** False for a gateway: a right won through it has to be renewed forever. */
  readonly keepsRecords: boolean;
  /**
   * The ring that a former agent of this node left with a goodbye; null or absent: none, or the
   * nodes have met since. The peer then needs no lease, even if it cannot write that down.
   */
  readonly leftRing?: number | null;
  /** The guard's record may still name a right that the next agent would inherit. */
  readonly isInheritable?: boolean;
  readonly promises: Promises;
  /**
   * The promise of this node ends when the owner has been silent everywhere for `afterMs`. It has
   * been so in tokens and ARP since `silentSince`. Null: it is heard, or the promise has no end.
   */
  readonly promiseTimeout: { readonly silentSince: Instant; readonly afterMs: number } | null;
  /** Null: never read. */
  readonly records: WitnessRecords | null;
  /** Recent times at which a record was found that neither node has written. */
  readonly foreignWritesAt?: readonly Instant[];
  /** Time since which the record of the peer has been the same. */
  readonly peerSeenAt: Instant;
  /** Time since which the store has answered every time, and has forgotten nothing. */
  readonly inSightSince: Instant;
  /** End of the last long gap between answers, in which the store may have been restored. */
  readonly backAt: Instant;
  /**
   * Whether the store answers the peer, by its own word in this ring. Null: it has said nothing, as
   * an older release does, which expects this node's record to change all the time.
   */
  readonly isPeerAnswered: boolean | null;
  /** The same about this node, as the peer was told in this ring. */
  readonly toldIsAnswered: boolean | null;
  /** Null: not known. */
  readonly space: WitnessSpace | null;
  readonly open: OpenQuery | null;
  readonly nextAskId: number;
  /** Time of the last query; null: there was none, or the next one is due at once. */
  readonly askedAt: Instant | null;
  /** Queries in a row that found something other than what was expected. */
  readonly surprises: number;
  readonly count: number;
  /** Until then the lease that was written last counts; null: there is none. */
  readonly heldUntilAt: Instant | null;
  /** Null: the nodes see each other. */
  readonly separation: Separation | null;
  readonly answeredAt: Instant | null;
  /** Reason why the last query failed, and since when all have; null: it was answered. */
  readonly trouble: { readonly problem: string; readonly since: Instant } | null;
}

/** Facts that the rest of the agent knows at the moment. */
export interface WitnessFacts {
  /** This incarnation of the heartbeat process; null: not known yet, and nothing is asked. */
  readonly life: string | null;
  /** That of the peer; null or absent: it is no member. */
  readonly peerLife?: string | null;
  readonly ringSeq: number;
  /** This host may be a copy, which must not replace the records of the original. */
  readonly mayBeCopy?: boolean;
  /** Something runs here, or is being started, that must not run twice. */
  readonly hasOwn: boolean;
  /** What this node has let go of would start here again as soon as it has a lease. */
  readonly wouldResume?: boolean;
  /** The peer's tokens are overdue. */
  readonly isPeerSuspected: boolean;
  /** All other evidence allows a takeover. */
  readonly isPeerSilent: boolean;
  /** True when a takeover would start something here; called only if this node may win. */
  readonly wouldTakeOver: () => boolean;
  /** Something here is unmanaged without the peer's knowledge, so its right must not end. */
  readonly needsSole?: boolean;
  /** True when the peer may end this node's `sole` by time; called only for such a record. */
  readonly canSoleExpire?: () => boolean;
}

/** A query for the store; the agent passes it on. */
export interface WitnessOrder {
  readonly kind: "askWitness";
  readonly askId: number;
  readonly query: WitnessQuery;
  /** After this time the answer is `failed`. */
  readonly limitMs: number;
}

/** A node that has just started, and knows nothing of its peer or of the store. */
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
  return part(first, { how: "started", afterRing: NO_RING, graceMs: 0 }, now);
}

/** The nodes are members of one ring: from here on only what they tell each other counts. */
export function noteTogether(state: Witness): Witness {
  const untold = { isPeerAnswered: null, toldIsAnswered: null };
  const promises = { ...state.promises, sent: null, received: null };
  return { ...state, ...untold, promises, separation: null, askedAt: null };
}

/** The peer's agent has seen the ring of two, so it no longer relies on an earlier goodbye. */
export function forgetGoodbye(state: Witness): Witness {
  return { ...state, leftRing: null };
}

/** The peer's tokens are overdue: a lease is asked for at once, ahead of the loss. */
export function noteSuspected(state: Witness): Witness {
  return state.keepsRecords ? { ...state, askedAt: null } : state;
}

/** The peer is no longer a member, or has said more since then. */
export function noteApart(state: Witness, facts: LossFacts, now: Instant): Witness {
  const { ring, loss, graceMs = 0, isUnconfirmed = false, mayPeerRestore } = facts;
  const how = howGone(state, loss);
  // An owner that gives up all it has ends the promise made to it, and both nodes know that.
  const freed = how === "goodbye" || how === "released" ? liftPromise(state) : state;
  const noted =
    loss === "evicted" ? stopRelying(freed) : mayPeerRestore ? forgetVictory(freed) : freed;
  const staysReleased = loss === "evicted" && isReleaseBinding(state);
  // Its own ring of one has a higher number than the last ring of two.
  const apart = staysReleased
    ? { ...noted, askedAt: null }
    : part(noted, { how, afterRing: ring.seq - 1, graceMs }, now);
  // The peer may take this for a restart of the agent here, and then keeps what it has for longer.
  const mayBeAwaited = loss === "evicted" || loss === "ownAgentHung" || isUnconfirmed;
  const waiting = mayBeAwaited
    ? passLater(apart, state.times.passesStartedMs, now)
    : passSooner(apart, facts);
  // A peer that this agent has never met may have won long ago, and only the store can undo that.
  const isUnmet = state.keepsRecords && state.separation?.afterRing === NO_RING;
  if (how === "released" && isUnmet) return endGrace(waiting, now);
  return loss === "evicted" ? suspendVictory(waiting, now) : waiting;
}

function passSooner(state: Witness, { shortSince }: LossFacts): Witness {
  const { separation, times } = state;
  if (separation === null || shortSince === undefined) return state;
  const passesAt = Math.min(separation.passesAt, shortSince + times.passesShortMs);
  return { ...state, separation: { ...separation, passesAt } };
}

/**
 * The guard has told the peer that nothing is held here, so the peer may have won since. A victory
 * counts again after a renewal, which the store refuses in that case.
 */
function suspendVictory(state: Witness, now: Instant): Witness {
  const { separation, keepsRecords } = state;
  if (!keepsRecords || separation === null || separation.won === null) return state;
  const suspended = { ...separation, won: "lease", keepsUntilAt: now } as const;
  return { ...state, heldUntilAt: null, separation: suspended };
}

/**
 * True when the peer has released everything, and gets nothing back without a write to the store.
 * So the store can decide at once, even if this node has released too.
 */
export function isReleaseBinding(state: Witness | null): boolean {
  const { how, won } = state?.separation ?? {};
  return state?.keepsRecords === true && how === "released" && won === null;
}

function forgetVictory(state: Witness): Witness {
  const { separation } = state;
  return { ...state, separation: separation && { ...separation, won: null, isOverruled: false } };
}

function howGone(state: Witness, loss: PeerLoss): PeerGone {
  switch (loss) {
    case "leftCleanly":
    case "leftWithAddresses": {
      // Only a member notes its goodbye on disk. Another peer may return and outwait the lease.
      const wasMember = state.separation === null || state.separation.how === "goodbye";
      return wasMember || !state.keepsRecords ? "goodbye" : "released";
    }
    case "released":
    case "releasedBeforeFencing":
      return "released";
    case "restarted":
    case "agentDownWithAddresses":
    case "agentDownWithServers":
    case "agentDownUnprobed":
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

function part(
  state: Witness,
  { how, afterRing, graceMs }: Pick<Separation, "how" | "afterRing" | "graceMs">,
  now: Instant,
): Witness {
  const { times } = state;
  const keepsMs = { started: 0, goodbye: 0, lost: times.keepsLostMs };
  const isSpoken = how === "restarted" || how === "released";
  const before = state.separation;
  // The grace is given once: the peer counts it from the beginning of the separation.
  const keepsFromAt = before === null ? now + graceMs : now;
  const passesMs = how === "started" ? times.passesStartedMs : times.passesLostMs;
  const separation: Separation = {
    how,
    graceMs,
    beganAt: now,
    afterRing,
    keepsUntilAt: keepsFromAt + (isSpoken ? times.keepsRestartedMs : keepsMs[how]),
    passesAt: now + passesMs + withDrift(graceMs),
    won: null,
    isPassed: false,
    isOverruled: false,
    letGoAt: null,
  };
  if (before === null) return { ...state, separation, askedAt: null };
  // Still the same separation: what was won in it counts.
  const { afterRing: since, won, isPassed, isOverruled } = before;
  const passesAt = Math.max(before.passesAt, separation.passesAt);
  const { keepsUntilAt } = hasLapsed(state, before, now) ? before : separation;
  const same = { ...separation, passesAt, afterRing: since, won, isPassed, isOverruled };
  const inherited = before.isInherited === true && { isInherited: true };
  return { ...state, separation: { ...same, ...inherited, keepsUntilAt }, askedAt: null };
}

/** The peer may have won since this node's right ran out, so only the store can give it back. */
function hasLapsed(state: Witness, { how, letGoAt }: Separation, now: Instant): boolean {
  const hadRight = how !== "started" || letGoAt !== null;
  return state.keepsRecords && hadRight && !mayKeep(state, now);
}

/** The peer was heard until now, although it is not a member: its time to let go begins again. */
export function notePeerToken(state: Witness, now: Instant): Witness {
  return passLater(state, state.times.passesLostMs, now);
}

/** The guard has said that this agent hangs, so the peer may be waiting for its successor. */
export function noteAgentHung(state: Witness, now: Instant): Witness {
  return passLater(state, state.times.passesStartedMs, now);
}

/** From now on this node needs a lease for what it keeps or starts. */
export function endGrace(state: Witness, now: Instant): Witness {
  const { separation } = state;
  if (separation === null || separation.keepsUntilAt <= now) return state;
  return { ...state, separation: { ...separation, keepsUntilAt: now } };
}

function passLater(state: Witness, waitMs: number, now: Instant): Witness {
  const { separation } = state;
  if (separation === null) return state;
  const passesAt = Math.max(separation.passesAt, now + waitMs + withDrift(separation.graceMs));
  return { ...state, separation: { ...separation, passesAt } };
}

/**
 * This node begins to probe the resources that a former agent left active here. They may stay until
 * the store has been asked for a lease, and the peer, if it is there, has been heard.
 */
export function noteProbing(state: Witness, now: Instant): Witness {
  const { separation, times } = state;
  if (separation?.how !== "started" && separation?.isInherited !== true) return state;
  const keepsUntilAt = now + PROBING_MS + times.holdMs;
  return { ...state, separation: { ...separation, keepsUntilAt } };
}

/** The probes have ended, and need no more of their time. */
export function noteProbingEnded(state: Witness, now: Instant): Witness {
  const { separation, times } = state;
  if (separation?.how !== "started") return state;
  const keepsUntilAt = Math.min(separation.keepsUntilAt, now + times.holdMs);
  return { ...state, separation: { ...separation, keepsUntilAt }, askedAt: null };
}

/** A person says that the peer is off: this node needs no permission until they meet again. */
export function overrule(state: Witness): Witness {
  if (state.separation === null) return state;
  const separation = { ...state.separation, isOverruled: true };
  return { ...liftPromise(state), separation, askedAt: null };
}

/** The peer has turned out to be on. */
export function endOverruling(state: Witness): Witness {
  const { separation } = state;
  return { ...state, separation: separation && { ...separation, isOverruled: false } };
}

/** This node is no longer bound by its promise. */
export function liftPromise(state: Witness): Witness {
  return { ...state, promises: { ...state.promises, isGiven: false } };
}

/** The peer's promise may have been lifted, so this node needs a lease again. */
export function stopRelying(state: Witness): Witness {
  return { ...state, promises: { ...state.promises, isHeld: false } };
}

/** True when this node needs no lease, because the peer has promised not to take over. */
export function reliesOnPromise(state: Witness | null): boolean {
  return state?.promises.isHeld === true;
}

/** This node drops what it has, because it may keep nothing. */
export function noteLetGo(state: Witness, now: Instant): Witness {
  if (state.separation === null) return state;
  return { ...state, separation: { ...state.separation, letGoAt: now } };
}

/** True when this node may keep, and start again, what it has had all the time. */
export function mayKeep(state: Witness, now: Instant): boolean {
  const untilAt = keepsUntil(state);
  return untilAt === null || now < untilAt;
}

/** Time until which `mayKeep` holds, as far as is known now; null: it has no end. */
export function keepsUntil(state: Witness): Instant | null {
  const { separation, heldUntilAt } = state;
  if (separation === null || findUnlimitedRight(state) !== null) return null;
  const { isPassed, keepsUntilAt, beganAt } = separation;
  if (isPassed) return beganAt;
  return Math.max(keepsUntilAt, heldUntilAt ?? keepsUntilAt);
}

/** The record that frees this node from the lease; null: there is none. */
export function findUnlimitedRight({ separation, promises }: Witness) {
  if (separation?.isPassed === true) return null;
  if (promises.isHeld) return "promise";
  if (separation?.won === "sole") return "sole";
  if (separation?.isOverruled === true) return "peerOff";
  return separation?.won === null && separation.how === "goodbye" ? "goodbye" : null;
}

/** True for a new agent that has neither met its peer nor got a lease. */
export function isUntried({ separation, heldUntilAt }: Witness): boolean {
  return separation?.afterRing === NO_RING && !separation.isPassed && heldUntilAt === null;
}

/** True when the witness lets this node take over what the peer had. */
export function mayTakeOver(state: Witness, now: Instant): boolean {
  const { separation } = state;
  if (separation === null) return true;
  return mayKeep(state, now) && (separation.won !== null || separation.isOverruled);
}

/** Time from which the peer has surely let go of everything; null: that is not known. */
export function peerRightEndsAt(state: Witness): Instant | null {
  const passesAt = leaseEndsAt(state);
  if (passesAt === null || !isPeerUnleased(state)) return passesAt;
  const endsAt = promiseEndsAt(state);
  return endsAt === null ? null : Math.max(passesAt, endsAt);
}

/** True when the peer needs no lease, so that only `witness-promise-timeout` ends its right. */
export function isPeerUnleased(state: Witness): boolean {
  return state.promises.isGiven || (state.records?.peer?.canExpire === true && !isPeerOff(state));
}

/** True when the peer holds nothing by its own word, or by that of an operator. */
function isPeerOff({ separation, peerSeenAt }: Witness): boolean {
  if (separation === null) return false;
  const { how, beganAt, isOverruled } = separation;
  // A record that the peer wrote after releasing would come from an agent that works again.
  return isOverruled || how === "goodbye" || (how === "released" && peerSeenAt <= beganAt);
}

/** End of such a right, if the witness keeps answering and the owner stays silent. */
export function promiseEndsAt(state: Witness): Instant | null {
  const { promiseTimeout: timeout, trouble, records, peerSeenAt, inSightSince, backAt } = state;
  if (timeout === null || trouble !== null || records === null) return null;
  return Math.max(timeout.silentSince, peerSeenAt, inSightSince, backAt) + timeout.afterMs;
}

function leaseEndsAt(state: Witness): Instant | null {
  const { separation, records, peerSeenAt, inSightSince, times } = state;
  if (separation === null || records === null) return null;
  const { beganAt, passesAt } = separation;
  if (isPeerOff(state)) return beganAt;
  // A missing record may have been lost, and its node may have won before.
  if (records.peer === null) return null;
  if (records.peer.right === "sole" && records.peer.canExpire !== true) return null;
  if (hasMissedGoodbye(state)) return null;
  // An existing record may be outdated too; a peer that has won rewrites it within this wait.
  if (records.peer.right === "none") return Math.max(passesAt, inSightSince + times.leaseMs);
  return Math.max(passesAt, Math.max(peerSeenAt, state.backAt) + times.leaseMs);
}

/** True when the peer's record is older than this node's goodbye: it may run without a limit. */
export function hasMissedGoodbye({ keepsRecords, records, leftRing = null }: Witness): boolean {
  return keepsRecords && leftRing !== null && (records?.peer?.ring ?? 0) <= leftRing;
}

/** True when the peer shows no life at the store: it is down, or cut off from that as well. */
export function isPeerAbsentFromStore(state: Witness, now: Instant): boolean {
  const { records, separation, node, peerSeenAt, times } = state;
  if (separation?.how === "goodbye" && separation.won === null) return true;
  return records?.peer?.by === node || now - peerSeenAt >= times.leaseMs;
}

/** Clocks of two hosts may differ in speed by this much, in percent; a bad one is off by 0.02. */
const DRIFT_PERCENT = 1;

/** The minimum time for which a renewal counts, in milliseconds: a store may elect a new leader. */
const HOLD_MIN_MS = 1500;

/** Most time that the probes of a new agent add to that: a lost peer does not wait for them. */
const PROBING_MS = 500;

/**
 * Time that a fence device has to itself if the witness backs it, in milliseconds. Longer: a host
 * that dies with its device is taken over later. Shorter: while the witness is down, the active
 * node lets go before a device has switched the standby off.
 */
export const FENCING_FIRST_MS = 5000;

/** The arithmetic of the witness (docs/decisions/0028), in milliseconds. */
interface WitnessTimes {
  /** After sending a renewal a node may keep what it has for this long. */
  readonly holdMs: number;
  /** A record that has not changed for this long has expired: its node has let go of everything. */
  readonly leaseMs: number;
  /** Between two renewals while the nodes see each other, and while they do not. */
  readonly calmMs: number;
  readonly apartMs: number;
  /** Longest time for one query. */
  readonly requestMs: number;
  /** A node without a lease that has lost its peer lets go after this time. */
  readonly keepsLostMs: number;
  /** The same when the peer said that its agent is gone: usually it is being restarted. */
  readonly keepsRestartedMs: number;
  /** After this time without a word from the peer it has let go, if it has no lease. */
  readonly passesLostMs: number;
  /** The same for a node whose restart the peer may await, counted from its start or eviction. */
  readonly passesStartedMs: number;
  /** The same with the short wait, counted from the peer's last token. */
  readonly passesShortMs: number;
}

/** All of them follow from the token timeout. */
export function witnessTimes(tokenTimeoutMs: number): WitnessTimes {
  const holdMs = Math.max(HOLD_MIN_MS, Math.ceil((3 * tokenTimeoutMs) / 2));
  const goneMs = leaseEndMaxMs(tokenTimeoutMs);
  const keepsLostMs = Math.floor(tokenTimeoutMs / 2);
  return {
    holdMs,
    leaseMs: Math.ceil(withDrift(holdMs + goneMs) / 100) * 100,
    calmMs: Math.floor((2 * holdMs) / 3),
    apartMs: isGuest(tokenTimeoutMs) ? GUEST_MS.witnessPoll : Math.floor(holdMs / 4),
    requestMs: Math.floor(holdMs / 2),
    keepsLostMs,
    keepsRestartedMs: RESTART_GRACE_MS,
    // The peer notices half a token timeout later at most, as its life is dated by our tokens.
    passesLostMs: withDrift(tokenTimeoutMs + goneMs),
    passesStartedMs: withDrift(RESTART_GRACE_MS + goneMs),
    passesShortMs: withDrift(shortEchoMs(tokenTimeoutMs) + goneMs),
  };
}

/**
 * The longest time from the last sign of a node to the takeover by the other one, if a fence device
 * has `graceMs` first.
 */
export function takeoverMaxMs(tokenTimeoutMs: number, graceMs = 0): number {
  const { leaseMs, apartMs, passesLostMs } = witnessTimes(tokenTimeoutMs);
  const halfMs = Math.ceil(tokenTimeoutMs / 2);
  const passesMs = tokenTimeoutMs + passesLostMs + withDrift(graceMs);
  return Math.max(halfMs + leaseMs, passesMs) + apartMs;
}

/** A time of the other host's clock, as this one has to wait for it. */
function withDrift(ms: number): number {
  return Math.ceil((ms * (100 + DRIFT_PERCENT)) / 100);
}
