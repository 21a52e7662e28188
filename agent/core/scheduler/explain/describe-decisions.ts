import { type Decision, INFINITY_SCORE, KEPT_BY, renderScore } from "../../model/index.ts";
import { type Assigned, ROLE_REASON, scoreOn } from "../assignment.ts";
import {
  currentNode,
  failureOn,
  instanceOf,
  isAvailable,
  isPromotable,
  namesOf,
  renderRole,
} from "../fact-questions.ts";
import { type Copy, type Facts, type Node, type Resource, WHY_REMOVED } from "../facts.ts";
import type { Action } from "../operations.ts";
import type { Plan } from "../order/order-actions.ts";
import { ROLE } from "../role.ts";
import { shownId } from "./activity.ts";
import { causesAgainst, causesFor, isPossible, namesNode, siblingOn } from "./place-causes.ts";

/** What happens, in words, and why. Empty causes are left out. */
interface Words extends Pick<Decision, "what">, Partial<Pick<Decision, "isBlocked" | "isHeld">> {
  readonly deed: string;
  readonly why?: string | undefined | readonly string[];
}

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
      const deed = `${names} are part of an ordering loop`;
      return decide({ what: "leave", deed, why: "the second does not wait" }, null);
    }),
  ];
}

function nameOf({ resource, name }: Action): string {
  return resource === null ? name : shownId(resource);
}

function describeDeparture(facts: Facts, node: Node, downs: readonly Action[]): Words | null {
  const own = downs.filter((action) => action.node === node);
  const words = { what: "fence", deed: `node ${node.name}`, why: node.uncleanReason } as const;
  if (own.some(({ fencing }) => fencing && fencing.method !== "on")) return words;
  if (node.isUnclean) {
    const obstacle = facts.options.isFencingEnabled
      ? "it cannot be fenced, so its resources are not started elsewhere"
      : "fencing is off";
    return { ...words, isBlocked: true, why: [words.why, obstacle] };
  }
  const leaves = own.some(({ task }) => task === "do_shutdown");
  return leaves ? { what: "shutdown", deed: `node ${node.name} leaves` } : null;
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
  { what, deed, why: given = "", isBlocked = false, isHeld }: Words,
  about: Resource | null,
  ends: readonly (Node | null)[] = [],
): Decision {
  const [from, to] = [ends[0]?.name ?? null, ends[1]?.name ?? null];
  const why = [given].flat().filter((each) => each !== "");
  const reason = why.length === 0 ? deed : `${deed}: ${why.join("; ")}`;
  const decision = { what, resource: about && shownId(about), from, to, isBlocked, reason, why };
  return isHeld ? { ...decision, isHeld } : decision;
}

function describeUnmanaged({ reasons, isBlocked }: Resource, from: Node | null): Words {
  const deed = from === null ? "stays stopped" : `stays on ${from.name} untouched`;
  // The reason for a stop does not explain why the resource is left alone.
  const own = reasons.filter((each) => each !== WHY_REMOVED);
  const why = own.length > 0 ? own : ROLE_REASON.unmanaged;
  return { what: "leave", isBlocked, isHeld: true, deed, why };
}

function describeStopped(plan: Plan, resource: Resource, start: Action | undefined): Words {
  const { node, role, reason } = plan.assignment.of(resource);
  if (node === null || role === ROLE.stopped) {
    if (reason !== "" && reason !== ROLE_REASON.noNode) {
      return { what: "leave", isHeld: true, deed: "stays stopped", why: reason };
    }
    const isBlocked = !plan.facts.nodes.some((each) => siblingOn(plan, { resource, node: each }));
    return { what: "leave", isBlocked, deed: "stays stopped", why: whyNowhere(plan, resource) };
  }
  if (start?.isRunnable !== true) {
    const why = start && (start.reason || whyWaiting(start));
    return { what: "start", isBlocked: true, deed: "cannot start", why };
  }
  const starts = role === ROLE.promoted ? "starts and is promoted" : "starts";
  return {
    what: "start",
    deed: `${starts} on ${node.name}`,
    why: whyHere(plan, { resource, node }),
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
    const deed = `cannot be stopped on ${name}`;
    return { what: to === null ? "stop" : "move", isBlocked: true, deed, why: whyStuck(stop) };
  }
  if (to === null) {
    const why = whyStopped(plan, resource) || stop?.reason;
    return { what: "stop", deed: `stops on ${name}`, why };
  }
  if (from !== to) {
    const [way, why] = [`from ${name} to ${to.name}`, whyElsewhere(plan, resource, [from, to])];
    if (start?.isPoint && start.isMigratable) {
      return { what: "migrate", deed: `migrates ${way}`, why };
    }
    return { what: "move", isBlocked: start?.isRunnable === false, deed: `moves ${way}`, why };
  }
  if (stop === undefined) return describeStay(plan, outlook);
  if (stop.node !== null && stop.node !== from) {
    return { what: "stop", deed: `stops on ${stop.node.name}, stays on ${name}`, why: stop.reason };
  }
  if (start?.isRunnable === false) return { what: "stop", deed: "stops", why: start.reason };
  const several = resource.runningOn.length > 1 ? "it is active on several nodes" : "";
  const begun = resource.pending === null ? "" : "the operation under way there has to start over";
  const why =
    failureOn(resource, from)?.words ?? (stop.reason || start?.reason || several || begun);
  return { what: resource.isFailed ? "recover" : "restart", deed: `restarts on ${name}`, why };
}

