/** Queries the store when a query is due, and draws the conclusions from its answers. */
import { earliest, type Instant, isSameContent } from "../../../base/index.ts";
import type {
  WitnessAnswer,
  WitnessQuery,
  WitnessRecord,
  WitnessRecords,
  WitnessRight,
} from "../model/index.ts";
import { isRefuted, noteForeignWrites } from "./foreign-records.ts";
import { awaitsGuard } from "./inherit-right.ts";
import {
  isPeerAbsentFromStore,
  keepsUntil,
  liftPromise,
  mayKeep,
  peerRightEndsAt,
  type Separation,
  stopRelying,
  type Witness,
  type WitnessFacts,
  type WitnessOrder,
} from "./witness.ts";

/** After this many unexpected answers in a row, the next query waits for its regular time. */
const SURPRISES_MAX = 3;

/**
 * A lease that ran out longer ago than this is not resumed, in milliseconds. By then an operator
 * may have unblocked the peer, or restored a backup of the store that hides its victory.
 */
const RESUMES_WITHIN_MS = 30_000;

/** Asks the store if a query is due. One query is open at a time. */
export function stepWitness(
  state: Witness,
  facts: WitnessFacts,
  now: Instant,
): { readonly state: Witness; readonly order: WitnessOrder | null } {
  const { life, peerLife = null } = facts;
  const dueAt = askDueAt(state, facts);
  const isBusy = state.open !== null || awaitsGuard(state);
  if (life === null || isBusy || (dueAt !== null && now < dueAt)) return { state, order: null };
  const count = state.count + 1;
  const write = (right: WitnessRight, ring = facts.ringSeq): WitnessRecord => {
    const canExpire = right === "sole" && facts.canSoleExpire?.() === true;
    return { by: state.node, life, count, ring, right, ...(canExpire && { canExpire }) };
  };
  const query = decideQuery(state, facts, write, now);
  const askId = state.nextAskId;
  const apartSince = state.separation?.beganAt ?? null;
  const lives = peerLife !== null && state.keepsRecords && { lives: [life, peerLife] };
  const open = { askId, sentAt: now, query, apartSince, ...lives };
  const asking = yieldBefore(state, query);
  if (awaitsGuard(asking)) return { state: asking, order: null };
  return {
    state: { ...asking, open, nextAskId: askId + 1, count, askedAt: now },
    order: { kind: "askWitness", askId, query, limitMs: state.times.requestMs },
  };
}

/** Takes in an answer; one to a query that is no longer open changes nothing. */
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
  const { records, wasWritten } = answer;
  const isSame = isSameContent(records.peer, state.records?.peer ?? null);
  const hasWritten = wasWritten && open.query.write.own !== undefined;
  const separation = notePassed(state, records, now);
  const heard: Witness = {
    ...(separation?.isPassed === true ? stopRelying(state) : state),
    separation,
    open: null,
    trouble: null,
    answeredAt: now,
    records,
    foreignWritesAt: noteForeignWrites(state, records, now),
    peerSeenAt: isSame && state.records !== null ? state.peerSeenAt : now,
    inSightSince: hasForgotten(state, records, hasWritten) ? now : state.inSightSince,
    backAt: isOutOfSight(state, now) ? now : state.backAt,
    space: answer.space ?? null,
    surprises: 0,
    askedAt: hasPeerMovedOn(state, records) ? null : state.askedAt,
  };
  if (wasWritten) return noteWritten(noteResumed(heard, open.query, now), open);
  // The peer wrote meanwhile, or an answer got lost: the current records are known now, so ask
  // again.
  const surprises = state.surprises + 1;
  return surprises > SURPRISES_MAX ? heard : { ...heard, surprises, askedAt: null };
}

/** The next moment at which the witness makes this node act. */
export function witnessDeadline(state: Witness, facts: WitnessFacts, now: Instant): Instant | null {
  if (facts.life === null) return null;
  const { separation, heldUntilAt, open } = state;
  const ends = separation === null ? [] : [separation.keepsUntilAt, heldUntilAt];
  const later = [...ends, state.promises.retryAt].filter((at) => at !== null && at > now);
  const isBusy = open !== null || awaitsGuard(state);
  return earliest([isBusy ? null : (askDueAt(state, facts) ?? now), ...later]);
}

/**
 * Gives up a right before asking the store to record that, because the write may succeed even if no
 * answer comes.
 */
function yieldBefore(state: Witness, { write }: WitnessQuery): Witness {
  const right = write.own?.right;
  const { separation } = state;
  const won = separation === null || separation.won === null ? null : right;
  if (right === "none") {
    return {
      ...state,
      heldUntilAt: null,
      separation: separation && { ...separation, won: null },
    };
  }
  return won === "lease" && separation !== null
    ? { ...state, separation: { ...separation, won } }
    : state;
}

