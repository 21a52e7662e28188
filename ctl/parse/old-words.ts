/** Command lines as pcs takes them, in the form that the commands expect. */
import { badUsage, refused } from "../ctl-error.ts";
import { takePcsOptions } from "./pcs-options.ts";

// Translates command lines of pcs 0.9 to 0.12 and of crmsh into the current syntax. Those with the
// same meaning simply work; for the rest, the refusal names the alternative.

/** Translates the words after the first two into the current syntax. */
type Form = (rest: readonly string[]) => readonly string[];

const FORMS: Readonly<Record<string, Form>> = {
  "cluster cib": (given) => {
    const rest = given.map(configOption);
    refuseSection(rest, (section) => `lbctl as cibadmin --query --scope=${section}`);
    return ["cib", "export", ...rest.map((word) => (word.startsWith("-") ? word : `--to=${word}`))];
  },
  "cluster cib-push": (given) => {
    const rest = given.map(configOption);
    refuseSection(rest, (section) => `lbctl as cibadmin --replace --scope=${section} -x FILE`);
    const words = rest.map((word) => word.replace(/^diff-against=/, "--against="));
    return ["cib", "import", ...words.filter((word) => word !== "--config")];
  },
  "cluster quorum": (rest) => ["quorum", ...rest],
  "cluster report": (rest) => ["cluster", "report", ...rest.map(overwriteOption)],
  "cluster setup": (rest) => ["cluster", "setup", ...ringWords(setupWords(rest))],
  "cluster standby": (rest) => ["node", "standby", ...rest],
  "cluster unstandby": (rest) => ["node", "unstandby", ...rest],
  "cluster verify": (rest) => ["verify", ...rest.filter((word) => word !== "--full")],
  "config checkpoint": checkpointWords,
  "constraint colocation": (rest) =>
    sideWords("colocation", rest, "with", ["rsc-role", "with-rsc-role"]),
  "constraint order": (rest) => sideWords("order", rest, "then", ["first-action", "then-action"]),
  "property set": (rest) => propertyWords("set", rest),
  "property unset": (rest) => propertyWords("unset", rest),
  "resource ban": placeWords("ban"),
  "resource cleanup": nodeWords("resource", "cleanup"),
  "resource clear": placeWords("clear"),
  "resource create": (rest) => ["resource", "create", ...createWords(rest)],
  "resource master": (rest) => ["resource", "promotable", ...masterWords(rest)],
  "resource move": placeWords("move"),
  "resource move-with-constraint": placeWords("move-with-constraint"),
  "resource refresh": nodeWords("resource", "refresh"),
  "resource show": showWords,
  "resource ungroup": (rest) => ["resource", "group", "remove", ...rest],
  "status groups": (rest) => ["resource", "group", "list", ...rest],
  "stonith confirm": (rest) => ["stonith", "confirm", ...rest.map(forceOption)],
  "stonith cleanup": nodeWords("stonith", "cleanup"),
  "stonith refresh": nodeWords("stonith", "refresh"),
  // Devices are resources, and their defaults those of all resources.
  "stonith defaults": (rest) => ["resource", "defaults", ...rest],
  "stonith failcount": (rest) => ["resource", "failcount", ...rest],
  "stonith meta": (rest) => ["resource", "meta", ...rest],
  "stonith op": (rest) => ["resource", "op", ...rest],
  "status nodes": (rest) => ["status", "nodes", ...rest.filter((word) => !NODE_VIEWS.has(word))],
  "status resources": (rest) => {
    if (rest.includes("--full") || rest.includes("--groups")) return showWords(rest);
    return rest[0]?.startsWith("-") === false || rest.includes("--hide-inactive")
      ? ["resource", "status", ...rest]
      : ["status", "resources", ...rest];
  },
};

/** Views of the nodes that pcs offers: here they are always the same two. */
const NODE_VIEWS: ReadonlySet<string> = new Set(["both", "config", "corosync"]);

