/** Full-screen output. The terminal is restored however the process ends. */
import { emitKeypressEvents } from "node:readline";
import { styleText } from "node:util";
import type { Row, Size } from "../../render/mon/lay-out-mon.ts";
import { CTRL_C, type Key } from "../../render/mon/press-key.ts";
import { TONE_COLOURS } from "../../terminal/terminal.ts";

// Control sequences of ECMA-48 and xterm: alternate screen, no cursor, no line wrapping.
const ENTER = "\u001b[?1049h\u001b[?25l\u001b[?7l";
const LEAVE = "\u001b[?7h\u001b[?25h\u001b[?1049l";
const TO_TOP = "\u001b[H";
const CLEAR_REST_OF_LINE = "\u001b[K";
/** Signals that end the process. */
const ENDS = ["SIGTERM", "SIGHUP", "SIGQUIT"] as const;
/** Size assumed for a terminal that does not report its own. */
const USUAL_SIZE: Size = { columns: 80, rows: 24 };

/** A screen that is open. */
export interface Screen {
  size(): Size;
  /** `rows` has one entry for each row of the screen. */
  draw(rows: readonly Row[]): void;
  close(): void;
}

/** Takes over the screen and the keyboard. `onResize` is called when the size changes. */
export function openScreen(events: {
  readonly onKey: (key: Key) => void;
  readonly onResize: () => void;
}): Screen {
  const { stdin, stdout } = process;
  const onKeypress = (text: string | undefined, key: { readonly name?: string }): void =>
    events.onKey({ text: text ?? "", name: key.name ?? "" });
  const onInterrupt = (): void => events.onKey({ text: CTRL_C, name: "c" });
  const close = (): void => {
    process.off("exit", close);
    process.off("SIGINT", onInterrupt);
    for (const signal of ENDS) process.off(signal, onEnd);
    stdout.off("resize", events.onResize);
    stdin.off("keypress", onKeypress);
    if (stdin.isTTY) stdin.setRawMode(false);
    stdin.pause();
    stdout.write(LEAVE);
  };
  const onEnd = (signal: NodeJS.Signals): void => {
    close();
    process.kill(process.pid, signal);
  };
  process.on("exit", close);
  process.on("SIGINT", onInterrupt);
  for (const signal of ENDS) process.on(signal, onEnd);
  stdout.on("resize", events.onResize);
  if (stdin.isTTY) {
    emitKeypressEvents(stdin);
    stdin.on("keypress", onKeypress);
    stdin.setRawMode(true);
    stdin.resume();
  }
  stdout.write(ENTER);
  return {
    size: () => ({
      columns: stdout.columns || USUAL_SIZE.columns,
      rows: stdout.rows || USUAL_SIZE.rows,
    }),
    draw: (rows) => {
      const paint = stdout.hasColors() ? inColour : ({ text }: Row): string => text;
      const lines = rows.map((row) => `${paint(row)}${CLEAR_REST_OF_LINE}`);
      stdout.write(`${TO_TOP}${lines.join("\r\n")}`);
    },
    close,
  };
}

function inColour({ text, tone, isNew }: Row): string {
  const colour = tone === undefined ? [] : [TONE_COLOURS[tone]];
  const styles = isNew ? [...colour, "bold" as const] : colour;
  return styles.reduce((done, style) => styleText(style, done, { validateStream: false }), text);
}
