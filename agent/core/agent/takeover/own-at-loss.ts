/**
 * Finds what a node may start again while its peer is lost and may still run. The peer follows the
 * same rule: so neither starts what the other one may start too, although both know the same.
 */
import { noteElsewhere } from "../../arbitration/index.ts";
import { type Instant, OCF_STATUS } from "../../base/index.ts";
import { isFoundActive } from "../../history/index.ts";
import type { LeftToOthers, ResourceHistory, ResourceId } from "../../model/index.ts";
import { listEvidence } from "../fencing/fencing-due.ts";
import { hasSucceeded, isPromoted, newestRecord } from "../operations/active.ts";
import { isDcHere } from "../ring/ring-part.ts";
import type { AgentState } from "../state.ts";

/** Nothing that the peer surely leaves to this node. */
export const NOTHING_OWN: LeftToOthers = { started: [], promoted: [] };

/**
 * Lists what is only on this node as the ring of two ends, and what the DC here was just restarting
 * in place. The peer has ordered or reported nothing of it: a start here comes after a sure stop
 * there.
 */
export function listOwn(state: AgentState): LeftToOthers {
  const { resources } = state.localHistory;
  const idsOf = (entries: readonly ResourceHistory[]): readonly string[] =>
    entries.map(({ resource }) => resource);
  const started = [...idsOf(resources.filter(wasStartedHere)), ...listRestarting(state, "start")];
  const promoted = [...idsOf(resources.filter(isPromoted)), ...listRestarting(state, "promote")];
  return { started: [...new Set(started)], promoted: [...new Set(promoted)] };
}

/**
 * True when the resource was started or found active here, and not stopped for sure since. A probe
 * that has told nothing yet is no claim: the peer may be asking the same.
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

/** Lists what the DC here takes down and up again on this node, however far that has come. */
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

/** An address is no longer surely here: it is asked for like all that the peer may have. */
export function askAgain(state: AgentState, resource: ResourceId, now: Instant): AgentState {
  const { started, promoted } = state.ownAtLoss;
  return {
    ...state,
    ownAtLoss: { started: started.filter((id) => id !== resource), promoted },
    arbitration: noteElsewhere(state.arbitration, listEvidence(state, now), now),
  };
}
