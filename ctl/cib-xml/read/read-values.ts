/** Reads sets of values, their rules, and the attributes that rules share with constraints. */
import {
  attributeNames,
  META_ATTRIBUTES,
  normalValue,
  OPERATION_DEFAULTS,
  parseOptions,
  renderDuration,
} from "../../../agent/core/configuration/index.ts";
import {
  COMPARISONS,
  type Condition,
  type ConstraintRole,
  DATE_OPERATIONS,
  type DateSpec,
  INFINITY_SCORE,
  type Members,
  type NameValues,
  type ObjectOf,
  ORDER_ACTIONS,
  ORDER_STRENGTHS,
  type OrderAction,
  type OrderConstraint,
  PROPERTIES,
  type ResourceSet,
  type Rule,
  renderScore,
  SET_ORDERINGS,
  VALUE_SOURCES,
  VALUE_TYPES,
  type ValueDefinition,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { parseBoolean, shownValue } from "../../../base/index.ts";
import { type Renamings, renameValue } from "./old-names.ts";
import { type CibElement, readIntervalText, readScoreText } from "./reading.ts";

// Reads sets of names and values: properties, parameters, meta attributes, node attributes.

/** The plain values of one owner, and the sets that must stay separate because of rules. */
export interface Values {
  readonly values: NameValues;
  readonly sets: readonly ValueSet[];
}

/** The values to read, and the way to read them. */
export interface ValueReading {
  /** Name of the elements that hold the sets. */
  readonly name: string;
  readonly renamings?: Renamings;
  /** Names with a known type; their values are normalized. */
  readonly definitions?: ReadonlyMap<string, ValueDefinition>;
  /** Id of the set that takes precedence over all others, whatever the scores. */
  readonly firstId?: string;
}

/** One name and its value, with the element that gives them. */
interface Pair {
  readonly name: string;
  readonly value: string;
  readonly element: CibElement;
}

/** One set of the document before the sets are sorted and joined. */
interface DocumentSet extends Omit<ValueSet, "values"> {
  readonly pairs: readonly Pair[];
}

export const PROPERTY_DEFINITIONS = byName(PROPERTIES);

export const META_DEFINITIONS = byName(META_ATTRIBUTES);

export const OPERATION_DEFINITIONS = byName(OPERATION_DEFAULTS);

const SET = { attributes: ["id", "id-ref", "score"], children: ["nvpair", "rule", "attributes"] };
const PAIR = { attributes: ["id", "id-ref", "name", "value"] };

// This value unsets an earlier value of the same name.
const UNSET = "#default";

/** Reads all sets of that name below an element, in Pacemaker's order of precedence. */
export function readValues(bearer: CibElement, how: ValueReading): Values {
  const found = bearer.resolved(how.name).flatMap((element) => readSet(element, how));
  // Sorting is stable: equal scores stay in document order.
  const sorted = found.toSorted(
    (a, b) => Number(b.id === how.firstId) - Number(a.id === how.firstId) || b.score - a.score,
  );
  return split(sorted, how.firstId);
}

/** Reads only the plain values, for elements that cannot have rules; other sets get a note. */
export function readPlainValues(bearer: CibElement, how: ValueReading): NameValues {
  const { values, sets } = readValues(bearer, how);
  for (const { id } of sets) {
    const text = `rules are not possible for ${how.name} of this element`;
    bearer.note("dropped", `${how.name} ${id}`, text);
  }
  return values;
}

/** Normalizes the value of a known name: roles, booleans, durations, scores beyond infinity. */
export function normalText(definition: ValueDefinition | undefined, text: string): string {
  if (definition === undefined) return text;
  const { type } = definition;
  if (type.kind === "score" || type.kind === "count") {
    const score = readScoreText(text);
    return score === null ? text : (normalValue(type, renderScore(score)) ?? text);
  }
  const normal = normalValue(type, type.kind === "integer" ? leadingNumber(text) : text.trim());
  if (normal === null && (type.kind === "duration" || type.kind === "durationOrAuto")) {
    // Pacemaker reads more forms than people may type here, such as `1 min`.
    const milliseconds = readIntervalText(text);
    return milliseconds === null ? text : renderDuration(milliseconds);
  }
  return modernRole(normal ?? text);
}

function readSet(element: CibElement, how: ValueReading): readonly DocumentSet[] {
  element.noteUnread(SET);
  const condition = element.child("rule");
  const rule = condition === null ? null : readRule(condition);
  // If its rule cannot be read, the set is dropped: it would otherwise always apply.
  if (condition !== null && rule === null) return [];
  // Old schemas wrap the pairs in an `attributes` element.
  const pairs = [element, ...element.all("attributes")]
    .flatMap((holder) => holder.all("nvpair"))
    .flatMap((child) => readPair(child, element, how));
  return [{ id: element.id, score: element.score, rule, pairs }];
}

function readPair(child: CibElement, owner: CibElement, how: ValueReading): readonly Pair[] {
  const element = child.resolve();
  if (element === null) return [];
  element.noteUnread(PAIR);
  const given = element.attribute("name");
  const value = element.attribute("value");
  if (given === null || value === null) return element.drop("has no name or no value");
  const renamed = how.renamings?.get(given);
  const name = renamed?.name ?? given;
  const pairOf = (text: string): Pair => {
    return { name, value: normalText(how.definitions?.get(name), text), element };
  };
  if (renamed === undefined) return [pairOf(value)];
  const now = renameValue(renamed, value, "");
  element.note(now.value === null ? "dropped" : "changed", `${owner.subject}: ${given}`, now.text);
  return now.value === null ? [] : [pairOf(now.value)];
}

/**
 * Merges sets without a rule into the plain values, which rank below the sets with a score above 0
 * and above all others. A set stays separate if merging would move it past a set with a rule.
 */
function split(sorted: readonly DocumentSet[], firstId: string | undefined): Values {
  const rankOf = (set: DocumentSet): number => (set.id === firstId ? INFINITY_SCORE : set.score);
  const before = sorted.filter((set) => rankOf(set) > 0);
  const after = sorted.filter((set) => rankOf(set) <= 0);
  const lastRuled = before.findLastIndex((set) => set.rule !== null);
  const firstRuled = after.findIndex((set) => set.rule !== null);
  const end = firstRuled < 0 ? after.length : firstRuled;
  const plain = [...before.slice(lastRuled + 1), ...after.slice(0, end)];
  const kept = [...before.slice(0, lastRuled + 1), ...after.slice(end)];
  const plainPairs = plain.flatMap(({ pairs }) => pairs);
  return {
    values: joinPairs(plainPairs),
    sets: kept.map((set) => ({
      id: set.id,
      score: rankOf(set),
      rule: set.rule,
      values: joinPairs(set.pairs),
    })),
  };
}

/** The first value of a name wins; a different later one gets a note. */
function joinPairs(pairs: readonly Pair[]): NameValues {
  const counting = new Map<string, Pair>();
  for (const pair of pairs) {
    const { name, value, element } = pair;
    const first = counting.get(name);
    if (value === UNSET) counting.delete(name);
    else if (first === undefined) counting.set(name, pair);
    else if (first.value !== value) {
      const other = `${first.element.subject} gives "${shownValue(name, first.value)}" first`;
      element.drop(`${name}="${shownValue(name, value)}" is ignored: ${other}`);
    }
  }
  return Object.fromEntries([...counting].map(([name, { value }]) => [name, value]));
}

// As with scores, Pacemaker ignores whatever follows the number.
function leadingNumber(text: string): string {
  return /^\s*([+-]?\d+)/.exec(text)?.[1] ?? text;
}

function modernRole(text: string): string {
  if (text === "Master") return "Promoted";
  return text === "Slave" ? "Unpromoted" : text;
}

export function byName(
  definitions: readonly ValueDefinition[],
): ReadonlyMap<string, ValueDefinition> {
  return new Map(definitions.map((definition) => [definition.name, definition]));
}

const COMBINATIONS = ["and", "or"] as const;

const CONDITIONS = ["rule", "expression", "date_expression", "rsc_expression", "op_expression"];
const RULE = {
  attributes: ["id", "boolean-op", "score", "score-attribute", "role"],
  children: CONDITIONS,
};
const EXPRESSION = {
  attributes: ["id", "attribute", "operation", "value", "type", "value-source"],
};
const DATE_EXPRESSION = {
  attributes: ["id", "operation", "start", "end"],
  children: ["duration", "date_spec"],
};
const RESOURCE_EXPRESSION = { attributes: ["id", "class", "provider", "type"] };
const OPERATION_EXPRESSION = { attributes: ["id", "name", "interval"] };

/**
 * Reads a rule and its conditions, following references. Returns null, with a note, for a broken or
 * circular reference. `outerIds` are the ids of the enclosing rules. The score and role of a rule
 * are read with its location constraint.
 */
export function readRule(
  given: CibElement,
  outerIds: readonly (string | null)[] = [],
): Rule | null {
  const reference = given.attribute("id-ref");
  if (reference !== null && outerIds.includes(reference)) {
    given.drop(`refers to "${reference}", which contains it`);
    return null;
  }
  const ids = [...outerIds, reference ?? given.attribute("id")];
  const element = given.resolve();
  if (element === null) return null;
  element.noteUnread(RULE);
  const combine = readWord(element, "boolean-op", COMBINATIONS);
  return {
    kind: "rule",
    id: element.id,
    combine: combine ?? "and",
    conditions: element.children.flatMap((child) =>
      child.name === "rule" ? (readRule(child, ids) ?? []) : readCondition(child),
    ),
  };
}

function readCondition(given: CibElement): readonly Condition[] {
  if (!CONDITIONS.includes(given.name)) return [];
  const element = given.resolve();
  if (element === null) return [];
  switch (element.name) {
    case "expression":
      return [readExpression(element)];
    case "date_expression":
      return [readDateExpression(element)];
    case "rsc_expression":
      element.noteUnread(RESOURCE_EXPRESSION);
      return [{ kind: "resource", ...readAgentName(element) }];
    default:
      return [readOperationExpression(element)];
  }
}

function readAgentName(element: CibElement) {
  const [standard, provider] = [element.attribute("class"), element.attribute("provider")];
  return { standard, provider, type: element.attribute("type") };
}

function readExpression(element: CibElement): Condition {
  element.noteUnread(EXPRESSION);
  const operation = element.attribute("operation")?.toLowerCase();
  const known = COMPARISONS.find((each) => each === operation);
  if (known === undefined) {
    element.change(`operation "${operation ?? ""}" is not valid: taken as eq`);
  }
  return {
    kind: "attribute",
    attribute: element.attribute("attribute") ?? "",
    operation: known ?? "eq",
    value: element.attribute("value"),
    type: readWord(element, "type", VALUE_TYPES),
    valueSource: readWord(element, "value-source", VALUE_SOURCES) ?? "literal",
  };
}

function readDateExpression(element: CibElement): Condition {
  element.noteUnread(DATE_EXPRESSION);
  const operation = element.attribute("operation")?.toLowerCase() ?? "in_range";
  const known = DATE_OPERATIONS.find((each) => each === operation);
  if (known === undefined) {
    element.change(`operation "${operation}" is not valid: taken as in_range`);
  }
  return {
    kind: "date",
    operation: known ?? "in_range",
    start: element.attribute("start"),
    end: element.attribute("end"),
    duration: readFields(element.child("duration")),
    spec: readFields(element.child("date_spec")),
  };
}

function readOperationExpression(element: CibElement): Condition {
  element.noteUnread(OPERATION_EXPRESSION);
  const interval = element.attribute("interval");
  const intervalMs = interval === null ? null : readIntervalText(interval);
  if (interval !== null && intervalMs === null) {
    element.change(`interval="${interval}" is not valid: taken as 0`);
  }
  return {
    kind: "operation",
    name: element.attribute("name") ?? "",
    intervalMs: interval === null ? null : (intervalMs ?? 0),
  };
}

function readFields(given: CibElement | null): DateSpec | null {
  const element = given?.resolve() ?? null;
  if (element === null) return null;
  const { id: _, ...fields } = element.attributes;
  return fields;
}

// Attributes that the kinds of constraints have in common: scores, roles, actions, sets.

const ROLES: ReadonlyMap<string, ConstraintRole> = new Map([
  ["started", "Started"],
  ["stopped", "Stopped"],
  ["promoted", "Promoted"],
  ["unpromoted", "Unpromoted"],
  ["master", "Promoted"],
  ["slave", "Unpromoted"],
]);

const RESOURCE_SET = {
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
function readWord<Word extends string>(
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
    element.noteUnread(RESOURCE_SET);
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
