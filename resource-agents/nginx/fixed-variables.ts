/** The variables of a virtual host that have one value for every request. */
import type { Directive } from "./read-config.ts";

const VARIABLE = /\$(?:\{(\w+)\}|(\w+))/g;
/** Most variables in a chain; a longer one is a loop. */
const DEPTH_MAX = 8;

/** Replaces the variables in a word, where the block's `set` lines leave no choice. */
export function openFixedVariables(server: readonly Directive[]): (word: string) => string {
  const values = new Map<string, Set<string>>();
  const visit = (block: readonly Directive[], isConditional: boolean): void => {
    for (const { name, args, block: inner } of block) {
      const [variable = "", value = ""] = args;
      if (inner !== null) visit(inner, isConditional || name === "if");
      if (name !== "set") continue;
      const known = values.get(variable.slice(1)) ?? new Set();
      // Under a condition it may also keep the value that it has without this line.
      values.set(variable.slice(1), isConditional ? known.add(value).add("") : known.add(value));
    }
  };
  visit(server, false);
  const expand = (word: string, depth: number): string =>
    word.replace(VARIABLE, (whole: string, braced?: string, plain?: string) => {
      const [value, other] = values.get(braced ?? plain ?? "") ?? [];
      const isFixed = value !== undefined && other === undefined && !value.includes(whole);
      return isFixed && depth < DEPTH_MAX ? expand(value, depth + 1) : whole;
    });
  return (word) => (word.includes("$") ? expand(word, 0) : word);
}
