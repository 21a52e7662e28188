/**
 * The scheduler's decisions with their reasons: why a resource has its node, and an instance its
 * role.
 */

import { sortedText } from "../../../../base/index.ts";
import {
  type ActiveRole,
  type Decision,
  type ImpliedAction,
  INFINITY_SCORE,
  isOwnConstraint,
  KEPT_BY,
  type PlaceCause,
  type PromotionExplanation,
  type PromotionScore,
  type ResourceId,
  readLeadingScore,
  renderScore,
} from "../../model/index.ts";
import { promotedLocations, promotionAttribute } from "../assign/assign-instances.ts";
import { companyOf, listLacking } from "../assign/assign-resources.ts";
import {
  type Assigned,
  type Assignment,
  isUsable,
  nextRole,
  placesOf,
  ROLE_REASON,
  scoreOn,
} from "../assignment.ts";
import {
  currentNode,
  failureOn,
  instanceOf,
  isAvailable,
  isPromotable,
  namesOf,
  primitivesIn,
  renderRole,
  topOf,
  withParents,
} from "../fact-queries.ts";
import {
  type Colocation,
  type Copy,
  type Entry,
  type Facts,
  type Node,
  type Resource,
  WHY_REMOVED,
} from "../facts.ts";
import type { Action } from "../operations.ts";
import type { Plan } from "../order/order-actions.ts";
import { addScores, isInfinite, memo, ROLE } from "../score.ts";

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

/** The state of the cluster before a plan, or after it. */
export interface Activity {
  /** The nodes on which a primitive is active, with its role there. */
  readonly rolesOf: (resource: Resource) => ReadonlyMap<Node, ActiveRole>;
  /** Nodes on which the plan has started or stopped it, or changed its role: failures are over. */
  readonly renewedOn: (resource: Resource) => readonly Node[];
  /** Nodes that have been fenced or have left. */
  readonly gone: readonly Node[];
  readonly implied: readonly ImpliedAction[];
}

const UNDER_WAY: Readonly<Record<string, ActiveRole>> = {
  start: "Starting",
  stop: "Stopping",
  promote: "Promoting",
  demote: "Demoting",
  migrate_to: "Migrating",
  migrate_from: "Migrating",
};

/** Operations after which a failure is over: the next plan would find a success after it. */
const RENEWING: readonly string[] = ["start", "stop", "promote", "demote"];

export const PRESENT: Activity = {
  rolesOf: (resource) => rolesAs(resource, UNDER_WAY[resource.pending?.task ?? ""]),
  renewedOn: () => [],
  gone: [],
  implied: [],
};

/** The state when everything in a plan has succeeded, and what is under way now has ended. */
export function carryOut({ facts, inputs }: Plan): Activity {
  const rolesOf = memo(rolesAs);
  const renewedOn = memo((_resource: Resource): Node[] => []);
  const lasting = listLastingStarts(facts);
  const gone: Node[] = [];
  const implied: ImpliedAction[] = [];
  for (const { resource, node, task, fencing, isPoint } of inputs.keys()) {
    if (node === null) continue;
    const isFenced = fencing !== null && fencing.method !== "on";
    if (isFenced || task === "do_shutdown") gone.push(node);
    if (isFenced) for (const each of facts.primitives) rolesOf(each).delete(node);
    if (resource?.kind !== "primitive") continue;
    const starts = task === "start" || task === "migrate_from";
    if (
      starts ||
      (task === "stop" && lasting.some((x) => x.resource === resource && x.node === node))
    ) {
      rolesOf(resource).set(node, renderRole(resource, ROLE.started));
    } else if (task === "stop") rolesOf(resource).delete(node);
    else if (task === "promote") rolesOf(resource).set(node, "Promoted");
    else if (task === "demote") rolesOf(resource).set(node, "Unpromoted");
    if (RENEWING.includes(task)) renewedOn(resource).push(node);
    if (isPoint && (task === "start" || task === "stop" || task === "demote")) {
      implied.push({ operation: task, resource: shownId(resource), node: node.name });
    }
  }
  return { rolesOf, renewedOn, gone, implied };
}

/** The id under which people know an instance: its number matters only where instances differ. */
export function shownId({ isUnique, id, baseId }: Resource): string {
  return isUnique ? id : baseId;
}

function rolesAs(
  resource: Resource,
  word = renderRole(resource, resource.role),
): Map<Node, ActiveRole> {
  return new Map(resource.runningOn.map((node) => [node, word]));
}

