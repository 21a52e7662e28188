/**
 * Answers the two questions of the witness from the state alone: may this node keep its resources,
 * and when has the peer certainly released its own?
 */
import type { Instant } from "../../../base/index.ts";
import { NO_RING, type Witness } from "./witness.ts";

/** True if this node may keep the resources that it already has, and restart them in place. */
export function mayKeep(state: Witness, now: Instant): boolean {
  const untilAt = keepsUntil(state);
  return untilAt === null || now < untilAt;
}

/** When this node's right to its resources ends unless it is renewed. Null if it has no limit. */
export function keepsUntil(state: Witness): Instant | null {
  const { separation, heldUntilAt } = state;
  if (separation === null || findUnlimitedRight(state) !== null) return null;
  const { isPassed, keepsUntilAt, beganAt } = separation;
  if (isPassed) return beganAt;
  return Math.max(keepsUntilAt, heldUntilAt ?? keepsUntilAt);
}

/** The reason why this node needs no witness lease during a split, or null if it needs one. */
export function findUnlimitedRight({ separation, promises }: Witness) {
  if (separation?.isPassed === true) return null;
  if (promises.isHeld) return "promise";
  if (separation?.won === "sole") return "sole";
  if (separation?.isOverruled === true) return "peerOff";
  return separation?.won === null && separation.how === "goodbye" ? "goodbye" : null;
}

/** True if this node needs no witness lease, because the peer has promised not to take over. */
export function reliesOnPromise(state: Witness | null): boolean {
  return state?.promises.isHeld === true;
}

/**
 * True for a new agent that has neither met its peer nor obtained a witness lease, and has not yet
 * learned from the witness that the peer has taken over.
 */
export function isUntried({ separation, heldUntilAt }: Witness): boolean {
  return separation?.afterRing === NO_RING && !separation.isPassed && heldUntilAt === null;
}

/** True if the witness allows this node to take over the peer's resources. */
export function mayTakeOver(state: Witness, now: Instant): boolean {
  const { separation } = state;
  if (separation === null) return true;
  return mayKeep(state, now) && (separation.won !== null || separation.isOverruled);
}

/** The time by which the peer has certainly released everything, or null if there is no bound. */
export function peerRightEndsAt(state: Witness): Instant | null {
  const leaseEndsAt = peerLeaseEndsAt(state);
  if (leaseEndsAt === null || !isPeerUnleased(state)) return leaseEndsAt;
  const timeoutEndsAt = promiseEndsAt(state);
  return timeoutEndsAt === null ? null : Math.max(leaseEndsAt, timeoutEndsAt);
}

function peerLeaseEndsAt(state: Witness): Instant | null {
  const { separation, records, peerSeenAt, inSightSince, times } = state;
  if (separation === null || records === null) return null;
  const { beganAt, passesAt } = separation;
  if (isPeerKnownIdle(state)) return beganAt;
  // A missing record proves nothing: the store may have lost one that let the peer run alone.
  if (records.peer === null) return null;
  if (records.peer.right === "sole" && records.peer.canExpire !== true) return null;
  if (hasMissedGoodbye(state)) return null;
  // The record `none` may come from a restored backup. If the peer does hold a lease, it rewrites
  // the record within one lease period.
  if (records.peer.right === "none") return Math.max(passesAt, inSightSince + times.leaseMs);
  return Math.max(passesAt, Math.max(peerSeenAt, state.backAt) + times.leaseMs);
}

/** True if the peer may serve without renewals until `witness-promise-timeout` ends its right. */
export function isPeerUnleased(state: Witness): boolean {
  const { promises, records } = state;
  return promises.isGiven || (records?.peer?.canExpire === true && !isPeerKnownIdle(state));
}

/** True if the peer itself or an operator has confirmed that there is no need to wait for it. */
function isPeerKnownIdle({ separation, peerSeenAt }: Witness): boolean {
  if (separation === null) return false;
  const { how, beganAt, isOverruled } = separation;
  // If the peer's record has changed since it released its resources, its agent is working again.
  return isOverruled || how === "goodbye" || (how === "released" && peerSeenAt <= beganAt);
}

/**
 * When `witness-promise-timeout` ends the right of a peer that needs no lease, provided that the
 * peer stays silent and the store keeps answering. Null if that timeout is not running.
 */
export function promiseEndsAt(state: Witness): Instant | null {
  const { promiseTimeout: timeout, trouble, records, peerSeenAt, inSightSince, backAt } = state;
  if (timeout === null || trouble !== null || records === null) return null;
  return Math.max(timeout.silentSince, peerSeenAt, inSightSince, backAt) + timeout.afterMs;
}

/**
 * True if the peer's record is older than this node's last goodbye. The goodbye lets the peer serve
 * without a lease, so the expiry of that record proves nothing.
 */
export function hasMissedGoodbye({ keepsRecords, records, leftRing = null }: Witness): boolean {
  return keepsRecords && leftRing !== null && (records?.peer?.ring ?? 0) <= leftRing;
}

/** True if the peer has stopped writing to the store, because it is down or cannot reach it. */
export function isPeerAbsentFromStore(state: Witness, now: Instant): boolean {
  const { records, separation, node, peerSeenAt, times } = state;
  if (separation?.how === "goodbye" && separation.won === null) return true;
  return records?.peer?.by === node || now - peerSeenAt >= times.leaseMs;
}

/**
 * True if the peer has released everything, and needs a write to the store to get anything back.
 * The store can then pick the next owner at once, even if this node has released its resources too.
 */
export function isReleaseBinding(state: Witness | null): boolean {
  const { how, won } = state?.separation ?? {};
  return state?.keepsRecords === true && how === "released" && won === null;
}

/**
 * True if the store's last answer is too old to act on. Since then the peer may have won, and a
 * restored backup may have erased that victory.
 */
export function isLastAnswerStale(state: Witness, now: Instant): boolean {
  const { keepsRecords, answeredAt, times } = state;
  return keepsRecords && now - (answeredAt ?? now) > times.holdMs;
}
