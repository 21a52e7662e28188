/** What clients would lose in a move even if all their connections survived it. */
import { isAccepted } from "../../inspection/index.ts";
import type { Inspection } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listMissingRevisions } from "./missing-revisions.ts";
import { listConfirmedChanges } from "./runtime-differences.ts";

/** True if the readiness checks know of such a loss. The status has a warning for each. */
export function hasMoveCost(state: AgentState): boolean {
  const [here, there] = [state.inspections.here?.inspection, state.inspections.there?.inspection];
  const resources = [here, there].flatMap((one) => one?.resources ?? []);
  return (
    resources.some(({ findings }) => findings.some(({ isCostOfMove }) => isCostOfMove)) ||
    listMissingPorts(here, there).length + listMissingPorts(there, here).length > 0 ||
    listConfirmedChanges(state).length + listMissingRevisions(state).length > 0
  );
}

/** The ports that clients use on the `other` host, and on which nothing listens on this one. */
export function listMissingPorts(own: Inspection | undefined, other: Inspection | undefined) {
  const listening = own?.ports?.listening;
  const used = other?.ports?.used ?? [];
  return listening === undefined ? [] : used.filter((one) => !isAccepted(listening, one));
}
