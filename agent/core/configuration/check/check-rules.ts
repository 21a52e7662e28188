/** Problems of rules and of the sets of values that depend on them. */
import { isRealDay } from "../../../../base/index.ts";
import {
  type Condition,
  INFINITY_SCORE,
  type NameValues,
  type Problem,
  RULE_DEPTH_MAX,
  type Rule,
  type ValueSet,
} from "../../model/index.ts";
import { isAttributeName } from "../named-values.ts";
import { quote, renderNearNames } from "../near-names.ts";
import { OPERATION_NAMES, renderValueType } from "../value-types.ts";

/** Most conditions that one rule may have, not counting those of nested rules. */
export const CONDITIONS_MAX = 100;

export const VALUE_SETS_MAX = 50;

/** Place of a rule: only rules of defaults may have resource or operation conditions. */
export type RuleScope = "resourceDefaults" | "operationDefaults" | "other";

type AttributeCondition = Condition & { readonly kind: "attribute" };
type DateCondition = Condition & { readonly kind: "date" };

/** Bounds of a field of the calendar, both included. */
type Bounds = readonly [min: number, max: number];

const YEARS: Bounds = [0, 9999];

/** Fields of a `date_spec`, each with its bounds; a value is one number or a range. */
const DATE_SPEC_FIELDS: Readonly<Record<string, Bounds>> = {
  years: YEARS,
  months: [1, 12],
  monthdays: [1, 31],
  yeardays: [1, 366],
  weekyears: YEARS,
  weeks: [1, 53],
  weekdays: [1, 7],
  hours: [0, 23],
  minutes: [0, 59],
  seconds: [0, 59],
  moon: [0, 7],
};

const LONG: Bounds = [0, 1_000_000];

const DURATION_FIELDS: Readonly<Record<string, Bounds>> = {
  years: LONG,
  months: LONG,
  weeks: LONG,
  days: LONG,
  hours: LONG,
  minutes: LONG,
  seconds: LONG,
};

// ISO 8601: calendar, ordinal and week dates, each with or without hyphens, then perhaps a time.
const DATE = /^(\d{4}-?(?:\d\d-?\d\d|\d{3}|W(\d\d)-?[1-7]))(?:[T ](.*))?$/;
const TIME = /^(\d\d)(?::?(\d\d)(?::?(\d\d)(?:\.\d+)?)?)? ?(Z|[+-]\d\d(?::?\d\d)?)?$/;
const RANGE = /^(\d{1,9})?(-)?(\d{1,9})?$/;

/** Problems of sets of values; `check` checks the values of each. */
export function checkValueSets(
  path: string,
  sets: readonly ValueSet[] | undefined,
  check: (path: string, values: NameValues) => readonly Problem[],
  scope: RuleScope = "other",
): readonly Problem[] {
  if (sets === undefined) return [];
  const problems = sets.flatMap((set) => {
    const at = `${path} set ${quote(set.id)}`;
    return [
      ...checkScore(at, set.score),
      ...(set.rule === null ? [] : checkRule(at, set.rule, scope)),
      ...check(at, set.values),
    ];
  });
  return [...checkCount(`${path} sets`, sets.length, VALUE_SETS_MAX), ...problems];
}

/** `depth` is 1 for a rule that no other rule contains. */
export function checkRule(
  path: string,
  rule: Rule,
  scope: RuleScope,
  depth = 1,
): readonly Problem[] {
  const at = `${path} rule ${quote(rule.id)}`;
  const count = rule.conditions.length;
  if (count === 0) return [badRule(at, "", "has no condition; name at least one")];
  if (count > CONDITIONS_MAX) return checkCount(at, count, CONDITIONS_MAX);
  if (depth > RULE_DEPTH_MAX) {
    const expected = `at most ${RULE_DEPTH_MAX} rules may be nested`;
    return [{ code: "too-many", path: at, found: String(depth), expected }];
  }
  return rule.conditions.flatMap((each) =>
    each.kind === "rule"
      ? checkRule(path, each, scope, depth + 1)
      : checkCondition(at, each, scope),
  );
}

