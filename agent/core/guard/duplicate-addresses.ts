/**
 * Detects split brain from the addresses that the peer lists in its heartbeat tokens, and sets the
 * deadline at which a guard without an agent releases its copy of a duplicate address.
 */
import { type Instant, unchanged } from "../../../base/index.ts";
import { type AddressPlace, TWO_OWNERS_MAX_MS } from "../model/index.ts";
import { announceAll } from "./assigned-addresses.ts";
import { type Guard, type GuardStep, withFallback } from "./guard.ts";
import { listLeased } from "./guard-queries.ts";

/**
 * How long a split brain may last before a guard without an agent releases the address. Hold
 * notices (one-owner.ts) end it sooner on networks that carry ARP between the hosts.
 */
const DUPLICATE_MAX_MS = 2000;
/**
 * The shortest wait before a duplicate address is released. The peer needs this time to learn that
 * the agent here has failed, so that only one of the two hosts releases the address.
 */
const DUPLICATE_MIN_MS = 250;

/** The addresses that both hosts hold, except clones, which are meant to run on both. */
export function listDuplicates(
  state: Guard,
  peerHolds = state.fallback.peer.holds,
): readonly AddressPlace[] {
  const { cloned } = state.fallback;
  return listLeased(state)
    .map(({ place }) => place)
    .filter(({ ip, address }) => peerHolds.includes(ip) && !cloned.includes(address));
}

/**
 * Records when a split brain first shows in the peer's tokens. This is done even while the agent
 * works, so that the deadline does not start again if the agent fails in the middle of it.
 */
export function noteFirstDuplicate(state: Guard, now: Instant): Guard {
  const { peer, duplicateSince } = state.fallback;
  const isKnown = duplicateSince !== null && now - duplicateSince < TWO_OWNERS_MAX_MS;
  if (isKnown || peer.holds.length === 0 || listDuplicates(state).length === 0) return state;
  return withFallback(state, { duplicateSince: now });
}

/**
 * Sets the release deadline when a split brain begins, and clears it when the split brain ends. The
 * guard then announces the addresses that it still has, because clients may have followed the peer.
 */
export function updateDuplicateTimer(state: Guard, now: Instant): GuardStep {
  const hasDuplicates = listDuplicates(state).length > 0;
  const { duplicateSince, duplicateUntil } = state.fallback;
  if (hasDuplicates === (duplicateUntil !== null)) return unchanged(state);
  if (!hasDuplicates) return announceAll(withFallback(state, { duplicateUntil: null }));
  const dueAt = Math.max((duplicateSince ?? now) + DUPLICATE_MAX_MS, now + DUPLICATE_MIN_MS);
  return unchanged(withFallback(state, { duplicateUntil: dueAt }));
}

/** The duplicate addresses that a guard without an agent must release now. */
export function listDuplicatesDue(state: Guard, now: Instant): readonly AddressPlace[] {
  const { peer, duplicateUntil } = state.fallback;
  // If neither host has a working agent, the host with the lower node id keeps the address.
  const isWinner = peer.isUnwell && peer.isLive && state.settings.localId < state.settings.peerId;
  const isDue = duplicateUntil !== null && now >= duplicateUntil && !isWinner;
  return isDue ? listDuplicates(state) : [];
}
