import { assert, type Instant } from "../../../base/index.ts";
import type { RingId, RingReason } from "../model/index.ts";
import {
  hearingMs,
  hurryToken,
  type Membership,
  type MembershipStep,
  reporting,
} from "./membership.ts";

/** Reason why this node stands alone, and whether the peer has released its addresses. */
export interface Separation {
  readonly reason: Exclude<RingReason, "joined">;
  readonly hasPeerReleased: boolean;
  readonly mayPeerRestore?: true;
}

/** Reasons caused by this node itself; the peer must not take them for its own eviction. */
const OWN_REASONS: readonly RingReason[] = ["started", "peerTimedOut", "evicted", "agentAway"];

/**
 * Forms a ring of this node alone, under a number above all rings that it was in, and above its own
 * proposal: a peer that stood still may install that one much later, and must find itself left out.
 */
export function standAlone(
  state: Membership,
  { reason, ...facts }: Separation,
  now: Instant,
): MembershipStep {
  const seq = Math.max(state.ring.seq, state.seqProposed) + 1;
  const ring = { representative: state.settings.localId, seq };
  const alone: Membership = {
    ...install(state, ring, [state.settings.localId]),
    hasWithdrawn: OWN_REASONS.includes(reason),
  };
  const { lastToken } = state;
  const silentFor =
    reason === "tokenLost" && lastToken !== null ? { silentForMs: now - lastToken.at } : {};
  return reportRing(hurryToken(alone, now), { reason, ...facts, ...silentFor });
}

/** Ends the wait for a silent peer before the token timeout, as if that had passed. */
export function giveUpOnPeer(state: Membership, now: Instant): MembershipStep {
  const { peer, lastToken, settings } = state;
  // No ring is proposed to it before it shows life again.
  const past = peer && { ...peer, lifeAt: now - settings.tokenTimeoutMs };
  const alone = { reason: "tokenLost", hasPeerReleased: false } as const;
  const parted = standAlone({ ...state, peer: past }, alone, now);
  const unheard = lastToken && {
    ...lastToken,
    at: Math.min(lastToken.at, now - hearingMs(settings)),
  };
  return { ...parted, state: { ...parted.state, lastToken: unheard } };
}

/** Installs a ring of both nodes. */
export function joinPeer(state: Membership, ring: RingId, now: Instant): MembershipStep {
  const both = state.settings.nodes.map(({ id }) => id).sort((a, b) => a - b);
  const peerVoice = "silent" as const; // The agent knows that a member is heard.
  const hearing = { peerVoice, hasGivenWay: false };
  const joined = { ...install(state, ring, both), ...hearing, hasWithdrawn: false };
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
  return reporting(state, {
    kind: "ringChanged",
    ring,
    members,
    peerIncarnation: memberIds.length === 2 && peer !== null ? peer.incarnation : null,
    ...why,
  });
}
