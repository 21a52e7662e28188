/** Declares commands and their common options, and adds them to the option parser. */

import type { Command } from "commander";
import { suggestNames } from "../../agent/core/configuration/index.ts";
import type { NameValues } from "../../agent/core/model/index.ts";
import { refused } from "../ctl-error.ts";
import { FULL_HELP_LAYOUT, wordsOf } from "../help/help-layout.ts";
import { unguard } from "../parse/old-words.ts";
import type { Place } from "../parse/parse-resource.ts";
import { PROGRAM } from "../program-name.ts";
import { withProgress } from "../terminal/progress.ts";
import type { Call, Options } from "./call.ts";

export type Run = (call: Call, words: readonly string[]) => Promise<void> | void;

/** One command: its name and words for the help, its options, and what it does. */
export interface CommandSpec {
  /** `create <id> <agent> [options...]`; only the first word counts, the rest is for the help. */
  readonly name: string;
  readonly summary: string;
  readonly options?: readonly (readonly [flags: string, description: string])[];
  /** In a family it is called when no command follows the name; absent: that is refused. */
  readonly run?: Run;
  /** Other names of the same command. */
  readonly aliases?: readonly string[];
  /** The commands of a family. */
  readonly commands?: readonly CommandSpec[];
  /** For a large family: the names of its commands in the order of the help, under headings. */
  readonly headings?: Readonly<Record<string, readonly string[]>>;
  /** For a command that may take long: the progress line, until the command names a step. */
  readonly progress?: string;
  /** Gets the words as they were typed, also if the parser then refuses them. */
  readonly beforeParsing?: Run;
}

/** The option of every command that shows something. */
export const FORMAT = ["--output-format <format>", "text or json"] as const;

/** The option of commands that show parameters of resources. */
export const SHOW_SECRETS = [
  "--show-secrets",
  "also print passwords, which are normally hidden (root only)",
] as const;

/** The option of commands that change something; `--plan` comes with it. */
export const WAIT = [
  "--wait [seconds]",
  "wait until the cluster is stable again (60 s, or --wait=SECONDS), and print what was done",
] as const;

/** The option of commands that can be planned, but not waited for. */
export const PLAN = [
  "--plan",
  "print what it would stop, start and move, and change nothing",
] as const;
/** Added to every command that has `WAIT`. */
const CONFIRM_WITHIN = [
  "--confirm-within <time>",
  `undo the change after this time, such as 5m, unless "${PROGRAM} config confirm" is run`,
] as const;
/** The option of commands whose values the agent checks before it accepts them. */
export const FORCE = ["--force", "accept values that the agent or its metadata refuses"] as const;
/** `--force` where pcs has it and lbctl has nothing to force. */
export const IGNORED_FORCE = ["--force", "accepted for pcs compatibility"] as const;
/** Accompanies `PLAN`: skips the question about side effects. */
export const YES = [
  "--yes",
  "do not ask, even if more is stopped or moved than was asked for",
] as const;
/** Accompanies `PLAN`. */
export const PLAN_FORMAT = ["--output-format <format>", "format of a plan: text or json"] as const;

/** Most commands that are suggested for a word that several families have. */
const MOVED_MAX = 3;

