import {
  type Condition,
  isExpired,
  type LocationRule,
  type NameValues,
  type Rule,
  renderScore,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { renderCondition, renderFields } from "../../parse/parse-rule.ts";
import { titled } from "../listing-parts.ts";

/** A title and the values under it, by name; nothing when there are none. */
export function renderValues(title: string, values: NameValues): readonly string[] {
  return titled(title, indent(listPairs(values)));
}

export function renderSets(
  noun: string,
  sets: readonly ValueSet[] | undefined,
  withIds: boolean,
): readonly string[] {
  return (sets ?? []).flatMap(({ id, score, rule, values }) => [
    `${noun}: ${id}${score === 0 ? "" : ` score=${renderScore(score)}`}`,
    ...indent(listPairs(values)),
    ...(rule === null ? [] : indent(renderRuleLines(rule, withIds))),
  ]);
}

/** Names and values in code-unit order. */
export function sortedPairs(values: NameValues): readonly (readonly [string, string])[] {
  return Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** `name=value` for each value, sorted by name. */
export function listPairs(values: NameValues): readonly string[] {
  return sortedPairs(values).map(([name, value]) => `${name}=${value}`);
}

/** The line ` owner: name=value name=value`; nothing when there are no values. */
export function renderPairsOf(owner: string, values: NameValues = {}): readonly string[] {
  const pairs = listPairs(values);
  return pairs.length === 0 ? [] : [` ${owner}: ${pairs.join(" ")}`];
}

export function indent(lines: readonly string[]): readonly string[] {
  return lines.map((line) => (line === "" ? "" : `  ${line}`));
}

/** ` (id:…)` when ids are wanted, otherwise "". */
export function idMark(id: string, withIds: boolean): string {
  return withIds ? ` (id:${id})` : "";
}

// Rules as pcs lists them.

/** The rule as lines of a listing, with its score when it has one. */
export function renderRuleLines(
  rule: Rule,
  withIds: boolean,
  words: readonly string[] = [],
): readonly string[] {
  const combine = rule.conditions.length > 1 ? [`boolean-op=${rule.combine}`] : [];
  const own = ["Rule:", ...combine, ...words];
  return [
    `${own.join(" ")}${withIds && rule.id !== "" ? ` (id:${rule.id})` : ""}`,
    ...rule.conditions.flatMap((condition) =>
      renderConditionLines(condition, withIds).map((line) => `  ${line}`),
    ),
  ];
}

/** A rule of a location constraint as lines of a listing. */
export function renderLocationRule(
  { rule, score, role }: LocationRule,
  withIds: boolean,
): readonly string[] {
  const scored =
    typeof score === "number"
      ? `score=${renderScore(score)}`
      : `score-attribute=${score.attribute}`;
  const words = [...(role === null ? [] : [`role=${role}`]), scored];
  const [head = "", ...rest] = renderRuleLines(rule, withIds, words);
  return [isExpired(rule, Date.now()) ? head.replace("Rule:", "Rule (expired):") : head, ...rest];
}

// The calendar and the duration have lines of their own, as in pcs.
function renderConditionLines(condition: Condition, withIds: boolean): readonly string[] {
  if (condition.kind === "rule") return renderRuleLines(condition, withIds);
  if (condition.kind === "date" && condition.operation === "date_spec") {
    return ["Expression:", `  Date Spec: ${renderFields(condition.spec ?? {}).join(" ")}`];
  }
  if (condition.kind !== "date" || condition.duration === null) {
    return [`Expression: ${renderCondition(condition)}`];
  }
  const words = renderCondition({ ...condition, duration: null });
  const to = condition.end === null ? " to duration" : "";
  return [`Expression: ${words}${to}`, `  Duration: ${renderFields(condition.duration).join(" ")}`];
}
