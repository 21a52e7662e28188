/** Lines of a page for people: whole in a pipe, wrapped and in colour on a screen. */
import { splitWarning } from "../../agent/core/model/index.ts";
import { isProse, widthOf, wrapCommands, wrapText } from "./wrap-text.ts";

/** The colour of a line on a screen. The words must say the same without it. */
export type Tone = "bad" | "warning" | "good";

export interface ShownLine {
  readonly text: string;
  readonly tone?: Tone;
  /** A command that belongs to the line, with its label: `to fix: lbctl ...`. */
  readonly command?: string;
  /** The text consists of commands, none of which is ever broken. */
  readonly isWhole?: boolean;
  /** The line sums up its page, and is repeated at the end if it would scroll off the screen. */
  readonly isSummary?: boolean;
}

/** Indent of commands below the line that they belong to. The doctor's reasons have it too. */
const OF_COMMAND = /^ {4}(?! |why: )/;

/** Least indent of continuation lines. */
const INDENT = 4;
const BULLET = "* ";

/** The line for a pipe: unwrapped, so that a program such as grep finds all of it. */
export function wholeLine({ text, command }: ShownLine): string {
  return command === undefined ? text : `${text}; ${command}`;
}

/** The lines of a text, for a screen as well as for a pipe. */
export function pageOf(text: string): readonly ShownLine[] {
  return text.split("\n").map((line) => splitWarning(line) ?? lineOf(line));
}

/**
 * The line wrapped for a screen. A command gets a line of its own and is never broken, so that it
 * can be copied. A word longer than the screen is not broken either.
 */
export function wrapLine(line: ShownLine, columns: number): readonly string[] {
  const { text, command, isWhole = false } = line;
  const own = (isWhole ? wrapCommands : wrapText)(text, columns, indentOf(text));
  if (command === undefined) return own;
  return [...own, ...wrapLine(lineOf(`${" ".repeat(INDENT)}${command}`), columns)];
}

/** Advice stands where a command would, and is sometimes a sentence. */
function lineOf(text: string): ShownLine {
  return { text, isWhole: OF_COMMAND.test(text) && !isProse(text) };
}

/** A continuation line stands below the text of a bullet, and otherwise further in. */
function indentOf(text: string): number {
  const start = /^ *(?:\* )?/.exec(text)?.[0] ?? "";
  return start.endsWith(BULLET) ? start.length : Math.max(INDENT, start.length + 2);
}

/** The text, or its beginning and `…`, in screen columns: a character takes two, one or none. */
export function fitText(text: string, columns: number): string {
  let used = 0;
  let fitting = "";
  for (const character of text) {
    const width = widthOf(character);
    if (used + width > columns) return `${fitting}…`;
    used += width;
    // Leaves room for the ellipsis, in case more text follows.
    if (used < columns) fitting += character;
  }
  return text;
}
