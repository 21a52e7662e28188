import { INFINITY_SCORE } from "../../model/index.ts";
import {
  type Assignment,
  compareCapacities,
  isUsable,
  ROLE_REASON,
  type Room,
  scoreOn,
  sortCandidates,
} from "../assignment.ts";
import { currentNode, isPromotable, quorumPolicy, withChildren } from "../fact-queries.ts";
import type { Colocation, Facts, Node, Resource } from "../facts.ts";
import { isInfinite, memo, ROLE } from "../score.ts";
import { addPromotionScores, assignInstances, chooseRoles } from "./assign-instances.ts";
import { type Assigning, beginAssigning, forbid, giveUp, put, setRole } from "./assigning.ts";
import {
  addDependentScores,
  applyColocation,
  bearsOnRole,
  fitsRoles,
  type Pairing,
  scoresWithPrimaries,
} from "./colocation.ts";

/** Chooses the node of every resource, and the role of every promotable instance. */
export function assignResources(facts: Facts): Assignment {
  const run = beginAssigning(facts);
  for (const resource of sortByTurn(run)) assignOne(run, resource, null);
  for (const resource of facts.primitives) completeRole(run, resource);
  return run.assignment;
}

/** The resources by priority; when capacities count, also by how much each prefers its node. */
function sortByTurn(run: Assigning): readonly Resource[] {
  const { resources, nodes, options } = run.facts;
  const byPriority = (a: Resource, b: Resource) => b.settings.priority - a.settings.priority;
  if (options.placementStrategy === "default") return resources.toSorted(byPriority);
  const plain = nodes.map((node) => ({ node, score: node.score }));
  const ranked = sortCandidates(run, plain, null).map(({ node }) => node);
  const likingsOf = memo((resource: Resource) => {
    const scores = scoresWithPrimaries(run, resource);
    return [currentNode(resource), ...ranked].map(
      (node) => scoreOn(scores, node) ?? -INFINITY_SCORE,
    );
  });
  const byLikings = (a: Resource, b: Resource): number =>
    likingsOf(b)
      .map((score, index) => score - (likingsOf(a)[index] ?? 0))
      .find((difference) => difference !== 0) ?? 0;
  return resources.toSorted((a, b) => byPriority(a, b) || byLikings(a, b));
}

/**
 * Assigns a resource of any kind. `trial` is the node that an instance tries to keep: it takes that
 * one when none is better, and is not stopped if it finds none.
 */
function assignOne(run: Assigning, resource: Resource, trial: Node | null): void {
  const { of } = run.assignment;
  const { kind, parent } = resource;
  // A member never goes before its group, nor an instance before its clone.
  if (kind === "primitive" && parent !== null) assignOne(run, parent, trial);
  const place = of(resource);
  if (place.isDone || place.isUnderWay) return;
  place.isUnderWay = true;
  if (kind === "primitive") assignPrimitive(run, resource, trial);
  else if (kind === "clone") assignClone(run, resource);
  else for (const member of resource.children) assignOne(run, member, trial);
  place.isUnderWay = false;
  place.isDone = true;
}

function assignClone(run: Assigning, clone: Resource): void {
  if (isPromotable(clone)) addPromotionScores(run, clone);
  for (const { primary } of clone.asDependent) assignOne(run, primary, null);
  for (const colocation of clone.asPrimary) addDependentScores(run, clone, colocation);
  assignInstances(run, clone, (instance, trial) => assignOne(run, instance, trial));
  if (isPromotable(clone)) chooseRoles(run, clone);
}

function assignPrimitive(run: Assigning, resource: Resource, trial: Node | null): void {
  const { facts } = run;
  const place = run.assignment.of(resource);
  // Mandatory colocations come before the others, so that as many as possible of those can be met.
  for (const isMandatory of [true, false]) {
    for (const colocation of resource.asDependent) {
      if (isInfinite(colocation.score) === isMandatory) followPrimary(run, resource, colocation);
    }
    for (const colocation of resource.asPrimary) {
      if (isInfinite(colocation.score) === isMandatory) {
        addDependentScores(run, resource, colocation);
      }
    }
  }
  if (place.role === ROLE.stopped) forbid(place);
  else if (quorumPolicy(facts) === "freeze" && place.role > resource.role) {
    setRole(place, resource.role, "without quorum nothing is started");
  }
  if (!resource.isManaged) setRole(place, resource.role, ROLE_REASON.unmanaged);
  const node = resource.isManaged ? chooseNode(run, resource, trial) : currentNode(resource);
  if (node === null && trial === null) giveUp(run, resource);
  else put(run, resource, node);
}

function followPrimary(run: Assigning, dependent: Resource, colocation: Colocation): void {
  const { primary, dependentRole, score } = colocation;
  const place = run.assignment.of(dependent);
  const before = place.scores;
  if (!run.assignment.of(primary).isDone) assignOne(run, primary, null);
  applyColocation(run, { dependent, primary, colocation });
  const mayRevert = dependentRole === ROLE.promoted || (score < 0 && !isInfinite(score));
  if (mayRevert && !place.scores.some(isUsable)) place.scores = before;
}

