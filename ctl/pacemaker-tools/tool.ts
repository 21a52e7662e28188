/** The framework of `lbctl as NAME`: each emulated command describes its options as data. */

import { Command, CommanderError } from "commander";
import { type ClusterStatus, RELEASE } from "../../agent/core/model/index.ts";
import { oneLine, visibleLine } from "../../base/index.ts";
import { CtlError, EXIT, systemCode } from "../ctl-error.ts";
import type { Session } from "../session.ts";
import { inLines } from "../shown-facts.ts";

/** Exit statuses of Pacemaker's tools, as its `crm_error --list --exit` names them. */
export const STATUS = {
  ok: 0,
  error: 1,
  noPermission: 4,
  usage: 64,
  refused: 65,
  badConfiguration: 78,
  unreachable: 102,
  notFound: 105,
} as const;

/** The release of Pacemaker whose output is emulated. */
export const PACEMAKER_RELEASE = "2.1.5";

/** One option, with exactly one of `means`, `as` and `instead`. */
export interface ToolOption {
  /** As `commander` reads them: `-N, --node <name>`. */
  readonly flags: string;
  readonly means?: string;
  /**
   * The `lbctl` command that it stands for. `{node}` is the value of `--node`. A word that ends in
   * `?` is left out if its value is missing, and `[--name]` is left out unless it was given.
   */
  readonly as?: string;
  /** The option is refused with this text, which says why, or what to use instead. */
  readonly instead?: string;
}

export interface Given {
  /** The whole command line after the name. */
  readonly args: readonly string[];
  /** True when the option with this name, such as `one-shot`, was given. */
  has(name: string): boolean;
  /** Its last value; undefined when there is none. */
  text(name: string): string | undefined;
  /** All options with their values in the order in which they were typed. */
  readonly options: readonly (readonly [name: string, value: string])[];
}

export interface Tool {
  readonly name: string;
  readonly summary: string;
  readonly options: readonly ToolOption[];
  /** The flags that ask for the help; `-h, --help` by default. */
  readonly helpFlags?: string;
  /** Handles the options that have no `as`; returns the exit status, if it is not 0. */
  readonly run?: (session: Session, given: Given) => Promise<number | undefined>;
}

export const COMMON_OPTIONS: readonly ToolOption[] = [
  { flags: "-V, --verbose", means: "accepted; has no effect" },
  { flags: "-$, --version", means: "show the Pacemaker release that is emulated" },
];

