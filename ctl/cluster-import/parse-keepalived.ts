/**
 * Parses keepalived.conf: a statement on each line, blocks in braces, included files, `$NAME=` and
 * lines for one host, `@ID`.
 */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { Problem } from "../../agent/core/model/index.ts";
import { expandGlob } from "../../resource-agents/server-process/expand-glob.ts";
import { badOldConfig } from "./old-cluster.ts";

/** A keyword with its values, and the statements of its block. */
export interface Statement {
  readonly keyword: string;
  readonly values: readonly string[];
  readonly children: Statement[];
  /** Its line in the main file; for a statement of an included file, that of the `include`. */
  readonly line: number;
  /** Its own place, for a problem: `line 3`, or `line 1: FILE: line 3`. */
  readonly place: string;
}

interface Parsing {
  readonly read: (file: string) => string;
  readonly problems: Problem[];
  /** The blocks that are open, the whole file first. A block may go on in an included file. */
  readonly open: Statement[];
  /** The config id of the host that reads the file, and all that the file has named so far. */
  readonly id: string;
  readonly ids: Set<string>;
  readonly definitions: Map<string, string>;
  includesLeft: number;
  replacementsLeft: number;
}

/** Most included files; that also ends a file that includes itself. */
const INCLUDES_MAX = 200;
/** Most replacements of a `$NAME`, and the longest result; these end one that contains itself. */
const REPLACEMENTS_MAX = 20_000;
const LINE_MAX = 20_000;
const DEPTH_MAX = 16;
/** A comment, a brace, or a word: it may have quoted parts and `${NAME}`. */
const TOKEN = /[#!].*|[{}]|(?:"(?:\\.|[^"\\])*"|'[^']*'|\$\{\w+\}|[^\s{}#!])+/g;
const QUOTED = /"((?:\\.|[^"\\])*)"|'([^']*)'/g;
const BEFORE_COMMENT = /^(?:"(?:\\.|[^"\\])*"|'[^']*'|[^#!])*/;
const DEFINITION = /^\$([A-Za-z_]\w*)=(.*)$/s;
const USE = /\$\{(\w+)\}|\$(\w+)(?=\s|$)/g;
const INCLUDE = /^\s*include[rmwba]?\s+["']?([^\s"'#!]+)/;

/** The statements of the file. `read` gives the text of an included file, or throws. */
export function parseKeepalived(file: string, text: string, read: Parsing["read"], id: string) {
  const root: Statement = { keyword: "", values: [], children: [], line: 0, place: "" };
  const parsing: Parsing = {
    read,
    problems: [],
    open: [root],
    id,
    ids: new Set(),
    definitions: new Map([["_INSTANCE", id]]),
    includesLeft: INCLUDES_MAX,
    replacementsLeft: REPLACEMENTS_MAX,
  };
  parseText(parsing, { file, text }, null);
  const { problems, open } = parsing;
  const unclosed = problems.length === 0 ? open[1] : undefined;
  if (unclosed !== undefined) {
    problems.push(badOldConfig(unclosed.place, unclosed.keyword, "a } is missing in this block"));
  }
  return { root, problems, ids: [...parsing.ids] };
}

/** The words of a script, as keepalived splits them: at blanks outside of quotes. */
export function splitScript(text: string): string[] {
  const words = text.replaceAll('\\"', '"').match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

export function allOf(parent: Statement | undefined, keyword: string): readonly Statement[] {
  return parent?.children.filter((each) => each.keyword === keyword) ?? [];
}

/** The first value of the last statement with this keyword. */
export function valueIn(parent: Statement | undefined, keyword: string): string | undefined {
  return allOf(parent, keyword).at(-1)?.values[0];
}

/** The entries of a list such as `virtual_ipaddress`. */
export function entriesOf(parent: Statement | undefined, keyword: string): readonly Statement[] {
  return allOf(parent, keyword).flatMap(({ children }) => children);
}

type Place = Pick<Statement, "line" | "place">;

/** Stops at the first problem, because the rest could not be read with certainty. */
function parseText(parsing: Parsing, given: { file: string; text: string }, from: Place | null) {
  const prefix = from === null ? "" : `line ${from.line}: ${given.file}: `;
  const lines = given.text
    .split(/\r\n|\r|\n/)
    .map((line) => BEFORE_COMMENT.exec(line)?.[0].trim() ?? "");
  for (let index = 0; index < lines.length && parsing.problems.length === 0; index++) {
    const at = { line: from?.line ?? index + 1, place: `${prefix}line ${index + 1}` };
    let text = lines[index] ?? "";
    // A definition goes on after a backslash.
    while (/^(?:@\S+\s+)?\$\w+=/.test(text) && text.endsWith("\\") && index + 1 < lines.length) {
      text = `${text.slice(0, -1)}\n${lines[++index]}`;
    }
    expandLine(parsing, text, { ...at, folder: dirname(given.file) });
  }
}

/** Applies conditions and definitions to a line, and parses the lines that result. */
function expandLine(parsing: Parsing, given: string, from: Place & { folder: string }): void {
  const { folder, ...at } = from;
  const { definitions, problems } = parsing;
  const waiting = [given];
  for (
    let text = waiting.pop();
    text !== undefined && problems.length === 0;
    text = waiting.pop()
  ) {
    const [, not, id, rest = ""] = /^@(\^?)(\S+)\s*(.*)$/s.exec(text) ?? [];
    const [, name, value = ""] = DEFINITION.exec(text) ?? [];
    definitions.set("_PWD", resolve(folder));
    const use = [...text.matchAll(USE)].find((one) => definitions.has(one[1] ?? one[2] ?? ""));
    if (id !== undefined) {
      parsing.ids.add(id);
      if ((id === parsing.id) === (not === "")) waiting.push(rest);
    } else if (name !== undefined) definitions.set(name, value.trim());
    else if (use === undefined) {
      const pattern = INCLUDE.exec(text)?.[1];
      if (pattern === undefined) parseLine(parsing, text, at);
      else include(parsing, resolve(folder, pattern), at);
    } else if (parsing.replacementsLeft-- <= 0 || text.length > LINE_MAX) {
      problems.push(badOldConfig(at.place, use[0], "too many replacements; does it name itself?"));
    } else {
      const filled = [
        text.slice(0, use.index),
        definitions.get(use[1] ?? use[2] ?? ""),
        text.slice(use.index + use[0].length),
      ].join("");
      waiting.push(
        ...filled
          .split("\n")
          .map((line) => line.trim())
          .reverse(),
      );
    }
  }
}

function include(parsing: Parsing, pattern: string, at: Place): void {
  const files = expandGlob(pattern).paths.filter((path) => existsSync(path));
  // keepalived passes over a missing file. Here it is more likely one that was not copied along.
  if (files.length === 0 && !/[*?[]/.test(pattern)) {
    parsing.problems.push(badOldConfig(at.place, `include ${pattern}`, "the file is missing"));
  } else if (files.length === 0) {
    parsing.open
      .at(-1)
      ?.children.push({ keyword: "include", values: [pattern], children: [], ...at });
  }
  for (const file of files) {
    if (parsing.problems.length > 0) return;
    if (parsing.includesLeft-- > 0) parseText(parsing, { file, text: parsing.read(file) }, at);
    else {
      const expected = `more than ${INCLUDES_MAX} files; does one include itself?`;
      parsing.problems.push(badOldConfig(at.place, `include ${pattern}`, expected));
    }
  }
}

function parseLine({ open, problems }: Parsing, text: string, at: Place): void {
  const refuse = (found: string, expected: string): void =>
    void problems.push(badOldConfig(at.place, found, expected));
  const special = /^\s*([$~][\w^{}.-]{0,40})/.exec(text)?.[1];
  if (special !== undefined) {
    refuse(
      special,
      special.startsWith("$") ? "is not defined" : "is not read; write it out in a copy",
    );
    return;
  }
  let values: string[] | null = null;
  for (const token of text.match(TOKEN) ?? []) {
    if (/^[#!]/.test(token) || problems.length > 0) return;
    const siblings = open.at(-1)?.children ?? [];
    const word = token
      .replace(QUOTED, "$1$2")
      .replace(/\$\{_(HASH|BANG)\}/g, (_, name) => (name === "HASH" ? "#" : "!"));
    if (token === "{") {
      // The brace may stand on the line after its keyword.
      const owner = siblings.at(-1);
      if (owner === undefined) refuse("{", "a keyword must come before it");
      else if (open.length > DEPTH_MAX) refuse("{", `at most ${DEPTH_MAX} blocks may be open`);
      else open.push(owner);
      values = null;
    } else if (token === "}") {
      if (open.length === 1) refuse("}", "no block is open");
      else open.pop();
      values = null;
    } else if (values === null) {
      values = [];
      siblings.push({ keyword: word, values, children: [], ...at });
    } else values.push(word);
  }
}
