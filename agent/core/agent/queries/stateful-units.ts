/** The servers that keep the addresses while they restart, because they have data. */
import { identifyServer } from "../../../../base/index.ts";
import { type NodeHistory, type ResourceId, withoutNumber } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { findPrimitive } from "./effective-values.ts";

/**
 * True for a unit with data, and for one whose files have not been read yet. A needless wait costs
 * what a restart costs a single server, while a needless move splits the data.
 */
export function keepsAddresses(state: AgentState, copy: ResourceId): boolean {
  const primitive = findPrimitive(state.cib, withoutNumber(copy));
  if (primitive === null || identifyServer(primitive)?.kind !== "unit") return false;
  return hasData(state, copy) !== false;
}

/** True for a unit that had data on either host at the last comparison; null: there was none. */
export function hasData({ inspections }: AgentState, copy: ResourceId): boolean | null {
  const id = withoutNumber(copy);
  return inspections.sites.find(({ resource }) => resource === id)?.restartsInPlace ?? null;
}

/** The transient attribute that a node has while systemd restarts this server in place. */
export function restartAttributeOf(resource: ResourceId): string {
  return `#restarting-${withoutNumber(resource)}`;
}

export function isRestartingInPlace({ attributes }: NodeHistory, resource: ResourceId): boolean {
  return attributes[restartAttributeOf(resource)] !== undefined;
}
