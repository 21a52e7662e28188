/** Changes of `PlanPart` that other parts make. */

import { markEnded } from "../../transition/index.ts";
import { outweighs } from "../queries/plan-causes.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { PlanTrigger } from "../state/plan-part.ts";
import { withoutEffects } from "./effects.ts";

type Trigger = PlanTrigger | PlanTrigger["kind"];

/** The state in which another plan is due: something changed that the last one did not count on. */
export function withPlanDue(state: AgentState, trigger: Trigger): AgentState {
  const noted = withPlanTrigger(state, trigger);
  return noted.isPlanDue ? noted : { ...noted, isPlanDue: true };
}

export function planAgain(state: AgentState, trigger: Trigger): AgentStep {
  return withoutEffects(withPlanDue(state, trigger));
}

/** Notes a possible cause of the next plan, without aborting the walk that is under way. */
export function withPlanTrigger(state: AgentState, given: Trigger): AgentState {
  const trigger = typeof given === "string" ? { kind: given } : given;
  return outweighs(state, trigger) ? { ...state, planTrigger: { ...trigger, at: null } } : state;
}

/** Notes the end of an action in the walk; one of a former transition makes the DC plan again. */
export function noteInWalk(
  before: AgentState,
  end: { readonly transitionId: number; readonly actionId: number; readonly isOk: boolean },
): AgentState {
  const state = withoutSlowStart(before, end);
  const { walk } = state;
  if (walk === null || walk.transitionId !== end.transitionId)
    return withPlanDue(state, "followUp");
  return { ...state, walk: markEnded(walk, end.actionId, end.isOk) };
}

/** A start that was no longer awaited has ended after all. */
function withoutSlowStart(
  state: AgentState,
  end: { readonly transitionId: number; readonly actionId: number },
): AgentState {
  const slowStarts = state.slowStarts.filter(
    (one) => one.transitionId !== end.transitionId || one.actionId !== end.actionId,
  );
  return slowStarts.length === state.slowStarts.length ? state : { ...state, slowStarts };
}