/** The same command line in the current syntax; throws for an option that has no equivalent. */
export function modernWords(given: readonly string[]): readonly string[] {
  // These options of pcs concern its requests to pcsd, and there are none.
  const args = given.filter(
    (word, at) =>
      !/^--(?:debug$|request-timeout\b)/.test(word) && given[at - 1] !== "--request-timeout",
  );
  if (/^resource --(?:full|groups)$/.test(args.join(" "))) return showWords(args.slice(1));
  if (args.join(" ") === "stonith --full") return ["stonith", "config"];
  // The help knows only the current syntax.
  if (args.includes("--help") || args.includes("-h")) return args;
  const [family = "", command = ""] = firstWords(args, 2);
  const form = FORMS[`${family} ${command}`];
  const rest = [...takePcsOptions(`${family} ${command}`, args)];
  if (form === undefined) return rest;
  for (const word of [family, command]) rest.splice(rest.indexOf(word), 1);
  return form(rest);
}

/** The words that name a command: those before its options, which may have values. */
export function firstWords(args: readonly string[], count: number): readonly string[] {
  const begin = args.findIndex((word) => !word.startsWith("-"));
  const named = begin < 0 ? [] : args.slice(begin, begin + count);
  const end = named.findIndex((word) => word.startsWith("-"));
  return end < 0 ? named : named.slice(0, end);
}

/** `--config` is short for this scope. */
function configOption(word: string): string {
  return word === "scope=configuration" ? "--config" : word;
}

/** With `scope=` pcs reads and writes one section, and `lbctl cib` only the whole document. */
function refuseSection(rest: readonly string[], instead: (section: string) => string): void {
  const given = rest.find((word) => word.startsWith("scope="));
  if (given === undefined) return;
  throw refused(`${given}: for one section use '${instead(given.slice("scope=".length))}'`);
}

/** The checkpoints of pcs are the history of the configuration. */
function checkpointWords([verb, ...numbers]: readonly string[]): readonly string[] {
  if (verb === undefined) return ["config", "history"];
  const words = numbers.filter((word) => !word.startsWith("-"));
  const [count, pattern] = verb === "diff" ? [2, /^(\d+|live)$/] : [1, /^\d+$/];
  const isKnown = ["view", "diff", "restore"].includes(verb);
  if (isKnown && words.length === count && words.every((word) => pattern.test(word))) {
    return ["config", verb === "view" ? "history" : verb, ...numbers];
  }
  throw badUsage("config checkpoint [view NUMBER | diff NUMBER NUMBER | restore NUMBER]");
}

/** Old versions of pcs give the cluster's name as `--name`, anywhere; it becomes the first word. */
function setupWords(rest: readonly string[]): readonly string[] {
  const at = rest.findIndex((word) => word === "--name" || word.startsWith("--name="));
  const option = rest[at];
  if (option === undefined) return rest;
  if (option !== "--name") return [option.slice("--name=".length), ...rest.toSpliced(at, 1)];
  const name = rest[at + 1];
  return name === undefined ? rest.toSpliced(at, 1) : [name, ...rest.toSpliced(at, 2)];
}

/** pcs 0.9 gives a node's two rings as `NODE,ADDRESS`, and has other names for two options. */
function ringWords(words: readonly string[]): readonly string[] {
  const isMode = (word = ""): boolean => word.startsWith("--rrpmode");
  // Heartbeats use both links at all times.
  return words
    .filter((word, at) => !isMode(word) && words[at - 1] !== "--rrpmode")
    .flatMap((word) => {
      if (word.startsWith("-")) return word.replace(/^--wait_for_all/, "--wait-for-all");
      const rings = word.includes("=") ? [] : word.split(",");
      return rings.length < 2 ? word : [rings[0] ?? "", ...rings.map((one) => `addr=${one}`)];
    });
}

/** pcs 0.12 has renamed these uses of `--force`. */
function overwriteOption(word: string): string {
  return word === "--force" ? "--overwrite" : word;
}

function forceOption(word: string): string {
  return word === "--yes" ? "--force" : word;
}

/** With `--node`, these commands of old pcs versions change node attributes. */
function propertyWords(verb: "set" | "unset", rest: readonly string[]): readonly string[] {
  const at = rest.indexOf("--node");
  const node = rest[at + 1];
  if (at < 0 || node === undefined) return ["property", verb, ...rest];
  const pairs = rest.toSpliced(at, 2);
  const isName = (word: string): boolean => !word.startsWith("-");
  const words = verb === "set" ? pairs : pairs.map((word) => (isName(word) ? `${word}=` : word));
  return ["node", "attribute", node, ...words];
}

