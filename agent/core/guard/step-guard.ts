// Holds addresses for the agent, and watches it:
//
//   well ──no answer to a ping──▶ unwell ──answer──▶ well
//   either ──told to leave, restart, end of input, signal──▶ leaving ──farewell──▶ gone
//
// Without a working agent it may keep the addresses and run on instead: see custody.ts.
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
import { FOREVER_SEC, type Grant, leaseLifetimeSec } from "../model/index.ts";
import { lookAtAgent, lookDueAt, noteAnswer } from "./agent-watch.ts";
import {
  acceptTerms,
  announceAll,
  becomeAttended,
  becomeUnattended,
  custodyDueAt,
  enforceCustody,
  isNeededByPeer,
  mayKeep,
  noteAgentCurrent,
  noteAsked,
  notePeer,
  settleCustody,
} from "./custody.ts";
import { listHanded, removalDueAt, type Trigger } from "./decide-custody.ts";
import {
  changeFeeding,
  feedDue,
  feedDueAt,
  feedOnceMore,
  starve,
  stopFeeding,
} from "./feed-watchdog.ts";
import {
  acceptGrant,
  endLoneRight,
  findRight,
  limitLifetimeSec,
  noteEcho,
  refuseAtGate,
} from "./gate.ts";
import {
  type CustodyEvent,
  type Farewell,
  type Guard,
  type GuardEffect,
  type GuardEvent,
  type GuardStep,
  type Holding,
  heldAddresses,
  isKeeper,
  isKept,
  type KernelAnswered,
  lifetimeMs,
  listLeased,
  needsNoRenewal,
  withCustody,
} from "./guard.ts";
import { adopt } from "./guard-record.ts";
import {
  acceptView,
  cedeDisputed,
  hearPeer,
  noteOwning,
  roundDueAt,
  runRound,
} from "./one-owner.ts";
import {
  checkLongLeases,
  clearOverdue,
  endRenewal,
  loseOverdue,
  refuseRenewal,
  renewalDueAt,
  renewDue,
  renewKept,
  shortenLeases,
} from "./renew-leases.ts";
import { acceptProbe } from "./restore-addresses.ts";
import {
  askLeaseAtGate,
  endAhead,
  endTask,
  extendLease,
  refuseTurn,
  releasePlace,
  removeLeft,
} from "./take-turns.ts";

const AGENT_ENDED = { reason: "the agent has ended", hasEnded: true } as const;

/** The one step of the guard. Every wake-up also renews leases and checks the agent. */
export function stepGuard(state: Guard, event: GuardEvent, now: Instant): GuardStep {
  const reacted = andThen(react(checkLongLeases(state, now), event, now), (next) =>
    settleCustody(next, now),
  );
  const { isUnwellUntold, farewell } = reacted.state;
  return isUnwellUntold || farewell !== null ? andThen(reacted, settle) : reacted;
}

/** The latest time to step with `timePassed`; null: only events count. */
export function guardDeadline(state: Guard): Instant | null {
  const { watch } = state;
  const dueAt = earlier(renewalDueAt(state), watch.isUnwell ? null : lookDueAt(watch));
  const otherAt = earlier(feedDueAt(state), roundDueAt(state));
  return earlier(earlier(dueAt, otherAt), earlier(removalDueAt(state), custodyDueAt(state)));
}

/**
 * Called right before a task is sent to the kernel: null allows it, a text says why it is refused.
 * A task that was valid when it was made may be outdated by then.
 */
export function refuseTask(
  state: Guard,
  { taskId, task }: GuardEffect & { readonly kind: "tellKernel" },
  now: Instant,
): string | null {
  const holding = state.holdings.find((each) => isTaskOf(each, taskId));
  if (holding === undefined) return "released";
  const givesLifetime = task.kind === "add" || task.kind === "renew";
  const ungranted = givesLifetime ? refuseAtGate(state, holding.place, now) : null;
  if (holding.taskId === taskId) return refuseTurn(state, holding, now) ?? ungranted;
  if (holding.lease === null) return "released";
  return refuseRenewal(state, holding.lease, now) ?? ungranted;
}

