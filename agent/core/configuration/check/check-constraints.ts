/** Checks of constraints: their members, and loops of orders. */

import { compareText, sortedText } from "../../../../base/index.ts";
import {
  type Cib,
  type Constraint,
  type Group,
  type LocationRules,
  listPrimitives,
  type NodeName,
  type OrderAction,
  type OrderSets,
  type Problem,
  type ResourceId,
  type ResourceSet,
  withContents,
} from "../../model/index.ts";
import { missingNode, missingResource, namedTwice } from "../change/edit.ts";
import { nodeOf, resourcesNamedIn, setsOf } from "../change/named-in-constraint.ts";
import { checkAttributeName } from "../named-values.ts";
import { quote } from "../near-names.ts";
import { findGroup, findResource, listResources, outermostId } from "../resource-tree.ts";
import { PRIMITIVES_MAX } from "./check-resources.ts";
import { checkCount, checkPattern, checkRule, checkScore } from "./check-rules.ts";

/** Most constraints that one cluster may have. */
export const CONSTRAINTS_MAX = 500;

export const LOCATION_RULES_MAX = 50;

export const RESOURCE_SETS_MAX = 50;

/**
 * Problems of constraints: resources and nodes that do not exist, a resource related to itself or
 * to its container, invalid scores, rules and patterns, orders that form a loop. Colocations may
 * contradict each other: then a resource has no place, which `status` explains.
 */
export function checkConstraints(cib: Cib, nodes: readonly NodeName[]): readonly Problem[] {
  const { constraints } = cib;
  const tooMany = checkCount("constraints", constraints.length, CONSTRAINTS_MAX);
  const problems = [
    ...tooMany,
    ...constraints.flatMap((constraint) => [
      ...checkReferences(cib, constraint, nodes),
      ...checkSelf(cib, constraint),
      ...("score" in constraint ? checkScore(pathOf(constraint), constraint.score) : []),
      ...(constraint.kind === "locationRules" ? checkLocationRules(constraint) : []),
      ...checkPlaceAttribute(constraint),
      ...checkSets(constraint),
    ]),
  ];
  // The search for loops recurses as deep as the chains are long, so it runs only within the
  // limits.
  if (tooMany.length > 0 || listResources(cib).length > 3 * PRIMITIVES_MAX) return problems;
  const orders = constraints.filter((constraint) => checkSelf(cib, constraint).length === 0);
  return [...problems, ...checkOrderLoops(cib, orders)];
}

function checkReferences(
  cib: Cib,
  constraint: Constraint,
  nodes: readonly NodeName[],
): readonly Problem[] {
  const clause = `, but constraint ${constraint.id} names it`;
  const others = new Set([...(cib.tags ?? []), ...(cib.templates ?? [])].map(({ id }) => id));
  const absent = [...new Set(resourcesNamedIn(constraint))].filter(
    (id) => findResource(cib, id) === null && !others.has(id),
  );
  const problems = absent.map((id) => missingResource(cib, id, clause));
  const node = nodeOf(constraint);
  if (node === null || nodes.includes(node)) return problems;
  return [...problems, missingNode(nodes, node, clause)];
}

function checkSelf(cib: Cib, constraint: Constraint): readonly Problem[] {
  if (constraint.kind !== "colocation" && constraint.kind !== "order") return [];
  const [one = "", other = ""] = resourcesNamedIn(constraint);
  const path = pathOf(constraint);
  if (one === other) {
    const expected = `relates ${quote(one)} to itself; name two resources`;
    return [{ code: "self-constraint", path, found: "", expected }];
  }
  const [outer, inner] = isInside(cib, other, one) ? [one, other] : [other, one];
  const clone = outermostId(cib, one);
  if (isInside(cib, inner, outer)) {
    const kind = findResource(cib, outer)?.kind;
    const expected =
      `relates ${quote(inner)} to its own ${kind} ${quote(outer)}, which already places and ` +
      "orders its members";
    return [{ code: "self-constraint", path, found: "", expected }];
  }
  // A resource in a clone has no place of its own: a constraint on it applies to the whole clone.
  if (clone === one || clone !== outermostId(cib, other)) return [];
  const expected = `relates ${quote(one)} to ${quote(other)}, both of clone ${quote(clone)}`;
  return [{ code: "self-constraint", path, found: "", expected }];
}

