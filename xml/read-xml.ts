import { SaxesParser } from "saxes";

/** Deepest nesting of elements that is read. A CIB needs about ten. */
export const DEPTH_MAX = 100;

/** Characters that are parsed at a time, so that parsing ends soon after the first mistake. */
const CHUNK_LENGTH = 64 * 1024;

// Matches a `&` that begins no entity, and the parts that may contain one: comments and the like.
const BARE_AMPERSAND =
  /<!--[\s\S]*?(?:-->|$)|<!\[CDATA\[[\s\S]*?(?:\]\]>|$)|<\?[\s\S]*?(?:\?>|$)|&(?![^\s&;<>"']+;)/g;

/** Error messages of saxes after which the elements or their values cannot be trusted. */
const BROKEN_STRUCTURE: readonly string[] = [
  "attribute without value",
  "document must contain a root element",
  "documents may contain only one root",
  "unclosed tag",
  "unexpected close tag",
  "unexpected end",
  "unmatched closing tag",
  "unquoted attribute value",
];

/**
 * `strict` refuses anything that is not well-formed, and any document type. `lenient` is for XML
 * that scripts print: it ignores a document type and text around the root, keeps unknown entities
 * and a bare `&` as they are written, and refuses only a broken structure. Neither mode expands
 * entities that a document defines: they could make a small file huge.
 */
export type XmlMode = "strict" | "lenient";

/** The root element and how many comments the document has, or its first mistake. */
export type XmlReading =
  | { readonly kind: "document"; readonly root: XmlElement; readonly comments: number }
  | Refusal;

interface Refusal {
  readonly kind: "refused";
  /** Such as `line 2, column 9`. */
  readonly place: string;
  /** Continues a sentence about the document: `is not XML: unclosed tag: a`. */
  readonly reason: string;
}

interface OpenElement extends XmlElement {
  readonly children: OpenElement[];
  text: string;
}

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

/** Reads a whole document, without namespaces. The caller limits its length. */
export function readXml(given: string, mode: XmlMode): XmlReading {
  // A byte order mark is not part of the text.
  const unmarked = given.replace(/^\uFEFF/, "");
  const text = mode === "lenient" ? repairXml(unmarked) : unmarked;
  const parser = new SaxesParser({ xmlns: false, position: true });
  let refusal: Refusal | null = null;
  let comments = 0;
  const refuse = (reason: string): void => {
    refusal ??= { kind: "refused", place: `line ${parser.line}, column ${parser.column}`, reason };
  };
  parser.on("error", (error) => {
    if (refusal !== null) return;
    const mistake = error.message.replace(/^[\d:]*\s*/, "").replace(/\.$/, "");
    if (mode === "lenient" && !BROKEN_STRUCTURE.some((each) => mistake.startsWith(each))) return;
    // The parser reads everything from a bare `&` to the next semicolon as the name of an entity.
    refusal = findBareAmpersand(text.slice(0, parser.position));
    refuse(`is not XML: ${mistake}`);
  });
  parser.on("doctype", () => refuse("has a document type declaration, which is not allowed"));
  parser.on("comment", () => {
    comments++;
  });
  const roots = collectElements(parser, () =>
    refuse(`is nested deeper than ${DEPTH_MAX} elements`),
  );
  for (let at = 0; at < text.length && refusal === null; at += CHUNK_LENGTH) {
    parser.write(text.slice(at, at + CHUNK_LENGTH));
  }
  if (refusal === null) parser.close();
  if (refusal !== null) return refusal;
  const [root] = roots;
  if (root === undefined) return { kind: "refused", place: "document", reason: "is empty" };
  return { kind: "document", root, comments };
}

/** Returns the list of top-level elements, which fills as the parser reads. */
function collectElements(
  parser: SaxesParser<{ xmlns: false; position: true }>,
  onTooDeep: () => void,
): readonly XmlElement[] {
  const roots: OpenElement[] = [];
  const open: OpenElement[] = [];
  let line = 1;
  const keepText = (text: string): void => {
    const element = open.at(-1);
    if (element !== undefined) element.text += text;
  };
  parser.on("text", keepText);
  parser.on("cdata", keepText);
  parser.on("opentagstart", () => {
    // The parser has read the character after the name, which may be the end of the line.
    line = parser.column === 0 ? parser.line - 1 : parser.line;
  });
  parser.on("opentag", ({ name, attributes }) => {
    const element: OpenElement = { name, attributes, children: [], line, text: "" };
    (open.at(-1)?.children ?? roots).push(element);
    open.push(element);
    if (open.length > DEPTH_MAX) onTooDeep();
  });
  parser.on("closetag", () => {
    open.pop();
  });
  return roots;
}

function findBareAmpersand(text: string): Refusal | null {
  const found = [...text.matchAll(BARE_AMPERSAND)].find(([part]) => part === "&");
  if (found === undefined) return null;
  const lines = text.slice(0, found.index + 1).split(/\r\n?|\n/);
  const place = `line ${lines.length}, column ${[...(lines.at(-1) ?? "")].length}`;
  return { kind: "refused", place, reason: 'is not XML: "&" must be written as "&amp;"' };
}

/**
 * Drops text before the first markup, comments, instructions and the document type. Escapes a `<`
 * in a value and a `&` that begins no known entity. Every element stays on its line.
 */
function repairXml(text: string): string {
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

/** One element: its attributes, child elements in order, and where its tag begins. */
export interface XmlElement {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly XmlElement[];
  readonly line: number;
  /** Its own text, including white space but not the text of its children. */
  readonly text: string;
}

/** The value of an attribute; null when the attribute or the element is missing. */
export function attributeOf(element: XmlElement | null, name: string): string | null {
  return element?.attributes[name] ?? null;
}

/** The child elements of that name, in order. */
export function childrenOf(element: XmlElement | null, name: string): readonly XmlElement[] {
  return element?.children.filter((child) => child.name === name) ?? [];
}

/** The first child element of that name; null when there is none. */
export function childOf(element: XmlElement | null, name: string): XmlElement | null {
  return element?.children.find((child) => child.name === name) ?? null;
}
