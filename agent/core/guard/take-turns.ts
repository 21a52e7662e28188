// Tasks for one address are done one after the other, in the order in which they were asked for:
//
//   waiting ──its turn──▶ told to the kernel ──answer──▶ over, or told once more
//
// Renewals wait for no turn: one that overlaps with a turn is dropped with the lease.

import { type Instant, inTurn, unchanged } from "../../../base/index.ts";
import type { AddressPlace, KernelAnswer, KernelTask } from "../model/index.ts";
import { isGateOpen } from "./gate.ts";
import {
  AHEAD_REQUEST_ID,
  type Guard,
  type GuardEffect,
  type GuardEvent,
  type GuardStep,
  type Holding,
  isKeeper,
  isKept,
  isRestoring,
  type KernelAnswered,
  type Lease,
  lifetimeMs,
  type RemovalCause,
  requestForKernel,
  type Turn,
  UNDERTAKING_FRESH_MS,
} from "./guard.ts";
import { type LeaseFacts, type LeaseUse, refuseLease } from "./refuse-lease.ts";

/** From this age on a lease is renewed as soon as anything wakes this process. */
export const RENEW_AFTER_MS = 390;
const REMOVE_TRIES = 3;
const REFUSALS = {
  released: "released before it was added",
  ipHangs: "not added, because ip hangs",
} as const;

/** Tells the agent that it needs a lease from now on, even if it has read of the loss late. */
export const RIGHT_EXPIRED: GuardEffect = { kind: "report", report: { kind: "rightExpired" } };

type TurnOf<Kind extends Turn["kind"]> = Turn & { readonly kind: Kind };
type Asked = GuardEvent & { readonly kind: "leaseAsked" };

/** Queues the addition of an address. */
export function askLease(state: Guard, asked: Asked): GuardStep {
  const { place, requestId } = asked;
  const others = state.ahead.filter(({ name }) => name !== place.name);
  const ahead = requestId === AHEAD_REQUEST_ID ? [...others, place] : others;
  return takeTurn({ ...state, ahead }, place, {
    kind: "add",
    asked,
    refusal: null,
    isFresh: false,
  });
}

/** As `askLease`. While the gate is closed, an address that is here keeps the lifetime it has. */
export function askLeaseAtGate(state: Guard, asked: Asked, now: Instant): GuardStep {
  const { lease, turns } = find(state, asked.place);
  if (lease === null || turns.length > 0 || isGateOpen(state, now)) return askLease(state, asked);
  return { state, effects: tellHeld(asked.requestId, null) };
}

/** Releases the addresses that were held ahead of the agent, and that it has not asked for. */
export function endAhead(state: Guard): GuardStep {
  return releasePlaces({ ...state, ahead: [] }, state.ahead, null);
}

/** Releases these addresses, and reports those that were here with `reason`, unless it is null. */
export function releasePlaces(
  state: Guard,
  places: readonly AddressPlace[],
  reason: string | null,
): GuardStep {
  return inTurn(
    state,
    places.map((place) => (next: Guard) => {
      const { lease, left } = find(next, place);
      return releasePlace(next, place, { kind: "all", reason: lease || left ? reason : null });
    }),
  );
}

/** Ends the lease at once, and queues the removal of the address. */
export function releasePlace(state: Guard, place: AddressPlace, cause: RemovalCause): GuardStep {
  const before = find(state, place);
  const refused = refuseAdditions(endLease(before), "released");
  return takeTurn(put(state, refused), place, removal(cause));
}

function refuseAdditions(holding: Holding, refusal: keyof typeof REFUSALS): Holding {
  const turns = holding.turns.map((turn) =>
    turn.kind === "add" && turn.refusal === null ? { ...turn, refusal } : turn,
  );
  return { ...holding, turns };
}

/** The lease has ended by itself: what may be left of it is removed. */
export function loseLease(
  state: Guard,
  holding: Holding,
  why: Omit<RemovalCause & { readonly kind: "lost" }, "kind">,
): GuardStep {
  return takeTurn(put(state, endLease(holding)), holding.place, removal({ kind: "lost", ...why }));
}