/** True when the peer's record has a new ring: a lease may be needed, so this node asks again. */
function hasPeerMovedOn(
  { separation, records: known }: Witness,
  { peer }: WitnessRecords,
): boolean {
  const ringBefore = known?.peer?.ring;
  return separation === null && ringBefore !== undefined && (peer?.ring ?? 0) > ringBefore;
}

/** The store was away, or has an older record of this node than the last one written. */
function hasForgotten(
  { trouble, records: known, count, node }: Witness,
  records: WitnessRecords,
  hasWritten: boolean,
): boolean {
  if (trouble !== null || known === null) return true;
  const isLatest = records.own?.by === node && records.own.count === count;
  return !(hasWritten || isLatest || isSameContent(records.own, known.own));
}

/** The last answer is so old that the peer may have won, and an older copy been restored since. */
function isOutOfSight({ keepsRecords, answeredAt, times }: Witness, now: Instant): boolean {
  return keepsRecords && now - (answeredAt ?? now) > times.holdMs;
}

/** The peer has written the record of this node since they saw each other last: it has won. */
function notePassed(state: Witness, { own }: WitnessRecords, now: Instant): Witness["separation"] {
  const { separation, peer } = state;
  if (separation === null || own?.by !== peer) return separation;
  // The winner wrote this record itself. A peer that has lost its disk counts rings from 1 again.
  const isAfterVictory = separation.won !== null && !mayKeep(state, now);
  if (own.ring <= separation.afterRing && !isAfterVictory) return separation;
  return { ...withoutGoodbye(separation), isPassed: true, won: null };
}

/** Once a node has won, the records decide: the peer that said goodbye may be back. */
function withoutGoodbye(separation: Separation): Separation {
  return separation.how === "goodbye" ? { ...separation, how: "lost" } : separation;
}

function noteResumed(state: Witness, { write }: WitnessQuery, now: Instant): Witness {
  const { separation } = state;
  const isRenewal = write.own?.right === "lease" && write.peer === undefined;
  if (separation === null || !isRenewal || mayKeep(state, now)) return state;
  return { ...state, separation: { ...separation, resumedAt: now } };
}

function noteWritten(state: Witness, open: NonNullable<Witness["open"]>): Witness {
  const { own, peer } = open.query.write;
  const holds = own !== undefined && own.right !== "none";
  const heldUntilAt = holds ? open.sentAt + state.times.holdMs : state.heldUntilAt;
  const { separation } = state;
  // A victory in a former separation says nothing about this one.
  const staysWinner = own?.right === "sole" && separation?.won === "lease";
  const hasWon = (peer !== undefined || staysWinner) && separation?.beganAt === open.apartSince;
  if (!hasWon || separation === null) return { ...state, heldUntilAt };
  const won = own?.right === "sole" ? "sole" : "lease";
  const decided = { ...withoutGoodbye(separation), won, isPassed: false } as const;
  // A promise that has timed out binds until here: the owner may yet show life.
  return { ...liftPromise(state), heldUntilAt, separation: decided };
}

/** Null: at once. */
function askDueAt(state: Witness, facts: WitnessFacts): Instant | null {
  const { askedAt, separation, times, trouble } = state;
  if (askedAt === null) return null;
  const isNews = trouble === null && state.records?.own?.right !== rightOf(facts);
  const isAlone = separation?.won === "sole" && state.records?.peer?.by !== state.peer;
  const isCalm = separation === null ? !isNews : isAlone;
  const regularAt = askedAt + (isCalm ? times.calmMs : times.apartMs);
  const mayWin = separation !== null && separation.won === null && facts.isPeerSilent;
  const passesAt = mayWin ? peerRightEndsAt(state) : null;
  return passesAt !== null && passesAt > askedAt ? Math.min(regularAt, passesAt) : regularAt;
}

function decideQuery(
  state: Witness,
  facts: WitnessFacts,
  write: (right: WitnessRight, ring?: number) => WitnessRecord,
  now: Instant,
): WitnessQuery {
  const { records } = state;
  // Read first: a write has to name the record that it replaces.
  if (records === null || isAhead(state, facts)) return { expected: {}, write: {} };
  if (facts.mayBeCopy === true) return { expected: {}, write: {} };
  if (canTake(state, facts, now)) {
    const right = state.keepsRecords && isPeerAbsentFromStore(state, now) ? "sole" : "lease";
    return { expected: records, write: { own: write(right), peer: write("none") } };
  }
  const { how, won = null, afterRing = 0 } = state.separation ?? {};
  if (won !== null && mayKeep(state, now) && isUnaware(state, records)) {
    return { expected: records, write: { own: write(won), peer: write("none") } };
  }
  const { own } = records;
  // This node would go on if that record ran out, so the peer must not take it for a later one.
  const ring = how === "goodbye" && won === null ? Math.max(0, afterRing) : facts.ringSeq;
  const next = write(rightToRenew(state, facts, now), ring);
  return { expected: { own }, write: isStillGood(state, facts, next) ? {} : { own: next } };
}

