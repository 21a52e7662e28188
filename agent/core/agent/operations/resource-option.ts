import { findGroupOf } from "../../configuration/index.ts";
import { type Cib, INFINITY_SCORE, type ResourceId } from "../../model/index.ts";
import { cloneOf, findPrimitive } from "./clone-instances.ts";

/**
 * A meta attribute as it counts for a resource: its own value, or else that of its group, its clone
 * or the defaults; undefined: it is not set anywhere.
 */
export function resourceOption(cib: Cib, resource: ResourceId, name: string): string | undefined {
  const primitive = findPrimitive(cib, resource);
  if (primitive === null) return cib.resourceDefaults[name];
  const group = findGroupOf(cib, primitive.id);
  const clone = cloneOf(cib, primitive.id)?.clone;
  const own = primitive.meta[name] ?? group?.meta[name] ?? clone?.meta[name];
  return own ?? cib.resourceDefaults[name];
}

/** Number of failures that forbid a node to a resource; infinity: none do. */
export function migrationThreshold(cib: Cib, resource: ResourceId): number {
  const text = resourceOption(cib, resource, "migration-threshold") ?? "INFINITY";
  return text === "INFINITY" ? INFINITY_SCORE : Number(text);
}
