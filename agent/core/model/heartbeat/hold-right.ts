/** The right of a host to hold its addresses (docs/develop/witness-and-fencing.md#the-gate). */
import type { Instant } from "../../../../base/index.ts";
import type { RingId } from "./ring.ts";

/**
 * Why the peer does not take the addresses over.
 *
 * Without an end:
 * - `noWitness`: none is configured, or no agent has spoken yet.
 * - `fencing`: the peer has stored that it must fence this host first.
 * - `promise`, `goodbye`: the peer has stored that it takes nothing over by the witness.
 * - `sole`: the store says that this host runs alone.
 * - `peerOff`: the peer was fenced, or an operator has said that it is off.
 *
 * With an end:
 * - `lease`: the store has a fresh lease.
 * - `echo`: the peer has just heard this host, and claims no takeover.
 * - `grace`: a right without an end has just ended, and the peer's wait has begun.
 * - `adopted`: what is left of the previous guard's right.
 * - `none`: nothing binds the peer.
 */
export type RightReason =
  | "noWitness"
  | "fencing"
  | "promise"
  | "goodbye"
  | "sole"
  | "peerOff"
  | "lease"
  | "echo"
  | "grace"
  | "adopted"
  | "none";

/**
 * The rights that a new agent takes over from the guard's record
 * (docs/develop/witness-and-fencing.md#an-owner-resumes-after-a-gap).
 */
export type InheritedRight = Extract<RightReason, "sole" | "goodbye">;

/** True for such a right. */
export function isInheritedRight(reason: RightReason | null): reason is InheritedRight {
  return reason === "sole" || reason === "goodbye";
}

/** Until when, and why, a host may hold its addresses. */
export interface HoldRight {
  readonly reason: RightReason;
  /** Null: it has no end. No lifetime is given from `renewsUntil` on, which is the safety limit. */
  readonly limit: { readonly renewsUntil: Instant; readonly removesAt: Instant } | null;
}

/** The right that an agent passes to its guard. It replaces the previous one. */
export interface Grant {
  readonly reason: RightReason;
  /** Null: it has no end. */
  readonly forMs: number | null;
  /** Extra time that the peer waits after an echo, so that a fence device can act first. */
  readonly fencingMs: number;
  /** The ring in which the peer may use the short wait; null: none. */
  readonly shortIn: RingId | null;
  /** It replaces an `InheritedRight`, so the guard answers with `rightRecorded`. */
  readonly needsReceipt?: true;
}

/** A token of this host that the peer has echoed without claiming a takeover. */
export interface Echo {
  readonly sentAt: Instant;
  /** The ring that the nodes shared; null: the peer was alone. */
  readonly ring: RingId | null;
  readonly isPeerUnwell: boolean;
}

/** A peer whose agent has hung or restarted waits this long for a host without a lease. */
export const RESTART_GRACE_MS = 5000;

/** Time for which an echo allows renewals. Every release outwaits it. */
export function echoMs(tokenTimeoutMs: number): number {
  return Math.floor((3 * tokenTimeoutMs) / 2);
}

/** The same with the short wait. On a calm pair, an echo gets up to two token intervals old. */
export function shortEchoMs(tokenTimeoutMs: number): number {
  return Math.min(echoMs(tokenTimeoutMs), Math.max(500, Math.floor(tokenTimeoutMs / 2)));
}
