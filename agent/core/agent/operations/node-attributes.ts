import type { Instant } from "../../../../base/index.ts";
import type { NameValues, NodeName } from "../../model/index.ts";
import { withPlanDue } from "../plan/plan-again.ts";
import { send } from "../ring/send-message.ts";
import type { AgentState, AgentStep } from "../state.ts";

/** The attributes of a node: transient ones take precedence over configured ones. */
export function nodeAttributes(state: AgentState, name: NodeName): NameValues {
  const { localHistory, peerHistory, identity, cib } = state;
  const history = name === identity.local.name ? localHistory : peerHistory;
  const configured = cib.nodes.find((node) => node.name === name)?.attributes ?? {};
  return { ...configured, ...history.attributes };
}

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
