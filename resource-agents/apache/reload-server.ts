import { OCF_STATUS } from "../../base/index.ts";
import { failed, type ResourceAgentResult, SUCCEEDED } from "../contract.ts";
import {
  findSocketOwners,
  isInTheWay,
  type ListeningSocket,
  plainAddress,
  readListening,
  showHostPort,
} from "../host-checks/index.ts";
import { findComplaint, type LogMark, markLog, readSince } from "../server-process/log-mark.ts";
import { isAlive, type ServerProcess } from "../server-process/processes/find-processes.ts";
import { askToReload } from "../server-process/server-unit.ts";
import { explainEnd } from "../server-process/start-until-serving.ts";
import { type Listen, toWantedPort } from "./config-facts.ts";
import { findServerProcesses, readServerProcess } from "./processes.ts";
import { explainListenFaults, findConfigFaults, problemsOf } from "./readiness/find-faults.ts";
import type { RunConfig } from "./run-config.ts";
import type { Server } from "./server.ts";
import { testConfig } from "./start-server.ts";

/**
 * The parent checks for the signal at least once a second, and ends within another second if it
 * cannot use the new configuration (seen: 1.0 to 2.0 s). A parent that is still alive after this
 * time has reloaded, even if parked requests keep it from starting a new worker.
 */
const SETTLE_MAX_MS = 5000;
const POLL_MS = 20;

/**
 * Makes the running server read its files again: a graceful restart, in which no request is cut
 * off. Faults that would end the server are looked for first; with any of them the old
 * configuration stays.
 */
export async function reloadServer(
  server: Server,
  parent: ServerProcess,
): Promise<ResourceAgentResult> {
  if (server.isLate) return failed(OCF_STATUS.error, `not reloaded: ${server.problem}`);
  const refusal = server.problem ?? (await testConfig(server));
  if (refusal !== null) return failed(OCF_STATUS.notInstalled, refusal);
  if (server.config !== null) {
    const faults = problemsOf(findConfigFaults(server.config, Date.now()));
    if (faults !== null) return failed(OCF_STATUS.notInstalled, `not reloaded: ${faults}`);
    const inTheWay = explainListens(server, server.config);
    if (inTheWay !== null) return failed(OCF_STATUS.error, `not reloaded: ${inTheWay}`);
  }
  const before = new Set(workersOf(server, parent));
  const log = markLog(server.config?.errorLog ?? null);
  const unheard = await askToReload(server.context, parent, "SIGUSR1");
  if (unheard !== null) return failed(OCF_STATUS.error, unheard);
  return untilReloaded(server, parent, before, log);
}

/** Waits for a new worker, which starts only after the new configuration has been loaded. */
async function untilReloaded(
  server: Server,
  parent: ServerProcess,
  before: ReadonlySet<number>,
  log: LogMark | null,
): Promise<ResourceAgentResult> {
  const { context } = server;
  const endsAt = performance.now() + Math.min(SETTLE_MAX_MS, context.timeoutMs / 2);
  for (;;) {
    if (!isAlive(parent)) {
      const words = findComplaint(readSince(log));
      return failed(OCF_STATUS.error, explainEnd("httpd", "its reload", words));
    }
    if (workersOf(server, parent).some((pid) => !before.has(pid))) return SUCCEEDED;
    if (context.signal.aborted || performance.now() >= endsAt) break;
    await context.wait(POLL_MS);
  }
  context.log("httpd: reloaded, all workers are still serving earlier requests");
  return SUCCEEDED;
}

function workersOf({ settings }: Server, parent: ServerProcess): number[] {
  return findServerProcesses(settings)
    .others.filter(({ parentPid }) => parentPid === parent.pid)
    .map(({ pid }) => pid);
}

/** Explains why the running server could not open the new ports, which would end it; or null. */
function explainListens({ settings }: Server, config: RunConfig): string | null {
  const faults = explainListenFaults(config, settings);
  if (faults !== null) return faults;
  const sockets = readListening();
  const isOwn = (pid: number): boolean => readServerProcess(pid, settings) !== null;
  const held = config.facts.listens.flatMap((listen) =>
    sockets
      .filter((socket) => isInTheWay(socket, toWantedPort(listen)))
      .filter((socket) => !isSame(socket, listen.host))
      .filter(({ inode }) => findSocketOwners(inode).some(({ pid }) => isOwn(pid)))
      .map(
        ({ ip }) =>
          `Listen ${showListen(listen)}: the server has it open on ${ip}, expected a restart`,
      ),
  );
  return held[0] ?? null;
}

function isSame(socket: ListeningSocket, host: string | null): boolean {
  if (host === null) return socket.ip === "::" || socket.ip === "0.0.0.0";
  return socket.ip === plainAddress(host);
}

function showListen({ host, port }: Pick<Listen, "host" | "port">): string {
  return host === null ? String(port) : showHostPort(host, port);
}
