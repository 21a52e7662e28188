/** The state of the cluster as lines: nodes, then resources in the order of the configuration. */

import {
  type Cib,
  type Primitive,
  primitivesOf,
  type Resource,
  renderResourceAgentName,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { groupBy } from "../../../base/index.ts";
import type { Picture, PicturedResource } from "../../what-if/index.ts";
import { inParentheses } from "../listing.ts";

export function renderPicture(cib: Cib, picture: Picture): readonly string[] {
  return [
    "  * Nodes:",
    ...renderNodes(picture),
    "  * Resources:",
    ...renderResources(cib, picture),
  ];
}

function renderNodes({ nodes }: Picture): readonly string[] {
  const plain = ["online", "offline"];
  const special = nodes.filter(({ text }) => !plain.includes(text));
  return [
    ...special.map(({ name, text }) => `    * ${name}: ${text}`),
    ...plain.flatMap((text) => {
      const names = nodes.filter((node) => node.text === text).map(({ name }) => name);
      return names.length === 0 ? [] : [`    * ${text}: ${names.join(", ")}`];
    }),
  ];
}

function renderResources(cib: Cib, picture: Picture): readonly string[] {
  const shown = new Set<PicturedResource>();
  const byId = groupBy(picture.resources, ({ id }) => withoutNumber(id));
  const find = (id: string): readonly PicturedResource[] => {
    const found = byId.get(id) ?? [];
    for (const each of found) shown.add(each);
    return found;
  };
  const lines = cib.resources.flatMap((resource) => renderTree(resource, { find, indent: "    " }));
  // Resources that still have a history, but no configuration any more.
  const rest = picture.resources.filter((each) => !shown.has(each) && isShown(each));
  const all = [...lines, ...rest.map((each) => `    * ${each.id}: ${renderRoles(each)}`)];
  return all.length === 0 ? ["    * none"] : all;
}

function isShown({ roles }: PicturedResource): boolean {
  return Object.keys(roles).length > 0;
}

interface Drawing {
  readonly find: (id: string) => readonly PicturedResource[];
  readonly indent: string;
}

function renderTree(resource: Resource, drawing: Drawing): readonly string[] {
  const { indent } = drawing;
  if (resource.kind === "primitive") return renderPrimitive(resource, drawing);
  const inner = { ...drawing, indent: `${indent}  ` };
  const child = resource.kind === "clone" ? resource.child : null;
  const ofGroup = child?.kind === "group" ? ` of group ${child.id}` : "";
  return [
    `${indent}* ${resource.kind} ${resource.id}${ofGroup}:`,
    ...primitivesOf(resource).flatMap((primitive) => renderPrimitive(primitive, inner)),
  ];
}

function renderPrimitive(primitive: Primitive, { find, indent }: Drawing): readonly string[] {
  const agent = renderResourceAgentName(primitive.agent);
  const found = find(primitive.id);
  if (found.length === 0) return [`${indent}* ${primitive.id} (${agent}): Stopped`];
  return found.map((each) => `${indent}* ${each.id} (${agent}): ${renderRoles(each)}`);
}

/** `Promoted ip1, Unpromoted ip2 (failed on ip2)`; `Stopped` where it runs nowhere. */
export function renderRoles({ roles, flags, flaggedOn = {} }: PicturedResource): string {
  const parts = Object.entries(roles)
    .filter(([, nodes]) => nodes.length > 0)
    .map(([role, nodes]) => `${role} ${nodes.join(" ")}`);
  const words = flags.map((flag) => {
    const nodes = flaggedOn[flag] ?? [];
    return nodes.length === 0 ? flag : `${flag} on ${nodes.join(" ")}`;
  });
  return `${parts.length === 0 ? "Stopped" : parts.join(", ")}${inParentheses(words)}`;
}
