/**
 * The ways in which a node ends up without its peer. `agent/takeover/classify-loss.ts` picks one
 * case when a ring (the current membership) ends. Arbitration and the witness switch on that case.
 */

import type { RingReason } from "./ring.ts";

/** How this node came to be without its peer. */
export type PeerLoss =
  /** This node has just started, and has not met the peer yet. */
  | "neverMet"
  /** The peer's heartbeats stopped. It may have crashed, or it may serve behind a network cut. */
  | "silent"
  /** The peer has restarted, and is expected to rejoin. */
  | "restarted"
  /** The peer stopped hearing this node, but has taken nothing over. It is expected to rejoin. */
  | "timedOut"
  /** This node's own agent hung, while its guard kept the addresses. */
  | "ownAgentHung"
  /** The peer may have taken over, so this node has to give up its resources. */
  | "evicted"
  /** The peer stopped its resources and said goodbye. */
  | "leftCleanly"
  /** The peer said goodbye, but still holds addresses, as it does in maintenance mode. */
  | "leftWithAddresses"
  /** The peer's agent is down, and addresses remain on that host. */
  | "agentDownWithAddresses"
  /** The peer's agent is down. The host has no address, but may still run a server. */
  | "agentDownWithServers"
  /** The peer's agent is down and its addresses are released, but it must be fenced or reset. */
  | "releasedBeforeFencing"
  /** The peer's agent is down and its addresses are released. They may be taken over at once. */
  | "released";

const REASON_OF_LOSS: Readonly<Record<PeerLoss, RingReason>> = {
  neverMet: "started",
  silent: "tokenLost",
  restarted: "peerRestarted",
  timedOut: "peerTimedOut",
  ownAgentHung: "agentAway",
  evicted: "evicted",
  leftCleanly: "goodbye",
  leftWithAddresses: "goodbye",
  agentDownWithAddresses: "peerUnwell",
  agentDownWithServers: "peerUnwell",
  releasedBeforeFencing: "peerUnwell",
  released: "peerUnwell",
};

/**
 * The form in which the agent's state stores a loss. Later decisions use the predicates below,
 * which need nothing else.
 */
export function storedReasonOf(loss: PeerLoss): RingReason {
  return REASON_OF_LOSS[loss];
}

/** A ring, the report of a new ring, or the state of arbitration; null before the first ring. */
type StoredLoss = { readonly reason: RingReason } | null;

/** True for the loss `neverMet`: this node has not met its peer since it started. */
export function isPeerNeverMet(stored: StoredLoss): boolean {
  return stored?.reason === "started";
}

/** True for the loss `silent`: the peer's heartbeats stopped without any notice. */
export function isLostBySilence(stored: StoredLoss): boolean {
  return stored?.reason === "tokenLost";
}

/** True for the loss `evicted`: the peer may have taken over this node's resources. */
export function wasEvicted(stored: StoredLoss): boolean {
  return stored?.reason === "evicted";
}

/** True for the losses `leftCleanly` and `leftWithAddresses`. */
export function hasPeerSaidGoodbye(stored: StoredLoss): boolean {
  return stored?.reason === "goodbye";
}

/** True for every loss in which the peer's guard reported that its agent has ended or hangs. */
export function isPeerAgentDown(stored: StoredLoss): boolean {
  return stored?.reason === "peerUnwell";
}

/** True if nothing was lost: the ring was formed because the peer joined. */
export function hasPeerJoined(stored: StoredLoss): boolean {
  return stored?.reason === "joined";
}
