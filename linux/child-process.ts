/** Child processes of the agents: no shell, bounded output, ended as a whole group. */

import { type ChildProcess, spawn } from "node:child_process";
import { constants } from "node:os";
import type { Readable } from "node:stream";
import { messageOf } from "../base/index.ts";
import type { CommandResult, RunOptions } from "./command-result.ts";
import { runInShell } from "./query-shell.ts";

/** Output kept of each stream; the rest is read and dropped, so that the child never blocks. */
const OUTPUT_MAX_BYTES = 64 * 1024;
/** Longest wait for the pipes to close: a daemon left behind by the command may hold them. */
const DRAIN_MAX_MS = 50;
/** Longest wait for the end of a process after SIGKILL: it may still hang in the kernel. */
const KILL_WAIT_MAX_MS = 1000;
/** Folders in which programs are looked for when the environment names none. */
export const PATH_DEFAULT = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
const VARIABLES_PASSED_ON = ["PATH", "LANG", "LC_ALL", "TZ"];

/** Options of `runCommand` beside `RunOptions`: the signal that ends the command early. */
export interface CommandOptions extends RunOptions {
  readonly signal?: AbortSignal;
}

/**
 * Runs a command without a shell in its own session and process group, and settles when it has
 * ended; never throws. On timeout or abort the whole group gets SIGKILL and the result is
 * `timedOut`, which says nothing about what the command did. A death by signal N is exit status
 * 128 + N. Of the daemon's environment only PATH, language and time zone are passed on.
 */
export async function runCommand(
  command: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { input = "", signal, timeoutMs, outputBytesMax = OUTPUT_MAX_BYTES } = options;
  const words = [command, ...args];
  const fitsScript = options.isQuery === true && ![input, ...words].join().includes("\0");
  if (fitsScript && timeoutMs !== undefined && signal?.aborted !== true) {
    const environment = childEnvironment(options.environment);
    const query = { words, environment, input, timeoutMs, outputBytesMax, signal };
    const result = await runInShell(query);
    if (result !== null) return result;
  }
  return spawnCommand(command, args, options);
}

async function spawnCommand(
  command: string,
  args: readonly string[],
  options: CommandOptions,
): Promise<CommandResult> {
  const { input, signal, timeoutMs } = options;
  if (signal?.aborted === true) return { kind: "timedOut", stdout: "", stderr: "" };
  if (args.some((text) => text.includes("\0"))) {
    return {
      kind: "notSpawned",
      reason: "an argument contains a zero byte, which cannot be passed to a program",
    };
  }
  let child: ChildProcess;
  try {
    child = spawn(command, args, {
      detached: true,
      stdio: [input === undefined ? "ignore" : "pipe", "pipe", "pipe"],
      env: childEnvironment(options.environment),
    });
  } catch (error) {
    return { kind: "notSpawned", reason: messageOf(error) };
  }
  const failed = new Promise<Error>((resolve) => child.on("error", resolve));
  if (child.pid === undefined) return { kind: "notSpawned", reason: (await failed).message };
  // A command need not read its input.
  child.stdin?.on("error", () => {}).end(input);
  const stdout = collect(child.stdout, options.outputBytesMax);
  const stderr = collect(child.stderr);
  const closePipes = (): void => {
    child.stdout?.destroy();
    child.stderr?.destroy();
  };
  let draining: NodeJS.Timeout | undefined;
  child.once("exit", () => {
    // After a pause of this process, timers fire before I/O. `setImmediate` lets the pipes be read
    // before they are closed.
    draining = setTimeout(() => setImmediate(closePipes), DRAIN_MAX_MS).unref();
  });
  const killing = killWhenDue(child, signal, timeoutMs);
  await Promise.race([new Promise((resolve) => child.once("close", resolve)), killing.hasFailed]);
  clearTimeout(draining);
  killing.stop();
  closePipes();
  const output = { stdout: stdout.text(), stderr: stderr.text() };
  if (killing.wasKilled()) return { kind: "timedOut", ...output };
  return {
    kind: "exited",
    status: child.exitCode ?? 128 + signalNumber(child.signalCode),
    ...output,
  };
}

/**
 * Starts a command without waiting for it; `onFailure` gets the reason if it could not be started.
 */
export function startDetached(
  command: string,
  args: readonly string[],
  onFailure: (reason: string) => void,
): void {
  try {
    const child = spawn(command, args, {
      detached: true,
      stdio: "ignore",
      env: childEnvironment(),
    });
    child.on("error", (error) => onFailure(error.message));
    child.unref();
  } catch (error) {
    onFailure(messageOf(error));
  }
}

/** Waits; never rejects; resolves early when the signal is aborted. */
export function waitMs(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) return resolve();
    const done = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal?.addEventListener("abort", done, { once: true });
  });
}

/** Kills the child's group at its time limit or when it is aborted, whichever comes first. */
function killWhenDue(child: Child, signal: AbortSignal | undefined, timeoutMs: number | undefined) {
  let wasKilled = false;
  let waiting: NodeJS.Timeout | undefined;
  let giveUp = (): void => {};
  const hasFailed = new Promise<undefined>((resolve) => {
    giveUp = () => resolve(undefined);
  });
  const kill = (): void => {
    wasKilled = true;
    killGroup(child);
    waiting = setTimeout(giveUp, KILL_WAIT_MAX_MS);
  };
  const timer = timeoutMs === undefined ? undefined : setTimeout(kill, timeoutMs);
  signal?.addEventListener("abort", kill, { once: true });
  return {
    wasKilled: () => wasKilled,
    /** Resolves when the group was killed and still has not ended. */
    hasFailed,
    stop: () => {
      clearTimeout(timer);
      clearTimeout(waiting);
      signal?.removeEventListener("abort", kill);
    },
  };
}

interface Child {
  readonly pid?: number | undefined;
  kill(signal: NodeJS.Signals): boolean;
}

function killGroup(child: Child): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, "SIGKILL");
  } catch {
    child.kill("SIGKILL"); // Between fork and setsid there is no group of its own yet.
  }
}

function collect(stream: Readable | null, bytesMax = OUTPUT_MAX_BYTES): { text(): string } {
  const chunks: Buffer[] = [];
  let size = 0;
  stream?.on("data", (chunk: Buffer) => {
    const kept = chunk.subarray(0, bytesMax - size);
    if (kept.length > 0) chunks.push(kept);
    size += kept.length;
  });
  stream?.on("error", () => {}); // The exit status is the result.
  return { text: () => Buffer.concat(chunks).toString("utf8") };
}

function signalNumber(signal: NodeJS.Signals | null): number {
  return signal === null ? 0 : constants.signals[signal];
}

/** The environment of children: only PATH, language and time zone, plus `added`. */
export function childEnvironment(
  added: Readonly<Record<string, string>> = {},
): Record<string, string> {
  const base: Record<string, string> = { PATH: PATH_DEFAULT };
  for (const name of VARIABLES_PASSED_ON) {
    const value = process.env[name];
    if (value !== undefined) base[name] = value;
  }
  return { ...base, ...added };
}
