/** Messages about unknown names, with the name that was probably meant and those that exist. */
import {
  listResources,
  type NamedKind,
  RESOURCES,
  suggestNames,
} from "../agent/core/configuration/index.ts";
import type { Cib, ClusterStatus } from "../agent/core/model/index.ts";
import { refuseAll } from "./ctl-error.ts";
import { PROGRAM } from "./program-name.ts";

const NODES: NamedKind = { one: "node", many: "nodes" };

export function unknownResource(id: string, known: Cib | ClusterStatus): string {
  if ("constraints" in known && known.constraints.some((one) => one.id === id)) {
    const command = `${PROGRAM} constraint --full`;
    return `'${id}' is a constraint, expected a resource; show it with: ${command}`;
  }
  return `resource id '${id}' not found; ${suggestNames(id, resourceIds(known), RESOURCES)}`;
}

export function unknownNode(name: string, nodes: readonly string[]): string {
  return `node '${name}' is not in this cluster; ${suggestNames(name, nodes, NODES)}`;
}

/** Throws a line for each name that is not one of these nodes. */
export function expectNodes(
  nodes: readonly { readonly name: string }[],
  ...names: readonly string[]
): void {
  const known = nodes.map(({ name }) => name);
  refuseAll(names.filter((name) => !known.includes(name)).map((name) => unknownNode(name, known)));
}

/** `tag 'x' does not exist`, with a hint. */
export function unknownTag(id: string, known: readonly string[]): string {
  return `tag '${id}' does not exist; ${suggestNames(id, known, { one: "tag", many: "tags" })}`;
}

export function unknownProperty(name: string, known: readonly string[]): string {
  const kind = { one: "property", many: "properties", listedBy: `${PROGRAM} property describe` };
  return `no cluster property '${name}'; ${suggestNames(name, known, kind)}`;
}

/** Primitives, and the groups and clones that hold them. */
function resourceIds(known: Cib | ClusterStatus): readonly string[] {
  if ("constraints" in known) return listResources(known).map(({ id }) => id);
  const ids = known.resources.flatMap(({ id, group, clone }) => [id, group, clone]);
  return [...new Set(ids)].filter((id) => id !== "");
}
