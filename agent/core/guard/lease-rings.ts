import { type HeartbeatReport, isSameRing, type RingId } from "../model/index.ts";

/** The rings as the agent knows them when it requests leases. */
export interface LeaseRings {
  /** The ring that was reported last; a request for a lease is made for it. */
  readonly present: RingId | null;
  /** The ring before it, if its end took nothing from this node. */
  readonly before: RingId | null;
}

/** No ring has been reported yet. */
export const NO_LEASE_RINGS: LeaseRings = { present: null, before: null };

/**
 * Notes a new ring. Two changes take nothing from this node: the peer joins, which may coincide
 * with a new agent resuming its predecessor's leases; or the peer leaves without any address, which
 * may coincide with this node's takeover.
 */
export function noteLeaseRing(
  { present }: LeaseRings,
  { ring, reason, hasPeerReleased }: HeartbeatReport & { readonly kind: "ringChanged" },
): LeaseRings {
  return { present: ring, before: reason === "joined" || hasPeerReleased ? present : null };
}

/** True when a lease that was refused for `asked` may be asked for again, for the present ring. */
export function mayAskAgain({ before }: LeaseRings, asked: RingId | null): boolean {
  return asked !== null && before !== null && isSameRing(asked, before);
}
