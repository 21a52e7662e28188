import { writeFileSync } from "node:fs";
import { renderFencing } from "../render/status/status-sections.ts";
import { printError, type Session } from "../session.ts";
import { CIBADMIN } from "./cibadmin.ts";
import { CRM_MON } from "./crm-mon/crm-mon.ts";
import { QUORUMTOOL } from "./node-tools.ts";
import {
  badUsage,
  COMMON_OPTIONS,
  type Given,
  readStatus,
  runAsWords,
  runTool,
  STATUS,
  type Tool,
  type ToolOption,
  xmlFileOf,
} from "./tool.ts";

/** The emulated release of `pcs`; programs choose their syntax by it. */
const PCS_RELEASE = "0.11.5";

/**
 * Runs a `pcs` command line as the same `lbctl` command line, except for a few commands that
 * programs use and that other tools answer here. Returns the exit status.
 */
export async function answerPcs(args: readonly string[], session: Session): Promise<number> {
  const [family = "", command = "", ...rest] = args;
  const name = `${family} ${command}`;
  if (family === "--version") return printLines([PCS_RELEASE], session);
  if (name === "cluster pcsd-status" || name === "status pcsd") return printReach(session);
  if (name === "status xml") return runTool(CRM_MON, ["--output-as=xml", ...rest], session);
  if (name === "status corosync") return runTool(QUORUMTOOL, ["-l", ...rest], session);
  if (name === "cluster cib") return printCib(rest, session);
  if (name === "cluster cib-push" && rest.some((word) => word.startsWith("scope="))) {
    return pushSection(rest, session);
  }
  const { runProgram } = await import("../program.ts");
  return runProgram(args, session);
}

function printLines(lines: readonly string[], { terminal }: Session): number {
  for (const line of lines) terminal.out(line);
  return STATUS.ok;
}

/** `cluster pcsd-status`: which nodes can be managed from here. */
async function printReach(session: Session): Promise<number> {
  const { nodes } = await session.withAgent((agent) => agent.getStatus());
  const lines = nodes.map(({ name, isOnline }) => `  ${name}: ${isOnline ? "Online" : "Offline"}`);
  return printLines(lines, session);
}

/** `cluster cib-push FILE scope=SECTION`. */
function pushSection(words: readonly string[], session: Session): Promise<number> {
  const { scopes, others } = takeScopes(words);
  const [file = "", ...more] = others.filter((word) => word !== "--config");
  return runTool(CIBADMIN, ["--replace", ...scopes, `--xml-file=${file}`, ...more], session);
}

/** The options of `cibadmin` for the words `scope=SECTION`, and the other words. */
function takeScopes(words: readonly string[]) {
  const isScope = (word: string): boolean => word.startsWith("scope=");
  return {
    scopes: words.filter(isScope).map((word) => `--${word}`),
    others: words.filter((word) => !isScope(word)),
  };
}

/** `cluster cib [FILE] [scope=SECTION | --config]`. */
function printCib(words: readonly string[], session: Session): Promise<number> {
  const { scopes, others } = takeScopes(
    words.map((word) => (word === "--config" ? "scope=configuration" : word)),
  );
  const file = others.find((word) => !word.startsWith("-"));
  const query = ["--query", ...scopes, ...others.filter((word) => word !== file)];
  if (file === undefined) return runTool(CIBADMIN, query, session);
  // The file may hold passwords.
  const data = (text: string): void => writeFileSync(file, `${text}\n`, { mode: 0o600 });
  return runTool(CIBADMIN, query, { ...session, terminal: { ...session.terminal, data } });
}

// Tools that mostly translate their options into `lbctl` commands.

const LEVELS = "use 'lbctl stonith level'";
const DEVICES = "use 'lbctl stonith create' and 'delete'";
const ONLY_TEXT: ToolOption = { flags: "--output-as <format>", instead: "text only" };

export const CRM_VERIFY: Tool = {
  name: "crm_verify",
  summary: "finds mistakes in the configuration; exits with 78 if there is an error",
  options: [
    { flags: "-L, --live-check", means: "the configuration of the cluster" },
    { flags: "-x, --xml-file <file>", means: "the one in a CIB file" },
    { flags: "-p, --xml-pipe", means: "the one on standard input" },
    { flags: "-X, --xml-text <xml>", instead: "use --xml-pipe" },
    { flags: "-S, --save-xml <file>", instead: "use 'lbctl cib export'" },
    ONLY_TEXT,
    ...COMMON_OPTIONS,
  ],
  run: async (session, given) => {
    const file = xmlFileOf(given);
    if (file === undefined && !given.has("live-check")) {
      throw badUsage("--live-check, --xml-file or --xml-pipe is missing");
    }
    const words = ["verify", ...(file === undefined ? [] : [file])];
    let hasFailed = false;
    const fail = (line: string): void => {
      hasFailed = true;
      printError(session.terminal, line);
    };
    const terminal = { ...session.terminal, fail };
    const status = await runAsWords(words, { ...session, terminal });
    // `verify` exits with 1 for warnings, which a cluster accepts, and when it could not check.
    // Only the latter prints an error on standard error.
    if (status === STATUS.error && !hasFailed) return STATUS.ok;
    return status === STATUS.refused ? STATUS.badConfiguration : status;
  },
};

/** Options of `crm_simulate`, and their names in `lbctl simulate`. */
const SIMULATE_OPTIONS: Readonly<Record<string, string>> = {
  "node-up": "--node-up",
  "node-down": "--node-down",
  "node-fail": "--node-lost",
  quorum: "--quorum",
  "op-inject": "--fail",
  "op-fail": "--fail",
  "set-date": "--at",
};

