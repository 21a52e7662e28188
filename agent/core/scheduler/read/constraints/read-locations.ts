import {
  type ConstraintRole,
  type LocationRule,
  type LocationRules,
  renderScore,
  tellOwnConstraint,
} from "../../../model/index.ts";
import { constraintRole, type Targets } from "../../constraint-targets.ts";
import type { Facts, Location, Node, Resource } from "../../facts.ts";
import type { Draft } from "../../memo.ts";
import { ROLE, type Role } from "../../role.ts";
import { readLeadingScore } from "../../score.ts";
import { parametersOn } from "../../values/resource-values.ts";
import { attributeIn, evaluateRule } from "../../values/rules.ts";
import { nodeNamed, type Reading } from "../reading.ts";

/** One resource that a constraint is about, and what it says about this one. */
interface Target {
  readonly resource: Resource;
  readonly role: ConstraintRole | null | undefined;
  /** Absent: the score of the constraint. */
  readonly score?: number | null;
  readonly matched?: readonly string[] | undefined;
}

/** Gives each resource its location constraints, the last one first, and the health of nodes. */
export function readLocations(reading: Reading, targets: Targets): void {
  const strategy = reading.options.nodeHealthStrategy;
  for (const node of reading.nodes.filter(({ healthScore }) => healthScore !== 0)) {
    const { name, healthScore } = node;
    const description = `the health of ${name} counts ${renderScore(healthScore)} (${strategy})`;
    const scores = new Map([[node, healthScore]]);
    for (const resource of reading.resources) {
      if (healthScore < 0 && resource.settings.allowsUnhealthyNodes) continue;
      add(resource, { id: strategy, role: ROLE.unknown, discovery: "always", scores, description });
    }
  }
  for (const constraint of reading.cib.constraints) {
    if (constraint.kind === "location") {
      const { resource, node, score } = constraint;
      const target = { kind: "resource", resource } as const;
      const nodes = { kind: "node", node, score } as const;
      addConstraint(reading, targets, { ...constraint, kind: "locationRules", target, nodes });
    } else if (constraint.kind === "locationRules") {
      addConstraint(reading, targets, constraint);
    }
  }
}

function add(resource: Draft<Resource>, location: Location): void {
  resource.locations = [location, ...resource.locations];
}

function addConstraint(reading: Reading, targets: Targets, constraint: LocationRules): void {
  const { id, nodes, discovery = "always" } = constraint;
  for (const target of listTargets(reading, targets, constraint)) {
    if (nodes.kind === "node") {
      const node = nodeNamed(reading, nodes.node);
      if (node === null) continue;
      const score = target.score ?? nodes.score;
      const [role, description] = [locationRole(target.role), describeScore(id, score)];
      add(target.resource, { id, role, discovery, scores: new Map([[node, score]]), description });
      continue;
    }
    for (const each of nodes.rules) {
      const { rule, score } = each;
      const description =
        typeof score === "number"
          ? `${describeScore(id, score)} by rule ${rule.id}`
          : `location constraint ${id} gives it the score in attribute ${score.attribute}`;
      const role = locationRole(each.role ?? target.role);
      const scores = scoreByRule(reading, target, each);
      add(target.resource, { id: rule.id, role, discovery, scores, description });
    }
  }
}

/** The nodes that fulfil a rule; one whose attribute for the score is no score is left out. */
function scoreByRule(
  reading: Reading,
  { resource, matched }: Target,
  { rule, score }: LocationRule,
): Location["scores"] {
  const scores = new Map<Node, number>();
  for (const node of reading.nodes) {
    const [{ attributes }, { meta }] = [node, resource];
    const parameters = parametersOn(reading, resource, node);
    const context = { ...reading.context, attributes, parameters, meta, matched };
    if (!evaluateRule(rule, context)) continue;
    const isPlain = typeof score === "number";
    const value = isPlain ? score : readLeadingScore(attributeIn(context, score.attribute), null);
    if (value !== null) scores.set(node, value);
  }
  return scores;
}

function listTargets(facts: Facts, { expand }: Targets, constraint: LocationRules): Target[] {
  const { target, role } = constraint;
  if (target.kind === "resource") {
    return expand([target.resource]).map((resource) => ({ resource, role }));
  }
  if (target.kind === "sets") {
    return target.sets.flatMap(({ resources, score, ...set }) =>
      expand(resources).map((resource) => ({ resource, role: set.role ?? role, score })),
    );
  }
  const pattern = compilePattern(target.pattern);
  return facts.resources.flatMap((resource) => {
    const matched = pattern?.exec(resource.id)?.map((part) => part ?? "");
    const fits = pattern !== null && (matched === undefined) === target.isInverted;
    return fits ? [{ resource, role, matched }] : [];
  });
}

/** Null for a text that is no pattern. */
function compilePattern(text: string): RegExp | null {
  try {
    return new RegExp(text);
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/** A promoted resource is unpromoted first, so a constraint for that role counts for every role. */
function locationRole(role: Target["role"]): Role {
  return role === "Unpromoted" ? ROLE.unknown : constraintRole(role);
}

function describeScore(id: string, score: number): string {
  const verb = score < 0 ? "forbids" : "prefers";
  return tellOwnConstraint(id) ?? `location constraint ${id} ${verb} it (${renderScore(score)})`;
}
