/** The lines of an HAProxy configuration that count, with their variables filled in. */
import { dirname, resolve } from "node:path";
import { readText } from "../host-checks/index.ts";

type Variables = Readonly<Record<string, string>>;

/** A section, by its keyword and its name, such as `frontend` and `web`. */
export interface Section {
  readonly kind: string;
  readonly name: string;
  isDisabled: boolean;
}

export interface ConfigLine {
  readonly words: readonly string[];
  readonly section: Section;
  /** The folder in which its relative paths begin. */
  readonly folder: string;
}

/** What the server has before it reads its first line. */
export interface SenderPorts {
  readonly environment: Variables;
  readonly folder: string;
  /** Judges the condition of an `.if`; null: not known. */
  readonly holds: (condition: string, variables: Variables) => Promise<boolean | null>;
}

const SECTIONS: ReadonlySet<string> = new Set(
  `global defaults frontend backend listen peers userlist resolvers mailers program cache ring
  http-errors fcgi-app log-forward crt-store traces`.split(/\s+/),
);
/** `$NAME`, `${NAME}`, `${NAME[*]}` for several words, or `${NAME-DEFAULT}`. */
const VARIABLE = /^\$(?:\{([\w.]+)(\[\*\])?(?:-([^}]*))?\}|(\w+))/;

/** Parses the files in the order in which the server reads them. */
export async function parseHaproxyConfig(
  files: readonly string[],
  surroundings: SenderPorts,
): Promise<ConfigLine[]> {
  const variables: Record<string, string> = { ...surroundings.environment, HAPROXY_MWORKER: "1" };
  const keeps = followConditions((condition) => surroundings.holds(condition, variables));
  const lines: ConfigLine[] = [];
  const defaults: Section[] = [];
  let section: Section = { kind: "", name: "", isDisabled: false };
  let defaultPath: readonly string[] = [];
  for (const file of files) {
    for (const text of readText(file).split("\n")) {
      const words = (await keeps(text)) ? splitLine(text, variables) : [];
      const [first, second = "", third = ""] = words;
      if (first === undefined) continue;
      if (SECTIONS.has(first)) section = openSection(words, defaults);
      if (first === "defaults") defaults.push(section);
      if (first === "disabled" || first === "enabled") section.isDisabled = first === "disabled";
      if (first === "default-path") defaultPath = [second, third];
      if (first === "setenv") variables[second] = third;
      if (first === "presetenv") variables[second] ??= third;
      if (first === "unsetenv") for (const name of words.slice(1)) delete variables[name];
      lines.push({
        words,
        section,
        folder: resolve(surroundings.folder, folderOf(defaultPath, file)),
      });
    }
  }
  return lines;
}

/** A proxy inherits from the defaults that it names after `from`, else from the last ones. */
function openSection(
  [kind = "", ...rest]: readonly string[],
  defaults: readonly Section[],
): Section {
  const isProxy = kind === "frontend" || kind === "listen";
  const parent = rest.includes("from")
    ? defaults.findLast(({ name }) => name === rest.at(-1))
    : defaults.findLast(() => isProxy);
  return { kind, name: rest[0] ?? "", isDisabled: parent?.isDisabled ?? false };
}

function folderOf([policy, origin = ""]: readonly string[], file: string): string {
  if (policy === "config") return dirname(file);
  return policy === "parent" ? dirname(dirname(file)) : origin;
}

/**
 * Makes a function that says of each line in turn whether it counts. After a condition that is not
 * known no branch does: a guess must not become a reason against the server.
 */
function followConditions(holds: (condition: string) => Promise<boolean | null>) {
  const open: ("taken" | "waiting" | "over")[] = [];
  const isTaken = (): boolean => open.every((branch) => branch === "taken");
  return async (text: string): Promise<boolean> => {
    const [, word, condition = ""] = /^\s*\.(if|elif|else|endif)\b(.*)/.exec(text) ?? [];
    if (word === undefined) return isTaken();
    const mayBeTaken = word === "if" ? isTaken() : open.pop() === "waiting";
    if (word === "endif") return false;
    const answer = mayBeTaken
      ? word === "else" || (await holds(condition.replace(/\s#.*/, "")))
      : null;
    open.push(answer === null ? "over" : answer ? "taken" : "waiting");
    return false;
  };
}

/**
 * The words of one line: quotes keep blanks, a backslash keeps the next character, `#` begins a
 * comment, variables are expanded inside double quotes.
 */
export function splitLine(line: string, environment: Variables): string[] {
  const words: string[] = [];
  let word: string | null = null;
  let quote = "";
  for (let at = 0; at < line.length; at++) {
    const char = line.charAt(at);
    if (quote === "" ? char === '"' || char === "'" : char === quote) {
      quote = quote === "" ? char : "";
      word ??= "";
    } else if (char === "\\" && quote !== "'") {
      at += 1;
      word = (word ?? "") + line.charAt(at);
    } else if (char === "$" && quote === '"') {
      const [whole, braced, several, fallback, plain] = VARIABLE.exec(line.slice(at)) ?? ["$"];
      const text: string = (word ?? "") + (environment[braced ?? plain ?? ""] ?? fallback ?? "");
      words.push(...(several === undefined ? [text] : text.split(/\s+/)));
      word = words.pop() ?? "";
      at += whole.length - 1;
    } else if (quote === "" && char === "#") {
      break;
    } else if (quote === "" && /\s/.test(char)) {
      if (word !== null) words.push(word);
      word = null;
    } else {
      word = (word ?? "") + char;
    }
  }
  if (word !== null) words.push(word);
  return words;
}
