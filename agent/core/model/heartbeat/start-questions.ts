/** Minimum time between two questions for one address, in milliseconds. */
export const QUESTION_GAP_MIN_MS = 5;

/** Most addresses at once that are asked for repeatedly before a start; more are asked for once. */
const STARTS_ASKED_OFTEN_MAX = 4;

/**
 * Number of questions for an address in the time before its start, when so many start at once.
 * Where packets get lost a single question says little, and the peer may have taken over.
 */
export function questionsOfStart(waitMs: number, startCount: number): number {
  return startCount > STARTS_ASKED_OFTEN_MAX ? 1 : Math.ceil(waitMs / QUESTION_GAP_MIN_MS);
}
