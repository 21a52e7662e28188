/**
 * Handles a network that works in one direction only
 * (docs/develop/ownership.md#a-link-that-works-in-one-direction).
 *
 * A heartbeat token proves two separate things. Its arrival shows that this node hears the peer,
 * and its echo shows that the peer hears this node. A peer whose tokens arrive without an echo is
 * called deaf. It sees what looks like a crash of this node and may take over, so it is up to this
 * node to prevent split brain: it takes nothing over, and gives way if the deaf peer does.
 */
import { andThen, type Instant, unchanged } from "../../../base/index.ts";
import {
  GUEST_MS,
  HELD_FOR_AGENT_MAX_MS,
  INSTANT_MS,
  isGuest,
  leaseEndMaxMs,
  type PeerReception,
  type TokenFacts,
} from "../model/index.ts";
import { type AloneCause, standAlone } from "./change-ring.ts";
import {
  isPaired,
  isPeerLive,
  type LastToken,
  type Membership,
  type MembershipStep,
  withReport,
} from "./membership.ts";
import { allowsEarlyTakeover, receptionTimeoutMs, usualReceptionMs } from "./token-timing.ts";

/** Gives way to a deaf peer that is taking over, or else reports a change of reception. */
export function judgeReception(state: Membership, now: Instant): MembershipStep {
  if (mustGiveWay(state, now)) {
    const given = { ...state, hasGivenWay: true };
    return standAlone(given, { reason: "evicted", hasPeerReleased: false }, now);
  }
  const isClaimed = state.lastToken?.isClaim === true && receptionOf(state, now) !== "silent";
  const next = state.hasGivenWay && !isClaimed ? { ...state, hasGivenWay: false } : state;
  // This report precedes the report that the peer is lost. Otherwise the agent could begin to take
  // over from a peer whose tokens still arrive.
  return isPaired(next) && isPeerLive(next, now) ? unchanged(next) : reportReception(next, now);
}

/** Whether the peer's tokens arrive, and whether they echo the tokens of this node. */
export function receptionOf(state: Membership, now: Instant, deafAfterMs?: number): PeerReception {
  const { lastToken, settings } = state;
  if (lastToken === null || now >= silentFrom(state, lastToken)) return "silent";
  const withoutEchoMs = now - echoAwaitedSince(state, lastToken);
  return withoutEchoMs >= (deafAfterMs ?? receptionTimeoutMs(settings)) ? "deaf" : "heard";
}

/** When the peer will count as silent unless another token arrives. Null if it already does. */
export function silenceDueAt(state: Membership): Instant | null {
  const { lastToken, reportedReception } = state;
  return lastToken === null || reportedReception === "silent" ? null : silentFrom(state, lastToken);
}

/**
 * The time from which the peer counts as silent after its last token. A deaf peer cannot answer the
 * probes for its addresses either, so it counts as present until those addresses must have expired.
 */
function silentFrom(state: Membership, lastToken: LastToken): Instant {
  const { settings, reportedReception } = state;
  const { at, facts } = lastToken;
  if (renewsAddresses(facts)) {
    // Deafness is judged at the time of the last token, so an ordinary crash gets the short wait.
    const timeoutMs = receptionTimeoutMs(settings);
    const wasDeaf = at - echoAwaitedSince(state, lastToken) >= timeoutMs;
    return at + (wasDeaf ? leaseEndMaxMs(settings.tokenTimeoutMs) : timeoutMs);
  }
  const mayHold =
    reportedReception === "deaf" && facts.state === "unwell" && facts.holds.length > 0;
  return mayHold ? at + HELD_FOR_AGENT_MAX_MS : at;
}

/** A missing echo counts against the peer only for the time in which its tokens were arriving. */
function echoAwaitedSince({ echoedRoundAt }: Membership, { arrivingSince }: LastToken): Instant {
  return Math.max(arrivingSince, echoedRoundAt ?? arrivingSince);
}

/** True if the token's sender renews its addresses, with an agent or through its guard alone. */
export function renewsAddresses({ state, stance }: TokenFacts): boolean {
  return state === "member" || state === "joining" || stance === "keeps" || stance === "offers";
}

/** True if the peer's last token claims a takeover, or lists an address that this node holds. */
export function isPeerTakingOver(state: Membership): boolean {
  const { lastToken } = state;
  return lastToken !== null && (lastToken.isClaim || isHeldByBoth(state, lastToken));
}

