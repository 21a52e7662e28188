/** The clocks of this host, and limits of time. */

import { setMaxListeners } from "node:events";
import type { Instant } from "../../base/index.ts";
import type { Clock } from "../ports/index.ts";

/** Longer timers overflow in Node.js and would fire at once. */
const TIMER_MAX_MS = 2_000_000_000;

/** The process's monotonic clock with one timer; `onWake` is called once for each `wakeAt`. */
export function openClock(onWake: () => void): Clock {
  let timer: NodeJS.Timeout | null = null;
  let wakesAt: Instant | null = null;
  const now = (): Instant => Math.floor(performance.now());
  return {
    now,
    wallMs: () => Date.now(),
    wakeAt: (at) => {
      if (at === wakesAt && timer !== null) return;
      if (timer !== null) clearTimeout(timer);
      timer = null;
      wakesAt = at;
      if (at === null) return;
      // Rounded up: a timer that fires early would find nothing due and be set again.
      const waitMs = Math.min(Math.max(0, Math.ceil(at - performance.now())), TIMER_MAX_MS);
      timer = setTimeout(() => {
        timer = null;
        onWake();
      }, waitMs);
    },
  };
}

/**
 * Time until the next multiple of `periodMs` on the monotonic clock. It is at least half a period,
 * so that no beat is hit twice. Timers that use it expire together and wake this process once.
 */
export function untilBeatMs(periodMs: number, nowMs = performance.now()): number {
  const restMs = periodMs - (Math.floor(nowMs) % periodMs);
  return restMs < periodMs / 2 ? restMs + periodMs : restMs;
}

/** Like `untilBeatMs`, but falls into step by an early beat if the next would be too late. */
export function untilTimelyBeatMs(periodMs: number, nowMs: number, lateMaxMs: number): number {
  const untilMs = untilBeatMs(periodMs, nowMs);
  return untilMs > periodMs + lateMaxMs ? untilMs - periodMs : untilMs;
}

/** A moment in this host's time zone, for people: `2026-12-24 03:50:37`. */
export function renderLocalTime(atWallMs: number): string {
  const at = new Date(atWallMs);
  const two = (value: number): string => String(value).padStart(2, "0");
  const day = [at.getFullYear(), at.getMonth() + 1, at.getDate()].map(two).join("-");
  return `${day} ${[at.getHours(), at.getMinutes(), at.getSeconds()].map(two).join(":")}`;
}

// Ways to stop waiting for work that may hang. The work itself is not ended by them.

/** Made once: an error records its stack, which costs more than the rest of an abort. */
export const ABORTED = new DOMException("This operation was aborted", "AbortError");

/**
 * A signal that is aborted together with `cancel`, or after `maxMs`. `AbortSignal.any` would leak:
 * in Node.js 20, a signal keeps an entry for each one that was ever derived from it.
 */
export function withTimeLimit(cancel: AbortSignal, maxMs: number): AbortSignal {
  if (cancel.aborted) return cancel;
  const limit = new AbortController();
  const end = (): void => {
    cancel.removeEventListener("abort", end);
    limit.abort(ABORTED);
  };
  setMaxListeners(0, cancel); // One for each resource; Node.js would take that for a leak.
  cancel.addEventListener("abort", end);
  setTimeout(end, maxMs).unref();
  return limit.signal;
}

/** The result of the work; null as soon as the signal is aborted. */
export async function untilAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal,
): Promise<Result | null> {
  let giveUp = (): void => {};
  const aborted = new Promise<null>((resolve) => {
    giveUp = () => resolve(null);
  });
  if (signal.aborted) giveUp();
  signal.addEventListener("abort", giveUp);
  try {
    return await Promise.race([work, aborted]);
  } finally {
    signal.removeEventListener("abort", giveUp);
  }
}

/** The result of the work; null if it takes longer than `maxMs`. */
export async function withinMs<Result>(
  work: Promise<Result>,
  maxMs: number,
): Promise<Result | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(resolve, maxMs, null);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
