/** Writes elements as XML text. */

import type { Problem } from "../../agent/core/model/index.ts";
import { escapeXml } from "../../base/index.ts";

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
