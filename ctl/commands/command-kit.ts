/** Shared helpers that declare commands, read options, show facts and make changes. */

import type { Command } from "commander";
import { suggestNames } from "../../agent/core/configuration/index.ts";
import type {
  Change,
  Command as ClusterCommand,
  NameValues,
} from "../../agent/core/model/index.ts";
import { isReleasedWord } from "../../agent/core/model/index.ts";
import { HIDDEN, hideSecrets, visibleLine } from "../../base/index.ts";
import type { AgentClient, Applied, ApplyOptions } from "../agent-client/connect.ts";
import { refused, unreachable } from "../ctl-error.ts";
import { wordsOf } from "../help/help-layout.ts";
import { unguard } from "../parse/arrange-words.ts";
import { type ShownLine, wholeLine } from "../render/shown-line.ts";
import type { Session } from "../session.ts";
import { inLines, renderJson } from "../shown-facts.ts";
import { parseWait, waitAndReport } from "./wait-until-stable.ts";

/** Options of one call, by their camelCase names. */
export type Options = Readonly<Record<string, unknown>>;

/** One command: its name and words for the help, its options, and what it does. */
export interface CommandSpec {
  /** `create <id> <agent> [options...]`; only the first word counts, the rest is for the help. */
  readonly name: string;
  readonly summary: string;
  readonly options?: readonly (readonly [flags: string, description: string])[];
  readonly run: (words: readonly string[], options: Options) => Promise<void> | void;
  /** Other names of the same command. */
  readonly aliases?: readonly string[];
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
  'undo the change after this time, such as 5m, unless "lbctl config confirm" is run',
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
export function addCommand(parent: Command, spec: CommandSpec): Command {
  const [name = "", ...words] = spec.name.split(" ");
  const command = parent.command(name).description(spec.summary).argument("[words...]");
  command.usage(["[options]", ...words].join(" "));
  for (const alias of spec.aliases ?? []) command.alias(alias);
  for (const [flags, description] of withPlan(spec.options ?? [])) {
    const isOne = /[<[]/.test(flags) && !flags.includes("...");
    if (isOne) command.option(flags, description, onlyOnce(flags));
    else command.option(flags, description);
  }
  command.action(async (guarded: readonly string[]) => {
    const given = guarded.map(unguard);
    if (words.length === 0) refuseWords(command, given);
    // If the family has the same option, the parser stores the value there.
    await spec.run(given, command.optsWithGlobals());
  });
  return command;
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
function withPlan(options: OptionList): OptionList {
  if (!options.includes(WAIT)) return options;
  return [
    ...options,
    PLAN,
    YES,
    CONFIRM_WITHIN,
    ...(options.includes(FORMAT) ? [] : [PLAN_FORMAT]),
  ];
}

/**
 * Adds a family of commands. `run` is called when no command follows the family's name; an unknown
 * command is refused.
 */
export function addFamily(
  parent: Command,
  spec: Pick<CommandSpec, "name" | "summary" | "options"> & { readonly run?: CommandSpec["run"] },
): Command {
  const family = addCommand(parent, {
    ...spec,
    name: `${spec.name} ${spec.run === undefined ? "COMMAND" : "[COMMAND]"}`,
    run: async (words, options) => {
      const [first, ...others] = words;
      if (first === "help") return printHelp(family, others);
      if (first !== undefined) throw unknownCommand(family, words);
      if (spec.run === undefined) throw refused(`which command? ${knownCommands(family)}`);
      await spec.run(words, options);
    },
  });
  return family;
}

/** Prints the help of the command that the words name below `parent`, as `--help` would. */
export function printHelp(parent: Command, words: readonly string[]): void {
  const [first, ...others] = words;
  if (first === undefined) {
    parent.outputHelp();
    return;
  }
  const command = findCommand(parent, first);
  if (command === undefined) throw unknownCommand(parent, words);
  printHelp(command, others);
}

export function unknownCommand(family: Command, words: readonly string[]): Error {
  const [word = ""] = words;
  const path = `lbctl ${wordsOf(family)}`.trimEnd();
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

export function isGiven(options: Options, name: string): boolean {
  return options[name] !== undefined && options[name] !== false;
}

/** True when the effects are only to be shown; pcs calls this `--simulate`. */
export function isPlanned(options: Options): boolean {
  return isGiven(options, "plan") || isGiven(options, "simulate");
}

/** True if `--output-format json` has no effect, because it needs `--plan` or `--dry-run`. */
export function isFormatIdle(command: Command, options: Options): boolean {
  const [flags, description] = PLAN_FORMAT;
  const isForPlans = command.options.some(
    (option) => option.flags === flags && option.description === description,
  );
  return isForPlans && !isPlanned(options) && !isGiven(options, "dryRun") && isJson(options);
}

/** The text of an option; undefined when it was not given. */
export function optionText(options: Options, name: string): string | undefined {
  const value = options[name];
  return typeof value === "string" ? value : undefined;
}

/** The values of an option that may be repeated. */
export function optionTexts(options: Options, name: string): readonly string[] {
  const value = options[name];
  return Array.isArray(value) ? value.map(String) : [];
}

/** The values of `--before` and `--after`; those not given are left out. */
export function optionPlace(options: Options): {
  readonly before?: string;
  readonly after?: string;
} {
  const [before, after] = [optionText(options, "before"), optionText(options, "after")];
  return { ...(before !== undefined && { before }), ...(after !== undefined && { after }) };
}

/** Lets `node attribute` and the like show one value. */
export const ONE_NAME = ["--name <name>", "show only this one"] as const;

/** The values, or with `--name` only the one of that name. */
export function pickNamed(options: Options, values: NameValues): NameValues {
  const name = optionText(options, "name");
  if (name === undefined) return values;
  return Object.fromEntries(Object.entries(values).filter(([each]) => each === name));
}

/** True for `--output-format json`; throws for a format that is not known. */
export function isJson(options: Options): boolean {
  const format = optionText(options, "outputFormat") ?? "text";
  if (format === "json") return true;
  if (format === "text") return false;
  // A form of pcs, for scripts that make the same configuration again.
  const commands = format === "cmd" ? "; 'lbctl cib export --format pcs' prints commands" : "";
  throw refused(`'${format}' is not a valid output format, use 'text', 'json'${commands}`);
}

/** True when secrets are to be shown; throws for everybody but root. */
export function isShowingSecrets(options: Options): boolean {
  if (!isGiven(options, "showSecrets")) return false;
  if (!isRoot()) throw unreachable("--show-secrets: passwords are shown only to root");
  return true;
}

/** True for root, who can read the cluster's files and so every secret in them. */
export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/** Facts that a command shows, and the function that makes text of them. */
export interface Shown<Facts> {
  readonly facts: Facts;
  readonly render: (facts: Facts) => string | readonly ShownLine[];
  /** The facts without their secrets; absent: secrets are known by their names alone. */
  readonly hidden?: Facts;
  /** True: more output follows, so JSON is printed on a single line. */
  readonly isOneOfMany?: boolean;
}

/** Like `show`, for resource parameters: the agents' metadata say which ones are secrets. */
export async function showParameters<Facts>(
  session: Session,
  options: Options,
  { facts, render }: Shown<Facts>,
): Promise<void> {
  if (isShowingSecrets(options)) return show(session, options, { facts, render });
  const { hideParameterSecrets } = await import("../parameter-secrets.ts");
  show(session, options, { facts, render, hidden: await hideParameterSecrets(facts) });
}

/**
 * Prints facts as JSON, or as the text that `render` makes of them with each value in one line.
 * Secrets are hidden unless `--show-secrets` is given.
 */
export function show<Facts>(
  { terminal }: Session,
  options: Options,
  { facts, render, hidden = hideSecrets(facts), isOneOfMany = false }: Shown<Facts>,
): void {
  const shown = isShowingSecrets(options) ? facts : hidden;
  if (!isJson(options)) {
    const page = render(inLines(shown));
    if (page === "") return; // An empty line would be taken for one of the things listed.
    if (typeof page === "string") terminal.out(page);
    else if (terminal.page !== undefined) terminal.page(page);
    else terminal.out(page.map(wholeLine).join("\n"));
    return;
  }
  const indent = isOneOfMany ? 0 : 2;
  const json = renderJson(shown, indent);
  terminal.data(json);
  // Neither a program nor a later import may take the placeholder for the value.
  if (json !== renderJson(facts, indent)) {
    const whole = '"lbctl config --show-secrets" shows them to root';
    terminal.err(`Warning: secret values are ${HIDDEN}; ${whole}`);
  }
}

/** Makes changes and prints the cluster's notes; waits with `--wait`. */
export async function applyAndReport(
  session: Session,
  agent: AgentClient,
  work: {
    readonly changes: readonly Change[];
    readonly options: Options;
    readonly apply?: ApplyOptions;
  },
): Promise<Applied> {
  return doAndWait(session, agent, work.options, async () => {
    const isForced = isGiven(work.options, "force");
    const applied = await agent.apply(work.changes, { isForced, ...work.apply });
    printNotes(session, applied.notes);
    return applied;
  });
}

/** Runs a cluster command and prints its notes; waits with `--wait`. */
export function runAndReport(
  session: Session,
  agent: AgentClient,
  command: ClusterCommand,
  options: Options,
): Promise<void> {
  const act = async (): Promise<void> => printNotes(session, await agent.runCommand(command));
  return doAndWait(session, agent, options, act);
}

/** Calls `act`; with `--wait` it then waits for the cluster and reports what happened. */
export async function doAndWait<Result>(
  { terminal }: Session,
  agent: AgentClient,
  options: Options,
  act: () => Promise<Result>,
): Promise<Result> {
  const waitMs = parseWait(options["wait"]);
  if (waitMs === null) return act();
  const before = await agent.getStatus();
  const result = await act();
  await waitAndReport(agent, terminal, { before, limitMs: waitMs });
  return result;
}

/** Prints the cluster's notes; warnings go to standard error, as with pcs. */
export function printNotes({ terminal }: Session, notes: readonly string[]): void {
  for (const note of notes) {
    const line = visibleLine(note);
    if (isReleasedWord("warning-note", note)) terminal.err(line);
    else terminal.out(line);
  }
}

/** Connects, makes the changes, prints the notes, and waits with `--wait`. */
export function change(
  session: Session,
  changes: readonly Change[],
  options: Options,
): Promise<void> {
  return session.withAgent(async (agent) => {
    await applyAndReport(session, agent, { changes, options });
  });
}