/** A moment as newer parts of Pacemaker write it: `2026-11-20 20:25:02Z`. */
export function renderUtcTime(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, 19).replace("T", " ")}Z`;
}

export function badUsage(line: string): CtlError {
  return new CtlError(STATUS.usage, line);
}

/** An error for a named node, resource or value that does not exist. */
export function notFound(line: string): CtlError {
  return new CtlError(STATUS.notFound, line);
}

/** The value of an option that must be given. Throws `CtlError` if it is missing. */
export function requiredText(given: Given, name: string): string {
  const text = given.text(name);
  if (text === undefined) throw badUsage(`--${name} is missing`);
  return text;
}

/** The file of `--xml-file`, or `-` for `--xml-pipe`; undefined if neither is given. */
export function xmlFileOf(given: Given): string | undefined {
  return given.has("xml-pipe") ? "-" : given.text("xml-file");
}

/** The node of the resource agent that calls this tool; "" for any other caller. */
export function nodeOfAgent(): string {
  return process.env["OCF_RESKEY_CRM_meta_on_node"] ?? "";
}

/** The status of the cluster, with each text as one line so that it is safe to print. */
export async function readStatus({ withAgent }: Session): Promise<ClusterStatus> {
  return inLines(await withAgent((agent) => agent.getStatus()));
}

/** Answers one command line and returns its exit status. */
export async function runTool(
  tool: Tool,
  args: readonly string[],
  session: Session,
): Promise<number> {
  const { terminal } = session;
  const command = new Command(tool.name)
    .description(tool.summary)
    .helpOption(tool.helpFlags ?? "-h, --help", "show this help")
    .exitOverride()
    .configureOutput({ writeOut: (text) => terminal.out(text.trimEnd()), writeErr: () => {} });
  const options: (readonly [string, string])[] = [];
  for (const option of tool.options) {
    const { flags, instead } = option;
    command.option(flags, describeOption(option));
    const name = nameOf(flags);
    command.on(`option:${name}`, (value: string | null | undefined) => {
      if (instead !== undefined) throw badUsage(`--${name}: ${instead}`);
      options.push([name, value ?? ""]);
    });
  }
  try {
    command.parse([...args], { from: "user" });
    const given = readGiven(args, options);
    if (given.has("version")) {
      terminal.out(`Pacemaker ${PACEMAKER_RELEASE}\nAnswered by lb-cluster ${RELEASE}`);
      return STATUS.ok;
    }
    const asked = tool.options.find(
      ({ flags, as }) => as !== undefined && given.has(nameOf(flags)),
    );
    if (asked?.as !== undefined) return await runAsWords(fillWords(asked.as, given), session);
    if (tool.run === undefined) throw badUsage(`no command given; see ${tool.name} --help`);
    return (await tool.run(session, given)) ?? STATUS.ok;
  } catch (error) {
    if (error instanceof CommanderError) {
      if (error.exitCode === 0) return STATUS.ok;
      terminal.err(`${tool.name}: ${oneLine(error.message.replace(/^error: /, ""))}`);
      return STATUS.usage;
    }
    if (error instanceof Error && systemCode(error) !== "") {
      terminal.err(`${tool.name}: ${error.message}`);
      return STATUS.error;
    }
    if (!(error instanceof CtlError)) throw error;
    for (const line of error.lines) terminal.err(`${tool.name}: ${visibleLine(line)}`);
    return statusOf(error.exitCode);
  }
}

/** Runs an `lbctl` command line, and returns the matching exit status of Pacemaker. */
export async function runAsWords(words: readonly string[], session: Session): Promise<number> {
  const { runProgram } = await import("../program.ts");
  return statusOf(await runProgram(words, session));
}

interface Captured {
  readonly exitCode: number;
  readonly out: string;
  readonly errors: readonly string[];
}

/** Runs a command line of `lbctl` and keeps what it would print. */
export async function captureWords(words: readonly string[], session: Session): Promise<Captured> {
  const { runProgram } = await import("../program.ts");
  const [out, errors]: [string[], string[]] = [[], []];
  const { page: _page, ...terminal } = session.terminal;
  const exitCode = await runProgram(words, {
    ...session,
    terminal: {
      ...terminal,
      out: (text) => void out.push(text),
      data: (text) => void out.push(text),
      err: (text) => void errors.push(text),
      fail: (line) => void errors.push(line),
    },
  });
  return { exitCode, out: out.join("\n"), errors };
}

/** The output of an `lbctl` command that must succeed. Throws `CtlError` with its errors. */
export async function outputOf(words: readonly string[], session: Session): Promise<string> {
  const { exitCode, out, errors } = await captureWords(words, session);
  if (exitCode !== EXIT.done) throw new CtlError(statusOf(exitCode), ...errors);
  return out;
}

/** The help text of an option: its meaning, its `lbctl` command, or why it is unsupported. */
export function describeOption({ means, as, instead }: ToolOption): string {
  if (means !== undefined) return means;
  if (as === undefined) return `not here: ${instead}`;
  const words = as.split(" ").map((word) => {
    const shown = word.replace(/\{([\w-]+)\}/g, (_all, name) => String(name).toUpperCase());
    return shown.endsWith("?") ? `[${shown.slice(0, -1)}]` : shown;
  });
  return `lbctl ${words.join(" ")}`;
}

/** The name of an option by its flags: the long one, or the letter where there is no long one. */
export function nameOf(flags: string): string {
  return (/--([\w-]+)/.exec(flags) ?? /-(\S)/.exec(flags))?.[1] ?? "";
}

/** Maps an exit code of `lbctl` to Pacemaker's; Pacemaker's own statuses pass unchanged. */
export function statusOf(exitCode: number): number {
  if (exitCode === EXIT.refused) return STATUS.refused;
  return exitCode === EXIT.unreachable ? STATUS.unreachable : exitCode;
}

function readGiven(args: readonly string[], options: Given["options"]): Given {
  return {
    args,
    options,
    has: (name) => options.some(([each]) => each === name),
    text: (name) => options.findLast(([each]) => each === name)?.[1],
  };
}

/** The words of a command of lbctl, with the values that were given. */
function fillWords(template: string, given: Given): readonly string[] {
  return template.split(" ").flatMap((word) => {
    const flag = /^\[(--([\w-]+))\]$/.exec(word);
    if (flag !== null) return given.has(flag[2] ?? "") ? [flag[1] ?? ""] : [];
    const isOptional = word.endsWith("?");
    const names = [...word.matchAll(/\{([\w-]+)\}/g)].map(([, name = ""]) => name);
    const missing = names.find((name) => (given.text(name) ?? "") === "");
    if (missing !== undefined && isOptional) return [];
    if (missing !== undefined) throw badUsage(`--${missing} is missing`);
    const filled = word.replace(/\{([\w-]+)\}/g, (_all, name) => given.text(String(name)) ?? "");
    return [isOptional ? filled.slice(0, -1) : filled];
  });
}
