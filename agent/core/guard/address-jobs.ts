// Adds and removes addresses. Each address has a queue of jobs, which run one at a time in the
// order in which they were requested. A job sends one or more tasks to the kernel, through `ip`:
//
//   queued ──earlier jobs finish──▶ task sent ──the kernel answers──▶ finished, or next task sent
//
// Renewals bypass the queue (renew-leases.ts). If a job ends a lease while a renewal is in
// progress, the answer to that renewal is ignored.

import { type Instant, inTurn, unchanged } from "../../../base/index.ts";
import type { AddressPlace, KernelTask, LeaseRequest } from "../model/index.ts";
import { isGateOpen } from "./gate.ts";
import {
  type AddressJob,
  findHolding,
  type Guard,
  type GuardStep,
  type Holding,
  type Lease,
  type RemovalCause,
  withHolding,
} from "./guard.ts";
import {
  AHEAD_REQUEST_ID,
  type GuardEffect,
  type KernelAnswered,
  type LeaseRequested,
  reportToAgent,
} from "./guard-events.ts";
import {
  isHoldingUnattended,
  isRestoring,
  isUnmanaged,
  lifetimeMs,
  requestForKernel,
} from "./guard-queries.ts";
import { HOLD_OFF_VALID_MS } from "./hold-off.ts";
import { NO_DELAY, refuseUse } from "./refuse-lease.ts";

/** An address lease is renewed at the first wake-up of the process after it reaches this age. */
export const RENEW_AFTER_MS = 390;
const REMOVE_TRIES = 3;
const REFUSALS = {
  released: "released before it was added",
  ipHangs: "not added, because ip hangs",
} as const;

/** The outcome of a kernel task, together with the holding of the address that it was for. */
export interface AnsweredHolding {
  readonly holding: Holding;
  readonly outcome: KernelAnswered;
}

type JobOf<Kind extends AddressJob["kind"]> = AddressJob & { readonly kind: Kind };
type AnsweredJob<Kind extends AddressJob["kind"]> = AnsweredHolding & { readonly job: JobOf<Kind> };

/** Queues a job that adds an address, which the guard then keeps renewing. */
export function addAddress(state: Guard, requested: LeaseRequested): GuardStep {
  const { place, requestId } = requested;
  const others = state.ahead.filter(({ name }) => name !== place.name);
  const ahead = requestId === AHEAD_REQUEST_ID ? [...others, place] : others;
  const job = { kind: "add", requested, refusal: null, isFresh: false } as const;
  return enqueue({ ...state, ahead }, place, job);
}

/**
 * Queues the addition of an address, with one exception. If the address is already here and the
 * gate (gate.ts) forbids a new lifetime, the request succeeds at once and the old lifetime stays.
 */
export function addUnlessGated(state: Guard, requested: LeaseRequested, now: Instant): GuardStep {
  const { lease, jobs } = findHolding(state, requested.place);
  if (lease !== null && jobs.length === 0 && !isGateOpen(state, now)) {
    return { state, effects: reportAdded(requested.requestId, null) };
  }
  return addAddress(state, requested);
}

/**
 * Releases the addresses that were taken over without waiting for the agent (profile `instant`),
 * and that the agent has not requested since.
 */
export function releaseAhead(state: Guard): GuardStep {
  return releasePlaces({ ...state, ahead: [] }, state.ahead, null);
}

/** Releases addresses. Unless `reason` is null, each one that was here is reported as lost. */
export function releasePlaces(
  state: Guard,
  places: readonly AddressPlace[],
  reason: string | null,
): GuardStep {
  return inTurn(
    state,
    places.map((place) => (next: Guard) => {
      const { lease, leftover } = findHolding(next, place);
      const wasHere = lease !== null || leftover !== null;
      return releasePlace(next, place, { kind: "decided", reason: wasHere ? reason : null });
    }),
  );
}

/** Stops renewing an address at once, cancels its queued additions, and queues its removal. */
export function releasePlace(state: Guard, place: AddressPlace, cause: RemovalCause): GuardStep {
  const cancelled = cancelAdditions(endLease(findHolding(state, place)), "released");
  return enqueue(withHolding(state, cancelled), place, removal(cause));
}