/** pcs 0.9 has `--node NODE` for `node=NODE`. */
function nodeWords(family: string, verb: string): Form {
  return (rest) => {
    const at = rest.findIndex((word, index) => word === "--node" && index < rest.length - 1);
    const words = at < 0 ? rest : rest.toSpliced(at, 2, `node=${rest[at + 1]}`);
    return [family, verb, ...words.map((word) => word.replace(/^--node=/, "node="))];
  };
}

function placeWords(verb: string): Form {
  const modern = (word: string): string => (word === "--master" ? "--promoted" : word);
  return (rest) => ["resource", verb, ...rest.map(modern)];
}

/** pcs 0.12 takes `group ID [before ID | after ID]`, and `meta` after `clone` as the clone's. */
function createWords(rest: readonly string[]): readonly string[] {
  const bundle = rest.indexOf("bundle", 2);
  // A group or a clone may have that name.
  if (
    bundle >= 0 &&
    !/^(?:--\w+|group|before|after|clone|promotable)$/.test(rest[bundle - 1] ?? "")
  )
    throw refused("bundle: containers are not supported; create the resource without it");
  const words = groupOptions(rest.map(cloneWord));
  if (!words.includes("--future")) return words;
  const clone = words.findIndex((word) => word === "clone" || word === "promotable");
  const isCloneMeta = (word: string, at: number): boolean =>
    word === "meta" && clone >= 0 && at > clone;
  return words.filter((word, at) => word !== "--future" && !isCloneMeta(word, at));
}

function groupOptions(words: readonly string[]): readonly string[] {
  const isValue = (at: number): boolean => /^--(group|before|after)$/.test(words[at - 1] ?? "");
  // The first two words are names that the person chose.
  const at = words.findIndex((word, index) => index > 1 && word === "group" && !isValue(index));
  const [group, place, neighbour] = words.slice(at + 1);
  if (at < 0 || group === undefined || /^-|=/.test(group)) return words;
  const isPlaced = (place === "before" || place === "after") && neighbour !== undefined;
  return [
    ...words.slice(0, at),
    `--group=${group}`,
    ...(isPlaced ? [`--${place}=${neighbour}`] : []),
    ...words.slice(at + (isPlaced ? 4 : 2)),
  ];
}

/** Turns options such as `with-rsc-role=Master` into a role or action before the resource. */
function sideWords(
  kind: string,
  rest: readonly string[],
  between: string,
  names: readonly [string, string],
): readonly string[] {
  const optionsOf = (name: string): readonly string[] =>
    rest.filter((word) => word.startsWith(`${name}=`));
  const [first, second] = [optionsOf(names[0]), optionsOf(names[1])];
  if (first.length + second.length === 0) return ["constraint", kind, ...rest];
  const textOf = (option: string): string => option.slice(option.indexOf("=") + 1);
  const others = rest.filter((word) => !first.includes(word) && !second.includes(word));
  // The oldest form has no word between the two resources.
  const start = others.findIndex((word) => word !== "add" && !word.startsWith("-"));
  const at = others.includes(between) ? others.indexOf(between) : start + 1;
  return [
    "constraint",
    kind,
    ...others.slice(0, at - 1),
    ...first.map(textOf),
    ...others.slice(at - 1, at),
    between,
    ...second.map(textOf),
    ...others.slice(others.includes(between) ? at + 1 : at),
  ];
}

function cloneWord(word: string): string {
  if (word === "--clone") return "clone";
  return word === "--master" ? "promotable" : word;
}

/** `resource master` has the clone's id before the resource's; `promotable` has it after. */
function masterWords(rest: readonly string[]): readonly string[] {
  const isId = (word: string | undefined): boolean =>
    word !== undefined && !word.includes("=") && !word.startsWith("-") && word !== "meta";
  const [first, second, ...others] = rest;
  if (first === undefined || second === undefined || !isId(first) || !isId(second)) return rest;
  return [second, first, ...others];
}

