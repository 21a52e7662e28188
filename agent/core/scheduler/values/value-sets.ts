import type { NameValues, ValueSet } from "../../model/index.ts";
import { evaluateRule, type RuleContext } from "./rules.ts";

/** Plain values and sets of values with rules: those of a resource, a template, the defaults. */
export type Values = readonly [NameValues | undefined, (readonly ValueSet[] | undefined)?];

/**
 * All values that hold. Sets count by falling score; the plain values have the score 0 and come
 * before the sets of that score. Of several sources an earlier one counts before a later one at
 * the same score. The first that names a value wins, and those in `result` stay.
 */
export function resolveValues(
  sources: readonly Values[],
  context: RuleContext,
  result: Record<string, string> = {},
): Record<string, string> {
  const layers: Pick<ValueSet, "score" | "values">[] = [];
  for (const [values, sets = []] of sources) {
    if (values !== undefined) layers.push({ score: 0, values });
    for (const set of sets) {
      if (set.rule === null || evaluateRule(set.rule, context)) layers.push(set);
    }
  }
  // Sorting is stable: equal scores stay in the order given.
  if (layers.some(({ score }) => score !== 0)) layers.sort((a, b) => b.score - a.score);
  for (const { values } of layers) {
    for (const name of Object.keys(values)) {
      const value = values[name] ?? "#default";
      if (value !== "#default" && !Object.hasOwn(result, name)) result[name] = value;
    }
  }
  return result;
}
