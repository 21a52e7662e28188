import { compareText, editDistance } from "../../../base/index.ts";

export { quote } from "../../../base/index.ts";

/** Longest list of names that is shown whole; from a longer one only close names are shown. */
export const NAMES_SHOWN_MAX = 12;

const NAMES_NEAR = 6;
const NAMES_SUGGESTED = 2;
/** Minimum length of a part of a name; a shorter one says little about the name that was meant. */
const PART_LENGTH_MIN = 3;
/** Longest part of what was typed that is compared, in UTF-16 units. */
const COMPARED_LENGTH_MAX = 80;

/**
 * Known names for a message, the one most like `wanted` first, equal ones in code-unit order. Of
 * more than `NAMES_SHOWN_MAX` only those that are close are named, and the rest are counted.
 */
export function renderNearNames(wanted: string, known: readonly string[]): string {
  if (known.length <= NAMES_SHOWN_MAX) return rank(wanted, known).join(", ");
  const close = closeNames(wanted, known).slice(0, NAMES_NEAR);
  if (close.length === 0) return `${known.length} others, none with a similar name`;
  return `${close.join(", ")} and ${known.length - close.length} more`;
}

/** Words for a kind of named thing: singular, plural, and the command that lists them all. */
export interface NamedKind {
  readonly one: string;
  readonly many: string;
  readonly listedBy?: string;
}

/** The resources of a configuration. */
export const RESOURCES: NamedKind = {
  one: "resource",
  many: "resources",
  listedBy: "lbctl resource",
};

/**
 * A hint for a person who gave an unknown name: the one that was probably meant, if any is close,
 * and all known names, if they are few.
 */
export function suggestNames(
  wanted: string,
  known: readonly string[],
  { one, many, listedBy }: NamedKind,
): string {
  if (known.length === 0) return `there are no ${many}`;
  const close = closeNames(wanted, known).slice(0, NAMES_SUGGESTED);
  const meant = `did you mean ${one} ${close.map((name) => `'${name}'`).join(" or ")}?`;
  if (known.length <= NAMES_SHOWN_MAX) {
    const list = `the ${many} are ${rank(wanted, known).join(", ")}`;
    return close.length === 0 ? list : `${meant} ${list}`;
  }
  if (close.length > 0) return meant;
  const shown = listedBy === undefined ? "" : `; "${listedBy}" lists them`;
  return `none of the ${known.length} ${many} has a similar name${shown}`;
}

/**
 * Names that were probably meant, nearest first. At most a third of the letters differ, never all
 * of them, and case does not count; or one of the two names begins or ends with the other.
 */
function closeNames(wanted: string, known: readonly string[]): readonly string[] {
  const asked = wanted.slice(0, COMPARED_LENGTH_MAX).toLowerCase();
  const limit = Math.min(Math.ceil(asked.length / 3), asked.length - 1);
  return rank(wanted, known).filter((name) => {
    const other = name.toLowerCase();
    const [short = "", long = ""] = [asked, other].toSorted((a, b) => a.length - b.length);
    const isPart =
      short.length >= PART_LENGTH_MIN && (long.startsWith(short) || long.endsWith(short));
    return isPart || asked === other || editDistance(asked, other) <= limit;
  });
}

function rank(wanted: string, known: readonly string[]): readonly string[] {
  return known
    .map((name) => ({ name, distance: editDistance(wanted.slice(0, COMPARED_LENGTH_MAX), name) }))
    .sort((a, b) => a.distance - b.distance || compareText(a.name, b.name))
    .map(({ name }) => name);
}
