/** Renders rules as one line, in the syntax of pcs that `parseRule` reads back. */
import { renderDuration } from "../../agent/core/configuration/index.ts";
import type { Condition, NameValues, Rule } from "../../agent/core/model/index.ts";
import { quoteRuleWord } from "./rule-words.ts";

/** The rule as one line that `parseRule` reads back: `#uname eq ip1 and defined pingd`. */
export function renderRule({ combine, conditions }: Rule): string {
  return conditions.map(renderTerm).join(` ${combine} `);
}

/** The rule as people write it: without the types that are the default for their comparison. */
export function renderSimply(rule: Rule): string {
  return renderRule(withoutTypes(rule));
}

function withoutTypes(rule: Rule): Rule {
  return { ...rule, conditions: rule.conditions.map(withoutType) };
}

function withoutType(condition: Condition): Condition {
  if (condition.kind === "rule") return withoutTypes(condition);
  if (condition.kind !== "attribute" || condition.type === null) return condition;
  const { operation, type, value } = condition;
  const isEquality = operation === "eq" || operation === "ne";
  const isNumber = (type === "number" || type === "integer") && /^[+-]?\d+$/.test(value ?? "");
  const isDefault = isEquality ? type === "string" : isNumber;
  return isDefault ? { ...condition, type: null } : condition;
}

function renderTerm(condition: Condition): string {
  if (condition.kind !== "rule") return renderCondition(condition);
  return `(${renderRule(condition)})`;
}

/** One condition, which is not itself a rule, in the same words. */
export function renderCondition(condition: Exclude<Condition, Rule>): string {
  switch (condition.kind) {
    case "attribute":
      return renderAttribute(condition);
    case "date":
      return renderDate(condition).join(" ");
    case "resource": {
      const { standard, provider, type } = condition;
      return `resource ${quoteRuleWord(`${standard ?? ""}:${provider ?? ""}:${type ?? ""}`)}`;
    }
    case "operation": {
      const { name, intervalMs } = condition;
      const interval = intervalMs === null ? "" : ` interval=${renderDuration(intervalMs)}`;
      return `op ${quoteRuleWord(name)}${interval}`;
    }
  }
}

function renderAttribute(condition: Condition & { readonly kind: "attribute" }): string {
  const { attribute, operation, value, type, valueSource } = condition;
  const name = quoteRuleWord(attribute);
  if (operation === "defined" || operation === "not_defined") return `${operation} ${name}`;
  const words = [
    name,
    operation,
    ...(type === null ? [] : [type]),
    ...(valueSource === "literal" ? [] : [valueSource]),
    quoteRuleWord(value ?? ""),
  ];
  return words.join(" ");
}

function renderDate(condition: Condition & { readonly kind: "date" }): readonly string[] {
  const { operation, start, end, duration, spec } = condition;
  const word = (text: string | null): readonly string[] =>
    text === null ? [] : [quoteRuleWord(text)];
  switch (operation) {
    case "gt":
      return ["date", "gt", ...word(start)];
    case "lt":
      return ["date", "lt", ...word(end)];
    case "date_spec":
      return ["date-spec", ...renderFields(spec ?? {})];
    case "in_range": {
      const to = end === null && duration === null ? [] : ["to"];
      const fields = duration === null ? [] : ["duration", ...renderFields(duration)];
      return ["date", "in_range", ...word(start), ...to, ...word(end), ...fields];
    }
  }
}

/** The words of a calendar or a duration: `hours=9-17`. */
export function renderFields(fields: NameValues): readonly string[] {
  return Object.entries(fields).map(([name, value]) => `${name}=${value}`);
}
