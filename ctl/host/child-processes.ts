/** The programs that `lbctl` starts and does not read: in the background, or at the terminal. */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { constants } from "node:os";

/** Starts a program that this one does not wait for. It may be missing. */
export function startBeside(
  program: string,
  words: readonly string[],
  options: SpawnOptions,
): ChildProcess {
  const child = spawn(program, words, options).on("error", () => {});
  child.unref();
  return child;
}

/** Starts Node.js in a session of its own, so that it outlives this command. */
export function startNode(words: readonly string[], options: SpawnOptions): ChildProcess {
  return startBeside(process.execPath, words, { detached: true, stdio: "ignore", ...options });
}

/** Runs a program to its end: the exit status as a shell gives it, or why it did not start. */
export function runToEnd(
  program: string,
  words: readonly string[],
  options: SpawnOptions,
): Promise<number | Error> {
  return new Promise((resolve) => {
    spawn(program, words, options)
      .once("error", resolve)
      .once("exit", (status, signal) =>
        resolve(status ?? 128 + constants.signals[signal ?? "SIGKILL"]),
      );
  });
}
