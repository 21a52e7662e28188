// A host with many addresses gives them longer lifetimes and renews them less often, because the
// kernel's cost for each renewal grows with the number of addresses: a round of 200 takes 8 ms
// (docs/develop/processes.md#keeping-an-idle-host-quiet).
//
// The extra time is added to `Lease.renewedAt`, as if the lease had been renewed that much later.
// So the other files need no special case for long leases.

import type { Instant } from "../../../base/index.ts";
import { RENEW_AFTER_MS } from "./address-jobs.ts";
import type { Guard, Holding } from "./guard.ts";
import { lifetimeMs } from "./guard-queries.ts";

/** Address lifetimes grow by one second for every this many addresses on a host. */
export const ADDRESSES_OF_SECOND = 50;

/** How much longer than usual the lifetime of an address may be if it is renewed now. */
export function extraLifetimeMs({ settings, holdings, isPeerHeard }: Guard): number {
  // With a witness, or when the peer is not heard, a takeover may rely on the addresses expiring
  // after their usual lifetime.
  const needsUsualLifetime = settings.hasWitness || !isPeerHeard;
  return needsUsualLifetime ? 0 : 1000 * Math.floor(holdings.length / settings.addressesOfSecond);
}

/** Shortens the long leases if extra lifetime is no longer allowed, or this process was paused. */
export function checkLongLeases(state: Guard, now: Instant): Guard {
  const wasPaused = now - state.watch.lastAwakeAt > RENEW_AFTER_MS;
  return wasPaused || extraLifetimeMs(state) === 0 ? shortenLeases(state) : state;
}

/**
 * Turns long leases into ordinary ones that are due for renewal at once. Each counts as renewed no
 * later than the last wake-up, so a pause that would end an ordinary lease ends a long one too.
 */
export function shortenLeases(state: Guard): Guard {
  const { lastAwakeAt } = state.watch;
  const isLong = ({ lease }: Holding): boolean => lease?.isLong === true;
  if (!state.holdings.some(isLong)) return state;
  const holdings = state.holdings.map((holding) => {
    const { lease } = holding;
    if (lease === null || !lease.isLong) return holding;
    const renewedAt = Math.min(lease.renewedAt, lastAwakeAt);
    return { ...holding, lease: { ...lease, isLong: false, renewedAt, renewAfter: renewedAt } };
  });
  return { ...state, holdings };
}

/**
 * Begins or ends the extended wait, which changes the usual lifetime. The kernel still has the old
 * one, so each lease is dated such that it expires when it really does, and is due for renewal.
 */
export function changeWait(state: Guard, isWaitExtended: boolean, now: Instant): Guard {
  const next = { ...state, isWaitExtended };
  const shiftMs = lifetimeMs(state) - lifetimeMs(next);
  const holdings = state.holdings.map((holding) => {
    const { lease } = holding;
    if (lease === null || lease.isEndless) return holding;
    const renewal = lease.renewal && { ...lease.renewal, extraMs: lease.renewal.extraMs + shiftMs };
    const renewAfter = lease.overdue ? lease.renewAfter : now;
    const renewedAt = lease.renewedAt + shiftMs;
    return { ...holding, lease: { ...lease, renewal, renewedAt, renewAfter } };
  });
  return { ...next, holdings };
}
