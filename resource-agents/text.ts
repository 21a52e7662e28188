/** Text helpers of the resource agents, which may not import those of the daemon. */

/** The text with each run of white space as one space, trimmed, and cut to `charactersMax`. */
export function oneLine(text: string, charactersMax = Number.POSITIVE_INFINITY): string {
  return text.replace(/\s+/g, " ").trim().slice(0, charactersMax);
}

/** The message of anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
