/**
 * An address that is ordered after a cloned server is restarted with a copy that has failed. That
 * does nothing for either, and takes longer than the start of the server. So the address stays.
 */

import {
  type Action,
  type Decision,
  isAddressAgent,
  type ResourceId,
  type Transition,
  withoutNumber,
} from "../../model/index.ts";
import { isForEveryNode } from "../queries/clone-instances.ts";
import type { AgentState } from "../state/agent-state.ts";

/** The plan without such restarts. Their actions become points, so that the order holds. */
export function addressesStay(state: AgentState, plan: Transition): Transition {
  const { decisions, actions } = plan;
  const recovered = decisions.filter(({ what }) => what === "recover");
  const isCopy = ({ resource }: Decision) =>
    isForEveryNode(state.cib, withoutNumber(resource ?? ""));
  if (recovered.length === 0 || !recovered.every(isCopy)) return plan;
  const staying = new Set(
    decisions
      .filter(({ what, from }) => what === "restart" && recovered.some((one) => one.from === from))
      .flatMap(({ resource }) => resource ?? [])
      .filter((resource) => isSameAddress(state, actions, resource)),
  );
  if (staying.size === 0) return plan;
  return {
    ...plan,
    decisions: decisions.filter(({ resource }) => resource === null || !staying.has(resource)),
    actions: actions.map((action): Action => {
      const { task } = action;
      if (task.kind !== "operation" || !staying.has(task.order.resource)) return action;
      const { resource, operation } = task.order;
      // Its monitor goes on. If that has to change, the next plan says so.
      return { ...action, task: { kind: "point", name: `${resource} ${operation}` } };
    }),
  };
}

/** True for an address that would be started as it runs now, and that nobody asked to restart. */
function isSameAddress(state: AgentState, actions: readonly Action[], id: ResourceId): boolean {
  return actions.some(({ node, task }) => {
    if (task.kind !== "operation" || task.order.resource !== id) return false;
    const { operation, agent, digest } = task.order;
    if (operation !== "start" || !isAddressAgent(agent)) return false;
    const history = node === state.localHistory.node ? state.localHistory : state.peerHistory;
    const records = history.resources.find(({ resource }) => resource === id)?.records ?? [];
    const last = records
      .filter(({ intervalMs }) => intervalMs === 0)
      .toSorted((a, b) => a.callId - b.callId)
      .at(-1);
    return last?.digest === digest;
  });
}
