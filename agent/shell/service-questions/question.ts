/** The form that all questions of the service watch have. */
import type { ServiceOutcome, Subject } from "../../core/model/index.ts";

/** A timer that fires this much too late shows that this process stood still. */
const STOOD_STILL_MS = 250;

/** Longest time between two questions on one connection; httpd closes it after 5 s by default. */
export const KEPT_MS = 4000;

/** An answer. `slow`: the other side is busy, which is no evidence. */
export interface Reply {
  readonly outcome: ServiceOutcome | "slow";
  readonly detail?: string;
  readonly status?: number;
}

/** The circumstances of one question. */
export interface Asking {
  /** True while the subject is asked closely. */
  readonly isClose: boolean;
  /** True when the next question comes soon enough for a connection to stay open. */
  readonly isFrequent: boolean;
  /** Longest wait for a server's answer, by its usual speed. */
  readonly waitMs: number;
}

/** One subject, and the way to ask about it. */
export interface Question {
  readonly subject: Subject;
  /** Changes when the same subject has to be asked in another way. */
  readonly form: string;
  /** Time between two questions while all is well; null: asked only in a closer look. */
  readonly calmMs: number | null;
  /** True for the first of its kind: it is asked closely whenever anything is. */
  readonly isSample: boolean;
  /** True when a late answer is a sign. Such questions overlap, and the others take turns. */
  readonly isTimed: boolean;
  /** Null: nothing is known. */
  readonly ask: (asking: Asking) => Promise<Reply | null>;
  /** Releases what is kept between two questions. */
  readonly close?: () => void;
}

/**
 * Calls `act` after a wait, once the sockets have been read again. `wasAwake` is false if this
 * process stood still meanwhile: then a missing answer proves nothing. Returns a way to cancel.
 */
export function afterWait(ms: number, act: (wasAwake: boolean) => void): () => void {
  const dueAtMs = performance.now() + ms;
  let isCancelled = false;
  const timer = setTimeout(() => {
    const wasAwake = performance.now() - dueAtMs < STOOD_STILL_MS;
    setImmediate(() => isCancelled || act(wasAwake));
  }, ms);
  return () => {
    isCancelled = true;
    clearTimeout(timer);
  };
}
