/** Decides whether one host's text contains the other host's edit, at the same place. */
import { diffArrays } from "diff";

/** Texts that differ in more lines are not compared, because the time grows with the square. */
const CHANGED_LINES_MAX = 3000;
const OPENING = /\{|^\s*<\w/g;
const CLOSING = /\}|^\s*<\//g;

/** The lines of the base from `start` up to `end` are replaced by `added`. */
interface Hunk {
  readonly start: number;
  end: number;
  readonly added: string[];
}

/** True if `text` makes every change of the edit to the same base. In doubt it is false. */
export function hasEdit(text: string, edit: Readonly<Record<"from" | "to", string>>): boolean {
  const base = splitLines(edit.from);
  const [theirs, ours] = [edit.to, text].map((one) => listHunks(base, splitLines(one)));
  if (!theirs || !ours || theirs.length === 0) return false;
  // A line that they have removed must not come back at another place.
  const [theirNew, ourNew] = [theirs, ours].map((all) => new Set(all.flatMap((one) => one.added)));
  const isBack = (line: string) => /\w/.test(line) && ourNew?.has(line) && !theirNew?.has(line);
  return theirs.every(
    (hunk) =>
      !base.slice(hunk.start, hunk.end).some(isBack) && ours.some((own) => covers(own, hunk, base)),
  );
}

/** True if `text` has a place of the base as it was, although the edit has changed that place. */
export function lacksEdit(text: string, edit: Readonly<Record<"from" | "to", string>>): boolean {
  const base = splitLines(edit.from);
  const [theirs, ours] = [edit.to, text].map((one) => listHunks(base, splitLines(one)));
  if (!theirs || !ours) return false;
  const isRemoved = (at: number): boolean => ours.some(({ start, end }) => start <= at && at < end);
  return theirs.some(({ start, end }) =>
    start === end
      ? !ours.some((own) => own.start <= start && start <= own.end)
      : base.slice(start, end).some((_, offset) => !isRemoved(start + offset)),
  );
}

/** Our hunk may do more, but their lines have to end up in the same block. */
function covers(ours: Hunk, theirs: Hunk, base: readonly string[]): boolean {
  if (ours.start > theirs.start || ours.end < theirs.end) return false;
  const [first] = theirs.added;
  if (first === undefined) return true;
  const former = describeNesting(base.slice(ours.start, theirs.start), first);
  return ours.added.some(
    (_, at) =>
      theirs.added.every((line, offset) => line === ours.added[at + offset]) &&
      describeNesting(ours.added.slice(0, at), first) === former,
  );
}

/** How these lines change the block of the next one: by braces, tags, or HAProxy's sections. */
function describeNesting(lines: readonly string[], next: string): string {
  const indentOf = (line: string): number => line.search(/\S/);
  let [depth, lowest] = [0, 0];
  for (const line of lines) {
    depth += (line.match(OPENING)?.length ?? 0) - (line.match(CLOSING)?.length ?? 0);
    lowest = Math.min(lowest, depth);
  }
  const outer = lines.filter((line) => /^\s*[^\s#]/.test(line) && indentOf(line) < indentOf(next));
  return `${depth} ${lowest} ${outer.length}`;
}

function listHunks(base: string[], lines: string[]): readonly Hunk[] | undefined {
  const parts = diffArrays(base, lines, { maxEditLength: CHANGED_LINES_MAX });
  if (parts === undefined) return undefined;
  const hunks: Hunk[] = [];
  let at = 0;
  for (const { added, removed, value } of parts) {
    const end = at + (added ? 0 : value.length);
    if (added || removed) {
      const last = hunks.at(-1);
      const hunk: Hunk = last?.end === at ? last : { start: at, end, added: [] };
      if (hunk !== last) hunks.push(hunk);
      hunk.end = end;
      if (added) hunk.added.push(...value);
    }
    at = end;
  }
  return hunks;
}

function splitLines(text: string): string[] {
  return text === "" ? [] : text.replace(/\n$/, "").split("\n");
}
