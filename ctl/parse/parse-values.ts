import type { NameValues, NodeName } from "../../agent/core/model/index.ts";
import { CLUSTER_LIMITS } from "../../agent/wire/index.ts";
import { addressFamily, parseBoolean } from "../../base/index.ts";
import { badUsage, refused } from "../ctl-error.ts";

/** Names and values of words such as `ip=192.0.2.1`. An empty value stays: it removes the name. */
export function parseValues(words: readonly string[]): NameValues {
  const values = new Map<string, string>();
  for (const word of words) {
    const at = word.indexOf("=");
    if (at < 0) throw refused(`missing value of '${word}' option`);
    if (at === 0) throw refused(`missing key in '${word}' option`);
    const name = word.slice(0, at);
    const value = word.slice(at + 1);
    const other = values.get(name);
    if (other !== undefined && other !== value) {
      throw refused(`duplicate option '${name}' with different values '${other}' and '${value}'`);
    }
    values.set(name, value);
  }
  return Object.fromEntries(values);
}

/** The same for values that must not be empty. */
export function parseFilledValues(words: readonly string[]): NameValues {
  const values = parseValues(words);
  const empty = Object.entries(values).find(([, value]) => value === "");
  if (empty !== undefined) throw refused(`missing value of '${empty[0]}' option`);
  return values;
}

/** The names and values among words, all of them known; throws otherwise. */
export function onlyKnown(words: readonly string[], known: readonly string[]): NameValues {
  const options = parseFilledValues(words.filter((word) => word.includes("=")));
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw refused(`invalid option '${unknown}', allowed options are: ${known.join(", ")}`);
  }
  return options;
}

/** One of the words for true and false; throws otherwise. */
export function parseYesNo(name: string, text: string): boolean {
  const value = parseBoolean(text);
  if (value !== null) return value;
  throw refused(`'${text}' is not a valid ${name} value, use true or false`);
}

/** A whole number within bounds; throws otherwise. */
export function parseWhole(
  name: string,
  text: string,
  [min, max]: readonly [number, number],
): number {
  const value = /^\d{1,9}$/.test(text) ? Number(text) : null;
  if (value !== null && value >= min && value <= max) return value;
  throw refused(`'${text}' is not a valid ${name}: must be a whole number from ${min} to ${max}`);
}

/** One of the choices; throws otherwise. */
export function parseChoice<Choice extends string>(
  name: string,
  text: string,
  choices: readonly Choice[],
): Choice {
  const found = choices.find((choice) => choice === text);
  if (found !== undefined) return found;
  throw refused(`'${text}' is not a valid ${name}, use '${choices.join("', '")}'`);
}

/** Throws the usage line when fewer or more words than expected were given. */
export function expectWords(
  words: readonly string[],
  [min, max]: readonly [number, number],
  usage: string,
): void {
  if (words.length < min || words.length > max) throw badUsage(usage);
}

/** The only word; throws the usage line for none or several. */
export function oneWord(words: readonly string[], usage: string): string {
  expectWords(words, [1, 1], usage);
  return words[0] ?? "";
}

/** The only word, if there is one; throws the usage line for several. */
export function optionalWord(words: readonly string[], usage: string): string | undefined {
  expectWords(words, [0, 1], usage);
  return words[0];
}

/** The words; throws the usage line if there are none. */
export function someWords(words: readonly string[], usage: string): readonly string[] {
  if (words.length === 0) throw badUsage(usage);
  return words;
}

// Options about nodes: `--map OLD=NEW` and `--addr NODE=ADDRESS[,ADDRESS]`.

/** New names of nodes by the old ones. Throws for an incomplete pair and for a node named twice. */
export function parseNodeMap(given: unknown): ReadonlyMap<NodeName, NodeName> {
  const pairs = Array.isArray(given) ? given.flatMap((each) => String(each).split(",")) : [];
  const map = new Map<NodeName, NodeName>();
  for (const pair of pairs) {
    const [from = "", to = "", more] = pair.split("=");
    if (from === "" || to === "" || more !== undefined) {
      throw refused(`--map ${pair}: must be OLD=NEW, two node names`);
    }
    if (map.has(from))
      throw refused(`--map ${pair}: ${from} is already mapped to ${map.get(from)}`);
    map.set(from, to);
  }
  return map;
}

/** Addresses of nodes in link order. Throws for an invalid one and for a node named twice. */
export function parseNodeAddresses(given: unknown): ReadonlyMap<NodeName, readonly string[]> {
  const words = Array.isArray(given) ? given.map(String) : [];
  const byNode = new Map<NodeName, readonly string[]>();
  for (const word of words) {
    const at = word.indexOf("=");
    const node = word.slice(0, Math.max(at, 0));
    const addresses = word.slice(at + 1).split(",");
    const isWhole =
      addresses.length <= CLUSTER_LIMITS.linksMax &&
      addresses.every((address) => addressFamily(address) !== null);
    if (node === "" || !isWhole) {
      throw refused(`--addr ${word}: must be NODE=ADDRESS, or NODE=ADDRESS,ADDRESS for two links`);
    }
    if (byNode.has(node)) throw refused(`--addr ${word}: ${node} already has addresses`);
    byNode.set(node, addresses);
  }
  return byNode;
}
