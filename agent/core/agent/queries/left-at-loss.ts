/**
 * Resources that were unmanaged when the nodes lost each other. They stay where they were last
 * seen: their host keeps them without a witness's consent, because nothing would start them again.
 * A change that only one node knows can make that node keep less, and never take more.
 */

import type { Instant } from "../../../../base/index.ts";
import { markLeftActive } from "../../history/index.ts";
import type { NodeHistory, ResourceId } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listUnmanaged } from "./ask-scheduler.ts";
import { findPrimitive } from "./effective-values.ts";
import { listActiveExclusive, listUnreleasedIds } from "./ownership.ts";

/** Lists the resources that this node keeps even without the witness's consent. */
export function listLeftHere(state: AgentState, now: Instant): ReadonlySet<ResourceId> {
  return state.witness === null ? listUnmanaged(state, now) : new Set(state.unmanagedOnBoth);
}

/** Lists what the peer keeps by an earlier meeting, unless it is active here or was deleted. */
export function listLeftUnseen(state: AgentState): readonly ResourceId[] {
  return state.leftOnPeer.filter(
    (id) => findPrimitive(state.cib, id) !== null && !listActiveExclusive(state).includes(id),
  );
}

/** The peer's history, in which such resources count as left active there. */
export function markLeftThere(state: AgentState): NodeHistory {
  return listUnreleasedIds(state, "peer")
    .filter((id) => state.unmanagedAtLoss?.has(id))
    .reduce((history, id) => markLeftActive(history, id), state.peerHistory);
}
