/**
 * Decides whether this host keeps, releases or restores its addresses, and why. Apart from this
 * decision, a held address changes only at the agent's request or when its renewal fails.
 */
import type { Instant } from "../../../base/index.ts";
import { type AddressPlace, TOKEN_HOLDS_MAX } from "../model/index.ts";
import { listDuplicates, listDuplicatesDue } from "./duplicate-addresses.ts";
import { findRight, isGateOpen, isGranted } from "./gate.ts";
import type { Guard, UnattendedMode } from "./guard.ts";
import {
  holdsAny,
  isHoldingUnattended,
  isUnmanaged,
  listHandovers,
  listMissing,
  needsNoRenewal,
} from "./guard-queries.ts";
import { HOLD_OFF_VALID_MS } from "./hold-off.ts";

/** The reasons for a verdict, with the words that the log and `lbctl status` show for each. */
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
  noHoldOff: "the peer may still start it",
  peerHoldsOff: "no host has it, and the peer will not start it",
  peerFenced: "no host has it, and the peer is fenced",
} as const;

type Reason = keyof typeof REASONS;

/** What to do with the addresses. A `release` without places means that none is to be restored. */
export interface Verdict {
  readonly action: "keep" | "release" | "restore";
  readonly reason: Reason;
  readonly places: readonly AddressPlace[];
}

/** An event that may require a release, and that cannot be read from the guard's state. */
export type Trigger =
  /** This process was signalled to terminate. */
  | { readonly kind: "stopped" }
  /** The agent has failed, and this guard may not hold addresses without it. */
  | { readonly kind: "needsAgent" }
  /** The peer cannot hear this node, and is taking over. */
  | { readonly kind: "gaveWay" }
  /**
   * The peer formed a ring without this node. `peerOnlyHolds` lists the peer's addresses if it
   * claims no takeover, and is empty otherwise.
   */
  | { readonly kind: "evicted"; readonly peerOnlyHolds: readonly string[] }
  /** Both hosts hold these addresses, and this host has to give way. */
  | { readonly kind: "outranked"; readonly places: readonly AddressPlace[] }
  /**
   * The ring changed without an eviction. `unwellPeerHolds` lists the peer's addresses if its agent
   * has failed, and is null otherwise.
   */
  | { readonly kind: "ringEnded"; readonly unwellPeerHolds: readonly string[] | null };

const ATTENDED = keep("attended");

/** Decides what happens to the addresses now. A trigger takes precedence over the guard's mode. */
export function decideAddresses(state: Guard, trigger: Trigger | null, now: Instant): Verdict {
  const triggered = trigger && decideTriggered(state, trigger);
  if (triggered !== null) return triggered;
  const { mode } = state.fallback;
  switch (mode.name) {
    case "attended":
      return isRemovalDue(state, now) ? releaseAll(state, "witnessExpired") : ATTENDED;
    case "keeping":
    case "offering":
      return decideHeld(state, mode, now);
    case "released":
      return decideMissing(state, now);
    case "standby":
      return release("standby", []);
  }
}

/** Returns the release that the trigger requires, or null if it requires none. */
function decideTriggered(state: Guard, trigger: Trigger): Verdict | null {
  switch (trigger.kind) {
    case "outranked":
      return release("outranked", trigger.places);
    case "ringEnded": {
      const broken = listBrokenHandovers(state, trigger.unwellPeerHolds);
      return broken.length > 0 ? release("handoverBroken", broken) : null;
    }
    case "evicted":
      return decideEvicted(state, trigger.peerOnlyHolds);
    default:
      return releaseAll(state, trigger.kind);
  }
}

/**
 * An evicted node normally releases everything. But a guard without an agent releases only what the
 * peer holds too, if the peer has listed all its addresses and claims no takeover. That peer will
 * not start the other addresses, and there is no agent here to start them again.
 */
function decideEvicted(state: Guard, peerOnlyHolds: readonly string[]): Verdict | null {
  const isListComplete = peerOnlyHolds.length > 0 && peerOnlyHolds.length < TOKEN_HOLDS_MAX;
  if (!isListComplete || !isHoldingUnattended(state)) return releaseAll(state, "evicted");
  const duplicates = listDuplicates(state, peerOnlyHolds);
  return duplicates.length > 0 ? release("outranked", duplicates) : null;
}

/** Decides for a guard that is renewing addresses without an agent. */
function decideHeld(state: Guard, mode: UnattendedMode, now: Instant): Verdict {
  if (!holdsAny(state)) return releaseAll(state, "lost");
  const duplicates = listDuplicatesDue(state, now);
  if (duplicates.length > 0) return release("outranked", duplicates);
  return mode.name === "keeping" ? keep("restartAwaited") : decideOffered(state, now);
}

