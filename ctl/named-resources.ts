/** The resources behind a command's ids: tags, groups and clones stand for their contents. */

import { findResource } from "../agent/core/configuration/index.ts";
import {
  type Cib,
  type ClusterStatus,
  primitivesOf,
  type ResourceId,
  type ResourceStatus,
} from "../agent/core/model/index.ts";
import { sortedText } from "../base/index.ts";
import { refuseAll } from "./ctl-error.ts";
import { belongsTo } from "./render/belongs-to.ts";
import { unknownResource } from "./unknown-name.ts";

/** The ids, with each tag replaced by its members. */
export function expandTags(cib: Cib, ids: readonly string[]): readonly ResourceId[] {
  return ids.flatMap((id) => cib.tags?.find((tag) => tag.id === id)?.members ?? [id]);
}

/** The primitives in all named resources, and the names themselves, even of missing resources. */
export function primitivesNamed(cib: Cib, ids: readonly string[]): ReadonlySet<ResourceId> {
  const named = expandTags(cib, ids);
  const found = named.flatMap((id) => findResource(cib, id) ?? []);
  return new Set([...named, ...found.flatMap(primitivesOf).map(({ id }) => id)]);
}

/** The status of a resource, or of all members and instances of a group or clone. */
export function resourcesOf({ resources }: ClusterStatus, id: string): readonly ResourceStatus[] {
  return resources.filter((each) => belongsTo(each, id));
}

/** Nodes on which a resource, or any member or instance of it, is active; sorted. */
export function nodesOf(status: ClusterStatus, id: string): readonly string[] {
  return sortedText(new Set(resourcesOf(status, id).flatMap(({ nodes }) => nodes)));
}

/** The status of all named resources, in the order of the status. Throws for unknown ids. */
export function expectResources(
  status: ClusterStatus,
  ids: readonly string[],
): readonly ResourceStatus[] {
  const unknown = ids.filter((id) => resourcesOf(status, id).length === 0);
  refuseAll(unknown.map((id) => unknownResource(id, status)));
  return status.resources.filter((each) => ids.some((id) => belongsTo(each, id)));
}
