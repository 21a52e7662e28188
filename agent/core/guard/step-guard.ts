// Holds addresses for the agent, and watches it:
//
//   well ──no answer to a ping──▶ unwell ──answer──▶ well
//   either ──told to leave, restart, end of input, signal──▶ leaving ──farewell──▶ gone
//
// An address:  asked for ──added──▶ leased ──renewed──▶ leased ──released, lost──▶ removed
//                                     └──leaving──▶ extended: it stays for whoever renews it next

import {
  andThen,
  assertNever,
  earlier,
  type Instant,
  inTurn,
  unchanged,
} from "../../../base/index.ts";
import { FOREVER_SEC, leaseLifetimeSec } from "../model/index.ts";
import { lookAtAgent, lookDueAt, noteAnswer } from "./agent-watch.ts";
import {
  changeFeeding,
  feedDue,
  feedDueAt,
  feedOnceMore,
  starve,
  stopFeeding,
} from "./feed-watchdog.ts";
import {
  type Farewell,
  type Guard,
  type GuardEffect,
  type GuardEvent,
  type GuardStep,
  type Holding,
  heldAddresses,
  type KernelAnswered,
  needsNoRenewal,
} from "./guard.ts";
import { endHandovers, hearPeer, noteOwning, roundDueAt, runRound } from "./one-owner.ts";
import {
  checkLongLeases,
  endRenewal,
  refuseRenewal,
  renewalDueAt,
  renewDue,
  shortenLeases,
} from "./renew-leases.ts";
import {
  askLease,
  endAhead,
  endTask,
  extendLease,
  refuseTurn,
  releasePlace,
  removeLeft,
} from "./take-turns.ts";

/** A working agent releases everything cleanly within this time after the bound. */
const BOUND_SLACK_MS = 250;

/** The one step of the guard. Every wake-up also renews leases and checks the agent. */
export function stepGuard(state: Guard, event: GuardEvent, now: Instant): GuardStep {
  const reacted = react(checkLongLeases(state, now), event, now);
  const { isUnwellUntold, farewell } = reacted.state;
  return isUnwellUntold || farewell !== null ? andThen(reacted, settle) : reacted;
}

/** The latest time to step with `timePassed`; null: only events count. */
export function guardDeadline(state: Guard): Instant | null {
  const { watch } = state;
  const dueAt = earlier(renewalDueAt(state), watch.isUnwell ? null : lookDueAt(watch));
  const otherAt = earlier(feedDueAt(state), roundDueAt(state));
  return earlier(earlier(dueAt, otherAt), state.isLeaving ? null : state.boundAt);
}

/**
 * Called right before a task is sent to the kernel: null allows it, a text says why it is refused.
 * A task that was valid when it was made may be outdated by then.
 */
export function refuseTask(state: Guard, taskId: number, now: Instant): string | null {
  const holding = state.holdings.find((each) => isTaskOf(each, taskId));
  if (holding === undefined) return "released";
  if (holding.taskId === taskId) return refuseTurn(state, holding, now);
  return holding.lease === null ? "released" : refuseRenewal(state, holding.lease, now);
}

function react(state: Guard, event: GuardEvent, now: Instant): GuardStep {
  switch (event.kind) {
    case "timePassed":
      return passTime(state, now);
    case "leaseAsked":
      return askLease(state, event);
    case "releaseAsked": {
      const { requestId, place } = event;
      return releasePlace(state, place, { kind: "asked", requestId });
    }
    case "aheadEnded":
      return endAhead(state);
    case "kernelAnswered":
      return acceptAnswer(state, event, now);
    case "agentAnswered":
      return acceptPong(state, event.ping, now);
    case "allRead":
      return judgeAgent(state, now);
    case "ringChanged":
      return andThen(changeRing(state, event, now), (next) => noteOwning(next, {}, now));
    case "latenessChanged":
      return noteOwning(state, { isPeerLate: event.isPeerLate }, now);
    case "ownersViewed":
      return noteOwning(state, event.view, now);
    case "noticesHeard":
      return hearPeer(state, event, now);
    case "hearingChanged":
      return unchanged({ ...state, isPeerHeard: event.isPeerHeard });
    case "keptChanged":
      return unchanged({ ...state, kept: event.addresses });
    case "leasesBound": {
      const { forMs } = event;
      return unchanged({ ...state, boundAt: forMs === null ? null : now + forMs + BOUND_SLACK_MS });
    }
    case "watchdogTold":
      return changeFeeding(state, event.feeding, now);
    case "toldToLeave":
      return andThen(stopFeeding(state), (next) => leaveHolding(next, FOREVER_SEC, "leaving"));
    case "restartFollows":
      // Not `leaving`: the peer must not take over while the address is here.
      return andThen(feedOnceMore(state, now), (next) =>
        leaveHolding(next, event.holdForSec, "unwell"),
      );
    case "inputEnded": {
      if (!state.settings.isSupervised) return leaveReleasing(state, "unwell");
      // The next agent has the whole lifetime of a lease to come back.
      return leaveHolding(state, leaseLifetimeSec(state.settings.tokenTimeoutMs), "unwell");
    }
    case "terminated":
      return leaveReleasing(state, "leaving");
    default:
      return assertNever(event);
  }
}

/** Runs ten times a second, mostly with nothing to do. */
function passTime(state: Guard, now: Instant): GuardStep {
  if (state.boundAt !== null && now >= state.boundAt && !state.isLeaving) {
    const ended = releaseAll({ ...state, boundAt: null }, "the witness no longer allows it here");
    return andThen(ended, (next) => passTime(next, now));
  }
  const renewed = state.isLeaving ? unchanged(state) : renewDue(state, now);
  const fed = andThen(renewed, (next) => feedDue(next, now));
  // After the renewals: a lease that has ended in a pause must not be named.
  const said = andThen(fed, (next) => runRound(next, now));
  return andThen(said, (next) => watchAgent(next, now));
}