function whyStopped(plan: Plan, resource: Resource): string {
  if (resource.isOrphan && resource.parent !== null) return "its clone has fewer instances now";
  const { reason } = plan.assignment.of(resource);
  return reason === ROLE_REASON.noNode ? whyNowhere(plan, resource).join("; ") : reason;
}

function describeStay(plan: Plan, { resource, from: node }: Outlook): Words {
  const { name } = node;
  const required = (task: string) =>
    plan.actionsOf(resource).find((x) => x.task === task && !x.isOptional);
  const [reload, promote, demote] = ["reload-agent", "promote", "demote"].map(required);
  if (reload !== undefined) {
    return { what: "reload", deed: `reloads on ${name}`, why: reload.reason };
  }
  const change = promote ?? demote;
  if (change !== undefined) {
    const down = promote === undefined ? "is demoted" : "is demoted and promoted again";
    const why = change.reason || plan.assignment.of(resource).reason;
    const deed = `${demote === undefined ? "is promoted" : down} on ${name}`;
    return { what: promote ? "promote" : "demote", isBlocked: !change.isRunnable, deed, why };
  }
  if (resource.isFailureIgnored) {
    const failure = failureOn(resource, node)?.words ?? "a failure";
    return { what: "leave", deed: `stays on ${name}`, why: `${failure}, but on-fail is ignore` };
  }
  const why = isAvailable(node) ? whyHere(plan, { resource, node }) : "";
  const role = isPromotable(resource)
    ? `${renderRole(resource, resource.role).toLowerCase()} `
    : "";
  return { what: "leave", deed: `stays ${role}on ${name}`, why };
}

/** Reasons why none of the nodes will do. */
function whyNowhere(state: Assigned, resource: Resource): readonly string[] {
  const { options, nodes } = state.facts;
  if (options.stopsAllResources) return [KEPT_BY.stopAll];
  if (resource.isOrphan) return [WHY_REMOVED];
  const reasons = nodes.map(
    (node) => whyNot(state, { resource, node }) || "its score is below zero",
  );
  const words = [...new Set(reasons)].map((why) => {
    const names = namesOf(nodes.filter((_node, index) => reasons[index] === why));
    const listed = [names.slice(0, -1).join(", "), names.at(-1)].filter(Boolean).join(" or ");
    return `not on ${listed}, because ${why}`;
  });
  return words.length > 0 ? words : ["there are no nodes"];
}

/** Reason why a resource moves: what speaks against its node, or else for the new one. */
function whyElsewhere(
  state: Assigned,
  resource: Resource,
  [from, to]: readonly [Node, Node],
): string {
  const against = whyNot(state, { resource, node: from });
  if (against !== "") return against;
  const isThereToo = resource.runningOn.includes(to);
  return isThereToo ? "it is active on both nodes" : whyHere(state, { resource, node: to });
}

function whyHere(state: Assigned, copy: Copy): string {
  const { resource, node: target } = copy;
  const { nodes, options } = state.facts;
  const others = nodes.filter((node) => node !== target).map((node) => ({ resource, node }));
  const liked = causesFor(state, copy)
    .map(({ text }) => text)
    .join(", ");
  if (others.length > 0 && others.every((other) => siblingOn(state, other))) {
    return liked || "each node gets an instance";
  }
  const excluded = others.map((other) => whyNotNamed(state, other));
  if (others.length > 0 && !excluded.includes("")) return [...new Set(excluded)].join("; ");
  if (liked !== "") return liked;
  if (resource.runningOn.includes(target)) return "nothing makes it move";
  const scoreAt = ({ node }: Copy) => scoreOn(state.assignment.of(resource).scores, node) ?? 0;
  const usable = others.filter((other) => isAvailable(other.node) && scoreAt(other) >= 0);
  if (usable.length > 0 && usable.every((other) => scoreAt(other) < scoreAt(copy))) {
    const score = renderScore(scoreAt(copy));
    return `the resources colocated with it prefer ${target.name} (score ${score})`;
  }
  if (options.placementStrategy === "balanced" && resource.utilization.size > 0) {
    return `${target.name} has more capacity left`;
  }
  if (resource.runningOn.length > 0) {
    return `${target.name} has less to run, and nothing keeps it (resource-stickiness is 0)`;
  }
  return resource.parent === null ? "all nodes are equal" : "it follows its group or clone";
}

/** Reason why a node will not do; empty when it would. */
function whyNot(state: Assigned, copy: Copy): string {
  const { resource, node } = copy;
  if (isPossible(state, copy)) return "";
  const causes = causesAgainst(state, copy).map(({ text }) => text);
  if (causes.length > 0) return causes.join(", and ");
  return resource.asPrimary
    .filter(({ score }) => score >= INFINITY_SCORE)
    .filter(({ dependent }) => (scoreOn(state.assignment.of(dependent).scores, node) ?? 0) < 0)
    .map((x) => `${shownId(x.dependent)}, which must run beside it, cannot run on ${node.name}`)
    .join(", and ");
}

/** The reason of `whyNot`; it names the node where the words alone do not. */
function whyNotNamed(state: Assigned, copy: Copy): string {
  const why = whyNot(state, copy);
  const causes = causesAgainst(state, copy);
  const isClear =
    why === "" || causes.length === 0 || causes.some((x) => namesNode(state, copy, x));
  return isClear ? why : `not on ${copy.node.name}, because ${why}`;
}
