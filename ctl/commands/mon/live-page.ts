import { layOutMon, listMonLines, type MonFacts } from "../../render/mon/lay-out-mon.ts";
import { FIRST_VIEW, type Key, pressKey } from "../../render/mon/press-key.ts";
import { openScreen, type Screen } from "./open-screen.ts";

/** Time for which a new line stays highlighted. */
const NEWS_MS = 6_000;

/** The contents of a page, apart from its highlights. */
export type PageFacts = Omit<MonFacts, "news" | "newSinceWallMs" | "changedAtWallMs">;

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
    this.#screen ??= openScreen({
      onKey: (key) => this.#press(key),
      onResize: () => this.#draw(),
    });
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
