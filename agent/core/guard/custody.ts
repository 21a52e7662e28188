// The states of the guard (docs/develop/ownership.md). In each, decide-custody.ts says what happens
// to the addresses, and this file carries that out.
//
//   attended ──the agent ends, and is restarted──▶ keeping ──its time is up──▶ offering
//   attended ──the agent hangs, or ends for good────────────────────────────▶ offering
//   keeping, offering ──no address is left──▶ released ──restore──▶ offering
//   released ──they have moved for good──▶ standby ◀──the agent fails, no address── attended
//   any ──the agent answers, or the next guard adopts the record──▶ attended
//
// Only the peer's agent can accept, after it has seen the offer. So a fault that stops both
// agents at once releases nothing.

import { andThen, earliest, type Instant, unchanged } from "../../../base/index.ts";
import {
  type AddressPlace,
  type KeepingTerms,
  type PeerGuardView,
  TWO_OWNERS_MAX_MS,
} from "../model/index.ts";
import {
  decideCustody,
  holdsAny,
  listShared,
  REASONS,
  type Trigger,
  type Verdict,
} from "./decide-custody.ts";
import { listUnsettled, timeDispute } from "./disputed-addresses.ts";
import { findRight, isGateOpen } from "./gate.ts";
import {
  type Absence,
  type Assignment,
  type Guard,
  type GuardStep,
  heldAddresses,
  isKeeper,
  isUnseen,
  listLeased,
  listMissing,
  NO_ATTEMPT,
  needsNoRenewal,
  withCustody,
} from "./guard.ts";
import { refuseRenewal } from "./renew-leases.ts";
import { advanceAttempt, restore, settleUndertaking } from "./restore-addresses.ts";
import { RIGHT_EXPIRED, releasePlaces } from "./take-turns.ts";

/** A member gets this long to accept before this node leaves the ring. */
const ACCEPT_WAIT_MS = 250;
/** Notices end two owners before this time, on networks that carry them. */
const SHARED_MAX_MS = 2000;
/** Time for the peer to hear that this agent has failed, so that only one of them gives way. */
const SHARED_MIN_MS = 250;

/** True when the guard goes on without its agent, instead of releasing or ending at once. */
export function mayKeep({ custody, feeding, isLeaving }: Guard): boolean {
  return custody.mayKeep && !custody.isPeerOlder && feeding === "off" && !isLeaving;
}

/**
 * True when a guard without addresses outlives its agent. The owner needs its undertaking to
 * restore an address, and with a witness has to hear that it takes nothing.
 */
export function isNeededByPeer(state: Guard): boolean {
  const isEchoNeeded = state.settings.isSupervised && findRight(state).limit !== null;
  const isNeeded = state.custody.restorable.length > 0 || isEchoNeeded;
  return isNeeded && mayKeep(state) && !state.holdings.some((one) => needsNoRenewal(state, one));
}

/** The agent hangs or has ended. Its successor is awaited for `graceMs` before any offer. */
export function becomeUnattended(
  state: Guard,
  {
    reason,
    hasEnded,
    graceMs,
  }: Pick<Absence, "reason" | "hasEnded"> & { readonly graceMs: number },
  now: Instant,
): Guard {
  const leased = mayKeep(state) ? listAssignments(state) : [];
  const assigned = mayKeep(state) ? [...leased, ...listMissing(state)] : [];
  const name = leased.length === 0 ? "released" : graceMs > 0 ? "keeping" : "offering";
  const leavesRingAt = name === "offering" && state.isPeerHeard ? now + ACCEPT_WAIT_MS : now;
  const phase: Absence = { name, reason, hasEnded, offersAt: now + graceMs, leavesRingAt };
  const watch = { ...state.watch, isUnwell: true, hasAnswered: false };
  return withCustody({ ...state, watch }, { phase, assigned });
}

