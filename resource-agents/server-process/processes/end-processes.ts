import type { ResourceAgentContext } from "../../contract.ts";
import { isAlive, type ServerProcess } from "./find-processes.ts";

/**
 * Most servers end within a few milliseconds, and a move waits for that, so polling starts fast.
 */
const QUICK_POLL_MS = 1;
const QUICK_FOR_MS = 50;
const POLL_MS = 5;

/** Part of an action's time that is kept for reporting what went wrong. */
export const RESERVE_MS = 500;

/** The time on `performance.now()` at which an action that begins now has to stop waiting. */
export function deadlineOf({ timeoutMs }: ResourceAgentContext): number {
  return performance.now() + Math.max(timeoutMs - RESERVE_MS, POLL_MS);
}

/** Waits until all the processes have ended, at most until `endsAt`. True when they have. */
export async function untilGone(
  context: ResourceAgentContext,
  processes: readonly ServerProcess[],
  endsAt: number,
): Promise<boolean> {
  const quickUntilAt = performance.now() + QUICK_FOR_MS;
  for (;;) {
    if (!processes.some(isAlive)) return true;
    if (context.signal.aborted || performance.now() >= endsAt) return false;
    await context.wait(performance.now() < quickUntilAt ? QUICK_POLL_MS : POLL_MS);
  }
}

/** Signals the processes that are still alive, never a later process with the same id. */
export function signalAll(processes: readonly ServerProcess[], signal: NodeJS.Signals): void {
  for (const process of processes) {
    if (isAlive(process)) signalOne(process.pid, signal);
  }
}

/** Signals a process that may have ended. */
export function signalOne(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It ended in between.
  }
}
