/** Changes of `FencingPart` that other parts make. */

import type { Instant } from "../../../../base/index.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Notes a sign of life from a lost peer: its token, or its record at the witness. */
export function notePeerSign(state: AgentState, now: Instant): AgentState {
  const { selfFencing } = state;
  return { ...state, selfFencing: { ...selfFencing, heardUntil: now, peerResetsSince: null } };
}
