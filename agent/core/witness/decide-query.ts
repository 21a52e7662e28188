/**
 * Decides what the next query writes to the store. Every write is a compare-and-set on the records
 * that this node last read, so the store accepts only one of two conflicting writes.
 */
import { type Instant, isSameContent } from "../../../base/index.ts";
import type { WitnessQuery, WitnessRecord, WitnessRecords, WitnessRight } from "../model/index.ts";
import { isForeignVictory } from "./foreign-records.ts";
import type { Witness, WitnessFacts } from "./witness.ts";
import {
  isLastAnswerStale,
  isPeerAbsentFromStore,
  keepsUntil,
  mayKeep,
  peerRightEndsAt,
} from "./witness-rights.ts";

/**
 * A witness lease that expired longer ago than this is not resumed. By then an operator may have
 * unblocked the peer, or restored a backup of the store that hides the peer's victory.
 */
const RESUMES_WITHIN_MS = 30_000;

/** Builds a record with this node as its writer. `ring` defaults to the current ring number. */
export type RecordMaker = (right: WitnessRight, ring?: number) => WitnessRecord;

/**
 * Chooses between reading only, taking over, repeating a takeover and renewing this node's record.
 */
export function decideQuery(
  state: Witness,
  facts: WitnessFacts,
  makeRecord: RecordMaker,
  now: Instant,
): WitnessQuery {
  const { records } = state;
  // The first query only reads, because a write must state which records it replaces.
  if (records === null || hasUnhandledDefeat(state, facts) || facts.mayBeCopy === true) {
    return { expected: {}, write: {} };
  }
  const right = findTakeoverRight(state, facts, now) ?? findRightToReassert(state, records, now);
  if (right !== null) {
    // A takeover replaces both records at once, so the peer's next renewal fails.
    return { expected: records, write: { own: makeRecord(right), peer: makeRecord("none") } };
  }
  const next = makeRecord(rightToRenew(state, facts, now), ringToRecord(state, facts));
  const write = isWriteUnnecessary(state, facts, next) ? {} : { own: next };
  return { expected: { own: records.own }, write };
}

/** The right that this node's resources require: a witness lease if it has any, otherwise none. */
export function neededRight({ hasOwn }: WitnessFacts): WitnessRight {
  return hasOwn ? "lease" : "none";
}

/**
 * True if the store shows a takeover by the peer that this node has not accepted yet. A defeat is
 * accepted only from an answer that arrives during a separation, and a write before that answer
 * would erase the evidence.
 */
function hasUnhandledDefeat(state: Witness, facts: WitnessFacts): boolean {
  const { records, separation, peer } = state;
  const own = records?.own ?? null;
  if (own?.by !== peer || separation?.isPassed === true) return false;
  const isFromLaterRing = own.ring > (separation?.afterRing ?? facts.ringSeq);
  return isFromLaterRing && !isForeignVictory(own, state, facts);
}

/**
 * The right with which this node can take over now, or null if it cannot. The winner gets a lease
 * while the peer still writes to the store. Once the peer has stopped writing, the winner gets
 * `sole`, which needs no renewals and so survives a failure of the store.
 */
function findTakeoverRight(state: Witness, facts: WitnessFacts, now: Instant): WitnessRight | null {
  const { separation } = state;
  if (separation === null || separation.won === "sole" || !facts.isPeerSilent) return null;
  if (isLastAnswerStale(state, now)) return null;
  const right = state.keepsRecords && isPeerAbsentFromStore(state, now) ? "sole" : "lease";
  if (separation.won === right) return null;
  const endsAt = peerRightEndsAt(state);
  return endsAt !== null && now >= endsAt && facts.wouldTakeOver() ? right : null;
}

/**
 * The right with which this node repeats its takeover, because the defeated peer has recorded a
 * right again. That happens if the store lost the takeover while the peer's host and clock were
 * paused.
 */
