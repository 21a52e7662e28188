/**
 * How often heartbeat tokens are sent, and how long a silence may last before it means something.
 * A healthy pair sends half as many tokens, to save processor time
 * (docs/develop/ownership.md#fewer-tokens-while-all-is-well). An idle node does little else, and
 * each token costs it about 0.6 ms. Each node judges by what it hears, so the two need not use the
 * same rate. The last token may be a fifth of the timeout old, so a crash is noticed after 0.8 to 1
 * timeouts.
 *
 * Both ends speed up at the first missing token. Of 720 simulated pairs (`MembershipWorld`) that
 * lose a share of all tokens for three timeouts, this many split. `membership-faults.test.ts`
 * guards that.
 *
 *   tokens lost                   30 %   40 %   50 %   60 %
 *   always ten in each timeout       0     10     68    223
 *   five, then ten                   0      6     35    134
 */
import type { Instant } from "../../../base/index.ts";
import {
  EARLY_TAKEOVER_MS,
  INSTANT_MS,
  isGuest,
  isQuick,
  TOKEN_TIMEOUT_MIN_MS,
  TOKENS_PER_TIMEOUT,
} from "../model/index.ts";
import type { Membership, MembershipSettings } from "./membership.ts";

/** The shortest time between two rounds of tokens. It limits the rate when much is changing. */
export const TOKEN_GAP_MIN_MS = 5;

/** A pair that has been healthy for this many token timeouts is calm, and sends fewer tokens. */
export const CALM_AFTER_TIMEOUTS = 3;

/**
 * The time until the next regular round of tokens. A peer with a different cluster.yaml may use any
 * token timeout, so it is sent enough tokens for the shortest timeout that is allowed.
 */
export function tokenIntervalMs(state: Membership, now: Instant): number {
  const { settings, facts, peer } = state;
  if (isClaimUrgent(state, now)) {
    return Math.max(TOKEN_GAP_MIN_MS, intervalMs(settings, TOKENS_PER_TIMEOUT.claiming));
  }
  const ownMs = isCalm(state, now)
    ? calmIntervalMs(settings)
    : intervalMs(settings, TOKENS_PER_TIMEOUT.restless);
  const hasOtherFile = peer !== null && peer.facts.configHash !== facts.configHash;
  return hasOtherFile ? Math.min(ownMs, TOKEN_TIMEOUT_MIN_MS / TOKENS_PER_TIMEOUT.calm) : ownMs;
}

/**
 * True while this node announces a takeover from a peer that was alive a moment ago. That peer
 * releases its addresses only if the claim reaches it, and a bad network may lose most tokens.
 */
function isClaimUrgent({ claims, condition, peer, settings }: Membership, now: Instant): boolean {
  if (condition !== "well") return false;
  return claims && peer !== null && now - peer.aliveAt < 2 * settings.tokenTimeoutMs;
}

function isCalm({ settings, healthySince }: Membership, now: Instant): boolean {
  const calmAfterMs = CALM_AFTER_TIMEOUTS * settings.tokenTimeoutMs;
  return healthySince !== null && now - healthySince >= calmAfterMs;
}

/** The token interval of a calm pair, which is the longest interval that either node uses. */
export function calmIntervalMs(settings: MembershipSettings): number {
  return intervalMs(settings, TOKENS_PER_TIMEOUT.calm);
}

function intervalMs(settings: MembershipSettings, tokensPerTimeout: number): number {
  const { isInstant, tokenTimeoutMs } = settings;
  const spanMs = isInstant === true ? INSTANT_MS.token * TOKENS_PER_TIMEOUT.calm : tokenTimeoutMs;
  return Math.max(1, Math.floor(spanMs / tokensPerTimeout));
}

/** Brings the next round of tokens forward to the earliest time that the rate limit allows. */
export function hurryToken(state: Membership, now: Instant): Membership {
  const last = state.sent.at(-1);
  const soonest = last === undefined ? now : Math.max(now, last.at + TOKEN_GAP_MIN_MS);
  return { ...state, nextTokenAt: Math.min(state.nextTokenAt, soonest) };
}

/** A node that has received no token for this long (1.25 token intervals) has missed one. */
export function missedTokenMs(settings: MembershipSettings): number {
  return Math.floor((5 * calmIntervalMs(settings)) / 4);
}

/**
 * A link without a sign of life for this long ends the calm, so that more tokens are sent. The
 * limit lies beyond this node's next round, so a healthy node never arms its timer for it. Node.js
 * would wake the process at that time even if the timer had been moved since.
 */
export function lateLinkMs(settings: MembershipSettings): number {
  return Math.ceil((9 * calmIntervalMs(settings)) / 4);
}

/**
 * After this much silence the peer is suspected, and the agent begins to probe its addresses. With
 * a short token timeout, that is as soon as a token has been missed and has not been sent again.
 */
export function suspicionMs({ tokenTimeoutMs }: MembershipSettings): number {
  return Math.floor(isQuick(tokenTimeoutMs) ? (3 * tokenTimeoutMs) / 10 : tokenTimeoutMs / 2);
}

/**
 * The peer counts as silent after this long without a token, and as deaf after this long without an
 * echo. The time is shorter than the wait before a takeover, so that the last tokens of a crashed
 * peer do not delay the takeover. With a short token timeout and with `guest`, that wait may end
 * early.
 */
export function receptionTimeoutMs(settings: MembershipSettings): number {
  return allowsEarlyTakeover(settings) ? EARLY_TAKEOVER_MS.giveWay : usualReceptionMs(settings);
}

/** The same for a peer that does not take over early. */
export function usualReceptionMs({ tokenTimeoutMs }: MembershipSettings): number {
  return Math.floor(isQuick(tokenTimeoutMs) ? tokenTimeoutMs / 2 : (3 * tokenTimeoutMs) / 4);
}

/** True if the peer's agent may decide on an early takeover, as far as the settings tell. */
export function allowsEarlyTakeover({ tokenTimeoutMs, hasWitness }: MembershipSettings): boolean {
  return isGuest(tokenTimeoutMs) && hasWitness !== true;
}
