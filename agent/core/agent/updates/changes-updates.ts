/** Changes of `ChangesPart` that other parts make. */

import type { AgentState } from "../state/agent-state.ts";
import type { Losses } from "../state/changes-part.ts";

export function noteTurnEnd(
  state: AgentState,
  { isOk, reason = "" }: { readonly isOk: boolean; readonly reason?: string },
): AgentState {
  const { reload } = state;
  return reload === null
    ? state
    : { ...state, reload: { ...reload, ended: [...reload.ended, { isOk, reason }] } };
}

/** The peer has the whole configuration, so no change exists on this node only. */
export function forgetUnshared(state: AgentState): AgentState {
  return { ...state, unshared: [] };
}

export function notePeerLosses(state: AgentState, there: Losses["there"]): AgentState {
  return { ...state, losses: { ...state.losses, there } };
}
