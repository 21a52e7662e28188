/** Resources as `pcs status` and `crm_mon` list them. */
import {
  type ClusterStatus,
  type ResourceStatus,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { inParentheses } from "./listing.ts";
import {
  isFailedOn,
  isSlowOn,
  placeOn,
  renderResource,
  roleOn,
  unmanagedFlag,
} from "./render-resource.ts";

export { renderResource } from "./render-resource.ts";

type CloneContext = Pick<ClusterStatus, "failures" | "nodes">;

/** Roles in the order of crm_mon. */
const ROLES = ["Promoted", "Started", "Unpromoted"] as const;

/**
 * A list of resources, with members below their group and nodes below their clone. Each line is
 * prefixed with `indent`.
 */
export function renderResourceList(
  status: CloneContext,
  resources: readonly ResourceStatus[],
  indent: string,
): readonly string[] {
  const shown = new Set<string>();
  return resources.flatMap((resource) => {
    const { group, clone } = resource;
    const render = (one: ResourceStatus) => renderResource(status, one, { withNode: true });
    if (clone !== "") {
      if (shown.has(clone)) return [];
      shown.add(clone);
      const members = resources.filter((one) => one.clone === clone);
      return renderClone(status, members, indent);
    }
    if (group === "") return [`${indent}* ${render(resource)}`];
    if (shown.has(group)) return [];
    shown.add(group);
    const members = resources.filter((one) => one.group === group);
    return [
      `${indent}* Resource Group: ${group}:`,
      ...members.map((member) => `${indent}  * ${render(member)}`),
    ];
  });
}

/** True when the resource is active on some node. */
export function isActive(resource: ResourceStatus): boolean {
  return resource.nodes.length > 0;
}

/** The lines of one clone, each prefixed with `indent`. `members`: all resources of the clone. */
function renderClone(
  status: CloneContext,
  members: readonly ResourceStatus[],
  indent: string,
): readonly string[] {
  const [first] = members;
  if (first === undefined) return [];
  const child = first.group === "" ? withoutNumber(first.id) : first.group;
  const flags = headerFlags(members);
  const title = `${indent}* Clone Set: ${first.clone} [${child}]${flags}:`;
  const lines = first.isUnique ? renderUnique(status, members) : renderAnonymous(status, members);
  return [title, ...lines.map((line) => `${indent}  ${line}`)];
}

function headerFlags(members: readonly ResourceStatus[]): string {
  return inParentheses([
    ...(members.some(({ isPromotable }) => isPromotable) ? ["promotable"] : []),
    ...(members.some(({ isUnique }) => isUnique) ? ["unique"] : []),
    ...unmanagedFlag(members.find(({ isManaged }) => !isManaged)),
    ...(members.every(({ isDisabled }) => isDisabled) ? ["disabled"] : []),
  ]);
}

/** Lists the instances of a unique clone one by one; a cloned group once for each number. */
function renderUnique(status: CloneContext, members: readonly ResourceStatus[]): readonly string[] {
  const line = (one: ResourceStatus): string =>
    `* ${renderResource(status, one, { withNode: true })}`;
  const [first] = members;
  if (first === undefined || first.group === "") return members.map(line);
  const numbers = [...new Set(members.map(({ id }) => id.slice(id.lastIndexOf(":") + 1)))];
  return numbers.flatMap((number) => [
    `* Resource Group: ${first.group}:${number}:`,
    ...members.filter(({ id }) => id.endsWith(`:${number}`)).map((one) => `  ${line(one)}`),
  ]);
}

/** Lists nodes by role. A node with a problem comes first, on lines of its own. */
function renderAnonymous(
  status: CloneContext,
  members: readonly ResourceStatus[],
): readonly string[] {
  const names = status.nodes.map(({ name }) => name);
  const roles = new Map(names.map((name) => [name, plainRole(status, members, name)]));
  const special = names.filter((name) => roles.get(name) === null);
  const listed = (role: string): readonly string[] =>
    names.filter((name) => roles.get(name) === role);
  const isDisabled = members.every((member) => member.isDisabled);
  // Once all instances run, the remaining nodes are not meant to have one.
  const isWanted = names.length - listed("Stopped").length < (members[0]?.instancesMax ?? 0);
  return [
    ...special.flatMap((name) => renderSpecial(status, members, name)),
    ...ROLES.flatMap((role) => bracketed(role, listed(role))),
    ...(isWanted || isDisabled
      ? bracketed(isDisabled ? "Stopped (disabled)" : "Stopped", listed("Stopped"))
      : []),
  ];
}

function bracketed(title: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`* ${title}: [ ${names.join(" ")} ]`];
}

/** The role that all members have on a node; null when they differ or one has a problem. */
function plainRole(
  status: CloneContext,
  members: readonly ResourceStatus[],
  node: string,
): string | null {
  const roles = new Set(members.map((member) => roleOn(member, node)));
  const [role, other] = roles;
  if (role === undefined || other !== undefined) return null;
  if (role === "Stopped") return role;
  const isUnwell = members.some(
    (member) =>
      isFailedOn(status, member, node) ||
      isSlowOn(member, node) ||
      member.isBlocked ||
      !placeOn(member, node).isManaged ||
      member.isFailureIgnored,
  );
  return isUnwell || !ROLES.some((known) => known === role) ? null : role;
}

function renderSpecial(
  status: CloneContext,
  members: readonly ResourceStatus[],
  node: string,
): readonly string[] {
  const lines = members.map(
    (member) => `* ${renderResource(status, member, { withNode: true, onNode: node })}`,
  );
  const group = members[0]?.group ?? "";
  if (group === "") return lines;
  return [`* Resource Group: ${group} on ${node}:`, ...lines.map((line) => `  ${line}`)];
}