/** Stands in simulated histories of Pacemaker where a real one names the controller. */
const SIMULATED = /^-?\d+:(?!-1:)-?\d+:\d+:x{8}-/;

/**
 * In a history of Pacemaker a start under way that has no call id yet stays under way whatever is
 * done meanwhile: only its own result replaces it, or what the same controller did later.
 */
function listLastingStarts({ histories }: Facts): readonly Copy[] {
  const isLasting = (entry: Entry): boolean => {
    const { callId, pacemaker } = entry.record;
    const isOpen = entry.task === "start" && callId < 0 && entry.isUnderWay;
    return isOpen && pacemaker !== undefined && !SIMULATED.test(pacemaker.transitionKey ?? "");
  };
  return histories.filter(({ entries }) => entries.some(isLasting));
}

/** One thing that speaks for or against a node. */
export function cause(kind: PlaceCause["kind"], text: string, id = ""): PlaceCause {
  return { kind, id, text };
}

export function isPossible({ assignment }: Assigned, { resource, node }: Copy): boolean {
  return isUsable({ node, score: scoreOn(assignment.of(resource).scores, node) ?? -1 });
}

export function causesFor({ assignment }: Assigned, copy: Copy): readonly PlaceCause[] {
  const { resource, node } = copy;
  const causes = listLocations(copy, 1);
  for (const { id, primary, primaryRole, score, isInternal } of placeColocations(resource)) {
    if (score <= 0 || isInternal || !placesOf(assignment, primary, primaryRole).includes(node)) {
      continue;
    }
    causes.push(cause("company", `it runs beside ${shownId(primary)}`, id));
  }
  const { stickiness } = resource.settings;
  if (stickiness > 0 && resource.runningOn.includes(node)) {
    const text = `resource-stickiness ${renderScore(stickiness)} keeps it there`;
    causes.push(cause("stickiness", text, "resource-stickiness"));
  }
  return distinct(causes);
}

/** Causes that rule a node out or speak against it: its state first, then everything else. */
export function causesAgainst(state: Assigned, copy: Copy): readonly PlaceCause[] {
  const { resource, node } = copy;
  const { name } = node;
  const unavailable = describeUnavailable(node);
  if (unavailable !== "") return [cause("node", `${name} ${unavailable}`, name)];
  const score = scoreOn(state.assignment.of(resource).scores, node);
  if (score === null) {
    const text = `symmetric-cluster is off and no location constraint names ${name}`;
    return [cause("property", text, "symmetric-cluster")];
  }
  const causes = listLocations(copy, -1);
  if (node.score < 0) {
    causes.push(cause("node", `the score of ${name} is ${renderScore(node.score)}`, name));
  }
  if (resource.lock !== null && resource.lock.node !== node) {
    causes.push(cause("property", resource.lock.reason, "shutdown-lock"));
  }
  for (const { bans } of withParents(resource)) {
    for (const ban of bans) {
      if (ban.node === node && ban.reason) causes.push(cause("failure", ban.reason));
    }
  }
  if (score >= 0) return distinct(causes);
  const failure = failureOn(resource, node);
  if (failure !== undefined && causes.length === 0) causes.push(cause("failure", failure.words));
  causes.push(...companyAgainst(state, copy));
  const sibling = siblingOn(state, copy);
  if (sibling !== undefined) {
    causes.push(
      cause("company", `another instance of ${resource.baseId} is on ${name}`, sibling.id),
    );
  }
  return causes.length === 0 ? capacityAgainst(state, copy) : distinct(causes);
}

/** True for a cause against a node whose words name a node. */
function namesNode({ assignment }: Assigned, copy: Copy, { kind, id }: PlaceCause): boolean {
  if (kind === "constraint") return isOwnConstraint(id);
  const bond = copy.resource.asDependent.find((each) => kind === "company" && each.id === id);
  if (bond === undefined) return true;
  return bond.score > 0 && placesOf(assignment, bond.primary, bond.primaryRole).length > 0;
}

/** Another instance of the same clone, which takes the place on a node. */
function siblingOn({ assignment }: Assigned, { resource, node }: Copy): Resource | undefined {
  const instance = instanceOf(resource);
  if (!instance?.parent || assignment.of(resource).node === node) return undefined;
  const siblings = assignment.of(instance.parent).children;
  return siblings.find((each) => each !== instance && placesOf(assignment, each).includes(node));
}

