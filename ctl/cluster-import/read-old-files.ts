/** Reads the files of one import, at most one of each kind. */
import type { Problem } from "../../agent/core/model/index.ts";
import {
  childOf,
  type ImportLine,
  parseXml,
  type ReadDocument,
  readCibDocument,
  type XmlElement,
} from "../cib-xml/index.ts";
import type { KeepalivedFiles, KeepalivedHost } from "./keepalived-reading.ts";
import {
  badOldConfig,
  type FileReading,
  ImportLines,
  NOTHING_KNOWN,
  type OldCluster,
} from "./old-cluster.ts";
import { parseKeepalived } from "./parse-keepalived.ts";
import { readClusterConf } from "./read-cluster-conf.ts";
import { type CorosyncSection, parseCorosync, readCorosync } from "./read-corosync.ts";
import { readUnicastNodes } from "./read-keepalived.ts";

export interface GivenFile {
  readonly file: string;
  readonly text: string;
  /** Reads a file that this one includes, or throws. Absent: such files count as empty. */
  readonly readIncluded?: (file: string) => string;
}

/** The part of the report about one file. */
export interface FilePart {
  readonly file: string;
  /** Name of this kind of file, for people. */
  readonly what: string;
  readonly lines: readonly ImportLine[];
}

/** The contents of all files together. */
export interface OldFiles {
  readonly cluster: OldCluster;
  readonly parts: readonly FilePart[];
  readonly cib: { readonly file: string; readonly document: ReadDocument } | null;
  /** The services of rgmanager; null: there are none. */
  readonly services: { readonly file: string; readonly rm: XmlElement } | null;
  readonly keepalived: (KeepalivedFiles & { readonly host?: KeepalivedHost }) | null;
  /** How long a node that starts alone waits for its peer; null: the files do not set it. */
  readonly aloneAfterMs: number | null;
}

/** The contents of the files, or all their problems. */
export type ReadOldFiles =
  | { readonly kind: "files"; readonly files: OldFiles }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

type Known = Exclude<OldFile, { readonly kind: "refused" }>;

/** The one variable that has a meaning here. */
const QUORUM_TIMEOUT = "CMAN_QUORUM_TIMEOUT";

/** Most lines that are read. */
const LINES_MAX = 2000;

/**
 * Reads the files, whatever their order. `clockMs` is the wall clock for rules on dates.
 * `configIds` are keepalived's names for this host and, if it is known, for the other.
 */
export function readOldFiles(
  given: readonly GivenFile[],
  clockMs: number,
  configIds: readonly string[] = [],
): ReadOldFiles {
  const problems: Problem[] = [];
  const known: (GivenFile & { readonly content: Known })[] = [];
  for (const each of given) {
    const { file, text } = each;
    const content = recognizeFile(text);
    if (content.kind === "refused") problems.push(...inFile(file, content.problems));
    else known.push({ ...each, content });
  }
  problems.push(...checkKinds(known));
  if (problems.length > 0) return { kind: "refused", problems };
  let files: OldFiles = {
    cluster: NOTHING_KNOWN,
    parts: [],
    cib: null,
    services: null,
    keepalived: null,
    aloneAfterMs: null,
  };
  for (const { file, content } of known) {
    if (content.kind === "keepalived") {
      const keepalived = readBothHosts(known, configIds, problems);
      files = {
        ...files,
        keepalived,
        cluster: { ...NOTHING_KNOWN, nodes: readUnicastNodes(keepalived) },
      };
      break;
    }
    if (content.kind === "cib") {
      const document = readCibDocument(content.text, { clockMs });
      if (document.kind === "refused") problems.push(...inFile(file, document.problems));
      else files = { ...files, cib: { file, document } };
      continue;
    }
    const reading: FileReading = { lines: new ImportLines(), problems: [] };
    const read = readFile(reading, file, content);
    const part = { file, what: KIND_NAMES[content.kind], lines: reading.lines.lines };
    files = { ...files, ...read, parts: [...files.parts, part] };
    problems.push(...inFile(file, reading.problems));
  }
  return problems.length > 0 ? { kind: "refused", problems } : { kind: "files", files };
}

