/** Changes of constraints, with their sets and rules. */
import {
  type ChangeOf,
  type Cib,
  CONSTRAINT_OPTIONS,
  type ColocationConstraint,
  type ColocationSets,
  type Constraint,
  INFINITY_SCORE,
  type LocationConstraint,
  type LocationRule,
  type LocationRuleInput,
  type LocationRules,
  type OrderConstraint,
  type OrderSets,
  type Problem,
  type ResourceSet,
  type ResourceSetInput,
  type Rule,
  renderScore,
  SET_ORDERINGS,
} from "../../model/index.ts";
import { freeId, type IdMaker, idMaker } from "../listed-ids.ts";
import { optionWords } from "../named-values.ts";
import { quote, renderNearNames } from "../near-names.ts";
import { findResource } from "../resource-tree.ts";
import { readText } from "../value-types.ts";
import {
  checkGivenId,
  checkOutsideClones,
  isPromotableAction,
  isPromotableRole,
  warnOfPromotion,
  wordReader,
} from "./constraint-words.ts";
import { type Edit, edited, missingId, namesResource, refuse, removeConstraints } from "./edit.ts";
import { forgetInTags, shrinkSets } from "./forget-mentions.ts";
import { rulesOf, setsOf } from "./named-in-constraint.ts";

/** Prefix of the ids of the constraints that `move` and `ban` create. */
export const COMMAND_PREFIX = "cli-";

/**
 * Sets the score of a resource, or of all that match a pattern, on a node. An earlier preference
 * for the same resource and node is replaced, with a note; constraints of `move` and `ban` stay.
 */
export function addLocation(cib: Cib, change: ChangeOf<"addLocation">): Edit {
  const { resource, node, isPattern = false } = change;
  const path = `location of ${quote(resource)} on ${quote(node)}`;
  const problems: Problem[] = [];
  const read = wordReader(path, problems);
  const score = read.score(change.score);
  const options = read.options(CONSTRAINT_OPTIONS.location, change);
  const isReplaced = (constraint: Constraint): boolean => isSameLocation(constraint, change);
  const old = cib.constraints.filter(isReplaced);
  const constraints = cib.constraints.filter((constraint) => !isReplaced(constraint));
  const free: Cib = { ...cib, constraints };
  problems.push(...checkGivenId(free, path, change.id));
  if (!isPattern) problems.push(...checkOutsideClones(cib, [resource]));
  const id = change.id ?? freeId(free, `location-${resource}-${node}-${renderScore(score)}`);
  const constraint: LocationConstraint | LocationRules = isPattern
    ? {
        kind: "locationRules",
        id,
        target: { kind: "pattern", pattern: resource, isInverted: false },
        nodes: { kind: "node", node, score },
        ...options,
      }
    : { kind: "location", id, resource, node, score, ...options };
  const [same] = old;
  if (old.length === 1 && JSON.stringify(same) === JSON.stringify(constraint)) {
    return { ...edited(cib), problems };
  }
  const notes = old.map((other) => `Removing constraint: ${other.id} (replaced by ${id})`);
  return { cib: { ...free, constraints: [...constraints, constraint] }, notes, problems };
}

/**
 * Places a resource relative to another one. A second colocation of the same two in the same roles
 * is refused.
 */
export function addColocation(cib: Cib, change: ChangeOf<"addColocation">): Edit {
  const { resource, withResource } = change;
  const path = `colocation of ${quote(resource)} with ${quote(withResource)}`;
  const problems: Problem[] = [];
  const read = wordReader(path, problems);
  const score = read.score(change.score);
  const wanted = `colocation-${resource}-${withResource}-${renderScore(score)}`;
  const constraint: ColocationConstraint = {
    kind: "colocation",
    id: change.id ?? freeId(cib, wanted),
    resource,
    withResource,
    score,
    ...(change.role === undefined ? {} : { role: read.role(change.role) }),
    ...(change.withRole === undefined ? {} : { withRole: read.role(change.withRole) }),
    ...read.options(CONSTRAINT_OPTIONS.colocation, change),
  };
  const existing = cib.constraints
    .filter((other) => other.kind === "colocation")
    .find((other) => isSameColocation(other, constraint));
  problems.push(...checkGivenId(cib, path, change.id));
  problems.push(...checkOutsideClones(cib, [resource, withResource]));
  if (existing !== undefined) {
    problems.push(duplicate(path, `${existing.id} (score ${renderScore(existing.score)})`));
  }
  const notes = [
    ...warnOfPromotion(cib, resource, isPromotableRole(constraint.role)),
    ...warnOfPromotion(cib, withResource, isPromotableRole(constraint.withRole)),
  ];
  return addUnlessRefused(cib, problems, constraint, notes);
}

