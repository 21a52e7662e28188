import { dirname } from "node:path";
import { OCF_STATUS } from "../../base/index.ts";
import { failed, isDone, type ResourceAgentResult } from "../contract.ts";
import { withFile } from "../server-process/config-complaint.ts";
import { endMaster } from "../server-process/processes/end-server.ts";
import { makeFolder, removeForeignPidFile } from "../server-process/processes/run-files.ts";
import { startUntilServing } from "../server-process/start-until-serving.ts";
import { explainServing } from "./check-server.ts";
import { findMasterOrLeft } from "./processes.ts";
import {
  explainListening,
  explainOutput,
  type NginxServer,
  processesOf,
  serverWords,
  testNginxConfig,
} from "./server.ts";

/** Starts the server unless it runs, and waits until it answers. */
export async function startNginx(server: NginxServer): Promise<ResourceAgentResult> {
  const { context, config, settings } = server;
  return startUntilServing({
    context,
    name: "nginx",
    parentWord: "master",
    find: () => findMasterOrLeft(settings, config.pidFile),
    stop: () => stopNginx(server),
    launch: () => launch(server),
    explain: () => explainServing(server),
    errorLog: config.errorLog,
  });
}

/** Ends the server; success only when none of its processes is left. */
export async function stopNginx(server: NginxServer): Promise<ResourceAgentResult> {
  const { context, settings, config } = server;
  return endMaster(context, {
    find: () => processesOf(server),
    gracefulSignal: "SIGQUIT",
    gracefulMs: settings.gracefulMs,
    pidFile: config.pidFile,
  });
}

async function launch(server: NginxServer): Promise<ResourceAgentResult | null> {
  const { context, settings, config } = server;
  if (!config.isDaemon) {
    const reason = `${settings.configFile}: "daemon off", expected a server in the background`;
    return failed(OCF_STATUS.notInstalled, reason);
  }
  makeFolder(context, dirname(config.pidFile));
  removeForeignPidFile(context, config.pidFile);
  const { environment } = settings;
  const result = await context.run(settings.binary, serverWords(settings), { environment });
  if (isDone(result)) return null;
  const complaint = `nginx did not start: ${explainOutput(result)}`;
  // The test runs only after a failed start; it distinguishes a broken file from a port in use.
  const refusal = await testNginxConfig(server);
  if (refusal === null || refusal.isLate || refusal.isAddressMissing) {
    return failed(OCF_STATUS.error, explainListening(server, complaint));
  }
  return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal.reason));
}
