/** `--host NAME` before or after any command: the same command on another host. */

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isatty } from "node:tty";
import type { Command } from "commander";
import { commandLine } from "../command-line.ts";
import { findCommand } from "../commands/command-kit.ts";
import { refused, systemCode, unreachable } from "../ctl-error.ts";
import { wordsOf } from "../help/help-layout.ts";
import { runToEnd } from "../host/own-process.ts";
import { arrangeWords, modernWords, takeFile, unguard } from "../parse/old-words.ts";
import { buildProgram, needsValue, report } from "../program.ts";
import type { Session } from "../session.ts";

/** Options and words of the help that stand for a file or a folder of this host. */
const FILE_OPTION = /<(?:file|folder)>/;
const FILE_WORD = /\bFILE\b/;
/** This command's file names are those of copies on the other host, so they are allowed. */
const COPIES = "config conflicts";
/** These commands cover both nodes anyway, and so need no `--host`. */
const REPORTS = ["report", "cluster report"];

/** Exit statuses of ssh itself, and of a shell that does not find a program. */
const SSH_FAILED = 255;
const NOT_FOUND = 127;
/** Tells `lbctl` there that a person can answer, though it has no terminal. */
const ANSWERS = "LBCTL_ANSWERS=yes";

interface ThereLine {
  /** The destination for ssh: a host name, alias or address, optionally with a user. */
  readonly host: string;
  readonly words: readonly string[];
}

const OPTION = "--host";
/** Valid host names: they cannot be taken for shell syntax or for an option of ssh. */
const NAME = /^[\p{L}\p{N}_[:][\p{L}\p{N}_.:@%[\]-]*$/u;

/** Runs the command line there and returns its exit status; null: it names no host. */
export async function runOnHost(args: readonly string[], session: Session): Promise<number | null> {
  try {
    const line = findHost(args);
    if (line === null) return null;
    refuseFiles(buildProgram(session), line);
    return await runThere(line);
  } catch (error) {
    return report(error, session);
  }
}

/**
 * Refuses a command that names a file: the other host would read or write one of its own. `program`
 * has the commands. Standard input, `-`, comes from here.
 */
function refuseFiles(program: Command, { host, words }: ThereLine): void {
  // Each tool of Pacemaker has options of its own for files.
  if (words[0] === "as")
    throw refused(`as: call the tool itself there, such as ssh ${host} crm_mon`);
  const { file: changed } = takeFile(words);
  if (changed !== undefined) {
    throw refused(`-f ${changed}: would be a file on ${host}; run the command there`);
  }
  const arranged = arrangeWords(modernWords(words), needsValue);
  const firstOption = arranged.findIndex((word) => word.startsWith("-") && word !== "-");
  const [given, options] =
    firstOption === -1
      ? [arranged, []]
      : [arranged.slice(0, firstOption), arranged.slice(firstOption)];
  const { command, rest } = descend(program, given.map(unguard));
  const path = wordsOf(command);
  if (path.startsWith(COPIES)) return;
  if (REPORTS.includes(path)) {
    throw refused(`${path}: covers both nodes wherever it is run; leave out --host`);
  }
  const file = FILE_WORD.test(command.usage())
    ? rest.find((word) => word !== "-" && !/^\d+$/.test(word))
    : undefined;
  if (file !== undefined) {
    throw refused(
      `${path} ${file}: would be a file on ${host}; use - and standard input or output`,
    );
  }
  for (const { long, flags } of command.options) {
    const option = options.find((word) => word === long || word.startsWith(`${long}=`));
    if (!FILE_OPTION.test(flags) || option === undefined || option === `${long}=-`) continue;
    throw refused(`${path} ${option}: would be a file on ${host}; run the command there`);
  }
}

/** The innermost command that the words name, and the words after it. */
function descend(
  parent: Command,
  words: readonly string[],
): { readonly command: Command; readonly rest: readonly string[] } {
  const [first = "", ...others] = words;
  const inner = findCommand(parent, first);
  return inner === undefined ? { command: parent, rest: words } : descend(inner, others);
}

/** Runs the command by this user's ssh, and gives its exit status. Throws if it cannot be run. */
async function runThere({ host, words }: ThereLine): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "lbctl-"));
  const log = join(folder, "ssh.log");
  // The terminal's own interrupt reaches ssh too: this process waits for its end.
  const ignore = (): void => {};
  process.on("SIGINT", ignore);
  try {
    // A remote terminal serves questions, pages and Ctrl-C, but must not alter redirected output.
    const terminal = isPersonHere() && isatty(1) ? "-t" : "-T";
    const args = ["-E", log, terminal, "--", host, remoteLine(words)];
    const status = await runSsh(args, isReadingInput(words) ? "inherit" : "ignore");
    if (status === SSH_FAILED) throw unreachable(`${host}: ${lastLine(log)}`);
    if (status === NOT_FOUND) {
      throw unreachable(`${host}: lbctl is not installed, or is not in the PATH of "ssh ${host}"`);
    }
    return status;
  } finally {
    process.off("SIGINT", ignore);
    rmSync(folder, { recursive: true, force: true });
  }
}

