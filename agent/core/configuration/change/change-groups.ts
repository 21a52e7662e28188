/** Changes of what holds resources together: groups, clones and tags. */
import type {
  ChangeOf,
  Cib,
  Clone,
  CloneInput,
  Group,
  Primitive,
  Problem,
  ResourceId,
  Tag,
} from "../../model/index.ts";
import { freeId, listIds } from "../listed-ids.ts";
import { quote } from "../near-names.ts";
import {
  findCloneOf,
  findGroup,
  findGroupOf,
  findResource,
  isMember,
  listGroups,
  mapClone,
  mapGroup,
  withoutResources,
} from "../resource-tree.ts";
import { TABLES } from "../value-tables.ts";
import { assign } from "./change-values.ts";
import { checkGivenId } from "./constraint-words.ts";
import {
  checkIdsExist,
  type Edit,
  edited,
  missingId,
  missingResource,
  namedTwice,
  refuse,
  removeConstraints,
  withList,
} from "./edit.ts";
import { forgetIds, forgetInTags, needsPromotion, renameMentions } from "./forget-mentions.ts";

/** Position in a group; both null: at the end. */
export interface Place {
  readonly before: ResourceId | null;
  readonly after: ResourceId | null;
}

/**
 * Puts resources into a group, in the given order, and makes the group when it is missing. A
 * resource leaves the group that it was in; a group left empty is removed with its constraints.
 * Members that are there already stay where they are unless a place is given.
 */
export function groupResources(cib: Cib, change: ChangeOf<"groupResources">): Edit {
  const { group, members } = change;
  const problems = [
    ...checkMembers(cib, members, `group ${quote(group)}`),
    ...checkGroupName(cib, group),
    ...checkPlace(cib, { group, members }, change),
  ];
  if (problems.length > 0) return refuse(cib, ...problems);
  const target = findGroup(cib, group);
  const isPlaced = change.before !== null || change.after !== null;
  const moving = members.filter((id) => isPlaced || target === null || !isMember(target, id));
  const found = moving.map((id) => findResource(cib, id));
  const primitives = found.filter((resource) => resource?.kind === "primitive");
  if (primitives.length === 0) return edited(cib);
  const without = takeOut(cib, moving, group);
  return { ...without, cib: putIntoGroup(without.cib, group, primitives, change) };
}

/**
 * Takes members out of a group (all when none is named); they follow it in the list of resources. A
 * group left empty is removed with the constraints that name it.
 */
export function ungroupResources(cib: Cib, change: ChangeOf<"ungroupResources">): Edit {
  const group = findGroup(cib, change.group);
  if (group === null) return refuse(cib, missingGroup(cib, change.group));
  const ids = change.members.length === 0 ? group.members.map(({ id }) => id) : change.members;
  const problems = ids.filter((id) => !isMember(group, id)).map((id) => notMember(group.id, id));
  if (problems.length > 0) return refuse(cib, ...problems);
  const clone = findCloneOf(cib, group.id);
  const isWhole = group.members.every(({ id }) => ids.includes(id));
  if (clone !== null && isWhole) return dissolveInClone(cib, clone, group);
  const outside = group.members.filter(({ id }) => ids.includes(id));
  const outer = clone?.id ?? group.id;
  const without = withoutResources(cib, ids);
  const resources = without.resources.flatMap((resource) =>
    resource.id === outer ? [resource, ...outside] : [resource],
  );
  return dropEmptyGroups({ ...cib, resources });
}

// The clone of a group becomes a clone of the group's content, which can only be one resource.
function dissolveInClone(cib: Cib, clone: Clone, group: Group): Edit {
  const [only, ...others] = group.members;
  if (only === undefined || others.length > 0) {
    const expected =
      `is in clone ${quote(clone.id)}, which cannot hold ${group.members.length} resources; ` +
      "unclone the group first, or take all but one out";
    const path = `group ${quote(group.id)}`;
    return refuse(cib, { code: "cannot-clone", path, found: "", expected });
  }
  const next = mapClone(cib, clone.id, (each) => ({ ...each, child: only }));
  const forgotten = forgetIds(next, [group.id]);
  return edited(forgotten.cib, [...forgotten.notes, `Removing group: ${group.id}`]);
}

