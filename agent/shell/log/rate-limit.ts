import type { EventName } from "./event-names.ts";

/** Lines of one event name in one window; more are counted, not written. */
export const LINES_IN_WINDOW_MAX = 50;
/** Higher limits for events that come once for each resource when many of them move. */
const LINES_OF_EVENT_MAX: Partial<Record<EventName, number>> = {
  operationFinished: 1000,
  addressAnnounced: 500,
};
/** Length of the window. */
export const WINDOW_MS = 10_000;

interface Window {
  startedAtMs: number;
  lines: number;
  dropped: number;
}

/** The number of dropped lines of one event. */
export interface Dropped {
  readonly event: EventName;
  readonly count: number;
}

/** Bounds the lines of each event name; its size is bounded by the closed list of names. */
export class RateLimit {
  readonly #windows = new Map<EventName, Window>();

  /** True when one more line may be written at `nowMs` (monotonic). */
  allows(event: EventName, nowMs: number): boolean {
    const window = this.#windows.get(event);
    if (window === undefined || nowMs - window.startedAtMs >= WINDOW_MS) {
      const dropped = window?.dropped ?? 0;
      this.#windows.set(event, { startedAtMs: nowMs, lines: 1, dropped });
      return true;
    }
    if (window.lines < (LINES_OF_EVENT_MAX[event] ?? LINES_IN_WINDOW_MAX)) {
      window.lines += 1;
      return true;
    }
    window.dropped += 1;
    return false;
  }

  /** Counts one line that was dropped for another reason. */
  countDropped(event: EventName, nowMs: number): void {
    const window = this.#windows.get(event) ?? { startedAtMs: nowMs, lines: 0, dropped: 0 };
    window.dropped += 1;
    this.#windows.set(event, window);
  }

  /** Returns the numbers of lines that were dropped since the last call. */
  takeDropped(): readonly Dropped[] {
    const dropped: Dropped[] = [];
    for (const [event, window] of this.#windows) {
      if (window.dropped > 0) dropped.push({ event, count: window.dropped });
      window.dropped = 0;
    }
    return dropped;
  }
}
