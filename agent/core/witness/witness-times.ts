import { leaseEndMaxMs } from "../model/index.ts";

/** Clocks of two hosts may differ in speed by this much, in percent; a bad one is off by 0.02. */
const DRIFT_PERCENT = 1;

/** The minimum time for which a renewal counts, in milliseconds: a store may elect a new leader. */
const HOLD_MIN_MS = 1500;

/**
 * Time that a restarting agent has before a peer without a lease lets go, in milliseconds: see
 * `keepsRestartedMs`.
 */
const RESTART_GRACE_MS = 5000;

/**
 * Time that a fence device has to itself if the witness backs it, in milliseconds. Longer: a host
 * that dies with its device is taken over later. Shorter: while the witness is down, the active
 * node lets go before a device has switched the standby off.
 */
export const FENCING_FIRST_MS = 5000;

/** The arithmetic of the witness (docs/decisions/0028), in milliseconds. */
export interface WitnessTimes {
  /** After sending a renewal a node may keep what it has for this long. */
  readonly holdMs: number;
  /** A record that has not changed for this long has expired: its node has let go of everything. */
  readonly leaseMs: number;
  /** Between two renewals while the nodes see each other, and while they do not. */
  readonly calmMs: number;
  readonly apartMs: number;
  /** Longest time for one question. */
  readonly requestMs: number;
  /** A node without a lease that has lost its peer lets go after this time. */
  readonly keepsLostMs: number;
  /** The same when the peer said that its agent is gone: usually it is being restarted. */
  readonly keepsRestartedMs: number;
  /** After this time without a word from the peer it has let go, if it has no lease. */
  readonly passesLostMs: number;
  /** The same, counted from its own start, for a node that has not heard its peer since. */
  readonly passesStartedMs: number;
}

/** All of them follow from the token timeout. */
export function witnessTimes(tokenTimeoutMs: number): WitnessTimes {
  const holdMs = Math.max(HOLD_MIN_MS, Math.ceil((3 * tokenTimeoutMs) / 2));
  const goneMs = leaseEndMaxMs(tokenTimeoutMs);
  const keepsLostMs = Math.floor(tokenTimeoutMs / 2);
  return {
    holdMs,
    leaseMs: Math.ceil(withDrift(holdMs + goneMs) / 100) * 100,
    calmMs: Math.floor((2 * holdMs) / 3),
    apartMs: Math.floor(holdMs / 4),
    requestMs: Math.floor(holdMs / 2),
    keepsLostMs,
    keepsRestartedMs: RESTART_GRACE_MS,
    // The peer notices half a token timeout later at most, as its life is dated by our tokens.
    passesLostMs: withDrift(tokenTimeoutMs + goneMs),
    passesStartedMs: withDrift(RESTART_GRACE_MS + goneMs),
  };
}

/**
 * The longest time from the last sign of a node to the takeover by the other one, if a fence device
 * has `graceMs` first.
 */
export function takeoverMaxMs(tokenTimeoutMs: number, graceMs = 0): number {
  const { leaseMs, apartMs, passesLostMs } = witnessTimes(tokenTimeoutMs);
  const halfMs = Math.ceil(tokenTimeoutMs / 2);
  const passesMs = tokenTimeoutMs + passesLostMs + withDrift(graceMs);
  return Math.max(halfMs + leaseMs, passesMs) + apartMs;
}

/** A time of the other host's clock, as this one has to wait for it. */
export function withDrift(ms: number): number {
  return Math.ceil((ms * (100 + DRIFT_PERCENT)) / 100);
}
