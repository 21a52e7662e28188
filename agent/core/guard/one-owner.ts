// Ends split brain, whatever has caused it, without needing heartbeat tokens or a working agent.
// While the hosts cannot be sure who owns the addresses, each broadcasts hold notices for its own
// twice a second (choose-notices.ts). A host that receives a notice for an address that it holds
// too applies judge-notices.ts, and one of the two hosts removes the address.
//
// An address that was given up is "ceded": the agent does not start it again until the peer's
// notices have stopped, or the two agents agree on the owners.

import { andThen, type Instant, sortedText, unchanged } from "../../../base/index.ts";
import { type AddressPlace, type HoldNotice, isSameRing, type OwnersView } from "../model/index.ts";
import { decideAndApply } from "./apply-verdict.ts";
import { announceAll } from "./assigned-addresses.ts";
import {
  indexNotices,
  listNoticesToListenFor,
  listNoticesToSend,
  MANY,
  type NoticeIndex,
  noticeKey,
  RESTARTED,
  ROUND_MS,
} from "./choose-notices.ts";
import { listDisputed } from "./disputed-addresses.ts";
import type { Guard, GuardStep, Holding, Owning } from "./guard.ts";
import { type GuardEffect, type GuardEvent, reportToAgent } from "./guard-events.ts";
import { isHoldingUnattended, isUnverified } from "./guard-queries.ts";
import { type Candidate, type Judgement, judgeAddress } from "./judge-notices.ts";

/** The delay before the first notices. A late token usually arrives by then, and none are sent. */
const FIRST_ROUND_MS = 250;
/**
 * An address that was given up to the peer counts as free after this long without a notice for it.
 * This is longer than `CONTEST_MS`, during which the peer holds the address but sends no notices.
 */
const CEDED_MS = 3000;
/**
 * A ceded address counts as free only after this longer silence if the peer has so many addresses
 * that it sends their notices in batches.
 */
const CEDED_IN_BATCHES_MS = 30_000;
/**
 * A deaf host that restarts an address falls silent for a moment, which its peer would mistake for
 * giving way. So it broadcasts a notice about the restart. A host that has received a notice from
 * its peer within this time is not deaf, and sends no such notice.
 */
const HEARS_PEER_MS = 10_000;
/**
 * When an isolated peer takes an address too, this host announces it again in these rounds to win
 * the clients back: at once, and again after the peer's last announcement.
 */
const ANNOUNCING_ROUNDS = [1, 3];

/** Applies a change, and schedules rounds of notices if the owners are now in doubt. */
export function updateOwning(state: Guard, change: Partial<Owning>, now: Instant): GuardStep {
  const next = withOwning(state, change);
  const { roundAt, isListening } = next.owning;
  if (isInDoubt(next)) {
    return unchanged(withOwning(next, { roundAt: roundAt ?? now + FIRST_ROUND_MS }));
  }
  // A host that is listening needs one more round to stop. A standby runs no rounds, so its timer
  // is cleared here; a stale timer would start a round in the middle of its next takeover.
  const agreed = { roundAt: isListening ? roundAt : null, firstHeldAt: {}, peerHeardAt: null };
  return unchanged(withOwning(next, agreed));
}

/**
 * Stores the agent's view of the owners, and removes the addresses that the agent has yielded to
 * the peer. They are not on a shared segment, so no notice from the peer would ever remove them.
 */
export function acceptView(state: Guard, view: OwnersView, now: Instant): GuardStep {
  const places = state.holdings
    .filter(({ lease, place }) => lease !== null && view.yielded?.includes(place.address))
    .map(({ place }) => place);
  const lastAgreedIn = view.agreedIn ?? state.owning.lastAgreedIn;
  return andThen(updateOwning(state, { ...view, lastAgreedIn }, now), (next) =>
    giveWay(next, places, now),
  );
}

/** Gives up addresses that the peer's tokens still list at the deadline (disputed-addresses.ts). */
export function cedeDisputed(state: Guard, now: Instant): GuardStep {
  const { disputedUntil, peer } = state.fallback;
  if (disputedUntil === null || state.isLeaving) return unchanged(state);
  // Act only on a token that arrived after the deadline. If the network has failed again, the peer
  // may have given way already without this host hearing of it.
  if (peer.listedAt === undefined || peer.listedAt < disputedUntil) return unchanged(state);
  const places = listDisputed(state);
  const ceded = [...state.owning.ceded, ...places.map((place) => ({ place, heardAt: now }))];
  const noted = withOwning(state, { ceded });
  const reported = { state: noted, effects: places.length > 0 ? [reportOwners(noted, [])] : [] };
  return andThen(reported, (next) => giveWay(next, places, now));
}