/** Ends a lease that could not be renewed, and removes the address in case it is still there. */
export function loseLease(
  state: Guard,
  holding: Holding,
  why: Omit<RemovalCause & { readonly kind: "lost" }, "kind">,
): GuardStep {
  const ended = withHolding(state, endLease(holding));
  return enqueue(ended, holding.place, removal({ kind: "lost", ...why }));
}

/** Retries the removals that `ip` has not confirmed. Until it does, the addresses count as held. */
export function removeLeftovers(state: Guard): GuardStep {
  const needsRetry = ({ lease, leftover, jobs, place }: Holding): boolean =>
    lease === null && leftover !== null && jobs.length === 0 && !isUnmanaged(state, place);
  return inTurn(
    state,
    state.holdings.filter(needsRetry).map(
      ({ place }) =>
        (next: Guard) =>
          releasePlace(next, place, { kind: "decided", reason: null }),
    ),
  );
}

/** Stops renewing an address, and queues a job that gives it a last lifetime of `forSec`. */
export function extendLease(state: Guard, { place, lease }: Holding, forSec: number): GuardStep {
  if (lease === null) return unchanged(state);
  const job = { kind: "extend", lease, forSec, isChecked: false } as const;
  return enqueue(withHolding(state, endLease(findHolding(state, place))), place, job);
}

/** The lease of an address that was added by a task sent at `writtenAt`. */
export function newLease(request: LeaseRequest, writtenAt: Instant): Lease {
  const renewAfter = writtenAt + RENEW_AFTER_MS;
  // Even an unmanaged address starts with a short lifetime. Its first renewal makes that unlimited.
  const usual = { isEndless: false, isLong: false };
  return { request, heldAt: writtenAt, renewedAt: writtenAt, renewAfter, ...usual, renewal: null };
}

/**
 * Returns the reason why the running job must not send its task to the kernel, or null if it may.
 */
export function refuseJob(state: Guard, { jobs, lease }: Holding, now: Instant): string | null {
  const [job] = jobs;
  if (job?.kind === "extend") {
    return refuseUse(state, "extend", { ...NO_DELAY, renewedAgoMs: now - job.lease.renewedAt });
  }
  if (job?.kind !== "add") return null;
  if (state.fallback.holdOff !== null && lease === null) {
    return "the peer is putting its addresses back";
  }
  return refuseAddition(state, job, now);
}

function refuseAddition(state: Guard, job: JobOf<"add">, now: Instant): string | null {
  const { requestedIn, requestedAt } = job.requested;
  const cancellation = job.refusal && REFUSALS[job.refusal];
  if (isRestoring(job)) {
    const isOutdated = !isHoldingUnattended(state) || now >= requestedAt + HOLD_OFF_VALID_MS;
    if (isOutdated) return "too late to put it back";
    return cancellation ?? refuseUse(state, "renew", NO_DELAY);
  }
  const gapMs = now - state.watch.lastAwakeAt;
  const timing = { ...NO_DELAY, requestedIn, requestedAgoMs: now - requestedAt, gapMs };
  return cancellation ?? refuseUse(state, "add", timing);
}

/** Handles the kernel's answer to the task of the running job. */
export function acceptJobAnswer(
  state: Guard,
  { holding: before, outcome }: AnsweredHolding,
  now: Instant,
): GuardStep {
  const [job] = before.jobs;
  // The guard never refuses a removal, so a refused one means that `ip` was too slow to start.
  const { kind } = outcome.answer;
  const hasIpHung = kind === "unanswered" || (kind === "refused" && job?.kind === "remove");
  // Additions that were queued behind a hung `ip` are cancelled. The agent checked by ARP that the
  // address was free before it requested them, and that check is too old by now.
  const holding = hasIpHung ? cancelAdditions(before, "ipHangs") : before;
  switch (job?.kind) {
    case "add":
      return acceptAddAnswer(state, { holding, job, outcome }, now);
    case "remove":
      return acceptRemoveAnswer(state, { holding, job, outcome });
    case "extend":
      return acceptExtendAnswer(state, { holding, job, outcome }, now);
    case undefined:
      return unchanged(state);
  }
}

