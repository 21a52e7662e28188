import {
  type ConstraintRole,
  primitivesOf,
  type ResourceId,
  withContents,
} from "../model/index.ts";
import type { Facts, Resource } from "./facts.ts";
import { ROLE, type Role, readRole } from "./role.ts";

/** Finds what constraints name: resources, tags and templates. */
export interface Targets {
  /** The resource of that id; for something inside a clone the clone. Null: there is none. */
  find(id: ResourceId): Resource | null;
  /** The resources that some ids stand for, with tags and templates replaced by their members. */
  expand(ids: readonly ResourceId[]): readonly Resource[];
}

export function indexTargets({ cib, resources, byId }: Facts): Targets {
  const cloned = new Map<string, Resource>();
  for (const clone of resources.filter(({ kind }) => kind === "clone")) {
    for (const { id } of withContents(clone.definition)) cloned.set(id, clone);
  }
  const find = (id: ResourceId): Resource | null => byId.get(id) ?? cloned.get(id) ?? null;
  const membersOf = (name: string): readonly ResourceId[] => {
    const primitives = resources.flatMap(({ definition }) => primitivesOf(definition));
    const users = primitives.filter(({ template }) => template === name).map(({ id }) => id);
    return users.length > 0 ? users : (cib.tags?.find(({ id }) => id === name)?.members ?? []);
  };
  const expand = (ids: readonly ResourceId[]): readonly Resource[] =>
    ids.flatMap((id) => find(id) ?? membersOf(id).flatMap((member) => find(member) ?? []));
  return { find, expand };
}

/** The rank of a role that a constraint asks for; `Started` asks for nothing. */
export function constraintRole(role: ConstraintRole | null | undefined): Role {
  return role === "Started" ? ROLE.unknown : readRole(role);
}
