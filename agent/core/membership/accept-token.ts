/** Records what an incoming heartbeat token shows. judge-peer.ts then draws the conclusions. */
import { andThen, type Instant, unchanged } from "../../../base/index.ts";
import type { Token, TokenEcho } from "../model/index.ts";
import { standAlone } from "./change-ring.ts";
import {
  isPaired,
  isPeerLive,
  isSameFacts,
  type LinkState,
  type Membership,
  type MembershipStep,
  type Peer,
  type ReceivedToken,
  timeoutInForceMs,
  withReport,
} from "./membership.ts";
import {
  CALM_AFTER_TIMEOUTS,
  calmIntervalMs,
  hurryToken,
  missedTokenMs,
  receptionTimeoutMs,
  suspicionMs,
  tokenIntervalMs,
} from "./token-timing.ts";

/** How many earlier runs of the peer's process are remembered, to refuse their replayed tokens. */
const PAST_INCARNATIONS_MAX = 16;

/** A token which proves that packets passed in both directions at the time `aliveAt`. */
interface SignOfLife {
  readonly token: Token;
  readonly aliveAt: Instant;
}

/**
 * Handles one token. It is a sign of life only if it echoes a token that this process sent within
 * the token timeout. Any other token of the peer shows only that this node can hear the peer.
 */
export function acceptToken(state: Membership, token: Token, now: Instant): MembershipStep {
  const link = state.links[token.link];
  const isKnownNode = state.settings.nodes.some(({ id }) => id === token.from);
  if (link === undefined || !isKnownNode || token.from === state.settings.localId) {
    return { state, effects: [{ kind: "tokenRefused", cause: "malformed" }] };
  }
  if (state.pastIncarnations.includes(token.incarnation)) {
    return { state, effects: [{ kind: "tokenRefused", cause: "stale" }] };
  }
  const received = noteArrivalOnLink(noteLastToken(state, token, now), token, now);
  const echo = token.echoes.find(({ incarnation }) => incarnation === state.settings.incarnation);
  const aliveAt = echo === undefined ? null : provenAliveAt(received, echo, now);
  if (echo === undefined || aliveAt === null) return unchanged(received);
  const echoed = noteEchoedRound(received, echo.sequence);
  return noteSignOfLife(hurryIfPeerMissedToken(echoed, echo, now), { token, aliveAt }, now);
}

/** Stores the token as `lastToken`, unless it is out of date or a replay. */
function noteLastToken(state: Membership, token: Token, now: Instant): Membership {
  // While the known incarnation of the peer is alive, a token of another one is taken for a replay.
  // After a silence, such a token may come from a restarted peer that cannot hear this node.
  const isKnownPeerAlive = isPeerLive(state, now) && !state.isSuspected;
  if (token.incarnation !== state.peer?.incarnation && isKnownPeerAlive) return state;
  const { lastToken, settings } = state;
  if (token.incarnation === lastToken?.incarnation && token.sequence <= lastToken.sequence)
    return state;
  const isAfterSilence = lastToken === null || now - lastToken.at >= receptionTimeoutMs(settings);
  const arrivingSince = isAfterSilence ? now : lastToken.arrivingSince;
  const isAfterGap = lastToken === null || now - lastToken.at >= missedTokenMs(settings);
  const gapEndedAt = isAfterGap ? now : lastToken.gapEndedAt;
  const { incarnation, sequence, facts, claims: isClaim } = token;
  const noted = { incarnation, sequence, at: now, arrivingSince, gapEndedAt, facts, isClaim };
  return { ...state, lastToken: noted };
}

/** Records the token on its link, so that this node's next token on that link echoes it. */
function noteArrivalOnLink(state: Membership, token: Token, now: Instant): Membership {
  const { incarnation, sequence } = token;
  const links = state.links.map((link, index) =>
    index === token.link
      ? { ...link, received: addReceived(link, { incarnation, sequence, at: now }, state.peer) }
      : link,
  );
  const before = state.links[token.link]?.received.find((one) => one.incarnation === incarnation);
  const isAfterGap = before !== undefined && sequence > before.sequence + 1;
  const noted = { ...(isAfterGap ? noteLostToken(state, now) : state), links };
  // After a silence, an immediate reply lets the ring form within a few round trips.
  const isAfterSilence = before === undefined || now - before.at >= suspicionMs(state.settings);
  return isAfterSilence ? hurryToken(noted, now) : noted;
}

/** Only a gap in the sequence numbers marks the network as lossy. A late token does not. */
function noteLostToken(state: Membership, now: Instant): Membership {
  return { ...state, lossyUntilAt: now + CALM_AFTER_TIMEOUTS * state.settings.tokenTimeoutMs };
}

