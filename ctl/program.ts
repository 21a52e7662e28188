/** The tree of commands. */
import { Command, CommanderError } from "commander";
import { RELEASE } from "../agent/core/model/index.ts";
import { secretValues, visibleLine, withoutSecrets } from "../base/index.ts";
import { addAlertCommands } from "./commands/alerts/alert-commands.ts";
import { addCibCommands } from "./commands/asking/cib-commands.ts";
import { addDoctorCommand } from "./commands/asking/doctor-commands.ts";
import { addDriftCommand } from "./commands/asking/drift-commands.ts";
import { addExplainCommand } from "./commands/asking/explain-commands.ts";
import { planningSession } from "./commands/asking/planning-session.ts";
import { addSimulateCommand } from "./commands/asking/simulate-commands.ts";
import { addVerifyCommand } from "./commands/asking/verify-commands.ts";
import { addClusterCommands } from "./commands/cluster/cluster-commands.ts";
import { addReportCommand } from "./commands/cluster/report-commands.ts";
import { addCommand, isFormatIdle, printHelp, unknownCommand } from "./commands/command-kit.ts";
import { refuseForFile } from "./commands/configuration/file-agent.ts";
import { addDrillCommands } from "./commands/drill/drill-commands.ts";
import { addStonithCommands } from "./commands/fencing/stonith-commands.ts";
import { addTimelineCommand } from "./commands/history/timeline-commands.ts";
import { refuseElsewhere } from "./commands/known-elsewhere.ts";
import { addMetricsCommand } from "./commands/metrics/metrics-commands.ts";
import { addMonCommand } from "./commands/mon/mon-commands.ts";
import { addNodeCommands } from "./commands/node-commands.ts";
import { addPropertyCommands } from "./commands/property-commands.ts";
import { addConstraintCommands } from "./commands/resources/constraint-commands.ts";
import { addResourceCommands } from "./commands/resources/resource-commands.ts";
import { addTagCommands } from "./commands/resources/tag-commands.ts";
import {
  addConfigCommand,
  addQuorumCommands,
  addStatusCommands,
} from "./commands/status-commands.ts";
import { CtlError, EXIT, systemCode, systemFailure } from "./ctl-error.ts";
import { HELP_LAYOUT, wordsOf } from "./help/help-layout.ts";
import { arrangeWords } from "./parse/arrange-words.ts";
import { modernWords } from "./parse/old-words.ts";
import { takeFile } from "./parse/take-file.ts";
import type { Session } from "./session.ts";

/** Functions that add the commands below each first word, in the order of the help. */
const FAMILIES: ReadonlyMap<string | undefined, (program: Command, session: Session) => void> =
  new Map([
    ["cluster", addClusterCommands],
    ["resource", addResourceCommands],
    ["constraint", addConstraintCommands],
    ["node", addNodeCommands],
    ["property", addPropertyCommands],
    ["tag", addTagCommands],
    ["stonith", addStonithCommands],
    ["alert", addAlertCommands],
    ["quorum", addQuorumCommands],
    ["status", addStatusCommands],
    ["config", addConfigCommand],
    ["cib", addCibCommands],
    ["mon", addMonCommand],
    ["metrics", addMetricsCommand],
    ["simulate", addSimulateCommand],
    ["explain", addExplainCommand],
    ["timeline", addTimelineCommand],
    ["verify", addVerifyCommand],
    ["drift", addDriftCommand],
    ["doctor", addDoctorCommand],
    ["drill", addDrillCommands],
    ["report", addReportCommand],
    ["version", addVersionCommand],
    ["help", addHelpCommand],
  ]);

/** Runs one command line, without the program's name, and returns the exit code. */
export async function runProgram(args: readonly string[], given: Session): Promise<number> {
  const session = withoutGivenSecrets(given, args);
  try {
    const { file, others } = takeFile(args);
    refuseElsewhere(others);
    const words = arrangeWords(modernWords(others));
    await buildProgram({ ...session, ...file }, words[0]).parseAsync([...words], { from: "user" });
    return EXIT.done;
  } catch (error) {
    return report(error, session);
  }
}