function isHeldByBoth(state: Membership, { facts }: LastToken): boolean {
  if (isOnlyPeerIsolated(state, facts)) return false;
  return renewsAddresses(facts) && facts.holds.some((ip) => state.exclusive.includes(ip));
}

/**
 * True if the peer reports that no machine on its network answers it, and this node does not. No
 * client reaches the addresses of such a peer, so they are no reason to give way.
 */
export function isOnlyPeerIsolated({ signal }: Membership, facts: TokenFacts): boolean {
  return facts.signal === "isolated" && signal !== "isolated";
}

/**
 * True if this node must drop its resources because a deaf peer is taking them over. The peer
 * counts as deaf before its own token timeout has passed, so this node can release them first.
 */
function mustGiveWay(state: Membership, now: Instant): boolean {
  const { lastToken } = state;
  if (lastToken === null || state.hasGivenWay) return false;
  // A deaf peer cannot notice a split brain, so this node ends it even without a claim.
  if (isHeldByBoth(state, lastToken) && isSurelyDeaf(state, lastToken, now)) return true;
  if (!lastToken.isClaim) return false;
  // A guard without an agent gives way too, but not to a claim left over from a failed peer agent.
  const guardGivesWay = state.offerState !== null && lastToken.facts.state !== "unwell";
  if (state.condition !== "well" && !guardGivesWay) return false;
  return receptionOf(state, now, giveWayMs(state)) === "deaf" && !hasJustResumed(state, now);
}

/** The time without an echo after which this node gives way to a claim. */
function giveWayMs(state: Membership): number {
  const { settings } = state;
  // With the profile `instant`, a member may take over within milliseconds (take-ahead.ts). This
  // node cannot see whether packet loss has made the peer wait longer, so it assumes the short
  // wait.
  if (settings.isInstant === true && isPaired(state)) return INSTANT_MS.suspicion;
  const mayBeEarly = isPaired(state) && !state.isPeerPatient;
  return mayBeEarly ? receptionTimeoutMs(settings) : usualReceptionMs(settings);
}

/**
 * True if the peer's tokens kept arriving well after its last echo. That excludes a cut in both
 * directions, which briefly looks like a deaf peer to both nodes.
 */
function isSurelyDeaf(state: Membership, lastToken: LastToken, now: Instant): boolean {
  const withoutEchoMs = lastToken.at - echoAwaitedSince(state, lastToken);
  const isLongEnough = 2 * withoutEchoMs >= receptionTimeoutMs(state.settings);
  return receptionOf(state, now) === "deaf" && isLongEnough;
}

/**
 * True if echoes are missing only because this node was paused and sent nothing to echo, or because
 * a cut has just healed. The peer will withdraw its claim at the next token. Only the profile
 * `guest` allows for such pauses.
 */
function hasJustResumed(state: Membership, now: Instant): boolean {
  const { settings, sent, echoedRoundAt, lastToken } = state;
  if (!isGuest(settings.tokenTimeoutMs) || !isPaired(state) || echoedRoundAt === null) return false;
  const hasCutHealed = lastToken !== null && now - lastToken.gapEndedAt < GUEST_MS.echo;
  if (hasCutHealed && allowsEarlyTakeover(settings)) return true;
  return sent.every(({ at }) => at <= echoedRoundAt || now - at < GUEST_MS.echo);
}

function reportReception(state: Membership, now: Instant): MembershipStep {
  const reception = receptionOf(state, now);
  if (reception === state.reportedReception) return unchanged(state);
  const report = (next: Membership) =>
    withReport({ ...next, reportedReception: reception }, { kind: "peerVoice", voice: reception });
  const farewell = reception === "silent" ? findFarewell(state) : null;
  // The agent must learn of a farewell first, because silence alone would look like a crash.
  return farewell === null ? report(state) : andThen(standAlone(state, farewell, now), report);
}

/** The departure that the peer's last token announced, or null if it announced none. */
function findFarewell(state: Membership): AloneCause | null {
  const last = state.lastToken?.facts;
  if (last?.state !== "leaving" && last?.state !== "unwell") return null;
  // If both guards have released their addresses, neither node may rely on the other's release:
  // both agents could resume while the network is split, and both would take over.
  const haveBothReleased =
    last.state === "unwell" && state.condition === "unwell" && state.offerState === null;
  // While the local guard guarantees to add no address, the peer may put its addresses back.
  const isHoldingOff = state.signal === "undertakes";
  return {
    reason: last.state === "leaving" ? "goodbye" : "peerUnwell",
    hasPeerReleased: last.holds.length === 0 && !haveBothReleased && !isHoldingOff,
  };
}