/** Decides for a guard that has offered its addresses to the peer. The first match wins. */
function decideOffered(state: Guard, now: Instant): Verdict {
  const { mayKeep, peer, attempt } = state.fallback;
  if (peer.offerState === "accepts") return releaseAll(state, "accepted");
  if (!mayKeep) return releaseAll(state, "needsAgent");
  if (isRemovalDue(state, now) || isEchoVoided(state, now)) {
    return releaseAll(state, "witnessExpired");
  }
  const missing = attempt.step === "awaitingHoldOff" ? decideMissing(state, now) : null;
  if (missing?.action === "restore") return missing;
  if (peer.offerState === "silent") return keep("peerSilent");
  return keep(peer.isUnwell ? "peerUnwell" : "notAccepted");
}

/**
 * Decides whether a guard without an agent may add its missing addresses again. No host may have
 * answered the probe for them, and the peer must be fenced or have guaranteed not to add them.
 * test/host/model/restore-address.pml checks these conditions.
 */
function decideMissing(state: Guard, now: Instant): Verdict {
  const { attempt, isPeerFenced, holdOff } = state.fallback;
  const obstacle = findRestoreObstacle(state) ?? attempt.obstacle;
  if (obstacle !== null) return release(obstacle, []);
  if (attempt.step !== "awaitingHoldOff" || holdOff !== null) return release("noHoldOff", []);
  const places = listMissing(state)
    .map(({ place }) => place)
    .filter(({ name }) => attempt.probed.includes(name));
  if (isPeerFenced) {
    if (!isGateOpen(state, now)) return release("witnessExpired", []);
    return { action: "restore", reason: "peerFenced", places };
  }
  if (!isPeerHoldingOff(state, now)) return release("noHoldOff", []);
  return { action: "restore", reason: "peerHoldsOff", places };
}

/**
 * True if the peer has just guaranteed to add no address, and claims no takeover. With a witness,
 * the absence of a claim replaces the witness lease, which a guard cannot obtain without an agent.
 */
function isPeerHoldingOff({ fallback: { peer } }: Guard, now: Instant): boolean {
  return peer.holdOffAt !== null && now < peer.holdOffAt + HOLD_OFF_VALID_MS && peer.holdsBack;
}

/** Returns why missing addresses cannot be restored whatever a probe finds, or null if they can. */
export function findRestoreObstacle(state: Guard): Reason | null {
  const { peer, isPeerFenced, isServerDown, mayKeep } = state.fallback;
  if (!mayKeep) return "needsAgent";
  if (listMissing(state).some(({ place }) => peer.holds.includes(place.ip))) return "heldElsewhere";
  if (isServerDown) return "serverDown";
  if (isPeerFenced) return null;
  if (!peer.isLive) return "peerSilent";
  // The peer's newer configuration may disable the address, and no agent is running to check that.
  return peer.isUnwell && peer.hasNewerCib ? "newerConfiguration" : null;
}

/**
 * When the addresses must be removed because the right to hold them ends (gate.ts), or null if no
 * removal is scheduled. While a restart of the agent is awaited, they are left to expire instead.
 */
export function removalDueAt(state: Guard): Instant | null {
  const { limit } = findRight(state);
  if (limit === null || state.isLeaving || state.fallback.mode.name === "keeping") return null;
  return holdsAny(state) ? limit.removesAt : null;
}

function isRemovalDue(state: Guard, now: Instant): boolean {
  return now >= (removalDueAt(state) ?? now + 1);
}

/**
 * True if this host's right to its addresses rests only on the peer's earlier echoes, and the peer
 * now claims a takeover. A peer that has already won at the witness may act on its claim at once.
 */
function isEchoVoided(state: Guard, now: Instant): boolean {
  const { isLive, holdsBack } = state.fallback.peer;
  return isLive && !holdsBack && !isGranted(state, now);
}

/**
 * The addresses to release because the ring ended in the middle of their handover: the peer may
 * have added them already. If either agent has failed, this host may have the only copy. An address
 * then stays unless the peer's tokens list it.
 */
function listBrokenHandovers(state: Guard, unwellPeerHolds: readonly string[] | null) {
  const { mode, peer, mayKeep } = state.fallback;
  if (mode.name !== "attended" && peer.isLive) return [];
  const mayBeOnPeer = (ip: string) => !mayKeep || (unwellPeerHolds?.includes(ip) ?? true);
  const handovers = listHandovers(state);
  return state.holdings
    .map(({ place }) => place)
    .filter((place) => handovers.includes(place.address) && !isUnmanaged(state, place))
    .filter(({ ip }) => mayBeOnPeer(ip));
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
