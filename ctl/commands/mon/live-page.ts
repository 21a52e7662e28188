/** Full-screen output. The terminal is restored however the process ends. */
import { emitKeypressEvents } from "node:readline";
import { styleText } from "node:util";
import {
  layOutMon,
  listMonLines,
  type MonFacts,
  type Row,
  type Size,
} from "../../render/mon/lay-out-mon.ts";
import { CTRL_C, FIRST_VIEW, type Key, pressKey } from "../../render/mon/press-key.ts";
import { TONE_COLOURS } from "../../terminal/terminal.ts";

/** Time for which a new line stays highlighted. */
const NEWS_MS = 6_000;

export type PageFacts = Omit<MonFacts, "news" | "newSinceWallMs" | "changedAtWallMs">;

// Control sequences of ECMA-48 and xterm: alternate screen, no cursor, no line wrapping.
const ENTER = "\u001b[?1049h\u001b[?25l\u001b[?7l";
const LEAVE = "\u001b[?7h\u001b[?25h\u001b[?1049l";
const TO_TOP = "\u001b[H";
const CLEAR_REST_OF_LINE = "\u001b[K";
/** Signals that end the process. */
const ENDS = ["SIGTERM", "SIGHUP", "SIGQUIT"] as const;
/** Size assumed for a terminal that does not report its own. */
const USUAL_SIZE: Size = { columns: 80, rows: 24 };

interface Screen {
  size(): Size;
  /** `rows` has one entry for each row of the screen. */
  draw(rows: readonly Row[]): void;
  close(): void;
}

/** A full-screen page; it takes over the screen when there is first something to show. */
export class LivePage {
  readonly #onQuit: () => void;
  #facts: PageFacts | null = null;
  #screen: Screen | null = null;
  #view = FIRST_VIEW;
  #offsetMax = 0;
  /** Time at which each line appeared; 0: it was there from the start. */
  #seen: ReadonlyMap<string, number> = new Map();
  #changedAtWallMs = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** `onQuit` is called when the user quits. */
  constructor(onQuit: () => void) {
    this.#onQuit = onQuit;
  }

  /** The current contents of the screen; null: nothing yet. */
  get facts(): PageFacts | null {
    return this.#facts;
  }

  /** Draws these facts; does nothing once the page is closed. */
  show(facts: PageFacts): void {
    if (this.#isClosed) return;
    const now = Date.now();
    const cameAt = this.#facts === null ? 0 : now;
    const lines = listMonLines(facts);
    const isSame =
      lines.every((line) => this.#seen.has(line)) &&
      new Set(lines).size === this.#seen.size &&
      facts.events.at(-1)?.key === this.#facts?.events.at(-1)?.key;
    if (!isSame) this.#changedAtWallMs = now;
    this.#facts = facts;
    this.#seen = new Map(lines.map((line) => [line, this.#seen.get(line) ?? cameAt]));
    this.#screen ??= openScreen(
      (key) => this.#press(key),
      () => this.#draw(),
    );
    this.#draw();
  }

  /** Restores the screen. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#screen?.close();
    this.#screen = null;
  }

  #draw(): void {
    if (this.#facts === null || this.#screen === null) return;
    const newSinceWallMs = Date.now() - NEWS_MS;
    const newest = [...this.#seen].filter(([, at]) => at >= newSinceWallMs);
    const news = new Set(newest.map(([line]) => line));
    const changedAtWallMs = this.#changedAtWallMs;
    const facts = { ...this.#facts, news, newSinceWallMs, changedAtWallMs };
    const { rows, offsetMax } = layOutMon(facts, this.#view, this.#screen.size());
    this.#offsetMax = offsetMax;
    this.#screen.draw(rows);
    clearTimeout(this.#timer);
    if (rows.some(({ isNew }) => isNew)) this.#timer = setTimeout(() => this.#draw(), NEWS_MS);
  }

  #press(key: Key): void {
    const pageRows = Math.floor((this.#screen?.size().rows ?? 0) / 2);
    const view = pressKey(this.#view, key, { pageRows, offsetMax: this.#offsetMax });
    if (view === null) {
      this.close();
      this.#onQuit();
      return;
    }
    this.#view = view;
    this.#draw();
  }
}

/** Takes over the screen and the keyboard. `onResize` is called when the size changes. */
function openScreen(onKey: (key: Key) => void, onResize: () => void): Screen {
  const { stdin, stdout } = process;
  const onKeypress = (text: string | undefined, key: { readonly name?: string }): void =>
    onKey({ text: text ?? "", name: key.name ?? "" });
  const onInterrupt = (): void => onKey({ text: CTRL_C, name: "c" });
  const close = (): void => {
    process.off("exit", close);
    process.off("SIGINT", onInterrupt);
    for (const signal of ENDS) process.off(signal, onEnd);
    stdout.off("resize", onResize);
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
  stdout.on("resize", onResize);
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
