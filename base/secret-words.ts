/** Recognises values that only root should see, and removes them from texts. */
import { oneLine, visibleLine } from "./text.ts";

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
    "(?:^|[_.-])(?:pass|pwd|psk|pin|token|community|kg)",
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

/** Names of the address of a webhook; `value` is that of an alert's recipient. */
const WEBHOOK_NAME = /^value$|hook(?:[_.-]?url)?$/i;
/** A URL up to its host, and the rest: for chat services, that is the credential. */
const AFTER_HOST = /^(https?:\/\/[^/?#\s]*[/?#])(.+)$/is;
/** A shorter path may be a plain word, and is hidden only together with its address. */
const PATH_ALONE_MIN_CHARACTERS = 12;

/**
 * Names of the parameters that hold a line for the shell; the last five are those of
 * `ocf:lb:notify`. Any argument may be a password, so only the program is shown.
 */
const SCRIPT_NAME = /(?:^|_)script$|_command$|^(?:master|backup|fault|stop|any)$/;
/** The program of such a line. A first word with `=` sets a variable, and is none. */
const PROGRAM = /^\s*[^\s=]+(?:\s+|$)/;

/** Name of the members that hold a typed command. */
const COMMAND_NAME = "command";
/** `name=value` in a command line, within single quotation marks or without any. */
const IN_COMMAND = /(?<=')[\w.-]+=(?:'\\+''|[^'\n])*|(?<![\w.-])[\w.-]+=[^\s'"]+/g;

export interface DescribedParameter {
  readonly name: string;
  /** It is described as a password or the like, whatever its name. */
  readonly isSecret?: boolean;
}

/** True for the name of a parameter or field whose value must not be shown. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name) && !name.startsWith("pcmk_");
}

/**
 * The value for display: a secret is hidden completely, a URL loses its user and password, that of
 * a webhook all but its host, and a script its arguments.
 */
export function shownValue(name: string, value: string): string {
  if (value !== "" && isSecretName(name)) return HIDDEN;
  const shown = replaceByName(name, value, () => HIDDEN);
  return shown.includes("//") ? shown.replace(IN_ADDRESS, `//${HIDDEN}@`) : shown;
}

/** A text with commands, without the secrets in them. Stored commands may hold some. */
export function shownCommands(text: string): string {
  return shownValue(COMMAND_NAME, text);
}

/** Replaces the path of a webhook, the arguments of a script, and the secrets in a command. */
function replaceByName(name: string, value: string, standIn: (secret: string) => string): string {
  if (name !== COMMAND_NAME) return replaceEnd(name, value, standIn);
  return value.replace(IN_COMMAND, (word) => {
    const at = word.indexOf("=");
    const [key, given] = [word.slice(0, at), word.slice(at + 1)];
    const isWhole = isSecretName(key) && given !== "" && given !== HIDDEN;
    return `${key}=${isWhole ? standIn(given) : replaceEnd(key, given, standIn)}`;
  });
}

function replaceEnd(name: string, value: string, standIn: (secret: string) => string): string {
  const end = webhookPath(name, value) || scriptArguments(name, value);
  return end === "" || end === HIDDEN ? value : `${value.slice(0, -end.length)}${standIn(end)}`;
}

/** What follows the program in a script's line; "": nothing, or this is another value. */
function scriptArguments(name: string, value: string): string {
  return SCRIPT_NAME.test(name) && /\s/.test(value) ? value.replace(PROGRAM, "") : "";
}

/** True for the line of a script, or a typed command, with an argument that has to be hidden. */
export function hasOpenArguments(name: string, value: string): boolean {
  return (name === COMMAND_NAME || SCRIPT_NAME.test(name)) && shownValue(name, value) !== value;
}

/** The part of a webhook's address after its host; "": none, or this is another value. */
function webhookPath(name: string, value: string): string {
  return WEBHOOK_NAME.test(name) ? (AFTER_HOST.exec(value)?.[2] ?? "") : "";
}

/**
 * Replaces each secret in a value by `standIn`: the whole value, or the secret parts of it.
 * `isSecret`: treat the value as a secret, whatever its name.
 */
export function replaceSecret(
  { name, value, isSecret }: { name: string; value: string; isSecret: boolean },
  standIn: (secret: string) => string,
): string {
  if (value === "" || value === HIDDEN) return value;
  if (isSecret || isSecretName(name)) return standIn(value);
  const replaced = replaceByName(name, value, standIn);
  if (!replaced.includes("//")) return replaced;
  return replaced.replace(IN_ADDRESS, (found, secret: string) => {
    return `${found.slice(0, -secret.length - 1)}${standIn(secret)}@`;
  });
}

/** True for the placeholder of a secret, and for a URL or a script that contains it. */
export function isShownValue(value: string, name = ""): boolean {
  if (scriptArguments(name, value) === HIDDEN) return true;
  return value === HIDDEN || value.includes(`//${HIDDEN}@`) || hasHiddenPart(value);
}

/** True for the address of a webhook, or a command, in the form in which it is shown. */
export function hasHiddenPart(value: string): boolean {
  return AFTER_HOST.exec(value)?.[2] === HIDDEN || value.includes(`=${HIDDEN}`);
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
      const passwords = [...value.matchAll(IN_ADDRESS)].map(([, password = ""]) => password);
      const path = webhookPath(name, value);
      if (path === "") return passwords;
      return [...passwords, path.length >= PATH_ALONE_MIN_CHARACTERS ? path : value];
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
    /(?<![\w-])([\w-]*(?:passw(?:or)?d|passphrase|secret|authkey))(\s*[=:]\s*|\s+)/,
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