function checkCondition(at: string, condition: Exclude<Condition, Rule>, scope: RuleScope) {
  switch (condition.kind) {
    case "attribute":
      return checkAttribute(at, condition);
    case "date":
      return checkDateCondition(at, condition);
    case "resource":
      return scope === "other" ? [outOfPlace(at, "resource")] : [];
    case "operation":
      return checkOperation(at, condition.name, scope);
  }
}

function checkAttribute(path: string, condition: AttributeCondition): readonly Problem[] {
  const { attribute, operation, value, type, valueSource } = condition;
  const problems: Problem[] = [];
  if (!isAttributeName(attribute)) {
    problems.push(badRule(path, quote(attribute), "is not the name of a node attribute"));
  }
  if (operation === "defined" || operation === "not_defined") return problems;
  const at = `${path} ${quote(attribute)} ${operation}`;
  if (value === null) return [...problems, badRule(at, "", "needs a value to compare with")];
  const [form, words] = TYPES[type ?? "string"];
  if (valueSource === "literal" && !form.test(value)) {
    problems.push(badRule(at, quote(value), `must be ${words}`));
  }
  return problems;
}

const TYPES = {
  string: [/^/, "a string"],
  integer: [/^[+-]?\d+$/, "a whole number"],
  number: [/^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i, "a number such as 3 or 3.5"],
  version: [/^\d+(?:\.\d+)*$/, "a version such as 1.2.3"],
} as const;

function checkDateCondition(path: string, condition: DateCondition): readonly Problem[] {
  const { operation, start, end, spec } = condition;
  const at = `${path} date ${operation}`;
  switch (operation) {
    case "gt":
      return start === null ? [badRule(at, "", "needs a date")] : checkDate(at, start);
    case "lt":
      return end === null ? [badRule(at, "", "needs a date")] : checkDate(at, end);
    case "in_range":
      return checkRange(at, condition);
    case "date_spec":
      return spec === null
        ? [badRule(at, "", "needs at least one field of a date")]
        : checkDateFields(at, spec, DATE_SPEC_FIELDS);
  }
}

function checkRange(path: string, { start, end, duration }: DateCondition): readonly Problem[] {
  const problems = [
    ...(start === null ? [] : checkDate(path, start)),
    ...(end === null ? [] : checkDate(path, end)),
    ...(duration === null ? [] : checkDateFields(`${path} duration`, duration, DURATION_FIELDS)),
  ];
  if (start === null && end === null) {
    problems.push(badRule(path, "", "needs a start date or an end date"));
  }
  if (duration !== null && start === null) {
    problems.push(badRule(path, "", "needs a start date for its duration"));
  }
  // Dates are compared as written; only the agent can compare those of different forms or zones.
  const isSameForm = start?.length === end?.length && /^\d{4}-\d\d-\d\d/.test(start ?? "");
  const isPlain = !/[Z+]|\d-\d\d:?\d\d$/i.test(`${start} ${end}`);
  const isEarly = start !== null && end !== null && isSameForm && isPlain && start > end;
  if (isEarly && problems.length === 0) {
    problems.push(badRule(path, `${start} to ${end}`, "must end after it begins"));
  }
  return problems;
}

function checkOperation(path: string, name: string, scope: RuleScope): readonly Problem[] {
  if (scope !== "operationDefaults") return [outOfPlace(path, "op")];
  if (OPERATION_NAMES.includes(name)) return [];
  return [badRule(path, quote(name), `must be one of ${OPERATION_NAMES.join(", ")}`)];
}

function outOfPlace(path: string, word: "resource" | "op"): Problem {
  const where = word === "op" ? "operation defaults" : "resource defaults and operation defaults";
  return badRule(path, quote(word), `is allowed only in rules of ${where}`);
}

