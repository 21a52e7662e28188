/** Parses the words of constraints as people write them, and reports invalid ones. */

import { parseBoolean } from "../../../../base/index.ts";
import {
  type Change,
  type Cib,
  CONSTRAINT_ROLES,
  type ConstraintRole,
  type Members,
  type ObjectOf,
  ORDER_ACTIONS,
  ORDER_STRENGTHS,
  type OrderAction,
  type OrderConstraint,
  type Problem,
  type ResourceId,
} from "../../model/index.ts";
import { listIds } from "../listed-ids.ts";
import { parseOptions, textsOf } from "../named-members.ts";
import { quote } from "../near-names.ts";
import { findCloneOf, findResource, isPromotable } from "../resource-tree.ts";
import { parseScore, renderValueType } from "../value-types.ts";

/** The value of a word, with its problem if the word is invalid. */
export interface Word<Value> {
  readonly value: Value;
  readonly problems: readonly Problem[];
}

const OLD_ROLES: ReadonlyMap<string, ConstraintRole> = new Map([
  ["master", "Promoted"],
  ["slave", "Unpromoted"],
]);

/** A score; 0 stands in for an invalid one. */
export function readScoreWord(path: string, text: string): Word<number> {
  const value = parseScore(text);
  if (value !== null) return { value, problems: [] };
  const expected = `must be ${renderValueType({ kind: "score" })}`;
  const problem = { code: "bad-score", path: `${path} score`, found: quote(text), expected };
  return { value: 0, problems: [problem] };
}

export function readStrength(path: string, text: string): Word<OrderConstraint["strength"]> {
  return readWord(`${path} kind`, text, ORDER_STRENGTHS);
}

/** A role, by its current name or by its name before Pacemaker 2.1. */
export function readRoleWord(path: string, text: string): Word<ConstraintRole> {
  const old = OLD_ROLES.get(text.toLowerCase());
  return old === undefined
    ? readWord(`${path} role`, text, CONSTRAINT_ROLES)
    : { value: old, problems: [] };
}

/** The options of a constraint as a change gives them; wrong ones are left out. */
export function readOptions<All extends Members>(
  path: string,
  options: All,
  change: Change,
): Word<ObjectOf<All>> {
  const given = textsOf(options, change);
  const problems: Problem[] = [];
  const value = parseOptions(
    options,
    (name) => given[name],
    ({ name, text, expected: type }) => {
      const expected = `must be ${type}`;
      problems.push({ code: "bad-value", path: `${path} ${name}`, found: quote(text), expected });
    },
  );
  return { value, problems };
}

export function readActionWord(path: string, text: string): Word<OrderAction> {
  return readWord(`${path} action`, text, ORDER_ACTIONS);
}

/** True or false. */
export function readFlagWord(path: string, text: string): Word<boolean> {
  const value = parseBoolean(text);
  if (value !== null) return { value, problems: [] };
  const expected = `must be ${renderValueType({ kind: "boolean" })}`;
  return { value: false, problems: [{ code: "bad-value", path, found: quote(text), expected }] };
}

/** One of a few words, in any case; the first stands in for an unknown one. */
export function readWord<Choice extends string>(
  path: string,
  text: string,
  choices: readonly [Choice, ...Choice[]],
): Word<Choice> {
  const value = choices.find((choice) => choice.toLowerCase() === text.toLowerCase());
  if (value !== undefined) return { value, problems: [] };
  const expected = `must be one of ${choices.join(", ")}`;
  const problem = { code: "bad-value", path, found: quote(text), expected };
  return { value: choices[0], problems: [problem] };
}

export function checkGivenId(cib: Cib, path: string, id: string | null): readonly Problem[] {
  const bearer = id === null ? undefined : listIds(cib).find((used) => used.id === id)?.bearer;
  if (id === null || bearer === undefined) return [];
  const expected = `id ${quote(id)} is already used by ${bearer}; choose another id`;
  return [{ code: "already-exists", path, found: "", expected }];
}

/**
 * Problems of constraints on resources in a clone. They would apply to the whole clone, so a person
 * has to name the clone itself.
 */
export function checkOutsideClones(cib: Cib, ids: readonly ResourceId[]): readonly Problem[] {
  return [...new Set(ids)].flatMap((id) => {
    const clone = findCloneOf(cib, id);
    if (clone === null) return [];
    const expected = `is in clone ${quote(clone.id)}; name the clone in constraints`;
    return [{ code: "in-a-clone", path: `resource ${quote(id)}`, found: "", expected }];
  });
}

/** A warning for a constraint that asks for a promotion of a resource that is never promoted. */
export function warnOfPromotion(cib: Cib, id: ResourceId, isAsked: boolean): readonly string[] {
  const resource = findResource(cib, id);
  if (!isAsked || resource === null || isPromotable(resource)) return [];
  return [`Warning: ${id} is never promoted: it is not a promotable clone`];
}

/** True for the roles that only instances of promotable clones take. */
export function isPromotableRole(role: ConstraintRole | null | undefined): boolean {
  return role === "Promoted" || role === "Unpromoted";
}

/** True for the actions that only instances of promotable clones have. */
export function isPromotableAction(action: OrderAction | null): boolean {
  return action === "promote" || action === "demote";
}