/** When `runRound` must be called next, or null if there are no notices to send or listen for. */
export function roundDueAt({ owning, holdings, isLeaving }: Guard): Instant | null {
  const hasWork = holdings.length > 0 || owning.ceded.length > 0 || owning.isListening;
  return hasWork && !isLeaving ? owning.roundAt : null;
}

/** If a round is due, sends notices for this host's addresses, and queries the peer's notices. */
export function runRound(state: Guard, now: Instant): GuardStep {
  const dueAt = roundDueAt(state);
  if (dueAt === null || now < dueAt) return unchanged(state);
  if (!isInDoubt(state)) return stopRounds(withOwning(state, { roundAt: null }));
  const candidates = listCandidates(state).map(({ place }) => place);
  const { ceded, round } = state.owning;
  if (candidates.length + ceded.length === 0) return stopRounds(state);
  const restarts = listRestartNotices(state, now);
  const heldAts = listHeld(state).map(({ place, lease }) => [place.name, lease?.heldAt ?? now]);
  const next = withOwning(state, {
    roundAt: now + ROUND_MS,
    lastRoundAt: now,
    round: round + 1,
    isListening: true,
    firstHeldAt: { ...Object.fromEntries(heldAts), ...state.owning.firstHeldAt },
    restartSentAt: restarts.length > 0 ? now : state.owning.restartSentAt,
  });
  const exchange = {
    kind: "exchangeNotices",
    send: [...listOwnNotices(state, candidates, now), ...restarts],
    listenFor: listNoticesToListenFor([...candidates, ...ceded.map(({ place }) => place)]),
  } as const;
  return { state: next, effects: [exchange] };
}

/** Judges each address by the peer's notices, removes those that lose, and informs the agent. */
export function acceptNotices(
  state: Guard,
  { heard, queriedAt }: GuardEvent & { readonly kind: "noticesHeard" },
  now: Instant,
): GuardStep {
  if (!isInDoubt(state) || state.isLeaving) return unchanged(state);
  const notices = indexNotices(heard, queriedAt);
  const peerHasManyAt = heard.some(({ addresses }) => addresses === MANY) ? now : null;
  const judged = listCandidates(state).map((one) => ({
    ...one,
    ...judgeAddress(state, one, notices, now),
  }));
  const isHeard = judged.some(({ place }) => notices.has(noticeKey(place)));
  const peerHeardAt = isHeard ? now : state.owning.peerHeardAt;
  const placesWith = (result: Judgement["result"]): readonly AddressPlace[] =>
    judged.filter((each) => each.result === result).map(({ place }) => place);
  const lost = placesWith("givesWay");
  const ceded = [
    ...listStillCeded(withOwning(state, { peerHasManyAt }), notices, now),
    ...lost.map((place) => ({ place, heardAt: now })),
  ];
  const contests = judged.flatMap(({ place, contest }) =>
    contest === null ? [] : [{ ...contest, place }],
  );
  const defended = placesWith("defends");
  const isolatedRounds = countIsolatedRounds(state, defended, notices);
  const announced = ANNOUNCING_ROUNDS.includes(isolatedRounds) ? defended : [];
  const stayed = [...placesWith("stays"), ...announced].map(({ ip }) => ip);
  const isNews = lost.length + stayed.length > 0 || ceded.length !== state.owning.ceded.length;
  const noted = withOwning(state, { ceded, contests, peerHasManyAt, peerHeardAt, isolatedRounds });
  const reported = { state: noted, effects: isNews ? [reportOwners(noted, stayed)] : [] };
  const released = andThen(reported, (next) => giveWay(next, lost, now));
  // A working agent announces the addresses that stay. Without one, the guard has to do it.
  return andThen(released, (next) =>
    stayed.length > 0 && isHoldingUnattended(next) ? announceAll(next) : unchanged(next),
  );
}

/**
 * Counts the rounds in a row in which an isolated peer holds an address of this host. The count
 * starts again if the peer restarts the address, because the peer then announces it again.
 */
function countIsolatedRounds(
  { owning }: Guard,
  defended: readonly AddressPlace[],
  notices: NoticeIndex,
): number {
  if (defended.length === 0) return 0;
  const hasRestarted = defended.some(({ nic }) =>
    notices.has(noticeKey({ nic, address: RESTARTED })),
  );
  return hasRestarted ? 1 : owning.isolatedRounds + 1;
}

