/** Reads the constraints of location and colocation. */

import { compareText } from "../../../../base/index.ts";
import {
  type ColocationConstraint,
  type ColocationSets,
  type ConstraintRole,
  INFINITY_SCORE,
  type LocationRule,
  type LocationRules,
  type ResourceSet,
  readLeadingScore,
  renderScore,
  tellOwnConstraint,
} from "../../model/index.ts";
import { constraintRole, type Targets } from "../fact-queries.ts";
import type { Colocation, Facts, Location, Node, Resource } from "../facts.ts";
import { type Draft, memo, ROLE, type Role } from "../score.ts";
import { attributeIn, evaluateRule, parametersOn } from "../values/resource-values.ts";
import { nodeNamed, type Reading } from "./reading.ts";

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

/** The end of a colocation that a resource is. */
type Side = "dependent" | "primary";

/** A set of a constraint, with the resources that it names. */
interface FoundSet extends ResourceSet {
  readonly members: readonly Resource[];
}

const PLAIN = { attribute: "#uname", isInternal: false } as const;

/**
 * Gives each resource its colocations: the configured ones, the chains of groups, and the ties to
 * containers. One with a score of 0, or of a resource with itself, is ignored.
 */
export function readColocations(reading: Reading, targets: Targets): void {
  const configured = reading.cib.constraints.flatMap((constraint) => {
    if (constraint.kind === "colocation") return ofPair(targets, constraint);
    return constraint.kind === "colocationSets" ? ofSets(targets, constraint) : [];
  });
  reading.colocations = [...configured, ...listInternal(reading)].filter(
    ({ score, dependent, primary }) => score !== 0 && dependent !== primary,
  );
  for (const side of ["dependent", "primary"] as const) {
    const ownOf = memo((_resource: Resource): Colocation[] => []);
    for (const colocation of reading.colocations) ownOf(colocation[side]).unshift(colocation);
    for (const resource of reading.resources) handDown(resource, { side, ownOf }, []);
  }
}

/** The colocations of one side as they were made, the last one first. */
interface Lists {
  readonly side: Side;
  readonly ownOf: (resource: Resource) => readonly Colocation[];
}

/** Gives a resource its own colocations and `inherited`, and its children their share of them. */
function handDown(resource: Draft<Resource>, lists: Lists, inherited: readonly Colocation[]): void {
  const { side, ownOf } = lists;
  const { children } = resource;
  const own = ownOf(resource);
  // The configured colocations of single members concern the whole group.
  const ofMembers: Colocation[] = [];
  for (const member of resource.kind === "group" ? children : []) {
    for (const each of ownOf(member)) if (!each.isInternal) ofMembers.push(each);
  }
  const other = side === "dependent" ? "primary" : "dependent";
  const sorted = inherited.concat(ofMembers).reverse().concat(own);
  if (sorted.length > 1) sorted.sort((a, b) => compareEnds(a[other], b[other]));
  resource[side === "dependent" ? "asDependent" : "asPrimary"] = sorted;
  // A group is placed by its first member; a resource that depends on it follows the last one.
  const speaker = children.at(side === "dependent" ? 0 : -1);
  let isBroken = false;
  for (const child of children) {
    let share = own;
    if (resource.kind === "group" && child === speaker) {
      share = [...own, ...inherited, ...ofMembers.filter((each) => each[side] !== child)];
    } else if (resource.kind === "group") {
      share = own.filter(({ score }) => isBroken && score === INFINITY_SCORE);
    }
    handDown(child, lists, share);
    // An unmanaged member breaks the chain, so the later ones need the group's ties themselves.
    isBroken ||= side === "dependent" && !child.isManaged;
  }
}

const KIND_RANK = { primitive: 0, group: 1, clone: 2 } as const;

/** Higher priority first, then clones before groups before primitives, then by id. */
function compareEnds(a: Resource, b: Resource): number {
  return (
    b.settings.priority - a.settings.priority ||
    KIND_RANK[b.kind] - KIND_RANK[a.kind] ||
    Number(b.clone?.isPromotable === true) - Number(a.clone?.isPromotable === true) ||
    compareText(a.id, b.id)
  );
}

