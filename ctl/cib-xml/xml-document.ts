/** Reads the XML of a CIB: strictly, within limits, and with mistakes as problems. */
import type { Problem } from "../../agent/core/model/index.ts";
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
