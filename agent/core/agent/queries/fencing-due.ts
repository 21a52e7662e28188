/** Who has to be fenced, by a device or by its own watchdog. */
import type { Instant } from "../../../../base/index.ts";
import { decidePresence, isPeerSilent } from "../../arbitration/index.ts";
import { listDevices } from "../../fencing/index.ts";
import {
  type Cib,
  HELD_FOR_AGENT_MAX_MS,
  isLostBySilence,
  isPeerAgentDown,
  isPeerNeverMet,
  type PeerMark,
  type ProbeAnswer,
  type ProbeTarget,
  readProperty,
  wasEvicted,
} from "../../model/index.ts";
import {
  FENCING_FIRST_MS,
  isPeerAbsentFromStore,
  mayKeep,
  type Witness,
} from "../../witness/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { addressesElsewhere, lacksArpEvidence, listPeerHosts } from "./addresses-elsewhere.ts";
import { isServing } from "./ownership.ts";
import { hasPeerAddress } from "./recent-results.ts";
import { countVotes, hasOtherFiles, hasPeer } from "./ring-members.ts";

// Decides which evidence a takeover needs, strongest first (docs/decisions/0026):
//
// 1. The peer said goodbye, was fenced or confirmed to be off, and has not been heard since.
// 2. Fencing. If it fails, a witness that backs it decides as it would alone.
// 3. The witness.
// 4. Silent addresses, which all of the above need as well, as far as the network lets them tell.

/**
 * True when a lost peer is fenced, and silent addresses are not enough. A node that was never
 * seen is not fenced if `startup-fencing` is off.
 */
export function mustFencePeer({ cib, arbitration }: AgentState): boolean {
  if (!hasFencing(cib)) return false;
  return !isPeerNeverMet(arbitration) || readProperty(cib.properties, "startup-fencing");
}

/** True when a takeover waits for a fence device: no other evidence has replaced it. */
export function awaitsFencing(state: AgentState, now: Instant): boolean {
  return mustFencePeer(state) && state.arbitration.offSince === null && !hasWonHere(state, now);
}

/** True for a peer that was fenced or confirmed to be off, and has not been heard since. */
export function isPeerFenced({ arbitration: { offSince, isOffByGoodbye } }: AgentState): boolean {
  return offSince !== null && !isOffByGoodbye;
}

/**
 * True while `quorum unblock` holds for the next agent too: the peer stays silent, and has not
 * shown that it is on by holding an address that this node had to leave to it.
 */
export function isUnblocked(state: AgentState): boolean {
  if (!state.wasUnblocked || hasPeer(state)) return false;
  if (state.witness?.separation?.isOverruled === false) return false;
  return state.arbitration.peerVoice === "silent" && state.leftToPeer.length === 0;
}

/** True when the witness decides if fencing fails. A gateway would let both nodes serve. */
export function isFencingBacked({ cib, witness }: AgentState): boolean {
  if (witness?.keepsRecords !== true || !hasFencing(cib)) return false;
  return readProperty(cib.properties, "witness-backs-fencing");
}

/** True while the witness must not be asked for a takeover, because a device may still fence. */
export function isFencingFirst(state: AgentState, now: Instant): boolean {
  if (!isFencingBacked(state) || !awaitsFencing(state, now)) return false;
  const { open } = state.fencing;
  if (!state.isPeerBound) return true;
  return open === null || (open.failedAttempts === 0 && now < open.beganAt + FENCING_FIRST_MS);
}

/** True when the witness has decided in place of a device, for either node. */
export function hasWitnessDecided(state: AgentState, now: Instant): boolean {
  const witness = witnessInForce(state);
  if (witness === null || !mustFencePeer(state)) return false;
  const hasLost = witness.separation?.isPassed === true && !isPeerAbsentFromStore(witness, now);
  return hasLost || hasWonHere(state, now);
}

function hasWonHere(state: AgentState, now: Instant): boolean {
  const witness = witnessInForce(state);
  if (witness === null || !state.isPeerBound || !isFencingBacked(state)) return false;
  return (witness.separation?.won ?? null) !== null && mayKeep(witness, now);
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
  return isPeerNeverMet(arbitration) && !wasUnblocked;
}

/**
 * True once a lost peer is silent and none of its addresses answers. It stays true until there is
 * an answer.
 */
export function findFencingDue(state: AgentState, now: Instant): boolean {
  const { arbitration } = state;
  if (hasPeer(state) || isPeerUnseen(state) || arbitration.peer !== "lost") return false;
  if (hasOtherFiles(state) || !awaitsFencing(state, now)) return false;
  if (hasWitnessDecided(state, now)) return false;
  const isSilent = arbitration.peerVoice === "silent" && arbitration.answers.length === 0;
  return state.isFencingDue ? isSilent : isPeerSilent(arbitration, now);
}

/**
 * True when only its watchdog would end what a silent peer runs, and it holds no address that could
 * show it to be alive. A cut of the heartbeat resets nobody, so the host itself is probed.
 */
