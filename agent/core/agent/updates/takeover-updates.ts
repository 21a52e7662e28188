/** Changes of `TakeoverPart` that other parts make. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence, noteElsewhere, noteFenced } from "../../arbitration/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { noteFound, overrule } from "../../witness/index.ts";
import { isFencingBacked, listEvidence } from "../queries/fencing-due.ts";
import type { AgentState } from "../state/agent-state.ts";

/** The peer was fenced, and holds nothing. A witness that only backs the fencing is not needed. */
export function notePeerFenced(state: AgentState, now: Instant): AgentState {
  const witness = state.witness && isFencingBacked(state) ? overrule(state.witness) : state.witness;
  return { ...state, arbitration: noteFenced(state.arbitration, now), witness };
}

/** The survey has ended, so the witness can be told what this node holds. */
export function noteOwnFound(state: AgentState, now: Instant): AgentState {
  return { ...state, witness: state.witness && noteFound(state.witness, now) };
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