/**
 * True when the peer claims a right although it was passed. The store has lost the record that said
 * so, and the peer's clock has stood still meanwhile.
 */
function isUnaware({ keepsRecords, peer: name }: Witness, { peer }: WitnessRecords): boolean {
  return keepsRecords && peer?.by === name && peer.right !== "none";
}

/**
 * True when the record in the store need not be replaced by `next`. The store keeps every write,
 * and a lease counts only between nodes that do not hear each other.
 */
function isStillGood(state: Witness, facts: WitnessFacts, next: WitnessRecord): boolean {
  const { records, separation, isPeerAnswered, peer } = state;
  const own = records?.own ?? null;
  if (own === null || !isSameContent({ ...next, count: own.count }, own)) {
    return false;
  }
  if (separation !== null) return next.right === "sole" && records?.peer?.by !== peer;
  return isPeerAnswered !== null && !(isSplitNear(state, facts) && facts.hasOwn);
}

/**
 * True when the peer is suspected, or has written from a later ring. A node whose heartbeat process
 * hangs suspects nothing: only the store tells it that the peer has lost it.
 */
function isSplitNear({ records }: Witness, { isPeerSuspected, ringSeq }: WitnessFacts): boolean {
  return isPeerSuspected || (records?.peer?.ring ?? 0) > ringSeq;
}

function rightToRenew(state: Witness, facts: WitnessFacts, now: Instant): WitnessRight {
  const { records, separation, heldUntilAt, peer } = state;
  if (separation === null) return rightOf(facts);
  if (separation.isPassed) return "none";
  const isHeld = heldUntilAt !== null && now < heldUntilAt;
  if (facts.needsSole === true && separation.won !== null && state.keepsRecords) {
    if (isHeld || separation.won === "sole") return "sole";
  }
  // A peer that shows life at the store again must be able to win when this node fails. The right
  // without a limit is given up only after a renewal, which lasts until the next one is answered.
  if (separation.won === "sole") return records?.peer?.by === peer && isHeld ? "lease" : "sole";
  if (facts.wouldResume === true && mayResume(state, now)) return "lease";
  // A missing record may have said that the peer has won.
  return records?.own !== null || isHeld ? rightOf(facts) : "none";
}

/**
 * True when a node that has let go asks for its lease again. A peer that takes over replaces this
 * node's record, so the conditional write succeeds only if it has not.
 */
function mayResume(state: Witness, now: Instant): boolean {
  const { keepsRecords, records, separation, node, peerSeenAt } = state;
  if (!keepsRecords || records?.own?.by !== node || records.own.right !== "lease") return false;
  const resumedAt = separation?.resumedAt ?? now;
  // The plan that starts the resources again is made later in the step that resumes the lease.
  if (mayKeep(state, now)) return separation?.resumedAt === now;
  // A host that keeps losing the store leaves the service to a peer that reaches it.
  return peerSeenAt <= resumedAt && now < (keepsUntil(state) ?? now) + RESUMES_WITHIN_MS;
}

/**
 * The peer has left this ring and taken over, and this node has not concluded that yet. That takes
 * an answer after the loss of the peer, and a write before it would erase the victory.
 */
function isAhead(state: Witness, facts: WitnessFacts): boolean {
  const { records, separation, peer } = state;
  const own = records?.own ?? null;
  if (own?.by !== peer || separation?.isPassed === true) return false;
  return own.ring > (separation?.afterRing ?? facts.ringSeq) && !isRefuted(own, state, facts);
}

function canTake(state: Witness, facts: WitnessFacts, now: Instant): boolean {
  const { separation } = state;
  if (separation === null || separation.won === "sole" || !facts.isPeerSilent) return false;
  if (isOutOfSight(state, now)) return false;
  const isFinal = state.keepsRecords && isPeerAbsentFromStore(state, now);
  if (separation.won === "lease" && !isFinal) return false;
  const passesAt = peerRightEndsAt(state);
  return passesAt !== null && now >= passesAt && facts.wouldTakeOver();
}

function rightOf({ hasOwn }: WitnessFacts): WitnessRight {
  return hasOwn ? "lease" : "none";
}
