/**
 * Decides whether a lost peer has to be fenced before a takeover, and whether the witness has a say
 * (docs/develop/witness-and-fencing.md#fencing). The evidence for a takeover, strongest first:
 *
 * 1. The peer said goodbye, was fenced or confirmed to be off, and has not been heard since.
 * 2. Fencing. If it fails, the witness may decide instead: see `isFencingBacked`.
 * 3. The witness.
 * 4. Addresses that do not answer. Fencing and the witness need this too, where ARP can be used.
 */

import type { Instant } from "../../../../base/index.ts";
import { isPeerSilent } from "../../arbitration/index.ts";
import { listDevices } from "../../fencing/index.ts";
import { type Cib, isPeerNeverMet, type PeerExemptions, readProperty } from "../../model/index.ts";
import {
  FENCING_FIRST_MS,
  isPeerAbsentFromStore,
  mayKeep,
  type Witness,
} from "../../witness/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listStateful } from "./moving-resources.ts";
import { hasOtherFiles, hasPeer } from "./ring-members.ts";

export function isStonithEnabled({ properties }: Cib): boolean {
  return readProperty(properties, "stonith-enabled");
}

export function hasFencing(cib: Cib): boolean {
  return isStonithEnabled(cib) && listDevices(cib).length > 0;
}

/**
 * True if the configuration requires fencing before a takeover. With `startup-fencing` off, it does
 * not for a peer that this node has not met since it started.
 */
export function mustFencePeer({ cib, arbitration }: AgentState): boolean {
  if (!hasFencing(cib)) return false;
  return !isPeerNeverMet(arbitration) || readProperty(cib.properties, "startup-fencing");
}

/** True if fencing is required, the peer is not known to be off, and no witness has stood in. */
export function awaitsFencing(state: AgentState, now: Instant): boolean {
  return mustFencePeer(state) && state.arbitration.offSince === null && !hasWonHere(state, now);
}

/**
 * True if the peer is to be fenced now. Fencing becomes due when the peer and its addresses have
 * been silent for long enough, and stays due until one of them is heard.
 */
export function findFencingDue(state: AgentState, now: Instant): boolean {
  const { arbitration } = state;
  if (hasPeer(state) || isPeerUnseen(state) || arbitration.peer !== "lost") return false;
  if (hasOtherFiles(state) || !awaitsFencing(state, now)) return false;
  if (hasWitnessDecided(state, now)) return false;
  const isSilent = arbitration.peerVoice === "silent" && arbitration.answers.length === 0;
  return state.isFencingDue ? isSilent : isPeerSilent(arbitration, now);
}

/** True for a peer that was fenced or confirmed to be off, and has not been heard since. */
export function isPeerFenced({ arbitration: { offSince, isOffByGoodbye } }: AgentState): boolean {
  return offSince !== null && !isOffByGoodbye;
}

/**
 * True if this node has not met the peer since it started, and no operator has run `quorum
 * unblock`. Such a peer is not fenced: it may be serving behind a network cut, and the two nodes
 * would then fence each other at every boot.
 */
export function isPeerUnseen({ arbitration, wasUnblocked }: AgentState): boolean {
  return isPeerNeverMet(arbitration) && !wasUnblocked;
}

/**
 * True if the peer is not a member, and fencing or an etcd witness can decide which node serves.
 */
export function hasArbiter(state: AgentState): boolean {
  if (state.arbitration.peer === "member") return false;
  return mustFencePeer(state) || witnessInForce(state)?.keepsRecords === true;
}

/** The witness whose consent this node needs; null if there is none, or fencing decides alone. */
export function witnessInForce(state: AgentState): Witness | null {
  if (!mustFencePeer(state)) return state.witness;
  const role = fencingRoleOnPeer(state);
  if (role === "off") return state.witness;
  const isNeeded = role === "backed" || isFencingBacked(state);
  return isNeeded && state.arbitration.offSince === null ? state.witness : null;
}

/**
 * True if the witness decides when fencing fails. Only an etcd witness can do that: a gateway as
 * the witness would let both nodes serve. And it proves only that the peer's addresses are gone.
 * Other resources may still be stopping there, so none may move of which a second copy does harm.
 */
export function isFencingBacked({ cib, witness }: AgentState): boolean {
  if (witness?.keepsRecords !== true || !hasFencing(cib)) return false;
  return readProperty(cib.properties, "witness-backs-fencing") && listStateful(cib).length === 0;
}

/**
 * True while this node must leave the decision to the fence device, and not turn to the witness.
 * That ends when an attempt fails or is slow, but only if the peer obeys the witness too.
 */
export function isFencingFirst(state: AgentState, now: Instant): boolean {
  if (!isFencingBacked(state) || !awaitsFencing(state, now)) return false;
  const { open } = state.fencing;
  if (!state.isPeerBound) return true;
  return open === null || (open.failedAttempts === 0 && now < open.beganAt + FENCING_FIRST_MS);
}

/** True if the witness has decided for one of the nodes, so that neither fences the other. */
export function hasWitnessDecided(state: AgentState, now: Instant): boolean {
  const witness = witnessInForce(state);
  if (witness === null || !mustFencePeer(state)) return false;
  const hasLost = witness.separation?.isPassed === true && !isPeerAbsentFromStore(witness, now);
  return hasLost || hasWonHere(state, now);
}

/** True if the witness has decided for this node in place of a fence device. */
function hasWonHere(state: AgentState, now: Instant): boolean {
  const witness = witnessInForce(state);
  if (witness === null || !state.isPeerBound || !isFencingBacked(state)) return false;
  return (witness.separation?.won ?? null) !== null && mayKeep(witness, now);
}

/** The role that fencing has beside an etcd witness, according to this node's configuration. */
export function configuredFencingRole(state: AgentState): PeerExemptions["fencing"] {
  if (state.witness?.keepsRecords !== true || !hasFencing(state.cib)) return "off";
  return isFencingBacked(state) ? "backed" : "alone";
}

/**
 * The role of fencing that the peer has stored on its disk, and will act on. This node must go by
 * that, because the peer may not know of a later change of the configuration.
 */
export function fencingRoleOnPeer(state: AgentState): PeerExemptions["fencing"] {
  if (state.witness?.keepsRecords !== true) return "alone";
  return state.terms.received?.stored.fencing ?? state.peerMark.fencing;
}

/**
 * True if fencing was switched off on this node while the peer was away. The peer may still rely on
 * fencing and serve without a witness lease, so the witness cannot allow a takeover. That danger is
 * absent if the peer was known to obey the witness, if this node has already replaced the peer's
 * record in etcd, or if an operator has confirmed that the peer is off.
 */
export function isFencingOffAlone(state: AgentState): boolean {
  const { peerMark, witness, isPeerBound, cib } = state;
  if (peerMark.fencing === "off" || isPeerBound || hasPeer(state) || hasFencing(cib)) return false;
  return witness !== null && witness.records?.peer?.by !== witness.node && !state.wasUnblocked;
}
