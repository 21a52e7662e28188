import type {
  ChangeOf,
  Cib,
  Clone,
  CloneInput,
  Group,
  Primitive,
  Problem,
} from "../../model/index.ts";
import { freeId, listIds } from "../listed-ids.ts";
import { quote } from "../near-names.ts";
import { findCloneOf, findGroupOf, findResource } from "../resource-tree.ts";
import { TABLES } from "../value-tables.ts";
import { assign } from "./change-values.ts";
import { type Edit, edited, missingResource, refuse, removeConstraints } from "./edit.ts";
import { forgetInTags, needsPromotion, renameMentions } from "./forget-mentions.ts";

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
