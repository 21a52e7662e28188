// Renews address leases. The kernel deletes an address when its short lifetime ends, so the
// addresses of a host whose guard is dead or frozen disappear by themselves.
//
// A lease that misses its renewal because this process was paused is overdue. If the kernel still
// has the address, it has kept answering ARP, and the peer has probably not taken over. So the
// lease continues if the peer confirms that it claims no takeover
// (docs/develop/ownership.md#when-an-owner-gives-way):
//
//   overdue ──the peer echoes a new token, without a claim──▶ cleared ──address exists──▶ renewed
//   overdue, cleared ──the address is gone, or `AFTER_PAUSE_MS` has passed──▶ lost

import { earlier, type Instant, inTurn, notePeak, unchanged } from "../../../base/index.ts";
import {
  type AddressPlace,
  AFTER_PAUSE_MS,
  FOREVER_SEC,
  GUEST_MS,
  isGuest,
  type KernelTask,
} from "../model/index.ts";
import { type AnsweredHolding, loseLease, RENEW_AFTER_MS } from "./address-jobs.ts";
import { findRight, isGateOpen, RIGHT_EXPIRED } from "./gate.ts";
import {
  findHolding,
  type Guard,
  type GuardStep,
  type Holding,
  type Lease,
  withHolding,
} from "./guard.ts";
import type { GuardEvent } from "./guard-events.ts";
import {
  extensionMs,
  isUnmanaged,
  isUnverified,
  lifetimeMs,
  needsNoRenewal,
  requestForKernel,
} from "./guard-queries.ts";
import { extraLifetimeMs } from "./long-leases.ts";
import { NO_DELAY, refuseUse } from "./refuse-lease.ts";

/**
 * If nothing else wakes the process within this time after a renewal is due, a timer does. The time
 * is short enough that a failed renewal can be retried before the address expires.
 */
const RENEW_SLACK_MS = 20;
/** A renewal that `ip` did not answer is retried at the first wake-up after this delay. */
const RETRY_AFTER_MS = 30;

/** Renews all address leases as soon as one of them is due, so that they share one wake-up. */
export function renewIfDue(state: Guard, now: Instant): GuardStep {
  const isDue = state.holdings.some(
    (holding) =>
      holding.lease !== null && awaitsRenewal(state, holding) && now >= dueAt(state, holding.lease),
  );
  if (!isDue) return unchanged(state);
  return inTurn(
    state,
    state.holdings.map((holding) => (next: Guard) => renew(next, holding, now)),
  );
}

/**
 * Updates lifetimes at once after the list of unmanaged addresses has changed. An unmanaged address
 * gets an unlimited lifetime, because it must survive a crash. An address that is managed again
 * gets a short one, because the peer now relies on it expiring.
 */
export function renewUnmanaged(state: Guard, now: Instant): GuardStep {
  const affected = state.holdings.filter(
    ({ place, lease }) => isUnmanaged(state, place) || lease?.isEndless,
  );
  return inTurn(
    state,
    affected.map((holding) => (next: Guard) => renew(next, holding, now)),
  );
}

/** The latest time at which `renewIfDue` must be called, or null if no lease awaits a renewal. */
export function renewalDueAt(state: Guard): Instant | null {
  let firstAt: Instant | null = null;
  for (const holding of state.holdings) {
    const { lease } = holding;
    if (lease === null || !awaitsRenewal(state, holding)) continue;
    firstAt = earlier(firstAt, dueAt(state, lease) + RENEW_SLACK_MS);
  }
  if (firstAt === null || !isGuest(state.settings.tokenTimeoutMs)) return firstAt;
  // The timing profile `guest` has to survive long pauses. After a pause, the age of a long lease
  // counts from the last wake-up, so the process wakes often even if no renewal is due.
  return Math.min(firstAt, state.watch.lastAwakeAt + GUEST_MS.renewAfter + RENEW_SLACK_MS);
}

/**
 * When a lease is due for renewal. The timing profile `guest` renews earlier, to leave room for a
 * pause of the virtual machine. A lease is also renewed one last time just before the right to
 * renew it ends. Neither applies if `renewAfter` was set specially, as for a retry.
 */
function dueAt(state: Guard, { renewedAt, renewAfter }: Lease): Instant {
  if (renewAfter !== renewedAt + RENEW_AFTER_MS) return renewAfter;
  const isSooner = isGuest(state.settings.tokenTimeoutMs);
  const usualAt = isSooner ? renewedAt + GUEST_MS.renewAfter : renewAfter;
  const lastChanceAt = (findRight(state).limit?.renewsUntil ?? 0) - 2 * RENEW_SLACK_MS;
  return renewedAt < lastChanceAt ? Math.min(usualAt, lastChanceAt) : usualAt;
}

