import { rmSync } from "node:fs";
import { OCF_STATUS } from "../../agent/core/base/index.ts";
import { failed, type ResourceAgentResult, SUCCEEDED } from "../contract.ts";
import {
  endLeftovers,
  endServer,
  removeStalePidFile,
} from "../server-process/processes/end-server.ts";
import { readPidFile } from "../server-process/processes/find-processes.ts";
import { startUntilServing } from "../server-process/start-until-serving.ts";
import { explainServing } from "./check-server.ts";
import { findHaproxyProcesses, findMasterOrLeft } from "./processes.ts";
import {
  explainListening,
  explainOutput,
  type HaproxyServer,
  makeRunFolders,
  serverWords,
  testHaproxyConfig,
} from "./server.ts";

/** Starts the server unless it runs, and waits until it answers. */
export async function startHaproxy(server: HaproxyServer): Promise<ResourceAgentResult> {
  const { context, settings } = server;
  return startUntilServing({
    context,
    name: "haproxy",
    find: () => findMasterOrLeft(settings),
    launch: async (leftovers) =>
      (await endLeftovers(context, leftovers, () => stopHaproxy(server))) ?? (await launch(server)),
    explain: () => explainServing(server),
    errorLog: null, // It tells the log service, not a file.
  });
}

/** Ends the server; success only when none of its processes is left. */
export async function stopHaproxy({
  context,
  settings,
}: HaproxyServer): Promise<ResourceAgentResult> {
  const problem = await endServer({
    context,
    find: () => findHaproxyProcesses(settings),
    gracefulSignal: "SIGUSR1",
    gracefulMs: settings.gracefulMs,
  });
  if (problem !== null) return failed(OCF_STATUS.error, problem);
  removeStalePidFile(settings.pidFile);
  return SUCCEEDED;
}

async function launch(server: HaproxyServer): Promise<ResourceAgentResult | null> {
  const { context, settings } = server;
  makeRunFolders(server);
  if (readPidFile(settings.pidFile) !== null) {
    context.log(`pid file "${settings.pidFile}": names no process of this server, removed`);
    rmSync(settings.pidFile, { force: true });
  }
  const { environment } = settings;
  const result = await context.run(settings.binary, await serverWords(server), { environment });
  if (result.kind === "exited" && result.status === 0) return null;
  // Only a failed start pays for the test; it tells a broken file from a port in use.
  const refusal = await testHaproxyConfig(server);
  if (refusal !== null && !refusal.isLate) return failed(OCF_STATUS.notInstalled, refusal.reason);
  const told = `haproxy did not start: ${explainOutput(result)}`;
  return failed(OCF_STATUS.error, explainListening(server, told));
}
