/**
 * The agent: one event in, a new state and the effects out. Each folder beside this file has a part
 * of the state, and the steps that change it: `ring` (membership), `takeover` (what a lost peer may
 * hold), `plan` (the scheduler's transitions), `operations` (what runs), `changes` (requests of
 * clients), `checks` (needs of resources, deep checks, slow servers), `fencing` and `drill`;
 * `status` describes the state to people.
 */

import { earliest, type Instant } from "../../../base/index.ts";
import { arbitrationDeadline } from "../arbitration/index.ts";
import { fencingDeadline } from "../fencing/index.ts";
import { nextDeadline as channelDeadline } from "../messaging/index.ts";
import type { AgentEvent } from "../model/index.ts";
import { finishAdopting } from "./changes/adopt-cib.ts";
import { noteWrittenHere, settleCommits } from "./changes/commit.ts";
import { takingBackDeadline } from "./changes/confirmation.ts";
import { settleForwarded } from "./changes/forwarded-requests.ts";
import { settleReload } from "./changes/reload.ts";
import { acceptRequest } from "./changes/requests.ts";
import { keepUnshared, listSetAside, settleLosses } from "./changes/unshared-changes.ts";
import { answerChecks, settleChecks } from "./checks/check-now.ts";
import {
  acceptDeepLook,
  acceptOperation,
  deepDeadline,
  settleDeepChecks,
} from "./checks/deep-checks.ts";
import {
  acceptInspection,
  closeQuestion,
  noteClockSet,
  shareInspection,
} from "./checks/inspect.ts";
import { acceptWaiting, settleSlow } from "./checks/slow-servers.ts";
import { endTrial } from "./checks/try-monitor.ts";
import { settleDrill } from "./drill/settle-drill.ts";
import { dropEvent, inTurn, withoutEffects } from "./effects.ts";
import { acceptFenceEnd, settleFencing } from "./fencing/fence-peer.ts";
import { shareFencings } from "./fencing/fencing-records.ts";
import { letGoDeadline, settleSelfFencing } from "./fencing/reset-host.ts";
import { selfFencingDeadline } from "./fencing/self-fencing.ts";
import { settleDrop } from "./operations/drop-resources.ts";
import { settleKept } from "./operations/kept-resources.ts";
import { settleStopping } from "./operations/stopping.ts";
import { settleSurvey } from "./operations/survey.ts";
import { withPlanDue } from "./plan/plan-again.ts";
import { planDeadline, settlePlan } from "./plan/settle-plan.ts";
import { countVotes } from "./ring/count-votes.ts";
import { noteAddress, noteNic } from "./ring/down-nics.ts";
import { acceptHeartbeat } from "./ring/heartbeat-events.ts";
import { greet, meetingDeadline, settleMeeting } from "./ring/meet.ts";
import { acceptPacket } from "./ring/messages.ts";
import { settleFacts } from "./ring/own-facts.ts";
import { settlePauses } from "./ring/pauses.ts";
import { settleChannel } from "./ring/send-message.ts";
import { settleQuorum } from "./ring/settle-quorum.ts";
import { acceptAddress } from "./ring/stray-address.ts";
import type { AgentState, AgentStep } from "./state.ts";
import { announcingDeadline, settleAnnouncing } from "./takeover/announce-again.ts";
import { reprobeAfterFailure } from "./takeover/lost-address.ts";
import { ownLinkDeadline, settleOwnLink } from "./takeover/own-link.ts";
import { acceptRival } from "./takeover/rival-owner.ts";
import { acceptProbe, settleArbitration } from "./takeover/weigh-evidence.ts";
import { settleWithheld } from "./takeover/withheld.ts";
import { acceptWitness, settleWitness, settleWitnessAt } from "./takeover/witness-events.ts";

/**
 * Advances the agent by one event. `now` never goes back. Pure: the driver performs the effects.
 */
