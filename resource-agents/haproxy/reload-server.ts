import { renameSync, rmSync, writeFileSync } from "node:fs";
import { messageOf, OCF_STATUS } from "../../base/index.ts";
import { failed, SUCCEEDED } from "../contract.ts";
import { reloadedBut } from "../server-process/config-complaint.ts";
import type { ReloadLook } from "../server-process/master-agent.ts";
import { findProcessAge, type ServerProcess } from "../server-process/processes/find-processes.ts";
import { askWorker, listProcesses, parsePeers, readAlerts } from "./ask-haproxy.ts";
import { explainServing } from "./check-server.ts";
import { findHaproxyProcesses } from "./processes.ts";
import { explainListening, type HaproxyServer, prepareStart } from "./server.ts";

const NOT_RELOADED = "haproxy did not reload";
const PEERS_POLL_MS = 100;
/** Part of the action's time that is kept for the reload itself while peers are waited for. */
const RELOAD_MS = 5000;
/** Time in which a new worker must pass the monitor's check, even on a busy host. */
const SERVES_WITHIN_MS = 3000;

/**
 * Waits until the server has learnt from its peers, and saves the state of the members to the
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
 * Saves the members' state, so that dead ones stay down in the new worker. Failure is only logged.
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
    writeFileSync(temporary, text);
    renameSync(temporary, stateFile);
  } catch (error) {
    rmSync(temporary, { force: true });

    server.context.log(`server-state-file "${stateFile}": ${messageOf(error)}`);
  }
}

/** Workers that take connections; without a socket of the master, all of its children. */
async function workersOf(server: HaproxyServer): Promise<readonly number[]> {
  const list = await listProcesses(server);
  if (list !== null) return list.workers;
  const { parent, others } = findHaproxyProcesses(server.settings);
  return others.filter(({ parentPid }) => parentPid === parent?.pid).map(({ pid }) => pid);
}
