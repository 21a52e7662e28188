/**
 * Read-only views of the peer, mostly for the guard. The heartbeat driver computes them after each
 * step of membership, and passes on those that have changed.
 */
import type { Instant } from "../../../base/index.ts";
import {
  compareCibVersion,
  type Echo,
  isSameRing,
  type PeerGuardView,
  TOKEN_HOLDS_MAX,
  type TokenFacts,
} from "../model/index.ts";
import { isOnlyPeerIsolated, receptionOf, renewsAddresses } from "./judge-reception.ts";
import { isPaired, isPeerLive, type Membership } from "./membership.ts";
import { missedTokenMs, receptionTimeoutMs } from "./token-timing.ts";

/** A heartbeat token is never overdue sooner than this, because a busy host delays some tokens. */
const OVERDUE_MIN_MS = 250;

const NO_ADDRESSES: readonly string[] = [];

/** True if a peer that this node has met is suspected or outside the ring, without a goodbye. */
export function isPeerMissed({ peer, isSuspected, memberIds }: Membership): boolean {
  if (peer === null || peer.facts.state === "leaving") return false;
  return isSuspected || memberIds.length === 1;
}

/** The time at which the peer's next token is overdue, or null if the peer is not a member. */
export function tokenOverdueAt(state: Membership): Instant | null {
  if (!isPaired(state) || state.peer === null) return null;
  return state.peer.aliveAt + Math.max(OVERDUE_MIN_MS, missedTokenMs(state.settings));
}

/** True while the guard must remove all addresses and add none, because the peer is taking over. */
export function yieldsAddresses(state: Membership, now: Instant): boolean {
  if (!state.hasGivenWay) return isClaimedSinceStart(state, now);
  // If the peer claims no takeover, a guard without an agent loses only the duplicated addresses.
  return state.offerState === null || state.lastToken?.isClaim !== false;
}

/**
 * True if the peer was already claiming a takeover when this process started, and has not heard the
 * process yet. The takeover may be well advanced, so an address left by the previous process must
 * go without the usual wait.
 */
function isClaimedSinceStart(state: Membership, now: Instant): boolean {
  const { lastToken, echoedRoundAt, startedAt, settings } = state;
  if (echoedRoundAt !== null || lastToken?.isClaim !== true) return false;
  // If the peer's tokens began to arrive well after the start, a network cut or a pause has just
  // ended, and the peer may be about to hear this node too.
  if (lastToken.arrivingSince - startedAt >= receptionTimeoutMs(settings)) return false;
  // An agent that has failed takes nothing over, whatever it claimed before.
  return lastToken.facts.state !== "unwell" && receptionOf(state, now) !== "silent";
}

/**
 * The facts about the peer that the guard needs. Returns `known` itself if nothing has changed, so
 * that the caller can compare by identity and a routine token allocates nothing.
 */
export function viewPeer(state: Membership, known: PeerGuardView, now: Instant): PeerGuardView {
  const { lastToken } = state;
  const facts = recentFacts(state, now);
  const offerState = facts?.stance ?? "silent";
  const isLive = isPeerLive(state, now);
  const holdsBack = isLive && lastToken?.isClaim === false;
  const isUnwell = lastToken?.facts.state === "unwell";
  const requestsHoldOff = facts?.signal === "asks";
  const holdOffAt = isPeerHoldingOff(state, facts) ? state.echoedRoundAt : null;
  const hasNewerCib = hasUnwellPeerNewerCib(state);
  const holds = listPeerAddresses(state, facts, isLive);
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

/** The facts in the peer's last token, or null if that token is too old to rely on. */
function recentFacts({ lastToken, settings }: Membership, now: Instant): TokenFacts | null {
  const isRecent = lastToken !== null && now - lastToken.at < receptionTimeoutMs(settings);
  return isRecent ? lastToken.facts : null;
}

/** True if the peer's current process guarantees that it will add no address for a while. */
function isPeerHoldingOff({ lastToken, peer }: Membership, facts: TokenFacts | null): boolean {
  return facts?.signal === "undertakes" && lastToken?.incarnation === peer?.incarnation;
}

function hasUnwellPeerNewerCib({ lastToken, facts }: Membership): boolean {
  if (lastToken?.facts.state !== "unwell") return false;
  return compareCibVersion(lastToken.facts.cibVersion, facts.cibVersion) > 0;
}

/** The addresses that the peer holds, leaving out those that are expiring or reach no client. */
function listPeerAddresses(
  state: Membership,
  facts: TokenFacts | null,
  isLive: boolean,
): readonly string[] {
  if (facts === null || facts.holds.length === 0) return NO_ADDRESSES;
  if (!isLive && isOnlyPeerIsolated(state, facts)) return NO_ADDRESSES;
  return renewsAddresses(facts) || isPeerHoldingOff(state, facts) ? facts.holds : NO_ADDRESSES;
}

/**
 * The newest echo that obliges the peer to wait before a takeover, or `known` if there is no newer
 * one. With a witness, the guard may renew its addresses for a limited time after such an echo.
 */
export function viewEcho(state: Membership, known: Echo | null): Echo | null {
  const { peer, lastToken, echoedRoundAt: sentAt } = state;
  if (peer === null || sentAt === null || lastToken?.incarnation !== peer.incarnation) return known;
  // The peer must be in this very ring. In an earlier one, it may be counting its wait from the
  // last token of this node's previous process.
  const isMember = isPaired(state) && isSameRing(peer.ring, state.ring);
  const isWaitingAlone = peer.memberIds.length === 1 && !lastToken.isClaim;
  const isPeerUnwell = peer.facts.state === "unwell";
  const isKnown = sentAt === known?.sentAt && isPeerUnwell === known.isPeerUnwell;
  if (isKnown || !(isMember || isWaitingAlone)) return known;
  return { sentAt, ring: isMember ? state.ring : null, isPeerUnwell };
}

/**
 * Evidence that the peer has taken nothing over: when the last token that it echoed was sent, and
 * every address that it holds. Null if the peer claims a takeover or its list may be truncated.
 */
export function viewHoldingBack({ peer, lastToken, echoedRoundAt: sentAt }: Membership) {
  if (sentAt === null || lastToken === null || lastToken.isClaim) return null;
  const { holds } = lastToken.facts;
  const isComplete = lastToken.incarnation === peer?.incarnation && holds.length < TOKEN_HOLDS_MAX;
  return isComplete ? { sentAt, holds } : null;
}