/** The agent answers again. */
export function becomeAttended(state: Guard): Guard {
  return withCustody(state, {
    phase: { name: "attended" },
    attempt: NO_ATTEMPT,
    isServerDown: false,
    sharedUntil: null,
    decision: null,
    told: "",
  });
}

/** The peer hears of it once the kernel has confirmed the removals. */
function becomeReleased(state: Guard, phase: Absence): Guard {
  const next = withCustody(state, {
    phase: { ...phase, name: "released" },
    attempt: NO_ATTEMPT,
    sharedUntil: null,
    told: "",
  });
  if (!phase.hasEnded || isNeededByPeer(state)) return { ...next, isUnwellUntold: true };
  return { ...next, isLeaving: true, farewell: { as: "unwell", keepsAddresses: false } };
}

/** Ends every step of the guard: gathers the facts, decides, acts, and updates the tokens. */
export function settleCustody(given: Guard, now: Instant): GuardStep {
  if (given.isLeaving) return unchanged(given);
  const state = timeDispute(noteShared(settleUndertaking(given, now), now), now);
  const gathered = state.custody.phase.name === "attended" ? unchanged(state) : gather(state, now);
  const acted = andThen(gathered, (next) => enforceCustody(next, null, now));
  return andThen(acted, (next) => tellCustody(next, now));
}

function gather(state: Guard, now: Instant): GuardStep {
  const shared = trackShared(advancePhase(state, now), now);
  const told = andThen(shared, (next) => reportExpiry(next, now));
  return andThen(told, (next) => advanceAttempt(next, now));
}

/** An agent that hangs will read of the peer's loss late, and would count its grace from then. */
function reportExpiry(state: Guard, now: Instant): GuardStep {
  const { phase } = state.custody;
  if (phase.name === "attended" || phase.hasEnded) return unchanged(state);
  const isExpired = !isGateOpen(state, now);
  if (isExpired === (phase.isExpired ?? false)) return unchanged(state);
  return {
    state: withCustody(state, { phase: { ...phase, isExpired } }),
    effects: isExpired ? [RIGHT_EXPIRED] : [],
  };
}

function advancePhase(state: Guard, now: Instant): Guard {
  const { phase } = state.custody;
  if (phase.name === "keeping" && now >= phase.offersAt) {
    return withCustody(state, { phase: { ...phase, name: "offering" } });
  }
  if (phase.name !== "released" || listMissing(state).length > 0) return state;
  return withCustody(state, { phase: { ...phase, name: "standby" } });
}

/** Two owners count from the first token that shows them, whenever the agents fail. */
function noteShared(state: Guard, now: Instant): Guard {
  const { peer, sharedSince } = state.custody;
  const isKnown = sharedSince !== null && now - sharedSince < TWO_OWNERS_MAX_MS;
  if (isKnown || peer.holds.length === 0 || listShared(state).length === 0) return state;
  return withCustody(state, { sharedSince: now });
}

/** Times two owners. The host that stays announces its addresses, as its agent would. */
function trackShared(state: Guard, now: Instant): GuardStep {
  const isShared = listShared(state).length > 0;
  const { sharedSince, sharedUntil } = state.custody;
  if (isShared === (sharedUntil !== null)) return unchanged(state);
  const dueAt = Math.max((sharedSince ?? now) + SHARED_MAX_MS, now + SHARED_MIN_MS);
  const next = withCustody(state, { sharedUntil: isShared ? dueAt : null });
  return isShared ? unchanged(next) : announceAll(next);
}

/** Sends gratuitous ARP for the addresses on a segment. */
export function announceAll(state: Guard): GuardStep {
  const effects = listAssignments(state)
    .filter(({ place }) => state.custody.restorable.includes(place.address))
    .map(({ request }) => ({ kind: "announce", request }) as const);
  return { state, effects };
}

