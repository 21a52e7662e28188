import { addPoint } from "../act/add-action.ts";
import { unfencingOf } from "../act/unfencing.ts";
import { type Binding, DEPENDS, NEEDS } from "../binding.ts";
import { isPromotable } from "../fact-questions.ts";
import type { Node, Resource } from "../facts.ts";
import { type Action, doneAs } from "../operations.ts";
import { goesUp, ROLE } from "../role.ts";
import type { Ordering } from "./ordering.ts";

/** The point that begins a group or clone begins what is inside; it appears with that. */
const BEGINS: Binding = { shows: "first" };
/** The actions inside a group or clone lead to the point that ends it. */
const ENDS: Binding = { shows: "next" };
const COMPLETES: Binding = { ...DEPENDS, ...ENDS };

/** Draws the edges that follow from the nature of resources, such as a stop before a start. */
export function addInnerOrders(ordering: Ordering): void {
  for (const resource of ordering.facts.resources) orderInside(ordering, resource);
}

function orderInside(ordering: Ordering, resource: Resource): void {
  if (resource.kind === "group") orderGroup(ordering, resource);
  else if (resource.kind === "clone") orderClone(ordering, resource);
  else if (resource.isManaged) orderPrimitive(ordering, resource);
}

function orderPrimitive(ordering: Ordering, resource: Resource): void {
  const { bind, facts } = ordering;
  const { container, settings } = resource;
  bind([resource, "stop"], [resource, "start"], { requires: "restart" });
  if (isPromotable(resource) || resource.role === ROLE.promoted) {
    bind([resource, "demote"], [resource, "stop"], { requires: "demotion" });
    bind([resource, "start"], [resource, "promote"], NEEDS);
  }
  bind([resource, "lrm_delete"], [resource, "monitor"], { only: "sameNode", replaces: "first" });
  if (settings.requires === "unfencing") orderByUnfencing(ordering, resource);
  if (container !== null) {
    bind([container, "start"], [resource, "start"], DEPENDS);
    bind([resource, "stop"], [container, "stop"], { requires: "realStop" });
  }
  const needsRoom = facts.options.placementStrategy !== "default" && resource.utilization.size > 0;
  if (needsRoom) orderByRoom(ordering, resource);
}

/** The unfencing of a node comes between the stop and the start of a resource that needs it. */
function orderByUnfencing(ordering: Ordering, resource: Resource): void {
  for (const { node } of ordering.assignment.of(resource).scores) {
    const unfencing = unfencingOf(ordering, node);
    ordering.bind([resource, "stop"], unfencing, { only: "sameNode" });
    ordering.bind(unfencing, [resource, "start"], { requires: "next", only: "sameNode" });
  }
}

/** A resource arrives on a node only after those that leave the node have made room. */
function orderByRoom(ordering: Ordering, resource: Resource): void {
  const { bind } = ordering;
  const { scores } = ordering.assignment.of(resource);
  const room: Binding = { only: "capacity" };
  for (const node of resource.runningOn) bind([resource, "stop"], hasRoom(ordering, node), room);
  for (const { node } of scores) {
    for (const task of ["start", "migrate_to"]) {
      bind(hasRoom(ordering, node), [resource, task], room);
    }
  }
}

/** The point at which everything that leaves a node has left it. */
function hasRoom(ordering: Ordering, node: Node): Action {
  const point = addPoint(ordering, { resource: null, node, task: `load_stopped_${node.name}` });
  point.isOptional = false;
  return point;
}

function orderGroup(ordering: Ordering, group: Resource): void {
  const { bind } = ordering;
  const { ordersMembers } = group.settings;
  bind([group, "stop"], [group, "stopped"], NEEDS);
  bind([group, "stopped"], [group, "start"]);
  bind([group, "start"], [group, "running"], NEEDS);
  let lastActive: Resource | null = null;
  for (const [index, member] of group.children.entries()) {
    const previous = ordersMembers ? group.children[index - 1] : undefined;
    const wentDown: Binding = index === 0 && ordersMembers ? { requires: "next" } : ENDS;
    orderInside(ordering, member);
    for (const task of isPromotable(group)
      ? ["demote", "promote", "stop", "start"]
      : ["stop", "start"]) {
      bind([group, task], [member, task], BEGINS);
      bind([member, task], [group, doneAs(task)], goesUp(task) ? COMPLETES : wentDown);
    }
    if (previous !== undefined) orderNeighbours(ordering, [previous, member], lastActive);
    if (member.runningOn.length > 0) lastActive = member;
  }
}

function orderNeighbours(
  { bind }: Ordering,
  [previous, member]: readonly [Resource, Resource],
  lastActive: Resource | null,
): void {
  bind([previous, "start"], [member, "start"], DEPENDS);
  bind([member, "stop"], [previous, "stop"], { requires: "stop" });
  if (isPromotable(member)) {
    bind([previous, "promote"], [member, "promote"], DEPENDS);
    bind([member, "demote"], [previous, "demote"]);
  }
  if (member.runningOn.length === 0 || previous.runningOn.length > 0) return;
  // A new member comes before running ones: they stop before it starts, and still in sequence.
  bind([member, "stop"], [previous, "start"], { requires: "realStop", blocks: "next" });
  if (lastActive !== null) bind([member, "stop"], [lastActive, "stop"]);
}

function orderClone(ordering: Ordering, clone: Resource): void {
  const { bind } = ordering;
  const isOrdered = clone.clone?.isOrdered === true;
  bind([clone, "stopped"], [clone, "start"]);
  bind([clone, "start"], [clone, "running"], NEEDS);
  bind([clone, "stop"], [clone, "stopped"], NEEDS);
  for (const [index, instance] of clone.children.entries()) {
    orderInside(ordering, instance);
    bind([clone, "start"], [instance, "start"], { ...BEGINS, ...NEEDS });
    bind([instance, "start"], [clone, "running"], ENDS);
    bind([clone, "stop"], [instance, "stop"], BEGINS);
    bind([instance, "stop"], [clone, "stopped"], ENDS);
    if (!isOrdered) continue;
    for (const later of clone.children.slice(index + 1)) {
      bind([instance, "start"], [later, "start"]);
      bind([later, "stop"], [instance, "stop"]);
    }
  }
  if (isPromotable(clone)) orderPromotions(ordering, clone);
}

function orderPromotions({ bind }: Ordering, clone: Resource): void {
  const isOrdered = clone.clone?.isOrdered === true;
  bind([clone, "running"], [clone, "promote"], NEEDS);
  bind([clone, "stopped"], [clone, "promote"]);
  bind([clone, "demote"], [clone, "demoted"]);
  for (const task of ["stop", "start", "promote"]) bind([clone, "demoted"], [clone, task]);
  for (const [index, instance] of clone.children.entries()) {
    bind([instance, "demote"], [instance, "promote"]);
    bind([clone, "promote"], [instance, "promote"]);
    bind([instance, "promote"], [clone, "promoted"]);
    bind([clone, "demote"], [instance, "demote"], BEGINS);
    bind([instance, "demote"], [clone, "demoted"], ENDS);
    const previous = clone.children[index - 1];
    if (!isOrdered || previous === undefined) continue;
    bind([previous, "promote"], [instance, "promote"]);
    bind([instance, "demote"], [previous, "demote"]);
  }
}
