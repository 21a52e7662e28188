/**
 * Decides which texts a report may have. Any text of an agent may quote a file of the site or a
 * client's request, whichever release has stored it. So nothing is recognised as secret here:
 * a text stays only as far as it is known without the site. It is then
 *
 * - a name: a value of the cluster's configuration, a typed command, or the path of a system file,
 * - a number, a time or an address,
 * - a code of our own programs, or one of their phrases with names and numbers in its gaps.
 *
 * Everything from the first clause that is none of these is replaced.
 */
import { isObject } from "../../base/index.ts";
import { parseReportPart, QUERY_FILE, SUBJECT_KINDS } from "../core/model/index.ts";

/** Members whose texts an operator has typed, or the cluster has made of its configuration. */
const NAMING_MEMBERS: ReadonlySet<string> = new Set([
  "cib",
  "config",
  "changes",
  "parameters",
  "meta",
  "attributes",
  "command",
  "by",
  "node",
  "resource",
  "nic",
]);

/** Codes without a letter: the main page, an unknown share, and an empty list as JSON. */
const SIGNS: ReadonlySet<string> = new Set(["/", "?", "[]"]);
const NUMERIC = /^(?:[\d.:TZ+-]+|[\d-]{10} [\d:]+|-?Infinity|\d+(?:ms|s|%))$/;
/** An IPv6 or hardware address, or an address with its prefix length. */
const ADDRESS = /^(?:\[?[\da-f]{0,4}(?::[\da-f]{0,4}){2,7}(?:\]:\d+|\/\d+)?|(?:\d+\.){3}\d+\/\d+)$/;
/**
 * The forms of `subjectKey`, also with codes around it, and of `fileNameOfQuery`. The core takes
 * these apart or builds them again, so a replay needs the name in them to have its usual stand-in.
 */
const KEYS = [
  new RegExp(`^((?:\\w+ )??(?:${SUBJECT_KINDS.join("|")}) \\S* )(.*)( \\d+(?: \\w+){0,2})$`),
  new RegExp(`^(${QUERY_FILE} \\S+ )(.+)()$`),
];

