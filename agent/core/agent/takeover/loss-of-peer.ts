import { type Loss, noteLoss, notePeerJoined } from "../../arbitration/index.ts";
import type { Instant } from "../../base/index.ts";
import { HELD_FOR_AGENT_MAX_MS, type HeartbeatReport, type RingReason } from "../../model/index.ts";
import { noteApart, noteTogether } from "../../witness/index.ts";
import { listEvidence, mustFencePeer } from "../fencing/fencing-due.ts";
import { usesWatchdog } from "../fencing/self-fencing.ts";
import { hasSucceeded, isActive, newestRecord } from "../operations/active.ts";
import { listUnmanaged } from "../plan/ask-scheduler.ts";
import { hasPeer } from "../ring/ring-part.ts";
import type { AgentState } from "../state.ts";
import { listOwn, NOTHING_OWN } from "./own-at-loss.ts";
import type { Release } from "./takeover-part.ts";

/** The way in which the peer stopped being a member. */
interface Parting {
  readonly reason: RingReason;
  readonly hasPeerReleased: boolean;
}

/** This node is alone in its ring: notes what is only here, if the ring before was one of two. */
export function noteAlone(state: AgentState, reason: RingReason, now: Instant): AgentState {
  const noted = hasPeer(state) ? noteOwn(state, now) : state;
  // Outside of the ring for a token or longer this node has nothing that is surely its own.
  return reason === "evicted" ? { ...noted, ownAtLoss: NOTHING_OWN } : noted;
}

function noteOwn(state: AgentState, now: Instant): AgentState {
  const unmanagedAtLoss = state.witness === null ? null : listUnmanaged(state, now);
  return { ...state, ownAtLoss: listOwn(state), unmanagedAtLoss };
}

/** The peer is no longer a member: what it may have is asked for, and the witness is told. */
export function notePeerLost(
  state: AgentState,
  report: HeartbeatReport & { readonly kind: "ringChanged" },
  now: Instant,
): AgentState {
  const witness = state.witness && noteApart(state.witness, report, now);
  const lastRelease = report.hasPeerReleased ? releaseOf(state, now) : null;
  return { ...doubtPeer(state, report, now), witness, lastRelease };
}

function releaseOf({ peerHistory }: AgentState, now: Instant): Release {
  const resources = peerHistory.resources.flatMap((entry) => {
    const newest = newestRecord(entry);
    const hasRun = isActive(entry) && newest !== null && hasSucceeded(newest);
    return hasRun ? [{ resource: entry.resource, digest: newest.digest }] : [];
  });
  return { at: now, resources };
}

/** The peer is a member again. */
export function notePeerBack(state: AgentState): AgentState {
  const witness = state.witness && noteTogether(state.witness);
  return { ...state, arbitration: notePeerJoined(state.arbitration), witness };
}

/** Asks from now on whether the peer has what it had, or has taken over. */
export function doubtPeer(state: AgentState, parting: Parting, now: Instant): AgentState {
  const arbitration = noteLoss(state.arbitration, lossOf(state, parting, now), now);
  return { ...state, arbitration };
}

/** Facts that arbitration has to know when the peer stops being a member. */
function lossOf(state: AgentState, parting: Parting, now: Instant): Loss {
  const { reason, hasPeerReleased } = parting;
  // Without its agent a node may still run what has no address; one that is restarted is back soon.
  const isUnwell = reason === "peerUnwell";
  const isToBeFenced = isUnwell && mustFencePeer(state);
  const restartTurns = Math.ceil(HELD_FOR_AGENT_MAX_MS / state.identity.config.tokenTimeoutMs);
  const turns = isToBeFenced && !hasPeerReleased ? restartTurns : 1;
  return {
    reason,
    hasReleased: hasPeerReleased && !isToBeFenced && !(isUnwell && usesWatchdog(state)),
    targets: listEvidence(state, now),
    turns: reason === "started" ? state.identity.local.id : turns,
    leftForMs: isUnwell && !hasPeerReleased ? HELD_FOR_AGENT_MAX_MS : 0,
  };
}
