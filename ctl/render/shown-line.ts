/** Lines of a page for people: whole in a pipe, wrapped and in colour on a screen. */
import { splitWarning } from "../../agent/core/model/index.ts";

/** The colour of a line on a screen. The words must say the same without it. */
export type Tone = "bad" | "warning" | "good";

export interface ShownLine {
  readonly text: string;
  readonly tone?: Tone;
  /** A command that belongs to the line, with its label: `to fix: lbctl ...`. */
  readonly command?: string;
  /** The text contains a command, so it is never wrapped. */
  readonly isWhole?: boolean;
}

/** Indent of commands below the line that they belong to. */
const OF_COMMAND = /^ {4}/;

/** Extra indent of continuation lines. */
const INDENT = 4;
const BULLET = "  * ";

/** The line for a pipe: unwrapped, so that a program such as grep finds all of it. */
export function wholeLine({ text, command }: ShownLine): string {
  return command === undefined ? text : `${text}; ${command}`;
}

/** The lines of a text, for a screen as well as for a pipe. */
export function pageOf(text: string): readonly ShownLine[] {
  return text
    .split("\n")
    .map((line) => splitWarning(line) ?? { text: line, isWhole: OF_COMMAND.test(line) });
}

/**
 * The line wrapped for a screen. A command gets a line of its own and is never broken, so that it
 * can be copied. A word longer than the screen is not broken either.
 */
export function wrapLine(line: ShownLine, columns: number): readonly string[] {
  const { text, command, isWhole = false } = line;
  const indent = text.startsWith(BULLET) ? BULLET.length : INDENT;
  const isFitting = isWhole || text.length <= columns;
  const own = isFitting ? [text] : wrap(text, columns, " ".repeat(indent));
  return command === undefined ? own : [...own, `${" ".repeat(INDENT)}${command}`];
}

function wrap(text: string, columns: number, indent: string): readonly string[] {
  const start = /^\s*(?:\* )?/.exec(text)?.[0] ?? "";
  const lines: string[] = [];
  let line = start;
  for (const word of text.slice(start.length).split(" ")) {
    const isFirst = line.trim() === "" || line === start;
    if (!isFirst && line.length + 1 + word.length > columns) {
      lines.push(line);
      line = `${indent}${word}`;
    } else {
      line = isFirst ? `${line}${word}` : `${line} ${word}`;
    }
  }
  return [...lines, line];
}

// East Asian scripts, their punctuation and full-width forms, and emoji.
const WIDE = /[\p{sc=Han}\p{sc=Hangul}\p{sc=Hira}\p{sc=Kana}\p{EPres}\u3000-\u303e\uff01-\uff60]/u;
const WITHOUT_WIDTH = /[\p{Mn}\p{Me}\p{Cf}]/u;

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

function widthOf(character: string): number {
  if (WITHOUT_WIDTH.test(character)) return 0;
  return WIDE.test(character) ? 2 : 1;
}
