/** The options and the outcome of a command that runs as a child process. */

/** The limits, environment and input of one command. */
export interface RunOptions {
  readonly timeoutMs?: number;
  readonly environment?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** Standard output that is kept, where the usual 64 KiB are too little. */
  readonly outputBytesMax?: number;
  /**
   * True for a routine check that changes nothing and leaves no process behind. With a time limit
   * it is started by a running shell, which is cheaper. It may then run twice.
   */
  readonly isQuery?: boolean;
}

/** The outcome of a child process. `timedOut` and `notSpawned` say nothing about what it did. */
export type CommandResult =
  | {
      readonly kind: "exited";
      readonly status: number;
      readonly stdout: string;
      readonly stderr: string;
    }
  | { readonly kind: "timedOut"; readonly stdout: string; readonly stderr: string }
  | { readonly kind: "notSpawned"; readonly reason: string };

/** True for a command that exited with status 0. */
export function isDone(
  result: CommandResult,
): result is Extract<CommandResult, { kind: "exited" }> & { readonly status: 0 } {
  return result.kind === "exited" && result.status === 0;
}

/** Describes the outcome of a command, with its own message if it printed one. */
export function describeResult(result: CommandResult): string {
  if (result.kind === "notSpawned") return result.reason;
  if (result.kind === "timedOut") return "did not finish in time";
  const message = result.stderr.trim() || result.stdout.trim().split("\n").at(-2) || "";
  return `${message} (status ${result.status})`.trim();
}
