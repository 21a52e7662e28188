import { rmSync } from "node:fs";
import { OCF_STATUS } from "../../base/index.ts";
import type { ResourceAgentResult } from "../contract.ts";
import { signalAll, untilGone } from "../server-process/processes/end-processes.ts";
import { endServer, type Family } from "../server-process/processes/end-server.ts";
import { allOf, isStopped } from "../server-process/processes/find-processes.ts";
import { readPidFile } from "../server-process/processes/run-files.ts";
import { prepareUnitStop } from "../server-process/server-unit.ts";
import { findServerProcesses } from "./processes.ts";
import type { Server } from "./server.ts";
import { findFittingUnit } from "./server-environment.ts";

/** Longest time that a server may take to end by itself, at most half of the action's time. */
const TERMINATE_MAX_MS = 5000;
/**
 * A worker that is just starting misses the first signal, and its parent repeats it only after 3 s.
 */
const TERMINATE_AGAIN_MS = 200;
/**
 * SIGTERM cuts requests off, but a worker waits for blocked ones (a proxied request without an
 * answer), and its parent waits for it up to 10 s.
 */
const WORKERS_KILLED_MS = 500;

/**
 * Ends the server and whatever it left behind; success only when none of its processes is alive.
 */
export async function stopServer(server: Server): Promise<ResourceAgentResult> {
  const { context, settings } = server;
  const unit = findFittingUnit(settings);
  const stopUnit = prepareUnitStop(context, () => findServerProcesses(settings), unit);
  const ended: number[] = [];
  const result = await endServer(context, {
    find: () => {
      const found = findServerProcesses(settings);
      ended.push(...allOf(found).map(({ pid }) => pid));
      return found;
    },
    stopUnit,
    askToEnd: (family, endsAt) => askToEnd(server, family, endsAt, stopUnit),
  });
  if (result.status === OCF_STATUS.ok) removeOwnPidFile(server, ended);
  return result;
}

/** Sends SIGWINCH, then SIGTERM. True when the parent and its workers have ended. */
async function askToEnd(
  server: Server,
  family: Family,
  endsAt: number,
  stopUnit: () => Promise<void>,
): Promise<boolean> {
  const { parent, workers } = family;
  const graceful = await endWorkers(server, family, endsAt);
  await stopUnit();
  if (graceful === "notAsked") return terminate(server, family, endsAt);
  // Workers that were asked once ignore a second request, so waiting longer would not help.
  signalAll([parent], "SIGTERM");
  if (graceful === "late") signalAll(workers, "SIGKILL");
  return untilGone(server.context, [parent, ...workers], parentEndsAt(server, endsAt));
}

/**
 * Asks for a graceful end: the server closes its ports at once, and each worker ends when its
 * requests are answered; idle connections do not hold it up. The parent checks on them only once a
 * second, so the workers are watched here. `late`: some had requests left when the time was over.
 */
async function endWorkers(
  server: Server,
  { parent, workers }: Family,
  endsAt: number,
): Promise<"ended" | "late" | "notAsked"> {
  const { settings, context } = server;
  const gracefulMs = Math.min(settings.gracefulMs, context.timeoutMs / 2);
  if (gracefulMs <= 0) return "notAsked";
  signalAll([parent], "SIGWINCH");
  signalAll(workers.filter(isStopped), "SIGKILL");
  const until = Math.min(performance.now() + gracefulMs, endsAt);
  return (await untilGone(server.context, workers, until)) ? "ended" : "late";
}

/** Ends the parent by SIGTERM, so that it removes its PID file, and signals workers that linger. */
async function terminate(
  server: Server,
  { parent, workers }: Family,
  endsAt: number,
): Promise<boolean> {
  const startedAt = performance.now();
  const all = [parent, ...workers];
  const parentAt = parentEndsAt(server, endsAt);
  signalAll([parent], "SIGTERM");
  for (const { afterMs, signal } of [
    { afterMs: TERMINATE_AGAIN_MS, signal: "SIGTERM" },
    { afterMs: WORKERS_KILLED_MS, signal: "SIGKILL" },
  ] as const) {
    if (await untilGone(server.context, all, Math.min(startedAt + afterMs, parentAt))) return true;
    signalAll(workers, signal);
  }
  return untilGone(server.context, all, parentAt);
}

/** The time until which the parent may end by itself, counted from now. */
function parentEndsAt({ context }: Server, endsAt: number): number {
  const graceMs = Math.min(TERMINATE_MAX_MS, context.timeoutMs / 2);
  return Math.min(performance.now() + graceMs, endsAt);
}

/** A killed server leaves its PID file; one that names any other process is left alone. */
function removeOwnPidFile({ config }: Server, ended: readonly number[]): void {
  if (config === null || config.pidFile === null) return;
  const pid = readPidFile(config.pidFile);
  if (pid !== null && ended.includes(pid)) rmSync(config.pidFile, { force: true });
}
