/** The CPU priority of a daemon. */

import { readFile, writeFile } from "node:fs/promises";
import { runCommand } from "../../linux/child-process.ts";
import { makeUrgent } from "../../linux/helper-process.ts";

const COMMAND_MAX_MS = 5000;
/**
 * The niceness of this session: some kernels share the processor among sessions first, and only
 * then among processes.
 */
const SESSION_FILE = "/proc/self/autogroup";
const SESSION_NICENESS = "-10";

/**
 * Raises the CPU priority of this process. Its children do not inherit that: a server, which has a
 * session of its own, must not starve its neighbours. Returns whether it worked: an older `chrt`
 * refuses, and then only the session's priority is raised.
 */
export async function raisePriority(): Promise<boolean> {
  // Not every kernel has it; without it all processes are compared with each other.
  await raiseOwnSession().catch(() => {});
  const words = ["--reset-on-fork", "--other", "--pid", "0", String(process.pid)];
  const result = await runCommand("chrt", words, { timeoutMs: COMMAND_MAX_MS });
  return result.kind === "exited" && result.status === 0 && makeUrgent(process);
}

/** A session that somebody else leads, such as a person's shell, would stay raised for good. */
async function raiseOwnSession(): Promise<void> {
  const status = await readFile("/proc/self/status", "utf8");
  // The last number is the one of this process's own namespace.
  const leader = /^NSsid:.*\s(\d+)$/m.exec(status)?.[1];
  if (leader === String(process.pid)) await writeFile(SESSION_FILE, SESSION_NICENESS);
}
