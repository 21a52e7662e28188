/** Draws the conclusions from an answer of the store: a renewed lease, a victory or a defeat. */
import { type Instant, isSameContent } from "../../../base/index.ts";
import type { WitnessAnswer, WitnessQuery, WitnessRecords } from "../model/index.ts";
import { noteForeignWrites } from "./foreign-records.ts";
import {
  liftPromise,
  type OpenQuery,
  type Separation,
  stopRelying,
  type Witness,
} from "./witness.ts";
import { isLastAnswerStale, mayKeep } from "./witness-rights.ts";

/**
 * A refused write is retried at once this many times in a row, and then at the regular interval.
 */
const IMMEDIATE_RETRIES_MAX = 3;

/** Handles the result of the open query. A late result of an earlier query is ignored. */
export function acceptAnswer(
  state: Witness,
  { askId, answer }: { readonly askId: number; readonly answer: WitnessAnswer },
  now: Instant,
): Witness {
  const { open } = state;
  if (open === null || open.askId !== askId) return state;
  if (answer.kind === "failed") {
    const trouble = { problem: answer.problem, since: state.trouble?.since ?? open.sentAt };
    return { ...state, open: null, trouble };
  }
  const read = noteRecords(state, open, answer, now);
  if (answer.wasWritten) return noteWritten(noteResumed(read, open.query, now), open);
  // The store held other records than expected, because the peer has written or an earlier answer
  // was lost. This answer contains the current records, so a retry can succeed.
  const surprises = state.surprises + 1;
  return surprises > IMMEDIATE_RETRIES_MAX ? read : { ...read, surprises, askedAt: null };
}

function noteRecords(
  state: Witness,
  open: OpenQuery,
  { records, wasWritten, space }: WitnessAnswer & { readonly kind: "answered" },
  now: Instant,
): Witness {
  const isPeerUnchanged = state.records !== null && isSameContent(records.peer, state.records.peer);
  const hasWrittenOwn = wasWritten && open.query.write.own !== undefined;
  const separation = noteDefeat(state, records, now);
  return {
    ...(separation?.isPassed === true ? stopRelying(state) : state),
    separation,
    open: null,
    trouble: null,
    answeredAt: now,
    records,
    foreignWritesAt: noteForeignWrites(state, records, now),
    peerSeenAt: isPeerUnchanged ? state.peerSeenAt : now,
    inSightSince: mayHaveLostData(state, records, hasWrittenOwn) ? now : state.inSightSince,
    backAt: isLastAnswerStale(state, now) ? now : state.backAt,
    space: space ?? null,
    surprises: 0,
    // A peer in a newer ring may have lost this node, which then needs a lease at once.
    askedAt: hasPeerChangedRing(state, records) ? null : state.askedAt,
  };
}

/** The peer has won if it has overwritten this node's record since the nodes were last together. */
function noteDefeat(state: Witness, { own }: WitnessRecords, now: Instant): Separation | null {
  const { separation, peer } = state;
  if (separation === null || own?.by !== peer) return separation;
  // If this node had won, it wrote its own record, so the peer's write is newer whatever its ring
  // number. That number can be low, because a peer that has lost its disk counts rings from 1.
  const isAfterVictory = separation.won !== null && !mayKeep(state, now);
  if (own.ring <= separation.afterRing && !isAfterVictory) return separation;
  return { ...withoutGoodbye(separation), isPassed: true, won: null };
}

/**
 * Once either node has won, only the records count, because a peer that said goodbye may return.
 */
function withoutGoodbye(separation: Separation): Separation {
  return separation.how === "goodbye" ? { ...separation, how: "lost" } : separation;
}

/**
 * True if the store may have been restored from a backup: it has not been answering until now, or
 * this node's record is neither the one last read nor the one just written.
 */
function mayHaveLostData(
  { trouble, records: known, count, node }: Witness,
  records: WitnessRecords,
  hasWrittenOwn: boolean,
): boolean {
  if (trouble !== null || known === null) return true;
  const isLatest = records.own?.by === node && records.own.count === count;
  return !(hasWrittenOwn || isLatest || isSameContent(records.own, known.own));
}

function hasPeerChangedRing(
  { separation, records: known }: Witness,
  { peer }: WitnessRecords,
): boolean {
  const ringBefore = known?.peer?.ring;
  return separation === null && ringBefore !== undefined && (peer?.ring ?? 0) > ringBefore;
}

/**
 * Records the time if the successful write has renewed a witness lease that had already expired.
 */
function noteResumed(state: Witness, { write }: WitnessQuery, now: Instant): Witness {
  const { separation } = state;
  const isRenewal = write.own?.right === "lease" && write.peer === undefined;
  if (separation === null || !isRenewal || mayKeep(state, now)) return state;
  return { ...state, separation: { ...separation, resumedAt: now } };
}

/** Extends this node's lease after a successful write, and records a victory if it was one. */
function noteWritten(state: Witness, open: OpenQuery): Witness {
  const { own, peer } = open.query.write;
  // The lease counts from the sending of the query, because the peer may have seen it since then.
  const hasRight = own !== undefined && own.right !== "none";
  const heldUntilAt = hasRight ? open.sentAt + state.times.holdMs : state.heldUntilAt;
  const { separation } = state;
  const isUpgradeToSole = own?.right === "sole" && separation?.won === "lease";
  // A victory counts only in the separation in which its query was sent.
  const hasWon = (peer !== undefined || isUpgradeToSole) && separation?.beganAt === open.apartSince;
  if (!hasWon || separation === null) return { ...state, heldUntilAt };
  const won = own?.right === "sole" ? "sole" : "lease";
  const decided = { ...withoutGoodbye(separation), won, isPassed: false } as const;
  // A promise that has timed out is lifted only now, with the victory. Until then the owner could
  // still have shown a sign of life, and restarted the timeout.
  return { ...liftPromise(state), heldUntilAt, separation: decided };
}
