/** Installs a new ring, of this node alone or of both nodes, and reports it to the agent. */
import { assert, type Instant } from "../../../base/index.ts";
import type { RingId, RingReason } from "../model/index.ts";
import { type Membership, type MembershipStep, withReport } from "./membership.ts";
import { hurryToken, receptionTimeoutMs } from "./token-timing.ts";

/** Why this node forms a ring alone, and what it knows about the peer's addresses. */
export interface AloneCause {
  readonly reason: Exclude<RingReason, "joined">;
  readonly hasPeerReleased: boolean;
  /** Set if the peer's guard may put back addresses that it has released. */
  readonly mayPeerRestore?: true;
}

/**
 * With these reasons, this node leaves the ring without having declared the peer lost. Its
 * heartbeat tokens then carry `hasWithdrawn`, so that the peer does not think that it has been
 * evicted.
 */
const WITHDRAWAL_REASONS: readonly RingReason[] = [
  "started",
  "peerTimedOut",
  "evicted",
  "agentAway",
];

/**
 * Forms a ring of this node alone. Its number also exceeds this node's last proposal: a paused peer
 * may install that proposal much later, and must then see that this node is in a newer ring.
 */
export function standAlone(
  state: Membership,
  { reason, ...facts }: AloneCause,
  now: Instant,
): MembershipStep {
  const seq = Math.max(state.ring.seq, state.seqProposed) + 1;
  const ring = { representative: state.settings.localId, seq };
  const alone: Membership = {
    ...install(state, ring, [state.settings.localId]),
    hasWithdrawn: WITHDRAWAL_REASONS.includes(reason),
  };
  const { lastToken } = state;
  const silentFor =
    reason === "tokenLost" && lastToken !== null ? { silentForMs: now - lastToken.at } : {};
  return reportRing(hurryToken(alone, now), { reason, ...facts, ...silentFor });
}

/**
 * Declares a silent peer lost before the token timeout has passed. The peer's timestamps are moved
 * back as if it had, so that no ring is proposed to the peer until it shows a new sign of life.
 */
export function timeOutPeerEarly(state: Membership, now: Instant): MembershipStep {
  const { peer, lastToken, settings } = state;
  const expiredPeer = peer && { ...peer, aliveAt: now - settings.tokenTimeoutMs };
  const cause = { reason: "tokenLost", hasPeerReleased: false } as const;
  const alone = standAlone({ ...state, peer: expiredPeer }, cause, now);
  const expiredToken = lastToken && {
    ...lastToken,
    at: Math.min(lastToken.at, now - receptionTimeoutMs(settings)),
  };
  return { ...alone, state: { ...alone.state, lastToken: expiredToken } };
}

/** Installs a ring of both nodes. */
export function joinPeer(state: Membership, ring: RingId, now: Instant): MembershipStep {
  const both = state.settings.nodes.map(({ id }) => id).sort((a, b) => a - b);
  const joined: Membership = {
    ...install(state, ring, both),
    // Reception is reported only for a peer outside the ring. The agent resets its copy here too.
    reportedReception: "silent",
    hasGivenWay: false,
    hasWithdrawn: false,
  };
  return reportRing(hurryToken(joined, now), { reason: "joined", hasPeerReleased: false });
}

function install(state: Membership, ring: RingId, memberIds: readonly number[]): Membership {
  assert(ring.seq > state.ring.seq, `ring ${ring.seq} must be newer than ${state.ring.seq}`);
  return {
    ...state,
    ring,
    memberIds,
    proposal: null,
    isSuspected: false,
    seqSeen: Math.max(state.seqSeen, ring.seq),
  };
}

function reportRing(
  state: Membership,
  why: {
    readonly reason: RingReason;
    readonly hasPeerReleased: boolean;
    readonly silentForMs?: number;
  },
): MembershipStep {
  const { settings, ring, memberIds, peer } = state;
  const members = settings.nodes
    .filter(({ id }) => memberIds.includes(id))
    .sort((a, b) => a.id - b.id)
    .map(({ name }) => name);
  return withReport(state, {
    kind: "ringChanged",
    ring,
    members,
    peerIncarnation: memberIds.length === 2 && peer !== null ? peer.incarnation : null,
    ...why,
  });
}
