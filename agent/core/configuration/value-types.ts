import { parseBoolean, parseMs } from "../../../base/index.ts";
import {
  INFINITY_SCORE,
  type NameValues,
  renderScore,
  type ValueDefinition,
  type ValueType,
} from "../model/index.ts";

/** Longest duration that is accepted, in milliseconds: what a 32-bit timer can wait, 24.8 days. */
export const DURATION_MAX_MS = 0x7fff_ffff;

const WHOLE_NUMBER = /^[+-]?\d{1,15}$/;

export function flag(name: string, isOn: boolean, description: string): ValueDefinition {
  return { name, type: { kind: "boolean" }, default: String(isOn), description };
}

export function duration(name: string, usual: string, description: string): ValueDefinition {
  return { name, type: { kind: "duration" }, default: usual, description };
}

export function score(name: string, usual: string, description: string): ValueDefinition {
  return { name, type: { kind: "score" }, default: usual, description };
}

/** A closed list of names. `noun` is what one of them is called in messages. */
export interface ValueTable {
  readonly noun: string;
  readonly definitions: readonly ValueDefinition[];
}

/** Milliseconds of a duration; null when it is invalid, or longer than `DURATION_MAX_MS`. */
export function parseDuration(text: string): number | null {
  const milliseconds = parseMs(text);
  return milliseconds === null || milliseconds > DURATION_MAX_MS ? null : milliseconds;
}

/** A duration as pcs shows it: whole seconds as `30s`, anything finer as `500ms`. */
export function renderDuration(milliseconds: number): string {
  return milliseconds % 1000 === 0 ? `${milliseconds / 1000}s` : `${milliseconds}ms`;
}

/**
 * A score: a whole number within ±1 000 000, `INFINITY`, `+INFINITY` or `-INFINITY` in any case.
 * Null when it is none of them.
 */
export function parseScore(text: string): number | null {
  const [, sign] = /^([+-]?)INFINITY$/i.exec(text) ?? [];
  if (sign !== undefined) return sign === "-" ? -INFINITY_SCORE : INFINITY_SCORE;
  const score = parseInteger(text);
  return score === null || Math.abs(score) > INFINITY_SCORE ? null : score;
}

/** A whole number of at most 15 digits; null for any other text. */
export function parseInteger(text: string): number | null {
  // Adding 0 turns -0 into 0, which would otherwise be written as another text.
  return WHOLE_NUMBER.test(text) ? Number(text) + 0 : null;
}

/**
 * The text under which a value is stored: booleans as `true` or `false`, choices in their own case,
 * numbers without a plus sign or leading zeros; the rest as it was written. Null: not of the type.
 */
export function normalValue(type: ValueType, text: string): string | null {
  switch (type.kind) {
    case "boolean":
      return textOf(parseBoolean(text), String);
    case "integer": {
      const value = parseInteger(text);
      return value === null || value < type.min || value > type.max ? null : String(value);
    }
    case "count": {
      const value = parseScore(text);
      return value === null || value < 0 ? null : renderScore(value);
    }
    case "score":
      return textOf(parseScore(text), renderScore);
    case "duration":
      return textOf(parseDuration(text), () => text);
    case "durationOrAuto":
      return text === "-1" ? text : textOf(parseDuration(text), () => text);
    case "percentage":
      return /^(\d|[1-9]\d|100)%$/.test(text) ? text : null;
    case "choice":
      return type.choices.find((choice) => choice.toLowerCase() === text.toLowerCase()) ?? null;
    case "paths":
      return text.split(" ").every((path) => /^(?:\/[!-~]*)?$/.test(path)) ? text : null;
    case "portsAndPaths": {
      const isPort = (word: string) => /^[1-9]\d*$/.test(word) && Number(word) <= 65_535;
      return text.split(" ").every((one) => isPort(one) || /^(?:\/[!-~]*)?$/.test(one))
        ? text
        : null;
    }
    case "text":
      return text;
  }
}

/** Description of the values of this type, to stand after "must be". */
export function renderValueType(type: ValueType): string {
  switch (type.kind) {
    case "boolean":
      return "true or false";
    case "integer":
      return type.max === Number.MAX_SAFE_INTEGER
        ? `a whole number from ${type.min}`
        : `a whole number from ${type.min} to ${type.max}`;
    case "count":
      return "a whole number from 0 to 1000000, or INFINITY";
    case "score":
      return "a whole number from -1000000 to 1000000, INFINITY or -INFINITY";
    case "duration":
      return "a duration such as 30s, 500ms, 1min or 2h, at most 24 days";
    case "durationOrAuto":
      return "a duration such as 30s or 1min, at most 24 days, or -1";
    case "percentage":
      return "a percentage such as 80%";
    case "choice":
      return `one of ${type.choices.join(", ")}`;
    case "paths":
      return "paths that begin with /, separated by blanks";
    case "portsAndPaths":
      return "ports from 1 to 65535 and paths that begin with /, separated by blanks";
    case "text":
      return "a string";
  }
}

/** The value set under `name`; null when it is not set. Safe for names such as `constructor`. */
export function readText(values: NameValues, name: string): string | null {
  return Object.hasOwn(values, name) ? (values[name] ?? null) : null;
}

/** A boolean by its name; `fallback` when it is not set or not one of the words for it. */
export function readBoolean(values: NameValues, name: string, fallback: boolean): boolean {
  return parseBoolean(readText(values, name) ?? "") ?? fallback;
}

/** A whole number by its name; `fallback` when it is unset or invalid. */
export function readInteger(values: NameValues, name: string, fallback: number): number {
  return parseInteger(readText(values, name) ?? "") ?? fallback;
}

/** A score or count by its name, INFINITY as 1 000 000; `fallback` when unset or invalid. */
export function readScore(values: NameValues, name: string, fallback: number): number {
  return parseScore(readText(values, name) ?? "") ?? fallback;
}

/** Milliseconds of a duration by its name; `fallback` when it is unset or invalid. */
export function readDurationMs(values: NameValues, name: string, fallback: number): number {
  return parseDuration(readText(values, name) ?? "") ?? fallback;
}

function textOf<Value>(value: Value | null, render: (value: Value) => string): string | null {
  return value === null ? null : render(value);
}

/** Operations that a resource agent can be asked for. */
export const OPERATION_NAMES: readonly string[] = [
  "monitor",
  "start",
  "stop",
  "promote",
  "demote",
  "notify",
  "migrate_to",
  "migrate_from",
  "reload",
  "reload-agent",
  "status",
  "validate-all",
  "meta-data",
];
