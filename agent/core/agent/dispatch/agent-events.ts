/** Gives each event and message to the parts that it concerns. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import {
  type Action,
  type AgentEvent,
  type HeartbeatReport,
  isPeerNeverMet,
  isSameRing,
  renderRing,
  wasEvicted,
} from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import { isAnswering } from "../../service-watch/index.ts";
import { acceptAsides } from "../aside/settle-asides.ts";
import {
  acceptCib,
  changesAfterRing,
  finishAdopting,
  finishCommitAlone,
  noteWrittenHere,
  noteWrittenThere,
  writeAgain,
} from "../changes/commit.ts";
import { acceptForwardReply, failForwarded } from "../changes/plan-changes.ts";
import { listSetAside } from "../changes/unshared-changes.ts";
import { answerChecks } from "../checks/check-now.ts";
import {
  acceptDeepAnswer,
  acceptDeepLook,
  acceptDeepQuery,
  acceptOperation,
} from "../checks/deep-checks.ts";
import { excuseFailure } from "../checks/excused-failures.ts";
import {
  acceptInspection,
  acceptPeerInspection,
  acceptSiteReports,
  checksAfterRing,
  noteClockSet,
} from "../checks/inspect.ts";
import { leaveHungShare } from "../checks/leave-hung-share.ts";
import { closeQuery } from "../checks/open-queries.ts";
import { acceptPartFailures, runOptional, switchOff } from "../checks/optional-parts.ts";
import { endFileChange } from "../checks/replace-cluster-file.ts";
import { acceptPeerWaiting, acceptWaiting, confirmByFailure } from "../checks/slow-servers.ts";
import { endTrial } from "../checks/try-monitor.ts";
import {
  acceptAnswers,
  acceptServiceNews,
  noteLinkChange,
  noteOperation,
} from "../checks/watch-service.ts";
import {
  acceptDrainFacts,
  acceptDrainPackets,
  acceptDrainReport,
} from "../drains/settle-drains.ts";
import { acceptFenceEnd, acceptFencings, fencingAfterRing } from "../fencing/fence-peer.ts";
import { acceptPeerWatchdog, acceptWatchdog, resetThisHost } from "../fencing/reset-host.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { acceptAttributes, acceptHistory, forget, forgetGone } from "../operations/histories.ts";
import { noteActionEnd, operationsAfterRing } from "../operations/local-operations.ts";
import { acceptStopProof, proveStops } from "../operations/prove-stops.ts";
import { acceptLetGo } from "../operations/released-addresses.ts";
import { retryFailed } from "../operations/retry-failed.ts";
import { acceptLeftRingWritten, beginStopping } from "../operations/stopping.ts";
import { trackNotifications } from "../plan/post-notifications.ts";
import { noteDecline } from "../plan/roll-back-moves.ts";
import { pingAfterSlowStop, planAfterRing } from "../plan/settle-plan.ts";
import { isActive, isFenceDevice } from "../queries/active.ts";
import { listActiveExclusive, listInHandover } from "../queries/ownership.ts";
import { isRingOfTwo } from "../queries/ring-members.ts";
import { noteAddress, noteNic } from "../ring/down-nics.ts";
import {
  acceptHello,
  acceptPacket,
  noteMadeThere,
  notePeerDropped,
  notePeerSynced,
  noteRefused,
  noteView,
  ringAfterRing,
} from "../ring/meet.ts";
import { acceptPeerPause, notePause } from "../ring/node-pauses.ts";
import { acceptAddress } from "../ring/stray-address.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { type RingChange, SYNC_COMMIT_ID } from "../state/ring-part.ts";
import { announceRemaining, repeatAnnouncements } from "../takeover/announce-again.ts";
import { inheritRank } from "../takeover/client-rank.ts";
import { acceptProbe, notePeerReception, pingAgain } from "../takeover/gather-evidence.ts";
import { acceptOwners } from "../takeover/give-way.ts";
import { noteRightInherited, noteRightRecorded } from "../takeover/grant-right.ts";
import { acceptExemptionsWritten, acceptPeerTerms } from "../takeover/peer-exemptions.ts";
import { notePeerHeard, notePeerSuspected, takeoverAfterRing } from "../takeover/peer-lost.ts";
import { acceptOfferedProbe } from "../takeover/probe-offered.ts";
import { reprobeAfterFailure } from "../takeover/reprobe-address.ts";
import { noteOwnAddress } from "../takeover/settle-quorum.ts";
import {
  acceptPeerWitness,
  acceptWitness,
  noteHangOver,
  noteRightExpired,
} from "../takeover/witness-events.ts";
import {
  acceptPromiseReport,
  acceptPromisesWritten,
  noteRightsLost,
} from "../takeover/witness-promises.ts";
import { noteAsideOrder } from "../updates/aside-updates.ts";
import { notePeerLosses } from "../updates/changes-updates.ts";
import {
  dropEvent,
  inTurn,
  log,
  perform,
  withoutEffects,
  withWallAhead,
} from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { forgetPeerFacts, send } from "../updates/ring-updates.ts";
import { noteGreeted } from "../updates/takeover-updates.ts";
import { acceptRequest, isCarriedOutHere, runTask, serve } from "./requests.ts";

// Gives each event to the parts that it concerns.

const CLOCK_JUMP_MS = 1000;

export function acceptEvent(state: AgentState, event: AgentEvent, now: Instant): AgentStep {
  switch (event.kind) {
    case "heartbeat":
      return acceptHeartbeat(state, event.report, now);
    case "packetReceived":
      return acceptPacket(state, event, now, acceptMessage);
    case "operationReported":
      return acceptReport(state, event, now);
    case "operationsReported":
      return acceptReports(state, event, now);
    case "cibWritten":
      return acceptWritten(state, event, now);
    case "addressesProbed":
      return acceptProbe(state, event, now);
    case "offeredProbed":
      return acceptOfferedProbe(state, event.isServed, now);
    case "addressSeen":
      return acceptAddress(state, event, now);
    case "witnessAnswered":
    case "promisesWritten":
    case "peerMarkWritten":
    case "leftRingWritten":
      return acceptRecorded(state, event, now);
    case "nicChanged":
      return runOptional(noteNic(state, event, now), "watch", now, (next) =>
        withoutEffects(noteLinkChange(next, event.nic, now)),
      );
    case "ownAddressChecked":
      return noteOwnAddress(state, event.isForeign);
    case "addressPlaced":
      return withoutEffects(noteAddress(state, event));
    case "sitesCompared":
      return acceptSiteReports(state, event.reports, now);
    case "inspected":
      return inTurn(state, [
        (next) => runOptional(next, "inspection", now, () => acceptInspection(next, event, now)),
        writeAgain,
        (next) => answerChecks(next, event.askId, now),
        (next) => retryFailed(next, now),
        pingAgain,
      ]);
    case "drainsMeasured":
      return acceptDrainFacts(state, event.facts, now);
    case "drainPacketsCounted":
      return withoutEffects(acceptDrainPackets(state, event.packets, now));
    case "clusterFileUsed":
      return endFileChange(state, event, now);
    case "deepLooked":
      return acceptDeepLook(state, event, now);
    case "connectionsWait":
      return acceptWaiting(state, event, now);
    case "serviceAnswered":
      return runOptional(state, "watch", now, () => acceptAnswers(state, event, now));
    case "partFailed":
      return switchOff(state, event, now);
    case "filesRead":
      return closeQuery(state, event.askId, { kind: "files", files: event.files }, now);
    case "queryAnswered":
      return closeQuery(state, event.askId, event.reply, now);
    case "monitorTried":
      return endTrial(state, event, now);
    case "fenceEnded":
      return acceptFenceEnd(state, event, now);
    case "setAsideListed":
      return withoutEffects(listSetAside(state, event.copies));
    case "requested":
      return acceptRequest(state, event, now);
    case "timePassed":
      return passTime(state, event.wallMs, now);
  }
}

/** These need no timer of their own: the heartbeat process causes this event every second. */
function passTime(state: AgentState, wallMs: number, now: Instant): AgentStep {
  return inTurn(state, [
    (next) => noteWallClock(next, wallMs - now),
    (next) => proveStops(next, now),
    (next) => leaveHungShare(next, wallMs, now),
    (next) => retryFailed(next, now),
    (next) => repeatAnnouncements(next, now),
  ]);
}

