/** Runs the tools of this host that commands need: systemctl, journalctl, tar, ssh. */
import { execa, execaSync } from "execa";

/** A failure is a result, not an exception; a tool that prompts gets no input. */
const OPTIONS = { reject: false, stdin: "ignore" } as const;

interface HostCommand {
  readonly isDone: boolean;
  /** Null where it could not be run, or was ended by a signal. */
  readonly status: number | null;
  readonly stdout: string;
  /** The last line that it wrote, or why it has no status. */
  readonly said: string;
}

export function runHost(command: string, args: readonly string[]): HostCommand {
  return describeEnd(execaSync(command, args, OPTIONS));
}

/** The same, while this process goes on with its other work. */
export async function runHostMeanwhile(
  command: string,
  args: readonly string[],
): Promise<HostCommand> {
  return describeEnd(await execa(command, args, OPTIONS));
}

/** The result from execa; a command that could not be run has no output. */
interface Ended {
  readonly exitCode?: number | undefined;
  readonly stdout: string | undefined;
  readonly stderr: string | undefined;
  readonly originalMessage?: string | undefined;
  readonly shortMessage?: string | undefined;
}

function describeEnd(ended: Ended): HostCommand {
  const { exitCode, stdout = "", stderr = "", originalMessage, shortMessage = "" } = ended;
  if (exitCode === undefined) {
    return { isDone: false, status: null, stdout, said: originalMessage || shortMessage };
  }
  const last = `${stdout}\n${stderr}`.split("\n").findLast((line) => line.trim() !== "");
  const said = last?.trim() ?? `status ${exitCode}`;
  return { isDone: exitCode === 0, status: exitCode, stdout, said };
}
