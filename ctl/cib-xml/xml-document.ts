/** Reads the XML of a CIB: strictly, within limits, and with mistakes as problems. */
import type { Problem } from "../../agent/core/model/index.ts";
import { escapeXml } from "../../base/index.ts";
import { readXml, type XmlElement } from "../../xml/index.ts";

export { attributeOf, childOf, childrenOf, type XmlElement } from "../../xml/index.ts";

/** Longest document that is read, in UTF-16 units. */
export const DOCUMENT_LENGTH_MAX = 64 * 1024 * 1024;

/**
 * Default limit on the elements of a document. A cluster of 1000 resources, five times the limit of
 * lb-cluster, has 9000 with its status.
 */
export const ELEMENTS_MAX = 20_000;

// Comments are matched too, even unclosed ones, so that elements in them are not counted.
const ELEMENT = /<!--(?:[\s\S]*?-->|[\s\S]*)|<[^!?/]/g;

/** The root element and how many comments the document has, or why it cannot be read. */
export type ParsedXml =
  | { readonly kind: "document"; readonly root: XmlElement; readonly comments: number }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

/** Reads a whole document. One that is not well-formed or has a document type is refused. */
export function parseXml(text: string, elementsMax = ELEMENTS_MAX): ParsedXml {
  if (text.length > DOCUMENT_LENGTH_MAX) {
    return refuse(`document of ${text.length} characters`, `at most ${DOCUMENT_LENGTH_MAX}`);
  }
  const elements = countElements(text);
  if (elements > elementsMax) {
    return refuse(`document of ${elements} elements`, `at most ${elementsMax}`);
  }
  const read = readXml(text, "strict");
  return read.kind === "document" ? read : refuse(read.place, read.reason);
}

function countElements(text: string): number {
  let elements = 0;
  for (const [found] of text.matchAll(ELEMENT)) if (found.length === 2) elements++;
  return elements;
}

function refuse(path: string, expected: string): ParsedXml {
  return { kind: "refused", problems: [{ code: "bad-xml", path, found: "", expected }] };
}

// Writes elements as XML text.

/** An element to be written. Attributes that are null or undefined are left out. */
export interface XmlTree {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string | number | boolean | null | undefined>>;
  readonly children: readonly XmlTree[];
}

/** The text of a document, or the values that XML cannot hold. */
export type XmlText =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

// Characters that XML 1.0 cannot write, even by number (section 2.2), half surrogates included.
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are the point.
const NOT_IN_XML = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]|\p{Surrogate}/u;

/** An element with its attributes and children. */
export function xml(
  name: string,
  attributes: XmlTree["attributes"],
  children: readonly XmlTree[] = [],
): XmlTree {
  return { name, attributes, children };
}

/** A list with one element around these children; an empty list when there are none. */
export function xmlUnlessEmpty(name: string, children: readonly XmlTree[]): readonly XmlTree[] {
  return children.length === 0 ? [] : [xml(name, {}, children)];
}

/** The document with this root, indented by two spaces a level. */
export function renderXml(root: XmlTree): XmlText {
  const lines: string[] = [];
  const problems: Problem[] = [];
  write(root, "", lines, problems);
  if (problems.length > 0) return { kind: "refused", problems };
  return { kind: "text", text: `${lines.join("\n")}\n` };
}

function write(element: XmlTree, indent: string, lines: string[], problems: Problem[]): void {
  const { name, attributes, children } = element;
  const written = Object.entries(attributes).flatMap(([attribute, value]) => {
    if (value === null || value === undefined) return [];
    const text = String(value);
    if (NOT_IN_XML.test(text)) {
      const path = `${name} ${attributes["id"] ?? ""} ${attribute}`;
      const found = JSON.stringify(text.slice(0, 80));
      const expected = "contains a character that XML cannot represent";
      problems.push({ code: "not-in-xml", path, found, expected });
    }
    // A parser turns tabs and line ends in an attribute into spaces unless they are escaped.
    const escaped = escapeXml(text).replace(/[\t\n\r]/g, (each) => `&#${each.charCodeAt(0)};`);
    return [` ${attribute}="${escaped}"`];
  });
  const open = `${indent}<${name}${written.join("")}`;
  lines.push(children.length === 0 ? `${open}/>` : `${open}>`);
  for (const child of children) write(child, `${indent}  `, lines, problems);
  if (children.length > 0) lines.push(`${indent}</${name}>`);
}