function findRightToReassert(
  state: Witness,
  { peer }: WitnessRecords,
  now: Instant,
): WitnessRight | null {
  const won = state.separation?.won ?? null;
  if (won === null || !mayKeep(state, now)) return null;
  return state.keepsRecords && peer?.by === state.peer && peer.right !== "none" ? won : null;
}

/**
 * After the peer's goodbye, this node keeps serving even if its lease expires. Its record therefore
 * keeps the number of the last shared ring, which warns the peer on its return
 * (`hasMissedGoodbye`).
 */
function ringToRecord({ separation }: Witness, { ringSeq }: WitnessFacts): number {
  const reliesOnGoodbye = separation?.how === "goodbye" && separation.won === null;
  return reliesOnGoodbye ? Math.max(0, separation.afterRing) : ringSeq;
}

function rightToRenew(state: Witness, facts: WitnessFacts, now: Instant): WitnessRight {
  const { records, separation, heldUntilAt } = state;
  if (separation === null) return neededRight(facts);
  if (separation.isPassed) return "none";
  const hasLease = heldUntilAt !== null && now < heldUntilAt;
  if (separation.won === "sole") return hasLease && mustGiveUpSole(state, facts) ? "lease" : "sole";
  if (separation.won === "lease" && hasLease && needsSole(state, facts)) return "sole";
  if (facts.wouldResume === true && mayResume(state, now)) return "lease";
  // If this node's record is missing, it may have shown a victory of the peer. So only a node whose
  // lease is still valid may write a new lease in its place.
  return records?.own !== null || hasLease ? neededRight(facts) : "none";
}

/**
 * True if the peer writes to the store again. It must be able to win if this node fails, so `sole`
 * has to become a lease. That happens only right after a successful write of `sole`, which also
 * counts as a lease and so leaves no gap.
 */
function mustGiveUpSole(state: Witness, facts: WitnessFacts): boolean {
  return state.records?.peer?.by === state.peer && !needsSole(state, facts);
}

function needsSole({ keepsRecords }: Witness, facts: WitnessFacts): boolean {
  return keepsRecords && facts.needsSole === true;
}

/**
 * True if a node that has given up its resources may renew its expired lease
 * (docs/develop/witness-and-fencing.md#an-owner-resumes-after-a-gap).
 * A takeover replaces this node's record, so the renewal succeeds only if there has been none.
 */
function mayResume(state: Witness, now: Instant): boolean {
  const { keepsRecords, records, separation, node, peerSeenAt } = state;
  if (!keepsRecords || records?.own?.by !== node || records.own.right !== "lease") return false;
  const resumedAt = separation?.resumedAt ?? now;
  // In the step that resumes the lease, the restart of the resources is not planned yet. The lease
  // must not be given up in that step just because nothing runs.
  if (mayKeep(state, now)) return separation?.resumedAt === now;
  // If the peer has written since the last resumption, this node does not resume again. A host that
  // keeps losing the store must not lock out a peer that reaches it.
  return peerSeenAt <= resumedAt && now < (keepsUntil(state) ?? now) + RESUMES_WITHIN_MS;
}

/**
 * True if the record in the store can stay instead of being replaced by `next`. Needless writes
 * would fill etcd, which keeps every revision, and a lease matters only during a split.
 */
function isWriteUnnecessary(state: Witness, facts: WitnessFacts, next: WitnessRecord): boolean {
  const { records, separation, isPeerAnswered, peer } = state;
  const own = records?.own ?? null;
  if (own === null || !isSameContent({ ...next, count: own.count }, own)) return false;
  if (separation !== null) return next.right === "sole" && records?.peer?.by !== peer;
  return isPeerAnswered !== null && !(isSplitImminent(state, facts) && facts.hasOwn);
}

/**
 * True if the peer is suspected, or has written its record from a later ring. If this node's
 * heartbeat process hangs, it suspects nothing, and that record is the only sign of the split.
 */
function isSplitImminent({ records }: Witness, facts: WitnessFacts): boolean {
  return facts.isPeerSuspected || (records?.peer?.ring ?? 0) > facts.ringSeq;
}