function badRule(path: string, found: string, expected: string): Problem {
  return { code: "bad-rule", path, found, expected };
}

/** Problems of a date and time of ISO 8601. */
function checkDate(path: string, text: string): readonly Problem[] {
  if (isDate(text)) return [];
  const expected = "must be a date of ISO 8601 such as 2026-12-31 or 2026-12-31T18:00:00Z";
  return [{ code: "bad-date", path, found: quote(text), expected }];
}

/** Problems of fields: unknown ones, numbers out of bounds, ranges that end before they begin. */
function checkDateFields(
  path: string,
  fields: NameValues,
  known: Readonly<Record<string, Bounds>>,
): readonly Problem[] {
  const entries = Object.entries(fields);
  if (entries.length === 0) {
    return [{ code: "bad-date", path, found: "", expected: "needs at least one field of a date" }];
  }
  return entries.flatMap(([name, text]): readonly Problem[] => {
    const at = `${path} ${quote(name)}`;
    const bounds = Object.hasOwn(known, name) ? known[name] : undefined;
    if (bounds === undefined) {
      const expected = `is not known here; known: ${renderNearNames(name, Object.keys(known))}`;
      return [{ code: "unknown-name", path: at, found: "", expected }];
    }
    const isSpec = known === DATE_SPEC_FIELDS;
    if (isWithin(text, bounds, isSpec)) return [];
    const [min, max] = bounds;
    const number = `a whole number from ${min} to ${max}`;
    const expected = `must be ${number}${isSpec ? `, or a range such as ${min}-${max}` : ""}`;
    return [{ code: "bad-date", path: at, found: quote(text), expected }];
  });
}

function isWithin(text: string, [min, max]: Bounds, mayBeRange: boolean): boolean {
  const [, low, dash, high] = RANGE.exec(text) ?? [];
  const bounds = [low, high].filter((bound) => bound !== undefined).map(Number);
  if (bounds.length === 0 || bounds.some((bound) => bound < min || bound > max)) return false;
  if (dash === undefined) return high === undefined;
  const [first = 0, last = max] = bounds;
  return mayBeRange && first <= last;
}

function isDate(text: string): boolean {
  const [, day, week, time] = DATE.exec(text) ?? [];
  if (day === undefined || (time !== undefined && !isTime(time))) return false;
  // Stored rules may name week 53 of any year.
  return week === undefined ? isRealDay(day) : Number(week) >= 1 && Number(week) <= 53;
}

function isTime(text: string): boolean {
  const [whole, hours, minutes = "0", seconds = "0"] = TIME.exec(text) ?? [];
  if (whole === undefined) return false;
  return Number(hours) <= 24 && Number(minutes) <= 59 && Number(seconds) <= 60;
}

// Problems of values that several parts of the configuration have: scores, patterns, counts.

/** Longest pattern, in UTF-16 units. */
export const PATTERN_LENGTH_MAX = 500;

export function checkScore(path: string, score: number): readonly Problem[] {
  if (Number.isInteger(score) && Math.abs(score) <= INFINITY_SCORE) return [];
  const expected = `must be ${renderValueType({ kind: "score" })}`;
  return [{ code: "bad-score", path: `${path} score`, found: String(score), expected }];
}

export function checkPattern(path: string, pattern: string): readonly Problem[] {
  if (pattern !== "" && pattern.length <= PATTERN_LENGTH_MAX && isPattern(pattern)) return [];
  const expected = `must be a regular expression of at most ${PATTERN_LENGTH_MAX} characters`;
  return [{ code: "bad-pattern", path, found: quote(pattern), expected }];
}

/** The problem of a count above `most`. */
export function checkCount(path: string, count: number, most: number): readonly Problem[] {
  if (count <= most) return [];
  return [
    { code: "too-many", path, found: String(count), expected: `at most ${most} are possible` },
  ];
}

function isPattern(text: string): boolean {
  try {
    new RegExp(text);
    return true;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}
