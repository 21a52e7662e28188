/** Renewing the leases of addresses. */
import { earlier, type Instant, inTurn, notePeak, unchanged } from "../../../base/index.ts";
import {
  type AddressPlace,
  AFTER_PAUSE_MS,
  FOREVER_SEC,
  GUEST_MS,
  isGuest,
  type KernelTask,
} from "../model/index.ts";
import { findRight, isGateOpen } from "./gate.ts";
import {
  type Guard,
  type GuardEvent,
  type GuardStep,
  type Holding,
  isKept,
  isUnseen,
  type KernelAnswered,
  type Lease,
  lifetimeMs,
  needsNoRenewal,
  requestForKernel,
} from "./guard.ts";
import {
  FRESH,
  find,
  loseLease,
  put,
  RENEW_AFTER_MS,
  RIGHT_EXPIRED,
  refuseUse,
} from "./take-turns.ts";

/**
 * Longest wait for something else to wake the process: one renewal may still fail before the
 * margin.
 */
const RENEW_SLACK_MS = 20;
/** After this time a failed renewal is tried again as soon as anything wakes this process. */
const RETRY_AFTER_MS = 30;

/**
 * Renews all leases as soon as one is old enough, so that none is older than the others. One that
 * was not renewed for too long is given up, because the peer may have taken it over in between.
 * After a pause the peer is asked first: see `awaitPeer`.
 */
export function renewDue(state: Guard, now: Instant): GuardStep {
  const isDue = state.holdings.some(
    (holding) =>
      holding.lease !== null && isWaiting(state, holding) && now >= dueFrom(state, holding.lease),
  );
  if (!isDue) return unchanged(state);
  return inTurn(
    state,
    state.holdings.map((holding) => (next: Guard) => renew(next, holding, now)),
  );
}

/**
 * Gives unmanaged addresses their unlimited lifetime at once: the agent may end at any time. One
 * that is managed again loses it at once: the peer now counts on its end.
 */
export function renewKept(state: Guard, now: Instant): GuardStep {
  const kept = state.holdings.filter(
    ({ place, lease }) => isKept(state, place) || lease?.isEndless,
  );
  return inTurn(
    state,
    kept.map((holding) => (next: Guard) => renew(next, holding, now)),
  );
}

/** The latest time to call `renewDue`; null: never. */
export function renewalDueAt(state: Guard): Instant | null {
  let dueAt: Instant | null = null;
  for (const holding of state.holdings) {
    const { lease } = holding;
    if (lease === null || !isWaiting(state, holding)) continue;
    dueAt = earlier(dueAt, dueFrom(state, lease) + RENEW_SLACK_MS);
  }
  if (dueAt === null || !isGuest(state.settings.tokenTimeoutMs)) return dueAt;
  // After a pause, a long lease counts from the last time at which this process was awake.
  return Math.min(dueAt, state.watch.lookedAt + GUEST_MS.renewAfter + RENEW_SLACK_MS);
}

/**
 * The profile `guest` renews sooner, to leave room for a pause. So does a guard whose right is
 * about to end. A retry keeps its own time.
 */
function dueFrom(state: Guard, { renewedAt, renewAfter }: Lease): Instant {
  if (renewAfter !== renewedAt + RENEW_AFTER_MS) return renewAfter;
  const isSooner = isGuest(state.settings.tokenTimeoutMs);
  const usualAt = isSooner ? renewedAt + GUEST_MS.renewAfter : renewAfter;
  const lastAt = (findRight(state).limit?.renewsUntil ?? 0) - 2 * RENEW_SLACK_MS;
  return renewedAt < lastAt ? Math.min(usualAt, lastAt) : usualAt;
}

/** Reason why a renewal must no longer be sent to the kernel; null: it may. */
export function refuseRenewal(state: Guard, lease: Lease, now: Instant): string | null {
  const isBeingChecked = lease.overdue !== undefined && lease.renewal !== null;
  const renewedAgoMs = isBeingChecked ? 0 : ageMs(lease, now);
  return refuseUse(state, "renew", { ...FRESH, renewedAgoMs });
}

