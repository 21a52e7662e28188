import {
  type ChangeOf,
  type Cib,
  CONSTRAINT_OPTIONS,
  type ColocationConstraint,
  type Constraint,
  type LocationConstraint,
  type LocationRules,
  type OrderConstraint,
  type Problem,
  renderScore,
} from "../../model/index.ts";
import { freeId } from "../listed-ids.ts";
import { optionWords } from "../named-members.ts";
import { quote } from "../near-names.ts";
import { findResource } from "../resource-tree.ts";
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
export function addUnlessRefused(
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

export function missingConstraint(cib: Cib, id: string): Problem {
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