/** Adds primitives at a place of a group; makes the group, last in the list, when it is missing. */
export function putIntoGroup(
  cib: Cib,
  id: ResourceId,
  primitives: readonly Primitive[],
  place: Place,
): Cib {
  if (findGroup(cib, id) === null) {
    const group: Group = { kind: "group", id, meta: {}, members: primitives };
    return { ...cib, resources: [...cib.resources, group] };
  }
  return mapGroup(cib, id, (group) => ({
    ...group,
    members: group.members.toSpliced(placeIndex(group, place), 0, ...primitives),
  }));
}

/** The problem of a group name that a resource or a clone already has. */
export function checkGroupName(cib: Cib, group: ResourceId): readonly Problem[] {
  const resource = findResource(cib, group);
  if (resource === null || resource.kind === "group") return [];
  const what = resource.kind === "clone" ? "a clone" : "a resource";
  const expected = `is ${what}, not a group; choose another id for the group`;
  return [{ code: "not-a-group", path: `resource ${quote(group)}`, found: "", expected }];
}

/**
 * Problems of `before` and `after`: both given, not in the group, or itself one of the resources to
 * be placed.
 */
export function checkPlace(
  cib: Cib,
  put: { readonly group: ResourceId; readonly members: readonly ResourceId[] },
  { before, after }: Place,
): readonly Problem[] {
  const path = `group ${quote(put.group)}`;
  if (before !== null && after !== null) {
    const expected = "either before or after may be given, not both";
    return [{ code: "bad-place", path, found: "", expected }];
  }
  const anchor = before ?? after;
  if (anchor === null) return [];
  if (put.members.includes(anchor)) {
    const expected = `${quote(anchor)} cannot be put before or after itself`;
    return [{ code: "bad-place", path, found: "", expected }];
  }
  const group = findGroup(cib, put.group);
  return group !== null && isMember(group, anchor) ? [] : [notMember(put.group, anchor)];
}

/** Removes empty groups, their clones, and every mention of them. */
export function dropEmptyGroups(cib: Cib): Edit {
  const empty = listGroups(cib).filter(({ members }) => members.length === 0);
  const clones = empty.map(({ id }) => findCloneOf(cib, id)).filter((clone) => clone !== null);
  const ids = [...empty, ...clones].map(({ id }) => id);
  const edit = forgetIds(withoutResources(cib, ids), ids);
  return edited(edit.cib, [
    ...edit.notes,
    ...empty.map(({ id }) => `Removing group: ${id}`),
    ...clones.map(({ id }) => `Removing clone: ${id}`),
  ]);
}

/** The problem of a group that does not exist, or of a resource that is not a group. */
export function missingGroup(cib: Cib, id: ResourceId): Problem {
  const resource = findResource(cib, id);
  if (resource === null) return missingResource(cib, id);
  const expected = `is a ${resource.kind === "clone" ? "clone" : "resource"}, not a group`;
  return { code: "not-a-group", path: `resource ${quote(id)}`, found: "", expected };
}

function takeOut(cib: Cib, ids: readonly ResourceId[], target: ResourceId): Edit {
  const notes = ids.flatMap((id): readonly string[] => {
    const group = findGroupOf(cib, id);
    if (group === null || group.id === target) return [];
    return [`Moving ${id} out of group ${group.id}`];
  });
  // The target is never emptied here: the member beside which others are placed stays in it.
  const edit = dropEmptyGroups(withoutResources(cib, ids));
  return { ...edit, notes: [...notes, ...edit.notes] };
}

