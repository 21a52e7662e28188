/** Tracks which addresses the agent wants on this host, for the time when the agent has failed. */
import type { AddressPlace, KeepingTerms } from "../model/index.ts";
import { releasePlaces } from "./address-jobs.ts";
import { type Assignment, type Guard, type GuardStep, withFallback } from "./guard.ts";
import { listLeased } from "./guard-queries.ts";

/** Stores the agent's rules for its own failure, and removes adopted addresses it does not want. */
export function acceptTerms(state: Guard, { unconfirmed, ...terms }: KeepingTerms): GuardStep {
  const { adopted, peer } = state.fallback;
  const unwanted = adopted.filter(({ address }) => unconfirmed?.includes(address) === false);
  const isPeerFenced = terms.isPeerFenced === true && peer.offerState === "silent";
  const next = withFallback(state, { ...terms, isPeerFenced });
  return releasePlaces(unwanted.reduce(noteRequested, next), unwanted, null);
}

/**
 * The agent has requested this address or its release, and so has taken charge of it. The guard no
 * longer treats the address as adopted, and will not restore it on the basis of older requests.
 */
export function noteRequested(state: Guard, { name }: AddressPlace): Guard {
  const { adopted, assigned } = state.fallback;
  if (adopted.length + assigned.length === 0) return state;
  return withFallback(state, {
    adopted: adopted.filter((place) => place.name !== name),
    assigned: assigned.filter(({ place }) => place.name !== name),
  });
}

/**
 * Resets the assigned addresses to those that are held now. Call this when the agent answers the
 * latest ping: it has then read all earlier reports of lost addresses, and handles those itself.
 */
export function refreshAssignments(state: Guard): Guard {
  const { assigned, wasRestored } = state.fallback;
  const leased = listLeased(state);
  const isRestoreSettled = wasRestored && state.isPeerHeard && state.owning.agreedIn !== null;
  const isSame = leased.every(({ place }, at) => place === assigned[at]?.place);
  if (isSame && leased.length === assigned.length && !isRestoreSettled) return state;
  return withFallback(state, {
    assigned: listAssignments(state),
    wasRestored: wasRestored && !isRestoreSettled,
  });
}

/** The managed addresses that are held now, each with the request that can add it again. */
export function listAssignments(state: Guard): readonly Assignment[] {
  return listLeased(state).flatMap(({ place, lease }) =>
    lease === null ? [] : { place, request: lease.request },
  );
}

/** Sends gratuitous ARP for each held address that is on a shared network segment. */
export function announceAll(state: Guard): GuardStep {
  const effects = listAssignments(state)
    .filter(({ place }) => state.fallback.restorable.includes(place.address))
    .map(({ request }) => ({ kind: "announce", request }) as const);
  return { state, effects };
}
