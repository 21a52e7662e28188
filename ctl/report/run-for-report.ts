import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { shownCommands } from "../../base/index.ts";

/** Longest time for each command; the report is made without those that hang. */
const COMMAND_MAX_MS = 15_000;
const OUTPUT_MAX_BYTES = 32 * 1024 * 1024;

/** Commands by the names of the files that get their output. */
export type Outputs = Readonly<Record<string, readonly [string, ...string[]]>>;

/** Runs all commands at once, each into its file. `lbctl` means the running program. */
export async function runForReport(outputs: Outputs, folder: string): Promise<void> {
  const own = [...process.execArgv, process.argv[1] ?? ""];
  const runs = Object.entries(outputs).map(async ([name, [program, ...rest]]) => {
    const isOwn = program === "lbctl";
    const args = isOwn ? [...own, ...rest] : rest;
    const text = await outputOf(isOwn ? process.execPath : program, args);
    writeFileSync(join(folder, name), isOwn ? text : shownCommands(text));
  });
  await Promise.all(runs);
}

/** A command's whole output, and the reason for a failure that it did not report itself. */
async function outputOf(program: string, args: readonly string[]): Promise<string> {
  const { stdout, stderr, failed, timedOut, shortMessage } = await execa(program, args, {
    stdin: "ignore",
    reject: false,
    stripFinalNewline: false,
    timeout: COMMAND_MAX_MS,
    killSignal: "SIGKILL",
    maxBuffer: OUTPUT_MAX_BYTES,
  });
  const isExplained = !failed || (stderr !== "" && !timedOut);
  return `${stdout}${stderr}${isExplained ? "" : `${shortMessage}\n`}`;
}
