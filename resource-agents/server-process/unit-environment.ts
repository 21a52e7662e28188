import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { basename, join } from "node:path";
import { isMask, listFolder, readText, UNIT_FOLDERS } from "../../linux/host-checks/index.ts";
import { expandGlob } from "./expand-glob.ts";

/** Variables that systemd gives to a service. */
export interface UnitEnvironment {
  readonly variables: Readonly<Record<string, string>>;
  /** Files that administrators write: drop-ins, local units, environment files. */
  readonly files: readonly string[];
}

/** The drop-in of `server-unit.ts`. It sorts first, so that all others override it. */
export const OWN_DROP_IN = "00-lb-cluster.conf";

/** A continued line, and a word with its quoted parts (systemd.syntax(7)). */
const CONTINUED = /\\\n(?:[ \t]*[#;].*\n)*/g;
const WORD = /(?:"(?:\\[\s\S]|[^"\\])*"|'(?:\\[\s\S]|[^'\\])*'|\\[\s\S]|[^\s"'\\])+/g;
const ESCAPE = /\\(?:x[0-9a-fA-F]{2}|[0-7]{3}|[\s\S])/g;
const ESCAPED_LETTERS: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  s: " ",
};

/**
 * Reads the variables that `Environment=` and `EnvironmentFile=` of a unit and of its drop-ins
 * (`systemctl edit`) give, by files alone: systemd need not run, and is not waited for. Null when
 * this host has no such unit. `root` is put before the folders of units, for tests.
 */
export function readUnitEnvironment(unit: string, root = "/"): UnitEnvironment | null {
  const unitFiles = listUnitFiles(unit, root);
  if (unitFiles.length === 0) return null;
  let own: Record<string, string> = {};
  let environmentFiles: string[] = [];
  for (const { name, value } of unitFiles.flatMap(readServiceSettings)) {
    const text = fillIn(value, unit);
    if (name === "EnvironmentFile") {
      const { paths } = expandGlob(text.replace(/^-/, ""));
      environmentFiles = value === "" ? [] : [...environmentFiles, ...paths];
    } else if (name === "Environment") {
      own = value === "" ? {} : { ...own, ...parseAssignments(text) };
    }
  }
  // Environment files override the unit's own lines, in any order (systemd.exec(5)).
  const ofFiles = environmentFiles.map(readEnvironmentFile);
  const written = unitFiles.filter((path) => !/\/lib\/systemd\//.test(path));
  return {
    variables: Object.assign({}, own, ...ofFiles),
    files: [...written, ...environmentFiles.filter((path) => existsSync(path))],
  };
}

/** What a unit starts: the words of `ExecStart=` with its variables filled in, and `PIDFile=`. */
export interface UnitCommand {
  readonly words: readonly string[];
  readonly pidFile: string | null;
}

/** Reads the command of a service by files alone. Null when this host has no such unit. */
export function readUnitCommand(unit: string, root = "/"): UnitCommand | null {
  const variables = readUnitEnvironment(unit, root)?.variables;
  if (variables === undefined) return null;
  const settings = listUnitFiles(unit, root).flatMap(readServiceSettings);
  const lastOf = (wanted: string): string =>
    fillIn(settings.findLast(({ name }) => name === wanted)?.value ?? "", unit);
  // `$NAME` as a word is split at blanks, `${NAME}` never is (systemd.service(5)).
  const words = splitUnitWords(lastOf("ExecStart").replace(/^[-+!]+/, "")).flatMap((word) =>
    /^\$\w+$/.test(word)
      ? splitUnitWords(variables[word.slice(1)] ?? "")
      : [word.replace(/\$\{(\w+)\}/g, (_, name: string) => variables[name] ?? "")],
  );
  return { words, pidFile: lastOf("PIDFile") || null };
}

/** The last value that a service's files give to a setting; null: none. */
export function readUnitSetting(unit: string, wanted: string, root = "/"): string | null {
  const settings = listUnitFiles(unit, root).flatMap(readServiceSettings);
  return settings.findLast(({ name }) => name === wanted)?.value || null;
}

/** The unit's file and its drop-ins; none when it is absent or masked. */
function listUnitFiles(unit: string, root: string): string[] {
  const fragment = UNIT_FOLDERS.map((folder) => join(root, folder, unit)).find(existsSync);
  return fragment === undefined || isMask(fragment) ? [] : [fragment, ...listDropIns(unit, root)];
}

/** Drop-ins sorted by file name. A folder of higher priority hides files of the same name. */
function listDropIns(unit: string, root: string): string[] {
  const type = unit.slice(unit.lastIndexOf(".") + 1);
  const found = new Map<string, string>();
  for (const owner of [unit, type]) {
    for (const folder of UNIT_FOLDERS.map((each) => join(root, each, `${owner}.d`))) {
      for (const name of listFolder(folder)) {
        if (name.endsWith(".conf") && !found.has(name)) found.set(name, join(folder, name));
      }
    }
  }
  // It exists only where the server has run since the boot, so it must not count as a difference.
  found.delete(OWN_DROP_IN);
  const paths = [...found.values()].filter((path) => !isMask(path));
  return paths.sort((a, b) => (basename(a) < basename(b) ? -1 : 1));
}

function readServiceSettings(path: string): { name: string; value: string }[] {
  let section = "";
  const lines = readText(path).replaceAll("\r\n", "\n").replace(CONTINUED, " ").split("\n");
  return lines.flatMap((line) => {
    const text = line.trim();
    if (/^[#;]/.test(text)) return [];
    section = /^\[(.+)\]$/.exec(text)?.[1] ?? section;
    const at = text.indexOf("=");
    if (section !== "Service" || at < 0) return [];
    return [{ name: text.slice(0, at).trim(), value: text.slice(at + 1).trim() }];
  });
}

/** Words `NAME=value`, quoted as a whole or in part; other words are left out. */
function parseAssignments(text: string): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const word of splitUnitWords(text)) {
    const [, name, value = ""] = /^([A-Za-z_]\w*)=([\s\S]*)$/.exec(word) ?? [];
    if (name !== undefined) variables[name] = value;
  }
  return variables;
}

function splitUnitWords(text: string): string[] {
  return [...text.matchAll(WORD)].map(([word]) =>
    unescapeWord(word.replace(/"((?:\\[\s\S]|[^"\\])*)"|'((?:\\[\s\S]|[^'\\])*)'/g, "$1$2")),
  );
}

