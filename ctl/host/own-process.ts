/**
 * The process of `lbctl`: its signals, the files that it may use, and the programs that it starts.
 */

import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { accessSync } from "node:fs";
import { constants } from "node:os";

// Signals that this process gets, and files that it may use.

/** Ctrl-C, a request to end, and a terminal that is gone. */
export const ENDING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Handles the first of each of these signals; the returned function cancels that. */
export function onSignals(signals: readonly NodeJS.Signals[], handle: NodeJS.SignalsListener) {
  for (const signal of signals) process.once(signal, handle);
  return (): void => {
    for (const signal of signals) process.off(signal, handle);
  };
}

/** `mode` is one of `fs.constants`, such as `X_OK`. */
export function mayAccess(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

// The programs that `lbctl` starts and does not read: in the background, or at the terminal.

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
