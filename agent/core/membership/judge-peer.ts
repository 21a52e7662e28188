/** Decides from the peer's heartbeat tokens when the two nodes form a ring, and when it ends. */
import { andThen, type Instant, unchanged } from "../../../base/index.ts";
import { AFTER_PAUSE_MS, isSameRing } from "../model/index.ts";
import { type AloneCause, joinPeer, standAlone } from "./change-ring.ts";
import { isPeerTakingOver, judgeReception } from "./judge-reception.ts";
import {
  isPaired,
  isPeerLive,
  type Membership,
  type MembershipEffect,
  type MembershipStep,
  type Peer,
  timeoutInForceMs,
  withReport,
} from "./membership.ts";
import { hurryToken, lateLinkMs, missedTokenMs, suspicionMs } from "./token-timing.ts";

/** Updates the ring and the links from the tokens received and the time that has passed. */
export function judgePeer(state: Membership, now: Instant): MembershipStep {
  const received = andThen(judgeAfterPause(state, now), (next) => judgeReception(next, now));
  const checked = andThen(received, (next) =>
    isPaired(next) ? judgeMember(next, now) : unchanged(next),
  );
  const formed = andThen(checked, (next) =>
    isPaired(next) ? unchanged(next) : formRing(next, now),
  );
  const linked = andThen(formed, (next) => judgeLinks(next, now));
  return andThen(linked, (next) => unchanged(judgeHealth(next, now)));
}

/**
 * After a long pause, this node keeps its resources only if a token soon shows that the peer has
 * taken nothing over. Otherwise it is evicted, and the agent drops them
 * (docs/develop/ownership.md#when-an-owner-gives-way).
 */
function judgeAfterPause(state: Membership, now: Instant): MembershipStep {
  const { resumedAt, lastToken } = state;
  if (resumedAt === null) return unchanged(state);
  const decided = { ...state, resumedAt: null };
  const isClaimed = lastToken !== null && lastToken.at >= resumedAt && isPeerTakingOver(state);
  // The pause outlasted the token timeout, so a live peer has echoed a token sent after the pause.
  if (!isClaimed && isPeerLive(state, now)) return unchanged(decided);
  if (!isClaimed && now < resumedAt + AFTER_PAUSE_MS) return unchanged(state);
  return standAlone(decided, { reason: "evicted", hasPeerReleased: false }, now);
}

/**
 * Ends the ring of both nodes if the peer has timed out, or if its tokens show that it has left.
 */
function judgeMember(state: Membership, now: Instant): MembershipStep {
  const { peer } = state;
  if (peer === null || !isPeerLive(state, now)) {
    return standAlone(state, { reason: "tokenLost", hasPeerReleased: false }, now);
  }
  const departure = findDeparture(state, peer, now);
  return departure === null ? judgeSuspicion(state, peer, now) : standAlone(state, departure, now);
}

/** Why a peer that still sends tokens is no longer a member, or null if it still is one. */
function findDeparture(state: Membership, peer: Peer, now: Instant): AloneCause | null {
  const hasPeerReleased = peer.facts.holds.length === 0;
  if (peer.facts.state === "leaving") return { reason: "goodbye", hasPeerReleased };
  if (peer.facts.state === "unwell") return { reason: "peerUnwell", hasPeerReleased };
  if (isLeftOut(state, peer)) {
    return { reason: whyLeftOut(state, peer, now), hasPeerReleased: false };
  }
  if (proposesOtherRing(state, peer)) return { reason: "peerRestarted", hasPeerReleased: false };
  return null;
}

function isLeftOut(state: Membership, peer: Peer): boolean {
  return peer.ring.seq > state.ring.seq && !peer.memberIds.includes(state.settings.localId);
}

function whyLeftOut(state: Membership, peer: Peer, now: Instant): AloneCause["reason"] {
  // A peer that left the ring for a local reason has not declared this node lost.
  if (peer.hasWithdrawn) return "peerRestarted";
  // When tokens are lost, chance decides which node times out first. So a timeout on the peer does
  // not cost this node its resources, unless the peer is also taking over.
  return isPeerTakingOver(state) && !hasCutJustHealed(state, now) ? "evicted" : "peerTimedOut";
}