function acceptAnswer(state: Guard, told: KernelAnswered, now: Instant): GuardStep {
  const holding = state.holdings.find((each) => isTaskOf(each, told.taskId));
  // A renewal of a lease that has ended meanwhile: its removal was sent to the kernel after it.
  if (holding === undefined) return unchanged(state);
  const answered = { holding, told };
  return holding.taskId === told.taskId
    ? endTask(state, answered, now)
    : endRenewal(state, answered, now);
}

function isTaskOf({ taskId, lease }: Holding, wanted: number): boolean {
  return taskId === wanted || lease?.renewal?.taskId === wanted;
}

function watchAgent(state: Guard, now: Instant): GuardStep {
  const { watch, due } = lookAtAgent(state.watch, now);
  const looked = { ...state, watch };
  if (due === "nothing") return unchanged(looked);
  if (due === "judgement") return { state: looked, effects: [{ kind: "readAll" }] };
  const { ping } = watch;
  const pinged: GuardStep = {
    state: looked,
    effects: [{ kind: "report", report: { kind: "ping", ping } }],
  };
  // The pings set the pace: once a second.
  return state.isLeaving ? pinged : andThen(pinged, removeLeft);
}

function judgeAgent(state: Guard, now: Instant): GuardStep {
  const { watch, isLeaving } = state;
  if (watch.hasAnswered || watch.isUnwell || isLeaving) return unchanged(state);
  const unwell = { ...state, watch: { ...watch, isUnwell: true }, isUnwellUntold: true };
  const reason = `the agent did not answer for ${now - watch.askedAt} ms`;
  return andThen(starve(state), () => releaseAll(unwell, reason));
}

function acceptPong(state: Guard, ping: number | null, now: Instant): GuardStep {
  const watch = noteAnswer(state.watch, ping);
  const answered = { ...state, watch };
  if (!state.watch.isUnwell || watch.isUnwell) return unchanged(answered);
  const gapMs = now - watch.askedAt;
  const told = { kind: "report", report: { kind: "paused", gapMs, isAgent: true } } as const;
  return {
    state: answered,
    effects: state.isUnwellUntold ? [told] : [told, { kind: "agentWell" }],
  };
}

/** Releases addresses here, because the agent may be busy and the peer waits only briefly. */
function changeRing(
  state: Guard,
  event: GuardEvent & { readonly kind: "ringChanged" },
  now: Instant,
): GuardStep {
  const { ring, hasGivenWay, isEvicted } = event;
  const changed = { ...state, ring, hasGivenWay };
  if (state.isLeaving) return unchanged(changed);
  // An unmanaged address stays, and is named in notices only once its handover is over.
  const parted = { ...changed, owning: { ...changed.owning, handed: [] } };
  if (hasGivenWay && !state.hasGivenWay) {
    return releaseAll(parted, "the peer takes over, and does not hear this node");
  }
  if (!isEvicted) return endHandovers(changed);
  // After a pause the leases have ended as well, which is the more telling reason.
  const oldest = changed.holdings.map(({ lease }) => lease && refuseRenewal(changed, lease, now));
  const refusal = oldest.find((text) => text !== null) ?? null;
  return releaseAll(parted, refusal ?? "the peer went on without this node");
}

function releaseAll(state: Guard, lostFor: string | null): GuardStep {
  const managed = state.holdings.filter((holding) => !needsNoRenewal(state, holding));
  return inTurn(
    state,
    managed.map(({ place, lease, left }) => (next: Guard) => {
      const reason = lease === null && left === null ? null : lostFor;
      return releasePlace(next, place, { kind: "all", reason });
    }),
  );
}

/** Deletes the addresses first: `leaving` promises the peer that nothing is held here. */
function leaveReleasing(state: Guard, as: Farewell["as"]): GuardStep {
  if (state.isLeaving) return unchanged(state);
  const farewell = { as, keepsAddresses: false };
  return releaseAll({ ...state, isLeaving: true, farewell }, null);
}

function leaveHolding(state: Guard, forSec: number, as: Farewell["as"]): GuardStep {
  if (state.isLeaving) return unchanged(state);
  const farewell = { as, keepsAddresses: true };
  return andThen(endAhead({ ...shortenLeases(state), isLeaving: true, farewell }), (leaving) =>
    inTurn(
      leaving,
      leaving.holdings
        .filter((holding) => !needsNoRenewal(state, holding))
        .map((holding) => (next: Guard) => extendLease(next, holding, forSec)),
    ),
  );
}

/** Sends the pending news to the peer once all addresses are removed, or extended, as intended. */
function settle(state: Guard): GuardStep {
  const { isUnwellUntold, farewell, watch } = state;
  if (state.holdings.some(isAwaited)) return unchanged(state);
  const holds = heldAddresses(state);
  const effects: GuardEffect[] = [];
  if (isUnwellUntold) {
    effects.push({ kind: "agentUnwell", holds });
    // The agent answered while the addresses were being deleted, too early to be reported then.
    if (!watch.isUnwell) effects.push({ kind: "agentWell" });
  }
  if (farewell !== null) {
    const mayBeLeft = !farewell.keepsAddresses && holds.length > 0;
    effects.push({ kind: "leave", as: mayBeLeft ? "unwell" : farewell.as, holds });
  }
  return { state: { ...state, isUnwellUntold: false, farewell: null }, effects };
}

function isAwaited({ turns }: Holding): boolean {
  return turns.some(
    (turn) => turn.kind === "extend" || (turn.kind === "remove" && turn.cause.kind === "all"),
  );
}
