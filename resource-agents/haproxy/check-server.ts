/** Checks and reloads a running HAProxy. */

import { rename, rm, writeFile } from "node:fs/promises";
import { messageOf, OCF_STATUS, oneLine } from "../../base/index.ts";
import { explainClosed, isReachedHere } from "../../linux/host-checks/index.ts";
import { type Answer, checkPage, fetchOptions, originOf } from "../../linux/web-checks/index.ts";
import { type DeepFinding, failed, type ResourceAgentResult, SUCCEEDED } from "../contract.ts";
import { reloadedBut } from "../server-process/complaints.ts";
import {
  hasDeepChecks,
  readWebChecks,
  type WebChecksResult,
} from "../server-process/deep-checks/read-web-checks.ts";
import { findDeepHere, runChecksUntil } from "../server-process/deep-checks/run-web-checks.ts";
import type { ReloadLook } from "../server-process/master-agent.ts";
import { findProcessAge, type ServerProcess } from "../server-process/processes/find-processes.ts";
import { askWorker, listProcesses, parsePeers, readAlerts } from "./ask-haproxy.ts";
import {
  explainListening,
  findHaproxyProcesses,
  findMaster,
  type HaproxyServer,
  prepareStart,
} from "./server.ts";

/** Longest time for which a request is repeated because of a reload. */
const RELOAD_MAX_MS = 5000;
const ASK_AGAIN_MS = 5;
const INFO = /^Name: /m;
const STOPPING = /^Stopping: 1$/m;

/** Null when the worker answers as it should; otherwise what came instead. */
export async function explainServing(server: HaproxyServer): Promise<string | null> {
  const { settings, config } = server;
  const options = fetchOptions(server.context);
  if (settings.statusUrl !== null)
    return checkPage(settings.statusUrl, settings.testRegex, options);
  const answer = await askForInfo(server);
  if (answer !== null) {
    if (answer.kind === "failed") return `stats socket: ${answer.reason}`;
    return explainInfo(answer.text);
  }
  if (config.monitorUrl !== null && isReachedHere(config.monitorUrl.hostname)) {
    return checkPage(config.monitorUrl, null, options);
  }
  // If no socket can be reached from this host, the process has to suffice.
  const bind = config.binds.find(({ host }) => host === null || isReachedHere(host));
  return bind === undefined ? null : explainClosed(bind.port);
}

/** The monitor of check level 10; without any deep check configured there is nothing to fail. */
export async function checkDeep(
  server: HaproxyServer,
  endsAt: number,
): Promise<ResourceAgentResult> {
  const read = readChecks(server);
  return read === null ? SUCCEEDED : runChecksUntil(read, fetchOptions(server.context), { endsAt });
}

/** Finds the deep checks that fail on this host, whether the server runs here or not. */
export function findHaproxyDeep(server: HaproxyServer): Promise<DeepFinding> {
  const read = readChecks(server);
  return findDeepHere(server.context, {
    isRunning: findMaster(server.settings) !== null,
    checks: read?.kind === "checks" ? read.checks : [],
    explainServing: () => explainServing(server),
    runChecks: (endsAt) => checkDeep(server, endsAt),
    findGroups: async () => server.config.backendGroups,
  });
}

function readChecks(server: HaproxyServer): WebChecksResult | null {
  const { deepChecks } = server.settings;
  return hasDeepChecks(deepChecks) ? readWebChecks({ ...deepChecks, base: baseUrl(server) }) : null;
}

/**
 * Anybody may reload the server meanwhile. Then the master drops its connections, has no socket
 * while it reads its files, and stops the worker that it has just named.
 */
async function askForInfo(server: HaproxyServer): Promise<Answer | null> {
  const { context, settings } = server;
  const endsAt = performance.now() + Math.min(RELOAD_MAX_MS, context.timeoutMs / 4);
  for (let wasStopping = false; ; await context.wait(ASK_AGAIN_MS)) {
    const answer = await askWorker(server, "show info");
    const text = answer?.kind === "answered" ? answer.text : "";
    const isStopping = STOPPING.test(text);
    if (answer === null || (isStopping ? wasStopping : INFO.test(text))) return answer;
    const mayBeReload = isStopping || settings.statsSocket === null;
    const isOver = context.signal.aborted || performance.now() >= endsAt;
    if (!mayBeReload || isOver || findMaster(settings) === null) return answer;
    wasStopping = isStopping;
  }
}

