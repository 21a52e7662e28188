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
import { witnessInForce } from "./fencing-due.ts";
import { listLeased, listUnreleasedIds } from "./ownership.ts";

/** Lists the resources that this node keeps even without the witness's consent. */
export function listLeftHere(state: AgentState, now: Instant): ReadonlySet<ResourceId> {
  return state.witness === null ? listUnmanaged(state, now) : new Set(state.unmanagedOnBoth);
}

/** Lists the unmanaged resources here that still need the witness: the peer has not stored them. */
export function listNotYetExempt(state: AgentState): readonly ResourceId[] {
  const { unmanaged = [] } = state.kept;
  if (unmanaged.length === 0 || witnessInForce(state) === null) return [];
  return listLeased(state, "local").filter(
    (id) => unmanaged.includes(id) && !state.unmanagedOnBoth?.includes(id),
  );
}

/** The peer's history, in which its exempt resources count as left active there. */
export function markLeftThere(state: AgentState): NodeHistory {
  return listUnreleasedIds(state, "peer")
    .filter((id) => state.peerMark.ids.includes(id))
    .reduce((history, id) => markLeftActive(history, id), state.peerHistory);
}
