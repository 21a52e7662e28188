import { refused } from "../../ctl-error.ts";

const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1000,
  min: 60_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/;

/**
 * A moment in wall-clock milliseconds: a time before now (`90s`, `15min`, `1h`, `2d`), a time of
 * day (`10:41`), or a date. Throws for anything else.
 */
export function parseMoment(option: string, text: string, nowMs: number): number {
  const [, count, unit = ""] = /^(\d{1,6})(s|min|m|h|d)$/.exec(text) ?? [];
  if (count !== undefined) return nowMs - Number(count) * (UNIT_MS[unit] ?? 0);
  const [, hours, minutes, seconds = "0"] = TIME_OF_DAY.exec(text) ?? [];
  if (hours !== undefined) {
    const moment = new Date(nowMs);
    moment.setHours(Number(hours), Number(minutes), Number(seconds), 0);
    // A time of day that has not come yet means yesterday, which need not be 24 hours ago.
    return moment.getTime() > nowMs ? moment.setDate(moment.getDate() - 1) : moment.getTime();
  }
  // JavaScript reads a date without a time as UTC; users mean their local midnight.
  const date = /^\d{4}-\d{2}-\d{2}$/.test(text) ? `${text}T00:00` : text.replace(" ", "T");
  const moment =
    /^\d{4}-\d{2}-\d{2}/.test(text) && hasRealDay(text) ? Date.parse(date) : Number.NaN;
  if (Number.isNaN(moment)) {
    const expected = "a time such as 1h, 10:41 or '2026-12-23 10:41'";
    throw refused(`${option} '${text}': expected ${expected}`);
  }
  return moment;
}

/** True if the text begins with a day that exists: `Date.parse` reads 30 February as 2 March. */
export function hasRealDay(text: string): boolean {
  const [year = 0, month = 0, day = 0] = text.split(/\D/, 3).map(Number);
  return new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day;
}