/** Tries again to remove addresses whose removal `ip` has not confirmed: they count as held. */
export function removeLeft(state: Guard): GuardStep {
  const isLeft = ({ lease, left, turns, place }: Holding): boolean =>
    lease === null && left !== null && turns.length === 0 && !isKept(state, place);
  return inTurn(
    state,
    state.holdings.filter(isLeft).map(
      ({ place }) =>
        (next: Guard) =>
          releasePlace(next, place, { kind: "all", reason: null }),
    ),
  );
}

/** Ends the renewals of an address that is here; it then stays for `forSec`. */
export function extendLease(state: Guard, { place, lease }: Holding, forSec: number): GuardStep {
  if (lease === null) return unchanged(state);
  const turn = { kind: "extend", lease, forSec, hasSeen: false } as const;
  return takeTurn(put(state, endLease(find(state, place))), place, turn);
}

/** Reason why a lease may not begin, go on or stay; null: it may. */
export function refuseUse(
  state: Guard,
  use: LeaseUse,
  more: Pick<LeaseFacts, "askedIn" | "askedAgoMs" | "renewedAgoMs" | "gapMs">,
): string | null {
  const { isLeaving, watch, hasGivenWay, ring, settings } = state;
  // Named one by one: a spread costs more than all the rules, twice for each renewal.
  const { askedIn, askedAgoMs, renewedAgoMs, gapMs } = more;
  return refuseLease(use, {
    askedIn,
    askedAgoMs,
    renewedAgoMs,
    gapMs,
    isLeaving,
    isAgentUnwell: watch.isUnwell && (use === "begin" || !isKeeper(state)),
    hasGivenWay,
    ring,
    tokenTimeoutMs: settings.tokenTimeoutMs,
    lifetimeMs: lifetimeMs(state),
  });
}

/** Facts of a use that was not requested and cannot be late. */
export const FRESH = { askedIn: null, askedAgoMs: 0, renewedAgoMs: 0, gapMs: 0 } as const;

/** Reason why the task of a turn must no longer be sent to the kernel; null: it may. */
export function refuseTurn(state: Guard, { turns, lease }: Holding, now: Instant): string | null {
  const [turn] = turns;
  if (turn?.kind === "add") {
    const { askedIn, askedAt } = turn.asked;
    const refusal = turn.refusal && REFUSALS[turn.refusal];
    if (state.custody.undertaking !== null && lease === null) {
      return "the peer is putting its addresses back";
    }
    if (isRestoring(turn)) {
      const isOutdated = !isKeeper(state) || now >= askedAt + UNDERTAKING_FRESH_MS;
      return isOutdated ? "too late to put it back" : (refusal ?? refuseUse(state, "renew", FRESH));
    }
    const gapMs = now - state.watch.lookedAt;
    const facts = { ...FRESH, askedIn, askedAgoMs: now - askedAt, gapMs };
    return refusal ?? refuseUse(state, "begin", facts);
  }
  if (turn?.kind !== "extend") return null;
  return refuseUse(state, "stay", { ...FRESH, renewedAgoMs: now - turn.lease.renewedAt });
}

/** The kernel has answered the task of a turn. */
export function endTask(
  state: Guard,
  { holding: before, told }: { readonly holding: Holding; readonly told: KernelAnswered },
  now: Instant,
): GuardStep {
  const [turn] = before.turns;
  // Only an `ip` that is slow to start refuses a removal.
  const { kind } = told.answer;
  const hasHung = kind === "unanswered" || (kind === "refused" && turn?.kind === "remove");
  // The ARP check of an addition that has waited for that is out of date.
  const holding = hasHung ? refuseAdditions(before, "ipHangs") : before;
  switch (turn?.kind) {
    case "add":
      return endAdding(state, { holding, turn, told }, now);
    case "remove":
      return endRemoving(state, { holding, turn, answer: told.answer });
    case "extend":
      return endExtending(state, { holding, turn, answer: told.answer }, now);
    case undefined:
      return unchanged(state);
  }
}

function takeTurn(state: Guard, place: AddressPlace, turn: Turn): GuardStep {
  const before = find(state, place);
  const holding = { ...before, turns: [...before.turns, turn] };
  return before.turns.length === 0 ? begin(state, holding) : unchanged(put(state, holding));
}

