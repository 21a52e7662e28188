import { findAction } from "../tree.ts";
import type { WorkingAction, WorkingNode, WorkingResource } from "../working.ts";

/** How an action stands: for a group or clone it follows from what is inside. */
export type Standing = Pick<WorkingAction, "isOptional" | "isRunnable">;

/** The standing of an action for an edge whose other end is on `node`; only clones look at it. */
export function standingFor(action: WorkingAction, node: WorkingNode | null): Standing {
  const { resource } = action;
  if (resource === null) return action;
  const standing = standingOf(resource, action, null);
  if (node === null || resource.variant !== "clone") return standing;
  const there = standingOf(resource, action, node);
  // It is enough that any instance can do it, whichever node it is on.
  return standing.isRunnable ? { ...there, isRunnable: true } : there;
}

/**
 * The standing of an action of a resource. A point of a group or clone learns here that something
 * inside needs it, or that nothing inside can do it.
 */
export function standingOf(
  resource: WorkingResource,
  action: WorkingAction,
  node: WorkingNode | null,
): Standing {
  switch (resource.variant) {
    case "primitive":
      return action;
    case "group":
      return groupStanding(resource, action, node);
    case "clone":
      return cloneStanding(resource, action, node);
  }
}

const BEGINNING: Readonly<Record<string, string>> = {
  stopped: "stop",
  running: "start",
  promoted: "promote",
  demoted: "demote",
};

/** True for the point at which a group or clone has done something: no primitive has its like. */
export function isEndPoint({ task }: WorkingAction): boolean {
  return task in BEGINNING;
}

/** The task of a child that stands behind a task of its group or clone. */
function taskOfChild(child: WorkingResource, task: string): string {
  return child.variant === "primitive" ? (BEGINNING[task] ?? task) : task;
}

function groupStanding(
  group: WorkingResource,
  action: WorkingAction,
  node: WorkingNode | null,
): Standing {
  const standing = { isOptional: true, isRunnable: true };
  for (const member of group.children) {
    const task = taskOfChild(member, action.task);
    const own = findAction(member, { task, node });
    if (own === null) {
      // A group starts only as a whole; it can stop even if members are missing.
      if (task !== "stop" && task !== "demote") standing.isRunnable = false;
      continue;
    }
    const { isOptional, isRunnable } = standingOf(member, own, node);
    if (!isOptional) {
      standing.isOptional = false;
      action.isOptional = false;
    }
    if (task !== action.task && !isRunnable) {
      if (standing.isRunnable) action.isRunnable = false;
      standing.isRunnable = false;
    }
  }
  return standing;
}

function cloneStanding(
  clone: WorkingResource,
  action: WorkingAction,
  node: WorkingNode | null,
): Standing {
  const standing = { isOptional: true, isRunnable: false };
  for (const instance of clone.children) {
    const task = originalTask(instance, action);
    const instanceNode = instance.variant === "primitive" ? node : null;
    const own = findAction(instance, { task, node: instanceNode });
    if (own === null) continue;
    const { isOptional, isRunnable } = standingOf(instance, own, node);
    if (standing.isOptional && !isOptional) {
      standing.isOptional = false;
      action.isOptional = false;
    }
    if (isRunnable) standing.isRunnable = true;
  }
  if (!standing.isRunnable && node === null) action.isRunnable = false;
  return standing;
}

/**
 * The task of an instance behind an action of its clone; for a notification, the task that it is
 * about.
 */
export function originalTask(instance: WorkingResource, action: WorkingAction): string {
  const about = /_notify_([a-z_]+)_\d+$/.exec(action.key)?.[1];
  return taskOfChild(instance, about ?? action.task);
}