function explainInfo(text: string): string | null {
  if (!INFO.test(text)) {
    const start = oneLine(text, 60);
    return `stats socket: answered "${start}" to show info, expected Name: HAProxy`;
  }
  return STOPPING.test(text) ? "stats socket: the worker is stopping" : null;
}

/** The base of an address without a host: the first place where the server listens. */
function baseUrl({ settings, config }: HaproxyServer): URL {
  const [bind] = config.binds;
  if (bind === undefined) return settings.statusUrl ?? new URL("http://127.0.0.1/");
  return new URL(originOf(bind.host ?? "127.0.0.1", bind));
}

const NOT_RELOADED = "haproxy did not reload";
const PEERS_POLL_MS = 100;
/** Part of the action's time that is kept for the reload itself while peers are waited for. */
const RELOAD_MS = 5000;
/** Time in which a new worker must pass the monitor's check, even on a busy host. */
const SERVES_WITHIN_MS = 3000;

/**
 * Waits until the server has learnt from its peers, and saves the state of the backends to the
 * configured file. The reload is over when a new worker serves.
 */
export async function prepareReload(
  server: HaproxyServer,
  _master: ServerProcess,
  endsAt: number,
): Promise<ReloadLook> {
  await prepareStart(server); // A new stats socket may need a folder.
  await waitForPeers(server, endsAt - RELOAD_MS);
  await keepState(server);
  const old = new Set(await workersOf(server));
  const fail = (why: string) => failed(OCF_STATUS.error, explainListening(server, why));
  let problem = `${NOT_RELOADED}: the old worker still serves`;
  let failsAt = Number.POSITIVE_INFINITY;
  return async () => {
    const list = await listProcesses(server);
    if (list !== null && list.failedReloads > 0 && list.workers.every((pid) => old.has(pid))) {
      const why = "its master could not use the configuration, and keeps the old worker";
      const alerts = await readAlerts(server);
      return fail(`${NOT_RELOADED}: ${why}${alerts === "" ? "" : `: ${alerts}`}`);
    }
    const workers = list?.workers ?? (await workersOf(server));
    if (workers.some((pid) => !old.has(pid))) {
      const explained = await explainServing(server);
      if (explained === null) return SUCCEEDED;
      // A new worker answers at once. A problem has to be reported before the next monitor fails.
      failsAt = Math.min(failsAt, performance.now() + SERVES_WITHIN_MS);
      problem = reloadedBut(explained);
    }
    return performance.now() >= failsAt ? fail(problem) : problem;
  };
}

/**
 * Waits while the worker is still learning from its peers. Until then it has nothing to hand to its
 * successor, so a reload within seconds of a start would lose the stick tables.
 */
async function waitForPeers(server: HaproxyServer, endsAt: number): Promise<void> {
  const { context, settings } = server;
  for (let isFirst = true; ; isFirst = false) {
    const answer = await askWorker(server, "show peers");
    if (answer?.kind !== "answered" || parsePeers(answer.text) !== "learning") return;
    const [worker] = (await workersOf(server)).slice(-1);
    const ageMs = worker === undefined ? null : findProcessAge(worker);
    const isLate = performance.now() >= endsAt || context.signal.aborted;
    if (isLate || ageMs === null || ageMs >= settings.peersWaitMs) return;
    if (isFirst)
      context.log(`reload delayed until the peers have synchronized the worker ${worker}`);
    await context.wait(PEERS_POLL_MS);
  }
}

/**
 * Saves the backends' state, so that dead ones stay down in the new worker. Failure is a warning.
 */
async function keepState(server: HaproxyServer): Promise<void> {
  const { stateFile } = server.config;
  if (stateFile === null) return;
  const answer = await askWorker(server, "show servers state");
  const text = answer?.kind === "answered" ? answer.text : "";
  if (!/^# be_id/m.test(text)) {
    server.context.log(`server-state-file "${stateFile}": no state to keep`);
    return;
  }
  const temporary = `${stateFile}.${process.pid}`;
  try {
    await writeFile(temporary, text);
    await rename(temporary, stateFile);
  } catch (error) {
    await rm(temporary, { force: true });
    server.context.log(`server-state-file "${stateFile}": ${messageOf(error)}`, "warning");
  }
}

/** Workers that take connections; without a socket of the master, all of its children. */
async function workersOf(server: HaproxyServer): Promise<readonly number[]> {
  const list = await listProcesses(server);
  if (list !== null) return list.workers;
  const { parent, others } = findHaproxyProcesses(server.settings);
  return others.filter(({ parentPid }) => parentPid === parent?.pid).map(({ pid }) => pid);
}
