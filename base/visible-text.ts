/** Escapes untrusted texts for display, so that they cannot control a terminal. */

// Control characters (including those of ISO 8859), line and paragraph separators, marks that
// change the direction of writing, lone surrogates, and zero-width marks, which can make two names
// look the same.
const STEERING = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\p{Cs}\u200b\u2060\ufeff]/gu;

const NAMES: ReadonlyMap<string, string> = new Map([
  ["\n", "\\n"],
  ["\r", "\\r"],
  ["\t", "\\t"],
]);

/** The text as one line: line ends and characters that could control a terminal are escaped. */
export function visibleLine(text: string): string {
  return text.replace(STEERING, escapeOf);
}

/**
 * The text with the same escapes, except that line ends and tabs stay. JSON keeps its meaning: the
 * escapes are those of JSON.
 */
export function visibleText(text: string): string {
  return text.replace(STEERING, (each) => (each === "\n" || each === "\t" ? each : escapeOf(each)));
}

function escapeOf(character: string): string {
  const code = character.charCodeAt(0).toString(16);
  return NAMES.get(character) ?? `\\u${code.padStart(4, "0")}`;
}
