/**
 * Finds the ids by which a node knows resources. The instances of an anonymous clone are all the
 * same, and a node has at most one: it is known by the id of the primitive. Those of a unique clone
 * are `ID:N`.
 */

import {
  type Cib,
  type Clone,
  INFINITY_SCORE,
  listPrimitives,
  type Primitive,
  primitivesOf,
  type ResourceId,
  withContents,
  withoutNumber,
} from "../../model/index.ts";
import { settingsOfClone } from "../../scheduler/index.ts";

/** The facts about a clone that the nodes need in order to run its instances. */
export interface CloneFacts {
  readonly clone: Clone;
  /** Instances differ, so each has an id of its own. */
  readonly isUnique: boolean;
  readonly isPromotable: boolean;
  /** Most instances that there may be in all. */
  readonly instancesMax: number;
  /** Most instances that may be promoted at a time. */
  readonly promotedMax: number;
}

/** The primitive that an id belongs to, with or without the number of an instance. */
export function findPrimitive(cib: Cib, id: ResourceId): Primitive | null {
  const primitives = listPrimitives(cib);
  const exact = primitives.find((entry) => entry.id === id);
  return exact ?? primitives.find((entry) => entry.id === withoutNumber(id)) ?? null;
}

/** The clone that holds a primitive; null: it is in none. */
export function cloneOf(cib: Cib, primitive: ResourceId): CloneFacts | null {
  const clone = cib.resources.find(
    (entry) => entry.kind === "clone" && primitivesOf(entry).some(({ id }) => id === primitive),
  );
  return clone?.kind === "clone" ? describeClone(cib, clone) : null;
}

/** The ids by which nodes know a primitive: its own, or those of the instances. */
export function instanceIds(cib: Cib, { id }: Primitive): readonly ResourceId[] {
  const facts = cloneOf(cib, id);
  if (facts === null || !facts.isUnique) return [id];
  return Array.from({ length: facts.instancesMax }, (_, number) => `${id}:${number}`);
}

/** True when the resource may be active on every node at the same time. */
export function isAnonymousInstance(cib: Cib, id: ResourceId): boolean {
  const facts = cloneOf(cib, id);
  return facts !== null && !facts.isUnique;
}

/** True when every node may have an instance: then only the promoted role can be in conflict. */
export function isForEveryNode(cib: Cib, id: ResourceId): boolean {
  const facts = cloneOf(cib, id);
  return facts !== null && !facts.isUnique && facts.instancesMax >= cib.nodes.length;
}

/** The ids of the primitives that an id stands for, as nodes know them; [] when it is unknown. */
export function expandResource(cib: Cib, id: ResourceId): readonly ResourceId[] {
  for (const resource of cib.resources) {
    const isInner = resource.kind === "clone" && resource.child.id === id;
    if (resource.id === id || isInner) {
      return primitivesOf(resource).flatMap((primitive) => instanceIds(cib, primitive));
    }
  }
  const primitive = findPrimitive(cib, id);
  if (primitive === null) return [];
  const ids = instanceIds(cib, primitive);
  // The number of an anonymous instance means nothing: all of them are meant.
  return ids.includes(id) ? [id] : ids;
}

function describeClone(cib: Cib, clone: Clone): CloneFacts {
  const { isUnique, isPromotable, promotedMax, max } = settingsOfClone(cib, clone);
  return { clone, isUnique, isPromotable, promotedMax, instancesMax: max };
}

/**
 * True for a resource with a copy on each node that is not colocated with another resource. Such a
 * copy has to start even where the address is absent.
 */
export function runsEverywhere(cib: Cib, id: ResourceId): boolean {
  const clone = cib.resources.find(
    (one) => one.kind === "clone" && withContents(one).some((part) => part.id === id),
  );
  if (clone?.kind !== "clone" || settingsOfClone(cib, clone).max === 1) return false;
  const ids = withContents(clone).map((part) => part.id);
  return !cib.constraints.some((one) => {
    if (one.kind === "colocationSets") {
      return one.sets.some(({ resources }) => resources.some((each) => ids.includes(each)));
    }
    return one.kind === "colocation" && one.score >= INFINITY_SCORE && ids.includes(one.resource);
  });
}
