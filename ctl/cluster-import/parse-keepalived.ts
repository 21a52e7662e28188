/** Parses keepalived.conf: a statement on each line, blocks in braces, and included files. */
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
  includesLeft: number;
}

/** Most included files; that also ends a file that includes itself. */
const INCLUDES_MAX = 200;
const DEPTH_MAX = 16;
/** A comment, a brace, or a word: it may have quoted parts and `${NAME}`. */
const TOKEN = /[#!].*|[{}]|(?:"[^"]*"|'[^']*'|\$\{\w+\}|[^\s{}#!])+/g;
const INCLUDE = /^\s*include[rmwba]?\s+["']?([^\s"'#!]+)/;

/** The statements of the file. `read` gives the text of an included file, or throws. */
export function parseKeepalived(file: string, text: string, read: Parsing["read"]) {
  const root: Statement = { keyword: "", values: [], children: [], line: 0, place: "" };
  const parsing: Parsing = { read, problems: [], open: [root], includesLeft: INCLUDES_MAX };
  parseText(parsing, { file, text }, null);
  const { problems, open } = parsing;
  const unclosed = problems.length === 0 ? open[1] : undefined;
  if (unclosed !== undefined) {
    problems.push(badOldConfig(unclosed.place, unclosed.keyword, "a } is missing in this block"));
  }
  return { root, problems };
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
  for (const [index, text] of given.text.split(/\r\n|\r|\n/).entries()) {
    if (parsing.problems.length > 0) return;
    const at = { line: from?.line ?? index + 1, place: `${prefix}line ${index + 1}` };
    const pattern = INCLUDE.exec(text)?.[1];
    if (pattern === undefined) parseLine(parsing, text, at);
    else include(parsing, resolve(dirname(given.file), pattern), at);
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
  const special = /^\s*([@$~][\w^{}.-]{0,40})/.exec(text)?.[1];
  if (special !== undefined) {
    refuse(special, "conditions, variables and sequences are not read; write them out in a copy");
    return;
  }
  let values: string[] | null = null;
  for (const token of text.match(TOKEN) ?? []) {
    if (/^[#!]/.test(token) || problems.length > 0) return;
    const siblings = open.at(-1)?.children ?? [];
    const word = token.replace(/"([^"]*)"|'([^']*)'/g, "$1$2");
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
