/**
 * Resources that were not managed when the nodes lost each other. With a witness each of them has
 * let go of everything else when the other one takes over, but these stay where they are: nothing
 * would start them again. Both found them in the same configuration, whatever is changed on either
 * side later.
 */
import type { Instant } from "../../base/index.ts";
import { markLeftActive } from "../../history/index.ts";
import type { NodeHistory, ResourceId } from "../../model/index.ts";
import { isActive } from "../operations/active.ts";
import { listUnmanaged } from "../plan/ask-scheduler.ts";
import type { AgentState } from "../state.ts";

/** Lists what this node keeps although the witness lets it keep nothing else. */
export function listLeftHere(state: AgentState, now: Instant): ReadonlySet<ResourceId> {
  return state.unmanagedAtLoss ?? listUnmanaged(state, now);
}

/** The peer's history, in which such resources count as left active there. */
export function markLeftThere({ witness, unmanagedAtLoss, peerHistory }: AgentState): NodeHistory {
  if (witness === null || unmanagedAtLoss === null) return peerHistory;
  return peerHistory.resources
    .filter((entry) => isActive(entry) && unmanagedAtLoss.has(entry.resource))
    .reduce((history, { resource }) => markLeftActive(history, resource), peerHistory);
}
