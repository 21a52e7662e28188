/** Texts for people, and words for values. */

import { isSameJson } from "./remember.ts";
import { isObject } from "./unknown-values.ts";

/** Orders two texts by code units: the same on every host, whatever its locale. */
export function compareText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** A copy sorted by code units. */
export function sortedText(texts: Iterable<string>): readonly string[] {
  return [...texts].sort(compareText);
}

/**
 * JSON with the keys of every object in code-unit order, so that equal values give equal text.
 * Undefined members are left out, as JSON does.
 */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(withSortedKeys(value));
}

/** A copy, because `JSON.stringify` is several times slower with a replacer. */
function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (!isObject(value)) return value;
  if (typeof value["toJSON"] === "function") return withSortedKeys(value["toJSON"]());
  const names = Object.keys(value).sort();
  return Object.fromEntries(names.map((name) => [name, withSortedKeys(value[name])]));
}

/** True when two values have the same `canonicalJson`. Quick for equal values of the same form. */
export function isSameContent(one: unknown, other: unknown): boolean {
  return isSameJson(one, other) || canonicalJson(one) === canonicalJson(other);
}

/**
 * A 53-bit hash of a text as 14 hexadecimal digits: finds differences between equal versions.
 * Not for secrets: packets are sealed by `wire`. Two rounds of 32-bit mixing with different seeds.
 */
export function digestText(text: string): string {
  let high = 0xdeadbeef;
  let low = 0x41c6ce57;
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    high = Math.imul(high ^ unit, 2654435761);
    low = Math.imul(low ^ unit, 1597334677);
  }
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909);
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909);
  const value = 4294967296 * (2097151 & low) + (high >>> 0);
  return value.toString(16).padStart(14, "0");
}

/** Message of an error, or the text of any other thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The text with each run of white space as one space, trimmed, and cut to `charactersMax`. */
export function oneLine(text: string, charactersMax = Number.POSITIVE_INFINITY): string {
  return text.replace(/\s+/g, " ").trim().slice(0, charactersMax);
}

/** The text as the content of an XML or HTML element, or of an attribute in double quotes. */
export function escapeXml(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;");
}

/** Longest user input that a message repeats, in UTF-16 units. */
const QUOTED_LENGTH_MAX = 80;

/** A text quoted for a message: in double quotes, on one line, cut when long. */
export function quote(text: string): string {
  const isLong = text.length > QUOTED_LENGTH_MAX;
  return JSON.stringify(isLong ? `${text.slice(0, QUOTED_LENGTH_MAX)}…` : text);
}

/** The items by their key, in order of first appearance; Node.js 20 has no `Map.groupBy`. */
export function groupBy<Item, Key = string>(
  items: readonly Item[],
  keyOf: (item: Item) => Key,
): ReadonlyMap<Key, readonly Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key) ?? [];
    group.push(item);
    groups.set(key, group);
  }
  return groups;
}

/** A word as a person types it in a shell: quoted only when it has to be. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

// Escapes untrusted texts for display, so that they cannot control a terminal.

// Control characters (including those of ISO 8859), line and paragraph separators, marks that
// change the direction of writing, lone surrogates, and zero-width marks, which can make two names
// look the same.
const STEERING = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\p{Cs}\u200b\u2060\ufeff]/gu;

const NAMES: ReadonlyMap<string, string> = new Map([
  ["\n", "\\n"],
  ["\r", "\\r"],
  ["\t", "\\t"],
]);

/** The text as one line: line ends and characters that could control a terminal are escaped. */
export function visibleLine(text: string): string {
  return text.replace(STEERING, escapeOf);
}

/**
 * The text with the same escapes, except that line ends and tabs stay. JSON keeps its meaning: the
 * escapes are those of JSON.
 */
export function visibleText(text: string): string {
  return text.replace(STEERING, (each) => (each === "\n" || each === "\t" ? each : escapeOf(each)));
}

function escapeOf(character: string): string {
  const code = character.charCodeAt(0).toString(16);
  return NAMES.get(character) ?? `\\u${code.padStart(4, "0")}`;
}

/**
 * Number of letters to insert, drop, replace or swap with a neighbour to turn one text into the
 * other.
 */
export function editDistance(from: string, to: string): number {
  let previous: readonly number[] = [];
  let row: readonly number[] = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let line = 1; line <= from.length; line++) {
    const next = [line];
    for (let column = 1; column <= to.length; column++) {
      const replaced = at(row, column - 1) + (from[line - 1] === to[column - 1] ? 0 : 1);
      const added = Math.min(at(next, column - 1), at(row, column)) + 1;
      const isSwap = from[line - 1] === to[column - 2] && from[line - 2] === to[column - 1];
      const swapped = isSwap ? at(previous, column - 2) + 1 : Number.MAX_SAFE_INTEGER;
      next.push(Math.min(replaced, added, swapped));
    }
    previous = row;
    row = next;
  }
  return at(row, to.length);
}

function at(row: readonly number[], column: number): number {
  return row[column] ?? Number.MAX_SAFE_INTEGER;
}

const TRUE_WORDS: readonly string[] = ["true", "on", "yes", "y", "1"];
const FALSE_WORDS: readonly string[] = ["false", "off", "no", "n", "0"];

const DURATION = /^(\d{1,15})(us|usec|ms|msec|s|sec|m|min|h|hr)?$/i;
const ISO_DURATION = /^P(?=.)(?:(\d+)W)?(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+)S)?)?$/;
const ISO_UNITS_MS: readonly number[] = [604_800_000, 86_400_000, 3_600_000, 60_000, 1000];

/** One of Pacemaker's words for true and false, in any case; null when it is neither. */
export function parseBoolean(text: string): boolean | null {
  const word = text.toLowerCase();
  if (TRUE_WORDS.includes(word)) return true;
  return FALSE_WORDS.includes(word) ? false : null;
}

/**
 * Milliseconds of a duration as Pacemaker reads it: `30`, `30s`, `1min`, `500ms`, `2h`, or ISO 8601
 * weeks to seconds (`PT1M30S`). Null when negative, not recognised, or not a whole number of
 * milliseconds.
 */
export function parseMs(text: string): number | null {
  const [, digits, unit] = DURATION.exec(text) ?? [];
  const milliseconds =
    digits === undefined ? parseIsoDuration(text) : toMilliseconds(Number(digits), unit);
  return Number.isSafeInteger(milliseconds) ? milliseconds : null;
}

function toMilliseconds(value: number, unit: string | undefined): number | null {
  switch (unit?.toLowerCase()) {
    case "us":
    case "usec":
      return value % 1000 === 0 ? value / 1000 : null;
    case "ms":
    case "msec":
      return value;
    case "m":
    case "min":
      return value * 60_000;
    case "h":
    case "hr":
      return value * 3_600_000;
    default:
      return value * 1000;
  }
}

// Years and months are refused: how long they are depends on the calendar.
function parseIsoDuration(text: string): number | null {
  const found = ISO_DURATION.exec(text);
  if (found === null) return null;
  return ISO_UNITS_MS.reduce((sum, unit, index) => sum + unit * Number(found[index + 1] ?? 0), 0);
}

/** At most `count` names, and the number of the rest: `a, b and 4 more`. */
export function nameFirst(names: readonly string[], count: number, separator = ", "): string {
  const more = names.length > count ? ` and ${names.length - count} more` : "";
  return `${names.slice(0, count).join(separator)}${more}`;
}