function checkMembers(cib: Cib, members: readonly ResourceId[], path: string): readonly Problem[] {
  if (members.length === 0) {
    const expected = "name at least one resource to put into it";
    return [{ code: "no-members", path, found: "", expected }];
  }
  return members.flatMap((id, index): readonly Problem[] => {
    const resource = findResource(cib, id);
    if (resource === null) return [missingResource(cib, id)];
    if (resource.kind !== "primitive") {
      const expected = `is a ${resource.kind}; a group can contain only resources`;
      return [{ code: "not-a-resource", path: `resource ${quote(id)}`, found: "", expected }];
    }
    const clone = findCloneOf(cib, id);
    if (clone?.child.id === id) {
      const expected = `is in clone ${quote(clone.id)}; unclone it first`;
      return [{ code: "cannot-group", path: `resource ${quote(id)}`, found: "", expected }];
    }
    return members.indexOf(id) === index ? [] : [namedTwice(path, id)];
  });
}

function placeIndex(group: Group, { before, after }: Place): number {
  const anchor = before ?? after;
  const index = group.members.findIndex(({ id }) => id === anchor);
  if (index < 0) return group.members.length;
  return before === null ? index + 1 : index;
}

function notMember(group: ResourceId, id: ResourceId): Problem {
  const expected = `is not in group ${quote(group)}`;
  return { code: "not-in-group", path: `resource ${quote(id)}`, found: "", expected };
}

/** Runs a resource or group as a clone. Constraints that name it then name the clone. */
export function cloneResource(cib: Cib, change: ChangeOf<"cloneResource">): Edit {
  const { id } = change;
  const resource = findResource(cib, id);
  if (resource === null) return refuse(cib, missingResource(cib, id));
  const problem = checkCanClone(cib, id);
  if (problem !== null || resource.kind === "clone") {
    return refuse(cib, problem ?? notClonable(id, "is already a clone"));
  }
  const made = makeClone(cib, resource, change.clone);
  // With two things under one id, every constraint that names one would report the problem again.
  if (made.isTaken) return refuse(cib, ...made.problems);
  const resources = cib.resources.map((each) => (each === resource ? made.clone : each));
  const renamed = renameMentions(cib, id, made.clone.id);
  return { ...renamed, cib: { ...renamed.cib, resources }, problems: made.problems };
}

/** A clone of a resource, with the problems of the user's input. */
export function makeClone(cib: Cib, child: Primitive | Group, input: CloneInput) {
  const id = input.id ?? freeId(cib, `${child.id}-clone`);
  const path = `resource ${quote(id)}`;
  const bearer =
    id === child.id
      ? "the resource that it holds"
      : listIds(cib).find((used) => used.id === id)?.bearer;
  const expected = `id is already used by ${bearer}; choose another id for the clone`;
  const meta = assign(`${path} meta`, TABLES.meta, {}, input.meta);
  return {
    clone: { kind: "clone", id, meta: meta.values, child } satisfies Clone,
    isTaken: bearer !== undefined,
    problems: [
      ...(bearer === undefined ? [] : [{ code: "already-exists", path, found: "", expected }]),
      ...meta.problems,
    ],
  };
}

/**
 * Replaces a clone by the resource in it. Constraints that name the clone then name that resource.
 * Constraints that ask for a promotion are removed, because only clones can be promoted.
 */
export function uncloneResource(cib: Cib, change: ChangeOf<"uncloneResource">): Edit {
  const resource = findResource(cib, change.id);
  if (resource === null) return refuse(cib, missingResource(cib, change.id));
  const clone = resource.kind === "clone" ? resource : findCloneOf(cib, change.id);
  if (clone === null) {
    const path = `resource ${quote(change.id)}`;
    return refuse(cib, { code: "not-a-clone", path, found: "", expected: "is not in a clone" });
  }
  const { id, child } = clone;
  const unbound = removeConstraints(cib, (constraint) => needsPromotion(constraint, id));
  const renamed = renameMentions(unbound.cib, id, child.id);
  const resources = renamed.cib.resources.map((each) => (each.id === id ? child : each));
  const tagged = forgetInTags({ ...renamed.cib, resources });
  return edited(tagged.cib, [...unbound.notes, ...renamed.notes, ...tagged.notes]);
}

