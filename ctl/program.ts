/** The tree of commands. */

import { Command, CommanderError } from "commander";
import { RELEASE } from "../agent/core/model/index.ts";
import {
  type CommandError,
  ERRORS_AS_JSON,
  secretValues,
  visibleLine,
  withoutSecrets,
} from "../base/index.ts";
import { IS_ACTIVE_COMMAND } from "./commands/active-host/is-active-command.ts";
import { ALERT_COMMAND } from "./commands/alert-commands.ts";
import { CIB_COMMAND } from "./commands/asking/cib-commands.ts";
import { DOCTOR_COMMAND, DRIFT_COMMAND } from "./commands/asking/doctor-commands.ts";
import { planningCall } from "./commands/asking/planning-session.ts";
import {
  EXPLAIN_COMMAND,
  SIMULATE_COMMAND,
  VERIFY_COMMAND,
} from "./commands/asking/simulate-commands.ts";
import { BACKEND_COMMAND } from "./commands/backends/backend-commands.ts";
import { Call, type Options } from "./commands/call.ts";
import { CERTIFICATE_COMMAND } from "./commands/certificate-commands.ts";
import { CLUSTER_COMMAND } from "./commands/cluster/cluster-commands.ts";
import { INIT_COMMAND, JOIN_COMMAND } from "./commands/cluster/init-commands.ts";
import { QUORUM_COMMAND } from "./commands/cluster/quorum-commands.ts";
import { REPORT_COMMAND } from "./commands/cluster/report-commands.ts";
import {
  addCommand,
  type CommandSpec,
  isFormatIdle,
  printHelp,
  unknownCommand,
  withPlan,
} from "./commands/command-kit.ts";
import { CONFIG_COMMAND } from "./commands/configuration/config-commands.ts";
import { refuseForFile } from "./commands/configuration/file-agent.ts";
import { DRILL_COMMAND } from "./commands/drill-commands.ts";
import { refuseElsewhere } from "./commands/known-elsewhere.ts";
import { METRICS_COMMAND, MON_COMMAND } from "./commands/mon-commands.ts";
import { NODE_COMMAND } from "./commands/node-commands.ts";
import { PROPERTY_COMMAND } from "./commands/property-commands.ts";
import { CONSTRAINT_COMMAND } from "./commands/resources/constraint-commands.ts";
import { RESOURCE_COMMAND } from "./commands/resources/resource-commands.ts";
import { TAG_COMMAND } from "./commands/resources/value-commands.ts";
import { STATUS_COMMAND } from "./commands/status-commands.ts";
import { STONITH_COMMAND } from "./commands/stonith-commands.ts";
import { TIMELINE_COMMAND } from "./commands/timeline-commands.ts";
import { CtlError, EXIT, NoAccessError, systemCode, systemFailure } from "./ctl-error.ts";
import { HELP_LAYOUT, wordsOf } from "./help/help-layout.ts";
import { arrangeFullHelp } from "./help/short-help.ts";
import { arrangeWords, modernWords, takeFile } from "./parse/old-words.ts";
import { PROGRAM } from "./program-name.ts";
import { printError, type Session } from "./session.ts";

const VERSION_COMMAND: CommandSpec = {
  name: "version",
  summary: "show the releases of lbctl and of the agent on this host",
  run: async ({ terminal, withAgent }) => {
    terminal.out(`lbctl ${RELEASE}`);
    terminal.out(`lb-agent ${await withAgent((agent) => agent.getRelease())}`);
  },
};
const HELP_COMMAND: CommandSpec = {
  name: "help [COMMAND]",
  summary: "show the help of lbctl or of a command",
  options: [["--all", "describe all commands and options, not only the daily ones"]],
  run: (call, words) => printHelp(buildProgram(call, words[0]), words, call.has("all")),
};

/**
 * The commands by their first word, under their headings in the help. They are functions because
 * the built program loads a module at its first use.
 */