/** Asks `decideCustody`, and carries out its verdict. */
export function enforceCustody(state: Guard, trigger: Trigger | null, now: Instant): GuardStep {
  const verdict = decideCustody(state, trigger, now);
  const { phase } = state.custody;
  if (phase.name === "attended") {
    return verdict.action === "keep" ? unchanged(state) : release(state, verdict, now);
  }
  return andThen(publish(state, verdict), (next) => {
    if (verdict.action === "keep") return unchanged(next);
    if (verdict.action === "release") return release(next, verdict, now);
    return andThen(restore(next, verdict, now), (adding) =>
      unchanged(withCustody(adding, { phase: { ...phase, name: "offering" } })),
    );
  });
}

function release(state: Guard, verdict: Verdict, now: Instant): GuardStep {
  const { phase } = state.custody;
  const isExpired = verdict.reason === "witnessExpired" && phase.name === "attended";
  const step = andThen({ state, effects: isExpired ? [RIGHT_EXPIRED] : [] }, (next) =>
    releasePlaces(next, verdict.places, explainRelease(state, verdict, now)),
  );
  if (phase.name === "attended" || !isKeeper(state) || state.isLeaving) return step;
  return holdsAny(step.state) ? step : { ...step, state: becomeReleased(step.state, phase) };
}

/** The reason for the agent's log; null: no agent will read it. */
function explainRelease(state: Guard, { reason }: Verdict, now: Instant): string | null {
  const { phase } = state.custody;
  if (state.isLeaving || reason === "lost") return null;
  if (phase.name !== "attended") return `${phase.reason}; ${REASONS[reason]}`;
  if (reason !== "evicted") return REASONS[reason];
  // After a pause the leases have ended as well, which is the more telling reason.
  const refusals = state.holdings.map(({ lease }) => lease && refuseRenewal(state, lease, now));
  return refusals.find((text) => text !== null) ?? REASONS[reason];
}

/** Records a new verdict for the status. Those that nobody would expect are logged too. */
function publish(state: Guard, { action, reason, places }: Verdict): GuardStep {
  const { decision: before, phase } = state.custody;
  const isStillGone = action === "release" && places.length === 0 && !isKeeper(state);
  const words = isStillGone ? `it is not put back while ${REASONS[reason]}` : REASONS[reason];
  const decision = { action, reason: words };
  const isSame = before?.action === action && before.reason === decision.reason;
  if (isSame || (isStillGone && listMissing(state).length === 0)) return unchanged(state);
  const next = withCustody(state, { decision });
  // Every restart of the agent, and every offer that is accepted, passes through these.
  const isUsual = isStillGone
    ? reason === "noUndertaking" || reason === "heldElsewhere"
    : action === "keep" && phase.name === "keeping";
  if (isUsual) return unchanged(next);
  return { state: next, effects: [{ kind: "report", report: { kind: "decided", ...decision } }] };
}

/** The next time at which the custody changes by itself; null: none. */
export function custodyDueAt({ custody, watch }: Guard): Instant | null {
  const { phase, sharedUntil, attempt } = custody;
  if (phase.name === "attended") return null;
  const times = [phase.offersAt, phase.leavesRingAt, sharedUntil, attempt.dueAt];
  return earliest(times.filter((at) => at !== null && at > watch.lookedAt));
}