/** `resource show` alone lists where resources run; with ids or options, their configuration. */
function showWords(rest: readonly string[]): readonly string[] {
  if (rest.includes("--groups")) return ["resource", "group", "list"];
  if (rest.every((word) => word === "--hide-inactive")) return ["resource", "status", ...rest];
  return ["resource", "config", ...rest.filter((word) => word !== "--full")];
}

// Options stand anywhere on pcs's command line, and a score such as -INFINITY is not an option. So
// the words are put in the order that the option parser wants: words first, options after them.

/** Options that take the next word when it is 0 or 1. */
const WITH_FLAG = ["--wait-for-all"];

/** Prefix for a word that begins with `-` but is not an option. No real argument contains it. */
const GUARD = "\u0000";

const PAIR = /^\w[\w.-]*=[^/]*$/;
/** Options with several values, and the form that tells a further value from a file or an id. */
const FURTHER_VALUES: ReadonlyMap<string, RegExp> = new Map([
  ["--map", PAIR],
  ["--addr", PAIR],
  ["--check", /^(?:\/|https?:\/\/)/],
  ["--with-content", /^(?!-).*\//],
]);

const NEGATIVE = /^-(?:\d|INFINITY$)/i;

/**
 * The arguments with all words first, then all options. Words like -INFINITY are guarded. An option
 * that needs a value takes the next word when it is not given with `=`.
 */
export function arrangeWords(
  args: readonly string[],
  needsValue: (option: string, family?: string) => boolean,
): string[] {
  const words: string[] = [];
  const options: string[] = [];
  const isMonitor = args.find((arg) => !arg.startsWith("-")) === "mon";
  for (let index = 0; index < args.length; index++) {
    const arg = args[index] ?? "";
    const next = args[index + 1];
    if (arg === "--") {
      words.push(...args.slice(index + 1).map(guard));
      break;
    }
    if (!arg.startsWith("-") || arg === "-" || (NEGATIVE.test(arg) && !isMonitor)) {
      words.push(guard(arg));
      continue;
    }
    if (arg === "--wait" && next !== undefined && /^\d+$/.test(next)) {
      throw refused(
        `--wait ${next}: write --wait=${next}; as a separate argument the number is ambiguous`,
      );
    }
    options.push(arg);
    if (next !== undefined && (needsValue(arg, args[0]) || isFlagValue(arg, next))) {
      // One argument, so that a value that begins with `-` stays a value.
      options[options.length - 1] = `${arg}=${next}`;
      index += 1;
    }
    for (; FURTHER_VALUES.get(arg)?.test(args[index + 1] ?? "") === true; index += 1) {
      options.push(`${arg}=${args[index + 1]}`);
    }
  }
  return [...words, ...options];
}

/** A word as it was typed. */
export function unguard(word: string): string {
  return word.startsWith(GUARD) ? word.slice(GUARD.length) : word;
}

function guard(word: string): string {
  return word.startsWith("-") && word !== "-" ? `${GUARD}${word}` : word;
}

function isFlagValue(option: string, next: string): boolean {
  return WITH_FLAG.includes(option) && /^[01]$/.test(next);
}

const OPTION = "-f";
/** The command in which `-f` has another meaning. */
const MONITOR = "mon";
/** Commands that take a file as an argument, and only read it. */
const READERS = ["verify", "cluster verify", "simulate"];

/** Takes `-f FILE` out of a command line; as with pcs, it may stand before or after the command. */
export function takeFile(args: readonly string[]): { file?: string; others: readonly string[] } {
  const at = args.indexOf(OPTION);
  const isOther = at < 0 || (at > 0 && firstWords(args, 1)[0] === MONITOR);
  if (isOther) return { others: args };
  const file = args[at + 1];
  const others = [...args.slice(0, at), ...args.slice(at + 2)];
  if (file === undefined || others.length === 0) throw badUsage("-f FILE COMMAND");
  const [family = "", command = ""] = firstWords(others, 2);
  const isRead = READERS.includes(family) || READERS.includes(`${family} ${command}`);
  return isRead ? { others: [...others, file] } : { file, others };
}
