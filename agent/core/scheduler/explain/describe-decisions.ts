import type { Decision } from "../../model/index.ts";
import { ROLE_REASON } from "../assignment.ts";
import {
  currentNode,
  failureOn,
  instanceOf,
  isAvailable,
  isPromotable,
  renderRole,
} from "../fact-questions.ts";
import { type Facts, type Node, type Resource, WHY_REMOVED } from "../facts.ts";
import type { Action } from "../operations.ts";
import type { Plan } from "../order/order-actions.ts";
import { ROLE } from "../role.ts";
import { shownId } from "./activity.ts";
import { siblingOn } from "./place-causes.ts";
import { whyElsewhere, whyHere, whyNowhere } from "./place-reasons.ts";

type Words = Pick<Decision, "what" | "reason"> & Partial<Pick<Decision, "isBlocked" | "isHeld">>;

/** The actions that tell what happens to one copy of a primitive. */
interface Outlook {
  readonly resource: Resource;
  readonly from: Node;
  readonly stop: Action | undefined;
  readonly start: Action | undefined;
}

/**
 * One decision for each resource, or one for each node on which it stops for good; fencing and
 * departures first, loops in the configuration last.
 */
export function describeDecisions(plan: Plan): readonly Decision[] {
  const { nodes, primitives } = plan.facts;
  const downs = [...plan.inputs.keys()].filter(({ resource }) => resource === null);
  return [
    ...nodes.flatMap((node) => {
      const words = describeDeparture(plan.facts, node, downs);
      return words === null ? [] : [decide(words, null, [node])];
    }),
    ...primitives.flatMap((resource) => describePrimitive(plan, resource)),
    ...plan.broken.map(([first, next]): Decision => {
      const names = `${first.task} of ${nameOf(first)} and ${next.task} of ${nameOf(next)}`;
      const reason = `${names} are part of an ordering loop: the second does not wait`;
      return decide({ what: "leave", reason }, null);
    }),
  ];
}

function nameOf({ resource, name }: Action): string {
  return resource === null ? name : shownId(resource);
}

function because(reason: string | undefined): string {
  return reason ? `: ${reason}` : "";
}

function describeDeparture(facts: Facts, node: Node, downs: readonly Action[]): Words | null {
  const own = downs.filter((action) => action.node === node);
  const reason = `node ${node.name}: ${node.uncleanReason}`;
  if (own.some(({ fencing }) => fencing && fencing.method !== "on")) {
    return { what: "fence", reason };
  }
  if (node.isUnclean) {
    const obstacle = facts.options.isFencingEnabled
      ? "it cannot be fenced, so its resources are not started elsewhere"
      : "fencing is off";
    return { what: "fence", isBlocked: true, reason: `${reason}; ${obstacle}` };
  }
  const leaves = own.some(({ task }) => task === "do_shutdown");
  return leaves ? { what: "shutdown", reason: `node ${node.name} leaves` } : null;
}

function describePrimitive(plan: Plan, resource: Resource): readonly Decision[] {
  const { runningOn, isManaged } = resource;
  const actions = plan.actionsOf(resource);
  // The source of a migration that is called off is one node among the others.
  const isCalledOff = resource.migration && !actions.some(({ migration }) => migration);
  const current = currentNode(isCalledOff ? { ...resource, migration: null } : resource);
  const place = plan.assignment.of(resource);
  const to = place.role === ROLE.stopped ? null : place.node;
  const isSurplus = () => plan.facts.nodes.every((node) => siblingOn(plan, { resource, node }));
  if (current === null && (resource.isOrphan || (instanceOf(resource) && isSurplus()))) return [];
  const others = to === null && isManaged ? runningOn.filter((node) => node !== current) : [];
  const start = actions.findLast(({ task, node }) => task === "start" && node === to);
  const stops = actions.filter(({ task, isOptional }) => task === "stop" && !isOptional);
  const wordsOn = (from: Node | null): Words => {
    if (!isManaged) return describeUnmanaged(resource, from);
    if (from === null) return describeStopped(plan, resource, start);
    const stop = stops.find(({ node }) => node === from) ?? stops[0];
    return describeActive(plan, { resource, from, stop, start }, to);
  };
  return [current, ...others].map((from) => decide(wordsOn(from), resource, [from, to]));
}

function decide(
  { what, reason, isBlocked = false, isHeld }: Words,
  about: Resource | null,
  ends: readonly (Node | null)[] = [],
): Decision {
  const [from, to] = [ends[0]?.name ?? null, ends[1]?.name ?? null];
  const decision = { what, resource: about && shownId(about), from, to, isBlocked, reason };
  return isHeld ? { ...decision, isHeld } : decision;
}

function describeUnmanaged({ reasons, isBlocked }: Resource, from: Node | null): Words {
  const where = from === null ? "stays stopped" : `stays on ${from.name} untouched`;
  // The reason for a stop does not explain why the resource is left alone.
  const why = reasons.filter((each) => each !== WHY_REMOVED).join("; ") || ROLE_REASON.unmanaged;
  return { what: "leave", isBlocked, isHeld: true, reason: `${where}: ${why}` };
}

