// The rules of the house style about what stands inside a file: functions from files to findings.

import { posix } from "node:path";

import {
  depths,
  type Finding,
  findInCode,
  findingAt,
  importsOf,
  isTest,
  type SourceFile,
} from "./source.ts";

const LINE_COLUMNS_MAX = 100;

/** Names that say nothing about what they name. */
const EMPTY_WORDS = ["utils", "util", "common", "misc", "manager", "data", "info", "helpers"];

interface Ban {
  readonly pattern: RegExp;
  readonly message: string;
}

const IMPURE: readonly Ban[] = [
  { pattern: /\bDate\b/g, message: "the core knows no wall clock: no Date" },
  { pattern: /\b(?:setTimeout|setInterval|setImmediate|queueMicrotask)\b/g, message: "no timers" },
  { pattern: /\bMath\s*\.\s*random\b/g, message: "no Math.random: chance is part of the state" },
  {
    pattern: /(?<![\w$.])(?:process|console|globalThis|performance|crypto|Intl)\s*[.[]/g,
    message: "the core touches nothing outside",
  },
  { pattern: /\b(?:async|await|Promise)\b/g, message: "the core is synchronous" },
  { pattern: /\b(?:localeCompare|toLocale\w+)\b/g, message: "order is by code unit, not locale" },
  {
    pattern: /(?<![\w$.])(?:\d[\d_]*\.\d|\.\d|\d[\d_]*e-\d)|\bparseFloat\b/g,
    message: "decisions use integers, no fractions",
  },
];

/** Bans in the core: clocks, chance, the outside, promises, changing module values. */
export function checkCoreIsPure(files: readonly SourceFile[]): readonly Finding[] {
  return files
    .filter(
      (file) => /^(?:agent\/core|base|migrations|site\/plan)\//.test(file.path) && !isTest(file),
    )
    .flatMap((file) => [
      ...IMPURE.flatMap(({ pattern, message }) =>
        findInCode(file, pattern, { rule: "core", message }),
      ),
      ...importsOf(file)
        .filter(({ target }) => /^(?:node|library):/.test(target))
        // It only computes, as long as it is given no timeout.
        .filter(({ target }) => !(file.path.startsWith("site/") && target === "library:diff"))
        .map(({ target, offset }) =>
          findingAt(file, offset, { rule: "core", message: `the core may not import ${target}` }),
        ),
      ...changingModuleValues(file),
    ]);
}

function changingModuleValues(file: SourceFile): readonly Finding[] {
  const depth = depths(file.code);
  const declaration = /\b(?:let|var)\s+\w|\bconst\s+\w+\s*=\s*new\s+(?:Map|Set|WeakMap|WeakSet)\b/g;
  return findInCode(file, declaration, {
    rule: "core",
    message: "a module's values never change: const, and ReadonlyMap or ReadonlySet as the type",
  }).filter((_, index) => {
    const match = [...file.code.matchAll(declaration)][index];
    return match !== undefined && depth[match.index] === 0;
  });
}

const SYNTAX: readonly Ban[] = [
  { pattern: /(?<![\w$.])(?:const\s+)?enum\s+\w+\s*\{/g, message: "no enum: a union of literals" },
  { pattern: /(?<![\w$.])namespace\s+[\w.]+\s*\{/g, message: "no namespace: a module" },
  { pattern: /(?<![\w$.])export\s+default\b/g, message: "no default export" },
  { pattern: /(?<![\w$.])export\s+(?:type\s+)?\*/g, message: "no export *: re-export by name" },
  { pattern: /[\w$)\]]!(?!=)/g, message: "no non-null assertion" },
];

/** Parts of the language that the house does without. */
export function checkSyntax(files: readonly SourceFile[]): readonly Finding[] {
  return files.flatMap((file) =>
    SYNTAX.flatMap(({ pattern, message }) =>
      findInCode(file, pattern, { rule: "syntax", message }),
    ),
  );
}

const MAY_ASSERT_TYPES = /^(?:base|agent\/wire)\//;
const IMPORT_OR_EXPORT_LIST = /(?<![\w$.])(?:import|export)\b[\w$\s*,]*(?:\{[^}]*\})?/g;
const MAPPED_KEY = /\[\s*\w+\s+in\b[^\]]*\]/g;
const TYPE_ASSERTION =
  /(?<=[\w$)\]}"'`]\s+)as\s+(?!const\b)[\w${[("'`]|(?:[=(,]|\breturn)\s*<[A-Z][\w.]*>\s*[\w$["'{]/g;

