/** Runs a command line on another host with the ssh of this user, as if it were typed there. */
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { isatty } from "node:tty";
import { commandLine } from "../command-line.ts";
import { systemCode, unreachable } from "../ctl-error.ts";
import type { ThereLine } from "./find-host.ts";

/** Exit statuses of ssh itself, and of a shell that does not find a program. */
const SSH_FAILED = 255;
const NOT_FOUND = 127;
/** Tells `lbctl` there that a person can answer, though it has no terminal. */
const ANSWERS = "LBCTL_ANSWERS=yes";

/** Returns the exit status of the command. Throws one line when it could not be run there. */
export async function runThere({ host, words }: ThereLine): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "lbctl-"));
  const log = join(folder, "ssh.log");
  // The terminal's own interrupt reaches ssh too: this process waits for its end.
  const ignore = (): void => {};
  process.on("SIGINT", ignore);
  try {
    // A remote terminal serves questions, pages and Ctrl-C, but must not alter redirected output.
    const terminal = isPersonHere() && isatty(1) ? "-t" : "-T";
    const args = ["-E", log, terminal, "--", host, remoteLine(words)];
    const status = await runSsh(args, isReadingInput(words) ? "inherit" : "ignore");
    if (status === SSH_FAILED) throw unreachable(`${host}: ${lastLine(log)}`);
    if (status === NOT_FOUND) {
      throw unreachable(`${host}: lbctl is not installed, or is not in the PATH of "ssh ${host}"`);
    }
    return status;
  } finally {
    process.off("SIGINT", ignore);
    rmSync(folder, { recursive: true, force: true });
  }
}

function isPersonHere(): boolean {
  return isatty(0) && isatty(2);
}

function remoteLine(words: readonly string[]): string {
  const answers = isPersonHere() ? `${ANSWERS} ` : "";
  const line = commandLine(["lbctl", ...words]);
  return `command -v lbctl >/dev/null || exit ${NOT_FOUND}; ${answers}${line}`;
}

/** True if ssh needs standard input. Otherwise it would consume the input of a loop over hosts. */
function isReadingInput(words: readonly string[]): boolean {
  return isPersonHere() || words.some((word) => word === "-" || word.endsWith("=-"));
}

function runSsh(args: readonly string[], stdin: "inherit" | "ignore"): Promise<number> {
  const ssh = spawn("ssh", args, { stdio: [stdin, "inherit", "inherit"] });
  return new Promise((resolve, reject) => {
    ssh.once("error", (error) => {
      const isMissing = systemCode(error) === "ENOENT";
      const why = isMissing ? "is not installed on this host" : error.message;
      reject(unreachable(`--host needs ssh, which ${why}`));
    });
    ssh.once("exit", (status, signal) => {
      resolve(status ?? 128 + (signal === null ? 0 : constants.signals[signal]));
    });
  });
}

/** The reason that ssh gave, such as `connect to host ip2 port 22: No route to host`. */
function lastLine(log: string): string {
  try {
    const lines = readFileSync(log, "utf8").trim().split(/\r?\n/);
    const line = lines
      .at(-1)
      ?.replace(/^ssh: /, "")
      .trim();
    if (line !== undefined && line !== "") return `cannot connect with ssh: ${line}`;
  } catch (error) {
    // There is no log if ssh ended before it wrote anything.
    if (systemCode(error) !== "ENOENT") throw error;
  }
  return "cannot connect with ssh";
}
