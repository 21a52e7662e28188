import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ImportLine } from "../cib-xml/index.ts";
import { renderXml, type XmlTree } from "../cib-xml/xml-document.ts";
import { readCibText } from "../commands/asking/read-text-file.ts";
import { CtlError, EXIT, refusedBy } from "../ctl-error.ts";
import { renderImportLine } from "../render/configuration/render-config.ts";
import type { Session } from "../session.ts";
import {
  badUsage,
  COMMON_OPTIONS,
  captureWords,
  type Given,
  notFound,
  outputOf,
  statusOf,
  type Tool,
  xmlFileOf,
} from "./tool.ts";

const PARTS =
  "use 'lbctl resource', 'constraint' and 'property', or --replace with a whole section";

export const CIBADMIN: Tool = {
  name: "cibadmin",
  summary: "shows and replaces the configuration as XML",
  helpFlags: "-?, --help",
  options: [
    { flags: "-Q, --query", means: "print the configuration, or the section of --scope" },
    { flags: "-R, --replace", means: "replace the configuration, or the section that is given" },
    {
      flags: "-o, --scope <section>",
      means: "resources, constraints, crm_config, nodes and so on",
    },
    { flags: "-x, --xml-file <file>", means: "read XML from this file" },
    { flags: "-X, --xml-text <xml>", means: "read XML from this argument" },
    { flags: "-p, --xml-pipe", means: "read XML from standard input" },
    { flags: "-n, --no-children", means: "with -Q: leave out child elements" },
    { flags: "-l, --local", means: "accepted: both nodes have the same CIB" },
    { flags: "-f, --force", means: "accepted" },
    { flags: "-s, --sync-call", means: "accepted: it always waits" },
    { flags: "-t, --timeout <seconds>", means: "accepted" },
    {
      flags: "-A, --xpath <path>",
      instead: "use --scope, or 'cibadmin -Q | xmllint --xpath PATH -'",
    },
    { flags: "-e, --node-path", instead: "use --scope" },
    { flags: "-C, --create", instead: PARTS },
    { flags: "-M, --modify", instead: PARTS },
    { flags: "-c, --allow-create", instead: PARTS },
    { flags: "-D, --delete", instead: PARTS },
    { flags: "-d, --delete-all", instead: PARTS },
    { flags: "-P, --patch", instead: PARTS },
    { flags: "-E, --erase", instead: "use 'lbctl resource delete ID...'" },
    { flags: "-B, --bump", instead: "every change makes the configuration newer" },
    { flags: "-u, --upgrade", instead: "the stored configuration needs no upgrade" },
    { flags: "-a, --empty", instead: "use 'lbctl cib export'" },
    { flags: "-5, --md5-sum", instead: "'lbctl drift' compares the nodes" },
    { flags: "-6, --md5-sum-versioned", instead: "'lbctl drift' compares the nodes" },
    { flags: "-S, --show-access [value]", instead: "there are no access lists" },
    { flags: "-U, --user <name>", instead: "there are no access lists" },
    { flags: "-N, --node <name>", instead: "both nodes have the same configuration" },
    ...COMMON_OPTIONS,
  ],
  run: async (session, given) => {
    if (given.has("query")) return query(session, given);
    if (given.has("replace")) return replace(session, given);
    throw badUsage("no command given; use --query or --replace");
  },
};

async function query(session: Session, given: Given): Promise<undefined> {
  const root = await readExportedCib(session);
  const found = findSection(root, given.text("scope"));
  session.terminal.data(treeText(given.has("no-children") ? { ...found, children: [] } : found));
}

function findSection(root: XmlTree, scope: string | undefined): XmlTree {
  if (scope === undefined || scope === "cib") return root;
  const configuration = root.children.find(({ name }) => name === "configuration");
  const sections = [...root.children, ...(configuration?.children ?? [])];
  const found = sections.find(({ name }) => name === scope);
  if (found === undefined) throw notFound(`--scope ${scope}: there is no such section`);
  return found;
}

async function replace(session: Session, given: Given): Promise<undefined> {
  const file = xmlFileOf(given);
  const text = given.text("xml-text") ?? (file === undefined ? undefined : readCibText(file));
  if (text === undefined) throw badUsage("--xml-file, --xml-text or --xml-pipe is missing");
  const tree = await parseTree(text);
  const scope = given.text("scope");
  if (scope !== undefined && scope !== tree.name && tree.name !== "cib") {
    throw badUsage(`--scope ${scope}: the XML begins with <${tree.name}>`);
  }
  const section = tree.name === "cib" ? findSection(tree, scope) : tree;
  const isWhole = section.name === "cib";
  const document = isWhole ? tree : putSection(await readExportedCib(session), section);
  const folder = mkdtempSync(join(tmpdir(), "lb-cibadmin-"));
  try {
    const path = join(folder, "cib.xml");
    writeFileSync(path, treeText(document), { mode: 0o600 });
    await importQuietly(path, session);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Replaces the configuration, and reports only what is left out, stopped or moved. */
async function importQuietly(path: string, session: Session): Promise<void> {
  const { exitCode, errors } = await captureWords(["cib", "import", path], session);
  if (exitCode !== EXIT.done) throw new CtlError(statusOf(exitCode), ...errors);
  const plan = ["cib", "import", path, "--dry-run", "--output-format", "json"];
  const lines: readonly ImportLine[] = JSON.parse((await captureWords(plan, session)).out).lines;
  const warnings = lines
    .filter(({ kind }) => kind === "dropped" || kind === "outOfScope")
    .map((line) => `Warning: left out: ${renderImportLine(line)}`);
  for (const line of [...warnings, ...errors]) session.terminal.err(line);
}

function putSection(root: XmlTree, section: XmlTree): XmlTree {
  const put = (parent: XmlTree): XmlTree => {
    const others = parent.children.filter(({ name }) => name !== section.name);
    return { ...parent, children: [...others, section] };
  };
  if (section.name === "configuration") return put(root);
  const children = root.children.map((child) =>
    child.name === "configuration" ? put(child) : child,
  );
  return { ...root, children };
}

/** The configuration as a Pacemaker CIB, as far as this user may see it. */
export async function readExportedCib(session: Session): Promise<XmlTree> {
  return parseTree(await outputOf(["cib", "export"], session));
}

/** Parses a document. Throws `CtlError` with its problems. */
async function parseTree(text: string): Promise<XmlTree> {
  const { parseXml } = await import("../cib-xml/index.ts");
  const parsed = parseXml(text);
  if (parsed.kind === "refused") throw refusedBy(parsed.problems);
  return parsed.root;
}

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