/**
 * Makes an action of one resource wait for one of another. A second order of the same two actions
 * is refused.
 */
export function addOrder(cib: Cib, change: ChangeOf<"addOrder">): Edit {
  const { first, firstAction, then, thenAction, isSymmetrical } = change;
  const path = `order of ${quote(first)} then ${quote(then)}`;
  const problems: Problem[] = [];
  const read = wordReader(path, problems);
  const strength = read.strength(change.strength);
  const options = read.options(CONSTRAINT_OPTIONS.order, change);
  const existing = cib.constraints.find(
    (other): other is OrderConstraint =>
      other.kind === "order" &&
      other.first === first &&
      other.then === then &&
      other.firstAction === firstAction &&
      other.thenAction === thenAction,
  );
  problems.push(...checkGivenId(cib, path, change.id), ...checkOutsideClones(cib, [first, then]));
  if (existing) problems.push(duplicate(path, `${existing.id} (${existing.strength})`));
  // The same ids as those of pcs, which scripts name: only the default is in lower case.
  const kind = strength === "Mandatory" ? "mandatory" : strength;
  const id = change.id ?? freeId(cib, `order-${first}-${then}-${kind}`);
  const constraint: OrderConstraint = {
    kind: "order",
    id,
    first,
    firstAction,
    then,
    thenAction,
    strength,
    isSymmetrical,
    ...options,
  };
  const symmetry = isSymmetrical ? "" : " symmetrical=false";
  const more = optionWords(constraint).map((word) => ` ${word}`);
  const note =
    `Adding ${first} ${then} (kind: ${strength}) ` +
    `(Options: first-action=${firstAction} then-action=${thenAction}${symmetry}${more.join("")})`;
  const warnings = [
    ...warnOfPromotion(cib, first, isPromotableAction(firstAction)),
    ...warnOfPromotion(cib, then, isPromotableAction(thenAction)),
  ];
  return addUnlessRefused(cib, problems, constraint, [note, ...warnings]);
}

/**
 * Removes constraints and rules by id; a constraint goes with its last rule. The id of a resource
 * removes every constraint that names it.
 */
export function deleteConstraints(cib: Cib, { ids }: ChangeOf<"deleteConstraints">): Edit {
  const named = (constraint: Constraint, id: string): boolean =>
    constraint.id === id || namesResource(constraint, id);
  const ofRules = cib.constraints.flatMap(rulesOf).map(({ rule }) => rule.id);
  const missing = ids.filter(
    (id) => !cib.constraints.some((each) => named(each, id)) && !ofRules.includes(id),
  );
  const notes: string[] = [];
  const constraints = cib.constraints.flatMap((constraint): readonly Constraint[] => {
    const ruled = ids.some((id) => named(constraint, id)) ? null : withoutRules(constraint, ids);
    if (ruled === null) notes.push(`Removing constraint: ${constraint.id}`);
    return ruled === null ? [] : [ruled];
  });
  const tagged = forgetInTags({ ...cib, constraints });
  return {
    cib: tagged.cib,
    notes: [...notes, ...tagged.notes],
    problems: missing.map((id) => missingConstraint(cib, id)),
  };
}

/** Takes resources out of the sets of orders, and removes the plain orders that name them. */
export function removeFromOrders(cib: Cib, change: ChangeOf<"removeFromOrders">): Edit {
  const { resources: ids } = change;
  const isOrder = ({ kind }: Constraint): boolean => kind === "order" || kind === "orderSets";
  const names = (constraint: Constraint, id: string): boolean =>
    isOrder(constraint) && namesResource(constraint, id);
  const missing = ids.filter((id) => !cib.constraints.some((each) => names(each, id)));
  const shrunk = shrinkSets(cib, ids, isOrder);
  const edit = removeConstraints(
    shrunk.cib,
    (each) => ids.some((id) => names(each, id)) || setsOf(each)?.length === 0,
  );
  const tagged = forgetInTags(edit.cib);
  return {
    cib: tagged.cib,
    notes: [...shrunk.notes, ...edit.notes, ...tagged.notes],
    problems: missing.map((id) => {
      const expected = "is not named in any order constraint";
      return { code: "no-such-constraint", path: `resource ${quote(id)}`, found: "", expected };
    }),
  };
}