function isInside(cib: Cib, inner: ResourceId, outer: ResourceId): boolean {
  const found = findResource(cib, outer);
  if (found === null || inner === outer) return false;
  return withContents(found).some(({ id }) => id === inner);
}

function checkLocationRules(constraint: LocationRules): readonly Problem[] {
  const { target, nodes } = constraint;
  const path = pathOf(constraint);
  const problems = target.kind === "pattern" ? checkPattern(`${path} pattern`, target.pattern) : [];
  if (nodes.kind === "node") return [...problems, ...checkScore(path, nodes.score)];
  if (nodes.rules.length === 0) {
    return [...problems, { code: "bad-rule", path, found: "", expected: "has no rule; delete it" }];
  }
  return [
    ...problems,
    ...checkCount(`${path} rules`, nodes.rules.length, LOCATION_RULES_MAX),
    ...nodes.rules.flatMap(({ rule, score }) => [
      ...checkRule(path, rule, "other"),
      ...(typeof score === "number"
        ? checkScore(path, score)
        : checkAttributeName(`${path} score-attribute`, score.attribute)),
    ]),
  ];
}

function checkPlaceAttribute(constraint: Constraint): readonly Problem[] {
  if (!("nodeAttribute" in constraint) || constraint.nodeAttribute === undefined) return [];
  return checkAttributeName(`${pathOf(constraint)} node-attribute`, constraint.nodeAttribute);
}

function checkSets(constraint: Constraint): readonly Problem[] {
  const sets = setsOf(constraint);
  if (sets === null) return [];
  const path = pathOf(constraint);
  if (sets.length === 0) {
    return [{ code: "no-members", path, found: "", expected: "has no set; delete it" }];
  }
  const all = sets.flatMap(({ resources }) => resources);
  const repeated = [...new Set(all.filter((id, index) => all.indexOf(id) < index))];
  return [
    ...checkCount(`${path} sets`, sets.length, RESOURCE_SETS_MAX),
    ...sets.flatMap((set) => checkSet(path, set)),
    ...repeated.map((id) => namedTwice(path, id)),
  ];
}

function checkSet(path: string, { id, resources, score }: ResourceSet): readonly Problem[] {
  const at = `${path} set ${quote(id)}`;
  const expected = "is empty; delete it";
  return [
    ...(resources.length === 0 ? [{ code: "no-members", path: at, found: "", expected }] : []),
    ...(score === null ? [] : checkScore(at, score)),
  ];
}

function pathOf({ id }: Constraint): string {
  return `constraint ${quote(id)}`;
}

/** Most loops that are reported at once: a single wrong constraint can close a great many. */
export const LOOPS_REPORTED_MAX = 5;

const INVERSE = {
  start: "stop",
  stop: "start",
  promote: "demote",
  demote: "promote",
} as const satisfies Record<OrderAction, OrderAction>;

/**
 * A moment in the life of a resource that an order can name. A group has a first and a last one.
 */
interface Moment {
  readonly key: string;
  readonly text: string;
}

/** `to` waits for the moment that the edge leaves, because of `reason`. */
interface Edge {
  readonly to: Moment;
  readonly reason: string;
  /** The constraint that says so; null for the order within a group or a clone. */
  readonly constraint: string | null;
}

type Graph = Map<string, Edge[]>;

/**
 * Problems of orders that wait for each other in a circle: each names the whole chain. Nothing in
 * such a loop could ever start or stop. Orders within groups count, and so does the promotion of a
 * clone's instance after its start; `Serialize` has no direction and does not count. An order of a
 * resource in a clone counts as an order of the whole clone. Constraints other than orders are
 * ignored.
 */