/** Has the tokens state this guard's facts, unless two working agents have settled the owners. */
function tellCustody(state: Guard, now: Instant): GuardStep {
  const { phase, peer, told, undertaking, attempt, isServerDown, cloned } = state.custody;
  const isAttended = phase.name === "attended";
  const isPeerKeeper = peer.offerState === "keeps" || peer.offerState === "offers";
  const namesAll = !isAttended || isPeerKeeper || undertaking !== null;
  const isApart = !state.isPeerHeard && state.holdings.length > 0;
  const isNamed = namesAll || isApart || listUnsettled(state).length > 0;
  if (state.isLeaving || state.isUnwellUntold || (!isNamed && told === "")) return unchanged(state);
  const exclusive = (isNamed ? listLeased(state) : [])
    .filter((one) => !isUnseen(state, one))
    .filter(
      ({ place: { address } }) =>
        !cloned.includes(address) && !state.owning.handed.includes(address),
    )
    .map(({ place }) => place.ip);
  const holds = namesAll ? listNamed(state) : exclusive;
  const stance = phase.name === "keeping" ? "keeps" : phase.name === "offering" ? "offers" : null;
  const isAway = !isAttended && (now >= phase.leavesRingAt || !state.isPeerHeard);
  const isAsking = attempt.step === "asking" && undertaking === null;
  const notice = isAsking ? "asks" : isServerDown && stance !== null ? "serverDown" : null;
  const isolation = state.owning.tookOver === "isolated" && holds.length > 0 ? "isolated" : null;
  const signal = undertaking === "given" ? "undertakes" : (notice ?? isolation);
  const isPlain = !namesAll && holds.length === 0;
  const text = isPlain ? "" : [stance, isAway, signal, exclusive.length, ...holds].join(" ");
  if (text === told) return unchanged(state);
  return {
    state: withCustody(state, { told: text }),
    effects: [{ kind: "guardFactsChanged", stance, isAway, holds, exclusive, signal }],
  };
}

/**
 * An address whose removal is unconfirmed is named only where the peer relies on its absence.
 * Otherwise a guard that serves would give way to one that has expired, or is about to.
 */
function listNamed(state: Guard): readonly string[] {
  const { phase, undertaking } = state.custody;
  if (phase.name !== "attended" || undertaking !== null) return heldAddresses(state);
  return state.holdings
    .filter(({ lease, turns }) => lease !== null || turns[0]?.kind === "add")
    .map(({ place }) => place.ip);
}

/** Takes in the agent's terms, and removes adopted addresses that it does not want. */
export function acceptTerms(state: Guard, { unconfirmed, ...terms }: KeepingTerms): GuardStep {
  const { adopted, peer } = state.custody;
  const unwanted = adopted.filter(({ address }) => unconfirmed?.includes(address) === false);
  const isPeerFenced = terms.isPeerFenced === true && peer.offerState === "silent";
  const told = withCustody(state, { ...terms, isPeerFenced });
  return releasePlaces(unwanted.reduce(noteAsked, told), unwanted, null);
}

/** Takes in the peer's last token. Any token ends the belief that it is fenced. */
export function notePeer(state: Guard, peer: PeerGuardView): Guard {
  if (peer.offerState === "silent") return withCustody(state, { peer });
  return withCustody(state, {
    peer,
    isPeerOlder: peer.offerState === "older",
    isPeerFenced: false,
  });
}

/** The agent has asked for this address, or for its release. */
export function noteAsked(state: Guard, { name }: AddressPlace): Guard {
  const { adopted, assigned } = state.custody;
  if (adopted.length + assigned.length === 0) return state;
  return withCustody(state, {
    adopted: adopted.filter((place) => place.name !== name),
    assigned: assigned.filter(({ place }) => place.name !== name),
  });
}

/** The agent has read all reports up to a ping, so it deals with what was lost before. */
export function noteAgentCurrent(state: Guard): Guard {
  const { assigned, wasRestored } = state.custody;
  const leased = listLeased(state);
  const hasMet = wasRestored && state.isPeerHeard && state.owning.agreedIn !== null;
  const isSame = leased.every(({ place }, at) => place === assigned[at]?.place);
  if (isSame && leased.length === assigned.length && !hasMet) return state;
  return withCustody(state, {
    assigned: listAssignments(state),
    wasRestored: wasRestored && !hasMet,
  });
}

function listAssignments(state: Guard): readonly Assignment[] {
  return listLeased(state).flatMap(({ place, lease }) =>
    lease === null ? [] : { place, request: lease.request },
  );
}
