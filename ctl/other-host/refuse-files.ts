import type { Command } from "commander";
import { findCommand } from "../commands/command-kit.ts";
import { refused } from "../ctl-error.ts";
import { wordsOf } from "../help/help-layout.ts";
import { arrangeWords, unguard } from "../parse/arrange-words.ts";
import { modernWords } from "../parse/old-words.ts";
import { takeFile } from "../parse/take-file.ts";
import type { ThereLine } from "./find-host.ts";

/** Options and words of the help that stand for a file or a folder of this host. */
const FILE_OPTION = /<(?:file|folder)>/;
const FILE_WORD = /\bFILE\b/;
/** This command's file names are those of copies on the other host, so they are allowed. */
const COPIES = "config conflicts";
/** These commands cover both nodes anyway, and so need no `--host`. */
const REPORTS = ["report", "cluster report"];

/**
 * Refuses a command that names a file: the other host would read or write one of its own. `program`
 * has the commands. Standard input, `-`, comes from here.
 */
export function refuseFiles(program: Command, { host, words }: ThereLine): void {
  // Each tool of Pacemaker has options of its own for files.
  if (words[0] === "as")
    throw refused(`as: call the tool itself there, such as ssh ${host} crm_mon`);
  const { file: changed } = takeFile(words).file;
  if (changed !== undefined) {
    throw refused(`-f ${changed}: would be a file on ${host}; run the command there`);
  }
  const arranged = arrangeWords(modernWords(words));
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