function isOnlyResetAwaited(state: AgentState): boolean {
  const { arbitration, witness } = state;
  if (!usesWatchdog(state) || witness?.keepsRecords === true) return false;
  const isSilent = arbitration.peer === "member" || isLostBySilence(arbitration);
  return isSilent && isServing(state, "peer") && !hasPeerAddress(state);
}

/**
 * Lists the addresses that are probed before a lost peer counts as gone: those that it may hold.
 * With fencing, a peer that holds none is probed by its host addresses. While these answer, the
 * peer can reach this node's addresses too, and will not fence it. A node without an answer from
 * its witness cannot wait for that: it has to let go unless it fences. Nor can clients whose
 * address or server no host has.
 */
export function listEvidence(state: AgentState, now: Instant): readonly ProbeTarget[] {
  if (isOnlyResetAwaited(state))
    return [...addressesElsewhere(state, now), ...listPeerHosts(state)];
  return mayFencingWait(state, now) ? listPeerHosts(state) : addressesElsewhere(state, now);
}

function mayFencingWait(state: AgentState, now: Instant): boolean {
  const lacksWitness = (witnessInForce(state)?.trouble ?? null) !== null;
  const isUrgent = lacksWitness || (state.isServiceStranded && !hasPeer(state));
  return awaitsFencing(state, now) && !isUrgent && !isServing(state, "peer");
}

/** True while the agent of a standby may be restarting. Without one it fences nobody. */
function awaitsStandby(state: AgentState, now: Instant): boolean {
  const { lostUntilAt, tokenTimeoutMs } = state.arbitration;
  const isRecent = now < lostUntilAt - tokenTimeoutMs + HELD_FOR_AGENT_MAX_MS;
  if (!isPeerAgentDown(state.arbitration) || !isRecent) return false;
  return isServing(state, "local") && mayFencingWait(state, now);
}

/** True once the peer is lost, if a device or a witness with records can decide about it. */
export function hasArbiter(state: AgentState): boolean {
  if (state.arbitration.peer === "member") return false;
  return mustFencePeer(state) || witnessInForce(state)?.keepsRecords === true;
}

/**
 * True when an answer by ARP or NDP counts only with one over IP: networks may answer for the dead.
 * A host that dropped pings while it was a member says nothing by dropping them now.
 */
export function needsPing(state: AgentState): boolean {
  return state.answersPings && hasArbiter(state);
}

/**
 * The answers that count. A host that answers may or may not hold an address, so where that is all
 * there is to ask, it holds back a takeover only if nobody else can decide.
 */
export function weighAnswers(
  state: AgentState,
  answers: readonly ProbeAnswer[],
  now: Instant,
): readonly ProbeAnswer[] {
  const { peer, offSince } = state.arbitration;
  const isSaidOff = peer !== "member" && (offSince !== null || state.wasUnblocked);
  const isAnswered = answers.some(({ answeredBy }) => answeredBy !== null);
  if (!isAnswered || !(isSaidOff || hasArbiter(state))) return answers;
  const isOfNetwork = needsPing(state) && answers.every((one) => one.isSilentOverIp === true);
  const isAwaited = !isSaidOff && awaitsStandby(state, now);
  if (!isOfNetwork && (isAwaited || !lacksArpEvidence(state, now))) return answers;
  return answers.map((one) => ({ ...one, answeredBy: null }));
}

/** The witness, if its consent counts; null: there is none, or fencing decides alone. */
export function witnessInForce(state: AgentState): Witness | null {
  if (!mustFencePeer(state)) return state.witness;
  const relied = reliedFencing(state);
  if (relied === "off") return state.witness;
  const isNeeded = relied === "backed" || isFencingBacked(state);
  return isNeeded && state.arbitration.offSince === null ? state.witness : null;
}

/** The part of fencing beside etcd, by this node's configuration. */
export function fencingOf(state: AgentState): PeerMark["fencing"] {
  if (state.witness?.keepsRecords !== true || !hasFencing(state.cib)) return "off";
  return isFencingBacked(state) ? "backed" : "alone";
}

/** The same as the peer has stored it: a change that only this node knows frees it from nothing. */
export function reliedFencing(state: AgentState): PeerMark["fencing"] {
  if (state.witness?.keepsRecords !== true) return "alone";
  return state.terms.received?.stored.fencing ?? state.peerMark.fencing;
}

/**
 * True when fencing was switched off without the peer, which may serve by it without a lease. Only
 * a peer that has to fence first, and was seen by this agent, has surely not done so.
 */
export function isFencingOffAlone(state: AgentState): boolean {
  const { peerMark, witness, isPeerBound, cib } = state;
  if (peerMark.fencing === "off" || isPeerBound || hasPeer(state) || hasFencing(cib)) return false;
  return witness !== null && witness.records?.peer?.by !== witness.node && !state.wasUnblocked;
}

/** The ring in which a goodbye leaves the peer to run without the witness; null: it does not. */
export function findLeftRing(state: AgentState): number | null {
  const { witness, ring } = state;
  const isPeerStaying = ring?.hasPeer === true && !state.peerHistory.attributes["shutdown"];
  return witness?.keepsRecords === true && isPeerStaying ? ring.ring.seq : null;
}

