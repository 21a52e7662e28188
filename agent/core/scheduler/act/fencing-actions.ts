import { scoreOn } from "../assignment.ts";
import { NEEDS } from "../binding.ts";
import { canFence, needsFencing, topOf, twinsOf } from "../fact-questions.ts";
import type { Copy, Facts, Node } from "../facts.ts";
import { type Action, findAction, link, type Operations } from "../operations.ts";
import { ROLE } from "../role.ts";
import { requireAction } from "./add-action.ts";
import { notifyAfterFencing } from "./notifications.ts";
import { fenceAction } from "./unfencing.ts";

/**
 * Fences the nodes that need it, and lets nodes leave that wait for permission. The DC comes last
 * in both, because it carries out the plan. When no resource is managed, nothing is fenced.
 */
export function addFencingAndShutdowns(operations: Operations): void {
  const { facts } = operations;
  const hasManaged = [...facts.byId.values()].some(({ isManaged }) => isManaged);
  const downs = facts.nodes.flatMap((node) => {
    if (hasManaged && node.isUnclean && canFence(facts, node)) {
      return [addFencing(operations, node)];
    }
    return node.isOnline && node.isLeaving ? [addShutdown(operations, node)] : [];
  });
  const ofDc = downs.find(({ node }) => node?.isDc);
  const fencings = downs.filter((down) => down !== ofDc && down.fencing !== null);
  if (!facts.options.isFencingConcurrent) {
    for (const [index, fencing] of fencings.entries()) link(fencings[index - 1], fencing);
  }
  // Fencing the DC does not wait for shutdowns: these wait for stops that may wait for the fencing.
  for (const down of ofDc?.fencing === null ? downs : fencings) link(down, ofDc);
}

function addFencing(operations: Operations, node: Node): Action {
  const { facts } = operations;
  const { fencingAction: method, priorityFencingDelayMs } = facts.options;
  const fencing = fenceAction(operations, node, method);
  fencing.isOptional = false;
  // Even a delay of 0 is given, because it takes the place of a device's own delay.
  if (node.isLost && priorityFencingDelayMs > 0) {
    fencing.fencing = { method, delayMs: isProtected(facts, node) ? priorityFencingDelayMs : 0 };
  }
  for (const resource of facts.primitives.filter(({ isManaged }) => isManaged)) {
    orderAfterFencing(operations, { resource, node }, fencing);
  }
  return fencing;
}

/**
 * True for a lost node whose resources have the highest priority, unless this partition is larger.
 */
function isProtected({ nodes, primitives }: Facts, target: Node): boolean {
  const online = nodes.filter(({ isOnline }) => isOnline).length;
  if (target.isOnline || online > Math.floor(nodes.length / 2)) return false;
  // A promoted resource counts 1 more, if it counts at all.
  const weightOf = (node: Node): number =>
    primitives
      .filter(({ runningOn, settings }) => runningOn.includes(node) && settings.priority !== 0)
      .reduce((sum, x) => sum + x.settings.priority + Number(x.role === ROLE.promoted), 0);
  const weights = nodes.map(weightOf);
  return weightOf(target) === Math.max(...weights) && weightOf(target) > Math.min(...weights);
}

/** Lets starts wait until a node is gone, and turns the stops and demotions there into points. */
function orderAfterFencing(operations: Operations, copy: Copy, fencing: Action): void {
  const { resource, node } = copy;
  const { scores } = operations.assignment.of(resource);
  // A probe counts for other instances, but not in a cloned group, which may be known only in part.
  const asked = resource.parent?.kind === "clone" ? twinsOf(resource) : [resource];
  const mayBeThere = scoreOn(scores, node) !== null && !asked.some((x) => x.knownOn.includes(node));
  for (const action of [...operations.actionsOf(resource)]) {
    const { task, requires } = action;
    if (requires === "fencing" || requires === "unfencing") link(fencing, action);
    // As with a probe, it has to be settled first whether it runs there.
    if (requires === "quorum" && task === "start" && mayBeThere) link(fencing, action, NEEDS);
    if ((task !== "stop" && task !== "demote") || action.node !== node) continue;
    action.isPoint = true;
    action.isRunnable = true;
    if (needsFencing(resource)) link(fencing, action);
    if (task === "demote") continue;
    if (needsFencing(resource)) link(fencing, findAction(operations, topOf(resource), "stop"));
    if (resource.settings.isNotified) notifyAfterFencing(operations, copy, fencing);
  }
}

/** Lets a node leave, after everything on it has been stopped that is not left alone. */
function addShutdown(operations: Operations, node: Node): Action {
  const name = `do_shutdown-${node.name}`;
  const shutdown = requireAction(operations, { resource: null, node, task: "do_shutdown", name });
  for (const stop of operations.actions.filter((x) => x.node === node && x.task === "stop")) {
    const { isInMaintenance, isManaged, isBlocked } = stop.resource ?? {};
    if (isInMaintenance || node.isInMaintenance || !(isManaged || isBlocked)) continue;
    stop.isOptional = false;
    operations.orderings.push([stop, shutdown, NEEDS]);
  }
  return shutdown;
}
