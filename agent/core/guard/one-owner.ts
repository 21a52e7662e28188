// The rule that ends two owners of an address, whatever has caused them: a host that hears its peer
// hold the address gives way. The tie-break says who does so first (docs/develop/ownership.md).
//
//   held ──hears the peer, which stays before this node──────────────────────▶ ceded
//   held ──hears the peer, and stays before it──▶ contested ──still hears it──▶ ceded
//   contested ──the peer has fallen silent──▶ held
//   ceded ──the peer has fallen silent, or the nodes agree──▶ free for the agent
//
// A contested address is not named in notices. So the peer has either given way before this node
// does, or has nothing to give way to: never both. test/host/model/one-owner.pml checks that.
//
// An isolated peer begins no contest: this host stays, and announces the address again.
//
// A restart of the address does not begin the rule again. A contest goes on while the address is
// down. A host that has heard nothing says that it has restarted, and the peer gives way at once.

import { andThen, type Instant, sortedText, unchanged } from "../../../base/index.ts";
import {
  type AddressPlace,
  type HeardNotice,
  type HoldNotice,
  isSameRing,
  type OwnerRank,
  type OwnersView,
  staysBefore,
  type TookOver,
} from "../model/index.ts";
import { announceAll, enforceCustody } from "./custody.ts";
import { listDisputed } from "./disputed-addresses.ts";
import {
  type Guard,
  type GuardEffect,
  type GuardEvent,
  type GuardStep,
  type Holding,
  isKeeper,
  isUnseen,
  type Owning,
} from "./guard.ts";

/** Time between two rounds of saying and listening. */
export const ROUND_MS = 500;
/** Time before the first round: most doubts are over by then, and cost nothing. */
const FIRST_ROUND_MS = 250;
/** An older notice makes nobody give way. */
const FRESH_MS = 800;
/** A peer that still holds an address this long after this node last named it does not hear it. */
const UNHEARD_MS = FRESH_MS + 100;
/** By then such a peer has been heard again. */
const CONTEST_MS = 1400;
/** Silence after which the peer no longer holds a ceded address; longer than its own contest. */
const CEDED_MS = 3000;
/** The same while it names its many addresses in turn. */
const CEDED_IN_TURN_MS = 30_000;
/** Addresses that one round names, unless the peer is heard: each notice is a broadcast. */
export const NAMED_MAX = 20;
/** The notice with which a host promises to ignore the peer's notices for `UNHEARD_MS`. */
const RESTARTED = "restarted";
/** A host that has heard the peer within this time is not deaf, and makes no such promise. */
const HEARS_MS = 10_000;
/** The rounds in which an isolated peer is answered: at once, and after its last announcement. */
const ANNOUNCING_ROUNDS = [1, 3];
/** Every way in which the peer may have come by an address. */
const RANKS: readonly TookOver[] = [false, true, "unheard", "isolated"];

/** Takes in the agent's view of the owners, or whether the peer's tokens come in time. */
export function noteOwning(state: Guard, change: Partial<Owning>, now: Instant): GuardStep {
  const next = { ...state, owning: { ...state.owning, ...change } };
  const { roundAt, isListening } = next.owning;
  // No round comes to a standby. One left from an old doubt would begin amid its takeover.
  const agreed = { roundAt: isListening ? roundAt : null, firstHeldAt: {}, peerHeardAt: null };
  if (!isInDoubt(next)) return unchanged(withOwning(next, agreed));
  return unchanged(withOwning(next, { roundAt: roundAt ?? now + FIRST_ROUND_MS }));
}

/** Takes in the agent's view. What it has yielded goes now, since no notice can be heard. */
export function acceptView(state: Guard, view: OwnersView, now: Instant): GuardStep {
  const places = state.holdings
    .filter(({ lease, place }) => lease !== null && view.yielded?.includes(place.address))
    .map(({ place }) => place);
  const lastAgreedIn = view.agreedIn ?? state.owning.lastAgreedIn;
  return andThen(noteOwning(state, { ...view, lastAgreedIn }, now), (next) =>
    giveWay(next, places, now),
  );
}

/** Gives up the disputed addresses when their time is up, as it would for the peer's notice. */
export function cedeDisputed(state: Guard, now: Instant): GuardStep {
  const { disputedUntil, peer } = state.custody;
  if (disputedUntil === null || state.isLeaving) return unchanged(state);
  // It takes a later token: after a new cut, the peer may have given way unheard.
  if (peer.listedAt === undefined || peer.listedAt < disputedUntil) return unchanged(state);
  const places = listDisputed(state);
  const ceded = [...state.owning.ceded, ...places.map((place) => ({ place, heardAt: now }))];
  const noted = withOwning(state, { ceded });
  const told = { state: noted, effects: places.length > 0 ? [tellAgent(noted, [])] : [] };
  return andThen(told, (next) => giveWay(next, places, now));
}

