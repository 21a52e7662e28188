/**
 * Connects the witness module to the agent. It sends the queries to the witness (etcd or a
 * gateway), handles the answers, and stops this node's resources if it lacks the witness's consent.
 */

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
import { listLeftHere, listNotYetExempt } from "../queries/left-at-loss.ts";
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

/** Time between two attempts to stop the resources for which the witness's consent is missing. */
const GIVE_UP_AGAIN_MS = 2000;

/** Handles the witness's answer to the open query, or the timeout of that query. */
export function acceptWitness(
  state: AgentState,
  answered: { readonly askId: number; readonly answer: WitnessAnswer },
  now: Instant,
): AgentStep {
  const before = state.witness;
  if (before?.open?.askId !== answered.askId) return dropEvent(state);
  const witness = acceptAnswer(before, answered, now);
  const change = describeChange(before, witness);
  const isAlive = isSignOfLife(before, witness) && !hasPeer(state);
  // If the witness has decided for the peer, the peer may run anything, even if it counted as gone.
  const arbitration =
    change === "lost"
      ? noteElsewhere(state.arbitration, addressesElsewhere(state, now), now)
      : state.arbitration;
  const changed = { ...(isAlive ? notePeerSign(state, now) : state), witness, arbitration };
  if (change === null) return withoutEffects(changed);
  const problem = witness.trouble === null ? {} : { problem: witness.trouble.problem };
  const level = witness.trouble === null ? "info" : "warning";
  return perform(changed, log(level, "witnessChanged", { is: change, ...problem }));
}

/**
 * True if the peer's record in etcd shows that it has renewed a right, or has restarted. Its other
 * writes do not restart the wait for its watchdog: a node without a right goes on writing, but
 * counts the time until its reset from its last renewal.
 */
function isSignOfLife(before: Witness, { peerSeenAt, records, peer }: Witness): boolean {
  const record = records?.peer;
  // A node that takes over writes its peer's record too, so the record's author must be checked.
  if (peerSeenAt === before.peerSeenAt || record?.by !== peer) return false;
  return record.right !== "none" || record.life !== before.records?.peer?.life;
}

/** The word for the log line `witnessChanged`; null if the answer changed nothing worth a line. */
function describeChange(before: Witness, after: Witness): string | null {
  const won = after.separation?.won ?? null;
  if (won !== null && before.separation?.won === null) return "won";
  if (after.separation?.isPassed === true && before.separation?.isPassed === false) return "lost";
  const isWell = after.trouble === null;
  if (isWell === (before.trouble === null) && before.records !== null) return null;
  return isWell ? "answers" : before.trouble === null ? "silent" : null;
}

/** Lets this node act without the witness, because an operator confirms that the peer is off. */
export function overruleWitness(state: AgentState): AgentState {
  return { ...state, witness: state.witness && overrule(state.witness) };
}

/** Notes the guard's report that the grace period without a witness lease ended during a hang. */
export function noteRightExpired(state: AgentState, now: Instant): AgentStep {
  return withoutEffects({ ...state, witness: state.witness && endGrace(state.witness, now) });
}

/** Notes that this agent has recovered from a hang, so that it waits longer before a takeover. */
export function noteHangOver(state: AgentState, now: Instant): AgentState {
  return { ...state, witness: state.witness && noteAgentHung(state.witness, now) };
}

/** Queries the witness when that is due, and gives up the resources if its consent is missing. */
export function settleWitness(state: AgentState, now: Instant): AgentStep {
  if (state.witness === null) return withoutEffects(state);
  const { state: witness, order } = stepWitness(state.witness, factsOf(state, now), now);
  return inTurn({ ...state, witness }, [
    (next) => perform(next, ...(order === null ? [] : [order])),
    (next) => giveUpWithoutConsent(next, witness, now),
    (next) => settleGrant(next, now),
    (next) => reportEtcdReach(next, now),
  ]);
}

/** Reports to the peer whether etcd answers this node. The records in etcd do not show that. */
function reportEtcdReach(state: AgentState, now: Instant): AgentStep {
  const { witness } = state;
  if (witness?.keepsRecords !== true || !hasPeer(state) || !isMeetingOver(state)) {
    return withoutEffects(state);
  }
  const isAnswered = witness.trouble === null;
  if (isAnswered === witness.toldIsAnswered) return withoutEffects(state);
  const told = { ...state, witness: { ...witness, toldIsAnswered: isAnswered } };
  return send(told, { kind: "witness", isAnswered }, now);
}

/** Notes the peer's report of whether etcd answers it. */
export function acceptPeerWitness(state: AgentState, isPeerAnswered: boolean): AgentState {
  return { ...state, witness: state.witness && { ...state.witness, isPeerAnswered } };
}

