/**
 * What released versions say only in words. These can no longer change, so they may be matched:
 * here and nowhere else, and only where no code comes with them.
 */
const RELEASED_WORDS = {
  forbidden: /^may not run there/,
  "port-taken": /: taken by .*, expected it to be free/,
  "unknown-files": /none of them is among those/,
  "unknown-drill": /request drill: not/,
  // Releases that share no protocol still share these words: every release has to keep them.
  "other-protocol": /^protocol of the client/,
  // Notes travel as plain lines in the words of pcs, and released clients sort them by these.
  "warning-note": /^Warning:/,
  "removal-note": /^Removing /,
} as const;

/** True if the text of a node or an agent means what this code says. */
export function isReleasedWord(code: keyof typeof RELEASED_WORDS, text: string): boolean {
  return RELEASED_WORDS[code].test(text);
}

/** A line of `warnings`, which has its command inside the text; null: it has no command. */
export function splitWarning(line: string): { text: string; command: string } | null {
  const [, text, command] = /^(.*?); ((?:to fix|to keep it|look at): .*)$/.exec(line) ?? [];
  return text === undefined || command === undefined ? null : { text, command };
}
