import { compareText, parseBoolean, parseMs } from "../../../../base/index.ts";
import { INFINITY_SCORE, type NameValues } from "../../model/index.ts";

/** Reads a yes or no as people write it; anything else gives `fallback`. */
export function readFlag(text: string | undefined, fallback: boolean): boolean {
  return text === undefined ? fallback : (parseBoolean(text) ?? fallback);
}

/** Reads a duration as milliseconds; anything else gives `fallback`. */
export function readMs(text: string | undefined, fallback: number): number {
  return text === undefined ? fallback : (parseMs(text.replaceAll(/\s/g, "")) ?? fallback);
}

/** Reads a number from 0; `fallback` when absent, 0 when it is something else. */
export function readCount(text: string | undefined, fallback: number): number {
  if (text === undefined) return fallback;
  return Math.min(Number(/^\s*(\d+)/.exec(text)?.[1] ?? 0), INFINITY_SCORE);
}

/** Reads one of some words, in any case; anything else gives the first of them. */
export function readChoice<Word>(
  text: string | undefined,
  words: readonly [Word, ...Word[]],
): Word {
  const said = text?.toLowerCase();
  return words.find((word) => word === said) ?? words[0];
}

/** Reads capacities or needs, which are whole numbers; any other text counts as 0. */
export function readAmounts(values: NameValues): ReadonlyMap<string, number> {
  return new Map(Object.entries(values).map(([name, text]) => [name, readCount(text, 0)]));
}

/** Reads a whole number; null when the text is none. */
export function readWhole(text: string): number | null {
  return /^\s*[+-]?\d+\s*$/.test(text) ? Number(text) : null;
}

/** Orders names as people do: in any case, and digits by their value, `node9` before `node10`. */
export function compareNumbered(a: string, b: string): number {
  const pad = (text: string) => text.toLowerCase().replace(/\d+/g, (n) => n.padStart(20, "0"));
  return compareText(pad(a), pad(b));
}

/** Orders two version numbers part by part; parts that are missing count as 0. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [a.split("."), b.split(".")];
  for (let index = 0; index < Math.max(left.length, right.length); index++) {
    const difference = (Number(left[index]) || 0) - (Number(right[index]) || 0);
    if (difference !== 0) return Math.sign(difference);
  }
  return 0;
}