function acceptAddAnswer(
  state: Guard,
  { holding, job, outcome }: AnsweredJob<"add">,
  now: Instant,
): GuardStep {
  const { answer, writtenAt } = outcome;
  const { requestId, request, place } = job.requested;
  const describe = (reason: string) => `${request.ip} on ${request.nic}: ${reason}`;
  if (answer.kind === "refused") {
    const isOutdated = job.refusal === "ipHangs";
    return finishJob(state, holding, reportLate(requestId, describe(answer.reason), isOutdated));
  }
  const tookMs = now - writtenAt;
  if (answer.kind === "unanswered" || tookMs > lifetimeMs(state)) {
    // The kernel may have added the address, or may still add it. Remove it to be safe.
    const reason = answer.kind === "unanswered" ? answer.reason : `added after ${tookMs} ms`;
    const problem = `${place.ip} on ${place.nic}: ${reason}`;
    const leftover = { prefixLength: request.prefixLength };
    return replaceJob(state, { ...holding, lease: null, leftover }, rollback(requestId, problem));
  }
  if (!answer.prefixLengths.includes(request.prefixLength)) {
    // Retry with a new `ip` process: a running one does not notice that an interface was deleted
    // and created again under the same name.
    if (!job.isFresh) return replaceJob(state, holding, { ...job, isFresh: true });
    const problem = describe(answer.problem ?? "the kernel does not show it");
    return finishJob(state, holding, reportAdded(requestId, problem));
  }
  const held = { ...holding, lease: newLease(request, writtenAt), leftover: null };
  // Undo the addition if the agent hung, or this node began to leave or gave way, in the meantime.
  const refusal = refuseUse(state, "renew", NO_DELAY);
  if (refusal !== null) return replaceJob(state, held, rollback(requestId, refusal));
  // The agent announces the addresses that it has requested, and the guard announces its own.
  const isOwnRequest = requestId === AHEAD_REQUEST_ID || isRestoring(job);
  if (isOwnRequest) return finishJob(state, held, [{ kind: "announce", request }]);
  return finishJob(state, held, reportAdded(requestId, null));
}

function acceptRemoveAnswer(
  state: Guard,
  { holding, job, outcome: { answer } }: AnsweredJob<"remove">,
): GuardStep {
  const { cause, triesLeft } = job;
  const { place } = holding;
  const shown = answer.kind === "answered" ? answer.prefixLengths : null;
  if (shown?.length === 0) {
    return finishJob(state, { ...holding, leftover: null }, reportRemoved(place, cause, null));
  }
  if (triesLeft > 1) {
    const prefixLengths = shown ?? job.prefixLengths;
    return replaceJob(state, holding, { ...job, triesLeft: triesLeft - 1, prefixLengths });
  }
  const problem = `${place.ip} on ${place.nic}: could not be deleted`;
  return finishJob(state, holding, reportRemoved(place, cause, problem));
}

function acceptExtendAnswer(
  state: Guard,
  { holding, job, outcome: { answer } }: AnsweredJob<"extend">,
  now: Instant,
): GuardStep {
  const { lease, isChecked } = job;
  if (isChecked) {
    // The command may have waited in the pipe to `ip` until the address expired. It has then added
    // the address again, although the peer may have taken over, so the address must be removed.
    const isLate = answer.kind !== "refused" && now - lease.renewedAt > lifetimeMs(state);
    return isLate
      ? replaceJob(state, holding, removal({ kind: "decided", reason: null }))
      : finishJob(state, holding, []);
  }
  if (answer.kind !== "answered") return finishJob(state, holding, []);
  const exists = answer.prefixLengths.includes(lease.request.prefixLength);
  if (exists) return replaceJob(state, holding, { ...job, isChecked: true });
  return finishJob(state, { ...holding, leftover: null }, []);
}

function enqueue(state: Guard, place: AddressPlace, job: AddressJob): GuardStep {
  const before = findHolding(state, place);
  const holding = { ...before, jobs: [...before.jobs, job] };
  if (before.jobs.length > 0) return unchanged(withHolding(state, holding));
  return runFirstJob(state, holding);
}