/** One file with lines for single hosts is also the file of the other host. */
function readBothHosts(
  [first = { file: "", text: "" }, second]: readonly GivenFile[],
  [ownId = "", givenId]: readonly string[],
  problems: Problem[],
): KeepalivedFiles {
  const parse = ({ file, text, readIncluded = () => "" }: GivenFile, id: string) => {
    const read = parseKeepalived(file, text, readIncluded, id);
    return { ...read, problems: inFile(file, read.problems) };
  };
  const own = parse(first, ownId);
  const named = second === undefined ? own.ids : [...own.ids, ...parse(second, ownId).ids];
  const others = [...new Set(named)].filter((id) => id !== ownId);
  const hasOther = second !== undefined || own.ids.length > 0;
  const otherId = givenId ?? others[0] ?? "";
  const other = hasOther ? parse(second ?? first, otherId) : undefined;
  if (givenId === undefined && others.length > 1) {
    const expected = `this host is "${ownId}"; say which is which by --config-id THIS,OTHER`;
    const found = others.map((id) => `@${id}`).join(" ");
    problems.push(badOldConfig(first.file, found, expected));
  } else problems.push(...(own.problems.length > 0 ? own.problems : (other?.problems ?? [])));
  const ids = named.length === 0 ? {} : { ids: [ownId, otherId] };
  return { file: first.file, own: own.root, other: other?.root, ...ids };
}

function readFile(
  reading: FileReading,
  file: string,
  content: Exclude<Known, { kind: "cib" | "keepalived" }>,
): Partial<OldFiles> {
  const { lines } = reading;
  switch (content.kind) {
    case "corosync":
      return { cluster: readCorosync(reading, content.root) };
    case "cmanSettings":
      return { aloneAfterMs: readCmanSettings(content.text, lines) };
    case "clusterConf": {
      const { root, comments } = content;
      const cluster = readClusterConf(reading, root);
      if (comments > 0) lines.drop("comments", `${comments} XML comments are not kept`, null);
      const rm = childOf(root, "rm");
      return { cluster, services: rm === null ? null : { file, rm } };
    }
  }
}

function checkKinds(
  known: readonly { readonly file: string; readonly content: Known }[],
): readonly Problem[] {
  const of = (...kinds: readonly Known["kind"][]): readonly string[] =>
    known.filter(({ content }) => kinds.includes(content.kind)).map(({ file }) => file);
  const clusters = of("clusterConf", "corosync");
  const twice = [
    [clusters, "both name the nodes: give only one"],
    [of("cib"), "are both a CIB: give only one"],
    [of("cmanSettings"), "are both settings of cman: give only one"],
  ] as const;
  const problems = twice.flatMap(([files, expected]) =>
    files.length < 2 ? [] : [badOldConfig(files.join(" and "), "", expected)],
  );
  const hosts = of("keepalived");
  if (hosts.length > 2 || (hosts.length > 0 && hosts.length < known.length)) {
    const expected = "give only this host's keepalived.conf, and then the other host's";
    problems.push(badOldConfig(known.map(({ file }) => file).join(" and "), "", expected));
  }
  const [settings] = of("cmanSettings");
  if (settings !== undefined && of("clusterConf").length === 0) {
    problems.push(badOldConfig(settings, "", "belongs to a cluster.conf of cman: give that too"));
  }
  return problems;
}

/** Prefixes each problem with the file name, because several files are read at once. */
export function inFile(file: string, problems: readonly Problem[]): readonly Problem[] {
  return problems.map((each) => ({ ...each, path: `${file}: ${each.path}` }));
}

/**
 * Returns how long a node that starts alone waits for its peer, in milliseconds; null: use the
 * default. With two_node cman has quorum at once, so only 0 (do not wait) keeps its meaning.
 */
function readCmanSettings(text: string, lines: ImportLines): number | null {
  let aloneAfterMs: number | null = null;
  for (const [index, given] of text.split("\n", LINES_MAX).entries()) {
    const [, name, quoted = ""] = /^\s*([A-Za-z_]\w{0,63})=(.{0,200})/.exec(given) ?? [];
    if (name === undefined) continue;
    const value = quoted.trim().replace(/^(["'])(.*)\1$/, "$2");
    const subject = `${name}="${value}"`;
    if (name !== QUORUM_TIMEOUT) {
      lines.drop(subject, "only concerns the init script of cman", index + 1);
      continue;
    }
    aloneAfterMs = value === "0" ? 0 : null;
    if (value === "0") lines.carry(subject, "quorum.quorum_timeout_ms 0", index + 1);
    else {
      const text =
        "with two_node cman is quorate at once and does not wait; here a node that starts alone " +
        "waits for quorum.quorum_timeout_ms";
      lines.change(subject, text, index + 1);
    }
  }
  return aloneAfterMs;
}

// Recognizes the kind of a file by its content.

/** A recognized file, with its content as far as it was parsed. */
type OldFile =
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
function recognizeFile(text: string): OldFile {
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
  if (["cib", "configuration"].includes(firstElement(text) ?? "")) return { kind: "cib", text };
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