/** Adds a constraint, unless the check of the whole CIB would report its problems a second time. */
function addUnlessRefused(
  cib: Cib,
  problems: readonly Problem[],
  constraint: Constraint,
  notes: readonly string[],
): Edit {
  // A duplicate is left out: the check of the whole CIB would report its loop or its id a second
  // time.
  if (problems.some(({ code }) => code !== "bad-score" && code !== "bad-value")) {
    return refuse(cib, ...problems);
  }
  const next = { ...cib, constraints: [...cib.constraints, constraint] };
  return { cib: next, notes, problems };
}

function missingConstraint(cib: Cib, id: string): Problem {
  const sought = { code: "no-such-constraint", noun: "constraint" };
  const problem = missingId(sought, id, cib.constraints);
  if (findResource(cib, id) === null) return problem;
  return { ...problem, expected: "is a resource, and no constraint names it" };
}

function isSameLocation(constraint: Constraint, change: ChangeOf<"addLocation">): boolean {
  const { resource, node, isPattern = false } = change;
  if (constraint.kind === "locationRules") {
    const { target, nodes } = constraint;
    const isSamePattern =
      target.kind === "pattern" && target.pattern === resource && !target.isInverted;
    return isPattern && isSamePattern && nodes.kind === "node" && nodes.node === node;
  }
  return (
    !isPattern &&
    constraint.kind === "location" &&
    constraint.resource === resource &&
    constraint.node === node &&
    !constraint.id.startsWith(COMMAND_PREFIX)
  );
}

function isSameColocation(a: ColocationConstraint, b: ColocationConstraint): boolean {
  return (
    a.resource === b.resource &&
    a.withResource === b.withResource &&
    (a.role ?? "Started") === (b.role ?? "Started") &&
    (a.withRole ?? "Started") === (b.withRole ?? "Started")
  );
}

/** Null when no rule is left. */
function withoutRules(constraint: Constraint, ids: readonly string[]): Constraint | null {
  if (constraint.kind !== "locationRules" || constraint.nodes.kind !== "rules") return constraint;
  const rules = constraint.nodes.rules.filter(({ rule }) => !ids.includes(rule.id));
  if (rules.length === constraint.nodes.rules.length) return constraint;
  return rules.length === 0 ? null : { ...constraint, nodes: { kind: "rules", rules } };
}

function duplicate(path: string, existing: string): Problem {
  const expected = `already exists as ${existing}; delete that one first`;
  return { code: "duplicate-constraint", path, found: "", expected };
}

const SET_OPTIONS = ["sequential", "require-all", "action", "role", "score", "ordering", "kind"];

/** Places sets of resources: each relative to the one after it. */
export function addColocationSets(cib: Cib, change: ChangeOf<"addColocationSets">): Edit {
  const path = "colocation of sets";
  const id = change.id ?? freeId(cib, wantedId("colocation", change.sets));
  const problems = [...checkGivenId(cib, path, change.id)];
  const read = wordReader(path, problems);
  const score = read.score(change.score);
  const options = read.options(CONSTRAINT_OPTIONS.colocationSets, change);
  const sets = readSets(cib, change.sets, { path, id, problems });
  const constraint: ColocationSets = { kind: "colocationSets", id, score, ...options, sets };
  return addUnlessRefused(cib, problems, constraint, []);
}

/** Orders sets of resources: each waits for the one before it. */
export function addOrderSets(cib: Cib, change: ChangeOf<"addOrderSets">): Edit {
  const path = "order of sets";
  const id = change.id ?? freeId(cib, wantedId("order", change.sets));
  const problems = [...checkGivenId(cib, path, change.id)];
  const strength = wordReader(path, problems).strength(change.strength);
  const sets = readSets(cib, change.sets, { path, id, problems });
  const { isSymmetrical } = change;
  const constraint: OrderSets = { kind: "orderSets", id, strength, isSymmetrical, sets };
  return addUnlessRefused(cib, problems, constraint, []);
}

// The id as pcs makes it: from the first and last letter of each resource.
function wantedId(kind: string, sets: readonly ResourceSetInput[]): string {
  const letters = sets
    .flatMap(({ resources }) => resources)
    .map((id) => `${id.slice(0, 1)}${id.slice(-1)}`);
  return `${kind}_set_${letters.join("")}`;
}

function readSets(
  cib: Cib,
  inputs: readonly ResourceSetInput[],
  { path, id, problems }: { path: string; id: string; problems: Problem[] },
): readonly ResourceSet[] {
  const named = inputs.flatMap(({ resources }) => resources);
  const expected = "needs at least two resources";
  if (named.length < 2) problems.push({ code: "no-members", path, found: "", expected });
  problems.push(...checkOutsideClones(cib, named));
  const make = idMaker(cib);
  return inputs.map((input) => ({ id: make(`${id}_set`), ...readSet(input, path, problems) }));
}

