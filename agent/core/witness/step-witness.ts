/** Decides when to query the store. decide-query.ts decides what the query reads and writes. */
import { earliest, type Instant } from "../../../base/index.ts";
import type { WitnessQuery } from "../model/index.ts";
import { decideQuery, neededRight, type RecordMaker } from "./decide-query.ts";
import { awaitsGuard } from "./inherit-right.ts";
import type { Witness, WitnessFacts, WitnessOrder } from "./witness.ts";
import { peerRightEndsAt } from "./witness-rights.ts";

/** Returns the next query for the store if one is due. Only one query is open at a time. */
export function stepWitness(
  state: Witness,
  facts: WitnessFacts,
  now: Instant,
): { readonly state: Witness; readonly order: WitnessOrder | null } {
  const { life, peerLife = null } = facts;
  const isDue = now >= (queryDueAt(state, facts) ?? now);
  if (life === null || isBlocked(state) || !isDue) return { state, order: null };
  const count = state.count + 1;
  const makeRecord: RecordMaker = (right, ring = facts.ringSeq) => {
    const canExpire = right === "sole" && facts.canSoleExpire?.() === true;
    return { by: state.node, life, count, ring, right, ...(canExpire && { canExpire }) };
  };
  const query = decideQuery(state, facts, makeRecord, now);
  const askId = state.nextAskId;
  const apartSince = state.separation?.beganAt ?? null;
  const lives = peerLife !== null && state.keepsRecords && { lives: [life, peerLife] };
  const open = { askId, sentAt: now, query, apartSince, ...lives };
  const reduced = reduceRightBeforeWrite(state, query);
  if (awaitsGuard(reduced)) return { state: reduced, order: null };
  return {
    state: { ...reduced, open, nextAskId: askId + 1, count, askedAt: now },
    order: { kind: "askWitness", askId, query, limitMs: state.times.requestMs },
  };
}

/** The next time at which a query is due, a right expires or a failed disk write is retried. */
export function witnessDeadline(state: Witness, facts: WitnessFacts, now: Instant): Instant | null {
  if (facts.life === null) return null;
  const { separation, heldUntilAt } = state;
  const ends = separation === null ? [] : [separation.keepsUntilAt, heldUntilAt];
  const later = [...ends, state.promises.retryAt].filter((at) => at !== null && at > now);
  return earliest([isBlocked(state) ? null : (queryDueAt(state, facts) ?? now), ...later]);
}

function isBlocked(state: Witness): boolean {
  return state.open !== null || awaitsGuard(state);
}

/** When the next query is due, or null if it is due at once. */
function queryDueAt(state: Witness, facts: WitnessFacts): Instant | null {
  const { askedAt, separation, times } = state;
  if (askedAt === null) return null;
  const regularAt = askedAt + (isSettled(state, facts) ? times.calmMs : times.apartMs);
  // A node that is ready to take over queries the store as soon as the peer's right has ended.
  const mayWin = separation !== null && separation.won === null && facts.isPeerSilent;
  const winsAt = mayWin ? peerRightEndsAt(state) : null;
  return winsAt !== null && winsAt > askedAt ? Math.min(regularAt, winsAt) : regularAt;
}

/** True if no write is urgent, so the store can be queried less often. */
function isSettled({ separation, records, trouble, peer }: Witness, facts: WitnessFacts): boolean {
  if (separation === null) return trouble !== null || records?.own?.right === neededRight(facts);
  return separation.won === "sole" && records?.peer?.by !== peer;
}

/**
 * If the query gives up or weakens this node's right, the node stops using that right before the
 * query is sent. The write may succeed even though no answer arrives.
 */
function reduceRightBeforeWrite(state: Witness, { write }: WitnessQuery): Witness {
  const right = write.own?.right;
  const { separation } = state;
  if (right === "none") {
    return { ...state, heldUntilAt: null, separation: separation && { ...separation, won: null } };
  }
  if (right !== "lease" || separation === null || separation.won === null) return state;
  return { ...state, separation: { ...separation, won: "lease" } };
}
