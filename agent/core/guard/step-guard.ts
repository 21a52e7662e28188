/**
 * The entry point of the guard. Each event goes to its handler; then the guard decides whether to
 * keep, release or restore its addresses, and updates what its heartbeat tokens report to the peer.
 */
import { andThen, assertNever, earlier, type Instant, unchanged } from "../../../base/index.ts";
import type { Grant } from "../model/index.ts";
import {
  acceptJobAnswer,
  addUnlessGated,
  refuseJob,
  releaseAhead,
  releasePlace,
} from "./address-jobs.ts";
import { checkDueAt } from "./agent-watch.ts";
import { decideAndApply } from "./apply-verdict.ts";
import { acceptTerms, announceAll, noteRequested } from "./assigned-addresses.ts";
import { removalDueAt, type Trigger } from "./decide-addresses.ts";
import { updateDisputeTimer } from "./disputed-addresses.ts";
import { noteFirstDuplicate, updateDuplicateTimer } from "./duplicate-addresses.ts";
import { changeFeeding, feedDueAt, feedIfDue } from "./feed-watchdog.ts";
import { acceptGrant, endLoneRight, noteEcho, refuseAtGate } from "./gate.ts";
import type { Guard, GuardStep, Holding } from "./guard.ts";
import {
  type GuardEffect,
  type GuardEvent,
  type KernelAnswered,
  type RingChanged,
  reportToAgent,
} from "./guard-events.ts";
import { advanceMode, modeDueAt, notePeer, noteServer, reportExpiry } from "./guard-modes.ts";
import { isHoldingUnattended, listHandovers } from "./guard-queries.ts";
import { adoptRecord } from "./guard-record.ts";
import { updateHoldOff } from "./hold-off.ts";
import { changeWait, checkLongLeases } from "./long-leases.ts";
import {
  acceptNotices,
  acceptView,
  cedeDisputed,
  roundDueAt,
  runRound,
  updateOwning,
} from "./one-owner.ts";
import { acceptPong, declareAgentHung, pingAgent } from "./ping-agent.ts";
import {
  acceptRenewalAnswer,
  clearOverdue,
  loseOverdue,
  refuseRenewal,
  renewalDueAt,
  renewIfDue,
  renewUnmanaged,
} from "./renew-leases.ts";
import { acceptProbe, advanceAttempt } from "./restore-addresses.ts";
import { handleShutdown, notifyPeerWhenDone } from "./shut-down-guard.ts";
import { updateTokenFacts } from "./update-token-facts.ts";

/** Applies one event to the guard, and returns the new state with the effects to perform. */
export function stepGuard(state: Guard, event: GuardEvent, now: Instant): GuardStep {
  const handled = andThen(handleEvent(checkLongLeases(state, now), event, now), (next) =>
    reviewAddresses(next, now),
  );
  const { isUnwellPending, farewell } = handled.state;
  return isUnwellPending || farewell !== null ? andThen(handled, notifyPeerWhenDone) : handled;
}

/** The latest time at which the driver must post `timePassed`, or null if no timer is needed. */
export function guardDeadline(state: Guard): Instant | null {
  const { watch } = state;
  const dueAt = earlier(renewalDueAt(state), watch.isUnwell ? null : checkDueAt(watch));
  const otherAt = earlier(feedDueAt(state), roundDueAt(state));
  return earlier(earlier(dueAt, otherAt), earlier(removalDueAt(state), modeDueAt(state)));
}

/**
 * Returns the reason why a kernel task must not run any more, or null if it may. The driver calls
 * this right before it sends the task, because the task may have become unsafe while it waited.
 */
export function refuseTask(
  state: Guard,
  { taskId, task }: GuardEffect & { readonly kind: "runKernelTask" },
  now: Instant,
): string | null {
  const holding = state.holdings.find((each) => awaitsTask(each, taskId));
  if (holding === undefined) return "released";
  const givesLifetime = task.kind === "add" || task.kind === "renew";
  const gateRefusal = givesLifetime ? refuseAtGate(state, holding.place, now) : null;
  if (holding.taskId === taskId) return refuseJob(state, holding, now) ?? gateRefusal;
  if (holding.lease === null) return "released";
  return refuseRenewal(state, holding.lease, now) ?? gateRefusal;
}

