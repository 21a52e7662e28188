/** Chooses which addresses are probed when the peer is lost, and which answers are believed. */

import type { Instant } from "../../../../base/index.ts";
import {
  HELD_FOR_AGENT_MAX_MS,
  isLostBySilence,
  isPeerAgentDown,
  type ProbeAnswer,
  type ProbeTarget,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { addressesElsewhere, lacksArpEvidence, listPeerHosts } from "./addresses-elsewhere.ts";
import { awaitsFencing, hasArbiter, witnessInForce } from "./fencing-due.ts";
import { isServing } from "./ownership.ts";
import { hasPeerAddress } from "./recent-results.ts";
import { hasPeer } from "./ring-members.ts";
import { usesWatchdog } from "./watchdog-wait.ts";

/**
 * Lists the addresses that must be silent before a lost peer counts as gone. Usually these are the
 * virtual IPs that it may hold. In two cases the peer's host is pinged.
 */
export function listProbeTargets(state: AgentState, now: Instant): readonly ProbeTarget[] {
  if (isOnlyResetAwaited(state))
    return [...addressesElsewhere(state, now), ...listPeerHosts(state)];
  return mayFencingWait(state, now) ? listPeerHosts(state) : addressesElsewhere(state, now);
}

/**
 * True if an answer to ARP or NDP must be confirmed by a ping, because some networks answer ARP for
 * a dead host. A ping is of no use if the peer dropped pings even while it was a member.
 */
export function needsPing(state: AgentState): boolean {
  return state.answersPings && hasArbiter(state);
}

/**
 * Returns the answers of a probe, changed to silence if they must not hold back a takeover. That is
 * done only if the peer is known to be off, or fencing or etcd will decide, and in two cases: the
 * network has answered in place of the peer, or only the peer's host could be pinged, which does
 * not show whether it holds an address.
 */
export function weighAnswers(
  state: AgentState,
  answers: readonly ProbeAnswer[],
  now: Instant,
): readonly ProbeAnswer[] {
  const { peer, offSince } = state.arbitration;
  const isKnownOff = peer !== "member" && (offSince !== null || state.wasUnblocked);
  const isAnswered = answers.some(({ answeredBy }) => answeredBy !== null);
  if (!isAnswered || !(isKnownOff || hasArbiter(state))) return answers;
  const isFromNetwork = needsPing(state) && answers.every((one) => one.isSilentOverIp === true);
  const isAwaited = !isKnownOff && awaitsStandbyAgent(state, now);
  const isIgnored = isFromNetwork || (!isAwaited && lacksArpEvidence(state, now));
  return isIgnored ? answers.map((one) => ({ ...one, answeredBy: null })) : answers;
}

/**
 * True if watchdogs are the only protection, and a silent peer runs a service but has no address
 * that could show it to be alive. A cut of the heartbeat resets no host, so the host is pinged.
 */
function isOnlyResetAwaited(state: AgentState): boolean {
  const { arbitration, witness } = state;
  if (!usesWatchdog(state) || witness?.keepsRecords === true) return false;
  const isSilent = arbitration.peer === "member" || isLostBySilence(arbitration);
  return isSilent && isServing(state, "peer") && !hasPeerAddress(state);
}

/**
 * True if the peer is a standby that need not be fenced while its host answers pings. Such a peer
 * gets answers from this node's addresses too, so it will not fence this node. Fencing cannot wait
 * if the witness does not answer, because this node would then have to release its resources. Nor
 * can it wait if an address or a server runs on neither host.
 */
function mayFencingWait(state: AgentState, now: Instant): boolean {
  const lacksWitness = (witnessInForce(state)?.trouble ?? null) !== null;
  const isUrgent = lacksWitness || (state.isServiceStranded && !hasPeer(state));
  return awaitsFencing(state, now) && !isUrgent && !isServing(state, "peer");
}

/** True while the standby's agent may only be restarting. Meanwhile it cannot fence this node. */
function awaitsStandbyAgent(state: AgentState, now: Instant): boolean {
  const { lostUntilAt, tokenTimeoutMs } = state.arbitration;
  const isRecent = now < lostUntilAt - tokenTimeoutMs + HELD_FOR_AGENT_MAX_MS;
  if (!isPeerAgentDown(state.arbitration) || !isRecent) return false;
  return isServing(state, "local") && mayFencingWait(state, now);
}
