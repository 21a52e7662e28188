import { renderXml, type XmlTree } from "../cib-xml/xml-text.ts";
import { refusedBy } from "../ctl-error.ts";
import type { Session } from "../session.ts";
import { outputOf } from "./tool.ts";

/** The configuration as a Pacemaker CIB, as far as this user may see it. */
export async function readExportedCib(session: Session): Promise<XmlTree> {
  return parseTree(await outputOf(["cib", "export"], session));
}

/** Parses a document. Throws `CtlError` with its problems. */
export async function parseTree(text: string): Promise<XmlTree> {
  const { parseXml } = await import("../cib-xml/index.ts");
  const parsed = parseXml(text);
  if (parsed.kind === "refused") throw refusedBy(parsed.problems);
  return parsed.root;
}

/** An element as text. */
export function treeText(tree: XmlTree): string {
  const written = renderXml(tree);
  if (written.kind === "refused") throw refusedBy(written.problems);
  return written.text.trimEnd();
}

/** The first element below `tree` with this id; null: there is none. */
export function findById(tree: XmlTree, id: string): XmlTree | null {
  for (const child of tree.children) {
    const found = child.attributes["id"] === id ? child : findById(child, id);
    if (found !== null) return found;
  }
  return null;
}
