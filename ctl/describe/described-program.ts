import type { Command } from "commander";
import { readPaths } from "../paths.ts";
import { buildProgram } from "../program.ts";

/** The tree of commands for generating help and pages; its commands cannot be run. */
export function describedProgram(): Command {
  return buildProgram({
    terminal: { out: () => {}, data: () => {}, err: () => {} },
    paths: readPaths({}),
    withAgent: () => Promise.reject(new Error("a description runs no command")),
  });
}

// The help of every command, for the build to put into ctl/help/help-texts.ts.

/** Help texts, keyed by the words of each command and alias; `lbctl --help` has the key "". */
export function listHelp(): Readonly<Record<string, string>> {
  const program = describedProgram();
  program.configureOutput({ getOutHelpWidth: () => 80 });
  return Object.fromEntries(textsBelow(program, [""]));
}

function textsBelow(command: Command, paths: readonly string[]): readonly [string, string][] {
  const text = command.helpInformation().trimEnd();
  return [
    ...paths.map((path): [string, string] => [path, text]),
    ...command.commands.flatMap((each) => {
      const names = [each.name(), ...each.aliases()];
      return textsBelow(
        each,
        paths.flatMap((path) => names.map((name) => `${path} ${name}`.trim())),
      );
    }),
  ];
}
