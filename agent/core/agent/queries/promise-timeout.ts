/**
 * Whether a promise, or the record `sole`, may end by itself
 * (docs/develop/witness-and-fencing.md#the-witness).
 */
import type { Instant } from "../../../../base/index.ts";
import { isAddressAgent, type Primitive, readProperty } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isStonithEnabled } from "./fencing-due.ts";
import { isStatelessServer, listMoving } from "./moving-resources.ts";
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
  const isStateless = moving.every((one) => isOnSegment(one) || isStatelessServer(cib, one));
  return isStateless && moving.some(isOnSegment) ? timeoutMs : null;
}