function handleEvent(state: Guard, event: GuardEvent, now: Instant): GuardStep {
  switch (event.kind) {
    case "timePassed":
      return passTime(state, now);
    case "leaseRequested":
      return addUnlessGated(noteRequested(state, event.place), event, now);
    case "releaseRequested": {
      const { requestId, place } = event;
      return andThen(loseOverdue(noteRequested(state, place), place), (next) =>
        releasePlace(next, place, { kind: "requested", requestId }),
      );
    }
    case "aheadEnded":
      return releaseAhead(state);
    case "kernelAnswered":
      return acceptKernelAnswer(state, event, now);
    case "agentAnswered":
      return acceptPong(state, event.ping, now);
    case "allRead":
      return declareAgentHung(state, now);
    case "ringChanged":
      return andThen(changeRing(state, event, now), (next) => updateOwning(next, {}, now));
    case "latenessChanged":
      return updateOwning(state, { isPeerLate: event.isPeerLate }, now);
    case "ownersViewed":
      return acceptView(state, event.view, now);
    case "noticesHeard":
      return acceptNotices(state, event, now);
    case "hearingChanged":
      return unchanged(endLoneRight({ ...state, isPeerHeard: event.isPeerHeard }, now));
    case "waitChanged":
      return unchanged(changeWait(state, event.isWaitExtended, now));
    case "peerHoldsBack":
      return clearOverdue(state, event);
    case "unmanagedChanged":
      return renewUnmanaged({ ...state, unmanaged: event.addresses }, now);
    case "granted":
      return confirmGrant(acceptGrant(state, event.grant, event.at), event.grant);
    case "echoed":
      return unchanged(noteEcho(state, event.echo));
    case "feedingChanged":
      return changeFeeding(state, event.feeding, now);
    case "termsReceived":
      return acceptTerms(state, event.terms);
    case "recordFound":
      return adoptRecord(state, event.record, now);
    case "peerChanged":
      return unchanged(notePeer(state, event.peer));
    case "serverChanged":
      return unchanged(noteServer(state, event.isDown));
    case "addressesProbed":
      return unchanged(acceptProbe(state, event, now));
    case "leaveRequested":
    case "restartFollows":
    case "replaced":
    case "inputEnded":
    case "terminated":
      return handleShutdown(state, event, now);
    default:
      return assertNever(event);
  }
}

/** Runs after every event: updates the timers, decides about the addresses, informs the peer. */
function reviewAddresses(before: Guard, now: Instant): GuardStep {
  if (before.isLeaving) return unchanged(before);
  const state = updateDisputeTimer(noteFirstDuplicate(updateHoldOff(before, now), now), now);
  const isAttended = state.fallback.mode.name === "attended";
  const advanced = isAttended ? unchanged(state) : advanceUnattended(state, now);
  const applied = andThen(advanced, (next) => decideAndApply(next, null, now));
  return andThen(applied, (next) => updateTokenFacts(next, now));
}

function advanceUnattended(state: Guard, now: Instant): GuardStep {
  const timed = updateDuplicateTimer(advanceMode(state, now), now);
  const reported = andThen(timed, (next) => reportExpiry(next, now));
  return andThen(reported, (next) => advanceAttempt(next, now));
}

/** Does the periodic work. It runs about ten times a second, so it must be cheap when idle. */
function passTime(state: Guard, now: Instant): GuardStep {
  const renewed = state.isLeaving ? unchanged(state) : renewIfDue(state, now);
  const fed = andThen(renewed, (next) => feedIfDue(next, now));
  // Notices follow the renewals, so that none is sent for an address that expired during a pause.
  const noticed = andThen(fed, (next) => runRound(next, now));
  const ceded = andThen(noticed, (next) => cedeDisputed(next, now));
  return andThen(ceded, (next) => pingAgent(next, now));
}

/**
 * Confirms to the agent that its grant is in the ownership record, if the agent wants to know. A
 * guard that is shutting down cannot confirm that, because it no longer stores new grants.
 */
function confirmGrant(state: Guard, { needsReceipt }: Grant): GuardStep {
  if (needsReceipt !== true || state.isLeaving) return unchanged(state);
  return { state, effects: [reportToAgent({ kind: "rightRecorded" })] };
}

function acceptKernelAnswer(state: Guard, outcome: KernelAnswered, now: Instant): GuardStep {
  const holding = state.holdings.find((each) => awaitsTask(each, outcome.taskId));
  // If nothing waits for the answer, it belongs to the renewal of a lease that has ended since. It
  // can be ignored, because whatever ended the lease reaches the kernel after that renewal.
  if (holding === undefined) return unchanged(state);
  const answered = { holding, outcome };
  return holding.taskId === outcome.taskId
    ? acceptJobAnswer(state, answered, now)
    : acceptRenewalAnswer(state, answered, now);
}

function awaitsTask({ taskId, lease }: Holding, wanted: number): boolean {
  return taskId === wanted || lease?.renewal?.taskId === wanted;
}

/**
 * Releases the addresses that the peer may take over after this change of ring. The guard does not
 * leave that to the agent, because the agent may be busy and the peer waits only briefly.
 */
function changeRing(state: Guard, event: RingChanged, now: Instant): GuardStep {
  const changed = { ...state, ring: event.ring, hasGivenWay: event.hasGivenWay };
  if (state.isLeaving) return unchanged(changed);
  const trigger = classifyRingChange(state, event);
  const hasHandovers = listHandovers(state).length > 0;
  if (trigger.kind === "ringEnded" && !hasHandovers) return unchanged(changed);
  return andThen(decideAndApply(changed, trigger, now), (next) => {
    // Handovers end with the ring. Clear them, or no notices would be sent for addresses that stay.
    const parted = { ...next, owning: { ...next.owning, handed: [] } };
    // The interrupted handover may already have sent clients to the peer, so call them back.
    return hasHandovers && isHoldingUnattended(parted) ? announceAll(parted) : unchanged(parted);
  });
}

function classifyRingChange(before: Guard, event: RingChanged): Trigger {
  const { hasGivenWay, isEvicted, unwellPeerHolds = null, peerOnlyHolds = [] } = event;
  if (hasGivenWay && !before.hasGivenWay) return { kind: "gaveWay" };
  return isEvicted ? { kind: "evicted", peerOnlyHolds } : { kind: "ringEnded", unwellPeerHolds };
}