export function stepAgent(state: AgentState, event: AgentEvent, now: Instant): AgentStep {
  return inTurn(state, [
    (next) => acceptEvent(next, event, now),
    (next) => settleDrill(next, now),
    (next) => settleChannel(next, now),
    (next) => settleSurvey(next, now),
    (next) => settleDrop(next, now),
    (next) => settleMeeting(next, now),
    (next) => settleOwnLink(next, now),
    (next) => settleQuorum(next, now),
    (next) => settleWitness(next, now),
    (next) => settleArbitration(next, now),
    (next) => settleFencing(next, now),
    (next) => greet(next, now),
    (next) => settleCommits(next, now),
    (next) => settleDeepChecks(next, now),
    settleSlow,
    (next) => settlePlan(next, now),
    (next) => settleReload(next, now),
    (next) => settleStopping(next, now),
    (next) => settleForwarded(next, now),
    (next) => settleAnnouncing(next, now),
    (next) => settleChecks(next, now),
    (next) => shareInspection(next, now),
    keepUnshared,
    (next) => settleLosses(next, now),
    (next) => shareFencings(next, now),
    (next) => settleKept(next, now),
    (next) => settlePauses(next, now),
    (next) => settleWithheld(next, now),
    (next) => settleSelfFencing(next, now),
    (next) => settleFacts(next, now),
  ]);
}

/** The next moment at which time alone makes the agent act; null when none is set. */
export function agentDeadline(state: AgentState, now: Instant): Instant | null {
  return earliest([
    state.channel === null ? null : channelDeadline(state.channel),
    arbitrationDeadline(state.arbitration, now),
    countVotes(state, now).waitsUntilAt,
    fencingDeadline(state.fencing),
    planDeadline(state, now),
    state.surveyEndsAt,
    earliest(state.forwarded.map(({ endsAt }) => endsAt)),
    earliest(state.inspections.checks.map(({ endsAt }) => endsAt)),
    meetingDeadline(state),
    announcingDeadline(state),
    ownLinkDeadline(state, now),
    deepDeadline(state),
    settleWitnessAt(state, now),
    selfFencingDeadline(state, now),
    letGoDeadline(state, now),
    takingBackDeadline(state, now),
    state.drill?.endsAt ?? null,
  ]);
}

function acceptEvent(state: AgentState, event: AgentEvent, now: Instant): AgentStep {
  switch (event.kind) {
    case "heartbeat":
      return acceptHeartbeat(state, event.report, now);
    case "packetReceived":
      return acceptPacket(state, event.packet, now);
    case "operationReported":
      return inTurn(state, [
        (next) => acceptOperation(next, event.report, { now, wallMs: event.wallMs }),
        (next) => reprobeAfterFailure(next, state.orders.get(event.report.orderId), now),
      ]);
    case "cibWritten":
      return acceptWritten(state, event, now);
    case "addressesProbed":
      return acceptProbe(state, event, now);
    case "addressSeen":
      return acceptAddress(state, event, now);
    case "rivalSeen":
      return acceptRival(state, event, now);
    case "witnessAnswered":
      return acceptWitness(state, event, now);
    case "nicChanged":
      return withoutEffects(noteNic(state, event, now));
    case "addressPlaced":
      return withoutEffects(noteAddress(state, event));
    case "inspected":
      return inTurn(state, [
        (next) => acceptInspection(next, event, now),
        (next) => answerChecks(next, event.askId, now),
      ]);
    case "deepLooked":
      return acceptDeepLook(state, event, now);
    case "connectionsWait":
      return acceptWaiting(state, event, now);
    case "filesRead":
      return closeQuestion(
        state,
        { askId: event.askId, now },
        { kind: "files", files: event.files },
      );
    case "monitorTried":
      return endTrial(state, event, now);
    case "fenceEnded":
      return acceptFenceEnd(state, event, now);
    case "setAsideListed":
      return withoutEffects(listSetAside(state, event.copies));
    case "requested":
      return acceptRequest(state, event, now);
    case "timePassed":
      return noteWallClock(state, event.wallMs - now);
  }
}

const CLOCK_JUMP_MS = 1000;

/** Rules about dates are checked again when somebody sets the clock. */
function noteWallClock(state: AgentState, wallAheadMs: number): AgentStep {
  const byMs = wallAheadMs - state.wallAheadMs;
  if (Math.abs(byMs) < CLOCK_JUMP_MS) return withoutEffects(state);
  const noted = { ...noteClockSet(state, byMs), wallAheadMs };
  return withoutEffects(state.plan === null ? noted : withPlanDue(noted));
}

function acceptWritten(
  state: AgentState,
  written: { readonly writeId: number; readonly problem: string | null },
  now: Instant,
): AgentStep {
  if (state.openCommit?.writeId === written.writeId) {
    return noteWrittenHere(state, written.problem, now);
  }
  if (state.adopting?.writeId === written.writeId)
    return finishAdopting(state, written.problem, now);
  return dropEvent(state);
}
