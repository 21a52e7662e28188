/** Rules as pcs lists them. */

import {
  type Condition,
  isExpired,
  type LocationRule,
  type Rule,
  renderScore,
} from "../../../agent/core/model/index.ts";
import { renderCondition, renderFields } from "../../parse/rule-text.ts";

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