function describeUnavailable(node: Node): string {
  if (node.isUnclean) return `has to be fenced (${node.uncleanReason})`;
  if (node.isHeld && !node.hasLeftActive) return "cannot be reached and may still run resources";
  if (node.isPending) return "has joined but is not ready yet";
  if (!node.isOnline) return "is offline";
  if (node.isInMaintenance) return "is in maintenance";
  if (node.isLeaving) return "is leaving";
  return node.isStandby ? `is ${node.standbyReason}` : "";
}

/** Constraints of the promoted role affect the promotion alone, here and in `placeColocations`. */
function listLocations({ resource, node }: Copy, sign: 1 | -1): PlaceCause[] {
  const causes: PlaceCause[] = [];
  for (const { locations } of withParents(resource)) {
    for (const { id, role, scores, description } of locations) {
      const counts = role !== ROLE.promoted && (scores.get(node) ?? 0) * sign > 0;
      if (counts) causes.push(cause("constraint", description, id));
    }
  }
  return causes;
}

function placeColocations({ asDependent }: Resource): readonly Colocation[] {
  return asDependent.filter(({ dependentRole }) => dependentRole !== ROLE.promoted);
}

function companyAgainst({ assignment }: Assigned, { resource, node }: Copy): readonly PlaceCause[] {
  return placeColocations(resource).flatMap(({ id, primary, primaryRole, score, isInternal }) => {
    const places = placesOf(assignment, primary, primaryRole);
    const [name, runs] = [shownId(primary), primaryRole === ROLE.promoted ? "is promoted" : "runs"];
    if (score <= -INFINITY_SCORE && places.includes(node)) {
      return [cause("company", `it must stay apart from ${name}, which ${runs} there`, id)];
    }
    // Nothing can run beside a group that lacks its last member.
    const isChain = primary.kind === "group" && primary.settings.colocatesMembers;
    const last = isChain ? primary.children.at(-1) : undefined;
    const isWhole = last === undefined || placesOf(assignment, last).length > 0;
    if (score < INFINITY_SCORE || (places.includes(node) && isWhole)) return [];
    const isMember = isInternal && primary !== resource.container;
    const bond = isMember ? "it belongs to the same group as" : "it must run beside";
    const there = isWhole
      ? `${runs} on ${sortedText(namesOf(places)).join(" and ")}`
      : "does not run as a whole";
    const where = places.length === 0 ? `${runs} nowhere` : there;
    return [cause("company", `${bond} ${name}, which ${where}`, id)];
  });
}

/**
 * Capacities of which a node has too little for a resource and all that must run beside it, with
 * the numbers. Capacity that they already have there counts as free.
 */
function capacityAgainst(
  { assignment }: Assigned,
  { resource, node }: Copy,
): readonly PlaceCause[] {
  const company = [...new Set([...companyOf(assignment, resource)].flatMap(primitivesIn))];
  const lackingFor = (all: readonly Resource[]) =>
    listLacking(
      assignment.roomOn(node),
      all.filter((each) => assignment.of(each).node !== node),
    );
  const [together, alone] = [lackingFor(company), lackingFor([resource])];
  if (together.length === 0) return [];
  const others = company.filter((each) => each !== resource && each.utilization.size > 0);
  const names = [...new Set(others.map(shownId))].join(", ");
  // The resource alone is enough of a reason where it does not fit by itself.
  const beside = alone.length > 0 ? "" : ` and the resources that must run beside it (${names})`;
  const amounts = (alone.length > 0 ? alone : together)
    .map(({ name, needed, left }) => `${name}: ${needed} needed, ${left} left`)
    .join(", ");
  const text = `${node.name} does not have enough capacity for ${shownId(resource)}${beside}`;
  return [cause("capacity", `${text}: ${amounts}`, node.name)];
}

function distinct(causes: readonly PlaceCause[]): readonly PlaceCause[] {
  return causes.filter(({ text }, index) => causes.findIndex((x) => x.text === text) === index);
}

/** A cause, and its share of a promotion score; below 1 it speaks against the promotion. */
interface Weighed extends PlaceCause {
  readonly score: number;
}

/** Reasons that are given where scores alone have decided. */
const BY_SCORE: readonly string[] = ["", ROLE_REASON.best, ROLE_REASON.notBest];

