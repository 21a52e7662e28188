import type { Instant } from "../../../../base/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";

/** Sets attributes of this node that last until its agent restarts; "" removes one. */
export function setAttributes(
  state: AgentState,
  values: Readonly<Record<string, string>>,
): AgentState {
  const merged = Object.entries({ ...state.localHistory.attributes, ...values });
  const attributes = Object.fromEntries(merged.filter(([, value]) => value !== ""));
  return withPlanDue({ ...state, localHistory: { ...state.localHistory, attributes } });
}

/** Tells the peer this node's attributes. */
export function shareAttributes(state: AgentState, now: Instant): AgentStep {
  return send(state, { kind: "attributes", attributes: state.localHistory.attributes }, now);
}
