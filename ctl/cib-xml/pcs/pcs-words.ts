/** Words of pcs commands: assignments, and rules in pcs's own syntax. */

import type { Condition, NameValues, Rule } from "../../../agent/core/model/index.ts";
import { renderFields } from "../../parse/rule-text.ts";
import { writeInterval } from "../write/write-values.ts";

/** `name=value` words; null when pcs could not tell where a name ends. */
export function assignments(values: NameValues): readonly string[] | null {
  const entries = Object.entries(values);
  // An empty value would remove the name, and pcs would read a leading hyphen as an option.
  const isPlain = entries.every(([name, value]) => /^[^-=\s][^=\s]*$/.test(name) && value !== "");
  return isPlain ? renderFields(values) : null;
}

/** The same list if pcs can express every part; null if it cannot express one of them. */
export function allOrNull<Part>(parts: readonly (Part | null)[]): readonly Part[] | null {
  return parts.every((part) => part !== null) ? parts : null;
}

/** A rule in pcs's words; null when pcs cannot express something in it. */
export function ruleWords(rule: Rule): readonly string[] | null {
  const parts = allOrNull(rule.conditions.map(conditionWords));
  if (parts === null || parts.length === 0) return null;
  return parts.flatMap((words, index) => (index === 0 ? words : [rule.combine, ...words]));
}

function conditionWords(condition: Condition): readonly string[] | null {
  switch (condition.kind) {
    case "rule": {
      const inner = ruleWords(condition);
      return inner === null ? null : ["(", ...inner, ")"];
    }
    case "attribute":
      return attributeWords(condition);
    case "date":
      return dateWords(condition);
    case "resource": {
      const { standard, provider, type } = condition;
      const parts = [standard, provider, type].map((part) => part ?? "");
      return ["resource", parts.join(":")];
    }
    case "operation": {
      const { name, intervalMs } = condition;
      const interval = intervalMs === null ? [] : [`interval=${writeInterval(intervalMs)}`];
      return ["op", name, ...interval];
    }
  }
}

type AttributeCondition = Extract<Condition, { readonly kind: "attribute" }>;

function attributeWords(condition: AttributeCondition): readonly string[] | null {
  const { attribute, operation, value, type, valueSource } = condition;
  if (valueSource !== "literal" || !isPlainWord(attribute)) return null;
  if (operation === "defined" || operation === "not_defined") return [operation, attribute];
  if (value === null || !isPlainWord(value) || !isOfType(value, type)) return null;
  return [attribute, operation, ...(type === null ? [] : [type]), value];
}

// pcs refuses a value that does not match its type, whereas Pacemaker compares it as a string.
function isOfType(value: string, type: AttributeCondition["type"]): boolean {
  switch (type) {
    case "integer":
      return /^[+-]?\d+$/.test(value);
    case "number":
      return /^[+-]?\d+(?:\.\d+)?$/.test(value);
    case "version":
      return /^\d+(?:\.\d+)*$/.test(value);
    default:
      return true;
  }
}

type DateCondition = Extract<Condition, { readonly kind: "date" }>;

function dateWords({ operation, start, end, duration, spec }: DateCondition) {
  if (![start, end].every((each) => each === null || isPcsDate(each))) return null;
  switch (operation) {
    case "gt":
      return start === null ? null : ["date", "gt", start];
    case "lt":
      return end === null ? null : ["date", "lt", end];
    case "date_spec":
      return spec === null ? null : ["date-spec", ...renderFields(spec)];
    case "in_range":
      if (start === null) return null;
      if (duration !== null) {
        return ["date", "in_range", start, "to", "duration", ...renderFields(duration)];
      }
      return end === null ? null : ["date", "in_range", start, "to", end];
  }
}

// Pacemaker accepts spaces between day, time and zone, and seconds since 1970; pcs does not.
function isPcsDate(text: string): boolean {
  return /^\d+[T-][\dTWZ:.+-]*$/.test(text);
}

// pcs splits a word at spaces, parentheses and quotes, and has keywords of its own.
function isPlainWord(word: string): boolean {
  const own = ["and", "or", "date", "date-spec", "defined", "not_defined", "resource", "op", "to"];
  return /^[^\s()'"]+$/.test(word) && !own.includes(word.toLowerCase());
}
