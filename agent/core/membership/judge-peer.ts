/** Judges the peer by its tokens: is it a member, and is it heard? */
import { andThen, type Instant, unchanged } from "../../../base/index.ts";
import {
  AFTER_PAUSE_MS,
  compareCibVersion,
  type Echo,
  GUEST_MS,
  HELD_FOR_AGENT_MAX_MS,
  INSTANT_MS,
  isGuest,
  isSameRing,
  leaseEndMaxMs,
  type PeerGuardView,
  type PeerVoice,
  TOKEN_HOLDS_MAX,
  type Token,
  type TokenFacts,
} from "../model/index.ts";
import { joinPeer, standAlone } from "./change-ring.ts";
import {
  hearingMs,
  hurryToken,
  isPaired,
  isPeerLive,
  type LastToken,
  latenessMs,
  type Membership,
  type MembershipEffect,
  type MembershipStep,
  missedMs,
  type Peer,
  reporting,
  suspicionMs,
} from "./membership.ts";

/** Updates the ring and the links from the tokens received and the time that has passed. */
export function judgePeer(state: Membership, now: Instant): MembershipStep {
  const heard = andThen(judgeResumed(state, now), (next) => judgeHearing(next, now));
  const parted = andThen(heard, (next) =>
    isPaired(next) ? judgePair(next, now) : unchanged(next),
  );
  const ringed = andThen(parted, (next) =>
    isPaired(next) ? unchanged(next) : formRing(next, now),
  );
  const linked = andThen(ringed, (next) => judgeLinks(next, now));
  return andThen(linked, (next) => unchanged(judgeCalm(next, now)));
}

/** After a pause, this node keeps its resources only if the peer has taken nothing. */
function judgeResumed(state: Membership, now: Instant): MembershipStep {
  const { resumedAt, lastToken } = state;
  if (resumedAt === null) return unchanged(state);
  const decided = { ...state, resumedAt: null };
  const isClaimed = lastToken !== null && lastToken.at >= resumedAt && claimsOurs(state);
  // All tokens from before the pause are too old to count as echoed.
  if (!isClaimed && isPeerLive(state, now)) return unchanged(decided);
  if (!isClaimed && now < resumedAt + AFTER_PAUSE_MS) return unchanged(state);
  return standAlone(decided, { reason: "evicted", hasPeerReleased: false }, now);
}

/** True if the peer's last token claims a takeover, or names an address of this node as its own. */
function claimsOurs(state: Membership): boolean {
  const { lastToken } = state;
  return lastToken !== null && (lastToken.isClaim || isHeldByBoth(state, lastToken));
}

function judgePair(state: Membership, now: Instant): MembershipStep {
  const { peer } = state;
  if (peer === null || !isPeerLive(state, now)) {
    return standAlone(state, { reason: "tokenLost", hasPeerReleased: false }, now);
  }
  const hasPeerReleased = peer.facts.holds.length === 0;
  if (peer.facts.state === "leaving") {
    return standAlone(state, { reason: "goodbye", hasPeerReleased }, now);
  }
  if (peer.facts.state === "unwell") {
    return standAlone(state, { reason: "peerUnwell", hasPeerReleased }, now);
  }
  if (isLeftOut(state, peer)) {
    // A peer that left the ring for a reason of its own has no objection to this node.
    // One that claims nothing has only timed out first, as this node might have done.
    const leftOut = claimsOurs(state) ? "evicted" : "peerTimedOut";
    const reason = peer.hasWithdrawn ? "peerRestarted" : leftOut;
    return standAlone(state, { reason, hasPeerReleased: false }, now);
  }
  if (isProposedAgain(state, peer)) {
    return standAlone(state, { reason: "peerRestarted", hasPeerReleased: false }, now);
  }
  return judgeSilence(state, peer, now);
}

/**
 * True if the peer never entered this ring and proposes another one. Its first proposal was meant
 * for the previous incarnation of this node. A new ring can form only once both nodes are alone.
 */
function isProposedAgain(state: Membership, peer: Peer): boolean {
  const { proposal } = peer;
  const isNewer = proposal !== null && proposal.seq > state.ring.seq;
  return isNewer && !isSameRing(peer.ring, state.ring);
}