/** Begins the first turn, if there is one. */
function begin(state: Guard, holding: Holding): GuardStep {
  const [turn] = holding.turns;
  if (turn === undefined) return unchanged(put(state, { ...holding, taskId: null }));
  if (turn.kind === "remove" && turn.cause.kind === "lost" && holding.lease !== null) {
    // An earlier request has made it a lease again.
    return finish(state, holding, tellRemoved(holding.place, turn.cause, null));
  }
  // An address that was being added when its removal was asked for is a lease by now.
  const begun = turn.kind === "remove" ? endLease(holding) : holding;
  const taskId = state.nextTaskId;
  const task = taskOf(state, begun, turn);
  return {
    state: put({ ...state, nextTaskId: taskId + 1 }, { ...begun, taskId }),
    effects: [{ kind: "tellKernel", taskId, task }],
  };
}

function taskOf(state: Guard, { place, left }: Holding, turn: Turn): KernelTask {
  switch (turn.kind) {
    case "add": {
      const { asked, isFresh } = turn;
      const lifetimeSec = lifetimeMs(state) / 1000;
      return { kind: "add", request: requestForKernel(state, asked.request), lifetimeSec, isFresh };
    }
    case "remove": {
      const known = left?.prefixLength ?? null;
      const shown = turn.prefixLengths;
      const prefixLengths = shown.length > 0 || known === null ? shown : [known];
      return { kind: "remove", place, prefixLengths };
    }
    case "extend": {
      if (!turn.hasSeen) return { kind: "show", place };
      const request = requestForKernel(state, turn.lease.request);
      return { kind: "add", request, lifetimeSec: turn.forSec, isFresh: false };
    }
  }
}

/** The first turn goes on with another task. */
function goOn(state: Guard, holding: Holding, turn: Turn): GuardStep {
  return begin(state, { ...holding, turns: [turn, ...holding.turns.slice(1)] });
}

/** The first turn is over. */
function finish(state: Guard, holding: Holding, effects: readonly GuardEffect[]): GuardStep {
  const next = begin(state, { ...holding, turns: holding.turns.slice(1) });
  return { state: next.state, effects: [...effects, ...next.effects] };
}

function endAdding(
  state: Guard,
  {
    holding,
    turn,
    told,
  }: { readonly holding: Holding; readonly turn: TurnOf<"add">; readonly told: KernelAnswered },
  now: Instant,
): GuardStep {
  const { answer, writtenAt } = told;
  const { requestId, request, place } = turn.asked;
  const named = (reason: string) => `${request.ip} on ${request.nic}: ${reason}`;
  if (answer.kind === "refused") {
    const isOutdated = turn.refusal === "ipHangs";
    return finish(state, holding, tellLate(requestId, named(answer.reason), isOutdated));
  }
  const tookMs = now - writtenAt;
  const isLate = tookMs > lifetimeMs(state);
  const left = { prefixLength: request.prefixLength };
  if (answer.kind === "unanswered" || isLate) {
    // It may have been added, or be added late.
    const reason = answer.kind === "unanswered" ? answer.reason : `added after ${tookMs} ms`;
    const problem = `${place.ip} on ${place.nic}: ${reason}`;
    return goOn(state, { ...holding, lease: null, left }, inVain(requestId, problem));
  }
  if (!answer.prefixLengths.includes(request.prefixLength)) {
    // Only a new child process sees an interface that was recreated under its old name.
    if (!turn.isFresh) return goOn(state, holding, { ...turn, isFresh: true });
    const problem = named(answer.problem ?? "the kernel does not show it");
    return finish(state, holding, tellHeld(requestId, problem));
  }
  const lease = leaseOf(request, writtenAt);
  const held = { ...holding, lease, left: null };
  // The agent stopped answering, or this node left or gave way, while the address was added.
  const refusal = refuseUse(state, "renew", FRESH);
  if (refusal !== null) return goOn(state, held, inVain(requestId, refusal));
  const isOwn = requestId === AHEAD_REQUEST_ID || isRestoring(turn);
  return finish(state, held, isOwn ? [{ kind: "announce", request }] : tellHeld(requestId, null));
}

/** The lease of an address that has just been added. */
export function leaseOf(request: Lease["request"], writtenAt: Instant): Lease {
  const renewAfter = writtenAt + RENEW_AFTER_MS;
  // An address that is to stay gets its unlimited lifetime with the first renewal.
  const usual = { isEndless: false, isLong: false };
  return { request, heldAt: writtenAt, renewedAt: writtenAt, renewAfter, ...usual, renewal: null };
}

