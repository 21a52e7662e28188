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
import { attributeOf, childrenOf, type XmlElement } from "../xml-document.ts";
import { readScoreText } from "./read-scalars.ts";
import {
  idOf,
  noteChanged,
  noteDropped,
  noteUnread,
  type Reading,
  resolvedChildren,
} from "./reading.ts";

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
export function readScore(reading: Reading, element: XmlElement, name: string): number | null {
  const text = attributeOf(element, name);
  if (text === null) return null;
  const score = readScoreText(text);
  if (score === null) {
    noteChanged(reading, element, `${name}="${text}" is not a score: taken as 0`);
  }
  return score ?? 0;
}

/** The parsed value of an attribute; null when it is missing or, with a note, invalid. */
function readAttribute<Value>(
  reading: Reading,
  element: XmlElement,
  how: {
    readonly name: string;
    readonly parse: (text: string) => Value | null | undefined;
    /** The end of the note about an invalid value. */
    readonly mistake: string;
  },
): Value | null {
  const text = attributeOf(element, how.name);
  if (text === null) return null;
  const value = how.parse(text) ?? null;
  if (value === null) noteDropped(reading, element, `${how.name}="${text}" ${how.mistake}`);
  return value;
}

/** A role in the model's terms; null when it is missing or, with a note, invalid. */
export function readRole(
  reading: Reading,
  element: XmlElement,
  name: string,
): ConstraintRole | null {
  const parse = (text: string) => ROLES.get(text.toLowerCase());
  const role = readAttribute(reading, element, { name, parse, mistake: "is not a role" });
  const text = attributeOf(element, name);
  if (role !== null && role !== text)
    noteChanged(reading, element, `${name}="${text}" is named ${role}`);
  return role;
}

/** An action of an order; null when it is missing or, with a note, invalid. */
export function readAction(
  reading: Reading,
  element: XmlElement,
  name: string,
): OrderAction | null {
  const parse = (text: string) => ORDER_ACTIONS.find((each) => each === text);
  return readAttribute(reading, element, { name, parse, mistake: "is not an action" });
}

/** The kind of an order; an invalid one is taken as Mandatory, with a note. */
export function readStrength(
  reading: Reading,
  element: XmlElement,
  text: string,
): OrderConstraint["strength"] {
  const strength = ORDER_STRENGTHS.find((each) => each.toLowerCase() === text.toLowerCase());
  if (strength !== undefined) return strength;
  noteChanged(reading, element, `kind="${text}" is not valid: taken as Mandatory`);
  return "Mandatory";
}

/** True or false; null when it is missing or, with a note, neither. */
export function readTruth(reading: Reading, element: XmlElement, name: string): boolean | null {
  const mistake = "is neither true nor false";
  return readAttribute(reading, element, { name, parse: parseBoolean, mistake });
}

/** One of these words, ignoring case; null when it is missing or, with a note, invalid. */
export function readWord<Word extends string>(
  reading: Reading,
  element: XmlElement,
  name: string,
  words: readonly Word[],
): Word | null {
  const parse = (text: string) => words.find((each) => each === text.toLowerCase());
  const mistake = `is not one of ${words.join(", ")}`;
  return readAttribute(reading, element, { name, parse, mistake });
}

/** The options of a constraint. Invalid ones are left out, with a note. */
export function readOptions<All extends Members>(
  reading: Reading,
  element: XmlElement,
  options: All,
): ObjectOf<All> {
  return parseOptions(
    options,
    (name) => attributeOf(element, name),
    ({ name, text, expected }) => {
      noteDropped(reading, element, `${name}="${text}" is not ${expected}`);
    },
  );
}

/** The resource sets below a constraint, references followed; empty ones are left out. */
export function readSets(reading: Reading, constraint: XmlElement): readonly ResourceSet[] {
  return resolvedChildren(reading, constraint, "resource_set").flatMap((element) => {
    noteUnread(reading, element, SET);
    const resources = childrenOf(element, "resource_ref").map(idOf);
    if (resources.length === 0) {
      noteDropped(reading, element, "is a set without resources");
      return [];
    }
    const sequential = readTruth(reading, element, "sequential");
    const kind = attributeOf(element, "kind");
    return [
      {
        id: idOf(element),
        resources,
        isSequential: sequential ?? true,
        ...(sequential === null ? { saysSequential: false } : {}),
        needsAll: readTruth(reading, element, "require-all") ?? true,
        action: readAction(reading, element, "action"),
        role: readRole(reading, element, "role"),
        score: readScore(reading, element, "score"),
        ordering: readWord(reading, element, "ordering", SET_ORDERINGS),
        strength: kind === null ? null : readStrength(reading, element, kind),
      },
    ];
  });
}