/** The kernel has answered a renewal. */
export function endRenewal(
  state: Guard,
  { holding, told }: { readonly holding: Holding; readonly told: KernelAnswered },
  now: Instant,
): GuardStep {
  const { lease } = holding;
  if (lease === null) return unchanged(state);
  if (lease.overdue !== undefined) return endCheck(state, { holding, told }, now);
  const { answer, writtenAt } = told;
  if (answer.kind !== "answered") {
    const again = { ...lease, renewal: null, renewAfter: now + RETRY_AFTER_MS }; // Until the limit.
    return unchanged(put(state, { ...holding, lease: again }));
  }
  const { prefixLengths, problem } = answer;
  // A renewal re-adds an address that is gone. So the address was checked first, and if it was
  // gone, it is deleted again.
  if (!prefixLengths.includes(lease.request.prefixLength)) {
    if (isUnseen(state, holding)) return unchanged(put(state, { ...holding, lease: null }));
    const reason = problem ?? "removed by somebody else";
    return loseLease(state, holding, { reason, wasRemoved: true });
  }
  // Without a problem the kernel has renewed it, and the next renewal checks again.
  if (problem !== null) return loseLease(state, holding, { reason: problem });
  if (lease.isEndless) {
    // The address was only checked, and it is there.
    const found = { ...lease, isEndless: false, renewal: null, renewedAt: writtenAt };
    return renew(state, { ...holding, lease: found }, now);
  }
  // The lines waited in a pipe: if they waited too long, the address was added again.
  const tookMs = now - lease.renewedAt;
  if (tookMs > lifetimeMs(state)) {
    return loseLease(state, holding, { reason: `renewed after ${tookMs} ms` });
  }
  const { isEndless = false, extraMs = 0 } = lease.renewal ?? {};
  const renewedAt = writtenAt + extraMs;
  const times = { renewedAt, renewAfter: renewedAt + RENEW_AFTER_MS, isLong: extraMs > 0 };
  const renewed = { ...lease, renewal: null, isEndless, ...times };
  const renewedAges = notePeak(state.renewedAges, tookMs, now);
  const next = { ...holding, lease: renewed };
  const noted = put({ ...state, renewedAges }, next);
  // It may have become managed again while the kernel worked.
  return isEndless ? renew(noted, next, now) : unchanged(noted);
}

function renew(state: Guard, holding: Holding, now: Instant): GuardStep {
  const { lease, place } = holding;
  if (lease === null || !isWaiting(state, holding)) return unchanged(state);
  const refusal = refuseRenewal(state, lease, now);
  if (refusal !== null) {
    const waiting = awaitPeer(state, holding, refusal, now);
    if (waiting !== null) return waiting;
    const lost = loseLease(state, holding, { reason: lease.overdue?.reason ?? refusal });
    return isGateOpen(state, now) ? lost : { ...lost, effects: [RIGHT_EXPIRED, ...lost.effects] };
  }
  const taskId = state.nextTaskId;
  const isEndless = isKept(state, place);
  const extraMs = isEndless ? 0 : extraLifetimeMs(state);
  const lifetimeSec = isEndless ? FOREVER_SEC : (lifetimeMs(state) + extraMs) / 1000;
  const renewing = { ...lease, renewal: { taskId, isEndless, extraMs } };
  // An endless lease has not been checked for a long time: it may be gone by now, and the peer may
  // have it.
  const task: KernelTask = lease.isEndless
    ? { kind: "show", place }
    : { kind: "renew", request: requestForKernel(state, lease.request), lifetimeSec };
  return {
    state: put({ ...state, nextTaskId: taskId + 1 }, { ...holding, lease: renewing }),
    effects: [{ kind: "tellKernel", taskId, task }],
  };
}

// A lease that has missed its renewal in a pause of this process is overdue. The kernel may still
// have the address, and then the peer has seen it answer. So the lease goes on if the peer claims
// no takeover and the address is still there (docs/decisions/0086):
//
//   overdue ──the peer hears this host and holds back──▶ cleared ──the kernel has it──▶ renewed
//   overdue, cleared ──the kernel lacks it, or `AFTER_PAUSE_MS` has passed──▶ lost

/** Begins or continues the wait for the peer; null: the lease is lost. */
function awaitPeer(state: Guard, holding: Holding, reason: string, now: Instant): GuardStep | null {
  const { lease } = holding;
  // With a witness the gate decides. Any refusal other than for the lease's age is final.
  if (lease === null || state.settings.hasWitness || refuseUse(state, "renew", FRESH)) return null;
  const awakeFromAt = state.watch.lookedAt + RENEW_AFTER_MS;
  if (now <= awakeFromAt) return lease.overdue && now < lease.renewAfter ? unchanged(state) : null;
  const overdue = { awakeFromAt, isCleared: false, reason };
  // An address that has expired already is reported at once.
  return check(state, holding, { ...lease, overdue, renewAfter: now + AFTER_PAUSE_MS });
}

/** True while a lease waits for a token of the peer. */
export function hasOverdueLease({ holdings }: Guard): boolean {
  return holdings.some(({ lease }) => lease?.overdue?.isCleared === false);
}

