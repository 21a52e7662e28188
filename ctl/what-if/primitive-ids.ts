import { findResource } from "../../agent/core/configuration/index.ts";
import { type Cib, primitivesOf, type ResourceId } from "../../agent/core/model/index.ts";

/** Ids of the primitives in a resource; the id itself when the configuration does not have it. */
export function primitiveIdsOf(cib: Cib, id: ResourceId): readonly ResourceId[] {
  const found = findResource(cib, id);
  return found === null ? [id] : primitivesOf(found).map((primitive) => primitive.id);
}
