/** Decides whether and when the peer has to be fenced before a takeover. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence, isPeerSilent } from "../../arbitration/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { listDevices } from "../../fencing/index.ts";
import type { Cib, ProbeTarget } from "../../model/index.ts";
import { mayKeep, type Witness } from "../../witness/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isServing } from "./active.ts";
import { addressesElsewhere } from "./addresses-elsewhere.ts";
import { countVotes, hasOtherFiles, hasPeer } from "./ring-members.ts";
import { isStonithEnabled, usesWatchdog } from "./self-fencing.ts";

/**
 * True when a takeover needs fencing, and silent addresses are not enough. A node that was never
 * seen is not fenced if `startup-fencing` is off.
 */
export function mustFencePeer({ cib, arbitration }: AgentState): boolean {
  if (!hasFencing(cib)) return false;
  return arbitration.reason !== "started" || readBoolean(cib.properties, "startup-fencing", true);
}

export function hasFencing(cib: Cib): boolean {
  return isStonithEnabled(cib) && listDevices(cib).length > 0;
}

/** True when fencing is on without a device: then nothing is taken over at all. */
export function lacksDevice(state: AgentState): boolean {
  const { cib } = state;
  return isStonithEnabled(cib) && listDevices(cib).length === 0 && !usesWatchdog(state);
}

/**
 * True for a peer that was never seen since this node started. It may be serving behind a cut. If
 * such a peer were fenced, the two nodes would fence each other at every boot, so an operator
 * decides (`quorum unblock`).
 */
export function isPeerUnseen({ arbitration, wasUnblocked }: AgentState): boolean {
  return arbitration.reason === "started" && !wasUnblocked;
}

/**
 * True once a lost peer is silent and none of its addresses answers. It stays true until there is
 * an answer.
 */
export function findFencingDue(state: AgentState, now: Instant): boolean {
  const { arbitration } = state;
  if (hasPeer(state) || isPeerUnseen(state) || arbitration.peer !== "lost") return false;
  if (hasOtherFiles(state) || !mustFencePeer(state)) return false;
  const isSilent = arbitration.peerVoice === "silent" && arbitration.answers.length === 0;
  return state.isFencingDue ? isSilent : isPeerSilent(arbitration, now);
}

/**
 * Lists the addresses that are probed before a lost peer counts as gone: those that it may hold.
 * With fencing, a peer that holds none is probed by its host addresses. While these answer, the
 * peer can reach this node's addresses too, and will not fence it.
 */
export function listEvidence(state: AgentState, now: Instant): readonly ProbeTarget[] {
  if (!mustFencePeer(state) || isServing(state, state.peerHistory)) {
    return addressesElsewhere(state, now);
  }
  return state.identity.peer.addresses.map((ip) => ({ ip, nic: "", isHost: true }));
}

/** The witness, if it decides; null: there is none, or fencing decides instead. */
export function witnessInForce(state: AgentState): Witness | null {
  return mustFencePeer(state) ? null : state.witness;
}

/**
 * True while a node without its peer must not act. It has just started or was evicted, and an
 * address may be held by a host that it cannot hear. Or it still waits for the peer, or lacks the
 * witness's consent.
 */
export function isStartDoubtful(state: AgentState, now: Instant): boolean {
  if (hasPeer(state)) return false;
  const { reason } = state.arbitration;
  const isUnsure = reason === "started" || reason === "evicted";
  const isHeld = decidePresence(state.arbitration) === "held";
  // A peer that is fenced first has nothing any more.
  const mayBeElsewhere = isUnsure && isHeld && !state.isFencingDue;
  const witness = witnessInForce(state);
  const lacksWitness = witness !== null && !mayKeep(witness, now);
  return mayBeElsewhere || lacksWitness || countVotes(state, now).isWaiting;
}
