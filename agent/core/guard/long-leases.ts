/**
 * Leases of a host with many addresses last longer while all is well: each renewal costs the kernel
 * time that grows with their number (docs/decisions/0015).
 *
 * Such a lease counts as renewed that much later than it was, so every other rule holds unchanged.
 */
import type { Instant } from "../../../base/index.ts";
import type { Guard, Holding } from "./guard.ts";
import { RENEW_AFTER_MS } from "./take-turns.ts";

/** Number of addresses on a host that make their leases one second longer. */
export const ADDRESSES_OF_SECOND = 50;

/** Time by which a lease that is renewed now lasts longer than usual. */
export function extraLifetimeMs({ settings, holdings, isPeerHeard }: Guard): number {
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
