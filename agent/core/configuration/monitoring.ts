/** Tells whether anything would notice that a resource has failed. */
import type { Cib, OperationDefinition, Primitive } from "../model/index.ts";
import { readBoolean } from "./value-types.ts";

/** `disabled`: it has recurring monitors, and each of them says `enabled=false`. */
export type Monitoring = "enabled" | "disabled" | "missing";

/** Tells whether a running primitive has a recurring monitor, of its own or of its template. */
export function findMonitoring(cib: Cib, { operations, template }: Primitive): Monitoring {
  const ofTemplate = cib.templates?.find(({ id }) => id === template)?.operations ?? [];
  const monitors = [...operations, ...ofTemplate].filter(watchesWhatRuns);
  if (monitors.length === 0) return "missing";
  const isEnabled = monitors.some(({ options }) => readBoolean(options, "enabled", true));
  return isEnabled ? "enabled" : "disabled";
}

/** A monitor of the role Stopped looks only at the nodes where the resource does not run. */
function watchesWhatRuns({ name, intervalMs, options }: OperationDefinition): boolean {
  return name === "monitor" && intervalMs > 0 && options["role"]?.toLowerCase() !== "stopped";
}