/** The latest time to call `runRound`; null: the nodes agree, or this one has nothing to say. */
export function roundDueAt({ owning, holdings, isLeaving }: Guard): Instant | null {
  const hasWork = holdings.length > 0 || owning.ceded.length > 0 || owning.isListening;
  return hasWork && !isLeaving ? owning.roundAt : null;
}

/** Says what is held here, and asks what the peer has said. */
export function runRound(state: Guard, now: Instant): GuardStep {
  const dueAt = roundDueAt(state);
  if (dueAt === null || now < dueAt) return unchanged(state);
  if (!isInDoubt(state)) return rest(withOwning(state, { roundAt: null }));
  const judged = listJudged(state).map(({ place }) => place);
  const { ceded, contests, round } = state.owning;
  if (judged.length + ceded.length === 0) return rest(state);
  const named = judged.filter(({ name }) => contests.every(({ place }) => place.name !== name));
  const restarts = listRestarts(state, now);
  const restartSaidAt = restarts.length > 0 ? now : state.owning.restartSaidAt;
  const heldAts = listHeld(state).map(({ place, lease }) => [place.name, lease?.heldAt ?? now]);
  const firstHeldAt = { ...Object.fromEntries(heldAts), ...state.owning.firstHeldAt };
  const said = { roundAt: now + ROUND_MS, saidAt: now, round: round + 1, isListening: true };
  const exchange = {
    kind: "exchangeNotices",
    say: [...listSaid(state, named, now), ...restarts],
    listenFor: listAwaited([...judged, ...ceded.map(({ place }) => place)]),
  } as const;
  return { state: withOwning(state, { ...said, firstHeldAt, restartSaidAt }), effects: [exchange] };
}

/** Draws the conclusions from what the peer has said. */
export function hearPeer(
  state: Guard,
  { heard, askedAt }: GuardEvent & { readonly kind: "noticesHeard" },
  now: Instant,
): GuardStep {
  if (!isInDoubt(state) || state.isLeaving) return unchanged(state);
  const notices = indexNotices(heard, askedAt);
  const hearsManyAt = heard.some(({ addresses }) => addresses === "") ? now : null;
  const judged = listJudged(state).map((one) => ({ ...one, ...judge(state, one, notices, now) }));
  const isHeard = judged.some(({ place }) => notices.has(keyOf(place)));
  const peerHeardAt = isHeard ? now : state.owning.peerHeardAt;
  const having = (verdict: Verdict["verdict"]): readonly AddressPlace[] =>
    judged.filter((each) => each.verdict === verdict).map(({ place }) => place);
  const given = having("givesWay");
  const ceded = [
    ...listStillCeded(withOwning(state, { hearsManyAt }), notices, now),
    ...given.map((place) => ({ place, heardAt: now })),
  ];
  const contests = judged.flatMap(({ place, contest }) =>
    contest === null ? [] : [{ ...contest, place }],
  );
  const defended = having("defends");
  const hasRestarted = defended.some(({ nic }) => notices.has(keyOf({ nic, address: RESTARTED })));
  const roundsBefore = hasRestarted ? 0 : state.owning.isolatedRounds;
  const isolatedRounds = defended.length === 0 ? 0 : roundsBefore + 1;
  const announced = ANNOUNCING_ROUNDS.includes(isolatedRounds) ? defended : [];
  const stayed = [...having("stays"), ...announced].map(({ ip }) => ip);
  const isNews = given.length + stayed.length > 0 || ceded.length !== state.owning.ceded.length;
  const noted = withOwning(state, { ceded, contests, hearsManyAt, peerHeardAt, isolatedRounds });
  return andThen({ state: noted, effects: isNews ? [tellAgent(noted, stayed)] : [] }, (next) =>
    andThen(giveWay(next, given, now), (rest) =>
      stayed.length > 0 && isKeeper(rest) ? announceAll(rest) : unchanged(rest),
    ),
  );
}

/** The newest notice of the peer for one address. */
interface LastNotice {
  readonly at: Instant;
  readonly tookOver: TookOver;
}

/** An address that the rule applies to. `heldAt` null: it was removed amid its contest. */
interface Judged {
  readonly place: AddressPlace;
  readonly heldAt: Instant | null;
}

interface Verdict {
  /** `stays`: the peer has stopped naming the address. `defends`: an isolated peer names it. */
  readonly verdict: "givesWay" | "stays" | "defends" | "none";
  readonly contest: { readonly namedAt: Instant; readonly heardAt: Instant } | null;
}