function isLeftOut(state: Membership, peer: Peer): boolean {
  return peer.ring.seq > state.ring.seq && !peer.memberIds.includes(state.settings.localId);
}

function judgeSilence(state: Membership, { lifeAt }: Peer, now: Instant): MembershipStep {
  const isSuspected = now - lifeAt >= suspicionMs(state.settings);
  if (isSuspected === state.isSuspected) return unchanged(state);
  const judged = { ...state, isSuspected };
  if (!isSuspected) return reporting(judged, { kind: "peerHeard" });
  const isLinkLossy = now < state.lossyUntilAt;
  return reporting(judged, { kind: "peerSuspected", ...(isLinkLossy && { isLinkLossy }) });
}

/**
 * Forms a ring in two phases. The node with the lower id proposes a ring number above all that it
 * has seen. The other node installs that ring at once, and the proposer follows when it sees that.
 * A lost token only causes a delay, because every token repeats the whole state.
 */
function formRing(state: Membership, now: Instant): MembershipStep {
  const { peer, proposal, settings } = state;
  if (peer === null || !isPeerLive(state, now) || !mayJoin(state, peer)) return unchanged(state);
  const isRepresentative = settings.nodes.every(({ id }) => id >= settings.localId);
  if (!isRepresentative) {
    const isNewer = peer.proposal !== null && peer.proposal.seq > state.ring.seq;
    return isNewer && peer.proposal !== null
      ? joinPeer(state, peer.proposal, now)
      : unchanged(state);
  }
  if (proposal !== null && isSameRing(proposal, peer.ring)) return joinPeer(state, proposal, now);
  if (proposal !== null && proposal.seq > peer.ring.seq) return unchanged(state);
  const seq = state.seqSeen + 1;
  const next = { representative: settings.localId, seq };
  return unchanged(hurryToken({ ...state, proposal: next, seqProposed: seq, seqSeen: seq }, now));
}

function mayJoin(state: Membership, peer: Peer): boolean {
  const isPeerWell = peer.facts.state === "joining" || peer.facts.state === "member";
  return state.condition === "well" && isPeerWell;
}

/** A missing token triggers an immediate one, and both nodes then send more often. */
function judgeCalm(state: Membership, now: Instant): Membership {
  const isWell = isAllWell(state, now);
  if (isWell === (state.wellSince !== null)) return state;
  return isWell ? { ...state, wellSince: now } : hurryToken({ ...state, wellSince: null }, now);
}

function isAllWell(state: Membership, now: Instant): boolean {
  if (!isPaired(state) || state.condition !== "well" || state.proposal !== null) return false;
  const limitMs = latenessMs(state.settings);
  return state.links.every(({ isUp, lifeAt }) => !isUp || now - (lifeAt ?? 0) < limitMs);
}

function judgeLinks(state: Membership, now: Instant): MembershipStep {
  const { tokenTimeoutMs } = state.settings;
  const down = state.links.flatMap((link, index) =>
    link.isUp && now - (link.lifeAt ?? 0) >= tokenTimeoutMs ? [index] : [],
  );
  if (down.length === 0) return unchanged(state);
  const links = state.links.map((link, index) =>
    down.includes(index) ? { ...link, isUp: false } : link,
  );
  const effects = down.map((link): MembershipEffect => {
    return { kind: "report", report: { kind: "linkChanged", link, isUp: false } };
  });
  return { state: { ...state, links }, effects };
}

// A token proves two separate things: its arrival shows that this node hears the peer, and its echo
// shows that the peer hears this node. The code below handles a peer that is heard but may not hear
// (docs/decisions/0021).

