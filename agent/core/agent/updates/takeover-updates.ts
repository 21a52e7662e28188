/** Changes of `TakeoverPart` that other parts make. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence, noteElsewhere, noteFenced } from "../../arbitration/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { noteFound, noteProbing, overrule, stopRelying } from "../../witness/index.ts";
import { hasSucceeded, newestRecordOf } from "../queries/active.ts";
import { listAddressIds } from "../queries/addresses-elsewhere.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { metaOf } from "../queries/effective-values.ts";
import { isFencingBacked, listEvidence } from "../queries/fencing-due.ts";
import { listLeftUnseen } from "../queries/left-at-loss.ts";
import { listUnreleasedIds } from "../queries/ownership.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** The peer was fenced, and holds nothing. A witness that only backs the fencing is not needed. */
export function notePeerFenced(state: AgentState, now: Instant): AgentState {
  const witness = state.witness && isFencingBacked(state) ? overrule(state.witness) : state.witness;
  return {
    ...state,
    arbitration: noteFenced(state.arbitration, now),
    witness,
    unplaced: [],
    leftOnPeer: [],
  };
}

/** The survey begins: an address that it finds is held from then on. */
export function noteSurvey(state: AgentState, now: Instant): AgentState {
  return { ...state, witness: state.witness && noteProbing(state.witness, now) };
}

/**
 * The survey has ended, so the witness can be told what this node holds. An unmanaged address that
 * is not here may be on a peer that this agent has never heard.
 */
export function noteOwnFound(state: AgentState, now: Instant): AgentState {
  const isUnseen = !state.wereBothSeen && !state.wasUnblocked;
  const unmanaged = isUnseen ? listUnmanaged(state, now) : new Set();
  const isStopped = (id: ResourceId): boolean =>
    metaOf(state, id, now)["target-role"] === "Stopped";
  const here = listUnreleasedIds(state, "local");
  const missing = listAddressIds(state.cib).filter(
    (id) => unmanaged.has(id) && !here.includes(id) && !isStopped(id),
  );
  const unplaced = [...new Set([...missing, ...(hasPeer(state) ? [] : listLeftUnseen(state))])];
  const found = state.witness && noteFound(state.witness, now);
  // If the addresses are gone, this host may have released them or been fenced since the promise.
  const witness = found && (hasFoundAddress(state) ? found : stopRelying(found));
  return { ...state, unplaced, witness };
}

function hasFoundAddress({ cib, localHistory }: AgentState): boolean {
  return listAddressIds(cib).some((id) => {
    const newest = newestRecordOf(localHistory, id);
    return newest?.operation === "monitor" && hasSucceeded(newest);
  });
}

/** An operator says that the absent peer does not hold these resources. */
export function notePlaced(state: AgentState, ids: readonly ResourceId[]): AgentState {
  const without = (some: readonly ResourceId[]) => some.filter((id) => !ids.includes(id));
  return { ...state, unplaced: without(state.unplaced), leftOnPeer: without(state.leftOnPeer) };
}

/**
 * Once the peer counts as gone, the plan itself says what runs here, and the prediction is dropped.
 */
export function endProspect(state: AgentState): AgentState {
  const wouldTakeOver = state.wouldTakeOver && decidePresence(state.arbitration) !== "offline";
  return { ...state, wouldTakeOver };
}

/** An address is no longer surely here, so it is probed like those that the peer may hold. */
export function askAgain(state: AgentState, resource: ResourceId, now: Instant): AgentState {
  const { started, promoted } = state.ownAtLoss;
  return {
    ...state,
    ownAtLoss: { started: started.filter((id) => id !== resource), promoted },
    arbitration: noteElsewhere(state.arbitration, listEvidence(state, now), now),
  };
}

/** An operator has cleaned up, so this node may accept an offer again. */
export function forgetFailedTakeover(state: AgentState): AgentState {
  return { ...state, failedTakeover: null, faultAtLoss: null };
}