function checkOrderLoops(cib: Cib, constraints: readonly Constraint[]): readonly Problem[] {
  const graph = buildGraph(cib, constraints);
  const loops = new Map<string, readonly Edge[]>();
  const done = new Set<string>();
  for (const key of graph.keys()) {
    if (!done.has(key)) findLoops({ graph, done, loops, path: [] }, key);
  }
  return [...loops.values()].slice(0, LOOPS_REPORTED_MAX).map(renderLoop);
}

interface Search {
  readonly graph: Graph;
  readonly done: Set<string>;
  /** Keyed by constraints, because a symmetrical loop shows up for both start and stop. */
  readonly loops: Map<string, readonly Edge[]>;
  readonly path: { readonly key: string; readonly edge: Edge }[];
}

// Depth first; an edge back to a moment on the path closes a loop. The depth is bounded by the
// number of resources, which `checkCib` limits before it asks for loops.
function findLoops(search: Search, key: string): void {
  for (const edge of search.graph.get(key) ?? []) {
    search.path.push({ key, edge });
    const from = search.path.findIndex((step) => step.key === edge.to.key);
    if (from >= 0) {
      const loop = search.path.slice(from).map((step) => step.edge);
      keepLoop(search, loop);
    } else if (!search.done.has(edge.to.key)) {
      findLoops(search, edge.to.key);
    }
    search.path.pop();
  }
  search.done.add(key);
}

function keepLoop(search: Search, loop: readonly Edge[]): void {
  const constraints = loop.map(({ constraint }) => constraint).filter((id) => id !== null);
  const name = sortedText(new Set(constraints)).join(" ");
  if (!search.loops.has(name)) search.loops.set(name, loop);
}

// The chain is rotated so that it begins with the smallest name, whatever order the orders came in.
function renderLoop(loop: readonly Edge[]): Problem {
  const smallest = loop.reduce(
    (best, edge, index) => (compareText(edge.to.key, loop[best]?.to.key ?? "") < 0 ? index : best),
    0,
  );
  const turned = [...loop.slice(smallest + 1), ...loop.slice(0, smallest + 1)];
  const first = loop[smallest]?.to.text ?? "";
  const steps = turned.map(({ to, reason }) => `then ${to.text} (${reason})`);
  return {
    code: "order-loop",
    path: "order constraints",
    found: `${first}, ${steps.join(", ")}`,
    expected: "this is a loop in which nothing could start; leave out one of these constraints",
  };
}

function buildGraph(cib: Cib, constraints: readonly Constraint[]): Graph {
  const graph: Graph = new Map();
  for (const constraint of constraints) {
    for (const pair of pairsOf(constraint)) addPair(graph, cib, pair);
  }
  for (const resource of cib.resources) {
    if (resource.kind === "group") {
      addGroup(graph, resource, "start");
      addGroup(graph, resource, "stop");
    } else if (resource.kind === "clone") {
      addPromotion(graph, resource.id);
    }
  }
  return graph;
}

/** All of `firsts` before any of `thens`, in both directions of the symmetry. */
interface Pair {
  readonly constraint: string;
  readonly firsts: readonly ResourceId[];
  readonly firstAction: OrderAction;
  readonly thens: readonly ResourceId[];
  readonly thenAction: OrderAction;
  readonly isSymmetrical: boolean;
}

function pairsOf(constraint: Constraint): readonly Pair[] {
  if (constraint.kind === "orderSets") return pairsOfSets(constraint);
  if (constraint.kind !== "order" || constraint.strength === "Serialize") return [];
  const { id, first, then, firstAction, thenAction, isSymmetrical } = constraint;
  return [
    { constraint: id, firsts: [first], firstAction, thens: [then], thenAction, isSymmetrical },
  ];
}

