/** Recognizes the kind of a file by its content. */
import type { Problem } from "../../agent/core/model/index.ts";
import { parseXml, type XmlElement } from "../cib-xml/index.ts";
import { badOldConfig } from "./old-cluster.ts";
import { type CorosyncSection, parseCorosync } from "./parse-corosync.ts";

/** A recognized file, with its content as far as it was parsed. */
export type OldFile =
  | { readonly kind: "cib"; readonly text: string }
  | { readonly kind: "clusterConf"; readonly root: XmlElement; readonly comments: number }
  | { readonly kind: "corosync"; readonly root: CorosyncSection }
  | { readonly kind: "keepalived"; readonly text: string }
  | { readonly kind: "cmanSettings"; readonly text: string }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

export const KIND_NAMES: Readonly<Record<Exclude<OldFile["kind"], "refused">, string>> = {
  cib: "Pacemaker CIB",
  clusterConf: "cluster.conf of cman",
  corosync: "corosync.conf",
  keepalived: "keepalived.conf",
  cmanSettings: "settings of cman's init script",
};

const EXPECTED =
  "must be cluster.conf (cman), corosync.conf, a Pacemaker CIB, /etc/sysconfig/cman or " +
  "keepalived.conf";

/** A line that only keepalived.conf has, and that need not be its first. */
const KEEPALIVED_LINE =
  /^[^\S\r\n]*(?:@\S+[ \t]+)?(?:global_defs|vrrp_\w+|virtual_server|include[rmwba]?)(?![\w:=])/m;

/** Longest cluster.conf and settings file, in UTF-16 units. */
const LENGTH_MAX = 1024 * 1024;

/**
 * Recognizes a file by its first line that is neither blank nor a comment. A byte order mark needs
 * no handling: `trim` and the XML parser both skip it.
 */
export function recognizeFile(text: string): OldFile {
  if (text.includes("\0")) return refuse("file", "holds NUL bytes", EXPECTED);
  const first = firstLine(text);
  if (first === null) return refuse("file", "empty", EXPECTED);
  if (first.text.startsWith("<")) return recognizeXml(text);
  if (text.length <= LENGTH_MAX && KEEPALIVED_LINE.test(text)) return { kind: "keepalived", text };
  // A longer file that begins this way is refused below.
  if (/^[A-Z][A-Z0-9_]*=/.test(first.text) && text.length <= LENGTH_MAX) {
    return { kind: "cmanSettings", text };
  }
  if (/^[\w.-]+\s*(?:\{|:)/.test(first.text) || first.text.startsWith("}")) {
    const parsed = parseCorosync(text);
    return parsed.kind === "refused" ? parsed : { kind: "corosync", root: parsed.root };
  }
  return refuse(`line ${first.line}`, `"${first.text.slice(0, 40)}"`, EXPECTED);
}

function recognizeXml(text: string): OldFile {
  // A CIB has a reader and limits of its own.
  if (firstElement(text) === "cib") return { kind: "cib", text };
  if (text.length > LENGTH_MAX) {
    return refuse("file", `${text.length} characters`, `cluster.conf has at most ${LENGTH_MAX}`);
  }
  const parsed = parseXml(text);
  if (parsed.kind === "refused") return parsed;
  const { root, comments } = parsed;
  if (root.name === "cluster") return { kind: "clusterConf", root, comments };
  return refuse(`line ${root.line}`, `element ${root.name}`, EXPECTED);
}

/** Opening and closing marks of the parts that may precede the first element. */
const PROLOGUE = [
  ["<?", "?>"],
  ["<!--", "-->"],
] as const;

/** The name of the first element; mistakes before it are left to the parser. */
function firstElement(text: string): string {
  let at = text.indexOf("<");
  for (;;) {
    const part = PROLOGUE.find(([begin]) => text.startsWith(begin, at));
    if (part === undefined) return /^[\w.:-]*/.exec(text.slice(at + 1, at + 41))?.[0] ?? "";
    const end = text.indexOf(part[1], at);
    const next = end === -1 ? -1 : text.indexOf("<", end);
    if (next === -1) return "";
    at = next;
  }
}

function firstLine(text: string): { readonly text: string; readonly line: number } | null {
  let line = 0;
  for (let at = 0; at <= text.length; ) {
    line++;
    const end = text.indexOf("\n", at);
    const content = text.slice(at, end === -1 ? text.length : end).trim();
    if (content !== "" && !content.startsWith("#")) return { text: content, line };
    if (end === -1) return null;
    at = end + 1;
  }
  return null;
}

function refuse(path: string, found: string, expected: string): OldFile {
  return { kind: "refused", problems: [badOldConfig(path, found, expected)] };
}
