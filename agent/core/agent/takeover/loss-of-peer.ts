import type { Instant } from "../../../../base/index.ts";
import { type Loss, noteLoss, notePeerJoined } from "../../arbitration/index.ts";
import { HELD_FOR_AGENT_MAX_MS, type RingReason } from "../../model/index.ts";
import { FENCING_FIRST_MS, noteApart, noteTogether } from "../../witness/index.ts";
import { hasSucceeded, isActive, newestRecord } from "../queries/active.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { isFencingBacked, listEvidence, mustFencePeer } from "../queries/fencing-due.ts";
import { hasPeer, isMeetingOver, isRingOfTwo } from "../queries/ring-members.ts";
import { usesWatchdog } from "../queries/self-fencing.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { RingChange } from "../state/ring-part.ts";
import type { Release, TakeoverPart } from "../state/takeover-part.ts";
import { listOwn, NOTHING_OWN } from "./own-at-loss.ts";

/** The way in which the peer stopped being a member. */
interface Parting {
  readonly reason: RingReason;
  readonly hasPeerReleased: boolean;
}

/**
 * This part in a new ring. Without the peer, this node notes what it may restart by itself, starts
 * to ask for the peer's addresses, and tells the witness.
 */
export function takeoverAfterRing(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<TakeoverPart> {
  const { arbitration, witness } = state;
  if (isRingOfTwo(change)) {
    return { arbitration: notePeerJoined(arbitration), witness: witness && noteTogether(witness) };
  }
  const own = hasPeer(state) ? noteOwn(state, now) : {};
  if (change.reason === "started") return own;
  const graceMs = isFencingBacked(state) ? FENCING_FIRST_MS : 0;
  return {
    ...own,
    // An evicted node was away for a token timeout or longer: nothing is surely its own.
    ...(change.reason === "evicted" ? { ownAtLoss: NOTHING_OWN } : {}),
    arbitration: noteLoss(arbitration, lossOf(state, change, now), now),
    witness: witness && noteApart(witness, { ...change, graceMs }, now),
    lastRelease: change.hasPeerReleased ? releaseOf(state, now) : null,
  };
}

function noteOwn(state: AgentState, now: Instant): Partial<TakeoverPart> {
  const unmanagedAtLoss = state.witness === null ? null : listUnmanaged(state, now);
  return { ownAtLoss: listOwn(state), unmanagedAtLoss, isPeerBound: findPeerBound(state) };
}

/** Only a meeting that is over shows that the peer has the same properties. */
function findPeerBound(state: AgentState): boolean {
  const isAble = state.meeting.peerHello?.backsFencing === true;
  return isAble && isFencingBacked(state) && isMeetingOver(state);
}

function releaseOf({ peerHistory }: AgentState, now: Instant): Release {
  const resources = peerHistory.resources.flatMap((entry) => {
    const newest = newestRecord(entry);
    const hasRun = isActive(entry) && newest !== null && hasSucceeded(newest);
    return hasRun ? [{ resource: entry.resource, digest: newest.digest }] : [];
  });
  return { at: now, resources };
}

/** Begins to probe whether the peer still holds its addresses, or has taken over this node's. */
export function doubtPeer(state: AgentState, parting: Parting, now: Instant): AgentState {
  const arbitration = noteLoss(state.arbitration, lossOf(state, parting, now), now);
  return { ...state, arbitration };
}

/** Facts that arbitration has to know when the peer stops being a member. */
function lossOf(state: AgentState, parting: Parting, now: Instant): Loss {
  const { reason, hasPeerReleased } = parting;
  // A node without its agent may still run servers. An agent that is being restarted is back soon.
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
