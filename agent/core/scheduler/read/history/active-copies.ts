import { failureOn, isMultiplyActive } from "../../fact-questions.ts";
import type { Facts, Node, Resource } from "../../facts.ts";
import type { Draft } from "../../memo.ts";
import { ROLE } from "../../role.ts";
import { ban, block, demand, markUnclean, type Replay, unmanage } from "../reading.ts";

/**
 * Notes that a primitive is active on a node. An unmanaged one stays where it is; to one that runs
 * on several nodes its `multiple-active` is applied.
 */
export function addActive(facts: Facts, resource: Draft<Resource>, node: Node): void {
  if (resource.runningOn.includes(node)) return;
  const { name } = node;
  resource.runningOn = [...resource.runningOn, node];
  if (node.hasLeftActive) {
    const left = `it was left active on ${name}, unmanaged, when ${name} was stopped`;
    const remedy = `if it is stopped there, "lbctl resource refresh ${resource.baseId}" says so`;
    unmanage(resource, `${left}, and starts nowhere else until ${name} is back; ${remedy}`);
  } else if (node.isInMaintenance) {
    unmanage(resource, `node ${name} is in maintenance`);
    resource.isInMaintenance = true;
  } else if (node.isHeld) {
    unmanage(resource, `${name} may still run it and may not be taken over from`);
  }
  if (!resource.isManaged) resource.pinnedTo = [...resource.pinnedTo, node];
  else if (isMultiplyActive(resource)) applyMultipleActive(facts, resource);
}

/** Concludes from the results on one node: the state, and the response to a failure. */
export function settleCopy(replay: Replay): void {
  const { reading, resource, node } = replay;
  const isActive = resource.role > ROLE.stopped;
  if (resource.role !== ROLE.unknown) resource.knownOn = [...resource.knownOn, node];
  const isLost = isActive && !node.isOnline && !node.isInMaintenance;
  if (isLost && resource.isManaged && reading.options.isFencingEnabled) {
    markUnclean(node, `${resource.id} is thought to be active there`);
  }
  // Failures do not count on a node that will be fenced, nor on one that must not be touched.
  const response = node.isUnclean || node.isHeld ? "ignore" : replay.response;
  if (response !== "ignore") respond(replay, isActive);
  if (isActive) {
    addActive(reading, resource, node);
    resource.isFailed ||= response !== "ignore";
    resource.needsStop ||= !["ignore", "demote", "block"].includes(response);
  } else if (resource.historyId?.includes(":") === true) {
    resource.historyId = null;
  } else {
    resource.demands = resource.demands.filter((x) => x.task !== "stop" || x.node !== node);
  }
  // After the stop at the source of its migration it goes on elsewhere.
  const hasMoved = resource.migration?.source === node && resource.runningOn.length > 0;
  if (hasMoved && resource.role === ROLE.stopped) resource.role = ROLE.started;
}

function applyMultipleActive(facts: Facts, resource: Resource): void {
  const { parent, runningOn, id } = resource;
  const { multipleActive } = resource.settings;
  const nodes = runningOn.map(({ name }) => name).join(" and ");
  const reason = `${id} is active on ${nodes}, and multiple-active is ${multipleActive}`;
  if (multipleActive === "stop_only") ban(resource, facts.nodes, reason);
  if (multipleActive !== "block") return;
  const isWhole = parent?.kind === "group" && parent.settings.multipleActive === "block";
  for (const each of isWhole ? parent.children : [resource]) block(each, reason);
}

function respond({ resource, node, response }: Replay, isActive: boolean): void {
  const words = failureOn(resource, node)?.words ?? "an operation failed";
  const reason = `${words} on ${node.name}`;
  switch (response) {
    case "demote":
      resource.isFailed = true;
      demand(resource, { task: "demote", node, reason });
      return;
    case "fence":
      markUnclean(node, `${resource.id}: ${words} there, and on-fail is fence`);
      return;
    case "block":
      block(resource, `${reason}, and on-fail is block`);
      return;
    case "ban":
      ban(resource, [node], reason);
      return;
    case "standby":
      node.isStandby = true;
      node.isStandbyByFailure = true;
      node.standbyReason = `in standby because ${resource.id} failed there (on-fail is standby)`;
      return;
    case "stop":
      resource.wanted = { role: ROLE.stopped, reason: `${reason}, and on-fail is stop` };
      resource.reasons = [...resource.reasons, resource.wanted.reason];
      return;
    default: {
      const container = response === "restartContainer" ? resource.container : null;
      if (container === null && !isActive) return;
      resource.isFailed = true;
      resource.needsStop = true;
      demand(container ?? resource, { task: "stop", node, reason });
    }
  }
}
