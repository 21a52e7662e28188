/**
 * The guard refuses a request for an address if the ring has changed since the request was made.
 * The agent's side of the pipe uses this file to decide whether it can simply repeat the request.
 */
import { type HeartbeatReport, hasPeerJoined, isSameRing, type RingId } from "../model/index.ts";

/** The last two rings, as the agent knows them when it requests addresses. */
export interface LeaseRings {
  /** The ring that was reported last. New requests are made for this ring. */
  readonly present: RingId | null;
  /** The previous ring if the change was harmless (see `noteLeaseRing`), otherwise null. */
  readonly before: RingId | null;
}

/** The initial value, before the heartbeat process has reported any ring. */
export const NO_LEASE_RINGS: LeaseRings = { present: null, before: null };

/**
 * Records a new ring. Two changes are harmless, because the peer cannot have taken an address in
 * them. One is that the peer joins, which may coincide with a restarted agent requesting its
 * addresses. The other is that the peer leaves holding nothing, which may coincide with a takeover.
 */
export function noteLeaseRing(
  { present }: LeaseRings,
  change: HeartbeatReport & { readonly kind: "ringChanged" },
): LeaseRings {
  const isHarmless = hasPeerJoined(change) || change.hasPeerReleased;
  return { present: change.ring, before: isHarmless ? present : null };
}

/**
 * True if a refused request that was made in ring `requestedIn` may be repeated in the present
 * ring. An outdated request may not be: it took so long that its ARP check proves nothing any more.
 */
export function mayAskAgain(
  { before }: LeaseRings,
  requestedIn: RingId | null,
  { isOutdated }: { readonly isOutdated?: true } = {},
): boolean {
  return !isOutdated && requestedIn !== null && before !== null && isSameRing(requestedIn, before);
}