/** True for an address that needs renewals, and has none in progress. */
function awaitsRenewal(state: Guard, holding: Holding): boolean {
  return holding.lease?.renewal === null && !needsNoRenewal(state, holding);
}

/** Returns the reason why this lease must not be renewed any more, or null if it may be. */
export function refuseRenewal(state: Guard, lease: Lease, now: Instant): string | null {
  const isBeingChecked = lease.overdue !== undefined && lease.renewal !== null;
  const renewedAgoMs = isBeingChecked || lease.isEndless ? 0 : now - lease.renewedAt;
  return refuseUse(state, "renew", { ...NO_DELAY, renewedAgoMs });
}

/** Renews one lease. A lease that is too old is given up, because the peer may have taken over. */
function renew(state: Guard, holding: Holding, now: Instant): GuardStep {
  const { lease, place } = holding;
  if (lease === null || !awaitsRenewal(state, holding)) return unchanged(state);
  const refusal = refuseRenewal(state, lease, now);
  if (refusal !== null) {
    const waiting = awaitPeer(state, holding, refusal, now);
    if (waiting !== null) return waiting;
    const lost = loseLease(state, holding, { reason: lease.overdue?.reason ?? refusal });
    return isGateOpen(state, now) ? lost : { ...lost, effects: [RIGHT_EXPIRED, ...lost.effects] };
  }
  const taskId = state.nextTaskId;
  const isEndless = isUnmanaged(state, place);
  const extraMs = isEndless ? 0 : extraLifetimeMs(state);
  const lifetimeSec = isEndless ? FOREVER_SEC : (lifetimeMs(state) + extraMs) / 1000;
  const renewing = { ...lease, renewal: { taskId, isEndless, extraMs } };
  // An address with an endless lease is only looked up at first. It may have been removed long ago
  // and be on the peer by now, and a renewal would add it here again.
  const task: KernelTask = lease.isEndless
    ? { kind: "show", place }
    : { kind: "renew", request: requestForKernel(state, lease.request), lifetimeSec };
  return {
    state: withHolding({ ...state, nextTaskId: taskId + 1 }, { ...holding, lease: renewing }),
    effects: [{ kind: "runKernelTask", taskId, task }],
  };
}

/** Handles the kernel's answer to a renewal, or to the lookup of an address that precedes one. */
export function acceptRenewalAnswer(
  state: Guard,
  { holding, outcome }: AnsweredHolding,
  now: Instant,
): GuardStep {
  const { lease } = holding;
  if (lease === null) return unchanged(state);
  if (lease.overdue !== undefined) return acceptOverdueLookup(state, { holding, outcome }, now);
  const { answer, writtenAt } = outcome;
  if (answer.kind !== "answered") {
    // Retries need no counter: `refuseRenewal` ends them once the lease is too old.
    const retried = { ...lease, renewal: null, renewAfter: now + RETRY_AFTER_MS };
    return unchanged(withHolding(state, { ...holding, lease: retried }));
  }
  const { prefixLengths, problem } = answer;
  // The answer shows the address as it was before the renewal. If it was missing, the renewal has
  // just added it again, and it must be deleted because the peer may have it.
  if (!prefixLengths.includes(lease.request.prefixLength)) {
    if (isUnverified(state, holding)) {
      return unchanged(withHolding(state, { ...holding, lease: null }));
    }
    const reason = problem ?? "removed by somebody else";
    return loseLease(state, holding, { reason, wasRemoved: true });
  }
  if (problem !== null) return loseLease(state, holding, { reason: problem });
  if (lease.isEndless) {
    // The task was only a lookup. It has found the address, so the real renewal can follow.
    const found = { ...lease, isEndless: false, renewal: null, renewedAt: writtenAt };
    return renew(state, { ...holding, lease: found }, now);
  }
  return completeRenewal(state, { holding, lease, writtenAt }, now);
}

function completeRenewal(
  state: Guard,
  renewal: { readonly holding: Holding; readonly lease: Lease; readonly writtenAt: Instant },
  now: Instant,
): GuardStep {
  const { holding, lease, writtenAt } = renewal;
  // The command may have waited in the pipe to `ip` until the address expired. It has then added
  // the address again, although the peer may have taken over in between.
  const tookMs = now - lease.renewedAt;
  if (tookMs > lifetimeMs(state)) {
    return loseLease(state, holding, { reason: `renewed after ${tookMs} ms` });
  }
  const { isEndless = false, extraMs = 0 } = lease.renewal ?? {};
  const renewedAt = writtenAt + extraMs;
  const times = { renewedAt, renewAfter: renewedAt + RENEW_AFTER_MS, isLong: extraMs > 0 };
  const renewed = { ...holding, lease: { ...lease, renewal: null, isEndless, ...times } };
  const renewedAges = notePeak(state.renewedAges, Math.max(1, tookMs - extensionMs(state)), now);
  const next = withHolding({ ...state, renewedAges }, renewed);
  // The address may have become managed again while it was being given an unlimited lifetime. In
  // that case `renew` shortens the lifetime at once; otherwise it does nothing.
  return isEndless ? renew(next, renewed, now) : unchanged(next);
}

