import { rmSync } from "node:fs";
import { OCF_STATUS } from "../../../agent/core/base/index.ts";
import type { ResourceAgentContext, ResourceAgentResult } from "../../contract.ts";
import { signalAll, untilGone } from "./end-processes.ts";
import {
  isLiveId,
  readPidFile,
  type ServerProcess,
  type ServerProcesses,
} from "./find-processes.ts";
import { isStopped } from "./stopped-processes.ts";

/** Part of the action's time that is kept for telling what is left. */
const RESERVE_MS = 500;
/** Longest time that a server may take to end once it was told to end at once. */
const TERMINATE_MAX_MS = 3000;
/** A process that appears while the others end is caught by looking again. */
const ROUNDS_MAX = 5;

/** The way in which a server is ended: gracefully for a while, then at once, then by force. */
export interface ServerEnding {
  readonly context: ResourceAgentContext;
  readonly find: () => ServerProcesses;
  /** The signal by which the parent is told to finish its requests and end. */
  readonly gracefulSignal: NodeJS.Signals;
  /** Longest time that requests may take to finish; at most a third of the action's time. */
  readonly gracefulMs: number;
}

/**
 * Ends a server and whatever it left behind. Its parent is asked to finish, then to end at once
 * (SIGTERM), and all that remains gets SIGKILL. Workers without a parent get SIGKILL at once: it is
 * not known what they serve, and they hold the port. So does a server that was found to hang, and
 * so do processes that are stopped, which hear nothing else. Null when none of its processes is
 * left; otherwise a reason.
 */
export async function endServer(ending: ServerEnding): Promise<string | null> {
  const { context, find } = ending;
  const endsAt = performance.now() + Math.max(context.timeoutMs - RESERVE_MS, 1);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const found = find();
    const all = found.parent === null ? found.others : [found.parent, ...found.others];
    if (all.length === 0) return null;
    if (await askToEnd(ending, found, endsAt)) continue;
    signalAll(all, "SIGKILL");
    if (!(await untilGone(context, all, endsAt))) break;
  }
  const { parent, others } = find();
  const left = [...(parent === null ? [] : [parent]), ...others].map(({ pid }) => pid);
  return left.length === 0 ? null : `processes ${left.join(", ")}: still running after SIGKILL`;
}

/**
 * Before a start: ends workers without a master, which hold the ports and can be told nothing.
 * Null, or the failed stop.
 */
export async function endLeftovers(
  context: ResourceAgentContext,
  workers: readonly ServerProcess[],
  stop: () => Promise<ResourceAgentResult>,
): Promise<ResourceAgentResult | null> {
  if (workers.length === 0) return null;
  const pids = workers.map(({ pid }) => pid).join(", ");
  context.log(`processes ${pids}: left without a master, ended`);
  const result = await stop();
  return result.status === OCF_STATUS.ok ? null : result;
}

/** Removes a PID file that names a dead process; that of a foreign one is left alone. */
export function removeStalePidFile(path: string): void {
  const pid = readPidFile(path);
  if (pid !== null && !isLiveId(pid)) rmSync(path, { force: true });
}

async function askToEnd(
  { context, gracefulSignal, gracefulMs }: ServerEnding,
  { parent, others }: ServerProcesses,
  endsAt: number,
): Promise<boolean> {
  if (parent === null || context.followsHang === true || isStopped(parent)) return false;
  const all = [parent, ...others];
  const startedAt = performance.now();
  const graceMs = Math.min(gracefulMs, context.timeoutMs / 3);
  if (graceMs > 0) {
    signalAll([parent], gracefulSignal);
    signalAll(others.filter(isStopped), "SIGKILL");
    if (await untilGone(context, all, Math.min(startedAt + graceMs, endsAt))) return true;
  }
  signalAll([parent], "SIGTERM");
  signalAll(others.filter(isStopped), "SIGKILL");
  const killedAt = startedAt + graceMs + Math.min(TERMINATE_MAX_MS, context.timeoutMs / 3);
  return untilGone(context, all, Math.min(killedAt, endsAt));
}