function unescapeWord(word: string): string {
  return word.replace(ESCAPE, (escaped) => {
    const code = escaped.slice(1);
    if (/^x./.test(code)) return String.fromCharCode(Number.parseInt(code.slice(1), 16));
    if (/^[0-7]{3}$/.test(code)) return String.fromCharCode(Number.parseInt(code, 8));
    return ESCAPED_LETTERS[code] ?? code;
  });
}

/** Replaces the specifiers for the unit and the host; others stay as they are written. */
function fillIn(text: string, unit: string): string {
  const name = unit.slice(0, unit.lastIndexOf("."));
  return text.replace(/%([%nNpH])/g, (_, letter: string) => {
    if (letter === "%") return "%";
    return letter === "H" ? hostname() : letter === "n" ? unit : name;
  });
}

const QUOTED = String.raw`'[^']*'|"(?:\\[\s\S]|[^"\\])*"`;
/** An assignment: its name, quoted parts with blanks between them, and an unquoted rest. */
const ASSIGNMENT = new RegExp(
  String.raw`^[ \t]*([A-Za-z_]\w*)[ \t]*=((?:[ \t]*(?:${QUOTED}))*)[ \t]*((?:\\[\s\S]|[^\\\n])*)$`,
  "gm",
);
const COMMENTS = /^[ \t]*[#;](?:\\\n|.)*$/gm;

/**
 * The variables of a file as systemd reads it (systemd.exec(5), EnvironmentFile=), not as a shell
 * would: quotes count only at the beginning of a value, and `$` is not expanded.
 */
export function parseEnvironmentFile(text: string): Record<string, string> {
  const variables: Record<string, string> = {};
  const lines = text.replaceAll("\r\n", "\n").replace(COMMENTS, "");
  for (const [, name = "", quoted = "", rest = ""] of lines.matchAll(ASSIGNMENT)) {
    const parts = quoted.match(new RegExp(QUOTED, "g")) ?? [];
    variables[name] = parts.map(unquote).join("") + unescapeRest(rest);
  }
  return variables;
}

/** The same for a file on disk; a missing file has no variables. */
export function readEnvironmentFile(path: string): Record<string, string> {
  return parseEnvironmentFile(readText(path));
}

/** In double quotes a backslash stands for itself before most characters. */
function unquote(part: string): string {
  const inner = part.slice(1, -1);
  if (part.startsWith("'")) return inner;
  return inner.replace(/\\([\s\S])/g, (both, next: string) =>
    next === "\n" ? "" : '"\\`$'.includes(next) ? next : both,
  );
}

function unescapeRest(rest: string): string {
  // Trailing blanks are dropped unless they are escaped.
  const [kept = ""] = /^(?:\\[\s\S]|[^\\])*?(?=[ \t]*$)/.exec(rest) ?? [];
  return kept.replace(/\\([\s\S])/g, (_, next: string) => (next === "\n" ? "" : next));
}
