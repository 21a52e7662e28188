/** Everything that a command works with: the terminal, this host's paths, the agent on request. */
import { readlinkSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { withoutSecret } from "../base/index.ts";
import type { AgentClient } from "./agent-client/connect.ts";
import { findAgent } from "./agent-client/find-agent.ts";
import { commandLine } from "./command-line.ts";
import { type Paths, readPaths } from "./paths.ts";
import { TYPED_WORDS } from "./program-name.ts";
import type { ShownLine } from "./render/shown-line.ts";

/** The output of a command. Each text has one or more lines. */
export interface Terminal {
  /** Text for people, wrapped on a screen. Control characters are escaped, even in a pipe. */
  out(text: string): void;
  /** Shows lines on a screen, wrapped and in colour; absent where there is none. */
  page?(lines: readonly ShownLine[]): void;
  /** For programs, and for texts that are read back: byte for byte, except on a screen. */
  data(text: string): void;
  /** Like `out`, but to standard error. */
  err(text: string): void;
  /** Takes each line of the error that ends a command; absent: `err` prints it after `Error: `. */
  readonly fail?: (line: string) => void;
  /** True for a screen on which a page can be redrawn. */
  readonly isDrawable?: boolean;
  /** Asks a person and waits: true for yes. Absent where no person can answer. */
  ask?(question: string): Promise<boolean>;
}

export function printError(terminal: Terminal, line: string): void {
  if (terminal.fail === undefined) terminal.err(`Error: ${line}`);
  else terminal.fail(line);
}

/** One run of `lbctl`. */
export interface Session {
  /** CIB file that commands change in place of the cluster; left out: they change the cluster. */
  readonly file?: string | undefined;
  readonly paths: Paths;
  readonly terminal: Terminal;
  /** Runs another command line of `lbctl` in this process, and returns its exit code. */
  readonly runProgram?: ((args: readonly string[], given: Session) => Promise<number>) | undefined;
  /** Connects to the agent of this host for as long as `use` runs. Throws `CtlError`. */
  withAgent<Result>(use: (agent: AgentClient) => Promise<Result>): Promise<Result>;
}

/**
 * The session of this process. gRPC is loaded by the first command that needs the agent. `step`: a
 * command that the typed one runs by itself, as `init` does.
 */
export function openSession(terminal: Terminal, step?: readonly string[]): Session {
  const paths = readPaths(process.env);
  return {
    paths,
    terminal,
    withAgent: async (use) => {
      // The socket is probed while gRPC loads.
      const finding = findAgent(paths.socket);
      const { connectAgent } = await import("./agent-client/connect.ts");
      const by = whoAsks(step === undefined ? "lbctl" : nameTyped());
      const command = commandLine((step ?? TYPED_WORDS).map(withoutSecret));
      const person = { by, command, terminal: terminalName() };
      const agent = await connectAgent(paths, person, await finding);
      try {
        return await use(agent);
      } finally {
        agent.close();
      }
    },
  };
}

/** The user and this host, in the form that the cluster's events use. */
export function whoAsks(via = "lbctl"): string {
  return `${userName()} via ${via} on ${hostname()}`;
}

/** The typed command without its options and values, such as `lbctl cluster destroy`. */
function nameTyped(): string {
  const [, name = "command"] =
    /(?:^| )([a-z]+(?: [a-z]+)?)(?= |$)/.exec(TYPED_WORDS.slice(1).join(" ")) ?? [];
  return `lbctl ${name}`;
}

/** The terminal that the command was typed on, `pts/0`; "": none. */
function terminalName(): string {
  try {
    return /^\/dev\/(pts\/\d+|tty\w+|console)$/.exec(readlinkSync("/proc/self/fd/0"))?.[1] ?? "";
  } catch {
    return ""; // Closed.
  }
}

function userName(): string {
  const sudoer = process.env["SUDO_USER"];
  if (sudoer !== undefined && sudoer !== "") return sudoer;
  try {
    return userInfo().username;
  } catch {
    // A user without an entry in the user database.
    return `uid ${process.getuid?.() ?? "unknown"}`;
  }
}
