import {
  type HeartbeatReport,
  hasPeerJoined,
  isSameRing,
  PROFILE_TOKEN_MS,
  type RingId,
  renderRing,
} from "../model/index.ts";

/** The use that is asked for: may a lease begin, go on, or stay after this process has left? */
export type LeaseUse = "begin" | "renew" | "stay";

/** Facts that the heartbeat process knows when it is asked. */
export interface LeaseFacts {
  readonly isLeaving: boolean;
  readonly isAgentUnwell: boolean;
  /** The peer takes over, or has, and does not hear this node. */
  readonly hasGivenWay: boolean;
  readonly ring: RingId | null;
  /** The ring that the agent knew when it asked; null: none yet. */
  readonly askedIn: RingId | null;
  /**
   * Time since the agent asked, age of the lease, and time for which this process has stood still.
   */
  readonly askedAgoMs: number;
  readonly renewedAgoMs: number;
  readonly gapMs: number;
  readonly tokenTimeoutMs: number;
  readonly lifetimeMs: number;
}

interface Reason {
  readonly forbids: readonly LeaseUse[];
  /** Null: it does not apply. */
  readonly why: (facts: LeaseFacts) => string | null;
}

/**
 * A renewal must come this long before the lifetime ends, while the kernel still has the address.
 * With a short token timeout the peer takes an expired address at once, so the margin also covers
 * an `ip` that hangs until it is killed.
 */
const RENEW_MARGIN_MS = { usual: 100, shortTimeout: 300 } as const;

/**
 * Every reason for which no address may be held here. A request that waited during a stall may be
 * outdated, and the peer may have taken over an address that was not renewed.
 */
const REASONS: readonly Reason[] = [
  { forbids: ["begin", "renew"], why: (is) => (is.isLeaving ? "the node is leaving" : null) },
  {
    forbids: ["begin", "renew"],
    why: (is) => (is.isAgentUnwell ? "the agent was presumed dead: ask again" : null),
  },
  {
    forbids: ["begin", "renew", "stay"],
    why: (is) => (is.hasGivenWay ? "the peer takes over, and does not hear this node" : null),
  },
  { forbids: ["begin"], why: explainRing },
  {
    forbids: ["begin"],
    why: ({ gapMs, tokenTimeoutMs }) =>
      gapMs > tokenTimeoutMs ? `not added after a pause of ${gapMs} ms` : null,
  },
  {
    forbids: ["begin"],
    why: ({ askedAgoMs, lifetimeMs }) =>
      askedAgoMs > lifetimeMs
        ? `asked for ${askedAgoMs} ms ago, expected at most ${lifetimeMs}`
        : null,
  },
  {
    forbids: ["renew", "stay"],
    why: ({ renewedAgoMs, lifetimeMs, tokenTimeoutMs }) => {
      const isShort = tokenTimeoutMs < PROFILE_TOKEN_MS.lan;
      const marginMs = isShort ? RENEW_MARGIN_MS.shortTimeout : RENEW_MARGIN_MS.usual;
      return renewedAgoMs > lifetimeMs - marginMs ? `not renewed for ${renewedAgoMs} ms` : null;
    },
  },
];

/** The first reason that forbids it; null: there is none. */
export function refuseLease(use: LeaseUse, facts: LeaseFacts): string | null {
  for (const { forbids, why } of REASONS) {
    const text = forbids.includes(use) ? why(facts) : null;
    if (text !== null) return text;
  }
  return null;
}

function explainRing({ askedIn, ring }: LeaseFacts): string | null {
  if (ring !== null && askedIn !== null && isSameRing(askedIn, ring)) return null;
  const asked = askedIn === null ? "without a ring" : `in ring ${renderRing(askedIn)}`;
  return `asked for ${asked}, expected ring ${ring === null ? "of its own" : renderRing(ring)}`;
}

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
  change: HeartbeatReport & { readonly kind: "ringChanged" },
): LeaseRings {
  return {
    present: change.ring,
    before: hasPeerJoined(change) || change.hasPeerReleased ? present : null,
  };
}

/**
 * True when a lease that was refused for `asked` may be asked for again, for the present ring. An
 * outdated request has taken so long that its ARP check no longer counts.
 */
export function mayAskAgain(
  { before }: LeaseRings,
  asked: RingId | null,
  { isOutdated }: { readonly isOutdated?: true } = {},
): boolean {
  return !isOutdated && asked !== null && before !== null && isSameRing(asked, before);
}
