/** Colocations that cannot all hold: two resources that have to be together and apart. */
import {
  type Cib,
  INFINITY_SCORE,
  primitivesOf,
  type ResourceId,
  type ResourceSet,
  withContents,
} from "../../../agent/core/model/index.ts";
import { errorOf, type PlacedFinding } from "./finding.ts";

/** Two resources that must run together, or apart. `by` names the constraint or group. */
interface Bond {
  readonly one: ResourceId;
  readonly other: ResourceId;
  readonly by: string;
}

/** One finding for each pair that must run apart but is bound together, directly or indirectly. */
export function verifyColocations(cib: Cib): readonly PlacedFinding[] {
  const bonds = listBonds(cib);
  return bonds.apart.flatMap(({ one, other, by }) => {
    const chain = findChain(bonds.together, one, other);
    if (chain === null) return [];
    const demands = [...new Set(chain.map((bond) => bond.by))].join(", ");
    const expected = `impossible: ${one} and ${other} have to run together (${demands})`;
    const found = `keeps ${one} apart from ${other}`;
    return [errorOf("colocation-contradiction", { path: by, found, expected })];
  });
}

function listBonds(cib: Cib): {
  readonly together: readonly Bond[];
  readonly apart: readonly Bond[];
} {
  const together: Bond[] = [];
  const apart: Bond[] = [];
  const add = (
    one: ResourceId,
    other: ResourceId,
    { score, by }: { score: number; by: string },
  ) => {
    // A cloned resource runs on several nodes, so it can be beside both resources.
    if (isCloned(cib, one) || isCloned(cib, other)) return;
    if (score >= INFINITY_SCORE) together.push({ one, other, by });
    if (score <= -INFINITY_SCORE) apart.push({ one, other, by });
  };
  for (const constraint of cib.constraints) {
    const by = `constraint ${constraint.id}`;
    if (constraint.kind === "colocation") {
      const { resource, withResource, score, role, withRole, nodeAttribute } = constraint;
      const isPlain = role === undefined && withRole === undefined && nodeAttribute === undefined;
      if (isPlain) add(resource, withResource, { score, by });
    }
    if (constraint.kind !== "colocationSets" || constraint.nodeAttribute !== undefined) continue;
    for (const set of constraint.sets) {
      if (set.role !== null || !set.isSequential) continue;
      for (const [one, other] of neighbours(set)) {
        add(one, other, { score: set.score ?? constraint.score, by });
      }
    }
  }
  for (const resource of cib.resources) {
    if (resource.kind !== "group") continue;
    for (const { id } of primitivesOf(resource)) {
      together.push({ one: id, other: resource.id, by: `group ${resource.id}` });
    }
  }
  return { together, apart };
}

function neighbours({ resources }: ResourceSet): readonly (readonly [ResourceId, ResourceId])[] {
  return resources.slice(1).flatMap((resource, index) => {
    const before = resources[index];
    return before === undefined ? [] : [[before, resource] as const];
  });
}

function isCloned(cib: Cib, id: ResourceId): boolean {
  const top = cib.resources.find((each) => withContents(each).some((inner) => inner.id === id));
  return top?.kind === "clone";
}

/** The bonds that lead from one resource to another; null: they are not bound. */
function findChain(
  bonds: readonly Bond[],
  from: ResourceId,
  to: ResourceId,
): readonly Bond[] | null {
  const reached = new Map<ResourceId, readonly Bond[]>([[from, []]]);
  // Breadth first: the loop also visits the entries that it adds.
  for (const [id, chain] of reached) {
    if (id === to) return chain;
    for (const bond of bonds) {
      const next = bond.one === id ? bond.other : bond.other === id ? bond.one : null;
      if (next === null || reached.has(next)) continue;
      reached.set(next, [...chain, bond]);
    }
  }
  return null;
}