/** True if split brain is possible: tokens are late, or the agents have not agreed in this ring. */
function isInDoubt({ owning: { isPeerLate, agreedIn }, ring }: Guard): boolean {
  return isPeerLate || agreedIn === null || ring === null || !isSameRing(agreedIn, ring);
}

/**
 * The held addresses that notices apply to. Addresses in a handover or on the loopback interface
 * are left out, because both hosts may have them. So are addresses that may have expired (overdue,
 * or adopted and not yet verified), because the peer must not give way to an address that is gone.
 */
function listHeld(state: Guard): readonly Holding[] {
  const { holdings, owning } = state;
  return holdings
    .filter((holding) => !isUnverified(state, holding) && holding.lease?.overdue === undefined)
    .filter(
      ({ lease, place }) =>
        lease !== null && place.nic !== "lo" && !owning.handed.includes(place.address),
    );
}

/** The addresses to judge: those held here, and contested ones that are down at the moment. */
function listCandidates(state: Guard): readonly Candidate[] {
  const held = listHeld(state).map(({ place, lease }) => ({
    place,
    heldAt: lease?.heldAt ?? null,
  }));
  const names = new Set(held.map(({ place }) => place.name));
  const removed = state.owning.contests.filter(({ place }) => !names.has(place.name));
  return [...held, ...removed.map(({ place }) => ({ place, heldAt: null }))];
}

/**
 * This host's notices for the round. Contested addresses get none, or both hosts might give way.
 */
function listOwnNotices(
  { owning: { contests, round, tookOver, peerHasManyAt } }: Guard,
  places: readonly AddressPlace[],
  now: Instant,
): readonly HoldNotice[] {
  const uncontested = places.filter(({ name }) => contests.every((one) => one.place.name !== name));
  const peerHasMany = peerHasManyAt !== null && now - peerHasManyAt < CEDED_MS;
  return listNoticesToSend(uncontested, { round, tookOver, peerHasMany });
}

/**
 * One `RESTARTED` notice for each interface on which an address was added again since the last
 * round. Without it, the peer would mistake the gap in the notices for this host giving way.
 */
function listRestartNotices(state: Guard, now: Instant): readonly HoldNotice[] {
  const { firstHeldAt, lastRoundAt, peerHeardAt, tookOver } = state.owning;
  if (peerHeardAt !== null && now - peerHeardAt < HEARS_PEER_MS) return [];
  const nics = listHeld(state)
    .filter(
      ({ place, lease }) =>
        lease !== null && lease.heldAt > lastRoundAt && place.name in firstHeldAt,
    )
    .map(({ place }) => place.nic);
  return sortedText(new Set(nics)).map((nic) => ({ nic, addresses: RESTARTED, tookOver }));
}

/** The addresses given up earlier that the peer still seems to hold, judging by its notices. */
function listStillCeded(state: Guard, notices: NoticeIndex, now: Instant): Owning["ceded"] {
  const { ceded, peerHasManyAt } = state.owning;
  const limitMs = peerHasManyAt === null ? CEDED_MS : CEDED_IN_BATCHES_MS;
  const held = new Set(listHeld(state).map(({ place }) => place.name));
  return ceded
    .map(({ place, heardAt }) => ({ place, heardAt: notices.get(noticeKey(place))?.at ?? heardAt }))
    .filter(({ place, heardAt }) => now - heardAt < limitMs && !held.has(place.name));
}

/** Stops sending and listening for notices, and forgets all contested and ceded addresses. */
function stopRounds(state: Guard): GuardStep {
  const { ceded, isListening } = state.owning;
  const next = withOwning(state, {
    ceded: [],
    contests: [],
    isListening: false,
    isolatedRounds: 0,
  });
  const effects: GuardEffect[] = isListening ? [{ kind: "stopNotices" }] : [];
  if (ceded.length > 0) effects.push(reportOwners(next, []));
  return { state: next, effects };
}

function reportOwners({ owning }: Guard, stayed: readonly string[]): GuardEffect {
  const ceded = owning.ceded.map(({ place: { ip, nic } }) => ({ ip, nic }));
  return reportToAgent({ kind: "ownersChanged", ceded, stayed });
}

function giveWay(state: Guard, places: readonly AddressPlace[], now: Instant): GuardStep {
  if (places.length === 0) return unchanged(state);
  return decideAndApply(state, { kind: "outranked", places }, now);
}

function withOwning(state: Guard, change: Partial<Owning>): Guard {
  return { ...state, owning: { ...state.owning, ...change } };
}
