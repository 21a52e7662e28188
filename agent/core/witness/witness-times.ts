/** The witness's timeouts. docs/develop/witness-and-fencing.md#the-witness derives them. */
import { GUEST_MS, isGuest, leaseEndMaxMs, RESTART_GRACE_MS, shortEchoMs } from "../model/index.ts";

/** The clocks of the two hosts may differ in speed by this much. A bad clock is off by 0.02 %. */
const DRIFT_PERCENT = 1;

/** A witness lease lasts at least this long, so that it survives a leader election in etcd. */
const HOLD_MIN_MS = 1500;

/**
 * How long a fence device may try before the witness decides in its place. A longer time delays the
 * takeover from a host that dies together with its device. With a shorter time and the witness
 * down, the active node would give up its resources before the device has switched the standby off.
 */
export const FENCING_FIRST_MS = 5000;

/**
 * The timeouts, in milliseconds. The `keeps…` times limit how long this node keeps its resources
 * without a lease. The `passes…` times say how long it waits before a takeover.
 */
export interface WitnessTimes {
  /** How long a node may keep its resources after it has sent a successful lease renewal. */
  readonly holdMs: number;
  /** If a lease record stays unchanged this long, its node has released all its resources. */
  readonly leaseMs: number;
  /** The time between queries while the nodes are together, or this node has the right `sole`. */
  readonly calmMs: number;
  /** The time between queries during a split, or while this node's record is out of date. */
  readonly apartMs: number;
  /** The timeout of one query. */
  readonly requestMs: number;
  /** How long a node without a witness lease may keep its resources after losing its peer. */
  readonly keepsLostMs: number;
  /** Replaces `keepsLostMs` if the peer's agent is down, because it is usually being restarted. */
  readonly keepsRestartedMs: number;
  /** This long after it was lost, a peer without a witness lease has released its resources. */
  readonly passesLostMs: number;
  /** Replaces `passesLostMs` if the peer may be waiting for this node's agent to restart. */
  readonly passesStartedMs: number;
  /** Replaces `passesLostMs` with `witness-fast-takeover`. It counts from the last heartbeat. */
  readonly passesShortMs: number;
}

/** Derives all timeouts of the witness from the token timeout, which is that of the heartbeats. */
export function witnessTimes(tokenTimeoutMs: number): WitnessTimes {
  const holdMs = Math.max(HOLD_MIN_MS, Math.ceil((3 * tokenTimeoutMs) / 2));
  const addressExpiryMs = leaseEndMaxMs(tokenTimeoutMs);
  const keepsLostMs = Math.floor(tokenTimeoutMs / 2);
  return {
    holdMs,
    leaseMs: Math.ceil(withDrift(holdMs + addressExpiryMs) / 100) * 100,
    calmMs: Math.floor((2 * holdMs) / 3),
    apartMs: isGuest(tokenTimeoutMs) ? GUEST_MS.witnessPoll : Math.floor(holdMs / 4),
    requestMs: Math.floor(holdMs / 2),
    keepsLostMs,
    keepsRestartedMs: RESTART_GRACE_MS,
    // The peer notices the split at most half a token timeout after this node does, and then keeps
    // its resources for another half.
    passesLostMs: withDrift(tokenTimeoutMs + addressExpiryMs),
    passesStartedMs: withDrift(RESTART_GRACE_MS + addressExpiryMs),
    passesShortMs: withDrift(shortEchoMs(tokenTimeoutMs) + addressExpiryMs),
  };
}

/**
 * The longest time from a node's last sign of life to the takeover by its peer. `graceMs` is the
 * time that a fence device gets first.
 */
export function takeoverMaxMs(tokenTimeoutMs: number, graceMs = 0): number {
  const { leaseMs, apartMs, passesLostMs } = witnessTimes(tokenTimeoutMs);
  const halfMs = Math.ceil(tokenTimeoutMs / 2);
  const passesMs = tokenTimeoutMs + passesLostMs + withDrift(graceMs);
  return Math.max(halfMs + leaseMs, passesMs) + apartMs;
}

/** How long this host must wait to be sure that `ms` have passed on the other host's clock. */
export function withDrift(ms: number): number {
  return Math.ceil((ms * (100 + DRIFT_PERCENT)) / 100);
}
