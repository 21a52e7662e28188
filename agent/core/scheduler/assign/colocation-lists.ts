import { INFINITY_SCORE } from "../../model/index.ts";
import type { WorkingColocation, WorkingResource } from "../working.ts";
import { insertSorted } from "./unpack-colocations.ts";

/**
 * The colocations in which a resource is the dependent, in the order in which they count: its own,
 * and those of its parents that bear on it.
 */
export function colocationsAsDependent(resource: WorkingResource): readonly WorkingColocation[] {
  const list = [...resource.asDependent];
  if (resource.parent !== null) addAsDependent(resource.parent, resource, list);
  if (resource.variant === "group") addMembersOwn(resource, resource, { list, side: "primary" });
  return list;
}

/** The colocations in which a resource is the primary, collected in the same way. */
export function colocationsAsPrimary(resource: WorkingResource): readonly WorkingColocation[] {
  if (isEarlierMember(resource)) return resource.asPrimary;
  const list = [...resource.asPrimary];
  if (resource.parent !== null) addAsPrimary(resource.parent, resource, list);
  if (resource.variant === "group") addMembersOwn(resource, resource, { list, side: "dependent" });
  return list;
}

/** A resource that follows a group follows its last member, and none of the others. */
function isEarlierMember(resource: WorkingResource): boolean {
  const { parent } = resource;
  return parent?.variant === "group" && resource !== parent.children.at(-1);
}

/** Adds the colocations of a parent that count for one of its children as a dependent. */
function addAsDependent(
  parent: WorkingResource,
  origin: WorkingResource,
  list: WorkingColocation[],
): void {
  if (parent.variant === "clone") {
    for (const colocation of parent.asDependent) insertSorted(list, colocation, "primary");
    return;
  }
  // A group follows where its first member goes, and its members follow each other.
  if (origin === parent.children[0]) {
    for (const colocation of parent.asDependent) insertSorted(list, colocation, "primary");
    if (parent.parent !== null) addAsDependent(parent.parent, origin, list);
    addMembersOwn(parent, origin, { list, side: "primary" });
    return;
  }
  // An unmanaged member breaks the chain, so the later ones need the group's colocations
  // themselves.
  const earlier = parent.children.slice(0, parent.children.indexOf(origin));
  if (earlier.every((member) => member.isManaged)) return;
  for (const colocation of parent.asDependent) {
    if (colocation.score === INFINITY_SCORE) insertSorted(list, colocation, "primary");
  }
}

function addAsPrimary(
  parent: WorkingResource,
  origin: WorkingResource,
  list: WorkingColocation[],
): void {
  if (parent.variant === "clone") {
    for (const colocation of parent.asPrimary) insertSorted(list, colocation, "dependent");
    return;
  }
  for (const colocation of parent.asPrimary) insertSorted(list, colocation, "dependent");
  if (parent.parent !== null) addAsPrimary(parent.parent, origin, list);
  addMembersOwn(parent, origin, { list, side: "dependent" });
}

/** Adds the configured colocations of single members: they concern the whole group. */
function addMembersOwn(
  group: WorkingResource,
  origin: WorkingResource,
  { list, side }: { readonly list: WorkingColocation[]; readonly side: "dependent" | "primary" },
): void {
  for (const member of group.children) {
    if (member === origin) continue;
    const own = side === "primary" ? member.asDependent : member.asPrimary;
    for (const colocation of own) {
      if (!colocation.isInternal) insertSorted(list, colocation, side);
    }
  }
}

/**
 * True when the dependent's preferences count for its primary: when the constraint says so, or as
 * long as the primary is not running and loses nothing.
 */
export function hasInfluence(
  colocation: WorkingColocation,
  primary: WorkingResource = colocation.primary,
): boolean {
  return colocation.isInfluential || primary.runningOn.length === 0;
}