/** Type assertions, outside of the two folders that check what they assert. */
export function checkTypeAssertions(files: readonly SourceFile[]): readonly Finding[] {
  const blank = (text: string): string => text.replace(/[^\n]/g, " ");
  return files
    .filter((file) => !MAY_ASSERT_TYPES.test(file.path))
    .flatMap((file) => {
      const code = file.code.replace(IMPORT_OR_EXPORT_LIST, blank).replace(MAPPED_KEY, blank);
      const message = "no type assertion: narrow it by a check";
      return findInCode({ ...file, code }, TYPE_ASSERTION, { rule: "assertion", message });
    });
}

/** Lines that are too wide. */
export function checkSizes(files: readonly SourceFile[]): readonly Finding[] {
  return files.flatMap((file) => {
    const lines = file.text.replace(/\n$/, "").split("\n");
    return lines.flatMap((line, index) => {
      const message = `${line.length} columns, at most ${LINE_COLUMNS_MAX}`;
      const isWide = line.length > LINE_COLUMNS_MAX;
      return isWide ? [{ rule: "size", path: file.path, line: index + 1, message }] : [];
    });
  });
}

/** File names: kebab-case, of words that say something, unique in `agent/` and in `ctl/`. */
export function checkFileNames(files: readonly SourceFile[]): readonly Finding[] {
  const seen = new Map<string, string>();
  return files.flatMap((file) => {
    const base = posix.basename(file.path);
    const top = /^(agent|ctl)\//.exec(file.path)?.[1];
    const key = `${top}/${base}`;
    const first = seen.get(key);
    seen.set(key, first ?? file.path);
    const problems = [
      /^[a-z0-9]+(?:-[a-z0-9]+)*(?:(?:\.host)?\.test|\.d)?\.ts$/.test(base) ? "" : "not kebab-case",
      emptyWord(file.path),
      top === undefined || base === "index.ts" || first === undefined ? "" : `same as ${first}`,
    ];
    return problems
      .filter((problem) => problem !== "")
      .map((problem) => findingAt(file, 0, { rule: "name", message: `file name: ${problem}` }));
  });
}

function emptyWord(path: string): string {
  const words = path.replace(/(?:(?:\.host)?\.test|\.d)?\.ts$/, "").split(/[/-]/);
  const found = words.find((word) => EMPTY_WORDS.includes(word));
  return found === undefined ? "" : `"${found}" says nothing`;
}

const MODIFIERS = "(?:declare\\s+|abstract\\s+|async\\s+)*";
const KEYWORDS = "(?:function\\s*\\*?|const|class|interface|type|let)";
const DECLARATION = new RegExp(`(?<![\\w$.])export\\s+${MODIFIERS}${KEYWORDS}\\s+(\\w+)`, "g");

const RE_EXPORT = /\bexport\s+(?:type\s+)?\{([^}]*)\}\s*from\b/g;

/**
 * Public names without a doc comment directly before them: those that an `index.ts` declares or
 * re-exports. Overloads need one, on the first.
 */
export function checkDocComments(files: readonly SourceFile[]): readonly Finding[] {
  const publicNames = new Set(files.filter(isIndex).flatMap(listReExports));
  return files
    .filter((file) => !isTest(file))
    .flatMap((file) => {
      const documented = new Set<string>();
      return [...file.code.matchAll(DECLARATION)].flatMap((match) => {
        const name = match[1] ?? "";
        if (!isIndex(file) && !publicNames.has(`${file.path} ${name}`)) return [];
        if (documented.has(name) || hasDocComment(file.text.slice(0, match.index))) {
          documented.add(name);
          return [];
        }
        const message = `export "${name}" has no doc comment directly before it`;
        return [findingAt(file, match.index, { rule: "doc", message })];
      });
    });
}

function isIndex(file: SourceFile): boolean {
  return posix.basename(file.path) === "index.ts";
}

/** Each as the path of the file that declares it, a space, and the name. */
function listReExports(file: SourceFile): readonly string[] {
  const imports = importsOf(file);
  return [...file.code.matchAll(RE_EXPORT)].flatMap((match) => {
    const target = imports.find(({ offset }) => offset === match.index)?.target;
    return (match[1]?.match(/\w+/g) ?? []).map((name) => `${target} ${name}`);
  });
}