function endRemoving(
  state: Guard,
  {
    holding,
    turn,
    answer,
  }: {
    readonly holding: Holding;
    readonly turn: TurnOf<"remove">;
    readonly answer: KernelAnswer;
  },
): GuardStep {
  const { cause, triesLeft } = turn;
  const shown = answer.kind === "answered" ? answer.prefixLengths : null;
  if (shown?.length === 0) {
    return finish(state, { ...holding, left: null }, tellRemoved(holding.place, cause, null));
  }
  if (triesLeft > 1) {
    const prefixLengths = shown ?? turn.prefixLengths;
    return goOn(state, holding, { ...turn, triesLeft: triesLeft - 1, prefixLengths });
  }
  const { place } = holding;
  const problem = `${place.ip} on ${place.nic}: could not be deleted`;
  return finish(state, holding, tellRemoved(place, cause, problem));
}

function endExtending(
  state: Guard,
  {
    holding,
    turn,
    answer,
  }: {
    readonly holding: Holding;
    readonly turn: TurnOf<"extend">;
    readonly answer: KernelAnswer;
  },
  now: Instant,
): GuardStep {
  const { lease, hasSeen } = turn;
  if (hasSeen) {
    // The line waited in a pipe: if it waited too long, the address was added again.
    const isLate = answer.kind !== "refused" && now - lease.renewedAt > lifetimeMs(state);
    return isLate
      ? goOn(state, holding, removal({ kind: "all", reason: null }))
      : finish(state, holding, []);
  }
  if (answer.kind !== "answered") return finish(state, holding, []);
  const isThere = answer.prefixLengths.includes(lease.request.prefixLength);
  if (isThere) return goOn(state, holding, { ...turn, hasSeen: true });
  return finish(state, { ...holding, left: null }, []);
}

function removal(cause: RemovalCause): Turn {
  return { kind: "remove", cause, triesLeft: REMOVE_TRIES, prefixLengths: [] };
}

function inVain(requestId: number, problem: string): Turn {
  return removal({ kind: "addedInVain", requestId, problem });
}

function tellHeld(requestId: number, problem: string | null): readonly GuardEffect[] {
  return [{ kind: "report", report: { kind: "leaseHeld", requestId, problem } }];
}

function tellLate(requestId: number, problem: string, isOutdated: boolean): readonly GuardEffect[] {
  const failure = { problem, isLate: true, ...(isOutdated && { isOutdated }) } as const;
  return [{ kind: "report", report: { kind: "leaseHeld", requestId, ...failure } }];
}

function tellRemoved(
  { ip, nic }: AddressPlace,
  cause: RemovalCause,
  problem: string | null,
): readonly GuardEffect[] {
  switch (cause.kind) {
    case "asked":
      return [
        { kind: "report", report: { kind: "leaseReleased", requestId: cause.requestId, problem } },
      ];
    case "addedInVain":
      return tellLate(cause.requestId, cause.problem, true);
    case "lost":
    case "all": {
      if (cause.reason === null) return [];
      const reason = problem === null ? cause.reason : `${cause.reason}; ${problem}`;
      const removed =
        cause.kind === "lost" && cause.wasRemoved ? { wasRemoved: true as const } : {};
      return [{ kind: "report", report: { kind: "leaseLost", ip, nic, reason, ...removed } }];
    }
  }
}

/** Finds what is known of a place; an empty holding, if nothing is. */
export function find({ holdings }: Guard, place: AddressPlace): Holding {
  const found = holdings.find((each) => each.place.name === place.name);
  return found ?? { place, lease: null, left: null, turns: [], taskId: null };
}

/** Replaces what is known of a place; a place of which nothing is left is forgotten. */
export function put(state: Guard, holding: Holding): Guard {
  const { lease, left, turns, place } = holding;
  const isOver = lease === null && left === null && turns.length === 0;
  const index = state.holdings.findIndex((each) => each.place.name === place.name);
  if (index < 0) return isOver ? state : { ...state, holdings: [...state.holdings, holding] };
  const holdings = isOver
    ? state.holdings.toSpliced(index, 1)
    : state.holdings.with(index, holding);
  return { ...state, holdings };
}

function endLease(holding: Holding): Holding {
  if (holding.lease === null) return holding;
  const { prefixLength } = holding.lease.request;
  return { ...holding, lease: null, left: { prefixLength } };
}