function react(state: Guard, event: GuardEvent, now: Instant): GuardStep {
  switch (event.kind) {
    case "timePassed":
      return passTime(state, now);
    case "leaseAsked":
      return askLeaseAtGate(noteAsked(state, event.place), event, now);
    case "releaseAsked": {
      const { requestId, place } = event;
      return andThen(loseOverdue(noteAsked(state, place), place), (next) =>
        releasePlace(next, place, { kind: "asked", requestId }),
      );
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
      return acceptView(state, event.view, now);
    case "noticesHeard":
      return hearPeer(state, event, now);
    case "hearingChanged":
      return unchanged(endLoneRight({ ...state, isPeerHeard: event.isPeerHeard }, now));
    case "peerHoldsBack":
      return clearOverdue(state, event);
    case "keptChanged":
      return renewKept({ ...state, kept: event.addresses }, now);
    case "granted":
      return confirmGrant(acceptGrant(state, event.grant, event.at), event.grant);
    case "echoed":
      return unchanged(noteEcho(state, event.echo));
    case "watchdogTold":
      return changeFeeding(state, event.feeding, now);
    default:
      return reactToCustody(state, event, now);
  }
}

/** A guard that is leaving no longer writes its record. */
function confirmGrant(state: Guard, { needsReceipt }: Grant): GuardStep {
  if (needsReceipt !== true || state.isLeaving) return unchanged(state);
  return { state, effects: [{ kind: "report", report: { kind: "rightRecorded" } }] };
}

function reactToCustody(state: Guard, event: CustodyEvent, now: Instant): GuardStep {
  const { phase } = state.custody;
  const absence = phase.name === "attended" ? null : phase;
  switch (event.kind) {
    case "termsTold":
      return acceptTerms(state, event.terms);
    case "recordFound":
      return adopt(state, event.record, now);
    case "peerChanged":
      return unchanged(notePeer(state, event.peer));
    case "serverChanged":
      return unchanged(withCustody(state, { isServerDown: event.isDown && absence !== null }));
    case "addressesProbed":
      return unchanged(acceptProbe(state, event, now));
    case "toldToLeave": {
      const as = event.isUnbound === true ? "unwell" : "leaving";
      return andThen(stopFeeding(state), (next) => leaveHolding(next, FOREVER_SEC, as));
    }
    case "restartFollows":
      return awaitRestart(state, event.holdForSec, now);
    case "replaced": {
      // What is left of a restart's time, for a successor that is slow or adopts nothing.
      const leftSec = Math.round(((absence?.offersAt ?? now) - now) / 1000);
      return leaveHolding(state, Math.max(leftSec, lifetimeMs(state) / 1000), "unwell");
    }
    case "inputEnded":
      return absence?.hasEnded === true ? unchanged(state) : loseAgent(state, now);
    case "terminated":
      return leaveReleasing(state, "stopped", now);
    default:
      return assertNever(event);
  }
}

function awaitRestart(state: Guard, holdForSec: number, now: Instant): GuardStep {
  if (!outlivesAgent(state)) {
    // Not `leaving`: the peer must not take over while the address is here.
    return andThen(feedOnceMore(state, now), (next) => leaveHolding(next, holdForSec, "unwell"));
  }
  const away = becomeUnattended(state, { ...AGENT_ENDED, graceMs: holdForSec * 1000 }, now);
  const staying: GuardStep = {
    state: away,
    effects: [{ kind: "report", report: { kind: "staying" } }],
  };
  return andThen(staying, endAhead);
}

/** Under a supervisor the next agent gets some time to come back. */
function loseAgent(state: Guard, now: Instant): GuardStep {
  const { isSupervised, tokenTimeoutMs } = state.settings;
  const forSec = leaseLifetimeSec(tokenTimeoutMs);
  if (!outlivesAgent(state)) {
    return isSupervised
      ? leaveHolding(state, forSec, "unwell")
      : leaveReleasing(state, "needsAgent", now);
  }
  // As long as a lease takes to run out and be found silent. A witness allows only the lease.
  const waitMs = forSec * (findRight(state).limit === null ? 2000 : 1000);
  // Agents that crash before their probes must not put off the offer for ever.
  const graceMs = isSupervised && state.custody.adopted.length === 0 ? waitMs : 0;
  return endAhead(becomeUnattended(state, { ...AGENT_ENDED, graceMs }, now));
}

function outlivesAgent(state: Guard): boolean {
  if (listLeased(state).length > 0) return mayKeep(state);
  return isNeededByPeer(state) && state.holdings.length === 0;
}

/** Runs ten times a second, mostly with nothing to do. */
function passTime(state: Guard, now: Instant): GuardStep {
  const renewed = state.isLeaving ? unchanged(state) : renewDue(state, now);
  const fed = andThen(renewed, (next) => feedDue(next, now));
  // After the renewals: a lease that has ended in a pause must not be named.
  const said = andThen(fed, (next) => runRound(next, now));
  const ceded = andThen(said, (next) => cedeDisputed(next, now));
  return andThen(ceded, (next) => watchAgent(next, now));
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
  const reason = `the agent did not answer for ${now - watch.askedAt} ms`;
  const unwell = becomeUnattended(state, { reason, hasEnded: false, graceMs: 0 }, now);
  if (isKeeper(unwell)) return endAhead(unwell);
  return andThen(starve(state), () =>
    enforceCustody({ ...unwell, isUnwellUntold: true }, { kind: "needsAgent" }, now),
  );
}

function acceptPong(state: Guard, ping: number | null, now: Instant): GuardStep {
  const { phase } = state.custody;
  if (phase.name !== "attended" && phase.hasEnded) return unchanged(state);
  const watch = noteAnswer(state.watch, ping);
  const answered = { ...(ping === watch.ping ? noteAgentCurrent(state) : state), watch };
  if (!state.watch.isUnwell || watch.isUnwell) return unchanged(answered);
  const gapMs = now - watch.askedAt;
  const told = { kind: "report", report: { kind: "paused", gapMs, isAgent: true } } as const;
  return {
    state: becomeAttended(answered),
    effects: state.isUnwellUntold ? [told] : [told, { kind: "agentWell" }],
  };
}

/** Releases addresses here, because the agent may be busy and the peer waits only briefly. */
function changeRing(
  state: Guard,
  event: GuardEvent & { readonly kind: "ringChanged" },
  now: Instant,
): GuardStep {
  const { ring, hasGivenWay, isEvicted, unwellPeerHolds = null, peerOnlyHolds = [] } = event;
  const changed = { ...state, ring, hasGivenWay };
  if (state.isLeaving) return unchanged(changed);
  const ended: Trigger = isEvicted
    ? { kind: "evicted", peerOnlyHolds }
    : { kind: "ringEnded", unwellPeerHolds };
  const trigger: Trigger = hasGivenWay && !state.hasGivenWay ? { kind: "gaveWay" } : ended;
  const handed = listHanded(state);
  if (trigger.kind === "ringEnded" && handed.length === 0) return unchanged(changed);
  return andThen(enforceCustody(changed, trigger, now), (next) => {
    // An address that stays is named in notices only once its handover is over.
    const parted = { ...next, owning: { ...next.owning, handed: [] } };
    // Clients may have followed the other host already.
    return handed.length > 0 && isKeeper(parted) ? announceAll(parted) : unchanged(parted);
  });
}

/** Deletes the addresses first: `leaving` promises the peer that nothing is held here. */
function leaveReleasing(state: Guard, kind: "stopped" | "needsAgent", now: Instant): GuardStep {
  if (state.isLeaving) return unchanged(state);
  // Without an agent nothing has stopped the servers, as `leaving` would promise.
  const isClean = kind === "stopped" && state.custody.phase.name === "attended";
  const farewell: Farewell = { as: isClean ? "leaving" : "unwell", keepsAddresses: false };
  const leaving = withCustody({ ...state, isLeaving: true, farewell }, { assigned: [] });
  return enforceCustody(leaving, { kind }, now);
}

function leaveHolding(state: Guard, wantedSec: number, as: Farewell["as"]): GuardStep {
  if (state.isLeaving) return unchanged(state);
  // A watchdog binds the peer too: it resets this host unless the next guard feeds it.
  // Beside release 0.3.0 no guard outlives its agent, and that peer waits for such an address.
  const isAwaited = state.feeding === "fed" || (state.custody.isPeerOlder && as === "unwell");
  const forSec = isAwaited ? wantedSec : limitLifetimeSec(state, wantedSec);
  const farewell = { as, keepsAddresses: true };
  return andThen(endAhead({ ...shortenLeases(state), isLeaving: true, farewell }), (leaving) =>
    inTurn(
      leaving,
      leaving.holdings
        .filter((holding) => !needsNoRenewal(state, holding))
        .map(
          (holding) => (next: Guard) =>
            extendLease(next, holding, isKept(state, holding.place) ? FOREVER_SEC : forSec),
        ),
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