type Recorded = "witnessAnswered" | "promisesWritten" | "peerMarkWritten" | "leftRingWritten";

/** The store or the disk has answered about a record that binds a node. */
function acceptRecorded(
  state: AgentState,
  event: AgentEvent & { readonly kind: Recorded },
  now: Instant,
): AgentStep {
  switch (event.kind) {
    case "witnessAnswered":
      return acceptWitness(state, event, now);
    case "promisesWritten":
      return acceptPromisesWritten(state, event.problem, now);
    case "peerMarkWritten":
      return acceptExemptionsWritten(state, event.problem, now);
    case "leftRingWritten":
      return acceptLeftRingWritten(state, event);
  }
}

function acceptReport(
  state: AgentState,
  given: AgentEvent & { readonly kind: "operationReported" },
  now: Instant,
): AgentStep {
  const proof = acceptStopProof(state, given.report, { now, wallMs: given.wallMs });
  if (proof !== null) return proof;
  const event = { ...given, report: excuseFailure(state, given.report, now) };
  return inTurn(state, [
    (next) => confirmByFailure(next, event.report, now),
    (next) => acceptOperation(next, event.report, { now, wallMs: event.wallMs }),
    (next) => noteDecline(next, state.orders.get(event.report.orderId)?.order, now),
    (next) => reprobeAfterFailure(next, state.orders.get(event.report.orderId), now),
    (next) => withoutEffects(pingAfterSlowStop(next, state, event.report.orderId, now)),
    (next) =>
      runOptional(next, "watch", now, () =>
        noteOperation(next, { ...event, open: state.orders.get(event.report.orderId) }, now),
      ),
  ]);
}