function checkCanClone(cib: Cib, id: string): Problem | null {
  const clone = findCloneOf(cib, id);
  if (clone !== null) return notClonable(id, `is already in clone ${quote(clone.id)}`);
  const group = findGroupOf(cib, id);
  if (group === null) return null;
  return notClonable(id, `is in group ${quote(group.id)}; clone the group, or take it out first`);
}

function notClonable(id: string, expected: string): Problem {
  return { code: "cannot-clone", path: `resource ${quote(id)}`, found: "", expected };
}

const TAG = { code: "no-such-tag", noun: "tag" };

/** Makes a tag; its members are checked with the whole configuration. */
export function createTag(cib: Cib, change: ChangeOf<"createTag">): Edit {
  const { id, members } = change;
  const taken = checkGivenId(cib, `tag ${quote(id)}`, id);
  if (taken.length > 0) return refuse(cib, ...taken);
  return edited({ ...cib, tags: [...(cib.tags ?? []), { id, members }] });
}

/** Adds members to a tag, at a place if one is given, and removes others. */
export function updateTag(cib: Cib, change: ChangeOf<"updateTag">): Edit {
  const { id, add, remove, before, after } = change;
  const { tags = [] } = cib;
  const tag = tags.find((each) => each.id === id);
  if (tag === undefined) return refuse(cib, missingId(TAG, id, tags));
  const problems = checkUpdate(tag, change);
  if (problems.length > 0) return refuse(cib, ...problems);
  const left = tag.members.filter((member) => !remove.includes(member) && !add.includes(member));
  const anchor = left.indexOf(before ?? after ?? "");
  const place = anchor < 0 ? left.length : anchor + (before === null ? 1 : 0);
  const members = left.toSpliced(place, 0, ...add);
  if (members.length === 0) {
    const expected = `would be empty; remove it with "lbctl tag remove ${id}"`;
    return refuse(cib, { code: "no-members", path: `tag ${quote(id)}`, found: "", expected });
  }
  return edited({ ...cib, tags: tags.map((each) => (each === tag ? { id, members } : each)) });
}

/** Removes tags and the constraints that name them. */
export function deleteTags(cib: Cib, { ids }: ChangeOf<"deleteTags">): Edit {
  const { tags = [] } = cib;
  const problems = checkIdsExist(TAG, ids, tags);
  if (problems.length > 0) return refuse(cib, ...problems);
  const left = tags.filter(({ id }) => !ids.includes(id));
  return forgetIds(withList(cib, "tags", left), ids);
}

function checkUpdate(
  { id, members }: Tag,
  { add, remove, before, after }: ChangeOf<"updateTag">,
): readonly Problem[] {
  const path = `tag ${quote(id)}`;
  const problem = (code: string, expected: string) => ({ code, path, found: "", expected });
  const anchor = before ?? after;
  const isPlaced = anchor !== null;
  return [
    ...remove
      .filter((member) => !members.includes(member))
      .map((member) => problem("no-such-resource", `does not contain ${quote(member)}`)),
    ...add
      .filter((member) => !isPlaced && members.includes(member))
      .map((member) => problem("already-exists", `already contains ${quote(member)}`)),
    ...add
      .filter((member) => remove.includes(member))
      .map((member) => problem("named-twice", `cannot add and remove ${quote(member)} at once`)),
    ...(before !== null && after !== null
      ? [problem("bad-place", "either before or after may be given, not both")]
      : []),
    ...(isPlaced && (!members.includes(anchor) || [...add, ...remove].includes(anchor))
      ? [problem("bad-place", `${quote(anchor)} is not another member of the tag`)]
      : []),
  ];
}