/** Explains why an instance of a promotable clone is promoted, or is not; null: it is none. */
export function explainPromotion(plan: Plan, resource: Resource): PromotionExplanation | null {
  const { assignment } = plan;
  const { node, role, reason } = assignment.of(resource);
  const instance = instanceOf(resource);
  const score = instance && assignment.of(instance).promotion?.score;
  if (instance === null || typeof score !== "number" || !node || role === ROLE.stopped) return null;
  const isPromoted = role === ROLE.promoted;
  const copy = { resource: instance, node };
  const said = [...wordsOfAgents(copy), ...wordsOfLocations(copy)];
  const decided = { ...cause("configuration", reason), score: Number(isPromoted) };
  const all = [
    ...(BY_SCORE.includes(reason) ? [] : [decided]),
    ...said,
    ...surplusOf(copy, said, score),
    ...wordsOfColocations(assignment, copy),
    ...(isPromoted || score < 0 ? [] : listRivals(assignment, instance, score)),
  ];
  const causes = (isFor: boolean): readonly PlaceCause[] =>
    all
      .filter((each) => each.score > 0 === isFor)
      .map(({ kind, text, id }) => cause(kind, text, id));
  return {
    node: node.name,
    score,
    isPromoted,
    speaksFor: causes(true),
    speaksAgainst: causes(false),
  };
}

/** Of each instance of a promotable clone: where it is, and the score that decided its role. */
export function describePromotions({
  facts,
  assignment,
}: Plan): Record<ResourceId, PromotionScore> {
  const ranked = facts.resources
    .flatMap(({ children }) => children)
    .flatMap((instance) => {
      const { promotion } = assignment.of(instance);
      return promotion ? [[instance.id, { ...promotion, node: promotion.node?.name ?? null }]] : [];
    });
  return Object.fromEntries(ranked);
}

/** Promotion scores that the agents have set on the node; without one no instance is promoted. */
function wordsOfAgents({ resource: instance, node }: Copy): readonly Weighed[] {
  return primitivesIn(instance).flatMap((part) => {
    const name = promotionAttribute(part, node);
    const score = readLeadingScore(node.attributes.get(name ?? ""), 0);
    const text =
      name === undefined
        ? `the agent has set no promotion score on ${node.name}`
        : `the agent's promotion score on ${node.name} is ${renderScore(score)}`;
    return name || part === instance ? [{ ...cause("configuration", text, name), score }] : [];
  });
}

function wordsOfLocations({ resource, node }: Copy): readonly Weighed[] {
  return promotedLocations(resource).flatMap(({ id, description, scores }) => {
    const score = scores.get(node) ?? 0;
    return score === 0 ? [] : [{ ...cause("constraint", description, id), score }];
  });
}

/** The score that the clone's own scores, and colocations with its promoted role, have added. */
function surplusOf({ resource, node }: Copy, said: readonly Weighed[], total: number): Weighed[] {
  // If no agent has set a score, an instance begins below zero.
  const start = said.some(({ id }) => id.startsWith("master-")) ? 0 : -1;
  const rank = said.reduce((sum, { score }) => addScores(sum, score), start);
  const score = addScores(total, -rank);
  if (isInfinite(total) || isInfinite(rank) || rank < 0 || score === 0) return [];
  const scores = `the other scores of ${shownId(topOf(resource))} on ${node.name}`;
  const text = `${scores} ${score > 0 ? "add" : "subtract"} ${renderScore(Math.abs(score))}`;
  return [{ ...cause("company", text), score }];
}

/** Resources that it must, or must not, run beside once it is promoted. */
function wordsOfColocations(assignment: Assignment, { resource, node }: Copy): readonly Weighed[] {
  return resource.asDependent.flatMap(({ id, primary, primaryRole, dependentRole, score }) => {
    const isThere = placesOf(assignment, primary, primaryRole).includes(node);
    if (dependentRole !== ROLE.promoted || !isInfinite(score) || (score < 0 && !isThere)) return [];
    const bond = score > 0 ? "must run beside" : "must stay apart from";
    const where = isThere ? "is there" : "is not there";
    const text = `the promoted instance ${bond} ${shownId(primary)}, which ${where}`;
    return [{ ...cause("company", text, id), score: isThere ? score : 0 }];
  });
}

/** Instances that were promoted in its place. */
function listRivals(assignment: Assignment, instance: Resource, own: number): readonly Weighed[] {
  return assignment.of(topOf(instance)).children.flatMap((rival) => {
    if (rival === instance || nextRole(assignment, rival) !== ROLE.promoted) return [];
    const { node, score = 0 } = assignment.of(rival).promotion ?? {};
    const comparison = score > own ? `more than ${renderScore(own)} here` : "as much";
    const text = `${rival.id} on ${node?.name} has ${renderScore(score)}, ${comparison}`;
    return [{ ...cause("company", text, rival.id), score: 0 }];
  });
}
