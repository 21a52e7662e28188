/**
 * The one decision about the addresses of this host: keep, release or restore, and why. Only the
 * agent's own requests, and a lease that the kernel has ended, bypass it.
 */
import type { Instant } from "../../../base/index.ts";
import { type AddressPlace, TOKEN_HOLDS_MAX } from "../model/index.ts";
import { findRight, isGateOpen, isGranted } from "./gate.ts";
import {
  type Absence,
  type Guard,
  isKeeper,
  isKept,
  isRestoring,
  listLeased,
  listMissing,
  needsNoRenewal,
  UNDERTAKING_FRESH_MS,
} from "./guard.ts";

/** Every reason, as the log and the status show it. */
export const REASONS = {
  attended: "the agent manages it",
  standby: "this host is the standby",
  restartAwaited: "the agent is expected back",
  notAccepted: "the peer has not accepted it",
  peerSilent: "the peer is not heard",
  peerUnwell: "the peer has no working agent either",
  stopped: "the node is being stopped",
  needsAgent: "this host may not serve without an agent",
  accepted: "the peer has accepted it",
  olderPeer: "the peer runs 0.3.0 or older",
  witnessExpired: "the witness no longer allows it here",
  gaveWay: "the peer takes over, and does not hear this node",
  evicted: "the peer went on without this node",
  handoverBroken: "its handover has lost the peer",
  outranked: "the peer holds it too",
  lost: "it has gone from this host",
  heldElsewhere: "another host has it",
  linkDown: "its link is down",
  serverDown: "no port of the server is open",
  newerConfiguration: "the peer has a newer configuration",
  noUndertaking: "the peer may still start it",
  undertaken: "no host has it, and the peer will not start it",
  peerFenced: "no host has it, and the peer is fenced",
} as const;

type Reason = keyof typeof REASONS;

/** A decision. `release` without places: the addresses are gone, and stay so for this reason. */
export interface Verdict {
  readonly action: "keep" | "release" | "restore";
  readonly reason: Reason;
  readonly places: readonly AddressPlace[];
}

/** Something that has just happened, and that the state does not show. */
export type Trigger =
  | { readonly kind: "stopped" | "needsAgent" | "gaveWay" }
  /** `peerOnlyHolds`: the peer's addresses, if it claims no takeover. */
  | { readonly kind: "evicted"; readonly peerOnlyHolds: readonly string[] }
  /** The tie-break between two owners went against this host. */
  | { readonly kind: "outranked"; readonly places: readonly AddressPlace[] }
  /** `unwellPeerHolds`: the addresses of a peer without an agent; null: it has one, or is lost. */
  | { readonly kind: "ringEnded"; readonly unwellPeerHolds: readonly string[] | null };

const ATTENDED = keep("attended");

/** Decides what happens to the addresses now. The first reason that applies wins. */
export function decideCustody(state: Guard, trigger: Trigger | null, now: Instant): Verdict {
  const triggered = trigger && decideTriggered(state, trigger);
  if (triggered !== null) return triggered;
  const { phase } = state.custody;
  switch (phase.name) {
    case "attended":
      return isRemovalDue(state, now) ? releaseAll(state, "witnessExpired") : ATTENDED;
    case "keeping":
    case "offering":
      return decideHeld(state, phase, now);
    case "released":
      return decideMissing(state, now);
    case "standby":
      return release("standby", []);
  }
}

/** Null: the trigger releases nothing. */
function decideTriggered(state: Guard, trigger: Trigger): Verdict | null {
  switch (trigger.kind) {
    case "outranked":
      return release("outranked", trigger.places);
    case "ringEnded": {
      const open = listOpenHandovers(state, trigger.unwellPeerHolds);
      return open.length > 0 ? release("handoverBroken", open) : null;
    }
    case "evicted": {
      const { peerOnlyHolds } = trigger;
      const namesAll = peerOnlyHolds.length > 0 && peerOnlyHolds.length < TOKEN_HOLDS_MAX;
      if (!namesAll || !isKeeper(state)) return releaseAll(state, trigger.kind);
      // That peer will not start the other addresses, and there is no agent here that would.
      const shared = listShared(state, peerOnlyHolds);
      return shared.length > 0 ? release("outranked", shared) : null;
    }
    default:
      return releaseAll(state, trigger.kind);
  }
}

function decideHeld(state: Guard, phase: Absence, now: Instant): Verdict {
  const { mayKeep, peer, isPeerOlder, sharedUntil } = state.custody;
  if (!holdsAny(state)) return releaseAll(state, "lost");
  // Of two guards without agents, the lower id stays.
  const isFirst = peer.isUnwell && peer.isLive && state.settings.localId < state.settings.peerId;
  const isDue = sharedUntil !== null && now >= sharedUntil && !isFirst;
  const shared = isDue ? listShared(state) : [];
  if (shared.length > 0) return release("outranked", shared);
  if (phase.name === "keeping") return keep("restartAwaited");
  if (peer.offerState === "accepts") return releaseAll(state, "accepted");
  if (isPeerOlder) return releaseAll(state, "olderPeer");
  if (!mayKeep) return releaseAll(state, "needsAgent");
  if (isRemovalDue(state, now) || isClaimedOnEcho(state, now))
    return releaseAll(state, "witnessExpired");
  const missing = state.custody.attempt.step === "asking" ? decideMissing(state, now) : null;
  if (missing?.action === "restore") return missing;
  if (peer.offerState === "silent") return keep("peerSilent");
  return keep(peer.isUnwell ? "peerUnwell" : "notAccepted");
}