/** Remembers a token, unless a newer one of the same incarnation has already arrived. */
export function noteLastToken(state: Membership, token: Token, now: Instant): Membership {
  // While the peer is heard, a token of another incarnation is a replay. After a silence it may
  // come from a restarted peer that cannot hear this node.
  const isHeard = isPeerLive(state, now) && !state.isSuspected;
  if (token.incarnation !== state.peer?.incarnation && isHeard) return state;
  const { lastToken, settings } = state;
  if (token.incarnation === lastToken?.incarnation && token.sequence <= lastToken.sequence)
    return state;
  const isAfterSilence = lastToken === null || now - lastToken.at >= hearingMs(settings);
  const since = isAfterSilence ? now : lastToken.since;
  const { incarnation, sequence, facts } = token;
  const fresh = { incarnation, sequence, at: now, since, facts, isClaim: isClaim(state, token) };
  return { ...state, lastToken: fresh };
}

/** Remembers which of this node's rounds the peer has heard. */
export function noteHeardByPeer(state: Membership, sequence: number): Membership {
  const round = state.sent.find((each) => each.sequence === sequence);
  if (round === undefined || round.at <= (state.heardByPeerAt ?? round.at - 1)) return state;
  return { ...state, heardByPeerAt: round.at };
}

/** An older release sends no claim; a ring of the peer without this node then counts as one. */
function isClaim({ ring, settings }: Membership, token: Token): boolean {
  if (token.claims !== null) return token.claims;
  const isApart = !token.memberIds.includes(settings.localId);
  return isApart && !token.hasWithdrawn && token.ring.seq >= ring.seq;
}

/** Handles a peer that is heard but does not hear this node: gives way, or tells the agent. */
function judgeHearing(state: Membership, now: Instant): MembershipStep {
  if (mustGiveWay(state, now)) {
    const given = { ...state, hasGivenWay: true };
    return standAlone(given, { reason: "evicted", hasPeerReleased: false }, now);
  }
  const isClaimed = state.lastToken?.isClaim === true && listen(state, now) !== "silent";
  const next = state.hasGivenWay && !isClaimed ? { ...state, hasGivenWay: false } : state;
  // Reported before the loss, so that the agent does not take over from a peer that it can hear.
  return isPaired(next) && isPeerLive(next, now) ? unchanged(next) : judgeVoice(next, now);
}

/**
 * True when the peer has not heard this node for most of the token timeout and is taking over. The
 * peer waits for the whole timeout, so this node drops its resources first.
 */
function mustGiveWay(state: Membership, now: Instant): boolean {
  if (state.lastToken === null || state.hasGivenWay) return false;
  // A deaf peer cannot know of two owners, whether or not its agent claims anything.
  if (isHeldByBoth(state, state.lastToken) && isSurelyDeaf(state, state.lastToken, now))
    return true;
  if (!state.lastToken.isClaim) return false;
  // A guard that keeps addresses gives way too, but not to the stale claim of a failed agent.
  const isKeeper = state.stance !== null && state.lastToken.facts.state !== "unwell";
  if (state.condition !== "well" && !isKeeper) return false;
  // A member may be in its short wait: only it knows what its link has lost.
  const isShort = state.settings.isInstant === true && isPaired(state);
  const deafMs = isShort ? INSTANT_MS.suspicion : undefined;
  return listen(state, now, deafMs) === "deaf" && !isJustAwake(state, now);
}

/**
 * True if the peer's tokens kept arriving well after its last echo. That excludes a cut in both
 * directions, which briefly looks like a deaf peer to both nodes.
 */
function isSurelyDeaf(state: Membership, { at, since }: LastToken, now: Instant): boolean {
  const unheardAtLastMs = at - Math.max(since, state.heardByPeerAt ?? since);
  return listen(state, now) === "deaf" && 2 * unheardAtLastMs >= hearingMs(state.settings);
}

function isHeldByBoth(state: Membership, { facts }: LastToken): boolean {
  if (isIgnored(state, facts)) return false;
  return isRenewing(facts) && facts.holds.some((ip) => state.exclusive.includes(ip));
}

/** No client reaches the addresses of an isolated peer, so they are no reason to give way. */
function isIgnored({ signal }: Membership, facts: TokenFacts): boolean {
  return facts.signal === "isolated" && signal !== "isolated";
}

function isRenewing(facts: TokenFacts): boolean {
  return facts.state === "member" || facts.state === "joining" || isKeeping(facts);
}

