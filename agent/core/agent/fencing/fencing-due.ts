/**
 * Decides whether, and when, the other node has to be fenced before anything of it may be taken
 * over.
 */
import { isPeerSilent } from "../../arbitration/index.ts";
import type { Instant } from "../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { listDevices } from "../../fencing/index.ts";
import type { Cib, NodeHistory, ProbeTarget } from "../../model/index.ts";
import { isActive, isExclusive, isFenceDevice } from "../operations/active.ts";
import { hasOtherFiles, hasPeer } from "../ring/ring-part.ts";
import type { AgentState } from "../state.ts";
import { addressesElsewhere } from "../takeover/addresses-elsewhere.ts";
import { isStonithEnabled, usesWatchdog } from "./self-fencing.ts";

/**
 * True where fencing decides, and not the silence of addresses. A node that was never seen is not
 * fenced where `startup-fencing` is off.
 */
export function mustFencePeer({ cib, arbitration }: AgentState): boolean {
  if (!hasFencing(cib)) return false;
  return arbitration.reason !== "started" || readBoolean(cib.properties, "startup-fencing", true);
}

/** True where fencing is on and there is a device. */
export function hasFencing(cib: Cib): boolean {
  return isStonithEnabled(cib) && listDevices(cib).length > 0;
}

/** True where fencing is on without a device to carry it out: then nothing is taken over at all. */
export function lacksDevice(state: AgentState): boolean {
  const { cib } = state;
  return isStonithEnabled(cib) && listDevices(cib).length === 0 && !usesWatchdog(state);
}

/**
 * True for a peer that was never seen since this node started. It may serve behind a cut: a node
 * that was fenced and is back would fence it in turn, and so on. A person decides
 * (`quorum unblock`).
 */
export function isPeerUnseen({ arbitration, wasUnblocked }: AgentState): boolean {
  return arbitration.reason === "started" && !wasUnblocked;
}

/**
 * True once nothing is heard of a lost peer and no address that it may have answers; it stays true
 * until something does.
 */
export function findFencingDue(state: AgentState, now: Instant): boolean {
  const { arbitration } = state;
  if (hasPeer(state) || isPeerUnseen(state) || arbitration.peer !== "lost") return false;
  if (hasOtherFiles(state) || !mustFencePeer(state)) return false;
  const isSilent = arbitration.peerVoice === "silent" && arbitration.answers.length === 0;
  return state.isFencingDue ? isSilent : isPeerSilent(arbitration, now);
}

/**
 * Lists what is asked for before a lost peer counts as gone: the addresses that it may hold. A peer
 * that holds none is to be fenced before it fences this node, so its host is asked for: while that
 * answers, it hears the addresses of this node too, and will not fence it.
 */
export function listEvidence(state: AgentState, now: Instant): readonly ProbeTarget[] {
  if (!mustFencePeer(state) || isServing(state, state.peerHistory)) {
    return addressesElsewhere(state, now);
  }
  return state.identity.peer.addresses.map((ip) => ({ ip, nic: "", isHost: true }));
}

/** True for a node that runs anything that the other one must not run as well. */
export function isServing({ cib }: AgentState, history: NodeHistory): boolean {
  return history.resources.some(
    (entry) => !isFenceDevice(cib, entry) && isActive(entry) && isExclusive(cib, entry),
  );
}