/** The rule, for one address. */
function judge(
  state: Guard,
  { place, heldAt }: Judged,
  notices: ReadonlyMap<string, LastNotice>,
  now: Instant,
): Verdict {
  const { owning, settings } = state;
  const notice = notices.get(keyOf(place));
  const contest = owning.contests.find((one) => one.place.name === place.name) ?? null;
  // A notice from before the address came here is no sign of two owners.
  const sinceAt = contest?.heardAt ?? owning.firstHeldAt[place.name] ?? heldAt ?? now;
  if (notice === undefined || notice.at <= sinceAt || now - notice.at > FRESH_MS) {
    if (contest === null) return { verdict: "none", contest };
    const { namedAt, heardAt } = contest;
    // A peer that has missed a round may stand still with its clock, and give way when it goes on.
    const isSilent = notice === undefined || owning.saidAt - notice.at > FRESH_MS;
    const isOver = now - namedAt >= CONTEST_MS || (isSilent && owning.hearsManyAt === null);
    return {
      verdict: heldAt === null ? "none" : "stays",
      contest: isOver ? null : { namedAt, heardAt },
    };
  }
  const here = rankOf(settings.localId, owning.tookOver);
  if (notice.tookOver === "isolated" && !here.isUnheard)
    return { verdict: "defends", contest: null };
  // An address that is down stays contested, and goes in the first round after its return.
  const waits = { verdict: "none", contest } as const;
  const giveUp: Verdict = heldAt === null ? waits : { verdict: "givesWay", contest: null };
  const there = rankOf(settings.peerId, notice.tookOver);
  if (staysBefore(there, here)) {
    const { restartSaidAt } = owning;
    const isIgnored = restartSaidAt !== null && notice.at - restartSaidAt <= UNHEARD_MS;
    return isIgnored ? { verdict: "none", contest: null } : giveUp;
  }
  const restart = notices.get(keyOf({ nic: place.nic, address: RESTARTED }));
  const hasRestarted = restart !== undefined && now - restart.at <= FRESH_MS;
  const namedAt = contest?.namedAt ?? owning.saidAt;
  const isUnheard = notice.at - namedAt > UNHEARD_MS;
  if (isUnheard || hasRestarted) return giveUp;
  return { verdict: "none", contest: { namedAt, heardAt: notice.at } };
}

function rankOf(nodeId: number, tookOver: TookOver): OwnerRank {
  return { nodeId, recency: tookOver === false ? 0 : 1, isUnheard: typeof tookOver === "string" };
}

/** False only while the peer's tokens come, and the agents have agreed in this very ring. */
function isInDoubt({ owning: { isPeerLate, agreedIn }, ring }: Guard): boolean {
  return isPeerLate || agreedIn === null || ring === null || !isSameRing(agreedIn, ring);
}

/**
 * The source of a handover holds its address on purpose, and every host has its own `lo`. An
 * overdue lease may have expired, and the peer must not give way to that.
 */
function listHeld(state: Guard): readonly Holding[] {
  const { holdings, owning } = state;
  return holdings
    .filter((holding) => !isUnseen(state, holding) && holding.lease?.overdue === undefined)
    .filter(
      ({ lease, place }) =>
        lease !== null && place.nic !== "lo" && !owning.handed.includes(place.address),
    );
}

function listJudged(state: Guard): readonly Judged[] {
  const held = listHeld(state).map(({ place, lease }) => ({
    place,
    heldAt: lease?.heldAt ?? null,
  }));
  const names = new Set(held.map(({ place }) => place.name));
  const removed = state.owning.contests.filter(({ place }) => !names.has(place.name));
  return [...held, ...removed.map(({ place }) => ({ place, heldAt: null }))];
}

/** A notice for each link with an address that has come back since the last round. */
function listRestarts(state: Guard, now: Instant): readonly HoldNotice[] {
  const { firstHeldAt, saidAt, peerHeardAt, tookOver } = state.owning;
  if (peerHeardAt !== null && now - peerHeardAt < HEARS_MS) return [];
  const nics = listHeld(state)
    .filter(
      ({ place, lease }) => lease !== null && lease.heldAt > saidAt && place.name in firstHeldAt,
    )
    .map(({ place }) => place.nic);
  return sortedText(new Set(nics)).map((nic) => ({ nic, addresses: RESTARTED, tookOver }));
}

