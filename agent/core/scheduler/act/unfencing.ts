import type { Binding } from "../binding.ts";
import { canFence, isClean } from "../fact-questions.ts";
import type { Copy, Node } from "../facts.ts";
import { type Action, link, type Operations } from "../operations.ts";
import { addAction } from "./add-action.ts";

/** The unfencing of a node. It happens only if something needs it. */
export function unfencingOf(operations: Operations, node: Node): Action {
  return fenceAction(operations, node, "on");
}

/**
 * Unfences a node because a fence device has changed. If the node itself cannot be unfenced now,
 * all others on which the device may run are.
 */
export function unfenceFor(operations: Operations, { resource, node }: Copy, reason: string): void {
  if (!resource.isFenceDevice) return;
  const others = operations.assignment.of(resource).scores.map((each) => each.node);
  for (const each of canBeUnfenced(node) ? [node] : others) {
    requireUnfencing(operations, each, reason);
  }
}

/**
 * Orders an action after the unfencing of its node where that matters to its resource: for fence
 * devices, whose agents often cannot tell anything before, and for resources that require it. The
 * unfencing is necessary only the first time: else each new resource would restart the others.
 */
export function orderAfterUnfencing(
  operations: Operations,
  action: Action,
  binding: Binding,
): void {
  const { resource, node, task } = action;
  if (resource === null || node === null || !operations.facts.usesUnfencing) return;
  if (!resource.isFenceDevice && resource.settings.requires !== "unfencing") return;
  link(unfencingOf(operations, node), action, binding);
  if ((node.attributes.get("#node-unfenced") ?? "0") !== "0") return;
  requireUnfencing(operations, node, `the ${task} of ${resource.id} needs it`);
}

function canBeUnfenced(node: Node): boolean {
  return isClean(node) && !node.isLeaving;
}

function requireUnfencing(operations: Operations, node: Node, reason: string): void {
  if (!operations.facts.usesUnfencing || !canBeUnfenced(node)) return;
  const unfencing = unfencingOf(operations, node);
  unfencing.isOptional &&= !canFence(operations.facts, node);
  unfencing.reason ||= reason;
}

/** The fencing of a node by one method, made as an optional action when first asked for. */
export function fenceAction(
  operations: Operations,
  node: Node,
  method: "reboot" | "off" | "on",
): Action {
  const name = `stonith-${node.name}-${method}`;
  const action = addAction(operations, { resource: null, node, task: "stonith", name });
  action.fencing ??= { method };
  return action;
}
