/** Runs `lbctl` in this process with an agent that answers what a test says. */
import { emptyCib } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../../ctl/agent-client/connect.ts";
import { answerAs } from "../../../ctl/pacemaker-tools/index.ts";
import { runProgram } from "../../../ctl/program.ts";
import type { Session, Terminal } from "../../../ctl/session.ts";
import { type Outlet, openTerminal } from "../../../ctl/terminal/terminal.ts";
import { EXAMPLE_STATUS } from "./example-status.ts";
import { ownPaths } from "./own-paths.ts";

/** The output of a run, and how it ended. */
export interface Printed {
  readonly exitCode: number;
  readonly out: string;
  readonly err: string;
}

export const NOBODY: AgentClient = {
  getRelease: async () => "0.1.0",
  getStatus: async () => EXAMPLE_STATUS,
  getCib: async () => emptyCib(EXAMPLE_STATUS.nodes.map(({ name }) => name)),
  apply: async () => ({ cibVersion: "0.1.0", notes: [], savedOn: [], decisions: [], input: null }),
  runCommand: async () => [],
  readFiles: async () => [],
  query: async () => "[]",
  drill: async () => "over",
  inspectNow: async () => {},
  fence: async () => [],
  listEvents: async () => ({ events: [], hasMore: false }),
  stepAside: async () => ({ phase: "aside", reason: "", text: "", connections: 0 }),
  testAlerts: async () => [],
  watchStatus: async () => {},
  close: () => {},
};

/** One command line; words with blanks are given as a list. `ask` stands for a person. */
export async function runWithAgent(
  line: string | readonly string[],
  agent: Partial<AgentClient>,
  environment: NodeJS.ProcessEnv = {},
  ask?: Terminal["ask"],
): Promise<Printed> {
  return printedBy(line, { agent, environment, ask }, runProgram);
}

/** The same on a screen of 80 columns and 24 rows. */
export function runOnScreen(line: string, agent: Partial<AgentClient>): Promise<Printed> {
  const screen = { isTTY: true, columns: 80, rows: 24 };
  return printedBy(line, { agent, environment: {}, ask: undefined, screen }, runProgram);
}

/** The same for `lbctl as`: the line begins with the name of another command. */
export function answerWithAgent(
  line: string | readonly string[],
  agent: Partial<AgentClient>,
): Promise<Printed> {
  return printedBy(line, { agent, environment: {}, ask: undefined }, answerAs);
}

async function printedBy(
  line: string | readonly string[],
  given: {
    readonly agent: Partial<AgentClient>;
    readonly environment: NodeJS.ProcessEnv;
    readonly ask: Terminal["ask"] | undefined;
    readonly screen?: Omit<Outlet, "write">;
  },
  program: (words: readonly string[], session: Session) => Promise<number>,
): Promise<Printed> {
  const { agent, environment, ask, screen } = given;
  const [out, err]: [string[], string[]] = [[], []];
  const words = typeof line === "string" ? line.split(" ") : line;
  const exitCode = await program(words, {
    paths: ownPaths(environment),
    terminal: {
      ...openTerminal({ ...screen, ...outletTo(out) }, { ...screen, ...outletTo(err) }),
      ...(ask === undefined ? {} : { ask }),
    },
    withAgent: (use) => use({ ...NOBODY, ...agent }),
  });
  return { exitCode, out: out.join("").trimEnd(), err: err.join("").trimEnd() };
}

/** A pipe rather than a screen. */
function outletTo(written: string[]): Outlet {
  return { write: (text) => written.push(text) };
}
