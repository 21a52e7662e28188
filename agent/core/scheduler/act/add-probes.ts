import { nextNode } from "../assignment.ts";
import { NEEDS, ORDER } from "../binding.ts";
import { discoveryOn, instanceOf, isClean, isExcluded, primitivesIn } from "../fact-questions.ts";
import type { Copy, Node, Resource } from "../facts.ts";
import type { Operations } from "../operations.ts";
import { readFlag } from "../values/scalars.ts";
import { addAction } from "./add-action.ts";
import { orderAfterUnfencing } from "./unfencing.ts";

/**
 * Probes each resource on every online node where its state is unknown: a resource that runs
 * unexpectedly has to be found before anything is started.
 */
export function addProbes(operations: Operations): void {
  const { options, nodes, resources } = operations.facts;
  if (!options.probesAtStartup) return;
  // An old document may say that a node is to be probed again; then that comes first.
  const isReady = ({ attributes }: Node) =>
    readFlag(attributes.get("probe_complete") ?? "1", false);
  for (const node of nodes.filter(isClean).filter(isReady)) {
    for (const top of resources) {
      for (const resource of listAsked(operations, { resource: top, node })) {
        if (needsProbe(resource, node)) addProbe(operations, { resource, node });
      }
    }
  }
}

/** An anonymous clone is probed through one instance: the one that is, or will be, on the node. */
function listAsked({ assignment }: Operations, { resource, node }: Copy): readonly Resource[] {
  if (resource.isUnique) return primitivesIn(resource);
  const { children } = assignment.of(resource);
  const chosen =
    children.find((each) => primitivesIn(each).some(({ knownOn }) => knownOn.includes(node))) ??
    children.find((each) => nextNode(assignment, each) === node) ??
    resource.children[0];
  return chosen === undefined ? [] : primitivesIn(chosen);
}

function needsProbe(resource: Resource, node: Node): boolean {
  // A resource in a container runs only where its container does.
  if (resource.container !== null || resource.isOrphan) return false;
  if (resource.knownOn.includes(node) || isExcluded(resource, node)) return false;
  return discoveryOn(resource, node) !== "never";
}

function addProbe(operations: Operations, { resource, node }: Copy): void {
  const probe = addAction(operations, { resource, task: "monitor", node });
  // A resource that is not managed is probed too.
  probe.isOptional = false;
  orderAfterUnfencing(operations, probe, ORDER);
  const starter = instanceOf(resource)?.parent ?? resource;
  // If the state cannot be found out, nothing is started; running resources go on.
  const isInTheWay = !probe.isRunnable && starter.runningOn.length === 0;
  operations.orderings.push([probe, [starter, "start"], isInTheWay ? NEEDS : ORDER]);
  operations.orderings.push([probe, [starter, "reload-agent"], ORDER]);
}