/**
 * Lets a lease that became too old during a pause wait briefly for a heartbeat token of the peer.
 * Returns null if the lease cannot wait, or has waited long enough, and so is lost.
 */
function awaitPeer(state: Guard, holding: Holding, reason: string, now: Instant): GuardStep | null {
  const { lease } = holding;
  // Waiting is allowed only without a witness, and only if the lease's age is the sole problem.
  if (lease === null || state.settings.hasWitness) return null;
  if (refuseUse(state, "renew", NO_DELAY) !== null) return null;
  const awakeFromAt = state.watch.lastAwakeAt + RENEW_AFTER_MS;
  const wasJustPaused = now > awakeFromAt;
  if (!wasJustPaused) return lease.overdue && now < lease.renewAfter ? unchanged(state) : null;
  const overdue = { awakeFromAt, isCleared: false, reason };
  // Look the address up now, so that its loss is reported at once if it has already expired.
  return lookUpOverdue(state, holding, { ...lease, overdue, renewAfter: now + AFTER_PAUSE_MS });
}

/** True while a lease that missed its renewal in a pause is waiting for a token from the peer. */
export function hasOverdueLease({ holdings }: Guard): boolean {
  return holdings.some(({ lease }) => lease?.overdue?.isCleared === false);
}

/**
 * Lets the leases that missed their renewal in a pause continue, if the peer has heard this host
 * since the pause and has not taken their addresses.
 */
export function clearOverdue(
  state: Guard,
  { sentAt, holds }: GuardEvent & { readonly kind: "peerHoldsBack" },
): GuardStep {
  const clear = (holding: Holding) => (next: Guard) => {
    const { lease, place } = holding;
    if (lease?.overdue === undefined) return unchanged(next);
    if (sentAt < lease.overdue.awakeFromAt || holds.includes(place.ip)) return unchanged(next);
    const overdue = { ...lease.overdue, isCleared: true };
    return lookUpOverdue(next, holding, { ...lease, overdue });
  };
  return inTurn(state, state.holdings.map(clear));
}

/**
 * Gives up the lease of an address if it is overdue, and reports the loss. From that report the
 * agent learns that the address is gone because of a pause, and not because the resource failed.
 */
export function loseOverdue(state: Guard, place: AddressPlace): GuardStep {
  const holding = findHolding(state, place);
  const overdue = holding.lease?.overdue;
  return overdue ? loseLease(state, holding, { reason: overdue.reason }) : unchanged(state);
}

/** Queries the kernel whether the address still exists, unless a query is already in progress. */
function lookUpOverdue(state: Guard, holding: Holding, lease: Lease): GuardStep {
  if (lease.renewal !== null) return unchanged(withHolding(state, { ...holding, lease }));
  const taskId = state.nextTaskId;
  const checked = { ...lease, renewal: { taskId, isEndless: false, extraMs: 0 } };
  return {
    state: withHolding({ ...state, nextTaskId: taskId + 1 }, { ...holding, lease: checked }),
    effects: [{ kind: "runKernelTask", taskId, task: { kind: "show", place: holding.place } }],
  };
}

function acceptOverdueLookup(
  state: Guard,
  { holding, outcome }: AnsweredHolding,
  now: Instant,
): GuardStep {
  if (holding.lease?.overdue === undefined) return unchanged(state);
  const { overdue, ...lease } = { ...holding.lease, overdue: holding.lease.overdue, renewal: null };
  const { answer, writtenAt } = outcome;
  const exists =
    answer.kind === "answered" && answer.prefixLengths.includes(lease.request.prefixLength);
  // A late answer means a second pause, which makes both the answer and the peer's token outdated.
  if (!exists || now - writtenAt > RENEW_AFTER_MS) return loseOverdue(state, holding.place);
  if (!overdue.isCleared) {
    return unchanged(withHolding(state, { ...holding, lease: { ...lease, overdue } }));
  }
  return renew(state, { ...holding, lease: { ...lease, renewedAt: writtenAt } }, now);
}
