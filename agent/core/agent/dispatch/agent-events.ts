/** Gives each event to the parts that it concerns. */

import type { Instant } from "../../../../base/index.ts";
import type { AgentEvent } from "../../model/index.ts";
import { noteConnections } from "../aside/watch-drain.ts";
import { finishAdopting, writeAgain } from "../changes/adopt-cib.ts";
import { noteWrittenHere } from "../changes/commit.ts";
import { listSetAside } from "../changes/unshared-changes.ts";
import { answerChecks } from "../checks/check-now.ts";
import { acceptDeepLook, acceptOperation } from "../checks/deep-checks.ts";
import { endFileChange } from "../checks/file-change.ts";
import { acceptInspection, closeQuestion, noteClockSet } from "../checks/inspect.ts";
import { acceptWaiting } from "../checks/slow-servers.ts";
import { endTrial } from "../checks/try-monitor.ts";
import { acceptAnswers, noteLinkChange, noteOperation } from "../checks/watch-service.ts";
import { acceptFenceEnd } from "../fencing/fence-peer.ts";
import { retryFailed } from "../operations/retry-failed.ts";
import { acceptPacket } from "../ring/channel-packets.ts";
import { noteAddress, noteNic } from "../ring/down-nics.ts";
import { acceptAddress } from "../ring/stray-address.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { repeatAnnouncements } from "../takeover/announce-again.ts";
import { reprobeAfterFailure } from "../takeover/give-way.ts";
import { acceptProbe } from "../takeover/peer-lost.ts";
import { acceptWitness } from "../takeover/witness-events.ts";
import { dropEvent, inTurn, withoutEffects, withWallAhead } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { acceptHeartbeat } from "./heartbeat-events.ts";
import { acceptMessage } from "./messages.ts";
import { acceptRequest } from "./requests.ts";

const CLOCK_JUMP_MS = 1000;

export function acceptEvent(state: AgentState, event: AgentEvent, now: Instant): AgentStep {
  switch (event.kind) {
    case "heartbeat":
      return acceptHeartbeat(state, event.report, now);
    case "packetReceived":
      return acceptPacket(state, event.packet, now, acceptMessage);
    case "operationReported":
      return inTurn(state, [
        (next) => acceptOperation(next, event.report, { now, wallMs: event.wallMs }),
        (next) => reprobeAfterFailure(next, state.orders.get(event.report.orderId), now),
        (next) =>
          noteOperation(next, { ...event, open: state.orders.get(event.report.orderId) }, now),
      ]);
    case "cibWritten":
      return acceptWritten(state, event, now);
    case "addressesProbed":
      return acceptProbe(state, event, now);
    case "addressSeen":
      return acceptAddress(state, event, now);
    case "witnessAnswered":
      return acceptWitness(state, event, now);
    case "nicChanged":
      return withoutEffects(noteLinkChange(noteNic(state, event, now), event.nic, now));
    case "addressPlaced":
      return withoutEffects(noteAddress(state, event));
    case "inspected":
      return inTurn(state, [
        (next) => acceptInspection(next, event, now),
        writeAgain,
        (next) => answerChecks(next, event.askId, now),
        (next) => retryFailed(next, now),
      ]);
    case "connectionsCounted":
      return noteConnections(state, event.count, now);
    case "clusterFileUsed":
      return endFileChange(state, event, now);
    case "deepLooked":
      return acceptDeepLook(state, event, now);
    case "connectionsWait":
      return acceptWaiting(state, event, now);
    case "serviceAnswered":
      return acceptAnswers(state, event, now);
    case "filesRead":
      return closeQuestion(state, event.askId, { kind: "files", files: event.files }, now);
    case "monitorTried":
      return endTrial(state, event, now);
    case "fenceEnded":
      return acceptFenceEnd(state, event, now);
    case "setAsideListed":
      return withoutEffects(listSetAside(state, event.copies));
    case "requested":
      return acceptRequest(state, event, now);
    case "timePassed":
      // These need no timer of their own: the heartbeat process causes this event every second.
      return inTurn(state, [
        (next) => noteWallClock(next, event.wallMs - now),
        (next) => retryFailed(next, now),
        (next) => repeatAnnouncements(next, now),
      ]);
  }
}

/** Rules about dates are checked again when somebody sets the clock. */
function noteWallClock(state: AgentState, wallAheadMs: number): AgentStep {
  const byMs = wallAheadMs - state.wallAheadMs;
  if (Math.abs(byMs) < CLOCK_JUMP_MS) return withoutEffects(state);
  const noted = withWallAhead(noteClockSet(state, byMs), wallAheadMs);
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
