/** Read-only views of the guard's state that several files of this folder share. */
import { type Instant, readPeak } from "../../../base/index.ts";
import {
  type AddressPlace,
  GUEST_MS,
  isUnheardRank,
  type LeaseRequest,
  leaseLifetimeSec,
} from "../model/index.ts";
import type { AddressJob, Assignment, Guard, Holding } from "./guard.ts";
import { RESTORE_REQUEST_ID } from "./guard-events.ts";

/** True for an address that the cluster does not manage. It stays here even if the agent fails. */
export function isUnmanaged({ unmanaged, ahead }: Guard, { address }: AddressPlace): boolean {
  return unmanaged.includes(address) && ahead.every((one) => one.address !== address);
}

/** True for an unmanaged address that already has an unlimited lifetime in the kernel. */
export function needsNoRenewal(state: Guard, { place, lease }: Holding): boolean {
  return lease?.isEndless === true && isUnmanaged(state, place);
}

/** True for an address from the previous guard's record that the kernel has not confirmed yet. */
export function isUnverified({ fallback }: Guard, { place, lease }: Holding): boolean {
  return (
    lease?.isEndless === true &&
    lease.renewedAt === lease.heldAt &&
    fallback.adopted.some(({ name }) => name === place.name)
  );
}

/** The usual time for which the kernel keeps an address after it was added or renewed. */
export function lifetimeMs(state: Guard): number {
  return leaseLifetimeSec(state.settings.tokenTimeoutMs) * 1000 + extensionMs(state);
}

/** The part of that time that the extended wait adds. The margin and its ages leave it out. */
export function extensionMs({ isWaitExtended }: Guard): number {
  return isWaitExtended ? GUEST_MS.extendedLease : 0;
}

/**
 * How close an address has recently come to expiring: the least lifetime that was left at a
 * renewal. Returns null if nothing was renewed recently.
 */
export function leaseMarginMs(state: Guard, now: Instant): number | null {
  const ageMs = readPeak(state.renewedAges, now);
  return ageMs === 0 ? null : lifetimeMs(state) - extensionMs(state) - ageMs;
}

/** All addresses that may be on this host, including those that are being added or removed. */
export function heldAddresses({ holdings }: Guard): readonly string[] {
  return holdings.filter(mayBeHere).map(({ place }) => place.ip);
}

function mayBeHere({ lease, leftover, jobs }: Holding): boolean {
  return lease !== null || leftover !== null || jobs[0]?.kind === "add";
}

/** The managed addresses that the guard renews, except those taken over ahead of the agent. */
export function listLeased(state: Guard): readonly Holding[] {
  const isAhead = ({ name }: AddressPlace) => state.ahead.some((one) => one.name === name);
  return state.holdings.filter(
    ({ lease, place }) => lease !== null && !isUnmanaged(state, place) && !isAhead(place),
  );
}

/** True while the guard renews a managed address, or is restoring one. */
export function holdsAny(state: Guard): boolean {
  const isAdding = state.holdings.some(({ jobs }) => isRestoring(jobs.at(-1)));
  return isAdding || listLeased(state).length > 0;
}

/** The addresses that the agent wanted here, that are gone, and that the guard could restore. */
export function listMissing({ fallback, holdings }: Guard): readonly Assignment[] {
  const present = holdings.filter(({ lease, jobs }) => lease !== null || isRestoring(jobs.at(-1)));
  const names = new Set(present.map(({ place }) => place.name));
  return fallback.assigned.filter(
    ({ place }) => !names.has(place.name) && fallback.restorable.includes(place.address),
  );
}

/** True for a job with which a guard without an agent adds a missing address again. */
export function isRestoring(job: AddressJob | undefined): boolean {
  return job?.kind === "add" && job.requested.requestId === RESTORE_REQUEST_ID;
}

/** True while the guard goes on renewing addresses although its agent hangs or has ended. */
export function isHoldingUnattended({ fallback: { mode } }: Guard): boolean {
  return mode.name === "keeping" || mode.name === "offering";
}

/**
 * The addresses of handovers that have not finished. `lbctl resource refresh` erases the history
 * that `handed` comes from, and such an address is then listed only in `doubted`. It still counts,
 * because the agent's stop operation would wait for its connections to drain.
 */
export function listHandovers({ owning: { handed, doubted = [] } }: Guard): readonly string[] {
  return [...handed, ...doubted];
}

/**
 * Keeps the kernel from using an IPv6 address as a source address, if this host took it over
 * without an answer from its gateway. The peer may still be the real owner, and a neighbour
 * solicitation from the address would redirect the router to this host (RFC 4861, 7.2.3).
 */
export function requestForKernel({ owning }: Guard, request: LeaseRequest): LeaseRequest {
  return isUnheardRank(owning.tookOver) ? { ...request, isPreferredSource: false } : request;
}