function describeStopped(plan: Plan, resource: Resource, start: Action | undefined): Words {
  const { node, role, reason } = plan.assignment.of(resource);
  if (node === null || role === ROLE.stopped) {
    if (reason !== "" && reason !== ROLE_REASON.noNode) {
      return { what: "leave", isHeld: true, reason: `stays stopped: ${reason}` };
    }
    const isBlocked = !plan.facts.nodes.some((each) => siblingOn(plan, { resource, node: each }));
    return { what: "leave", isBlocked, reason: `stays stopped: ${whyNowhere(plan, resource)}` };
  }
  if (start?.isRunnable !== true) {
    const why = start && (start.reason || whyWaiting(start));
    return { what: "start", isBlocked: true, reason: `cannot start${because(why)}` };
  }
  const starts = role === ROLE.promoted ? "starts and is promoted" : "starts";
  return {
    what: "start",
    reason: `${starts} on ${node.name}: ${whyHere(plan, { resource, node })}`,
  };
}

function whyWaiting({ before }: Action): string {
  const obstacle = before.find(({ first }) => !first.isRunnable && !first.isOptional)?.first;
  if (!obstacle?.node) return "";
  const why = obstacle.node.isPending ? ", which is not ready yet" : "";
  return `${obstacle.task} of ${nameOf(obstacle)} has to run first on ${obstacle.node.name}${why}`;
}

/** The obstacle to a stop: its own reason says only why it is wanted. */
function whyStuck({ node, before }: Action): string {
  if (node?.isPending === true) return `${node.name} is not ready yet`;
  const stuck = before.find(({ first }) => first.resource?.isBlocked === true && !first.isRunnable);
  return stuck === undefined ? "" : `${nameOf(stuck.first)} has to stop first, and cannot`;
}

function describeActive(plan: Plan, outlook: Outlook, to: Node | null): Words {
  const { resource, from, stop, start } = outlook;
  const { name } = from;
  if (stop !== undefined && !stop.isRunnable && !stop.isPoint) {
    const reason = `cannot be stopped on ${name}${because(whyStuck(stop))}`;
    return { what: to === null ? "stop" : "move", isBlocked: true, reason };
  }
  if (to === null) {
    const why = whyStopped(plan, resource) || stop?.reason;
    return { what: "stop", reason: `stops on ${name}${because(why)}` };
  }
  if (from !== to) {
    const [way, why] = [`from ${name} to ${to.name}`, whyElsewhere(plan, resource, [from, to])];
    if (start?.isPoint && start.isMigratable) {
      return { what: "migrate", reason: `migrates ${way}: ${why}` };
    }
    return { what: "move", isBlocked: start?.isRunnable === false, reason: `moves ${way}: ${why}` };
  }
  if (stop === undefined) return describeStay(plan, outlook);
  if (stop.node !== null && stop.node !== from) {
    return {
      what: "stop",
      reason: `stops on ${stop.node.name}, stays on ${name}${because(stop.reason)}`,
    };
  }
  if (start?.isRunnable === false) return { what: "stop", reason: `stops${because(start.reason)}` };
  const several = resource.runningOn.length > 1 ? "it is active on several nodes" : "";
  const begun = resource.pending === null ? "" : "the operation under way there has to start over";
  const why =
    failureOn(resource, from)?.words ?? (stop.reason || start?.reason || several || begun);
  return {
    what: resource.isFailed ? "recover" : "restart",
    reason: `restarts on ${name}${because(why)}`,
  };
}

function whyStopped(plan: Plan, resource: Resource): string {
  if (resource.isOrphan && resource.parent !== null) return "its clone has fewer instances now";
  const { reason } = plan.assignment.of(resource);
  return reason === ROLE_REASON.noNode ? whyNowhere(plan, resource) : reason;
}

function describeStay(plan: Plan, { resource, from: node }: Outlook): Words {
  const { name } = node;
  const required = (task: string) =>
    plan.actionsOf(resource).find((x) => x.task === task && !x.isOptional);
  const [reload, promote, demote] = ["reload-agent", "promote", "demote"].map(required);
  if (reload !== undefined) {
    return { what: "reload", reason: `reloads on ${name}: ${reload.reason}` };
  }
  const change = promote ?? demote;
  if (change !== undefined) {
    const down = promote === undefined ? "is demoted" : "is demoted and promoted again";
    const why = change.reason || plan.assignment.of(resource).reason;
    const reason = `${demote === undefined ? "is promoted" : down} on ${name}${because(why)}`;
    return { what: promote ? "promote" : "demote", isBlocked: !change.isRunnable, reason };
  }
  if (resource.isFailureIgnored) {
    const failure = failureOn(resource, node)?.words ?? "a failure";
    return { what: "leave", reason: `stays on ${name}: ${failure}, but on-fail is ignore` };
  }
  const why = isAvailable(node) ? whyHere(plan, { resource, node }) : "";
  const role = isPromotable(resource)
    ? `${renderRole(resource, resource.role).toLowerCase()} `
    : "";
  return { what: "leave", reason: `stays ${role}on ${name}${because(why)}` };
}
