/** Rules, and values that hold while a rule does. */
import { parseTimeS } from "../../../../base/index.ts";
import {
  COUNT,
  choice,
  INTEGER,
  type Kind,
  kind,
  list,
  type NameValues,
  nullable,
  object,
  oneOf,
  type Shape,
  TEXT,
  VALUES,
  type ValueOf,
} from "./shape.ts";

/** Deepest nesting of rules; deeper ones would exhaust the stack of the code that reads them. */
export const RULE_DEPTH_MAX = 16;

/** Comparisons of a node attribute; `defined` and `not_defined` look at the name alone. */
export const COMPARISONS = [
  "lt",
  "lte",
  "gt",
  "gte",
  "eq",
  "ne",
  "defined",
  "not_defined",
] as const;
/** Types as which two values are compared. */
export const VALUE_TYPES = ["string", "integer", "number", "version"] as const;
/** Meanings of the value of a comparison: itself, or the name of a parameter or meta attribute. */
export const VALUE_SOURCES = ["literal", "param", "meta"] as const;
/** Operations by which a rule checks the time. */
export const DATE_OPERATIONS = ["gt", "lt", "in_range", "date_spec"] as const;

/** Comparison of one text with another. */
export type Comparison = (typeof COMPARISONS)[number];

/** Fields of a calendar, each a number or a range as people write it: `1`, `9-17`, `2026-`. */
export type DateSpec = NameValues;

const ATTRIBUTE = kind("attribute", {
  attribute: TEXT,
  operation: choice(COMPARISONS),
  value: nullable(TEXT),
  /** Null: numbers compare as numbers, everything else as text. */
  type: nullable(choice(VALUE_TYPES)),
  valueSource: choice(VALUE_SOURCES),
});
// Times are ISO 8601 texts or epochs, as written.
const DATE = kind("date", {
  operation: choice(DATE_OPERATIONS),
  start: nullable(TEXT),
  end: nullable(TEXT),
  duration: nullable(VALUES),
  spec: nullable(VALUES),
});
// Only in defaults: the resources that they are for. Null matches every one.
const OF_RESOURCE = kind("resource", {
  standard: nullable(TEXT),
  provider: nullable(TEXT),
  type: nullable(TEXT),
});
const OF_OPERATION = kind("operation", { name: TEXT, intervalMs: nullable(COUNT) });

/** One condition of a rule. */
export type Condition =
  | Rule
  | ValueOf<typeof ATTRIBUTE>
  | ValueOf<typeof DATE>
  | ValueOf<typeof OF_RESOURCE>
  | ValueOf<typeof OF_OPERATION>;

/** Conditions joined by and, or; rules nest. Source: Pacemaker Explained, "Rules". */
export interface Rule {
  readonly kind: "rule";
  readonly id: string;
  readonly combine: "and" | "or";
  readonly conditions: readonly Condition[];
}

const CONDITIONS: Shape<readonly Condition[]> = {
  form: "list",
  // A getter, because a condition may be a rule.
  get of() {
    return CONDITION;
  },
};

export const RULE: Kind<Rule> = {
  ...kind("rule", { id: TEXT, combine: choice(["and", "or"]), conditions: CONDITIONS }),
  depthMax: RULE_DEPTH_MAX,
};

const CONDITION: Shape<Condition> = oneOf(RULE, ATTRIBUTE, DATE, OF_RESOURCE, OF_OPERATION);

/**
 * Values that apply while their rule is true (null: always). Sets are searched by falling score,
 * then in list order, and the first that has a value wins. The plain values of their owner come
 * after the sets with a score above 0 and before the others.
 */
export interface ValueSet extends ValueOf<typeof VALUE_SET> {}
const VALUE_SET = object({ id: TEXT, score: INTEGER, rule: nullable(RULE), values: VALUES });

export const VALUE_SETS = list<ValueSet>(VALUE_SET);

/** True when the rule's time is over, so that it can never hold again on any node. */
export function isExpired({ combine, conditions }: Rule, nowMs: number): boolean {
  const isOver = (condition: Condition): boolean => {
    if (condition.kind === "rule") return isExpired(condition, nowMs);
    if (condition.kind !== "date") return false;
    const { operation, end } = condition;
    const endS = operation === "lt" || operation === "in_range" ? parseTimeS(end ?? "") : null;
    return endS !== null && endS * 1000 < nowMs;
  };
  if (combine === "and") return conditions.some(isOver);
  return conditions.length > 0 && conditions.every(isOver);
}
