import { OCF_STATUS } from "../../base/index.ts";
import { failed, isDone, type ResourceAgentResult } from "../contract.ts";
import { endMaster } from "../server-process/processes/end-server.ts";
import { removeForeignPidFile } from "../server-process/processes/run-files.ts";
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
    parentWord: "master",
    find: () => findMasterOrLeft(settings),
    stop: () => stopHaproxy(server),
    launch: () => launch(server),
    explain: () => explainServing(server),
    errorLog: null, // HAProxy logs to syslog, not to a file.
  });
}

/** Ends the server; success only when none of its processes is left. */
export function stopHaproxy({ context, settings }: HaproxyServer): Promise<ResourceAgentResult> {
  return endMaster(context, {
    find: () => findHaproxyProcesses(settings),
    gracefulSignal: "SIGUSR1",
    gracefulMs: settings.gracefulMs,
    pidFile: settings.pidFile,
  });
}

async function launch(server: HaproxyServer): Promise<ResourceAgentResult | null> {
  const { context, settings } = server;
  makeRunFolders(server);
  removeForeignPidFile(context, settings.pidFile);
  const { environment } = settings;
  const result = await context.run(settings.binary, await serverWords(server), { environment });
  if (isDone(result)) return null;
  // The test runs only after a failed start; it distinguishes a broken file from a port in use.
  const refusal = await testHaproxyConfig(server);
  if (refusal !== null && !refusal.isLate) return failed(OCF_STATUS.notInstalled, refusal.reason);
  const complaint = `haproxy did not start: ${explainOutput(result)}`;
  return failed(OCF_STATUS.error, explainListening(server, complaint));
}
