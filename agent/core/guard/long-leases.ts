/**
 * Leases of a host with many addresses last a second longer while all is well: each renewal costs
 * the kernel time that grows with their number (docs/decisions/0015).
 *
 * Such a lease counts as renewed one second in the future, so every other rule holds unchanged.
 */
import type { Instant } from "../base/index.ts";
import type { Guard, Holding } from "./guard.ts";
import { RENEW_AFTER_MS } from "./take-turns.ts";

/** Most addresses of a host whose leases all have the usual length. */
export const SHORT_LEASES_MAX = 32;

/** Time by which the lease of one of more addresses is longer; whole seconds. */
const LONGER_BY_MS = 1000;

/** Time by which a lease that is renewed now lasts longer than usual. */
export function extraLifetimeMs({ settings, holdings, isPeerHeard }: Guard): number {
  // A witness, and a peer that is not heard, count on the usual end of a lease.
  const isCountedOn = settings.hasWitness || !isPeerHeard;
  return isCountedOn || holdings.length <= settings.shortLeasesMax ? 0 : LONGER_BY_MS;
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
