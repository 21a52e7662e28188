/** Recognises values that only root should see, and removes them from texts. */
import { oneLine } from "./text.ts";
import { visibleLine } from "./visible-text.ts";

/** Text in the place of a secret. It cannot be set as a secret itself. */
export const HIDDEN = "(hidden)";

/**
 * Endings of parameter names that hold a secret. OCF metadata has no flag for secrets, only
 * descriptions (see `DescribedParameter`). A plain `key` may be a path or the key of a reservation;
 * `passwd_script`, `key_file` and the like only say where a secret is.
 */
const SECRET_NAME = new RegExp(
  [
    "(?:passw(?:or)?d|passphrase|secret|credentials?)",
    "(?:^|[_.-])(?:pass|pwd|psk|pin|token|community)",
    "(?:api|access|auth|secret|private|shared|encryption)[_.-]?(?:key|token)",
  ]
    .map((end) => `${end}$`)
    .join("|"),
  "i",
);
/** Shorter secrets are hidden only as whole words: a text would be full of holes otherwise. */
const ANYWHERE_MIN_CHARACTERS = 8;
/**
 * Minimum length of a hidden secret: a shorter one protects nothing, and hiding it would take
 * numbers out of every text.
 */
const SECRET_MIN_CHARACTERS = 4;

/** The user and the password of a URL such as `http://me:word@host/`. */
const IN_ADDRESS = /\/\/[^/@:\s]*:([^/@\s]+)@/g;

export interface DescribedParameter {
  readonly name: string;
  /** It is described as a password or the like, whatever its name. */
  readonly isSecret?: boolean;
}

/** True for the name of a parameter or field whose value must not be shown. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name) && !name.startsWith("pcmk_");
}

/** The value for display: a secret is hidden completely, a URL loses its user and password. */
export function shownValue(name: string, value: string): string {
  if (value !== "" && isSecretName(name)) return HIDDEN;
  return value.includes("//") ? value.replace(IN_ADDRESS, `//${HIDDEN}@`) : value;
}

/**
 * Replaces each secret in a value by `standIn`: the whole value, or the password in a URL.
 * `isSecret`: treat the value as a secret, whatever its name.
 */
export function replaceSecret(
  { name, value, isSecret }: { name: string; value: string; isSecret: boolean },
  standIn: (secret: string) => string,
): string {
  if (value === "" || value === HIDDEN) return value;
  if (isSecret || isSecretName(name)) return standIn(value);
  if (!value.includes("//")) return value;
  return value.replace(IN_ADDRESS, (found, secret: string) => {
    return `${found.slice(0, -secret.length - 1)}${standIn(secret)}@`;
  });
}

/** True for the placeholder of a secret, and for a URL that contains the placeholder. */
export function isShownValue(value: string): boolean {
  return value === HIDDEN || value.includes(`//${HIDDEN}@`);
}

/**
 * The secrets among the values, in each form in which a text may repeat them. They are recognised
 * by name, and by the agent's metadata in `described`.
 */
export function secretValues(
  values: Readonly<Record<string, string>>,
  described: readonly DescribedParameter[] = [],
): readonly string[] {
  const names = new Set(described.filter(({ isSecret }) => isSecret).map(({ name }) => name));
  return Object.entries(values)
    .flatMap(([name, value]) => {
      if (isSecretName(name) || names.has(name)) return [value];
      return [...value.matchAll(IN_ADDRESS)].map(([, password = ""]) => password);
    })
    .filter((value) => value.length >= SECRET_MIN_CHARACTERS)
    .flatMap((value) => [value, oneLine(value), visibleLine(value)]);
}

/** The text with every occurrence of these secrets hidden. */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  // The longest first: one may begin with another.
  return [...new Set(secrets)]
    .filter((secret) => secret !== HIDDEN && secret.length >= SECRET_MIN_CHARACTERS)
    .toSorted((a, b) => b.length - a.length)
    .reduce((left, secret) => left.replace(patternOf(secret), HIDDEN), text);
}

function patternOf(secret: string): RegExp {
  const literal = secret.replace(/[\\^$.*+?()[\]{}|/-]/g, "\\$&");
  const isLong = secret.length >= ANYWHERE_MIN_CHARACTERS;
  return new RegExp(isLong ? literal : `(?<![\\w])${literal}(?![\\w])`, "g");
}

/**
 * `name value`, `name=value` and `--name value` in lines of files and commands. A value that is
 * already hidden stays: a quotation mark after it belongs to the command line.
 */
const ASSIGNED = new RegExp(
  [
    /\b([\w-]*(?:passw(?:or)?d|passphrase|secret|authkey))(\s*[=:]\s*|\s+)/,
    /(?!\(hidden\)(?:['"\s]|$))/,
    /(?:"[^"]*"|'[^']*'|\S+)/,
  ]
    .map(({ source }) => source)
    .join(""),
  "gi",
);

/** A command-line word with its secret hidden: the value of `name=value`, or a URL's password. */
export function withoutSecret(word: string): string {
  const [, name = "", value = ""] = /^([^=\s]+)=(.*)$/s.exec(word) ?? [];
  return name === "" ? shownValue("", word) : `${name}=${shownValue(name, value)}`;
}

/** The text with every value hidden that follows the name of a secret. */
export function withoutAssignedSecrets(text: string): string {
  return text.replace(ASSIGNED, `$1$2${HIDDEN}`);
}

/** The same facts, with the value of every member that has the name of a secret hidden. */
export function hideSecrets<Facts>(facts: Facts): Facts;
export function hideSecrets(facts: unknown): unknown {
  if (Array.isArray(facts)) return facts.map((each: unknown) => hideSecrets(each));
  if (typeof facts !== "object" || facts === null) return facts;
  return Object.fromEntries(
    Object.entries(facts).map(([name, value]): [string, unknown] => [
      name,
      typeof value === "string" ? shownValue(name, value) : hideSecrets(value),
    ]),
  );
}