/**
 * True while a node without its peer must not act. It has just started or was evicted, and an
 * address may be held by a host that it cannot hear. Or it still waits for the peer, or lacks the
 * witness's consent.
 */
export function isStartDoubtful(state: AgentState, now: Instant): boolean {
  if (hasPeer(state)) return false;
  const isUnsure = isPeerNeverMet(state.arbitration) || wasEvicted(state.arbitration);
  const isHeld = decidePresence(state.arbitration) === "held";
  const mayBeElsewhere = isUnsure && isHeld;
  const witness = witnessInForce(state);
  const lacksWitness = witness !== null && !mayKeep(witness, now);
  // A peer that is fenced first has nothing any more.
  const isDoubtful = (mayBeElsewhere || lacksWitness) && !state.isFencingDue;
  return isDoubtful || countVotes(state, now).isWaiting;
}

// A host that cannot stop its resources is reset by its watchdog. If this is enabled and there is
// no fence device, the other node waits until a lost one has surely been reset
// (docs/decisions/0030).

/** The property that switches it on, and says how long the other node waits. */
export const WAIT_PROPERTY = "stonith-watchdog-timeout";

/** True when the hosts fence themselves by watchdog: `cluster.yaml` and the CIB ask for it. */
export function usesWatchdog({ identity, cib }: Pick<AgentState, "identity" | "cib">): boolean {
  return identity.config.watchdog !== undefined && wantsWatchdog(cib);
}

export function isStonithEnabled({ properties }: Cib): boolean {
  return readProperty(properties, "stonith-enabled");
}

/** True when the properties ask for watchdogs, and there is no fence device. */
export function wantsWatchdog(cib: Cib): boolean {
  const isOff = readProperty(cib.properties, WAIT_PROPERTY) === 0;
  return !isOff && isStonithEnabled(cib) && listDevices(cib).length === 0;
}

/**
 * Time from a peer's last sign of life until it has surely been reset; null: unknown, because it
 * has no working watchdog. For a peer that was never seen, this host's watchdog is assumed.
 */
export function resetWaitMs(
  state: Pick<AgentState, "cib" | "identity" | "selfFencing" | "wereBothSeen">,
): number | null {
  const { cib, identity, selfFencing, wereBothSeen } = state;
  const { here, there } = selfFencing;
  const timeoutMs = (wereBothSeen ? there : here)?.timeoutMs ?? 0;
  const isAutomatic = readProperty(cib.properties, WAIT_PROPERTY) === "auto";
  if (timeoutMs === 0) return wereBothSeen || isAutomatic ? null : askedWaitMs(cib);
  const askedMs = isAutomatic ? 2 * timeoutMs : askedWaitMs(cib);
  return Math.max(askedMs, leastWaitMs(timeoutMs, identity.config.tokenTimeoutMs));
}

/**
 * The shortest safe wait. A host that loses the witness first tries to stop its resources, and only
 * then starves its watchdog.
 */
export function leastWaitMs(timeoutMs: number, tokenTimeoutMs: number): number {
  return timeoutMs + 2 * noticeMs(tokenTimeoutMs);
}

/**
 * Largest difference between the times at which two nodes notice that they are apart, including the
 * last feeding.
 */
export function noticeMs(tokenTimeoutMs: number): number {
  return 2 * tokenTimeoutMs + 1000;
}

/** The wait in `stonith-watchdog-timeout`; 0: none is given, or it follows from the watchdog. */
export function askedWaitMs(cib: Cib): number {
  const waitMs = readProperty(cib.properties, WAIT_PROPERTY);
  return waitMs === "auto" ? 0 : waitMs;
}

/** True while a lost peer may still run what it could not stop: nothing of it may start here. */
export function mayPeerStillRun(state: AgentState, now: Instant): boolean {
  if (!usesWatchdog(state) || hasPeer(state) || isKnownOff(state)) return false;
  const untilAt = peerRunsUntilAt(state);
  return untilAt === null || now < untilAt;
}

/** Time until which a lost peer may still run resources; null: until an operator confirms. */
export function peerRunsUntilAt(state: AgentState): Instant | null {
  const waitMs = resetWaitMs(state);
  if (waitMs === null) return null;
  const { heardUntil, peerResetsSince } = state.selfFencing;
  return (peerResetsSince ?? heardUntil) + waitMs;
}

/** End of the wait for a lost peer's reset; null: there is no wait, or it has no end. */
export function selfFencingDeadline(state: AgentState, now: Instant): Instant | null {
  return mayPeerStillRun(state, now) ? peerRunsUntilAt(state) : null;
}

/** True for a peer that is known to be off, and has given no sign of life since. */
function isKnownOff({ arbitration, selfFencing, wasUnblocked }: AgentState): boolean {
  const { offSince } = arbitration;
  if (offSince !== null && selfFencing.heardUntil <= offSince) return true;
  return isPeerNeverMet(arbitration) && wasUnblocked;
}