function hasDocComment(before: string): boolean {
  const trimmed = before.trimEnd();
  if (!trimmed.endsWith("*/") || /\n\s*\n\s*$/.test(before.slice(trimmed.length))) return false;
  const comment = trimmed.slice(trimmed.lastIndexOf("/*"));
  return comment.startsWith("/**") && /\w+\W+\w+/.test(comment);
}

const NOUNS = "[mM]essage|[rR]eason|[pP]roblem|[vV]erdict|[wW]arning|[sS]ummary|details";
const SENTENCE = `(?:${NOUNS}|\\bnote)`;
const READS = "(?:includes|startsWith|endsWith|replace|replaceAll|split|match|indexOf)";
const READS_SENTENCE = new RegExp(
  `${SENTENCE}\\??\\.${READS}\\(|\\.(?:test|exec)\\([\\w.?]*${SENTENCE}\\)`,
  "g",
);

/** A look into one of these values, or its comparison with anything but the empty string. */
function readsOf(names: string): RegExp {
  const value = `\\b(?:${names})\\b`;
  const compared = `${value} [!=]== (?!""|null|undefined)|[!=]== [\\w.?]*${value}(?![.?])`;
  const tested = `\\.(?:test|exec)\\([\\w.?]*${value}\\)`;
  return new RegExp(`${value}\\??\\.${READS}\\(|${tested}|${compared}`, "g");
}

const READS_FIX = readsOf("fix|lookAt");
const READS_TEXT_OR_FIX = readsOf("text|fix|lookAt");
/** Any text is called `text`, so that name counts only where the cluster's findings are handled. */
const HANDLES_FINDINGS = /\b(?:Finding|DriftRemedy|causesOf)\b|[.{,] ?findings\b/;
const SEES_THE_STATUS = /^(?:agent\/core|ctl|cockpit)\//;

/** Files that handle findings, and in which `text` is something else. */
const OTHER_TEXTS: Readonly<Record<string, string>> = {
  "agent/core/agent/aside/settle-asides.ts": "the reason of a wait, which is stored if it changes",
  "agent/core/agent/status/find-forbidden.ts": "two causes of the scheduler, shown once if equal",
  "agent/core/model/status/finding.ts": "the words of released versions, which cannot change",
  "ctl/commands/asking/doctor-commands.ts": "the contents of two files",
  "ctl/commands/asking/simulate-commands.ts": "an argument",
  "ctl/doctor/check-tunnel.ts": "the output of nft",
  "ctl/doctor/meet-peer.ts": "the lines of a protocol",
  "ctl/init/look-at-host.ts": "the rules of firewalls",
};

/** Files that may look into one, and why. The list may only shrink. */
const MAY_READ_SENTENCES: Readonly<Record<string, string>> = {
  "agent/core/scheduler/read/history/apply-failcounts.ts":
    "a resource agent's reason: released histories and OCF have it as one text",
  "agent/shell/addresses/ask-link.ts": "the words of ip",
  "agent/wire/files/cluster-file.ts": "the words of the YAML parser",
  "ctl/commands/asking/planning-session.ts":
    "the released API has notes as lines of pcs, without codes",
  "ctl/pacemaker-tools/tool.ts": "the words of commander",
  "ctl/program.ts": "the words of commander",
  "resource-agents/haproxy/ask-haproxy.ts": "the words of Node.js",
  "resource-agents/nginx/server.ts": "the words of nginx",
  "xml/read-xml.ts": "the words of the XML parser",
};

/** Code that looks into a sentence, as far as the name of the value shows that it is one. */
export function checkSentences(files: readonly SourceFile[]): readonly Finding[] {
  const message = "no code reads a sentence: pass a code, or the parts";
  return files
    .filter((file) => !isTest(file) && !/^(?:test|packaging|scripts)\//.test(file.path))
    .filter(({ path }) => !Object.hasOwn(MAY_READ_SENTENCES, path))
    .flatMap((file) => {
      const hasFindings =
        !Object.hasOwn(OTHER_TEXTS, file.path) &&
        SEES_THE_STATUS.test(file.path) &&
        HANDLES_FINDINGS.test(file.code);
      return [READS_SENTENCE, hasFindings ? READS_TEXT_OR_FIX : READS_FIX].flatMap((pattern) =>
        findInCode(file, pattern, { rule: "sentence", message }),
      );
    });
}