/**
 * True for a member that has sent nothing which the peer could have echoed by now. It was paused,
 * and the peer withdraws its claim at the next token.
 */
function isJustAwake(state: Membership, now: Instant): boolean {
  const { settings, sent, heardByPeerAt } = state;
  if (!isGuest(settings.tokenTimeoutMs) || !isPaired(state) || heardByPeerAt === null) return false;
  return sent.every(({ at }) => at <= heardByPeerAt || now - at < GUEST_MS.echo);
}

/**
 * True while no address may be held because of the peer's claim. A process that the peer has never
 * heard does not wait: the claim began before it, against an address that its predecessor has left.
 */
export function yieldsAddresses(state: Membership, now: Instant): boolean {
  // Without a claim, a guard that keeps addresses loses only those that the peer holds too.
  if (state.hasGivenWay) return state.stance === null || state.lastToken?.isClaim !== false;
  if (state.heardByPeerAt !== null || state.lastToken?.isClaim !== true) return false;
  // Tokens that begin later show that a cut or a pause has ended. The peer may hear this node next.
  if (state.lastToken.since - state.startedAt >= hearingMs(state.settings)) return false;
  // Up to release 0.4.0, the claim of a failed agent stays in its tokens.
  return state.lastToken.facts.state !== "unwell" && listen(state, now) !== "silent";
}

/** Says whether the peer's tokens arrive, and whether they echo this node's. */
export function listen(state: Membership, now: Instant, deafMs?: number): PeerVoice {
  const { lastToken, heardByPeerAt, settings } = state;
  if (lastToken === null || now >= audibleUntil(lastToken, state)) return "silent";
  const unheardMs = now - Math.max(lastToken.since, heardByPeerAt ?? lastToken.since);
  return unheardMs >= (deafMs ?? hearingMs(settings)) ? "deaf" : "heard";
}

function judgeVoice(state: Membership, now: Instant): MembershipStep {
  const peerVoice = listen(state, now);
  if (peerVoice === state.peerVoice) return unchanged(state);
  const tell = (next: Membership) =>
    reporting({ ...next, peerVoice }, { kind: "peerVoice", voice: peerVoice });
  const last = state.lastToken?.facts;
  const hasLeft = last?.state === "leaving" || last?.state === "unwell";
  if (peerVoice !== "silent" || !hasLeft) return tell(state);
  // The peer left while it was heard. Report that first: silence alone would look like a crash.
  const reason = last.state === "leaving" ? "goodbye" : "peerUnwell";
  // If both have released, neither may rely on that: both agents may resume during a split.
  const isMutual = reason === "peerUnwell" && state.condition === "unwell" && state.stance === null;
  const hasPeerReleased = last.holds.length === 0 && !isMutual && state.signal !== "undertakes";
  return andThen(standAlone(state, { reason, hasPeerReleased }, now), tell);
}

/** True while tokens are sent to a peer that shows no life, and has not said that it leaves. */
export function isPeerMissed({ peer, isSuspected, memberIds }: Membership): boolean {
  if (peer === null || peer.facts.state === "leaving") return false;
  return isSuspected || memberIds.length === 1;
}

/** Least wait for a token before it counts as overdue: a busy host delays some. */
const OVERDUE_MIN_MS = 250;

/** Time at which the next token of a member is overdue; null: the peer is no member. */
export function tokenOverdueAt(state: Membership): Instant | null {
  if (!isPaired(state) || state.peer === null) return null;
  return state.peer.lifeAt + Math.max(OVERDUE_MIN_MS, missedMs(state.settings));
}

/** Time at which the peer counts as silent if no token comes; null: it does already. */
export function silenceDueAt(state: Membership): Instant | null {
  const { lastToken, peerVoice } = state;
  return lastToken === null || peerVoice === "silent" ? null : audibleUntil(lastToken, state);
}

/**
 * Time until which the peer counts as heard: while it is well, or may still have an address.
 * If packets to the peer are lost, that address cannot be probed, so its lease must end first.
 */
