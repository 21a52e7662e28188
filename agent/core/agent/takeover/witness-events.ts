/** Asks and tells the witness, and draws the conclusions from its answers. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence, isPeerSilent, noteElsewhere } from "../../arbitration/index.ts";
import { type WitnessAnswer, wasEvicted } from "../../model/index.ts";
import { isWalkBusy } from "../../transition/index.ts";
import {
  acceptAnswer,
  endGrace,
  isPeerAbsentFromStore,
  mayKeep,
  noteAgentHung,
  noteLetGo,
  overrule,
  stepWitness,
  type Witness,
  type WitnessFacts,
  witnessDeadline,
} from "../../witness/index.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { addressesElsewhere } from "../queries/addresses-elsewhere.ts";
import { findWhetherTakesOver } from "../queries/claim.ts";
import { isFencingFirst, isFencingOffAlone, witnessInForce } from "../queries/fencing-due.ts";
import { listLeftHere, listUnmarked } from "../queries/left-at-loss.ts";
import { listLeased } from "../queries/ownership.ts";
import { promiseTimeoutMs } from "../queries/promise-timeout.ts";
import { countVotes, hasPeer, isMeetingOver, mayBeCopy } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { NOTHING_OWN } from "../state/takeover-part.ts";
import { dropEvent, inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { notePeerSign } from "../updates/fencing-updates.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { settleGrant } from "./grant-right.ts";

/** Time before the next attempt to let go of everything, in milliseconds. */
const LET_GO_AGAIN_MS = 2000;

/** The store has answered, or has not in time. */
export function acceptWitness(
  state: AgentState,
  answered: { readonly askId: number; readonly answer: WitnessAnswer },
  now: Instant,
): AgentStep {
  const before = state.witness;
  if (before?.open?.askId !== answered.askId) {
    return dropEvent(state);
  }
  const witness = acceptAnswer(before, answered, now);
  const is = describeChange(before, witness);
  const isSign = isSignOfLife(before, witness);
  const signed = isSign && !hasPeer(state) ? notePeerSign(state, now) : state;
  // A peer that has won may run anything, even if it counted as gone.
  const arbitration =
    is === "lost"
      ? noteElsewhere(state.arbitration, addressesElsewhere(state, now), now)
      : state.arbitration;
  const changed = { ...signed, witness, arbitration };
  if (is === null) return withoutEffects(changed);
  const problem = witness.trouble === null ? {} : { problem: witness.trouble.problem };
  const isWell = witness.trouble === null;
  return perform(changed, log(isWell ? "info" : "warning", "witnessChanged", { is, ...problem }));
}

/**
 * True when the peer has renewed a right, or a new agent of it has written. A node without a
 * right goes on writing, and counts the time for its watchdog from its last renewal.
 */
function isSignOfLife(before: Witness, { peerSeenAt, records, peer }: Witness): boolean {
  const record = records?.peer;
  // A node that takes over also writes the record of the other one.
  if (peerSeenAt === before.peerSeenAt || record?.by !== peer) return false;
  return record.right !== "none" || record.life !== before.records?.peer?.life;
}

function describeChange(before: Witness, after: Witness): string | null {
  const won = after.separation?.won ?? null;
  if (won !== null && before.separation?.won === null) return "won";
  if (after.separation?.isPassed === true && before.separation?.isPassed === false) return "lost";
  const isWell = after.trouble === null;
  if (isWell === (before.trouble === null) && before.records !== null) return null;
  return isWell ? "answers" : before.trouble === null ? "silent" : null;
}

/** An operator confirms that the other node is off, so the witness's consent is not needed. */
export function overruleWitness(state: AgentState): AgentState {
  return { ...state, witness: state.witness && overrule(state.witness) };
}

/** By the guard's clock, the time without a lease ran out while this agent hung. */
export function noteRightExpired(state: AgentState, now: Instant): AgentStep {
  return withoutEffects({ ...state, witness: state.witness && endGrace(state.witness, now) });
}

/** This agent answers its guard again. */
export function noteHangOver(state: AgentState, now: Instant): AgentState {
  return { ...state, witness: state.witness && noteAgentHung(state.witness, now) };
}

/** Asks the witness when that is due, and gives up the resources if its consent is missing. */
export function settleWitness(state: AgentState, now: Instant): AgentStep {
  if (state.witness === null) return withoutEffects(state);
  const { state: witness, order } = stepWitness(state.witness, factsOf(state, now), now);
  return inTurn({ ...state, witness }, [
    (next) => perform(next, ...(order === null ? [] : [order])),
    (next) => letGo(next, witness, now),
    (next) => settleGrant(next, now),
    (next) => tellPeer(next, now),
  ]);
}

/** Records that stay the same do not show who reaches the store, so each node says it. */
function tellPeer(state: AgentState, now: Instant): AgentStep {
  const { witness } = state;
  if (witness?.keepsRecords !== true || !hasPeer(state) || !isMeetingOver(state)) {
    return withoutEffects(state);
  }
  const isAnswered = witness.trouble === null;
  if (isAnswered === witness.toldIsAnswered) return withoutEffects(state);
  const told = { ...state, witness: { ...witness, toldIsAnswered: isAnswered } };
  return send(told, { kind: "witness", isAnswered }, now);
}

