import type { Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { KEPT_BY, listPrimitives } from "../../model/index.ts";
import { propertiesOf } from "../queries/effective-values.ts";
import { lacksDevice } from "../queries/fencing-due.ts";
import type { AgentState } from "../state/agent-state.ts";

/** A property that keeps the whole cluster from starting anything, in a few words; null: none. */
export function whyNothingStarts(state: AgentState, now: Instant): string | null {
  const properties = propertiesOf(state, now);
  if (readBoolean(properties, "maintenance-mode", false)) return KEPT_BY.maintenance;
  if (readBoolean(properties, "stop-all-resources", false)) return KEPT_BY.stopAll;
  return lacksFenceDevice(state) ? KEPT_BY.noFenceDevice : null;
}

/** True when there are resources, fencing is on, and there is no device. */
export function lacksFenceDevice(state: AgentState): boolean {
  return listPrimitives(state.cib).length > 0 && lacksDevice(state);
}
