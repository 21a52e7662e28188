/**
 * Finds the resources that a node may restart while its peer is lost and may still be running. The
 * peer applies the same rule to the same facts, so no resource is on both lists.
 */

import { OCF_STATUS } from "../../../../base/index.ts";
import { isFoundActive } from "../../history/index.ts";
import type { LeftToOthers, ResourceHistory } from "../../model/index.ts";
import { hasSucceeded, isPromoted, listOpenHandovers, newestRecord } from "../queries/active.ts";
import { isDcHere } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Nothing that the peer surely leaves to this node. */
export const NOTHING_OWN: LeftToOthers = { started: [], promoted: [] };

/**
 * Lists the resources that are only on this node when the ring of two ends, and those that the DC
 * here was restarting in place. The peer cannot have them, because a start here follows a confirmed
 * stop there.
 */
export function listOwn(state: AgentState): LeftToOthers {
  const { resources } = state.localHistory;
  const idsOf = (entries: readonly ResourceHistory[]): readonly string[] =>
    entries.map(({ resource }) => resource);
  const started = [...idsOf(resources.filter(wasStartedHere)), ...listRestarting(state, "start")];
  const promoted = [...idsOf(resources.filter(isPromoted)), ...listRestarting(state, "promote")];
  const open = listOpenHandovers(state.localHistory);
  return {
    started: [...new Set(started)].filter((id) => !open.includes(id)),
    promoted: [...new Set(promoted)],
  };
}

/**
 * True when the resource was started or found active here, and not stopped for sure since. A probe
 * without a result does not count, because the peer may be probing too.
 */
function wasStartedHere(history: ResourceHistory): boolean {
  const newest = newestRecord(history);
  if (newest === null) return false;
  const { operation, intervalMs, outcome, expectedStatus } = newest;
  if (operation === "stop") return !hasSucceeded(newest);
  if (operation !== "monitor") return outcome.kind !== "notSpawned";
  // A monitor of the role Stopped runs where the resource is not.
  if (intervalMs > 0) return expectedStatus !== OCF_STATUS.notRunning;
  return outcome.kind === "exited" && isFoundActive(outcome.status);
}

/** Lists the resources that the DC here is restarting on this node, at any stage. */
function listRestarting(state: AgentState, up: "start" | "promote"): readonly string[] {
  if (state.walk === null || !isDcHere(state)) return [];
  const { name } = state.identity.local;
  const orders = state.walk.actions.flatMap(({ node, task }) =>
    node === name && task.kind === "operation" ? [task.order] : [],
  );
  const idsOf = (operation: string): readonly string[] =>
    orders.filter((order) => order.operation === operation).map(({ resource }) => resource);
  const down = idsOf(up === "start" ? "stop" : "demote");
  return idsOf(up).filter((id) => down.includes(id));
}
