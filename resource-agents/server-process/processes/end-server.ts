import { OCF_STATUS } from "../../../base/index.ts";
import {
  failed,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../contract.ts";
import {
  allOf,
  isAlive,
  isStopped,
  removeStalePidFile,
  type ServerProcess,
  type ServerProcesses,
} from "./find-processes.ts";

/** Longest time that a server may take to end after SIGTERM. */
const TERMINATE_MAX_MS = 3000;
/** A process that appears while the others end is caught in the next round. */
const ROUNDS_MAX = 5;

/** A parent process that reacts to signals, and its workers. */
export interface Family {
  readonly parent: ServerProcess;
  readonly workers: readonly ServerProcess[];
}

export interface ServerEnding {
  readonly find: () => ServerProcesses;
  /** Keeps systemd from starting it again, and may cut its requests. May be called repeatedly. */
  readonly stopUnit: () => Promise<void>;
  /** Signals the family and waits, at most until `endsAt`. True when all of it has ended. */
  readonly askToEnd: (family: Family, endsAt: number) => Promise<boolean>;
}

/**
 * Ends a server and whatever it left behind; succeeds only when none of its processes is left. The
 * server is asked to end, and all that remains gets SIGKILL. SIGKILL comes at once for workers
 * without a parent (they hold the port, and nothing is known of what they serve), for a server that
 * was found to hang, and for a parent that is stopped, which reacts to no other signal.
 */
export async function endServer(
  context: ResourceAgentContext,
  { find, stopUnit, askToEnd }: ServerEnding,
): Promise<ResourceAgentResult> {
  const endsAt = deadlineOf(context);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const found = find();
    const { parent, others: workers } = found;
    const all = allOf(found);
    const canBeAsked = parent !== null && context.followsHang !== true && !isStopped(parent);
    const hasEnded = canBeAsked && (await askToEnd({ parent, workers }, endsAt));
    await stopUnit();
    if (all.length === 0) return SUCCEEDED;
    if (hasEnded) continue;
    signalAll(all, "SIGKILL");
    if (!(await untilGone(context, all, endsAt))) break;
  }
  const left = allOf(find()).map(({ pid }) => pid);
  if (left.length === 0) return SUCCEEDED;
  return failed(OCF_STATUS.error, `processes ${left.join(", ")}: still running after SIGKILL`);
}

/** A server with a master process, such as nginx or HAProxy. */
export interface MasterEnding extends Pick<ServerEnding, "find" | "stopUnit"> {
  /** The signal that tells the master to finish its requests and end. */
  readonly gracefulSignal: NodeJS.Signals;
  /** Longest time that requests may take to finish; at most a third of the action's time. */
  readonly gracefulMs: number;
  readonly pidFile: string;
}

/**
 * Ends such a server by the graceful signal, then SIGTERM, then SIGKILL, and removes the PID file
 * if the server left it behind. Workers that are stopped get SIGKILL at once.
 */
export async function endMaster(
  context: ResourceAgentContext,
  { find, stopUnit, gracefulSignal, gracefulMs, pidFile }: MasterEnding,
): Promise<ResourceAgentResult> {
  const askToEnd = async ({ parent, workers }: Family, endsAt: number): Promise<boolean> => {
    const all = [parent, ...workers];
    const startedAt = performance.now();
    const graceMs = Math.min(gracefulMs, context.timeoutMs / 3);
    if (graceMs > 0) {
      signalAll([parent], gracefulSignal);
      signalAll(workers.filter(isStopped), "SIGKILL");
      if (await untilGone(context, all, Math.min(startedAt + graceMs, endsAt))) return true;
    }
    await stopUnit();
    signalAll([parent], "SIGTERM");
    signalAll(workers.filter(isStopped), "SIGKILL");
    const killedAt = startedAt + graceMs + Math.min(TERMINATE_MAX_MS, context.timeoutMs / 3);
    return untilGone(context, all, Math.min(killedAt, endsAt));
  };
  const result = await endServer(context, { find, stopUnit, askToEnd });
  if (result.status === OCF_STATUS.ok) removeStalePidFile(pidFile);
  return result;
}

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
