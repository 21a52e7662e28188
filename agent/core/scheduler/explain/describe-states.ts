import { compareText, sortedText } from "../../../../base/index.ts";
import type {
  ActiveRole,
  NodeName,
  NodeStanding,
  ResourceFlag,
  ResourceState,
} from "../../model/index.ts";
import {
  failureOn,
  healthValues,
  instanceOf,
  isDisabled,
  namesOf,
  onlyOf,
  primitivesIn,
} from "../fact-questions.ts";
import type { Facts, Node, Resource } from "../facts.ts";
import { type Activity, shownId } from "./activity.ts";

/** One entry for each primitive; the instances of an anonymous clone are joined. */
export function describeStates(facts: Facts, activity: Activity): readonly ResourceState[] {
  const joined = new Map<string, [Resource, ...Resource[]]>();
  for (const resource of facts.primitives) {
    const { isOrphan, baseId } = resource;
    if (isOrphan && activity.rolesOf(resource).size === 0 && joined.has(shownId(resource))) {
      continue;
    }
    const id = isOrphan ? baseId : shownId(resource);
    if (joined.get(id)?.push(resource) === undefined) joined.set(id, [resource]);
  }
  return [...joined].map(([id, instances]) => describeState(id, instances, activity));
}

export function describeNodes(facts: Facts, { rolesOf, gone }: Activity): readonly NodeStanding[] {
  return facts.nodes.map((node) => {
    const { name } = node;
    if (gone.includes(node)) return { name, text: describeOffline(node) };
    const isBusy = node.isStandby && facts.primitives.some((each) => rolesOf(each).has(node));
    const health = facts.options.nodeHealthStrategy === "none" ? "" : describeHealth(node);
    return { name, text: `${describeNode(node, isBusy)}${health}` };
  });
}

function describeState(
  id: string,
  instances: readonly [Resource, ...Resource[]],
  { rolesOf, renewedOn }: Activity,
): ResourceState {
  const [first] = instances;
  const roles: Partial<Record<ActiveRole, readonly NodeName[]>> = {};
  const flagged = new Map<ResourceFlag, readonly Node[]>();
  const [active, failed, unmanaged, inMaintenance]: [Node[], Node[], Node[], Node[]] = [
    [],
    [],
    [],
    [],
  ];
  for (const instance of instances) {
    const own = rolesOf(instance);
    const [nodes, renewed] = [[...own.keys()], renewedOn(instance)];
    for (const [node, role] of own) roles[role] = sortedText([...(roles[role] ?? []), node.name]);
    for (const flag of isShownAlone(instance) ? listFlags(instance, nodes, renewed) : []) {
      flagged.set(flag, [...(flagged.get(flag) ?? []), ...nodes]);
    }
    for (const { node, isIgnored } of instance.failures) {
      if (!isIgnored && !renewed.includes(node)) failed.push(node);
    }
    active.push(...nodes);
    if (!instance.isManaged) unmanaged.push(...nodes);
    if (instance.isInMaintenance) inMaintenance.push(...nodes);
  }
  const activeOn = distinctNames(active);
  const partly = [...flagged]
    .map(([flag, nodes]) => [flag, distinctNames(nodes)] as const)
    .filter(([, nodes]) => nodes.length > 0 && nodes.length < activeOn.length);
  const role = onlyOf(Object.keys(roles));
  const plain = activeOn.length === 0 ? "Stopped" : "Started";
  const reason = instances.every((each) => each.isInMaintenance) ? "maintenance" : "other";
  return {
    resource: id,
    activeOn,
    role: role === "Starting" || role === "Stopping" ? role : plain,
    failedOn: distinctNames(failed),
    isManaged: instances.every((each) => each.isManaged),
    unmanagedFor: instances.some((each) => each.isManaged) ? null : reason,
    unmanagedOn: distinctNames(unmanaged),
    inMaintenanceOn: distinctNames(inMaintenance),
    isBlocked: instances.some((each) => each.isBlocked),
    isOrphan: first.isOrphan,
    isDisabled: isDisabled(first),
    isFailureIgnored: instances.some((each) => each.isFailureIgnored),
    roles,
    flags: [...flagged.keys()].sort(compareText),
    ...(partly.length === 0 ? null : { flaggedOn: Object.fromEntries(partly) }),
    ...(first.lock && { lockedTo: first.lock.node.name }),
  };
}

function distinctNames(nodes: readonly Node[]): readonly NodeName[] {
  return nodes.length < 2 ? namesOf(nodes) : sortedText(new Set(namesOf(nodes)));
}

function isOutOfReach(node: Node): boolean {
  return node.isUnclean && !node.isOnline;
}

/**
 * True for an instance that is shown by itself. Those of an anonymous clone are only listed while
 * all is well with them, and those that run nowhere are left out.
 */
function isShownAlone(resource: Resource): boolean {
  const instance = instanceOf(resource);
  if (instance === null || resource.isUnique) return true;
  const isWell = ({ isManaged, isOrphan, isFailed, pending, runningOn }: Resource): boolean =>
    isManaged && !isOrphan && !isFailed && pending === null && runningOn.length > 0;
  const { runningOn } = instance;
  if (runningOn.length !== 1) return runningOn.length > 1;
  return runningOn.some(isOutOfReach) || !primitivesIn(instance).every(isWell);
}

function listFlags(
  resource: Resource,
  nodes: readonly Node[],
  renewed: readonly Node[],
): readonly ResourceFlag[] {
  // A failure is over when something was done on every node where it happened.
  const isOver =
    renewed.length > 0 &&
    resource.runningOn.every((node) => renewed.includes(node) || !failureOn(resource, node));
  const flags: ResourceFlag[] = [];
  if (resource.isFailed && !isOver) flags.push("failed");
  if (resource.isBlocked) flags.push("blocked");
  else if (resource.isInMaintenance) flags.push("maintenance");
  else if (!resource.isManaged) flags.push("unmanaged");
  if (isDisabled(resource)) flags.push("disabled");
  if (resource.isOrphan && nodes.length > 0) flags.push("orphan");
  if (resource.isFailureIgnored && !isOver) flags.push("failure ignored");
  if (nodes.some(isOutOfReach)) flags.push("UNCLEAN");
  if (resource.lock !== null) flags.push("LOCKED");
  return flags;
}

function describeOffline(node: Node): string {
  if (node.isStandby) return "OFFLINE (standby)";
  return node.isInMaintenance ? "OFFLINE (maintenance)" : "offline";
}

function describeNode(node: Node, isBusy: boolean): string {
  const { isOnline, isPending } = node;
  if (node.isUnclean) return `UNCLEAN (${isOnline ? "online" : isPending ? "pending" : "offline"})`;
  if (node.wasNeverSeen) return "offline";
  if (isPending) return "pending";
  if (!isOnline) return describeOffline(node);
  if (node.isStandbyByFailure) return "standby (on-fail)";
  if (node.isStandby) return isBusy ? "standby (with active resources)" : "standby";
  return node.isInMaintenance ? "maintenance" : "online";
}

function describeHealth({ attributes }: Node): string {
  const values = healthValues(attributes);
  if (values.some((value) => value === "red" || value.startsWith("-"))) return " (health is RED)";
  return values.some((value) => value === "yellow" || value === "0") ? " (health is YELLOW)" : "";
}
