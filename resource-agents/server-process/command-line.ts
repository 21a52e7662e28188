/** One option of a command line; `value` is null for a letter that takes none. */
export interface GivenOption {
  readonly letter: string;
  readonly value: string | null;
}

/**
 * Parses a command line as getopt(3) does: letters may be combined, and a value follows its letter
 * directly or is the next word. Stops at the first word that is not an option. `lettersWithValue`
 * are the letters that take a value.
 */
export function readOptions(words: readonly string[], lettersWithValue: string): GivenOption[] {
  const found: GivenOption[] = [];
  const left = [...words];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (!/^-[^-]/.test(word)) break;
    for (let at = 1; at < word.length; at++) {
      const letter = word.charAt(at);
      if (!lettersWithValue.includes(letter)) {
        found.push({ letter, value: null });
        continue;
      }
      found.push({ letter, value: word.slice(at + 1) || (left.shift() ?? "") });
      break;
    }
  }
  return found;
}
