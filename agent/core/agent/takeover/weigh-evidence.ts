/** Finds out by evidence whether a lost peer is gone, and frees what it had. */

import type { Instant } from "../../../../base/index.ts";
import {
  decidePresence,
  isClaiming,
  isForbidden,
  isSilentEarly,
  noteHeard,
  noteProbed,
  noteSuspicion,
  noteTargets,
  noteVoice,
  stepArbitration,
  type Veto,
} from "../../arbitration/index.ts";
import type { AgentEffect, PeerVoice, ProbeAnswer } from "../../model/index.ts";
import { mayTakeOver, notePeerWord, noteSuspected } from "../../witness/index.ts";
import { forgetGone, withPeerHistory } from "../operations/peer-history.ts";
import { hasPeerAddress } from "../queries/addresses-elsewhere.ts";
import { findWhetherTakesOver } from "../queries/claim.ts";
import { awaitsFencing, listEvidence, witnessInForce } from "../queries/fencing-due.ts";
import { markLeftThere } from "../queries/left-at-loss.ts";
import { hasOtherFiles, hasPeer } from "../queries/ring-members.ts";
import { mayPeerStillRun } from "../queries/self-fencing.ts";
import { isLinkFlapping } from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { dropEvent, log, perform, withoutEffects } from "../updates/effects.ts";
import { notePeerSign } from "../updates/fencing-updates.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { listOwn } from "./own-at-loss.ts";

/** Half of the token timeout has passed in silence: the peer's addresses are probed. */
export function notePeerSuspected(state: AgentState, now: Instant): AgentState {
  const arbitration = noteSuspicion(state.arbitration, listEvidence(state, now), now);
  return { ...state, arbitration, witness: state.witness && noteSuspected(state.witness) };
}

/** The suspicion was wrong. */
export function notePeerHeard(state: AgentState): AgentState {
  return { ...state, arbitration: noteHeard(state.arbitration) };
}

/** Notes a sign of a lost peer. If it counted as gone, each node keeps what it has from now on. */
export function notePeerVoice(state: AgentState, voice: PeerVoice, now: Instant): AgentState {
  const wasGone = decidePresence(state.arbitration) === "offline";
  const ownAtLoss = voice === "deaf" && wasGone ? listOwn(state) : state.ownAtLoss;
  const arbitration = noteVoice(state.arbitration, voice, now);
  const witness = state.witness && notePeerWord(state.witness, now);
  return { ...notePeerSign(state, now), ownAtLoss, arbitration, witness };
}

export function acceptProbe(
  state: AgentState,
  probed: { readonly probeId: number; readonly answers: readonly ProbeAnswer[] },
  now: Instant,
): AgentStep {
  if (state.arbitration.openProbeId !== probed.probeId) return dropEvent(state);
  const arbitration = noteProbed(state.arbitration, probed.answers, now);
  const isSilent = isClaiming(arbitration);
  // Computed once for each period of silence, because a run of the scheduler takes time.
  const isFound = isSilent && isClaiming(state.arbitration);
  const wouldTakeOver = isFound
    ? state.wouldTakeOver
    : isSilent && findWhetherTakesOver(state, now);
  // An answer is a sign of life: the wait for that host's watchdog starts again.
  const isThere = arbitration.answers.length > 0 && !hasPeer(state);
  const signed = isThere ? notePeerSign(state, now) : state;
  const noted = { ...signed, arbitration, wouldTakeOver };
  const isGone = isSilentEarly(arbitration, now) && hasPeerAddress(state);
  if (isGone && !isForbidden(findVeto(noted, now))) {
    return perform(noted, { kind: "peerSilent" });
  }
  const [is] = arbitration.answers;
  const { peer, wasAnswered } = state.arbitration;
  const isNews = peer === "lost" && is !== undefined && !wasAnswered;
  if (!isNews) return withoutEffects(noted);
  const fields = { peer: state.identity.peer.name, ip: is.ip, answeredBy: is.answeredBy ?? "" };
  return perform(noted, log("warning", "peerHeld", fields));
}

/**
 * Probes addresses when that is due, and frees the peer's resources once the evidence allows it.
 */
export function settleArbitration(state: AgentState, now: Instant): AgentStep {
  const wasHeld = decidePresence(state.arbitration) === "held";
  // The list is built only while probing: it can be long, and this runs for every event.
  const asked = state.arbitration.isProbing
    ? noteTargets(state.arbitration, listEvidence(state, now))
    : state.arbitration;
  const { state: arbitration, probe } = stepArbitration(asked, now, findVeto(state, now));
  const stepped = { ...state, arbitration };
  const effects: readonly AgentEffect[] = probe === null ? [] : [probe];
  const isFreed = wasHeld && decidePresence(arbitration) === "offline";
  if (!isFreed) return { state: stepped, effects };
  const peer = state.identity.peer.name;
  const left = withPeerHistory(stepped, markLeftThere(stepped));
  const freed = withPlanDue(forgetGone(left));
  return perform(freed, ...effects, log("warning", "takeoverAllowed", { peer }));
}

function findVeto(state: AgentState, now: Instant): Veto {
  const witness = witnessInForce(state);
  return {
    hasOtherFiles: hasOtherFiles(state),
    isDropping: state.isDropping,
    mustFence: awaitsFencing(state, now),
    lacksWitness: witness !== null && !mayTakeOver(witness, now),
    mayStillRun: mayPeerStillRun(state, now),
    isLinkFlapping: isLinkFlapping(state, now),
  };
}
