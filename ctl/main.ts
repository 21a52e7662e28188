/** `lbctl`: reads the command line, prints, sets the exit code. The rest is loaded on demand. */

import { isatty } from "node:tty";
import { RELEASE } from "../agent/core/model/index.ts";
import { ERRORS_AS_JSON } from "../base/index.ts";
import { EXIT } from "./ctl-error.ts";
import { openSession, type Session } from "./session.ts";
import { finishWhenUnread } from "./terminal/finish-unread.ts";
import { enableProgress, withProgress } from "./terminal/progress.ts";
import { openTerminal } from "./terminal/terminal.ts";

/** For shell completion. It bypasses the tree of commands, which is slow to load. */
const KNOWN_IDS_COMMAND = "known-ids";
/** `lbctl as NAME ARGUMENTS...` answers for a command of another cluster manager. */
const OTHER_NAMES_COMMAND = "as";

const args = process.argv.slice(2);
if (args.length === 1 && (args[0] === "--version" || args[0] === "-V")) {
  process.stdout.write(`${RELEASE}\n`);
} else if (args[0] === KNOWN_IDS_COMMAND) {
  void import("./known-ids.ts").then(({ printKnownIds }) => printKnownIds(args.slice(1)));
} else {
  main();
}

function main(): void {
  // Looking for a terminal and opening `process.stdin` each take a tenth of a command's time. So
  // only commands that may ask do the first, and only a question does the second.
  const mayAsk = !isCallForHelp(args);
  const canAnswer = mayAsk && ((isatty(0) && isatty(2)) || process.env["LBCTL_ANSWERS"] === "yes");
  const terminal = openTerminal(process.stdout, process.stderr);
  const session = openSession({ ...terminal, ...(canAnswer ? { ask } : {}) });
  finishWhenUnread();
  // Behind a pipe, another program writes to the same terminal at times of its own.
  const isForPerson = terminal.isDrawable === true && !args.some((word) => /(^|=)json$/.test(word));
  if (isForPerson && process.stderr.isTTY) enableProgress(process.stderr);
  else if (isLongInPipe()) enableProgress({ fd: 2, isPlain: true, write() {} });
  run(session).then(
    (exitCode) => {
      process.exitCode = exitCode;
    },
    (error: unknown) => {
      setImmediate(() => {
        throw error;
      });
    },
  );
}

/** True for the commands that say what they do in a pipe too, unless a program reads the errors. */
function isLongInPipe(): boolean {
  const isRead = process.env[ERRORS_AS_JSON] !== undefined || args.includes("--await-join");
  return !isRead && ["init", "join", "doctor"].includes(args[0] ?? "");
}

async function ask(question: string): Promise<boolean> {
  const { askPerson } = await import("./terminal/terminal.ts");
  return withProgress("", () => askPerson(question, process.stdin, process.stderr));
}

async function run(session: Session): Promise<number> {
  if (args[0] === OTHER_NAMES_COMMAND) {
    const { answerAs } = await import("./pacemaker-tools/index.ts");
    return answerAs(args.slice(1), session);
  }
  if (args.some((word) => word === "--host" || word.startsWith("--host="))) {
    const { runOnHost } = await import("./other-host/run-on-host.ts");
    const status = await runOnHost(args, session);
    if (status !== null) return status;
  }
  if (isCallForHelp(args) && !process.stdout.isTTY) {
    const { HELP_TEXTS } = await import("./help/help-texts.ts");
    const text = HELP_TEXTS[args.slice(0, -1).join(" ")];
    // The table also has members that every object inherits, such as `constructor`.
    if (typeof text === "string") {
      session.terminal.out(text);
      return EXIT.done;
    }
  }
  const { runProgram } = await import("./program.ts");
  return runProgram(args, session);
}

/** True for a command's name followed by `--help` or `-h`, without other options. */
function isCallForHelp(words: readonly string[]): boolean {
  const last = words.at(-1);
  return (
    (last === "--help" || last === "-h") &&
    words.slice(0, -1).every((word) => !word.startsWith("-"))
  );
}
