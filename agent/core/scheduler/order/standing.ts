import type { Node, Resource } from "../facts.ts";
import { type Action, begunBy, type Operations } from "../operations.ts";

/** The marks of an action; those of a group or clone follow from the actions inside. */
export type Standing = Pick<Action, "isOptional" | "isRunnable">;

/** The standing of an action for an edge whose other end is on `node`; only clones look at it. */
export function standingFor(operations: Operations, action: Action, node: Node | null): Standing {
  const standing = standingOf(operations, action, null);
  if (node === null || action.resource?.kind !== "clone") return standing;
  const { isOptional, isRunnable } = standingOf(operations, action, node);
  // It is enough that any instance can do it, whichever node it is on.
  return { isOptional, isRunnable: isRunnable || standing.isRunnable };
}

/**
 * The standing of an action on a node; null: anywhere. A point of a group or clone learns here that
 * something inside needs it, or that nothing inside can do it.
 */
export function standingOf(operations: Operations, action: Action, node: Node | null): Standing {
  const { resource } = action;
  if (resource === null || resource.kind === "primitive") return action;
  const isGroup = resource.kind === "group";
  const standing = { isOptional: true, isRunnable: isGroup };
  for (const child of resource.children) {
    const task = taskInside(child, action);
    const place = child.kind === "primitive" ? node : null;
    const own = operations
      .actionsOf(child)
      .findLast((x) => x.task === task && (!place || x.node === place));
    if (own === undefined) {
      // A group starts only as a whole; it can stop even if members are missing.
      if (isGroup && task !== "stop" && task !== "demote") standing.isRunnable = false;
      continue;
    }
    const { isOptional, isRunnable } = standingOf(operations, own, node);
    standing.isOptional &&= isOptional;
    if (!isGroup) standing.isRunnable ||= isRunnable;
    else if (task !== action.task && !isRunnable && standing.isRunnable) {
      action.isRunnable = false;
      standing.isRunnable = false;
    }
  }
  action.isOptional &&= standing.isOptional;
  if (!isGroup && node === null) action.isRunnable &&= standing.isRunnable;
  return standing;
}

/** The task of a child behind a point of its parent, or behind a notification about that point. */
export function taskInside(child: Resource, { about }: Action): string {
  return child.kind === "primitive" ? begunBy(about) : about;
}
