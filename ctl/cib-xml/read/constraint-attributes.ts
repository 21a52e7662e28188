/** Attributes that the kinds of constraints have in common: scores, roles, actions, sets. */

import { attributeNames, parseOptions } from "../../../agent/core/configuration/index.ts";
import {
  type ConstraintRole,
  type Members,
  type ObjectOf,
  ORDER_ACTIONS,
  ORDER_STRENGTHS,
  type OrderAction,
  type OrderConstraint,
  type ResourceSet,
  SET_ORDERINGS,
} from "../../../agent/core/model/index.ts";
import { parseBoolean } from "../../../base/index.ts";
import { readScoreText } from "./read-scalars.ts";
import type { CibElement } from "./reading.ts";

const ROLES: ReadonlyMap<string, ConstraintRole> = new Map([
  ["started", "Started"],
  ["stopped", "Stopped"],
  ["promoted", "Promoted"],
  ["unpromoted", "Unpromoted"],
  ["master", "Promoted"],
  ["slave", "Unpromoted"],
]);

const SET = {
  attributes: ["id", "id-ref", ...attributeNames("set")],
  children: ["resource_ref"],
};

/** A score; 0, with a note, when the text is not a score; null when the attribute is missing. */
export function readScore(element: CibElement, name: string): number | null {
  const text = element.attribute(name);
  if (text === null) return null;
  const score = readScoreText(text);
  if (score === null) element.change(`${name}="${text}" is not a score: taken as 0`);
  return score ?? 0;
}

/** The parsed value of an attribute; null if it is missing or invalid. `mistake` ends its note. */
function readAttribute<Value>(
  element: CibElement,
  name: string,
  parse: (text: string) => Value | null | undefined,
  mistake: string,
): Value | null {
  const text = element.attribute(name);
  if (text === null) return null;
  const value = parse(text) ?? null;
  if (value === null) element.drop(`${name}="${text}" ${mistake}`);
  return value;
}

/** A role in the model's terms; null when it is missing or, with a note, invalid. */
export function readRole(element: CibElement, name: string): ConstraintRole | null {
  const role = readAttribute(
    element,
    name,
    (text) => ROLES.get(text.toLowerCase()),
    "is not a role",
  );
  const text = element.attribute(name);
  if (role !== null && role !== text) element.change(`${name}="${text}" is named ${role}`);
  return role;
}

/** An action of an order; null when it is missing or, with a note, invalid. */
export function readAction(element: CibElement, name: string): OrderAction | null {
  const parse = (text: string) => ORDER_ACTIONS.find((each) => each === text);
  return readAttribute(element, name, parse, "is not an action");
}

/** The kind of an order; an invalid one is taken as Mandatory, with a note. */
export function readStrength(element: CibElement, text: string): OrderConstraint["strength"] {
  const strength = ORDER_STRENGTHS.find((each) => each.toLowerCase() === text.toLowerCase());
  if (strength !== undefined) return strength;
  element.change(`kind="${text}" is not valid: taken as Mandatory`);
  return "Mandatory";
}

/** True or false; null when it is missing or, with a note, neither. */
export function readTruth(element: CibElement, name: string): boolean | null {
  return readAttribute(element, name, parseBoolean, "is neither true nor false");
}

/** One of these words, ignoring case; null when it is missing or, with a note, invalid. */
export function readWord<Word extends string>(
  element: CibElement,
  name: string,
  words: readonly Word[],
): Word | null {
  const parse = (text: string) => words.find((each) => each === text.toLowerCase());
  return readAttribute(element, name, parse, `is not one of ${words.join(", ")}`);
}

/** The options of a constraint. Invalid ones are left out, with a note. */
export function readOptions<All extends Members>(element: CibElement, options: All): ObjectOf<All> {
  return parseOptions(
    options,
    (name) => element.attribute(name),
    ({ name, text, expected }) => element.drop(`${name}="${text}" is not ${expected}`),
  );
}

/** The resource sets below a constraint, references followed; empty ones are left out. */
export function readSets(constraint: CibElement): readonly ResourceSet[] {
  return constraint.resolved("resource_set").flatMap((element): readonly ResourceSet[] => {
    element.noteUnread(SET);
    const resources = element.all("resource_ref").map(({ id }) => id);
    if (resources.length === 0) return element.drop("is a set without resources");
    const sequential = readTruth(element, "sequential");
    const kind = element.attribute("kind");
    return [
      {
        id: element.id,
        resources,
        isSequential: sequential ?? true,
        ...(sequential === null ? { saysSequential: false } : {}),
        needsAll: readTruth(element, "require-all") ?? true,
        action: readAction(element, "action"),
        role: readRole(element, "role"),
        score: readScore(element, "score"),
        ordering: readWord(element, "ordering", SET_ORDERINGS),
        strength: kind === null ? null : readStrength(element, kind),
      },
    ];
  });
}