function audibleUntil({ at, since, facts }: LastToken, state: Membership): Instant {
  const { settings, peerVoice, heardByPeerAt } = state;
  if (isRenewing(facts)) {
    // Judged at its last token, so the crash of a peer that heard this node adds no delay.
    const wasDeaf = at - Math.max(since, heardByPeerAt ?? since) >= hearingMs(settings);
    return at + (wasDeaf ? leaseEndMaxMs(settings.tokenTimeoutMs) : hearingMs(settings));
  }
  const mayHold = peerVoice === "deaf" && facts.state === "unwell" && facts.holds.length > 0;
  return mayHold ? at + HELD_FOR_AGENT_MAX_MS : at;
}

function isKeeping({ stance }: TokenFacts): boolean {
  return stance === "keeps" || stance === "offers";
}

const NO_ADDRESSES: readonly string[] = [];

/** The facts about the peer that the guard needs; `known` itself while none has changed. */
export function viewCustody(state: Membership, known: PeerGuardView, now: Instant): PeerGuardView {
  const { lastToken, settings } = state;
  const facts =
    lastToken !== null && now - lastToken.at < hearingMs(settings) ? lastToken.facts : null;
  const offerState = facts === null ? "silent" : (facts.stance ?? "older");
  const isLive = isPeerLive(state, now);
  const holdsBack = isLive && lastToken?.isClaim === false && lastToken.facts.stance !== undefined;
  const isUnwell = lastToken?.facts.state === "unwell";
  const requestsHoldOff = facts?.signal === "asks";
  const undertakes =
    facts?.signal === "undertakes" && lastToken?.incarnation === state.peer?.incarnation;
  const holdOffAt = undertakes ? state.heardByPeerAt : null;
  const hasNewerCib =
    isUnwell && compareCibVersion(lastToken.facts.cibVersion, state.facts.cibVersion) > 0;
  const isCounted = facts !== null && (isLive || !isIgnored(state, facts));
  const renews = isCounted && (isRenewing(facts) || undertakes);
  const holds = renews && facts.holds.length > 0 ? facts.holds : NO_ADDRESSES;
  const listedAt = holds.length > 0 ? lastToken?.at : undefined;
  const isSame =
    offerState === known.offerState &&
    isLive === known.isLive &&
    holdsBack === known.holdsBack &&
    isUnwell === known.isUnwell &&
    holds === known.holds &&
    listedAt === known.listedAt &&
    requestsHoldOff === known.requestsHoldOff &&
    holdOffAt === known.holdOffAt &&
    hasNewerCib === known.hasNewerCib;
  return isSame
    ? known
    : {
        offerState,
        isLive,
        holdsBack,
        isUnwell,
        holds,
        listedAt,
        requestsHoldOff,
        holdOffAt,
        hasNewerCib,
      };
}

/**
 * The newest echo after which the peer has to wait before a takeover; `known` itself if there is no
 * newer one.
 */
export function viewEcho(state: Membership, known: Echo | null): Echo | null {
  const { peer, lastToken, heardByPeerAt: sentAt } = state;
  if (peer === null || sentAt === null || lastToken?.incarnation !== peer.incarnation) return known;
  // A peer that is still in an earlier ring may count its wait from a previous guard.
  const isMember = isPaired(state) && isSameRing(peer.ring, state.ring);
  const holdsBack =
    peer.memberIds.length === 1 && !lastToken.isClaim && peer.facts.stance !== undefined;
  const isPeerUnwell = peer.facts.state === "unwell";
  const isKnown = sentAt === known?.sentAt && isPeerUnwell === known.isPeerUnwell;
  if (isKnown || !(isMember || holdsBack)) return known;
  return { sentAt, ring: isMember ? state.ring : null, isPeerUnwell };
}

/** The last echo of a peer that claims no takeover, with all that it holds; null: there is none. */
export function viewHoldingBack({ peer, lastToken, heardByPeerAt: sentAt }: Membership) {
  if (sentAt === null || lastToken === null || lastToken.isClaim) return null;
  const { holds } = lastToken.facts;
  const isComplete = lastToken.incarnation === peer?.incarnation && holds.length < TOKEN_HOLDS_MAX;
  return isComplete ? { sentAt, holds } : null;
}
