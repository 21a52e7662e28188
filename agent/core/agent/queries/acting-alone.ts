/** Whether a node may act without its peer: after a start, an operator's word, or a goodbye. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import { isPeerNeverMet, wasEvicted } from "../../model/index.ts";
import { mayKeep } from "../../witness/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { witnessInForce } from "./fencing-due.ts";
import { countVotes, hasPeer } from "./ring-members.ts";

/**
 * True while a node without its peer must not act on its resources, for one of three reasons. It
 * has just started or was evicted, and the peer may hold the addresses. It lacks the witness's
 * consent. Or it is still waiting for quorum.
 */
export function isStartDoubtful(state: AgentState, now: Instant): boolean {
  if (hasPeer(state)) return false;
  const { arbitration } = state;
  const isUnsure = isPeerNeverMet(arbitration) || wasEvicted(arbitration);
  const mayBeElsewhere = isUnsure && decidePresence(arbitration) === "held";
  const witness = witnessInForce(state);
  const lacksWitness = witness !== null && !mayKeep(witness, now);
  // If fencing is due, the plan fences the peer before it starts anything, which ends the doubt.
  const isDoubtful = (mayBeElsewhere || lacksWitness) && !state.isFencingDue;
  return isDoubtful || countVotes(state, now).isWaiting;
}

/**
 * True while an operator's `quorum unblock` should also hold after a restart of the agent. It no
 * longer should once the peer shows that it is running, by its heartbeats or by holding an address.
 */
export function isUnblocked(state: AgentState): boolean {
  if (!state.wasUnblocked || hasPeer(state)) return false;
  if (state.witness?.separation?.isOverruled === false) return false;
  return state.arbitration.peerVoice === "silent" && state.leftToPeer.length === 0;
}

/**
 * If this node's goodbye would let the peer run on without a witness lease, returns the number of
 * the current ring, which must be written to disk before the goodbye is sent. Otherwise null.
 */
export function findLeftRing(state: AgentState): number | null {
  const { witness, ring } = state;
  const isPeerStaying = ring?.hasPeer === true && !state.peerHistory.attributes["shutdown"];
  return witness?.keepsRecords === true && isPeerStaying ? ring.ring.seq : null;
}