/** Sends the kernel task of the first job in the queue, if there is a job. */
function runFirstJob(state: Guard, holding: Holding): GuardStep {
  const [job] = holding.jobs;
  if (job === undefined) return unchanged(withHolding(state, { ...holding, taskId: null }));
  if (job.kind === "remove" && job.cause.kind === "lost" && holding.lease !== null) {
    // An addition that was earlier in the queue has brought the lost address back. Report the loss,
    // but do not remove the address.
    return finishJob(state, holding, reportRemoved(holding.place, job.cause, null));
  }
  // If the removal was queued behind an addition, the address has a new lease that must end too.
  const started = job.kind === "remove" ? endLease(holding) : holding;
  const taskId = state.nextTaskId;
  const task = taskOf(state, started, job);
  return {
    state: withHolding({ ...state, nextTaskId: taskId + 1 }, { ...started, taskId }),
    effects: [{ kind: "runKernelTask", taskId, task }],
  };
}

function taskOf(state: Guard, { place, leftover }: Holding, job: AddressJob): KernelTask {
  switch (job.kind) {
    case "add": {
      const request = requestForKernel(state, job.requested.request);
      return { kind: "add", request, lifetimeSec: lifetimeMs(state) / 1000, isFresh: job.isFresh };
    }
    case "remove": {
      const known = leftover?.prefixLength ?? null;
      const shown = job.prefixLengths;
      const prefixLengths = shown.length > 0 || known === null ? shown : [known];
      return { kind: "remove", place, prefixLengths };
    }
    case "extend": {
      if (!job.isChecked) return { kind: "show", place };
      const request = requestForKernel(state, job.lease.request);
      return { kind: "add", request, lifetimeSec: job.forSec, isFresh: false };
    }
  }
}

/** Replaces the running job with its retry, its next step or its rollback, and runs that. */
function replaceJob(state: Guard, holding: Holding, job: AddressJob): GuardStep {
  return runFirstJob(state, { ...holding, jobs: [job, ...holding.jobs.slice(1)] });
}

/** Ends the running job with these effects, and starts the next job in the queue. */
function finishJob(state: Guard, holding: Holding, effects: readonly GuardEffect[]): GuardStep {
  const next = runFirstJob(state, { ...holding, jobs: holding.jobs.slice(1) });
  return { state: next.state, effects: [...effects, ...next.effects] };
}

function cancelAdditions(holding: Holding, refusal: keyof typeof REFUSALS): Holding {
  const jobs = holding.jobs.map((job) =>
    job.kind === "add" && job.refusal === null ? { ...job, refusal } : job,
  );
  return { ...holding, jobs };
}

function endLease(holding: Holding): Holding {
  if (holding.lease === null) return holding;
  const { prefixLength } = holding.lease.request;
  return { ...holding, lease: null, leftover: { prefixLength } };
}

function removal(cause: RemovalCause): AddressJob {
  return { kind: "remove", cause, triesLeft: REMOVE_TRIES, prefixLengths: [] };
}

function rollback(requestId: number, problem: string): AddressJob {
  return removal({ kind: "rollback", requestId, problem });
}

function reportAdded(requestId: number, problem: string | null): readonly GuardEffect[] {
  return [reportToAgent({ kind: "leaseHeld", requestId, problem })];
}

/**
 * Reports that an addition failed because of its timing, and not because the kernel rejected it.
 */
function reportLate(
  requestId: number,
  problem: string,
  isOutdated: boolean,
): readonly GuardEffect[] {
  const failure = { problem, isLate: true, ...(isOutdated && { isOutdated }) } as const;
  return [reportToAgent({ kind: "leaseHeld", requestId, ...failure })];
}

function reportRemoved(
  { ip, nic }: AddressPlace,
  cause: RemovalCause,
  problem: string | null,
): readonly GuardEffect[] {
  switch (cause.kind) {
    case "requested":
      return [reportToAgent({ kind: "leaseReleased", requestId: cause.requestId, problem })];
    case "rollback":
      return reportLate(cause.requestId, cause.problem, true);
    case "lost":
    case "decided": {
      if (cause.reason === null) return [];
      const reason = problem === null ? cause.reason : `${cause.reason}; ${problem}`;
      const removed =
        cause.kind === "lost" && cause.wasRemoved ? { wasRemoved: true as const } : {};
      return [reportToAgent({ kind: "leaseLost", ip, nic, reason, ...removed })];
    }
  }
}
