import type { Change } from "./change.ts";
import { mayClone } from "./clone-changes.ts";

/** Changes that may add or alter monitors, which are tried before the change is made. */
export const MONITOR_CHANGES: ReadonlySet<Change["kind"]> = new Set([
  "createResource",
  "updateResource",
  "addOperation",
  "setOperationDefaults",
  "createDefaultSet",
  "updateDefaultSet",
  "replaceConfiguration",
]);

/** True for a change that resource agents are asked about before it is made. */
export function isForResourceAgents(change: Change): boolean {
  return MONITOR_CHANGES.has(change.kind) || mayClone(change);
}