/** Hides the command line's passwords in all messages, because these may end up in logs. */
function withoutGivenSecrets(session: Session, args: readonly string[]): Session {
  const secrets = args.flatMap((word) => {
    const [name = "", ...value] = word.split("=");
    return secretValues({ [name]: value.join("=") });
  });
  if (secrets.length === 0) return session;
  const { terminal } = session;
  return {
    ...session,
    terminal: {
      ...terminal,
      out: (text) => terminal.out(withoutSecrets(text, secrets)),
      err: (text) => terminal.err(withoutSecrets(text, secrets)),
    },
  };
}

/**
 * Builds the tree of commands, for one run or for tests that inspect it. If `first` names a family,
 * only that family is built, because building all of them would slow every command down.
 */
export function buildProgram(given: Session, first?: string): Command {
  const { terminal } = given;
  const { session, begin } = planningSession(given);
  const program = new Command("lbctl");
  program.hook("preAction", (_program, command) => {
    const options = command.optsWithGlobals();
    if (isFormatIdle(command, options)) {
      terminal.err("Warning: --output-format json: only applies to a plan; add --plan");
    }
    if (given.file !== undefined) refuseForFile(given.file, wordsOf(command), options);
    begin(options);
  });
  program
    .description("Controls a two-node lb-cluster. Its commands follow pcs.")
    .exitOverride()
    .configureHelp(HELP_LAYOUT)
    .configureOutput({
      writeOut: (text) => terminal.out(text.trimEnd()),
      // The error is reported only once, in lbctl's own form.
      writeErr: () => {},
    })
    .usage("[options] COMMAND")
    .argument("[words...]")
    .action((words: readonly string[]) => {
      if (words.length > 0) throw unknownCommand(program, words);
      terminal.out(program.helpInformation().trimEnd());
      throw new CtlError(EXIT.refused);
    });
  const one = FAMILIES.get(first);
  // With a command, a global `-V` would print the version instead of running it: `verify -V`.
  if (one === undefined) {
    program.version(RELEASE, "-V, --version");
    // Both are taken out of the command line before it comes here.
    program.option("--host <name>", "run the command on the named host, using your own ssh");
    program.option("-f <file>", "apply the command to this CIB file instead of the cluster");
  }
  for (const add of one === undefined ? FAMILIES.values() : [one]) add(program, session);
  return program;
}

function addVersionCommand(program: Command, session: Session): void {
  addCommand(program, {
    name: "version",
    summary: "show the releases of lbctl and of the agent on this host",
    run: async () => {
      session.terminal.out(`lbctl ${RELEASE}`);
      await session.withAgent(async (agent) => {
        session.terminal.out(`lb-agent ${await agent.getRelease()}`);
      });
    },
  });
}

function addHelpCommand(program: Command, session: Session): void {
  addCommand(program, {
    name: "help [COMMAND]",
    summary: "show the help of lbctl or of a command",
    run: (words) => printHelp(buildProgram(session, words[0]), words),
  });
}

/** Prints the error that ended a command and returns its exit code. Rethrows unexpected errors. */
export function report(error: unknown, { terminal }: Session): number {
  if (error instanceof CtlError) {
    for (const line of error.lines) terminal.err(`Error: ${visibleLine(line)}`);
    return error.exitCode;
  }
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return EXIT.done;
    // The parser puts a hint to the intended word on a line of its own.
    terminal.err(`Error: ${error.message.replace(/^error: /, "").replace(/\s*\n\s*/g, " ")}`);
    return EXIT.refused;
  }
  const code = systemCode(error);
  if (code === "" || !(error instanceof Error)) throw error;
  const { message, exitCode } = systemFailure(code, error.message);
  terminal.err(`Error: ${message}`);
  return exitCode;
}