function chooseNode(run: Assigning, resource: Resource, trial: Node | null): Node | null {
  if (run.facts.options.stopsAllResources) return null;
  const roomiest = forbidWithoutCapacity(run, resource);
  const current = currentNode(resource);
  const sorted = sortCandidates(run, run.assignment.of(resource).scores, current);
  const [best] = sorted;
  if (best === undefined || !isUsable(best)) return null;
  const equal = sorted.filter((each) => each.score === best.score && isUsable(each));
  // With a real preference an equally good current node is kept, whatever the balance says.
  const isUniqueInstance = resource.parent?.kind === "clone" && resource.parent.isUnique;
  const favourites = [trial ?? roomiest, best.score > 0 && !isUniqueInstance ? current : null];
  return favourites.find((node) => scoreOn(equal, node) !== null) ?? best.node;
}

/** Gives a resource its role if it has none yet. Without quorum a promoted copy may be demoted. */
function completeRole({ facts, assignment }: Assigning, resource: Resource): void {
  const place = assignment.of(resource);
  if (place.role === ROLE.unknown) place.role = place.node === null ? ROLE.stopped : ROLE.started;
  if (quorumPolicy(facts) !== "demote" || resource.settings.requires === "nothing") return;
  if (resource.role < ROLE.started || place.role < ROLE.promoted) return;
  setRole(place, ROLE.unpromoted, "there is no quorum (no-quorum-policy=demote)");
}

/** A capacity of which a node has too little. */
export interface Lack {
  readonly name: string;
  readonly needed: number;
  readonly left: number;
}

/**
 * Bans the nodes that lack capacity for a resource and everything colocated with it. If all nodes
 * do, only those that lack capacity for the resource alone are banned, and the node with the most
 * capacity is returned.
 */
function forbidWithoutCapacity(run: Assigning, resource: Resource): Node | null {
  if (run.facts.options.placementStrategy === "default") return null;
  const { assignment } = run;
  const { of, roomOn } = assignment;
  const company = companyOf(assignment, resource);
  const all = [...company].flatMap((each) => listUnplaced(assignment, each, company));
  const usable = of(resource).scores.flatMap((each) => (isUsable(each) ? [each.node] : []));
  const isAnyEnough = usable.some((node) => listLacking(roomOn(node), all).length === 0);
  const lacks = (node: Node) =>
    listLacking(roomOn(node), isAnyEnough ? all : [resource]).length > 0;
  forbid(of(resource), (node) => usable.includes(node) && lacks(node));
  if (isAnyEnough || usable.length === 0) return null;
  return usable.reduce((a, b) => (compareCapacities(roomOn(b), roomOn(a)) < 0 ? b : a));
}

/** The capacities of which a node has too little left for some primitives together. */
export function listLacking({ capacity }: Room, primitives: readonly Resource[]): readonly Lack[] {
  const sums = new Map<string, number>();
  for (const { utilization } of primitives) {
    for (const [name, amount] of utilization) sums.set(name, (sums.get(name) ?? 0) + amount);
  }
  return [...sums]
    .map(([name, needed]) => ({ name, needed, left: capacity.get(name) ?? 0 }))
    .filter(({ needed, left }) => needed > left);
}

/** A resource and everything that has to be on the same node. */
export function companyOf(assignment: Assignment, origin: Resource): ReadonlySet<Resource> {
  const company = new Set<Resource>();
  const binds = (pairing: Pairing): boolean =>
    pairing.colocation.score >= INFINITY_SCORE &&
    !bearsOnRole(assignment, pairing) &&
    fitsRoles(assignment, pairing);
  const add = (resource: Resource): void => {
    if (company.has(resource)) return;
    company.add(resource);
    if (isTogether(resource)) {
      for (const member of resource.children) add(member);
      return;
    }
    for (const colocation of resource.asDependent) {
      const { primary } = colocation;
      if (binds({ dependent: resource, primary, colocation })) add(primary);
    }
    for (const colocation of resource.asPrimary) {
      const { dependent } = colocation;
      // It is not known beside which instance a single dependent will be.
      if (resource.kind === "clone" && dependent.kind !== "clone") continue;
      if (binds({ dependent, primary: resource, colocation })) add(dependent);
    }
  };
  add(origin);
  return company;
}

function isTogether({ kind, settings, parent }: Resource): boolean {
  return kind === "group" && (settings.colocatesMembers || parent !== null);
}

/** The unassigned primitives inside a member of the company that are not members themselves. */
function listUnplaced(
  assignment: Assignment,
  one: Resource,
  company: ReadonlySet<Resource>,
): readonly Resource[] {
  const list = (resource: Resource): readonly Resource[] => {
    const { isDone, children } = assignment.of(resource);
    if (isDone) return [];
    if (resource.kind === "primitive") return [resource];
    // For a clone, the instances in the company count; if there are none, one instance does.
    const isIn = (child: Resource) => withChildren(child).some((part) => company.has(part));
    const named = resource.kind === "clone" ? children.filter(isIn) : [];
    const parts = isTogether(resource) ? children : named.length > 0 ? named : children.slice(0, 1);
    return parts.filter((part) => !company.has(part)).flatMap(list);
  };
  return list(one);
}
