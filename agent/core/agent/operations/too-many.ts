import type { Cib, ResourceHistory, ResourceId } from "../../model/index.ts";
import type { AgentState } from "../state.ts";
import { isActive, isExclusive } from "./active.ts";
import { isForEveryNode } from "./clone-instances.ts";

/** Lists what is active here and must not be active on the other node as well. */
export function listActiveExclusive({ cib, localHistory }: AgentState): readonly ResourceId[] {
  return localHistory.resources
    .filter((entry) => isActive(entry) && mayBeTooMany(cib, entry))
    .map(({ resource }) => resource);
}

/** True when a second active copy would do harm. */
function mayBeTooMany(cib: Cib, entry: ResourceHistory): boolean {
  return isExclusive(cib, entry) || !isForEveryNode(cib, entry.resource);
}
