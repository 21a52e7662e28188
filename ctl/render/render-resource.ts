/** One resource as `pcs status` and `crm_mon` show it. */

import type { ClusterStatus, ResourcePlace, ResourceStatus } from "../../agent/core/model/index.ts";
import { inParentheses } from "./listing.ts";

export interface PlaceOptions {
  readonly withNode: boolean;
  /** Only this node; absent: all nodes. */
  readonly onNode?: string;
}

/** One resource: `virtual_ip\t(ocf:heartbeat:IPaddr2):\t Started p1 (disabled)`. */
export function renderResource(
  status: Pick<ClusterStatus, "failures">,
  resource: ResourceStatus,
  options: PlaceOptions,
): string {
  const { id, agent, nodes, isOrphan, lockedTo } = resource;
  const { onNode, withNode } = options;
  const shown = onNode === undefined ? nodes : nodes.filter((node) => node === onNode);
  const named = shown.length === 0 && lockedTo !== "" ? [lockedTo] : shown;
  const place = withNode ? renderNodes(named) : "";
  const orphan = isOrphan ? " ORPHANED" : "";
  const state = renderState(status, resource, shown);
  return `${id}\t(${agent}):\t${orphan} ${state}${place}${renderFlags(resource, onNode)}`;
}

/** The role of a resource on a node: `Started`, `Promoted` and so on, or `Stopped`. */
export function roleOn(resource: ResourceStatus, node: string): string {
  const found = resource.places.find((place) => place.node === node);
  return found?.role ?? (resource.nodes.includes(node) ? resource.role : "Stopped");
}

/** True when the resource is active on the node, and its last result there is a failure. */
export function isFailedOn(
  { failures }: Pick<ClusterStatus, "failures">,
  { id, isFailed, nodes }: ResourceStatus,
  node: string,
): boolean {
  // A failure on a node that the resource has left no longer counts.
  if (!isFailed || !nodes.includes(node)) return false;
  return failures.some((each) => each.resource === id && each.node === node);
}

function renderState(
  status: Pick<ClusterStatus, "failures">,
  resource: ResourceStatus,
  nodes: readonly string[],
): string {
  const roles = new Set(nodes.map((node) => roleOn(resource, node)));
  const [role = "Stopped", other] = roles;
  const isClone = resource.clone !== "";
  const word = isClone ? (other === undefined ? role : "Started") : resource.role;
  if (!nodes.some((node) => isFailedOn(status, resource, node))) return word;
  return isClone && word === "Promoted" ? `FAILED ${word}` : "FAILED";
}

function renderNodes(nodes: readonly string[]): string {
  if (nodes.length === 0) return "";
  return nodes.length === 1 ? ` ${nodes[0]}` : ` [ ${nodes.join(" ")} ]`;
}

/** The flag that pcs shows for an unmanaged resource: `maintenance` or `unmanaged`. */
export function unmanagedFlag(
  what: Pick<ResourcePlace, "isManaged" | "isInMaintenance"> | undefined,
): readonly string[] {
  if (what === undefined || what.isManaged) return [];
  return [what.isInMaintenance ? "maintenance" : "unmanaged"];
}

/** Whether the resource is managed on a node; the instances of a clone may differ in this. */
export function placeOn(
  resource: ResourceStatus,
  node: string | undefined,
): Pick<ResourcePlace, "isManaged" | "isInMaintenance"> {
  return resource.places.find((place) => place.node === node) ?? resource;
}

/** True when connections are waiting for the resource, so that `Started` alone would mislead. */
export function isSlowOn({ nodes, slowOn = [] }: ResourceStatus, node?: string): boolean {
  return slowOn.some((name) => nodes.includes(name) && (node === undefined || name === node));
}

function renderFlags(resource: ResourceStatus, onNode: string | undefined): string {
  return inParentheses([
    ...(resource.isDisabled ? ["disabled"] : []),
    ...(resource.isBlocked ? ["blocked"] : unmanagedFlag(placeOn(resource, onNode))),
    ...(resource.isFailureIgnored ? ["failure ignored"] : []),
    ...(isSlowOn(resource, onNode) ? ["slow to answer"] : []),
    ...(resource.lockedTo === "" ? [] : ["LOCKED"]),
  ]);
}