function isPersonHere(): boolean {
  return isatty(0) && isatty(2);
}

function remoteLine(words: readonly string[]): string {
  const answers = isPersonHere() ? `${ANSWERS} ` : "";
  const line = commandLine(["lbctl", ...words]);
  return `command -v lbctl >/dev/null || exit ${NOT_FOUND}; ${answers}${line}`;
}

/** True if ssh needs standard input. Otherwise it would consume the input of a loop over hosts. */
function isReadingInput(words: readonly string[]): boolean {
  return isPersonHere() || words.some((word) => word === "-" || word.endsWith("=-"));
}

async function runSsh(args: readonly string[], stdin: "inherit" | "ignore"): Promise<number> {
  const ended = await runToEnd("ssh", args, { stdio: [stdin, "inherit", "inherit"] });
  if (typeof ended === "number") return ended;
  const why = systemCode(ended) === "ENOENT" ? "is not installed on this host" : ended.message;
  throw unreachable(`--host needs ssh, which ${why}`);
}

/** The reason that ssh gave, such as `connect to host ip2 port 22: No route to host`. */
function lastLine(log: string): string {
  try {
    const lines = readFileSync(log, "utf8").trim().split(/\r?\n/);
    const line = lines
      .at(-1)
      ?.replace(/^ssh: /, "")
      .trim();
    if (line !== undefined && line !== "") return `cannot connect with ssh: ${line}`;
  } catch (error) {
    // There is no log if ssh ended before it wrote anything.
    if (systemCode(error) !== "ENOENT") throw error;
  }
  return "cannot connect with ssh";
}

/**
 * Takes `--host NAME` or `--host=NAME` out of a command line, wherever it stands before `--`. Null:
 * there is none. Throws for a second one, and for an invalid name.
 */
function findHost(args: readonly string[]): ThereLine | null {
  const end = args.indexOf("--");
  const options = end === -1 ? args : args.slice(0, end);
  const at = options.findIndex((word) => word === OPTION || word.startsWith(`${OPTION}=`));
  if (at === -1) return null;
  const isJoined = args[at] !== OPTION;
  const host = isJoined ? args[at]?.slice(OPTION.length + 1) : options[at + 1];
  if (host === undefined || !NAME.test(host)) {
    const found = host === undefined ? "none" : JSON.stringify(host);
    throw refused(`${OPTION}: found ${found}, expected a host name that ssh accepts`);
  }
  const words = [...args.slice(0, at), ...args.slice(at + (isJoined ? 1 : 2))];
  const second = findHost(words);
  if (second !== null) throw refused(`${OPTION} ${second.host}: given twice, first as ${host}`);
  return { host, words };
}