function readSet({ resources, options }: ResourceSetInput, path: string, problems: Problem[]) {
  const at = `${path} set ${quote(resources.join(" "))}`;
  for (const name of Object.keys(options).filter((each) => !SET_OPTIONS.includes(each))) {
    const expected = `is not a set option; known: ${renderNearNames(name, SET_OPTIONS)}`;
    problems.push({ code: "unknown-name", path: `${at} ${quote(name)}`, found: "", expected });
  }
  const read = wordReader(at, problems);
  const option = <Value>(name: string, parse: (text: string) => Value): Value | null => {
    const text = readText(options, name);
    return text === null ? null : parse(text);
  };
  const flag = (name: string) => option(name, (text) => read.flag(name, text));
  const sequential = flag("sequential");
  return {
    resources,
    isSequential: sequential ?? true,
    // The option was not given: an order between two such sets then binds all of one with all of
    // the other.
    ...(sequential === null ? { saysSequential: false } : {}),
    needsAll: flag("require-all") ?? true,
    action: option("action", read.action),
    role: option("role", read.role),
    score: option("score", read.score),
    ordering: option("ordering", (text) => read.choice("ordering", text, SET_ORDERINGS)),
    strength: option("kind", read.strength),
  };
}

/** Gives a score to the nodes that fulfil a rule. */
export function addLocationRule(cib: Cib, change: ChangeOf<"addLocationRule">): Edit {
  const { resource, isPattern } = change;
  const path = `location of ${quote(resource)}`;
  const id = change.id ?? freeId(cib, `location-${resource}`);
  const problems = [...checkGivenId(cib, path, change.id)];
  if (!isPattern) problems.push(...checkOutsideClones(cib, [resource]));
  const rule = readRuleInput(cib, change.rule, { path, base: `${id}-rule`, problems });
  const constraint: LocationRules = {
    kind: "locationRules",
    id,
    target: isPattern
      ? { kind: "pattern", pattern: resource, isInverted: false }
      : { kind: "resource", resource },
    nodes: { kind: "rules", rules: [rule] },
    ...wordReader(path, problems).options(CONSTRAINT_OPTIONS.locationRules, change),
  };
  const isAsked = !isPattern && isPromotableRole(rule.role);
  return addUnlessRefused(cib, problems, constraint, warnOfPromotion(cib, resource, isAsked));
}

export function addRule(cib: Cib, change: ChangeOf<"addRule">): Edit {
  const path = `constraint ${quote(change.constraint)}`;
  const found = cib.constraints.find(({ id }) => id === change.constraint);
  if (found === undefined) return refuse(cib, missingConstraint(cib, change.constraint));
  if (found.kind !== "locationRules" || found.nodes.kind !== "rules") {
    const expected = "has no rules; create a location constraint with a rule";
    return refuse(cib, { code: "bad-rule", path, found: "", expected });
  }
  const base = freeId(cib, `${found.id}-rule`);
  const problems: Problem[] = [];
  const rule = readRuleInput(cib, change.rule, { path, base, problems });
  if (problems.length > 0) return refuse(cib, ...problems);
  const nodes = { kind: "rules", rules: [...found.nodes.rules, rule] } as const;
  const constraints = cib.constraints.map((each) => (each === found ? { ...found, nodes } : each));
  return edited({ ...cib, constraints });
}

/** The rule with every missing id generated from `base`. */
export function withRuleIds(rule: Rule, base: string, make: IdMaker): Rule {
  const id = rule.id === "" ? make(base) : rule.id;
  const conditions = rule.conditions.map((condition) =>
    condition.kind === "rule" ? withRuleIds(condition, `${id}-rule`, make) : condition,
  );
  return { ...rule, id, conditions };
}

function readRuleInput(
  cib: Cib,
  input: LocationRuleInput,
  { path, base, problems }: { path: string; base: string; problems: Problem[] },
): LocationRule {
  if (input.rule.id !== "") problems.push(...checkGivenId(cib, path, input.rule.id));
  const read = wordReader(path, problems);
  const plain = input.score === null ? INFINITY_SCORE : read.score(input.score);
  const role = input.role === null ? null : read.role(input.role);
  const { scoreAttribute: attribute } = input;
  if (input.score !== null && attribute !== null) {
    const expected = "either score or score-attribute may be given, not both";
    problems.push({ code: "bad-score", path, found: "", expected });
  }
  const rule = withRuleIds(input.rule, base, idMaker(cib));
  return { rule, score: attribute === null ? plain : { attribute }, role };
}