export const CRM_SIMULATE: Tool = {
  name: "crm_simulate",
  summary: "shows what the cluster would do; changes nothing",
  options: [
    { flags: "-L, --live-check", means: "start from the live cluster (the default)" },
    { flags: "-x, --xml-file <file>", means: "start from a CIB file" },
    { flags: "-p, --xml-pipe", means: "start from standard input" },
    { flags: "-R, --run", means: "accepted: it always plans" },
    { flags: "-S, --simulate", means: "plan again until nothing is left to do" },
    { flags: "-s, --show-scores", means: "also show scores" },
    { flags: "-u, --node-up <node>", means: "assume that a node has joined" },
    { flags: "-d, --node-down <node>", means: "assume that a node has left" },
    { flags: "-f, --node-fail <node>", means: "assume that a node has disappeared" },
    {
      flags: "-q, --quorum <value>",
      means: "assume that the cluster has, or does not have, quorum",
    },
    {
      flags: "-i, --op-inject <fault>",
      means: "assume that an operation has returned this result",
    },
    { flags: "-F, --op-fail <fault>", means: "the same" },
    { flags: "-t, --set-date <time>", means: "assume a different time" },
    { flags: "-Q, --quiet", means: "accepted" },
    { flags: "-U, --show-utilization", instead: "use 'lbctl node utilization'" },
    { flags: "-D, --save-dotfile <file>", instead: "use 'lbctl simulate --output-format dot'" },
    { flags: "-O, --save-output <file>", instead: "use 'lbctl cib export'" },
    ONLY_TEXT,
    ...COMMON_OPTIONS,
  ],
  run: async (session, given) => {
    const file = xmlFileOf(given);
    const assumed = given.options.flatMap(([name, value]) => {
      const option = SIMULATE_OPTIONS[name];
      return option === undefined ? [] : [`${option}=${value}`];
    });
    const shown = given.has("show-scores") ? ["--scores"] : [];
    const steps = given.has("simulate") ? ["--steps"] : [];
    const files = file === undefined ? [] : [file];
    return runAsWords(["simulate", ...files, ...assumed, ...shown, ...steps], session);
  },
};

export const STONITH_ADMIN: Tool = {
  name: "stonith_admin",
  summary: "fences nodes, and shows devices and the fencing history",
  helpFlags: "-?, --help",
  options: [
    { flags: "-F, --fence <node>", as: "stonith fence {fence} --off" },
    { flags: "-B, --reboot <node>", as: "stonith fence {reboot}" },
    { flags: "-C, --confirm <node>", as: "stonith confirm {confirm}" },
    { flags: "-H, --history <node>", means: "the fencing history of a node; `*` is every node" },
    { flags: "-h, --last <node>", means: "the last fencing of a node" },
    { flags: "-L, --list-registered", means: "all fence devices" },
    { flags: "-l, --list <node>", means: "the same: each device is asked for the nodes it knows" },
    { flags: "-Q, --query <device>", as: "stonith status {query}" },
    { flags: "-I, --list-installed", as: "stonith list" },
    { flags: "-M, --metadata", as: "stonith describe {agent}" },
    { flags: "-a, --agent <agent>", means: "the agent, with -M" },
    { flags: "-U, --unfence <node>", instead: "a node that is back is unfenced automatically" },
    { flags: "-s, --list-targets <device>", instead: "use 'lbctl stonith config'" },
    { flags: "-K, --validate", instead: "'lbctl stonith create' checks the parameters" },
    { flags: "-R, --register <device>", instead: DEVICES },
    { flags: "-D, --deregister <device>", instead: DEVICES },
    { flags: "-r, --register-level <node>", instead: LEVELS },
    { flags: "-d, --deregister-level <node>", instead: LEVELS },
    { flags: "-c, --cleanup", instead: "use 'lbctl stonith history cleanup'" },
    { flags: "-b, --broadcast", means: "accepted: both nodes share the history" },
    { flags: "-t, --timeout <seconds>", means: "accepted: each device has its own" },
    { flags: "-T, --tag <tag>", means: "accepted" },
    { flags: "-q, --quiet", means: "accepted" },
    ONLY_TEXT,
    ...COMMON_OPTIONS,
  ],
  run: showFencing,
};

async function showFencing(session: Session, given: Given): Promise<undefined> {
  const { terminal } = session;
  if (given.has("list-registered") || given.has("list")) {
    const { resources } = await readStatus(session);
    const devices = resources.filter(({ agent }) => agent.startsWith("stonith:"));
    for (const { id } of devices) terminal.out(` ${id}`);
    terminal.out(`${devices.length} fence device${devices.length === 1 ? "" : "s"} found`);
    return;
  }
  const node = given.text("history") ?? given.text("last");
  if (node === undefined) throw badUsage("no command given; see stonith_admin --help");
  const { fencings = [] } = await readStatus(session);
  const own = fencings.filter(({ target }) => node === "*" || target === node);
  const shown = given.has("last") ? own.filter(({ isOk }) => isOk).slice(0, 1) : own;
  for (const each of shown) terminal.out(renderFencing(each));
  if (given.has("history")) {
    terminal.out(`${own.length} event${own.length === 1 ? "" : "s"} found`);
  } else if (shown.length === 0) terminal.out(`Node ${node} was not fenced`);
}