/** Adds a command that takes any words; its parser knows what they mean. */
export function addCommand(
  parent: Command,
  spec: CommandSpec,
  open: (options: Options) => Call,
): void {
  const [name = "", ...words] = spec.name.split(" ");
  if (spec.commands !== undefined) words.push(spec.run === undefined ? "COMMAND" : "[COMMAND]");
  const command = parent.command(name).description(spec.summary).argument("[words...]");
  command.usage(["[options]", ...words].join(" "));
  for (const alias of spec.aliases ?? []) command.alias(alias);
  for (const [flags, description] of withPlan(spec.options ?? [])) {
    const isOne = /[<[]/.test(flags) && !flags.includes("...");
    if (isOne) command.option(flags, description, onlyOnce(flags));
    else command.option(flags, description);
  }
  const { beforeParsing } = spec;
  if (beforeParsing !== undefined) {
    parent.hook("preSubcommand", (_parent, chosen) =>
      chosen === command ? beforeParsing(open({}), parent.args) : undefined,
    );
  }
  command.action(async (guarded: readonly string[]) => {
    const given = guarded.map(unguard);
    if (words.length === 0) refuseWords(command, given);
    if (spec.commands !== undefined && given.length > 0) {
      if (given[0] === "help") return printHelp(command, given.slice(1));
      throw unknownCommand(command, given);
    }
    if (spec.run === undefined) throw refused(`which command? ${knownCommands(command)}`);
    const { run, progress } = spec;
    // If the family has the same option, the parser stores the value there.
    const work = async () => run(open(command.optsWithGlobals()), given);
    await (progress === undefined ? work() : withProgress(progress, work));
  });
  for (const [heading, specs] of groupCommands(spec)) {
    command.commandsGroup(heading);
    for (const each of specs) addCommand(command, each, open);
  }
}

/** The commands of a family under their headings. Those without one come last. */
function groupCommands({ commands = [], headings = {} }: CommandSpec) {
  const named = (name: string) => commands.filter((each) => each.name.split(" ")[0] === name);
  const groups = Object.entries(headings).map(
    ([heading, names]) => [heading, names.flatMap(named)] as const,
  );
  const others = commands.filter((each) => groups.every(([, specs]) => !specs.includes(each)));
  return [...groups, ["Commands:", others] as const];
}

/** Refuses arguments to a command that takes none: the user may have meant the other host. */
function refuseWords(command: Command, given: readonly string[]): void {
  if (given.length === 0) return;
  const isForAll = command.options.some(({ long }) => long === "--all");
  const hint = isForAll ? "; use --all for both nodes" : "";
  throw refused(`${wordsOf(command)} takes no arguments, found '${given.join(" ")}'${hint}`);
}

/** Takes the value of an option and refuses a second one: one of them would be lost silently. */
function onlyOnce(flags: string): (value: string, former: unknown) => string {
  return (value, former) => {
    if (typeof former !== "string") return value;
    const [name = ""] = flags.split(" ");
    throw refused(`${name} ${value}: given twice, first as ${former}`);
  };
}

type OptionList = NonNullable<CommandSpec["options"]>;

/** Adds the options of a plan to commands that can be waited for: these can be planned too. */
export function withPlan(options: OptionList): OptionList {
  if (!options.includes(WAIT)) return options;
  return [
    ...options,
    PLAN,
    YES,
    CONFIRM_WITHIN,
    ...(options.includes(FORMAT) ? [] : [PLAN_FORMAT]),
  ];
}

/** Prints the help of the command that the words name below `parent`, as `--help` would. */
export function printHelp(parent: Command, words: readonly string[], isFull = false): void {
  const [first, ...others] = words;
  if (first === undefined) {
    if (isFull) parent.configureHelp(FULL_HELP_LAYOUT);
    parent.outputHelp();
    return;
  }
  const command = findCommand(parent, first);
  if (command === undefined) throw unknownCommand(parent, words);
  printHelp(command, others, isFull);
}

export function unknownCommand(family: Command, words: readonly string[]): Error {
  const [word = ""] = words;
  const path = `${PROGRAM} ${wordsOf(family)}`.trimEnd();
  const moved = findMoved(family, words).map((each) => `'${path} ${each}'`);
  if (moved.length > 0) {
    const meant = [moved.slice(0, -1).join(", "), ...moved.slice(-1)].filter((each) => each !== "");
    return refused(`unknown command '${path} ${word}'; did you mean ${meant.join(" or ")}?`);
  }
  const names = family.commands.flatMap((each) => [each.name(), ...each.aliases()]);
  const kind = { one: "command", many: "commands", listedBy: `${path} --help` };
  return refused(`unknown command '${path} ${word}'; ${suggestNames(word, names, kind)}`);
}

/** Commands that the user may mean, with words swapped or the name of a family left out. */
function findMoved(family: Command, [word = "", next = ""]: readonly string[]): readonly string[] {
  if (word.includes("=") && findCommand(family, "set") !== undefined) return [`set ${word}`];
  const second = findCommand(family, next);
  const isName = second?.commands.length === 0 && family.parent !== null;
  if (second !== undefined && (isName || findCommand(second, word) !== undefined)) {
    return [`${next} ${word}`];
  }
  return family.commands
    .filter((each) => findCommand(each, word) !== undefined)
    .map((each) => `${each.name()} ${word}`)
    .slice(0, MOVED_MAX);
}

export function findCommand(family: Command, name: string): Command | undefined {
  return family.commands.find((each) => [each.name(), ...each.aliases()].includes(name));
}

function knownCommands(family: Command): string {
  return `known: ${family.commands.map((each) => each.name()).join(", ")}`;
}

/** True if `--output-format json` has no effect, because it needs `--plan` or `--dry-run`. */
export function isFormatIdle(command: Command, call: Call): boolean {
  const [flags, description] = PLAN_FORMAT;
  const isForPlans = command.options.some(
    (option) => option.flags === flags && option.description === description,
  );
  return isForPlans && !call.isPlanned() && !call.has("dryRun") && call.isJson();
}

/** The option of lists of resources. */
export const ACTIVE = ["--hide-inactive", "show only active resources"] as const;
/** The options that place a resource in a group. */
export const GROUP = [
  "--group <id>",
  "put it into this group, which is created if it is missing",
] as const;
export const PLACE = [
  ["--before <id>", "in the group, before this resource"],
  ["--after <id>", "in the group, after this resource"],
] as const;

/** The values of `--before` and `--after`; those not given are left out. */
export function optionPlace(call: Call): Place {
  const [before, after] = [call.text("before"), call.text("after")];
  return { ...(before !== undefined && { before }), ...(after !== undefined && { after }) };
}

/** Lets `node attribute` and the like show one value. */
export const ONE_NAME = ["--name <name>", "show only this one"] as const;

/** The values, or with `--name` only the one of that name. */
export function pickNamed(call: Call, values: NameValues): NameValues {
  const name = call.text("name");
  if (name === undefined) return values;
  return Object.fromEntries(Object.entries(values).filter(([each]) => each === name));
}