/** The ties of resources to their containers, and of members to the ones before them. */
function listInternal({ primitives }: Facts): readonly Colocation[] {
  const ties: Colocation[] = [];
  for (const [index, dependent] of primitives.entries()) {
    const { container, parent, settings } = dependent;
    const tie = (id: string, primary: Resource, isInfluential: boolean): void => {
      const [dependentRole, primaryRole, score] = [ROLE.unknown, ROLE.unknown, INFINITY_SCORE];
      const { attribute } = PLAIN;
      ties.push({
        id,
        dependent,
        primary,
        dependentRole,
        primaryRole,
        score,
        isInfluential,
        attribute,
        isInternal: true,
      });
    };
    if (container !== null && dependent.isManaged) {
      tie(`container:${container.id}`, container, true);
    }
    const previous = primitives[index - 1];
    const isChained = parent?.kind === "group" && parent.settings.colocatesMembers;
    if (isChained && previous?.parent === parent) {
      tie(`group:${parent.id}`, previous, settings.isCritical);
    }
  }
  return ties;
}

function ofPair({ find, expand }: Targets, constraint: ColocationConstraint): Colocation[] {
  const { id, score, resource, withResource, influence } = constraint;
  // Between two tags it would be unclear which resource follows which.
  if (find(resource) === null && find(withResource) === null) return [];
  return expand([resource]).flatMap((dependent) =>
    expand([withResource]).map((primary) => ({
      id,
      dependent,
      primary,
      dependentRole: constraintRole(constraint.role),
      primaryRole: constraintRole(constraint.withRole),
      score,
      isInfluential: influence ?? dependent.settings.isCritical,
      attribute: constraint.nodeAttribute ?? PLAIN.attribute,
      isInternal: false,
    })),
  );
}

/** The colocations inside each set, and those of each set with the one after it. */
function ofSets({ expand }: Targets, constraint: ColocationSets): Colocation[] {
  const sets = constraint.sets.map((set) => ({ ...set, members: expand(set.resources) }));
  return sets.flatMap((set, index) => {
    const previous = sets[index - 1];
    const between = previous === undefined ? [] : betweenSets(constraint, previous, set);
    return [...withinSet(constraint, set), ...between];
  });
}

function withinSet(constraint: ColocationSets, set: FoundSet): Colocation[] {
  if (!set.isSequential) return [];
  const [role, score] = [constraintRole(set.role), set.score ?? constraint.score];
  const base = { ...PLAIN, id: set.id, score, dependentRole: role, primaryRole: role };
  return set.members.flatMap((member, index) => {
    // Members that go together make a chain; of those that keep apart, every two do.
    const others = set.members.slice(score > 0 ? Math.max(0, index - 1) : 0, index);
    const isInfluential = constraint.influence ?? member.settings.isCritical;
    return others.map((other) => {
      const isTurned = score > 0 && set.ordering === "listed";
      const [dependent, primary] = isTurned ? [other, member] : [member, other];
      return { ...base, dependent, primary, isInfluential };
    });
  });
}

/** A sequential set depends on the next set by its first member, and is depended on at its last. */
function betweenSets(constraint: ColocationSets, first: FoundSet, next: FoundSet): Colocation[] {
  const { id, score, influence } = constraint;
  const [dependentRole, primaryRole] = [constraintRole(first.role), constraintRole(next.role)];
  const base = { ...PLAIN, id, score, dependentRole, primaryRole };
  const dependents = first.isSequential ? first.members.slice(0, 1) : first.members;
  const primaries = next.isSequential ? next.members.slice(-1) : next.members;
  return dependents.flatMap((dependent) => {
    const isInfluential = influence ?? dependent.settings.isCritical;
    return primaries.map((primary) => ({ ...base, dependent, primary, isInfluential }));
  });
}
