/**
 * What older releases say only in words. Their words can no longer change, so they may be matched,
 * here and nowhere else, and only where no code came with them.
 */
const RELEASED_WORDS = {
  forbidden: /^may not run there/,
  "port-taken": /: taken by .*, expected it to be free/,
  "unknown-files": /none of them is among those/,
  "unknown-drill": /request drill: not/,
  "other-protocol": /^protocol of the client/,
} as const;

/** True if the text of an older node or agent means what this code says. */
export function isReleasedWord(code: keyof typeof RELEASED_WORDS, text: string): boolean {
  return RELEASED_WORDS[code].test(text);
}
