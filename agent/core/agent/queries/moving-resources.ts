/** The resources that a takeover may have to start, and whether a second copy of them does harm. */
import { findBuiltInServer, type Instant, rememberFor } from "../../../../base/index.ts";
import {
  type Cib,
  isAddressAgent,
  listPrimitives,
  type Primitive,
  type ResourceId,
} from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { cloneOf, isForEveryNode, metaOf, viewOf } from "./effective-values.ts";

/** Lists the resources that a takeover may have to start now. */
export function listMoving(state: AgentState, now: Instant): readonly Primitive[] {
  return listPrimitivesFor(viewOf(state, now)).filter(
    (one) => canMove(state.cib, one) && metaOf(state, one.id, now)["target-role"] !== "Stopped",
  );
}

/** Only the built-in servers are known to keep no state. A unit may have data. */
export function isStatelessServer(cib: Cib, { id, agent }: Primitive): boolean {
  return findBuiltInServer(agent.type) !== null && cloneOf(cib, id)?.isPromotable !== true;
}

/**
 * Lists the resources that can move and are neither addresses nor built-in servers. Disabled ones
 * count too: the nodes must agree on this list, and a rule may enable a resource at any time.
 */
export const listStateful = rememberFor((cib: Cib): readonly ResourceId[] =>
  listPrimitives(cib)
    .filter((one) => canMove(cib, one))
    .filter((one) => !isAddressAgent(one.agent) && !isStatelessServer(cib, one))
    .map(({ id }) => id),
);

function canMove(cib: Cib, { id, agent }: Primitive): boolean {
  const runsOnBoth = isForEveryNode(cib, id) && cloneOf(cib, id)?.isPromotable === false;
  return !runsOnBoth && agent.standard !== "stonith";
}