/**
 * True if the peer's tokens have just resumed after a silence. It has made its claim during the
 * cut, and is about to hear this node. So the agents decide when they meet, as after a longer cut.
 * If the peer turns out to be deaf, `judgeReception` gives way.
 */
function hasCutJustHealed({ lastToken, settings }: Membership, now: Instant): boolean {
  return lastToken !== null && now - lastToken.arrivingSince < missedTokenMs(settings);
}

/**
 * True if the peer never entered the current ring and proposes a newer one. That happens when this
 * node has installed a proposal that was meant for its previous process. This node then has to
 * leave the ring, because a new one forms only between two nodes that are alone.
 */
function proposesOtherRing(state: Membership, peer: Peer): boolean {
  const { proposal } = peer;
  const isNewer = proposal !== null && proposal.seq > state.ring.seq;
  return isNewer && !isSameRing(peer.ring, state.ring);
}

/** Reports a silent peer before the token timeout, so that the agent can begin to probe early. */
function judgeSuspicion(state: Membership, { aliveAt }: Peer, now: Instant): MembershipStep {
  const isSuspected = now - aliveAt >= suspicionMs(state.settings);
  if (isSuspected === state.isSuspected) return unchanged(state);
  const judged = { ...state, isSuspected };
  if (!isSuspected) return withReport(judged, { kind: "peerHeard" });
  const isLinkLossy = now < state.lossyUntilAt;
  return withReport(judged, { kind: "peerSuspected", ...(isLinkLossy && { isLinkLossy }) });
}

/**
 * Forms a ring in two phases. The node with the lower id proposes a ring number above all that it
 * has seen. The other node installs that ring at once, and the proposer follows when it sees that.
 * A lost token only causes a delay, because every token repeats the whole state.
 */
function formRing(state: Membership, now: Instant): MembershipStep {
  const { peer, settings } = state;
  if (peer === null || !isPeerLive(state, now) || !mayJoin(state, peer)) return unchanged(state);
  const hasLowerId = settings.nodes.every(({ id }) => id >= settings.localId);
  return hasLowerId ? proposeRing(state, peer, now) : acceptProposal(state, peer, now);
}

function mayJoin(state: Membership, peer: Peer): boolean {
  const isPeerWell = peer.facts.state === "joining" || peer.facts.state === "member";
  return state.condition === "well" && isPeerWell;
}

function proposeRing(state: Membership, peer: Peer, now: Instant): MembershipStep {
  const { proposal, settings } = state;
  if (proposal !== null && isSameRing(proposal, peer.ring)) return joinPeer(state, proposal, now);
  if (proposal !== null && proposal.seq > peer.ring.seq) return unchanged(state);
  const seq = state.seqSeen + 1;
  const next = { representative: settings.localId, seq };
  return unchanged(hurryToken({ ...state, proposal: next, seqProposed: seq, seqSeen: seq }, now));
}

function acceptProposal(state: Membership, { proposal }: Peer, now: Instant): MembershipStep {
  const isNewer = proposal !== null && proposal.seq > state.ring.seq;
  return isNewer ? joinPeer(state, proposal, now) : unchanged(state);
}

/** Reports each link as down that has shown no sign of life for the token timeout. */
function judgeLinks(state: Membership, now: Instant): MembershipStep {
  const timeoutMs = timeoutInForceMs(state);
  const down = state.links.flatMap((link, index) =>
    link.isUp && now - (link.aliveAt ?? 0) >= timeoutMs ? [index] : [],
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

/** When the pair stops being healthy, this node sends a token at once and raises its token rate. */
function judgeHealth(state: Membership, now: Instant): Membership {
  const isHealthy = isPairHealthy(state, now);
  if (isHealthy === (state.healthySince !== null)) return state;
  if (isHealthy) return { ...state, healthySince: now };
  return hurryToken({ ...state, healthySince: null }, now);
}

function isPairHealthy(state: Membership, now: Instant): boolean {
  if (!isPaired(state) || state.condition !== "well" || state.proposal !== null) return false;
  const limitMs = lateLinkMs(state.settings);
  return state.links.every(({ isUp, aliveAt }) => !isUp || now - (aliveAt ?? 0) < limitMs);
}
