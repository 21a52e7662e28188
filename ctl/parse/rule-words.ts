/** The keywords of rules, and quoting for texts that would be mistaken for one. */
import { type Comparison, VALUE_TYPES } from "../../agent/core/model/index.ts";

export const COMPARISONS = ["lt", "lte", "gt", "gte", "eq", "ne"] as const satisfies Comparison[];

export const PRESENCES = ["defined", "not_defined"] as const satisfies Comparison[];

/** Keywords that make a value the name of a parameter or of a meta attribute. */
export const VALUE_SOURCES = ["param", "meta"] as const;

const KEYWORDS: readonly string[] = [
  ...PRESENCES,
  ...VALUE_TYPES,
  ...VALUE_SOURCES,
  "and",
  "or",
  "date",
  "date-spec",
  "to",
  "duration",
  "resource",
  "op",
];

/** The text as one word of a rule: in double quotes if it would otherwise be misread. */
export function quoteRuleWord(text: string): string {
  const isPlain = /^[^\s()"\\]+$/.test(text) && !KEYWORDS.includes(text);
  return isPlain ? text : `"${text.replace(/["\\]/g, "\\$&")}"`;
}
