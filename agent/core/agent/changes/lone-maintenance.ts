/** Maintenance that begins while the nodes are apart does not free a node from the witness. */
import type { ResourceId } from "../../model/index.ts";
import { findUnlimitedRight } from "../../witness/index.ts";
import { witnessInForce } from "../queries/fencing-due.ts";
import { listLeased } from "../queries/ownership.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** A warning for a change after which `unmanaged` has resources that still need the lease. */
export function warnOfLoneMaintenance(
  state: AgentState,
  unmanaged: readonly ResourceId[],
): readonly string[] {
  const witness = witnessInForce(state);
  if (witness === null || hasPeer(state) || findUnlimitedRight(witness) !== null) return [];
  const ids = listLeased(state, "local").filter(
    (id) => unmanaged.includes(id) && !state.kept.unmanaged?.includes(id),
  );
  if (ids.length === 0) return [];
  return [
    `Warning: ${witness.peer} does not know of this change. Until the witness has recorded that ` +
      `${witness.node} runs alone, losing the witness stops ${ids.join(", ")}`,
  ];
}
