import type { Change } from "./change.ts";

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

/** True for a change that may run a resource as more instances than before. */
export function mayClone(change: Change): boolean {
  switch (change.kind) {
    case "createResource":
      return change.clone !== undefined || change.group !== null;
    case "cloneResource":
    case "groupResources":
      return true;
    case "setResourceMeta":
    case "setResourceDefaults":
      return "clone-max" in change.values;
    case "updateResource":
      // Parameters that are given for a clone are its meta attributes.
      return "clone-max" in { ...change.parameters, ...change.meta };
    default:
      return false;
  }
}
