import {
  addDuration,
  assertNever,
  compareText,
  matchesDateSpec,
  parseTimeS,
} from "../../../../base/index.ts";
import type { Condition, NameValues, ResourceAgentName, Rule } from "../../model/index.ts";
import { compareVersions, readWhole } from "./scalars.ts";

/** Facts that the conditions of a rule are checked against. Absent: unknown. */
export interface RuleContext {
  /** Seconds since 1970; null: unknown, and conditions on dates never hold. */
  readonly nowS: number | null;
  readonly attributes?: ReadonlyMap<string, string> | undefined;
  readonly agent?: ResourceAgentName;
  readonly operation?: { readonly name: string; readonly intervalMs: number };
  readonly parameters?: NameValues;
  readonly meta?: NameValues;
  /** Parts of a resource's name that a pattern matched; `%1` in a condition stands for part 1. */
  readonly matched?: readonly string[] | undefined;
  /** Called with each time (seconds since 1970) at which the answer may change by itself. */
  readonly onChangeAt?: (timeS: number) => void;
}

type AttributeCondition = Extract<Condition, { readonly kind: "attribute" }>;
type DateCondition = Extract<Condition, { readonly kind: "date" }>;

/**
 * True when the rule holds. A rule without conditions holds when it combines by `and`. Source:
 * Pacemaker Explained, "Rules".
 */
export function evaluateRule(rule: Rule, context: RuleContext): boolean {
  const holds = (condition: Condition): boolean => evaluateCondition(condition, context);
  return rule.combine === "and" ? rule.conditions.every(holds) : rule.conditions.some(holds);
}

/** The value of a node attribute; `%0` to `%9` in its name stand for what a pattern matched. */
export function attributeIn(
  { attributes, matched }: RuleContext,
  name: string,
): string | undefined {
  const fill = (text: string, digit: string) => (matched ? (matched[Number(digit)] ?? "") : text);
  return attributes?.get(name.replace(/%(\d)/g, fill));
}

function evaluateCondition(condition: Condition, context: RuleContext): boolean {
  const { agent, operation } = context;
  switch (condition.kind) {
    case "rule":
      return evaluateRule(condition, context);
    case "attribute":
      return evaluateAttribute(condition, context);
    case "date":
      return evaluateDate(condition, context);
    case "resource":
      return (["standard", "provider", "type"] as const).every(
        (part) => condition[part] === null || condition[part] === agent?.[part],
      );
    case "operation":
      if (operation === undefined || condition.name !== operation.name) return false;
      return condition.intervalMs === null || condition.intervalMs === operation.intervalMs;
    default:
      return assertNever(condition);
  }
}

/** The signs of a comparison for which each operator holds. */
const SIGNS = { eq: [0], ne: [-1, 1], lt: [-1], lte: [-1, 0], gt: [1], gte: [0, 1] };

function evaluateAttribute(condition: AttributeCondition, context: RuleContext): boolean {
  const { operation, value, valueSource } = condition;
  const actual = attributeIn(context, condition.attribute);
  if (operation === "defined") return actual !== undefined;
  if (operation === "not_defined") return actual === undefined;
  const source = valueSource === "param" ? context.parameters : context.meta;
  const named = valueSource === "literal" ? value : source?.[value ?? ""];
  const reference = value ? (named ?? undefined) : undefined;
  if (actual === undefined || reference === undefined) {
    return operation === (actual === reference ? "eq" : "ne");
  }
  // Without a type, equality compares texts, and order compares numbers.
  const numeric = `${actual}${reference}`.includes(".") ? "number" : "integer";
  const type = condition.type ?? (operation === "eq" || operation === "ne" ? "string" : numeric);
  return SIGNS[operation].includes(compareAs(type, actual, reference));
}

/** Values that are not of the type are compared as texts. */
function compareAs(type: AttributeCondition["type"], actual: string, reference: string): number {
  if (type === "version") return compareVersions(actual, reference);
  const read = (text: string) =>
    (type === "integer" ? readWhole(text) : Number(text)) ?? Number.NaN;
  const sign = Math.sign(read(actual) - read(reference));
  const isText = type === "string" || actual.trim() === "" || Number.isNaN(sign);
  return isText ? compareText(actual.toLowerCase(), reference.toLowerCase()) : sign;
}

function evaluateDate(condition: DateCondition, { nowS, onChangeAt }: RuleContext): boolean {
  const { operation, spec } = condition;
  if (nowS === null) return false;
  if (operation === "date_spec") {
    if (spec === null) return false;
    // A specification of whole days is checked hourly too.
    const unitS = "seconds" in spec ? 1 : "minutes" in spec ? 60 : 3600;
    onChangeAt?.(nowS - (nowS % unitS) + unitS);
    return matchesDateSpec(spec, nowS);
  }
  const [firstS, lastS] = spanOf(condition);
  if (firstS === null && lastS === null) return false;
  const isEarly = firstS !== null && nowS < firstS;
  const isLate = lastS !== null && nowS > lastS;
  if (isEarly) onChangeAt?.(firstS);
  else if (lastS !== null && !isLate) onChangeAt?.(lastS + 1);
  return !isEarly && !isLate;
}

/** The first and the last second in which a condition holds; null: open at that end. */
function spanOf({
  operation,
  start,
  end,
  duration,
}: DateCondition): readonly [number | null, number | null] {
  const [startS, endS] = [parseTimeS(start ?? ""), parseTimeS(end ?? "")];
  if (operation === "gt") return [startS === null ? null : startS + 1, null] as const;
  if (operation === "lt") return [null, endS === null ? null : endS - 1] as const;
  const byLength = startS === null || duration === null ? null : addDuration(startS, duration);
  return [startS, endS ?? byLength] as const;
}