const GROUPS: Readonly<Record<string, Readonly<Record<string, () => CommandSpec>>>> = {
  "Monitor:": {
    status: () => STATUS_COMMAND,
    "is-active": () => IS_ACTIVE_COMMAND,
    mon: () => MON_COMMAND,
    metrics: () => METRICS_COMMAND,
    alert: () => ALERT_COMMAND,
  },
  "Change and maintain:": {
    resource: () => RESOURCE_COMMAND,
    backend: () => BACKEND_COMMAND,
    certificate: () => CERTIFICATE_COMMAND,
    node: () => NODE_COMMAND,
    config: () => CONFIG_COMMAND,
    property: () => PROPERTY_COMMAND,
    constraint: () => CONSTRAINT_COMMAND,
    tag: () => TAG_COMMAND,
    cib: () => CIB_COMMAND,
  },
  "Set up a pair:": {
    init: () => INIT_COMMAND,
    join: () => JOIN_COMMAND,
    cluster: () => CLUSTER_COMMAND,
  },
  "Prevent split brain:": { quorum: () => QUORUM_COMMAND, stonith: () => STONITH_COMMAND },
  "Check and test:": {
    doctor: () => DOCTOR_COMMAND,
    drift: () => DRIFT_COMMAND,
    verify: () => VERIFY_COMMAND,
    drill: () => DRILL_COMMAND,
    simulate: () => SIMULATE_COMMAND,
  },
  "Troubleshoot:": {
    timeline: () => TIMELINE_COMMAND,
    explain: () => EXPLAIN_COMMAND,
    report: () => REPORT_COMMAND,
  },
  "About lbctl:": { version: () => VERSION_COMMAND, help: () => HELP_COMMAND },
};
const FAMILIES = new Map(Object.values(GROUPS).flatMap((group) => Object.entries(group)));

/** True for a long option that needs a value: in the family `first`, or else in any other. */
export function needsValue(option: string, first = ""): boolean {
  const flagsIn = ({ options = [], commands = [] }: CommandSpec): readonly string[] => [
    ...withPlan(options).flatMap(([flags]) => (flags.split(/,? /).includes(option) ? flags : [])),
    ...commands.flatMap(flagsIn),
  ];
  const own = FAMILIES.get(first);
  const found = own === undefined ? [] : flagsIn(own());
  const all = found.length > 0 ? found : [...FAMILIES.values()].flatMap((each) => flagsIn(each()));
  return option.startsWith("--") && all.some((flags) => flags.includes(`${option} <`));
}

/** Runs one command line, without the program's name, and returns the exit code. */
export async function runProgram(args: readonly string[], given: Session): Promise<number> {
  const session = withoutGivenSecrets(given, args);
  try {
    const { file, words } = readWords(args);
    const program = buildProgram({ ...session, file, runProgram }, words[0]);
    await program.parseAsync([...words], { from: "user" });
    return EXIT.done;
  } catch (error) {
    return report(error, session);
  }
}

/** The words for the option parser, in the current syntax, and the file of `-f`. */
export function readWords(args: readonly string[]) {
  const { file, others } = takeFile(args);
  refuseElsewhere(others);
  return { file, words: arrangeWords(modernWords(arrangeFullHelp(others)), needsValue) };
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
      fail: (line) => printError(terminal, withoutSecrets(line, secrets)),
    },
  };
}

/**
 * Builds the tree of commands, for one run or for tests that inspect it. If `first` names a family,
 * only that family is built, because building all of them would slow every command down.
 */
export function buildProgram(given: Session, first?: string): Command {
  const { terminal } = given;
  const program = new Command(PROGRAM);
  program.hook("preAction", (_program, command) => {
    const call = new Call(given, command.optsWithGlobals());
    if (isFormatIdle(command, call)) {
      terminal.err("Warning: --output-format json: only applies to a plan; add --plan");
    }
    if (given.file !== undefined) refuseForFile(given.file, wordsOf(command), call);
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
  const one = FAMILIES.get(first ?? "");
  // With a command, a global `-V` would print the version instead of running it: `verify -V`.
  if (one === undefined) {
    program.version(RELEASE, "-V, --version");
    // Both are taken out of the command line before it comes here.
    program.option("--host <name>", "run the command on the named host, using your own ssh");
    program.option("-f <file>", "apply the command to this CIB file instead of the cluster");
  }
  const open = (options: Options) => planningCall(given, options);
  for (const [heading, group] of Object.entries(GROUPS)) {
    program.commandsGroup(heading);
    for (const family of Object.values(group))
      if (one === undefined || family === one) addCommand(program, family(), open);
  }
  return program;
}

/** Prints the error that ended a command and returns its exit code. Rethrows unexpected errors. */
export function report(error: unknown, { terminal }: Session): number {
  if (error instanceof CtlError) {
    const lines = error.lines.map((line) => visibleLine(line));
    const told: CommandError = { code: error instanceof NoAccessError ? "no-access" : "", lines };
    if (process.env[ERRORS_AS_JSON] !== undefined) terminal.err(JSON.stringify(told));
    else for (const line of lines) printError(terminal, line);
    return error.exitCode;
  }
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return EXIT.done;
    // The parser puts a hint to the intended word on a line of its own.
    printError(terminal, error.message.replace(/^error: /, "").replace(/\s*\n\s*/g, " "));
    return EXIT.refused;
  }
  const code = systemCode(error);
  if (code === "" || !(error instanceof Error)) throw error;
  const { message, exitCode } = systemFailure(code, error.message);
  printError(terminal, message);
  return exitCode;
}
