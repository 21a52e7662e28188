import type { Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { KEPT_BY, listPrimitives } from "../../model/index.ts";
import { lacksDevice } from "../fencing/fencing-due.ts";
import { propertiesOf } from "../operations/effective-values.ts";
import type { AgentState } from "../state.ts";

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
