/** The terminal, pipe or file that `lbctl` writes to. */

import { createInterface } from "node:readline";
import { styleText } from "node:util";
import { visibleText } from "../../base/index.ts";
import { type ShownLine, type Tone, wrapLine } from "../render/shown-line.ts";
import type { Terminal } from "../session.ts";
import { besideProgress } from "./progress.ts";

/** The width that every terminal has; longer lines are wrapped on a screen. */
const COLUMNS_MAX = 80;
export const TONE_COLOURS: Readonly<Record<Tone, "red" | "yellow" | "green">> = {
  bad: "red",
  warning: "yellow",
  good: "green",
};

/** The part of a standard stream that is used here. */
export interface Outlet {
  /** True: a screen shows what is written. */
  readonly isTTY?: boolean;
  readonly columns?: number;
  /** False if the screen has no colours, or `NO_COLOR` is set. */
  hasColors?(): boolean;
  write(text: string): unknown;
}

/**
 * Writes lines for people and for programs. Text for people is escaped even in a pipe, because
 * `ssh`, `watch` or a log viewer shows it on a screen in the end.
 */
export function openTerminal(output: Outlet, errors: Outlet): Terminal {
  const isScreen = output.isTTY === true;
  return {
    out: (text) => writeLine(output, visibleText(text)),
    data: (text) => writeLine(output, isScreen ? visibleText(text) : text),
    err: (text) => writeLine(errors, visibleText(text)),
    ...(isScreen ? screenOf(output) : {}),
  };
}

function writeLine(outlet: Outlet, text: string): void {
  besideProgress(() => outlet.write(`${text}\n`));
}

function screenOf(output: Outlet): Pick<Terminal, "isDrawable" | "page"> {
  return {
    isDrawable: process.env["TERM"] !== "dumb",
    page: (lines) => {
      const shown = lines.flatMap((line) => onScreen(line, output));
      writeLine(output, shown.join("\n"));
    },
  };
}

/** Wraps and colours a line. Colours are added last, after control characters are escaped. */
function onScreen(line: ShownLine, output: Outlet): readonly string[] {
  const { text, command, tone } = line;
  const seen = command === undefined ? {} : { command: visibleText(command) };
  // 0: unknown, as on a serial line.
  const columns = Math.min(output.columns || COLUMNS_MAX, COLUMNS_MAX);
  const lines = wrapLine({ ...line, text: visibleText(text), ...seen }, columns);
  if (tone === undefined || output.hasColors?.() !== true) return lines;
  return lines.map((each) => styleText(TONE_COLOURS[tone], each, { validateStream: false }));
}

/** Asks on standard error and reads one line: true for `y` or `yes`. Closing the input means no. */
export function askPerson(
  question: string,
  input: NodeJS.ReadableStream,
  output: NodeJS.WritableStream,
): Promise<boolean> {
  const lines = createInterface({ input, output, terminal: false });
  return new Promise((resolve) => {
    lines.once("line", (line) => {
      resolve(/^\s*y(?:es)?\s*$/i.test(line));
      lines.close();
    });
    // After a line was read, this has no effect.
    lines.once("close", () => resolve(false));
    output.write(question);
  });
}
