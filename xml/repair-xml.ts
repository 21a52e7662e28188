/** Corrects the mistakes in handwritten XML after which the parser would lose text or its place. */

const FIRST_MARKUP = /<[?!a-zA-Z]/;

/** CDATA, comment, instruction, document type, start tag, `&`. */
const PART = new RegExp(
  [
    /<!\[CDATA\[[\s\S]*?\]\]>/,
    /<!--[\s\S]*?-->/,
    /<\?[\s\S]*?\?>/,
    /<!DOCTYPE[^>[]*(?:\[[^\]]*\][^>]*)?>/,
    /<[^\s<>!?/](?:[^<>"']|"[^"]*"|'[^']*')*>/,
    /&(?:#?\w+;)?/,
  ]
    .map(({ source }) => source)
    .join("|"),
  "g",
);

/** A `&` that begins neither an entity of XML itself nor a character reference. */
const LITERAL_AMPERSAND = /&(?!(?:lt|gt|amp|quot|apos|#[0-9]+|#x[0-9a-fA-F]+);)/g;

/**
 * Drops text before the first markup, comments, instructions and the document type. Escapes a `<`
 * in a value and a `&` that begins no known entity. Every element stays on its line.
 */
export function repairXml(text: string): string {
  const begin = Math.max(0, text.search(FIRST_MARKUP));
  return lineBreaksOf(text.slice(0, begin)) + text.slice(begin).replace(PART, repairPart);
}

function repairPart(part: string): string {
  if (part.startsWith("<![CDATA[")) return part;
  // An empty comment keeps the line breaks out of the text of the element around it.
  if (/^<[!?]/.test(part)) return `<!--${lineBreaksOf(part)}-->`;
  return part.replace(LITERAL_AMPERSAND, "&amp;").replace(/(?!^)</g, "&lt;");
}

function lineBreaksOf(text: string): string {
  return text.replace(/[^\r\n]+/g, "");
}