/** Clears the overdue leases of the addresses that the peer has not taken. */
export function clearOverdue(
  state: Guard,
  { sentAt, holds }: GuardEvent & { readonly kind: "peerHoldsBack" },
): GuardStep {
  const clear = (holding: Holding) => (next: Guard) => {
    const { lease, place } = holding;
    if (lease?.overdue === undefined) return unchanged(next);
    if (sentAt < lease.overdue.awakeFromAt || holds.includes(place.ip)) return unchanged(next);
    return check(next, holding, { ...lease, overdue: { ...lease.overdue, isCleared: true } });
  };
  return inTurn(state, state.holdings.map(clear));
}

/**
 * Ends an overdue lease before the agent stops its address. The report tells the agent that an
 * address which has expired in the meantime is no failure of the resource.
 */
export function loseOverdue(state: Guard, place: AddressPlace): GuardStep {
  const holding = find(state, place);
  const overdue = holding.lease?.overdue;
  return overdue ? loseLease(state, holding, { reason: overdue.reason }) : unchanged(state);
}

/** Asks the kernel whether the address is still there, unless that question is open already. */
function check(state: Guard, holding: Holding, lease: Lease): GuardStep {
  if (lease.renewal !== null) return unchanged(put(state, { ...holding, lease }));
  const taskId = state.nextTaskId;
  const checked = { ...lease, renewal: { taskId, isEndless: false, extraMs: 0 } };
  return {
    state: put({ ...state, nextTaskId: taskId + 1 }, { ...holding, lease: checked }),
    effects: [{ kind: "tellKernel", taskId, task: { kind: "show", place: holding.place } }],
  };
}

function endCheck(
  state: Guard,
  { holding, told }: { readonly holding: Holding; readonly told: KernelAnswered },
  now: Instant,
): GuardStep {
  if (holding.lease?.overdue === undefined) return unchanged(state);
  const { overdue, ...lease } = { ...holding.lease, overdue: holding.lease.overdue, renewal: null };
  const { answer, writtenAt } = told;
  const isThere =
    answer.kind === "answered" && answer.prefixLengths.includes(lease.request.prefixLength);
  // After another pause, both this answer and the peer's token are out of date.
  if (!isThere || now - writtenAt > RENEW_AFTER_MS) return loseOverdue(state, holding.place);
  if (!overdue.isCleared) {
    return unchanged(put(state, { ...holding, lease: { ...lease, overdue } }));
  }
  return renew(state, { ...holding, lease: { ...lease, renewedAt: writtenAt } }, now);
}

/** True for a lease that has to be renewed some time, and is not being renewed. */
function isWaiting(state: Guard, holding: Holding): boolean {
  return holding.lease?.renewal === null && !needsNoRenewal(state, holding);
}

/** Age of a lease; one without an end is never too old. */
function ageMs({ isEndless, renewedAt }: Lease, now: Instant): number {
  return isEndless ? 0 : now - renewedAt;
}

// Leases of a host with many addresses last longer while all is well: each renewal costs the kernel
// time that grows with their number (docs/decisions/0015).
//
// Such a lease counts as renewed that much later than it was, so every other rule holds unchanged.

/** Number of addresses on a host that make their leases one second longer. */
export const ADDRESSES_OF_SECOND = 50;

/** Time by which a lease that is renewed now lasts longer than usual. */
function extraLifetimeMs({ settings, holdings, isPeerHeard }: Guard): number {
  // A witness, and a peer that is not heard, count on the usual end of a lease.
  const isCountedOn = settings.hasWitness || !isPeerHeard;
  return isCountedOn ? 0 : 1000 * Math.floor(holdings.length / settings.addressesOfSecond);
}

/** Takes the extra time back when it is no longer allowed, or this process has stood still. */
export function checkLongLeases(state: Guard, now: Instant): Guard {
  const hasStoodStill = now - state.watch.lookedAt > RENEW_AFTER_MS;
  return hasStoodStill || extraLifetimeMs(state) === 0 ? shortenLeases(state) : state;
}

/** Long leases count as renewed when this process was last awake, and are due at once. */
export function shortenLeases(state: Guard): Guard {
  const { lookedAt } = state.watch;
  const isLong = ({ lease }: Holding): boolean => lease?.isLong === true;
  if (!state.holdings.some(isLong)) return state;
  const holdings = state.holdings.map((holding) => {
    const { lease } = holding;
    if (lease === null || !lease.isLong) return holding;
    const renewedAt = Math.min(lease.renewedAt, lookedAt);
    return { ...holding, lease: { ...lease, isLong: false, renewedAt, renewAfter: renewedAt } };
  });
  return { ...state, holdings };
}
