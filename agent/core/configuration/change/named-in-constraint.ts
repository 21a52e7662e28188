import type {
  Constraint,
  LocationRule,
  NodeName,
  ResourceId,
  ResourceSet,
} from "../../model/index.ts";

/** The resources (or tags) that a constraint names, in its order, repeated where repeated. */
export function resourcesNamedIn(constraint: Constraint): readonly ResourceId[] {
  if (constraint.kind === "location") return [constraint.resource];
  if (constraint.kind === "colocation") return [constraint.resource, constraint.withResource];
  if (constraint.kind === "order") return [constraint.first, constraint.then];
  const target = "target" in constraint ? constraint.target : null;
  if (target?.kind === "resource") return [target.resource];
  return setsOf(constraint)?.flatMap(({ resources }) => resources) ?? [];
}

/** The sets of resources that a constraint is about; null when it is not about sets. */
export function setsOf(constraint: Constraint): readonly ResourceSet[] | null {
  if ("sets" in constraint) return constraint.sets;
  if (constraint.kind !== "locationRules" || constraint.target.kind !== "sets") return null;
  return constraint.target.sets;
}

/** The one node that a location constraint names; null for rules and for other constraints. */
export function nodeOf(constraint: Constraint): NodeName | null {
  if (constraint.kind === "location") return constraint.node;
  if (constraint.kind !== "locationRules" || constraint.nodes.kind !== "node") return null;
  return constraint.nodes.node;
}

/** The rules of a location constraint; empty for any constraint without rules. */
export function rulesOf(constraint: Constraint): readonly LocationRule[] {
  if (constraint.kind !== "locationRules" || constraint.nodes.kind !== "rules") return [];
  return constraint.nodes.rules;
}

/** The constraint with other sets; itself when it is not about sets. */
export function withSets(constraint: Constraint, sets: readonly ResourceSet[]): Constraint {
  if ("sets" in constraint) return { ...constraint, sets };
  if (constraint.kind !== "locationRules" || constraint.target.kind !== "sets") return constraint;
  return { ...constraint, target: { kind: "sets", sets } };
}