function acceptReports(
  state: AgentState,
  { reports, wallMs }: AgentEvent & { readonly kind: "operationsReported" },
  now: Instant,
): AgentStep {
  const events = reports.map((report) => ({ kind: "operationReported", report, wallMs }) as const);
  return inTurn(
    state,
    events.map((event) => (next) => acceptReport(next, event, now)),
  );
}

/** Rules about dates are checked again when somebody sets the clock. */
function noteWallClock(state: AgentState, wallAheadMs: number): AgentStep {
  const byMs = wallAheadMs - state.wallAheadMs;
  if (Math.abs(byMs) < CLOCK_JUMP_MS) return withoutEffects(state);
  const noted = withWallAhead(noteClockSet(state, byMs), wallAheadMs);
  return withoutEffects(state.plan === null ? noted : withPlanDue(noted, "clock"));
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

// Reports of the heartbeat process: rings, suspicion, links, leases.

/** One report of the heartbeat process. Lease answers go to the executor and never come here. */
export function acceptHeartbeat(
  state: AgentState,
  report: HeartbeatReport,
  now: Instant,
): AgentStep {
  switch (report.kind) {
    case "ringChanged":
      return changeRing(state, report, now);
    case "peerSuspected":
      return withoutEffects(notePeerSuspected(state, report.isLinkLossy === true, now));
    case "peerHeard":
      return withoutEffects(notePeerHeard(state));
    case "peerVoice":
      return withoutEffects(notePeerReception(state, report.voice, now));
    case "ready":
    case "peerFacts":
    case "linkChanged":
    case "counters":
      return withoutEffects(noteView(state, report));
    case "packetsRefused":
      return noteRefused(state, report);
    case "leaseLost": {
      const { ip, reason, wasRemoved } = report;
      return inTurn(state, [
        (next) => perform(next, log("warning", "leaseLost", { ip, reason })),
        (next) => (wasRemoved === true ? withoutEffects(next) : acceptLetGo(next, ip, now)),
      ]);
    }
    case "decided": {
      const { action, reason, decidedAt = "" } = report;
      return perform(state, log("warning", "guardDecided", { action, reason, decidedAt }));
    }
    case "rightInherited":
      return noteRightInherited(state, report.right);
    case "rightRecorded":
      return noteRightRecorded(state);
    case "rankInherited":
      return withoutEffects(inheritRank(state, report.rank, now));
    case "rightsLost":
      return noteRightsLost(state);
    case "rightExpired":
      return noteRightExpired(state, now);
    case "ownersChanged":
      return acceptOwners(state, report, now);
    case "paused": {
      const { gapMs, isAgent: isAgentAlone, beganAt = "" } = report;
      const awake = isAgentAlone ? noteHangOver(state, now) : state;
      return notePause(awake, { gapMs, beganAt, isAgentAlone }, now);
    }
    case "watchdog":
      return acceptWatchdog(state, report.facts);
    case "warning":
      return perform(state, log("warning", "heartbeatWarning", { text: report.text }));
    case "ping":
    case "adopted":
    case "staying":
    case "leaseHeld":
    case "leaseReleased":
    case "linksOpened": // Of interest to whoever starts the agent.
    case "relayed": // The transport opens it.
    case "fatal": // The composition root ends the process.
      return withoutEffects(state);
  }
}

// Dispatches the peer's messages of this ring, in the order in which they were sent.

function acceptMessage(state: AgentState, message: PeerMessage, now: Instant): AgentStep {
  switch (message.kind) {
    case "hello":
      return acceptHello(
        acceptDrainReport(noteGreeted(state), message.drainReport, now),
        message,
        now,
      );
    case "madeApart":
      return withoutEffects(noteMadeThere(state, message.made, now));
    case "cib":
      return acceptCib(state, message, now);
    case "cibStored":
      return message.commitId === SYNC_COMMIT_ID
        ? notePeerSynced(state, message.problem)
        : noteWrittenThere(state, { ...message, now });
    case "action":
      return acceptAction(state, message, now);
    case "actions":
      return acceptActions(state, message, now);
    case "actionDone":
      return noteActionEnd(state, message);
    case "history":
      return acceptPeerResult(state, message, now);
    case "attributes":
      return acceptAttributes(state, message.attributes);
    case "inspection":
      return acceptPeerInspection(state, message, now);
    case "askDeep":
      return acceptDeepQuery(state, message, now);
    case "deepAnswer":
      return acceptDeepAnswer(state, message, now);
    case "connectionsWait":
      return acceptPeerWaiting(state, message, now);
    case "serviceNews":
      return runOptional(state, "watch", now, () => acceptServiceNews(state, message, now));
    case "asideOrder":
      return withoutEffects(noteAsideOrder(state, message.order, now));
    case "asides":
      return acceptAsides(state, message.asides, now);
    case "drains":
      return withoutEffects(acceptDrainReport(state, message.report, now));
    case "dropped":
      return notePeerDropped(state);
    case "forward":
      return serve(
        state,
        { asker: { from: "peer", requestId: message.requestId }, ...message },
        now,
      );
    case "forwardReply":
      return acceptForwardReply(state, message);
    case "fencings":
      return withoutEffects(acceptFencings(state, message.records));
    case "lostChanges":
      return withoutEffects(notePeerLosses(state, message.lost));
    case "watchdog":
      return withoutEffects(acceptPeerWatchdog(state, message, now));
    case "partFailures":
      return withoutEffects(acceptPartFailures(state, message.failures));
    case "resetHost":
      return resetThisHost(state, message.client);
    case "stoodStill":
      return acceptPeerPause(state, message, now);
    case "stopNode":
      return beginStopping(state, null, now);
    case "forget":
      return forget(state, message, now);
    default:
      return acceptWitnessMessage(state, message, now);
  }
}

function acceptWitnessMessage(state: AgentState, message: PeerMessage, now: Instant): AgentStep {
  switch (message.kind) {
    case "witness":
      return withoutEffects(acceptPeerWitness(state, message.isAnswered));
    case "terms":
      return withoutEffects(acceptPeerTerms(state, message.terms, now));
    case "witnessPromise":
      return acceptPromiseReport(state, message.report);
    default: // A batch arrives here unpacked.
      return dropEvent(state);
  }
}

function acceptPeerResult(
  state: AgentState,
  message: PeerMessage & { readonly kind: "history" },
  now: Instant,
): AgentStep {
  return inTurn(state, [
    (next) => acceptHistory(next, message, now),
    (next) => announceRemaining(next, state, message.resource),
  ]);
}

/** All begin in one step, so that each start finds its predecessors still under way. */
function acceptActions(
  state: AgentState,
  { transitionId, actions }: PeerMessage & { readonly kind: "actions" },
  now: Instant,
): AgentStep {
  const accept = (action: Action) => (next: AgentState) =>
    acceptAction(next, { kind: "action", transitionId, action }, now);
  return inTurn(state, actions.map(accept));
}

function acceptAction(
  state: AgentState,
  message: PeerMessage & { readonly kind: "action" },
  now: Instant,
): AgentStep {
  const { transitionId, action } = message;
  const isFromDc = state.dc === state.identity.peer.name;
  const mayRun = isCarriedOutHere(state, action) && isFromDc && !state.isDropping;
  if (mayRun) {
    return runTask(trackNotifications(state, [action]), action, {
      transitionId,
      from: "peer",
      now,
    });
  }
  const refused = { kind: "actionDone", transitionId, actionId: action.id, isOk: false } as const;
  return send(state, refused, now);
}

function changeRing(state: AgentState, change: RingChange, now: Instant): AgentStep {
  const { ring, reason, members, silentForMs } = change;
  if (state.ring !== null && isSameRing(state.ring.ring, ring)) return dropEvent(state);
  const isAlone = !isRingOfTwo(change);
  const entered = { ring: renderRing(ring), members: members.join(" "), reason };
  const fields = {
    ...entered,
    ...(silentForMs === undefined ? {} : { silentForMs }),
    ...(isAlone && !isPeerNeverMet(change) ? nameLost(state) : {}),
    // After a split brain, this tells the journal which host the clients have reached.
    ...(!isAlone && isAnswering(state.serviceWatch.here, "") && { hasClients: true }),
  };
  return inTurn(leaveRing(state, change, now), [
    (next) =>
      perform(next, log("info", "ringChanged", fields), { kind: "writeRingSeq", seq: ring.seq }),
    (next) => (isAlone ? goOnAlone(next, change, now) : withoutEffects(next)),
  ]);
}

/** The peer and what was active there, from which an outage can be told later. */
function nameLost({ identity, peerHistory, cib }: AgentState): Readonly<Record<string, string>> {
  const active = peerHistory.resources
    .filter((entry) => isActive(entry) && !isFenceDevice(cib, entry))
    .map(({ resource }) => resource);
  const peer = identity.peer.name;
  return active.length === 0 ? { peer } : { peer, peerHad: active.join(" ") };
}

/** Ends what waited for the peer, and gives up what the peer may have taken over. */
function goOnAlone(state: AgentState, change: RingChange, now: Instant): AgentStep {
  const isGone = !isPeerNeverMet(change) && decidePresence(state.arbitration) === "offline";
  // A node that has said goodbye runs only what it leaves running on purpose.
  const mustDrop = wasEvicted(change) && state.stopping?.hasLeft !== true;
  const exclusive = listActiveExclusive(state).filter((id) => !state.kept.ids.includes(id));
  // Only the peer knows how far a handover got, so that address is dropped and asked for.
  const open = listInHandover(state).filter((id) => exclusive.includes(id));
  const dropped = mustDrop ? exclusive : open;
  return inTurn(isGone ? forgetPeerFacts(forgetGone(state)) : state, [
    failForwarded,
    (next) => finishCommitAlone(next, now),
    // An evicted node was away for a token timeout or longer. It drops first and asks later.
    (next) =>
      mustDrop || open.length > 0 ? giveUpResources(next, dropped, now) : withoutEffects(next),
  ]);
}

/**
 * The state in a new ring. Each part decides from the old state what it keeps, so the order below
 * does not matter. A drill outlasts rings, because some drills cause them.
 */
export function leaveRing(state: AgentState, change: RingChange, now: Instant): AgentState {
  return {
    ...state,
    ...ringAfterRing(state, change, now),
    ...takeoverAfterRing(state, change, now),
    ...fencingAfterRing(state, change, now),
    ...planAfterRing(state, change, now),
    ...operationsAfterRing(state),
    ...changesAfterRing(state),
    ...checksAfterRing(state),
  };
}
