import { andThen, type Instant, unchanged } from "../../../base/index.ts";
import type { Token, TokenEcho } from "../model/index.ts";
import { standAlone } from "./change-ring.ts";
import { noteHeardByPeer, noteLastToken } from "./judge-peer.ts";
import {
  CALM_AFTER_TIMEOUTS,
  calmIntervalMs,
  type Heard,
  hurryToken,
  isPaired,
  isSameFacts,
  type LinkLife,
  type Membership,
  type MembershipStep,
  missedMs,
  PAST_INCARNATIONS_MAX,
  type Peer,
  reporting,
  suspicionMs,
  tokenIntervalMs,
} from "./membership.ts";

/**
 * Takes in one token. It proves life of the peer only if it echoes this incarnation and a round
 * sent within the last token timeout; otherwise it is only noted, to be echoed.
 */
export function acceptToken(state: Membership, token: Token, now: Instant): MembershipStep {
  const link = state.links[token.link];
  const isPeer = state.settings.nodes.some(({ id }) => id === token.from);
  if (link === undefined || !isPeer || token.from === state.settings.localId) {
    return { state, effects: [{ kind: "tokenRefused", cause: "malformed" }] };
  }
  if (state.pastIncarnations.includes(token.incarnation)) {
    return { state, effects: [{ kind: "tokenRefused", cause: "stale" }] };
  }
  const noted = noteHeard(noteLastToken(state, token, now), token, now);
  const echo = token.echoes.find(({ incarnation }) => incarnation === state.settings.incarnation);
  const lifeAt = echo === undefined ? null : dateLife(noted, echo, now);
  if (echo === undefined || lifeAt === null) return unchanged(noted);
  const heard = noteHeardByPeer(noted, echo.sequence);
  return noteLife(answerMissed(heard, echo, now), { token, lifeAt }, now);
}

/** A peer that has waited too long for a token gets the next one at once, and more of them. */
function answerMissed(state: Membership, { agoMs }: TokenEcho, now: Instant): Membership {
  if (state.wellSince === null || agoMs <= missedMs(state.settings)) return state;
  return hurryToken({ ...state, wellSince: null }, now);
}

function noteHeard(state: Membership, token: Token, now: Instant): Membership {
  const { incarnation, sequence } = token;
  const links = state.links.map((link, index) =>
    index === token.link
      ? { ...link, heard: noteSequence(link, { incarnation, sequence, at: now }, state.peer) }
      : link,
  );
  const before = state.links[token.link]?.heard.find((heard) => heard.incarnation === incarnation);
  // After a silence, an immediate answer lets the ring form within a few round trips.
  const isNews = before === undefined || now - before.at >= suspicionMs(state.settings);
  const isAfterGap = before !== undefined && sequence > before.sequence + 1;
  const noted = { ...(isAfterGap ? noteLostToken(state, now) : state), links };
  return isNews ? hurryToken(noted, now) : noted;
}

/** A gap in the peer's sequence numbers shows a loss. Late tokens are no such sign. */
function noteLostToken(state: Membership, now: Instant): Membership {
  return { ...state, lossyUntilAt: now + CALM_AFTER_TIMEOUTS * state.settings.tokenTimeoutMs };
}

function noteSequence(link: LinkLife, fresh: Heard, peer: Peer | null): readonly Heard[] {
  const old = link.heard.find(({ incarnation }) => incarnation === fresh.incarnation);
  const newest = old !== undefined && old.sequence >= fresh.sequence ? old : fresh;
  const isPeer = fresh.incarnation === peer?.incarnation;
  // A replayed token of an old incarnation must not push out the peer that is being echoed.
  const others = link.heard.filter(
    ({ incarnation }) =>
      incarnation !== fresh.incarnation && (isPeer || incarnation === peer?.incarnation),
  );
  return [...others, newest];
}

/**
 * The moment at which the peer and this link worked both ways, as this token proves. It is the time
 * of the echoed round, or up to one interval later, because an echo may wait that long for its
 * token. So both ends notice at the same time when a link works one way only.
 */
function dateLife(state: Membership, echo: TokenEcho, now: Instant): Instant | null {
  const round = state.sent.find(({ sequence }) => sequence === echo.sequence);
  if (round === undefined || now - round.at >= state.settings.tokenTimeoutMs) return null;
  return Math.min(now, round.at + calmIntervalMs(state.settings));
}

