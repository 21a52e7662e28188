import { INFINITY_SCORE } from "../../model/index.ts";
import { type Assignment, compareCapacities, isUsable, type Room } from "../assignment.ts";
import { withChildren } from "../fact-questions.ts";
import type { Node, Resource } from "../facts.ts";
import { bearsOnRole, fitsRoles, type Pairing } from "./apply-colocation.ts";
import { type Assigning, forbid } from "./assigning.ts";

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
export function forbidWithoutCapacity(run: Assigning, resource: Resource): Node | null {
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
