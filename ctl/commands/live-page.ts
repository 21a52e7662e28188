/** The page of `lbctl mon` that follows the status. */
import { emitKeypressEvents } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { styleText } from "node:util";
import { listAddresses } from "../../agent/core/model/index.ts";
import { hideSecrets } from "../../base/index.ts";
import { type AgentClient, readHistory } from "../agent-client/connect.ts";
import { CtlError, orError } from "../ctl-error.ts";
import { thresholdsOf } from "../render/configuration/render-config.ts";
import { listLines, type TimelineLine } from "../render/history/render-timeline.ts";
import {
  CTRL_C,
  FIRST_VIEW,
  type Key,
  layOutMon,
  listMonLines,
  type MonFacts,
  pressKey,
  type Row,
  type Size,
} from "../render/lay-out-mon.ts";
import type { MonOptions } from "../render/status/render-mon.ts";
import type { Session } from "../session.ts";
import { inLines } from "../shown-facts.ts";
import { TONE_COLOURS } from "../terminal/terminal.ts";

// Full-screen output. The terminal is restored however the process ends.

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
class LivePage {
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

// `lbctl mon` on a screen: redrawn only when something has changed.

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 1_000;

type Chosen = Omit<MonOptions, "thresholds">;

const HOUR_MS = 3_600_000;
/** Ever longer periods that are searched for events. */
const SPANS_MS = [HOUR_MS, 24 * HOUR_MS, 31 * 24 * HOUR_MS];
/** Lines to read: more than a screen shows. */
const ENOUGH = 100;

/** The last lines of the timeline, oldest first. */
interface Latest {
  readonly lines: readonly TimelineLine[];
  /** The time from which the next call has to read. */
  readonly sinceMs: number;
}

/**
 * Shows the cluster until the user quits, even while the agent is gone. Throws `CtlError` if there
 * is no agent at the start.
 */
export async function showLive(session: Session, chosen: Chosen): Promise<void> {
  const quit = new AbortController();
  const { signal } = quit;
  const page = new LivePage(() => quit.abort());
  try {
    while (!signal.aborted) {
      const end = await orError(session.withAgent((agent) => follow(agent, page, chosen, signal)));
      const { facts } = page;
      if (facts === null && end instanceof CtlError) throw end;
      if (facts === null) return;
      const reason = end instanceof CtlError ? end.message : "it has ended";
      const sinceWallMs = facts.lost?.sinceWallMs ?? Date.now();
      page.show({ ...facts, lost: { reason, sinceWallMs } });
      await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
    }
  } finally {
    page.close();
  }
}

/** Shows each status at once, then fetches thresholds and events. Ends with the agent. */
async function follow(
  agent: AgentClient,
  page: LivePage,
  chosen: Chosen,
  signal: AbortSignal,
): Promise<void> {
  const readConfigured = async () => {
    const cib = await agent.getCib();
    return { options: { ...chosen, thresholds: thresholdsOf(cib) }, addresses: listAddresses(cib) };
  };
  let configured = await readConfigured();
  let latest: Latest | null = null;
  let known = "";
  let newest = "";
  let reading = Promise.resolve();
  let isOver = false;
  const watched = agent.watchStatus((told, eventsKept) => {
    const status = inLines(hideSecrets(told));
    page.show({ events: [], ...page.facts, status, ...configured, lost: null });
    const wanted = `${status.cibVersion} ${eventsKept}`;
    newest = wanted;
    reading = reading.then(async () => {
      if (wanted !== newest || wanted === known || isOver) return;
      try {
        configured = await readConfigured();
        latest = await readLatest(agent, latest);
        if (page.facts !== null) page.show({ ...page.facts, ...configured, events: latest.lines });
        known = wanted;
      } catch (error) {
        // The end of the agent is noticed by the watch.
        if (!isOver && !(error instanceof CtlError)) throw error;
      }
    });
  }, signal);
  // Any read still in progress finds the connection closed.
  await watched.finally(() => {
    isOver = true;
  });
}

/** Reads the last lines; later calls go back no further than the first one did. */
async function readLatest(agent: AgentClient, before: Latest | null): Promise<Latest> {
  const nowMs = Date.now();
  const starts = before === null ? SPANS_MS.map((span) => nowMs - span) : [before.sinceMs];
  let latest: Latest = { lines: [], sinceMs: 0 };
  for (const sinceMs of starts) {
    const { events, outages } = await readHistory(agent, sinceMs);
    const lines = listLines(inLines(events), inLines(outages), { isFull: false }).slice(-ENOUGH);
    const [first] = lines;
    if (lines.length === ENOUGH && first !== undefined) return { lines, sinceMs: first.atWallMs };
    latest = { lines, sinceMs };
  }
  return latest;
}
