/** The survey: probes at the agent's start that find the resources already active on this node. */

import type { Instant } from "../../../../base/index.ts";
import { listPrimitives, type OperationRequest, withoutNumber } from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import { newestRecordOf } from "../queries/active.ts";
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
  const orders = planProbes(state, now).map((order) =>
    unmanaged.has(withoutNumber(order.resource)) ? order : { ...order, removesDouble: true },
  );
  const surveyEndsAt = now + SURVEY_MAX_MS;
  return inTurn({ ...state, survey: "running", surveyEndsAt }, [
    (next) => beginProbes(next, orders, now),
    (next) => endSurvey(next, now),
  ]);
}

/**
 * Probes the resources of which this node knows nothing since its survey, as after a refresh or a
 * cleanup. Until a probe has ended, its resource counts as active.
 */
export function probeUnknown(state: AgentState, now: Instant): AgentStep {
  if (state.survey !== "done") return withoutEffects(state);
  const isUnknown = ({ resource }: OperationRequest): boolean =>
    newestRecordOf(state.localHistory, resource) === null;
  return beginProbes(state, planProbes(state, now).filter(isUnknown), now);
}

function planProbes(state: AgentState, now: Instant): readonly OperationRequest[] {
  const view = viewOf(state, now);
  return listPrimitives(state.cib).flatMap((primitive) => {
    const order = planOperationOn(view, primitive.id, "probe");
    if (order === null) return [];
    return instanceIds(state.cib, primitive).map((resource) => ({ ...order, resource }));
  });
}

function beginProbes(
  state: AgentState,
  orders: readonly OperationRequest[],
  now: Instant,
): AgentStep {
  const begin =
    (order: OperationRequest): Part =>
    (next) =>
      beginOperation(next, order, { kind: "survey" }, now);
  return inTurn(state, orders.map(begin));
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