const BETWEEN_CLAUSES = /(?<=[.:;,]) /;
/** A date and its time of day are one word. */
const BETWEEN_WORDS = /(?!(?<=\d-\d\d) \d\d:)[\s"'(),;]+/;
/** What the code between two literals has, and hardly any message. */
const OF_CODE = /[{}=]/;
/** The place of a value in a template literal, if it has no other such place inside. */
const PLACEHOLDER = /\$\{[^{}]*\}/g;
const GAP = "\u0001";

/** Phrases word by word. The key "" marks the end of one. */
interface Phrases extends Map<string, Phrases> {}

/** The texts that are known without the site. */
export class PublicTexts {
  readonly #codes: ReadonlySet<string>;
  readonly #phrases: Phrases = new Map();
  readonly #names = new Set<string>();
  readonly #isSystemFile: (path: string) => boolean;

  /** `program`: the source text of our programs. */
  constructor(program: string, isSystemFile: (path: string) => boolean) {
    this.#isSystemFile = isSystemFile;
    const joined = program.replaceAll("\\\n", "");
    this.#codes = new Set(joined.match(/[\w#-]+/g));
    const templates = joined.replace(PLACEHOLDER, GAP).replace(PLACEHOLDER, GAP);
    // Code that is taken for a phrase does no harm: it is just as public.
    const pieces = [...joined.split('"'), ...templates.split("`")];
    for (const piece of new Set(pieces.filter((one) => one.includes(" ") && !OF_CODE.test(one)))) {
      for (const clause of piece.split(BETWEEN_CLAUSES)) this.#addPhrase(wordsIn(clause));
    }
  }

  /** Takes the texts below the naming members of a value as names, and those below `more`. */
  learn(value: unknown, more: readonly string[] = []): void {
    const seen = new Set<object>();
    const visit = (each: unknown): void => {
      if (!isObject(each) || seen.has(each)) return;
      seen.add(each);
      for (const [member, inner] of entriesOf(each)) {
        if (NAMING_MEMBERS.has(member) || more.includes(member)) this.#addNames(inner);
        else visit(inner);
      }
    };
    visit(value);
  }

  /** Returns a function that replaces what is not public by its `standIn`, equal texts equally. */
  filter(standIn: (text: string) => string): (text: string) => string {
    const known = new Map<string, string>();
    const show = (text: string): string => {
      if (this.#codes.has(text) || isNumeric(text) || SIGNS.has(text)) return text;
      const shown = known.get(text) ?? replace(text);
      known.set(text, shown);
      return shown;
    };
    const replace = (text: string): string => {
      if (this.#names.has(text) || parseReportPart(text) !== null) return text;
      const [isKey, before, name = "", after] = KEYS.flatMap((key) => key.exec(text) ?? []);
      if (isKey && `${before}${after}`.split(" ").every((word) => show(word) === word)) {
        return `${before}${show(name)}${after}`;
      }
      let length = 0;
      for (const clause of text.split(BETWEEN_CLAUSES)) {
        if (!this.#isPublic(clause)) return text.slice(0, length) + standIn(text.slice(length));
        length += clause.length + 1;
      }
      return text;
    };
    return show;
  }

  /** A single code or number is no clause: `password: 1234` has one of each. */
  #isPublic(clause: string): boolean {
    const words = wordsIn(clause);
    const [first = "", ...rest] = words;
    if (words.every((word) => this.#isName(word))) return true;
    if (rest.length === 0) return false;
    if (this.#codes.has(first) && rest.every((word) => this.#isName(word))) return true;
    return this.#isPhrase(this.#phrases, words);
  }

  #isName(word: string): boolean {
    return this.#names.has(word) || this.#isSystemFile(word.replace(/:\d+$/, ""));
  }

  #isPhrase(phrases: Phrases | undefined, [word, ...rest]: readonly string[]): boolean {
    if (phrases === undefined) return false;
    if (word === undefined) return phrases.has("");
    if (this.#isPhrase(phrases.get(word), rest)) return true;
    return (isNumeric(word) || this.#isName(word)) && this.#isPhrase(phrases.get(GAP), rest);
  }

  #addPhrase(words: readonly string[]): void {
    if (words.length < 2 || words.every((word) => word === GAP)) return;
    let phrases = this.#phrases;
    for (const word of [...words, ""]) {
      const next: Phrases = phrases.get(word) ?? new Map();
      phrases.set(word, next);
      phrases = next;
    }
  }

  #addNames(value: unknown): void {
    if (typeof value === "string") this.#names.add(value);
    if (!isObject(value)) return;
    for (const [member, inner] of entriesOf(value)) {
      if (!isNumeric(member)) this.#names.add(member);
      this.#addNames(inner);
    }
  }
}

/** A JSON value with `show` applied to each text, and to the name of each member. */
export function mapTexts<Value>(value: Value, show: (text: string) => string): Value;
export function mapTexts(value: unknown, show: (text: string) => string): unknown {
  if (typeof value === "string") return show(value);
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map((each: unknown) => mapTexts(each, show));
  const members = Object.entries(value).map(([name, inner]) => [show(name), mapTexts(inner, show)]);
  return Object.fromEntries(members);
}

function entriesOf(value: object): readonly (readonly [string, unknown])[] {
  // The keys of a Map are data, not the names of members.
  const isCollection = value instanceof Map || value instanceof Set;
  return Object.entries(isCollection ? [...value.values()] : value);
}

function isNumeric(word: string): boolean {
  return NUMERIC.test(word) || ADDRESS.test(word);
}

function wordsIn(clause: string): readonly string[] {
  const words = clause.replace(/[.:]$/, "").split(BETWEEN_WORDS);
  return words.filter((word) => word !== "");
}
