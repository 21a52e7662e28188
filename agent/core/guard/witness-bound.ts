/**
 * How long the witness lets addresses stay. A restart of the agent takes time, and each new agent
 * gets a grace period for its first lease. A peer that is cut off knows of neither, so both end at
 * `custody.rightEndsAt`, which one guard leaves to the next (docs/decisions/0028).
 */
import { earlier, type Instant } from "../../../base/index.ts";
import { type LeaseBound, leaseEndMaxMs, type PeerCustody } from "../model/index.ts";
import { type Guard, withCustody } from "./guard.ts";

/** A working agent releases everything cleanly within this time after the bound. */
const BOUND_SLACK_MS = 250;

/** Time for the guard to remove the addresses, with that slack. */
const REMOVAL_MS = 500;

/** Takes in the agent's bound. */
export function acceptBound(state: Guard, { forMs, isGrace }: LeaseBound, now: Instant): Guard {
  if (forMs === null) return withCustody({ ...state, boundAt: null }, { rightEndsAt: null });
  const { peer, rightEndsAt: inherited } = state.custody;
  const toldAt = now + forMs + BOUND_SLACK_MS;
  if (peer.holdsBack) return { ...state, boundAt: toldAt };
  const rightEndsAt = isGrace ? (inherited ?? toldAt) : toldAt + marginMs(state);
  return withCustody({ ...state, boundAt: toldAt }, { rightEndsAt });
}

/**
 * `rightEndsAt` when the agent fails. A new guard keeps the time that it had to wait for its terms,
 * and no successor gets that time again.
 */
export function findRightEndWithoutAgent({ custody }: Guard): Instant | null {
  const { peer, rightEndsAt, termsDueAt } = custody;
  return termsDueAt === null || peer.holdsBack ? rightEndsAt : earlier(termsDueAt, rightEndsAt);
}

/** `rightEndsAt` after news of the peer. One that holds back stands in for the witness. */
export function findRightEnd(state: Guard, peer: PeerCustody, now: Instant): Instant | null {
  if (peer.holdsBack || !state.settings.hasWitness) return null;
  if (!state.custody.peer.holdsBack) return state.custody.rightEndsAt;
  return Math.max(now, state.boundAt ?? now) + marginMs(state);
}

/** The peer also outwaits an address that expires. A guard that removes it can use that time. */
function marginMs({ settings }: Guard): number {
  return leaseEndMaxMs(settings.tokenTimeoutMs) - REMOVAL_MS;
}
