/** The survey: probes at the agent's start that find the resources already active on this node. */

import type { Instant } from "../../../../base/index.ts";
import { listPrimitives, type OperationRequest } from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { instanceIds } from "../queries/clone-instances.ts";
import { viewOf } from "../queries/effective-values.ts";
import type { AgentState, AgentStep, Part } from "../state/agent-state.ts";
import { inTurn, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { noteOwnFound } from "../updates/takeover-updates.ts";
import { beginOperation } from "./local-operations.ts";

/** Longest wait for these probes. */
const SURVEY_MAX_MS = 5000;

/** Begins or ends the survey. It comes before the hello to the peer. */
export function settleSurvey(state: AgentState, now: Instant): AgentStep {
  if (state.survey === "done") return withoutEffects(state);
  if (state.survey === "running") return endSurvey(state, now);
  // It waits for the heartbeat process, which renews the lease of any address that is found.
  if (state.ring === null) return withoutEffects(state);
  const unmanaged = listUnmanaged(state, now);
  const view = viewOf(state, now);
  const orders = listPrimitives(state.cib).flatMap((primitive): readonly OperationRequest[] => {
    const order = planOperationOn(view, primitive.id, "probe");
    if (order === null) return [];
    const probe = unmanaged.has(primitive.id) ? order : { ...order, removesDouble: true };
    return instanceIds(state.cib, primitive).map((resource) => ({ ...probe, resource }));
  });
  const parts = orders.map(
    (order): Part =>
      (next) =>
        beginOperation(next, order, { kind: "survey" }, now),
  );
  const surveyEndsAt = now + SURVEY_MAX_MS;
  return inTurn({ ...state, survey: "running", surveyEndsAt }, [
    ...parts,
    (next) => endSurvey(next, now),
  ]);
}

/**
 * Ends the survey when all probes have ended, or when its time is over: a probe that hangs must not
 * hold up a standby.
 */
function endSurvey(state: AgentState, now: Instant): AgentStep {
  const isUnderWay = [...state.orders.values()].some(({ purpose }) => purpose.kind === "survey");
  const hasTime = state.surveyEndsAt !== null && now < state.surveyEndsAt;
  if (isUnderWay && hasTime) return withoutEffects(state);
  const found: AgentState = { ...noteOwnFound(state, now), survey: "done", surveyEndsAt: null };
  return planAgain(found);
}
