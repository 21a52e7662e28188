/** The end of an action: the walk goes on, or the DC on the other node hears of it. */
import type { Instant } from "../../../../base/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Purpose } from "../state/operations-part.ts";
import { noteTurnEnd } from "../updates/changes-updates.ts";
import { withoutEffects } from "../updates/effects.ts";
import { noteInWalk, planAgain } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";

/** An action ended: the walk goes on when the DC is here, otherwise the DC hears of it. */
export function endAction(
  state: AgentState,
  purpose: Purpose,
  end: { readonly isOk: boolean; readonly reason?: string; readonly now: Instant },
): AgentStep {
  if (purpose.kind !== "action") return planAgain(state);
  const { transitionId, actionId, from } = purpose;
  if (from === "peer") {
    const { isOk, reason = "" } = end;
    return send(state, { kind: "actionDone", transitionId, actionId, isOk, reason }, end.now);
  }
  return noteActionEnd(state, { transitionId, actionId, ...end });
}

/**
 * Notes the end of an action in the walk, or in the reload that it belongs to; one of a former
 * transition makes the DC plan again.
 */
export function noteActionEnd(
  state: AgentState,
  end: {
    readonly transitionId: number;
    readonly actionId: number;
    readonly isOk: boolean;
    readonly reason?: string;
  },
): AgentStep {
  if (state.reload?.transitionId === end.transitionId)
    return withoutEffects(noteTurnEnd(state, end));
  return withoutEffects(noteInWalk(state, end));
}
