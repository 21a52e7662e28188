/** The rules that forbid adding an address, renewing it, or extending it at shutdown. */
import { isSameRing, PROFILE_TOKEN_MS, type RingId, renderRing } from "../model/index.ts";
import type { Guard } from "./guard.ts";
import { isHoldingUnattended, lifetimeMs } from "./guard-queries.ts";

/**
 * What is to be done with an address. `extend` sets its last lifetime before this process exits.
 */
export type LeaseUse = "add" | "renew" | "extend";

/** The facts that show whether a request or a renewal comes too late. */
export interface LeaseTiming {
  /** The ring that the agent knew when it made the request, or null if it knew none yet. */
  readonly requestedIn: RingId | null;
  readonly requestedAgoMs: number;
  readonly renewedAgoMs: number;
  /** The time since this process was last awake. A long gap means that it was paused. */
  readonly gapMs: number;
}

/** All facts that the rules in this file look at. */
export interface LeaseFacts extends LeaseTiming {
  readonly isLeaving: boolean;
  readonly isAgentUnwell: boolean;
  /** True if the peer cannot hear this node, and is taking over or has taken over. */
  readonly hasGivenWay: boolean;
  readonly ring: RingId | null;
  readonly tokenTimeoutMs: number;
  readonly lifetimeMs: number;
}

interface Rule {
  readonly forbids: readonly LeaseUse[];
  /** Returns the text of the refusal, or null if the rule does not apply. */
  readonly why: (facts: LeaseFacts) => string | null;
}

/** A timing with no delays, for checks in which only the guard's state matters. */
export const NO_DELAY: LeaseTiming = {
  requestedIn: null,
  requestedAgoMs: 0,
  renewedAgoMs: 0,
  gapMs: 0,
};

/**
 * A renewal must be sent at least this long before the lifetime ends, or it could add an expired
 * address again. With a short token timeout the peer takes an expired address over at once, so the
 * margin then also covers the time for which a hung `ip` process runs before it is killed.
 */
const RENEW_MARGIN_MS = { usual: 100, shortTimeout: 300 } as const;

/**
 * The rules, in the order in which they are checked. Several guard against delays: a request that
 * waited during a pause may be outdated, and the peer may have taken an address that was not
 * renewed.
 */
const RULES: readonly Rule[] = [
  { forbids: ["add", "renew"], why: (facts) => (facts.isLeaving ? "the node is leaving" : null) },
  {
    forbids: ["add", "renew"],
    why: (facts) => (facts.isAgentUnwell ? "the agent was presumed dead: ask again" : null),
  },
  {
    forbids: ["add", "renew", "extend"],
    why: (facts) => (facts.hasGivenWay ? "the peer takes over, and does not hear this node" : null),
  },
  { forbids: ["add"], why: explainRing },
  {
    forbids: ["add"],
    why: ({ gapMs, tokenTimeoutMs }) =>
      gapMs > tokenTimeoutMs ? `not added after a pause of ${gapMs} ms` : null,
  },
  {
    forbids: ["add"],
    why: ({ requestedAgoMs, lifetimeMs }) =>
      requestedAgoMs > lifetimeMs
        ? `asked for ${requestedAgoMs} ms ago, expected at most ${lifetimeMs}`
        : null,
  },
  {
    forbids: ["renew", "extend"],
    why: ({ renewedAgoMs, lifetimeMs, tokenTimeoutMs }) => {
      const isShort = tokenTimeoutMs < PROFILE_TOKEN_MS.lan;
      const marginMs = isShort ? RENEW_MARGIN_MS.shortTimeout : RENEW_MARGIN_MS.usual;
      return renewedAgoMs > lifetimeMs - marginMs ? `not renewed for ${renewedAgoMs} ms` : null;
    },
  },
];

/** Returns the reason why the guard must not add, renew or extend an address, or null if it may. */
export function refuseUse(state: Guard, use: LeaseUse, timing: LeaseTiming): string | null {
  const { isLeaving, watch, hasGivenWay, ring, settings } = state;
  // The members are copied one by one for speed. This runs twice for every renewal, and an object
  // spread would cost more than all the rules together.
  const { requestedIn, requestedAgoMs, renewedAgoMs, gapMs } = timing;
  return refuseLease(use, {
    requestedIn,
    requestedAgoMs,
    renewedAgoMs,
    gapMs,
    isLeaving,
    isAgentUnwell: watch.isUnwell && (use === "add" || !isHoldingUnattended(state)),
    hasGivenWay,
    ring,
    tokenTimeoutMs: settings.tokenTimeoutMs,
    lifetimeMs: lifetimeMs(state),
  });
}

/** Returns the text of the first rule that forbids this use of an address, or null if none does. */
export function refuseLease(use: LeaseUse, facts: LeaseFacts): string | null {
  for (const { forbids, why } of RULES) {
    const text = forbids.includes(use) ? why(facts) : null;
    if (text !== null) return text;
  }
  return null;
}

function explainRing({ requestedIn, ring }: LeaseFacts): string | null {
  if (ring !== null && requestedIn !== null && isSameRing(requestedIn, ring)) return null;
  const where = requestedIn === null ? "without a ring" : `in ring ${renderRing(requestedIn)}`;
  return `asked for ${where}, expected ring ${ring === null ? "of its own" : renderRing(ring)}`;
}
