/** docs/pcs.md: the equivalent of each pcs command. */
import { readFileSync } from "node:fs";
import { findElsewhere } from "../../ctl/commands/known-elsewhere.ts";
import { modernWords } from "../../ctl/parse/old-words.ts";
import { readCommandTree, type TreeCommand } from "./command-tree.ts";
import { page, table } from "./reference-pages.ts";

/** Every command in the help of pcs 0.9, 0.10.8, 0.11.5, 0.12.0 and 0.12.3, a line each. */
const COMMANDS = new URL("pcs-commands.txt", import.meta.url);

/** A pcs command, and the text that says what to use instead; null when the same words work. */
interface PcsCommand {
  readonly words: string;
  readonly instead: string | null;
}

export function renderPcsPage(): string {
  const tree = readCommandTree();
  const lines = readFileSync(COMMANDS, "utf8").trimEnd().split("\n");
  const commands = lines.map((words) => readCommand(words, tree));
  const families = new Set(commands.map(({ words }) => familyOf(words)));
  return page([
    "# pcs commands",
    "",
    "Type `lbctl` in place of `pcs`, or install the [Pacemaker-compatible",
    "tools](pacemaker-tools.md) and keep typing `pcs`. This page lists every command of `pcs` 0.9",
    "to 0.12. A command that does not apply to a two-node cluster is refused, with a hint about",
    "what to use instead.",
    "",
    ...[...families].flatMap((family) =>
      describeFamily(
        family,
        commands.filter(({ words }) => familyOf(words) === family),
      ),
    ),
  ]);
}

function familyOf(words: string): string {
  return words.split(" ", 1).join("");
}

function describeFamily(family: string, commands: readonly PcsCommand[]): readonly string[] {
  const same = commands.filter(({ instead }) => instead === null);
  const others = commands.filter(({ instead }) => instead !== null);
  const names = same.map(({ words }) => `\`${words}\``).join(", ");
  return [
    `## pcs ${family}`,
    "",
    ...(same.length === 0 ? [] : [`Same syntax: ${names}.`, ""]),
    ...(others.length === 0 ? [] : describeOthers(others)),
  ];
}

/** Commands with the same answer share a line. */
function describeOthers(commands: readonly PcsCommand[]): readonly string[] {
  const answers = new Set(commands.map(({ instead }) => instead ?? ""));
  const rows = [...answers].map((answer) => {
    const some = commands.filter(({ instead }) => instead === answer);
    const words = some.map((each) => `\`${each.words}\``).join(", ");
    return [words, answer.replaceAll(/'([^']+)'/g, "`$1`")];
  });
  return table(["pcs", "lb-cluster"], rows);
}

/** Looks up a pcs command; throws when `lbctl` has neither the command nor a hint for it. */
function readCommand(words: string, tree: TreeCommand): PcsCommand {
  const given = words.split(" ");
  const found = findElsewhere(given);
  if (found !== null) return { words, instead: found.instead };
  const today = modernWords(given);
  const command = findCommand(tree, today);
  if (command === null) throw new Error(`pcs ${words}: lbctl has neither it nor a hint`);
  const isSame = given.every((word, index) => word === today[index]);
  return { words, instead: isSame ? null : `'lbctl ${command.path.join(" ")}'` };
}

/** The command that these words name; null when a family has no such subcommand. */
function findCommand(
  command: TreeCommand,
  [first, ...others]: readonly string[],
): TreeCommand | null {
  if (first === undefined || command.commands.length === 0) return command;
  const next = command.commands.find(
    ({ name, aliases }) => name === first || aliases.includes(first),
  );
  return next === undefined ? null : findCommand(next, others);
}
