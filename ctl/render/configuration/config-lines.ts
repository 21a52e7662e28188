import { type NameValues, renderScore, type ValueSet } from "../../../agent/core/model/index.ts";
import { titled } from "../listing.ts";
import { renderRuleLines } from "./render-rule.ts";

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