function addReceived(
  link: LinkState,
  fresh: ReceivedToken,
  peer: Peer | null,
): readonly ReceivedToken[] {
  const old = link.received.find(({ incarnation }) => incarnation === fresh.incarnation);
  const newest = old !== undefined && old.sequence >= fresh.sequence ? old : fresh;
  const isPeer = fresh.incarnation === peer?.incarnation;
  // The entry of the known peer always stays, or a replayed token could stop the echoes to it.
  const others = link.received.filter(
    ({ incarnation }) =>
      incarnation !== fresh.incarnation && (isPeer || incarnation === peer?.incarnation),
  );
  return [...others, newest];
}

/**
 * The time at which this echo proves that the link worked both ways, or null if the echo is too
 * old. That is when the echoed token was sent, plus up to one interval that the echo may have
 * waited on the peer. Counting from there makes both nodes time out together if one direction
 * fails.
 */
function provenAliveAt(state: Membership, echo: TokenEcho, now: Instant): Instant | null {
  const round = state.sent.find(({ sequence }) => sequence === echo.sequence);
  if (round === undefined || now - round.at >= timeoutInForceMs(state)) return null;
  return Math.min(now, round.at + calmIntervalMs(state.settings));
}

function noteEchoedRound(state: Membership, sequence: number): Membership {
  const round = state.sent.find((each) => each.sequence === sequence);
  if (round === undefined || round.at <= (state.echoedRoundAt ?? round.at - 1)) return state;
  return { ...state, echoedRoundAt: round.at };
}

/** An old echo shows that the peer has missed a token. Sends one now, and raises the rate. */
function hurryIfPeerMissedToken(state: Membership, { agoMs }: TokenEcho, now: Instant): Membership {
  if (state.healthySince === null || agoMs <= missedTokenMs(state.settings)) return state;
  return hurryToken({ ...state, healthySince: null }, now);
}

function noteSignOfLife(state: Membership, sign: SignOfLife, now: Instant): MembershipStep {
  const { token } = sign;
  const linked = noteLinkAlive(hurryIfDueSoon(state, now), sign);
  return andThen(linked, (known) => {
    if (known.peer?.incarnation !== token.incarnation) return noteNewIncarnation(known, sign, now);
    const aliveAt = Math.max(known.peer.aliveAt, sign.aliveAt);
    const peer = { ...known.peer, aliveAt };
    // A token that arrives out of order is still a sign of life, but its contents are out of date.
    if (token.sequence <= peer.sequence) return unchanged({ ...known, peer });
    return notePeer(known, peerOf(token, aliveAt));
  });
}

/**
 * Sends the next round now if it is almost due. That aligns the schedules of the two nodes, so that
 * echoes are fresh and an idle node wakes up once per interval instead of twice.
 */
function hurryIfDueSoon(state: Membership, now: Instant): Membership {
  const isDueSoon = state.nextTokenAt - now <= Math.floor(tokenIntervalMs(state, now) / 4);
  return isDueSoon ? hurryToken(state, now) : state;
}

function noteLinkAlive(state: Membership, { token, aliveAt }: SignOfLife): MembershipStep {
  const links = state.links.map((link, index) =>
    index === token.link
      ? { ...link, isUp: true, aliveAt: Math.max(link.aliveAt ?? aliveAt, aliveAt) }
      : link,
  );
  const wasUp = state.links[token.link]?.isUp === true;
  if (wasUp) return unchanged({ ...state, links });
  return withReport({ ...state, links }, { kind: "linkChanged", link: token.link, isUp: true });
}

/** Handles the first sign of life of a new peer process. A ring with the previous process ends. */
function noteNewIncarnation(
  state: Membership,
  { token, aliveAt }: SignOfLife,
  now: Instant,
): MembershipStep {
  const old = state.peer?.incarnation;
  const past = old === undefined ? [] : [old, ...state.pastIncarnations];
  const links = state.links.map((link) => ({
    ...link,
    received: link.received.filter(({ incarnation }) => incarnation !== old),
  }));
  const met: Membership = {
    ...state,
    links,
    // An open proposal cannot be reused, because the previous process may have installed that ring.
    proposal: null,
    pastIncarnations: past.slice(0, PAST_INCARNATIONS_MAX),
  };
  const apart = isPaired(met)
    ? standAlone(met, { reason: "peerRestarted", hasPeerReleased: false }, now)
    : unchanged(met);
  return andThen(apart, (alone) => notePeer(hurryToken(alone, now), peerOf(token, aliveAt)));
}

function notePeer(state: Membership, peer: Peer): MembershipStep {
  const seqSeen = Math.max(state.seqSeen, peer.ring.seq, peer.proposal?.seq ?? 0);
  const next = { ...state, peer, seqSeen };
  const before = state.peer?.incarnation === peer.incarnation ? state.peer.facts : null;
  if (before !== null && isSameFacts(before, peer.facts)) return unchanged(next);
  return withReport(next, { kind: "peerFacts", facts: peer.facts });
}

function peerOf(token: Token, aliveAt: Instant): Peer {
  const { incarnation, sequence, ring, memberIds, hasWithdrawn, proposal, facts } = token;
  return { incarnation, sequence, aliveAt, ring, memberIds, hasWithdrawn, proposal, facts };
}