/** The peer says whether the store answers it. */
export function acceptPeerWitness(state: AgentState, isPeerAnswered: boolean): AgentState {
  return { ...state, witness: state.witness && { ...state.witness, isPeerAnswered } };
}

/** Time at which the witness is due without an event; null: never. */
export function settleWitnessAt(state: AgentState, now: Instant): Instant | null {
  return state.witness && witnessDeadline(state.witness, factsOf(state, now), now);
}

function letGo(state: AgentState, witness: Witness, now: Instant): AgentStep {
  const { separation } = witness;
  if (separation === null || mayKeep(witness, now)) return withoutEffects(state);
  if (witnessInForce(state) === null) return withoutEffects(state);
  const isDone = separation.letGoAt !== null && now < separation.letGoAt + LET_GO_AGAIN_MS;
  if (isDone || state.isDropping || state.survey !== "done") return withoutEffects(state);
  const active = listLeased(state, "local");
  if (active.length === 0) return withoutEffects(state);
  // Nothing would start unmanaged resources again, and no peer takes them over.
  const left = listLeftHere(state, now);
  const given = active.filter((id) => !left.has(id));
  if (given.length === 0) return withoutEffects(state);
  const arbitration = noteElsewhere(state.arbitration, addressesElsewhere(state, now), now);
  // A store refuses the next renewal if the peer has taken over meanwhile. A gateway cannot.
  const ownAtLoss = witness.keepsRecords ? state.ownAtLoss : NOTHING_OWN;
  const freed = withPlanDue(
    { ...state, arbitration, ownAtLoss, witness: noteLetGo(witness, now) },
    "dropped",
  );
  return giveUpResources(freed, given, now);
}

function factsOf(state: AgentState, now: Instant): WitnessFacts {
  return {
    life: state.heartbeat.incarnation,
    peerLife: hasPeer(state) ? (state.ring?.peerIncarnation ?? null) : null,
    mayBeCopy: mayBeCopy(state),
    ringSeq: state.ring?.ring.seq ?? 0,
    hasOwn: listLeased(state, "local").length > 0 || isActing(state) || isAboutToTake(state, now),
    wouldResume: wouldResume(state),
    isPeerSuspected: state.arbitration.isProbing,
    isPeerSilent: !hasPeer(state) && isTakeoverReady(state, now),
    wouldTakeOver: () => wouldTakeOver(state, now),
    needsSole: !hasPeer(state) && listUnmarked(state).length > 0,
    canSoleExpire: () => canSoleExpire(state, now),
  };
}

/** After an eviction, or a lost link, nothing is surely this node's own. */
function wouldResume({ witness, ownAtLoss }: AgentState): boolean {
  const { letGoAt = null, won = null } = witness?.separation ?? {};
  return letGoAt !== null && (won !== null || ownAtLoss.started.length > 0);
}

/** This node decides that, because the peer's configuration may be out of date. */
function canSoleExpire(state: AgentState, now: Instant): boolean {
  const hasUnmanaged = listLeased(state, "local").some((id) => state.kept.unmanaged?.includes(id));
  return !hasUnmanaged && promiseTimeoutMs(state, now) !== null;
}

/**
 * A resource that is restarted in place also belongs to this node between stop and start. A plan
 * that only waits for a fence device holds nothing, or neither node could win.
 */
function isActing({ walk, isFencingDue }: AgentState): boolean {
  return walk !== null && (!isFencingDue || isWalkBusy(walk));
}

/**
 * A winner keeps its right while it waits for the peer's watchdog, or listens for the peer after an
 * eviction. Otherwise the wait for a victory would begin again.
 */
function isAboutToTake({ witness, arbitration }: AgentState, now: Instant): boolean {
  if ((witness?.separation?.won ?? null) === null) return false;
  const { peerVoice, lostUntilAt } = arbitration;
  const isListening = wasEvicted(arbitration) && peerVoice === "silent" && now < lostUntilAt;
  return isListening || isPeerSilent(arbitration, now);
}

/** Everything except the witness allows this node to take over. */
function isTakeoverReady(state: AgentState, now: Instant): boolean {
  const { arbitration, ring, isDropping, survey } = state;
  if (ring === null || isDropping || survey !== "done" || countVotes(state, now).isWaiting) {
    return false;
  }
  if (decidePresence(arbitration) === "offline") return true;
  return isPeerSilent(arbitration, now) && !isFencingFirst(state, now) && !isFencingOffAlone(state);
}

/** True when this node would run anything without the peer, or the peer is gone for good. */
function wouldTakeOver(state: AgentState, now: Instant): boolean {
  const { arbitration, witness } = state;
  if (decidePresence(arbitration) === "offline") {
    // A node in standby that won again and again would lock out a peer that can serve.
    const hasRival = witness?.keepsRecords === true && !isPeerAbsentFromStore(witness, now);
    return !hasRival || findWhetherTakesOver(state, now);
  }
  // It was computed when the peer's addresses fell silent, but a standby may have ended since.
  return (
    (arbitration.targets.length > 0 && state.wouldTakeOver) || findWhetherTakesOver(state, now)
  );
}
