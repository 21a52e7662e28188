/** Numbers and times as Pacemaker writes them. */

import { INFINITY_SCORE } from "../../../agent/core/model/index.ts";
import { isRealDay, parseTimeS } from "../../../base/index.ts";

const UNITS_MS: readonly (readonly [prefix: string, factor: number])[] = [
  ["ms", 1],
  ["us", 0.001],
  ["s", 1000],
  ["m", 60_000],
  ["h", 3_600_000],
];

// Units of an ISO 8601 duration. Like Pacemaker, this accepts hours and seconds without the T.
const ISO_UNITS_MS: Readonly<Record<string, number>> = {
  W: 604_800_000,
  D: 86_400_000,
  H: 3_600_000,
  M: 60_000,
  S: 1000,
};

// Calendar, ordinal or week date; a time of day; an offset.
const DATE = new RegExp(
  [
    /^(\d{4}-?(?:\d{2}-?\d{2}|\d{3}|W\d{2}-?\d))/,
    /(?:[T ]+(\d{2}):?(\d{2})(?::?(\d{2}))?(?:[.,]\d+)?)?/,
    /\s*(Z|[+-]\d{2}(?::?\d{2})?)?$/,
  ]
    .map(({ source }) => source)
    .join(""),
);

/** The end of the year 9999, the last that ISO 8601 writes with four digits. */
const TIME_MAX_MS = Date.UTC(10_000, 0, 1) - 1;

/**
 * A score, saturated at ±INFINITY; null when the text does not begin with one. Like Pacemaker, it
 * ignores whatever follows the number: `2.0` is 2.
 */
export function readScoreText(text: string): number | null {
  const [, sign, digits] = /^\s*([+-]?)(INFINITY(?=\s*$)|\d+)/i.exec(text) ?? [];
  if (digits === undefined) return null;
  const size = /^\d/.test(digits) ? Math.min(Number(digits), INFINITY_SCORE) : INFINITY_SCORE;
  return sign === "-" && size !== 0 ? -size : size;
}

/** Milliseconds of an interval or timeout; a bare number is in seconds. Null when invalid. */
export function readIntervalText(text: string): number | null {
  const [, digits, unit = ""] = /^\s*\+?(\d{1,15})\s*([a-z]*)\s*$/i.exec(text) ?? [];
  if (digits === undefined) return readIsoDuration(text.trim());
  if (unit === "") return Number(digits) * 1000;
  const found = UNITS_MS.find(([prefix]) => unit.toLowerCase().startsWith(prefix));
  return found === undefined ? null : Math.floor(Number(digits) * found[1]);
}

/**
 * Parses a time into milliseconds since 1970. Accepts seconds since 1970, or ISO 8601: a calendar
 * (2026-07-01), ordinal (2026-182) or week date (2026-W27-3) with an optional time of day, in UTC
 * unless it has an offset. Null when the text is invalid, or the day or hour does not exist.
 */
export function readTimeText(text: string): number | null {
  if (/^\d{9,}$/.test(text)) return asTime(Number(text) * 1000);
  const [, day = "", hours = "00", minutes = "00", seconds = "00", zone = ""] =
    DATE.exec(text.trim()) ?? [];
  const clock = `${hours}:${minutes}:${seconds}`;
  // 24:00 is the end of the day.
  if (!isRealDay(day) || minutes > "59" || seconds > "59" || clock > "24:00:00") return null;
  return asTime((parseTimeS(`${day}T${clock}${zone}`) ?? Number.NaN) * 1000);
}

/** The same number when it is a valid time, from 1970 to 9999; otherwise null. */
export function asTime(ms: number): number | null {
  return Number.isFinite(ms) && ms >= 0 && ms <= TIME_MAX_MS ? ms : null;
}

/** Seconds since 1970 as milliseconds; 0 when they are missing or not a valid time. */
export function readSecondsAsMs(text: string | null): number {
  return asTime(readWholeNumber(text) * 1000) ?? 0;
}

/** A whole number; 0 when the text is missing or not a whole number. */
export function readWholeNumber(text: string | null): number {
  return text !== null && /^-?\d{1,15}$/.test(text) ? Number(text) : 0;
}

// Years and months are refused: how long they are depends on the calendar.
function readIsoDuration(text: string): number | null {
  if (!/^P(?:\d+[WDHS])*(?:T(?:\d+[HMS])+)?$/.test(text) || text === "P") return null;
  const parts = [...text.matchAll(/(\d+)([WDHMS])/g)];
  return parts.reduce(
    (sum, [, count, unit = ""]) => sum + Number(count) * (ISO_UNITS_MS[unit] ?? 0),
    0,
  );
}
