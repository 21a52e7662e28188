/** Whether a promise, or the record `sole`, may end by itself (decision 0028). */
import { findBuiltInServer, type Instant } from "../../../../base/index.ts";
import { isAddressAgent, type Primitive, readProperty } from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { cloneOf, isForEveryNode, metaOf, viewOf } from "./effective-values.ts";
import { isStonithEnabled } from "./fencing-due.ts";
import { traitsIn } from "./network-paths.ts";

/**
 * The owner's silence after which the promise ends; null: it has no end. That owner may still
 * serve, so nothing may start of which a second copy does lasting harm, or that ARP cannot check.
 */
export function promiseTimeoutMs(state: AgentState, now: Instant): number | null {
  const { cib } = state;
  const timeoutMs = readProperty(cib.properties, "witness-promise-timeout");
  if (timeoutMs === 0 || isStonithEnabled(cib)) return null;
  const traitsOf = traitsIn(state, now);
  const moving = listMoving(state, now);
  const isOnSegment = (one: Primitive) => isAddressAgent(one.agent) && traitsOf(one).isArpEvidence;
  // Only the built-in servers are known to keep no state. A unit may have data.
  const isServer = ({ id, agent }: Primitive) =>
    findBuiltInServer(agent.type) !== null && cloneOf(cib, id)?.isPromotable !== true;
  const isStateless = moving.every((one) => isOnSegment(one) || isServer(one));
  return isStateless && moving.some(isOnSegment) ? timeoutMs : null;
}

/** Lists the resources that a takeover may have to start. */
export function listMoving(state: AgentState, now: Instant): readonly Primitive[] {
  const { cib } = state;
  return listPrimitivesFor(viewOf(state, now)).filter(({ id, agent }) => {
    const runsOnBoth = isForEveryNode(cib, id) && cloneOf(cib, id)?.isPromotable === false;
    const isDisabled = metaOf(state, id, now)["target-role"] === "Stopped";
    return !runsOnBoth && !isDisabled && agent.standard !== "stonith";
  });
}
