/** Minimum time between two questions for one address, in milliseconds. */
export const QUESTION_GAP_MIN_MS = 5;

/** Up to this many addresses that start together are probed repeatedly; more are probed once. */
const STARTS_ASKED_OFTEN_MAX = 4;

/**
 * Number of questions for an address in the time before its start, when `startCount` start
 * together. With packet loss a single question proves little, and the peer may have taken over.
 */
export function questionsOfStart(waitMs: number, startCount: number): number {
  return startCount > STARTS_ASKED_OFTEN_MAX ? 1 : Math.ceil(waitMs / QUESTION_GAP_MIN_MS);
}