interface Life {
  readonly token: Token;
  readonly lifeAt: Instant;
}

function noteLife(state: Membership, life: Life, now: Instant): MembershipStep {
  const { token } = life;
  const linked = noteLinkLife(answerSoon(state, now), life);
  return andThen(linked, (known) => {
    if (known.peer?.incarnation !== token.incarnation) return meetIncarnation(known, life, now);
    const lifeAt = Math.max(known.peer.lifeAt, life.lifeAt);
    const peer = { ...known.peer, lifeAt };
    // Tokens overtake each other: an old one proves life, but what it says is out of date.
    if (token.sequence <= peer.sequence) return unchanged({ ...known, peer });
    return notePeer(known, peerOf(token, lifeAt));
  });
}

/**
 * Sends the next round now if it is due before long: so the nodes fall into step, an echo is fresh
 * when it arrives, and a quiet node wakes half as often.
 */
function answerSoon(state: Membership, now: Instant): Membership {
  const isDueSoon = state.nextTokenAt - now <= Math.floor(tokenIntervalMs(state, now) / 4);
  return isDueSoon ? hurryToken(state, now) : state;
}

function noteLinkLife(state: Membership, { token, lifeAt }: Life): MembershipStep {
  const links = state.links.map((link, index) =>
    index === token.link
      ? { ...link, isUp: true, lifeAt: Math.max(link.lifeAt ?? lifeAt, lifeAt) }
      : link,
  );
  const wasUp = state.links[token.link]?.isUp === true;
  if (wasUp) return unchanged({ ...state, links });
  return reporting({ ...state, links }, { kind: "linkChanged", link: token.link, isUp: true });
}

function meetIncarnation(state: Membership, { token, lifeAt }: Life, now: Instant): MembershipStep {
  const old = state.peer?.incarnation;
  const past = old === undefined ? [] : [old, ...state.pastIncarnations];
  const links = state.links.map((link) => ({
    ...link,
    heard: link.heard.filter(({ incarnation }) => incarnation !== old),
  }));
  const met: Membership = {
    ...state,
    links,
    proposal: null, // It was made to the other incarnation, which may have installed it.
    pastIncarnations: past.slice(0, PAST_INCARNATIONS_MAX),
  };
  const apart = isPaired(met)
    ? standAlone(met, { reason: "peerRestarted", hasPeerReleased: false }, now)
    : unchanged(met);
  return andThen(apart, (alone) => notePeer(hurryToken(alone, now), peerOf(token, lifeAt)));
}

function notePeer(state: Membership, peer: Peer): MembershipStep {
  const seqSeen = Math.max(state.seqSeen, peer.ring.seq, peer.proposal?.seq ?? 0);
  const next = { ...state, peer, seqSeen };
  const before = state.peer?.incarnation === peer.incarnation ? state.peer.facts : null;
  if (before !== null && isSameFacts(before, peer.facts)) return unchanged(next);
  return reporting(next, { kind: "peerFacts", facts: peer.facts });
}

function peerOf(token: Token, lifeAt: Instant): Peer {
  const { incarnation, sequence, ring, memberIds, hasWithdrawn, proposal, facts } = token;
  return { incarnation, sequence, lifeAt, ring, memberIds, hasWithdrawn, proposal, facts };
}

/** Measurements of the path between the nodes, taken from one token. */
export interface TokenMeasure {
  /** Tokens that were sent before it on this link, and have not come. */
  readonly lostCount: number;
  /**
   * Time to the peer and back, without the time that the peer took; null: the token has no usable
   * echo.
   */
  readonly roundTripMs: number | null;
}

/** Measures a token that has just come; `state` has not taken it in yet. */
export function measureToken(state: Membership, token: Token, now: Instant): TokenMeasure {
  const heard = state.links[token.link]?.heard.find(
    ({ incarnation }) => incarnation === token.incarnation,
  );
  const lostCount = heard === undefined ? 0 : Math.max(0, token.sequence - heard.sequence - 1);
  const echo = token.echoes.find(({ incarnation }) => incarnation === state.settings.incarnation);
  const round = state.sent.find(({ sequence }) => sequence === echo?.sequence);
  if (echo === undefined || round === undefined) return { lostCount, roundTripMs: null };
  // Both clocks drop fractions of a millisecond, so the difference may be negative.
  return { lostCount, roundTripMs: Math.max(0, now - round.at - echo.agoMs) };
}