/** The conditions of test/host/model/restore-address.pml. */
function decideMissing(state: Guard, now: Instant): Verdict {
  const { attempt, peer, isPeerFenced, undertaking } = state.custody;
  const obstacle = findRestoreObstacle(state) ?? attempt.obstacle;
  if (obstacle !== null) return release(obstacle, []);
  if (attempt.step !== "asking" || undertaking !== null) return release("noUndertaking", []);
  const places = listMissing(state)
    .map(({ place }) => place)
    .filter(({ name }) => attempt.probed.includes(name));
  if (isPeerFenced) {
    if (!isGateOpen(state, now)) return release("witnessExpired", []);
    return { action: "restore", reason: "peerFenced", places };
  }
  const isFresh = peer.holdOffAt !== null && now < peer.holdOffAt + UNDERTAKING_FRESH_MS;
  // With a witness, a peer that holds back stands in for the lease, as it does for keeping.
  if (!isFresh || !peer.holdsBack) return release("noUndertaking", []);
  return { action: "restore", reason: "undertaken", places };
}

/** The reason why missing addresses are not even probed; null: an attempt is worth making. */
export function findRestoreObstacle(state: Guard): Reason | null {
  const { peer, isPeerFenced, isPeerOlder, isServerDown, mayKeep } = state.custody;
  if (!mayKeep) return "needsAgent";
  if (listMissing(state).some(({ place }) => peer.holds.includes(place.ip))) return "heldElsewhere";
  if (isServerDown) return "serverDown";
  if (isPeerFenced) return null;
  if (isPeerOlder) return "olderPeer";
  if (!peer.isLive) return "peerSilent";
  // The address may be disabled there, and only an agent could tell.
  return peer.isUnwell && peer.hasNewerCib ? "newerConfiguration" : null;
}

/**
 * The time at which the end of the right removes the addresses; null: none does. While the next
 * agent is awaited, they stay for the lifetime that they have.
 */
export function removalDueAt(state: Guard): Instant | null {
  const { limit } = findRight(state);
  if (limit === null || state.isLeaving || state.custody.phase.name === "keeping") return null;
  return holdsAny(state) ? limit.removesAt : null;
}

function isRemovalDue(state: Guard, now: Instant): boolean {
  return now >= (removalDueAt(state) ?? now + 1);
}

/** A peer that has won before may act on its claim at once, so its earlier echoes count no more. */
function isClaimedOnEcho(state: Guard, now: Instant): boolean {
  const { isLive, holdsBack } = state.custody.peer;
  return isLive && !holdsBack && !isGranted(state, now);
}

/** True while a managed address is leased here, or is being restored. */
export function holdsAny(state: Guard): boolean {
  const isAdding = state.holdings.some(({ turns }) => isRestoring(turns.at(-1)));
  return isAdding || listLeased(state).length > 0;
}

/** The addresses that the peer's tokens name too, although only one host may have them. */
export function listShared(
  state: Guard,
  peerHolds = state.custody.peer.holds,
): readonly AddressPlace[] {
  const { cloned } = state.custody;
  return listLeased(state)
    .map(({ place }) => place)
    .filter(({ ip, address }) => peerHolds.includes(ip) && !cloned.includes(address));
}

/**
 * Only the peer knows how far a handover got, so its address goes with the ring. But this may be
 * the only copy if either agent has failed, and then the tokens tell.
 */
function listOpenHandovers(state: Guard, unwellPeerHolds: readonly string[] | null) {
  const { phase, peer, mayKeep } = state.custody;
  if (phase.name !== "attended" && peer.isLive) return [];
  const mayBeThere = (ip: string) => !mayKeep || (unwellPeerHolds?.includes(ip) ?? true);
  const handed = listHanded(state);
  return state.holdings
    .map(({ place }) => place)
    .filter((place) => handed.includes(place.address) && !isKept(state, place))
    .filter(({ ip }) => mayBeThere(ip));
}

/**
 * The addresses of open handovers. After a refresh they are only `doubted`, and the agent's stop
 * would still wait for their connections.
 */
export function listHanded({ owning: { handed, doubted = [] } }: Guard): readonly string[] {
  return [...handed, ...doubted];
}

function keep(reason: Reason): Verdict {
  return { action: "keep", reason, places: [] };
}

function release(reason: Reason, places: readonly AddressPlace[]): Verdict {
  return { action: "release", reason, places };
}

function releaseAll(state: Guard, reason: Reason): Verdict {
  const managed = state.holdings.filter((holding) => !needsNoRenewal(state, holding));
  return release(
    reason,
    managed.map(({ place }) => place),
  );
}