/** Many addresses are named in turn, and all together in one notice for a peer with the same. */
function listSaid(
  { owning: { round, tookOver, hearsManyAt } }: Guard,
  places: readonly AddressPlace[],
  now: Instant,
): readonly HoldNotice[] {
  const isHeard = hearsManyAt !== null && now - hearsManyAt < CEDED_MS;
  const single = isHeard || places.length <= NAMED_MAX ? places : listTurn(places, round);
  return [
    ...single.map(({ nic, address }) => ({ nic, addresses: address })),
    ...(places.length > NAMED_MAX ? listTogether(places) : []),
  ].map(({ nic, addresses }) => ({ nic, addresses, tookOver }));
}

/**
 * The addresses of one round. Turns go A B C A B C D E F D E F: a peer that this host cannot hear
 * gives way only if an address is named again when its contest ends.
 */
function listTurn(places: readonly AddressPlace[], round: number): readonly AddressPlace[] {
  const gap = Math.ceil(CONTEST_MS / ROUND_MS);
  const turns = gap * Math.ceil(places.length / (gap * NAMED_MAX));
  const turn = (gap * Math.floor(round / (2 * gap)) + (round % gap)) % turns;
  const first = Math.floor((turn * places.length) / turns);
  return [...places, ...places].slice(first, first + NAMED_MAX);
}

function listAwaited(places: readonly AddressPlace[]): readonly HoldNotice[] {
  const single = places.map(({ nic, address }) => ({ nic, addresses: address }));
  // A single address needs no notice of all together, but the peer may have many.
  const together = listTogether(places).filter(
    ({ addresses }) => places.length > 1 || addresses === "",
  );
  const nics = sortedText(new Set(places.map(({ nic }) => nic)));
  const restarts = nics.map((nic) => ({ nic, addresses: RESTARTED }));
  return [...single, ...together, ...restarts].flatMap(({ nic, addresses }) =>
    RANKS.map((tookOver) => ({ nic, addresses, tookOver })),
  );
}

/** For each link: that there are many, and all of them at once. */
function listTogether(places: readonly AddressPlace[]): readonly Omit<HoldNotice, "tookOver">[] {
  return sortedText(new Set(places.map(({ nic }) => nic))).flatMap((nic) => {
    const addresses = places.filter((place) => place.nic === nic).map(({ address }) => address);
    return [
      { nic, addresses: "" },
      { nic, addresses: sortedText(new Set(addresses)).join(" ") },
    ];
  });
}

function indexNotices(
  heard: readonly HeardNotice[],
  askedAt: Instant,
): ReadonlyMap<string, LastNotice> {
  const notices = new Map<string, LastNotice>();
  for (const { nic, addresses, tookOver, agoMs } of heard.toSorted((a, b) => b.agoMs - a.agoMs)) {
    for (const address of addresses.split(" ")) {
      notices.set(keyOf({ nic, address }), { at: askedAt - agoMs, tookOver });
    }
  }
  return notices;
}

function keyOf({ nic, address }: Pick<AddressPlace, "nic" | "address">): string {
  return `${nic} ${address}`;
}

function listStillCeded(
  state: Guard,
  notices: ReadonlyMap<string, LastNotice>,
  now: Instant,
): Owning["ceded"] {
  const { ceded, hearsManyAt } = state.owning;
  const limitMs = hearsManyAt === null ? CEDED_MS : CEDED_IN_TURN_MS;
  const held = new Set(listHeld(state).map(({ place }) => place.name));
  return ceded
    .map(({ place, heardAt }) => ({ place, heardAt: notices.get(keyOf(place))?.at ?? heardAt }))
    .filter(({ place, heardAt }) => now - heardAt < limitMs && !held.has(place.name));
}

/** Nothing is in doubt, or nothing is held: no notice is sent, and none is listened for. */
function rest(state: Guard): GuardStep {
  const { ceded, isListening } = state.owning;
  const next = withOwning(state, {
    ceded: [],
    contests: [],
    isListening: false,
    isolatedRounds: 0,
  });
  const effects: GuardEffect[] = isListening ? [{ kind: "stopNotices" }] : [];
  return { state: next, effects: ceded.length > 0 ? [...effects, tellAgent(next, [])] : effects };
}

function tellAgent({ owning }: Guard, stayed: readonly string[]): GuardEffect {
  const ceded = owning.ceded.map(({ place: { ip, nic } }) => ({ ip, nic }));
  return { kind: "report", report: { kind: "ownersChanged", ceded, stayed } };
}

function giveWay(state: Guard, places: readonly AddressPlace[], now: Instant): GuardStep {
  if (places.length === 0) return unchanged(state);
  return enforceCustody(state, { kind: "outranked", places }, now);
}

function withOwning(state: Guard, change: Partial<Owning>): Guard {
  return { ...state, owning: { ...state.owning, ...change } };
}