/** The next time at which `settleWitness` has something to do; null if there is none. */
export function settleWitnessAt(state: AgentState, now: Instant): Instant | null {
  return state.witness && witnessDeadline(state.witness, factsOf(state, now), now);
}

/** Stops the resources that need the witness's consent, if this node no longer has it. */
function giveUpWithoutConsent(state: AgentState, witness: Witness, now: Instant): AgentStep {
  if (!isGivingUpDue(state, witness, now)) return withoutEffects(state);
  const active = listLeased(state, "local");
  if (active.length === 0) return withoutEffects(state);
  // Unmanaged resources keep running, because neither node would start them again.
  const exempt = listLeftHere(state, now);
  const given = active.filter((id) => !exempt.has(id));
  if (given.length === 0) return withoutEffects(state);
  const arbitration = noteElsewhere(state.arbitration, addressesElsewhere(state, now), now);
  // With etcd this node may later restart what it had, because etcd refuses its next renewal if the
  // peer has taken over meanwhile. A gateway cannot refuse, so nothing counts as this node's own.
  const ownAtLoss = witness.keepsRecords ? state.ownAtLoss : NOTHING_OWN;
  const freed = withPlanDue(
    { ...state, arbitration, ownAtLoss, witness: noteLetGo(witness, now) },
    "dropped",
  );
  return giveUpResources(freed, given, now);
}

function isGivingUpDue(state: AgentState, witness: Witness, now: Instant): boolean {
  const { separation } = witness;
  if (separation === null || mayKeep(witness, now) || witnessInForce(state) === null) return false;
  const wasJustTried = separation.letGoAt !== null && now < separation.letGoAt + GIVE_UP_AGAIN_MS;
  return !wasJustTried && !state.isDropping && state.survey === "done";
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
    needsSole: !hasPeer(state) && listNotYetExempt(state).length > 0,
    canSoleExpire: () => canSoleExpire(state, now),
  };
}

/**
 * True if this node has stopped resources for lack of a witness lease, and would start them again
 * with one. After an eviction or a dead link it would not, unless the witness has decided for it.
 */
function wouldResume({ witness, ownAtLoss }: AgentState): boolean {
  const { letGoAt = null, won = null } = witness?.separation ?? {};
  return letGoAt !== null && (won !== null || ownAtLoss.started.length > 0);
}

/**
 * True if this node agrees that its unlimited right (`sole`) ends after `witness-promise-timeout`.
 * The holder of the right decides that, because the peer's configuration may be out of date.
 */
function canSoleExpire(state: AgentState, now: Instant): boolean {
  const hasUnmanaged = listLeased(state, "local").some((id) => state.kept.unmanaged?.includes(id));
  return !hasUnmanaged && promiseTimeoutMs(state, now) !== null;
}

/**
 * True while a transition runs, so that a resource counts as this node's even between the stop and
 * the start of a restart. A transition that only waits for a fence device does not count: both
 * nodes could have one, and then the witness could decide for neither.
 */
function isActing({ walk, isFencingDue }: AgentState): boolean {
  return walk !== null && (!isFencingDue || isWalkBusy(walk));
}

/**
 * True if the witness has decided for this node, but the takeover still waits: for the peer's
 * watchdog, or for the peer's tokens after an eviction. The node renews its witness lease
 * meanwhile, or it would have to wait for a new decision.
 */
function isAboutToTake({ witness, arbitration }: AgentState, now: Instant): boolean {
  if ((witness?.separation?.won ?? null) === null) return false;
  const { peerVoice, lostUntilAt } = arbitration;
  const isListening = wasEvicted(arbitration) && peerVoice === "silent" && now < lostUntilAt;
  return isListening || isPeerSilent(arbitration, now);
}

/** True if everything except the witness allows this node to take over. */
function isTakeoverReady(state: AgentState, now: Instant): boolean {
  const { arbitration, ring, isDropping, survey } = state;
  if (ring === null || isDropping || survey !== "done" || countVotes(state, now).isWaiting) {
    return false;
  }
  if (decidePresence(arbitration) === "offline") return true;
  return isPeerSilent(arbitration, now) && !isFencingFirst(state, now) && !isFencingOffAlone(state);
}

/** True if this node would run anything without the peer, or no peer competes for the witness. */
function wouldTakeOver(state: AgentState, now: Instant): boolean {
  const { arbitration, witness } = state;
  if (decidePresence(arbitration) === "offline") {
    // If a node in standby mode kept winning at the witness, it would lock out a peer that can
    // serve.
    const hasRival = witness?.keepsRecords === true && !isPeerAbsentFromStore(witness, now);
    return !hasRival || findWhetherTakesOver(state, now);
  }
  // `state.wouldTakeOver` dates from when the peer's addresses fell silent. A negative value is
  // checked again, because this node may have left standby mode since.
  return (
    (arbitration.targets.length > 0 && state.wouldTakeOver) || findWhetherTakesOver(state, now)
  );
}
