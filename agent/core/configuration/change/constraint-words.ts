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
  type Problem,
  type ResourceId,
} from "../../model/index.ts";
import { listIds } from "../listed-ids.ts";
import { parseOptions, textsOf, type WrongOption } from "../named-values.ts";
import { quote } from "../near-names.ts";
import { findCloneOf, findResource, isPromotable } from "../resource-tree.ts";
import { parseScore, renderValueType } from "../value-types.ts";

const OLD_ROLES: ReadonlyMap<string, ConstraintRole> = new Map([
  ["master", "Promoted"],
  ["slave", "Unpromoted"],
]);

/**
 * Reads the words of one constraint, whose place in messages is `path`. An invalid word adds its
 * problem to `problems`, and another value stands in for it.
 */
export function wordReader(path: string, problems: Problem[]) {
  const wrong = (name: string, text: string, type: string, code = "bad-value"): void => {
    problems.push({
      code,
      path: `${path} ${name}`,
      found: quote(text),
      expected: `must be ${type}`,
    });
  };
  /** One of a few words, in any case. */
  const choice = <Choice extends string>(
    name: string,
    text: string,
    choices: readonly [Choice, ...Choice[]],
  ): Choice => {
    const value = choices.find((each) => each.toLowerCase() === text.toLowerCase());
    if (value === undefined) wrong(name, text, `one of ${choices.join(", ")}`);
    return value ?? choices[0];
  };
  return {
    choice,
    strength: (text: string) => choice("kind", text, ORDER_STRENGTHS),
    action: (text: string) => choice("action", text, ORDER_ACTIONS),
    /** A role, by its current name or by its name before Pacemaker 2.1. */
    role: (text: string): ConstraintRole =>
      OLD_ROLES.get(text.toLowerCase()) ?? choice("role", text, CONSTRAINT_ROLES),
    score(text: string): number {
      const value = parseScore(text);
      if (value === null) wrong("score", text, renderValueType({ kind: "score" }), "bad-score");
      return value ?? 0;
    },
    flag(name: string, text: string): boolean {
      const value = parseBoolean(text);
      if (value === null) wrong(name, text, renderValueType({ kind: "boolean" }));
      return value ?? false;
    },
    /** The options of a constraint as a change gives them; wrong ones are left out. */
    options<All extends Members>(options: All, change: Change): ObjectOf<All> {
      const given = textsOf(options, change);
      const refuse = ({ name, text, expected }: WrongOption) => wrong(name, text, expected);
      return parseOptions(options, (name) => given[name], refuse);
    },
  };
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
