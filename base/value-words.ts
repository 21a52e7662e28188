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