function pairsOfSets({ id, strength, isSymmetrical, sets }: OrderSets): readonly Pair[] {
  const base = { constraint: id, isSymmetrical };
  const within = sets.flatMap((set): readonly Pair[] => {
    if (!set.isSequential || (set.strength ?? strength) === "Serialize") return [];
    const action = set.action ?? "start";
    return set.resources.slice(1).map((resource, index) => ({
      ...base,
      firsts: set.resources.slice(index, index + 1),
      firstAction: action,
      thens: [resource],
      thenAction: action,
    }));
  });
  const between = sets.slice(1).flatMap((set, index): readonly Pair[] => {
    const before = sets[index];
    // When one resource of a set is enough, none of them has to wait for what comes after the set.
    if (before === undefined || strength === "Serialize" || !before.needsAll) return [];
    return [
      {
        ...base,
        firsts: isChain(before) ? before.resources.slice(-1) : before.resources,
        firstAction: before.action ?? "start",
        thens: isChain(set) ? set.resources.slice(0, 1) : set.resources,
        thenAction: set.action ?? "start",
      },
    ];
  });
  return [...within, ...between];
}

/**
 * True when only the ends of the set are bound to other sets: it was explicitly written as
 * sequential.
 */
function isChain({ isSequential, saysSequential }: ResourceSet): boolean {
  return isSequential && saysSequential !== false;
}

function addPair(graph: Graph, cib: Cib, pair: Pair): void {
  const { constraint, firstAction, thenAction, isSymmetrical } = pair;
  const says = { reason: constraint, constraint };
  const firsts = pair.firsts.flatMap((id) => bearersOf(cib, id));
  const thens = pair.thens.flatMap((id) => bearersOf(cib, id));
  for (const first of firsts) {
    for (const then of thens) {
      // A tag may hold the very resource that it is ordered with, which does not wait for itself.
      if (then === first) continue;
      const to = firstMoment(thenAction, then);
      addEdge(graph, lastMoment(cib, firstAction, first), { to, ...says });
      if (!isSymmetrical) continue;
      const back = firstMoment(INVERSE[firstAction], first);
      addEdge(graph, lastMoment(cib, INVERSE[thenAction], then), { to: back, ...says });
    }
  }
}

/** The resources that an id stands for: a tag's members, a template's users, or a clone. */
function bearersOf(cib: Cib, id: ResourceId): readonly ResourceId[] {
  const tag = cib.tags?.find((each) => each.id === id);
  const ofTemplate = listPrimitives(cib).filter(({ template }) => template === id);
  const named = tag?.members ?? ofTemplate.map((primitive) => primitive.id);
  return [...new Set((named.length > 0 ? named : [id]).map((each) => outermostId(cib, each)))];
}

function addGroup(graph: Graph, group: Group, verb: OrderAction): void {
  const members = verb === "start" ? group.members : group.members.toReversed();
  let before = firstMoment(verb, group.id);
  const moments = members.map((member) => firstMoment(verb, member.id));
  for (const to of [...moments, groupDone(verb, group.id)]) {
    addEdge(graph, before, { to, reason: `group ${group.id}`, constraint: null });
    before = to;
  }
}

// An instance is promoted after it has started, and stops after it was demoted.
function addPromotion(graph: Graph, id: ResourceId): void {
  const says = { reason: `clone ${id}`, constraint: null };
  addEdge(graph, firstMoment("start", id), { to: firstMoment("promote", id), ...says });
  addEdge(graph, firstMoment("demote", id), { to: firstMoment("stop", id), ...says });
}

function addEdge(graph: Graph, from: Moment, edge: Edge): void {
  const edges = graph.get(from.key);
  if (edges === undefined) graph.set(from.key, [edge]);
  else edges.push(edge);
}

function firstMoment(verb: OrderAction, id: ResourceId): Moment {
  return { key: `${verb} ${id}`, text: `${verb} ${id}` };
}

function lastMoment(cib: Cib, verb: OrderAction, id: ResourceId): Moment {
  const hasEnd = findGroup(cib, id) !== null && (verb === "start" || verb === "stop");
  return hasEnd ? groupDone(verb, id) : firstMoment(verb, id);
}

function groupDone(verb: OrderAction, id: ResourceId): Moment {
  const word = verb === "start" ? "started" : "stopped";
  return { key: `${verb} ${id} done`, text: `all of ${id} ${word}` };
}
