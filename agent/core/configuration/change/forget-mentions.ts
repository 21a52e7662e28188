/** Removes or renames the mentions of resources in constraints, tags and fencing levels. */
import type { Cib, Constraint, ResourceId, ResourceSet } from "../../model/index.ts";
import { listIds } from "../listed-ids.ts";
import { isPromotableAction, isPromotableRole } from "./constraint-words.ts";
import { type Edit, edited, namesResource, removeConstraints, withList } from "./edit.ts";
import { rulesOf, setsOf, withSets } from "./named-in-constraint.ts";

/**
 * Removes every mention of the ids. Constraints between single resources are removed, and sets lose
 * the resource. Sets, constraints, tags and fencing levels that become empty are removed too.
 */
export function forgetIds(cib: Cib, ids: readonly string[]): Edit {
  if (ids.length === 0) return edited(cib);
  const shrunk = shrinkSets(cib, ids);
  const isGone = (constraint: Constraint): boolean =>
    ids.some((id) => namesResource(constraint, id)) || setsOf(constraint)?.length === 0;
  const unbound = removeConstraints(shrunk.cib, isGone);
  const levels = forgetDevices(unbound.cib, ids);
  const tags = forgetInTags(levels.cib);
  const notes = [...shrunk.notes, ...unbound.notes, ...levels.notes, ...tags.notes];
  return edited(tags.cib, notes);
}

/** Takes ids that no longer exist out of tags; a tag left empty is removed with its mentions. */
export function forgetInTags(cib: Cib): Edit {
  const { tags } = cib;
  if (tags === undefined) return edited(cib);
  const known = new Set(listIds(cib).map(({ id }) => id));
  const kept = tags.map((tag) => ({ ...tag, members: tag.members.filter((id) => known.has(id)) }));
  const removed = tags.flatMap(({ id, members }) =>
    members.filter((member) => !known.has(member)).map((member) => ({ id, member })),
  );
  if (removed.length === 0) return edited(cib);
  const left = kept.filter(({ members }) => members.length > 0);
  const empty = kept.filter(({ members }) => members.length === 0).map(({ id }) => id);
  const next = forgetIds(withList(cib, "tags", left), empty);
  return edited(next.cib, [
    ...removed.map(({ id, member }) => `Removing ${member} from tag: ${id}`),
    ...empty.map((id) => `Removing tag: ${id}`),
    ...next.notes,
  ]);
}

/** Makes constraints and tags name the resource `to` in place of `from`. */
export function renameMentions(cib: Cib, from: ResourceId, to: ResourceId): Edit {
  const rename = (id: ResourceId): ResourceId => (id === from ? to : id);
  const changed = cib.constraints.filter((constraint) => namesResource(constraint, from));
  const constraints = cib.constraints.map((constraint) => renameIn(constraint, rename));
  const { tags } = cib;
  const renamed = tags?.map((tag) => ({ ...tag, members: tag.members.map(rename) }));
  return edited(
    { ...cib, constraints, ...(renamed === undefined ? {} : { tags: renamed }) },
    changed.map(({ id }) => `Constraint ${id} names ${to} in place of ${from}`),
  );
}

/** True when the constraint gives the resource a role or action of promotable clones. */
export function needsPromotion(constraint: Constraint, id: ResourceId): boolean {
  switch (constraint.kind) {
    case "location":
      return constraint.resource === id && isPromotableRole(constraint.role);
    case "locationRules": {
      const roles = [constraint.role, ...rulesOf(constraint).map(({ role }) => role)];
      return namesResource(constraint, id) && roles.some(isPromotableRole);
    }
    case "colocation":
      return (
        (constraint.resource === id && isPromotableRole(constraint.role)) ||
        (constraint.withResource === id && isPromotableRole(constraint.withRole))
      );
    case "order":
      return (
        (constraint.first === id && isPromotableAction(constraint.firstAction)) ||
        (constraint.then === id && isPromotableAction(constraint.thenAction))
      );
    case "colocationSets":
    case "orderSets":
      return constraint.sets.some(
        ({ resources, role, action }) =>
          resources.includes(id) && (isPromotableRole(role) || isPromotableAction(action)),
      );
  }
}

/** Takes resources out of sets of the constraints that match; sets left empty go. */
export function shrinkSets(
  cib: Cib,
  ids: readonly ResourceId[],
  matches: (constraint: Constraint) => boolean = () => true,
): Edit {
  const notes: string[] = [];
  const shrink = (set: ResourceSet): readonly ResourceSet[] => {
    const resources = set.resources.filter((id) => !ids.includes(id));
    if (resources.length === set.resources.length) return [set];
    if (resources.length > 0) return [{ ...set, resources }];
    notes.push(`Removing set ${set.id}`);
    return [];
  };
  const constraints = cib.constraints.map((constraint) => {
    const sets = setsOf(constraint);
    return sets === null || !matches(constraint)
      ? constraint
      : withSets(constraint, sets.flatMap(shrink));
  });
  return edited({ ...cib, constraints }, notes);
}

function renameIn(constraint: Constraint, rename: (id: ResourceId) => ResourceId): Constraint {
  switch (constraint.kind) {
    case "location":
      return { ...constraint, resource: rename(constraint.resource) };
    case "colocation": {
      const { resource, withResource } = constraint;
      return { ...constraint, resource: rename(resource), withResource: rename(withResource) };
    }
    case "order":
      // biome-ignore lint/suspicious/noThenProperty: the word of the constraint; never awaited.
      return { ...constraint, first: rename(constraint.first), then: rename(constraint.then) };
  }
  if (constraint.kind === "locationRules" && constraint.target.kind === "resource") {
    const resource = rename(constraint.target.resource);
    return { ...constraint, target: { kind: "resource", resource } };
  }
  const sets = setsOf(constraint)?.map((set) => ({ ...set, resources: set.resources.map(rename) }));
  return withSets(constraint, sets ?? []);
}

function forgetDevices(cib: Cib, ids: readonly ResourceId[]): Edit {
  const { fencingLevels } = cib;
  if (fencingLevels === undefined) return edited(cib);
  const shrunk = fencingLevels.map((level) => ({
    ...level,
    devices: level.devices.filter((id) => !ids.includes(id)),
  }));
  const empty = shrunk.filter(({ devices }) => devices.length === 0).map(({ id }) => id);
  const left = shrunk.filter(({ devices }) => devices.length > 0);
  const notes = empty.map((id) => `Removing fencing level: ${id}`);
  return edited(withList(cib, "fencingLevels", left), notes);
}
