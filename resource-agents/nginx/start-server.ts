import { rmSync } from "node:fs";
import { OCF_STATUS } from "../../agent/core/base/index.ts";
import { failed, type ResourceAgentResult, SUCCEEDED } from "../contract.ts";
import { withFile } from "../server-process/config-complaint.ts";
import {
  endLeftovers,
  endServer,
  removeStalePidFile,
} from "../server-process/processes/end-server.ts";
import { readPidFile } from "../server-process/processes/find-processes.ts";
import { startUntilServing } from "../server-process/start-until-serving.ts";
import { explainServing } from "./check-server.ts";
import { findMasterOrLeft } from "./processes.ts";
import {
  explainListening,
  explainOutput,
  makePidFolder,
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
    find: () => findMasterOrLeft(settings, config.pidFile),
    launch: async (leftovers) =>
      (await endLeftovers(context, leftovers, () => stopNginx(server))) ?? (await launch(server)),
    explain: () => explainServing(server),
    errorLog: config.errorLog,
  });
}

/** Ends the server; success only when none of its processes is left. */
export async function stopNginx(server: NginxServer): Promise<ResourceAgentResult> {
  const { context, settings, config } = server;
  const problem = await endServer({
    context,
    find: () => processesOf(server),
    gracefulSignal: "SIGQUIT",
    gracefulMs: settings.gracefulMs,
  });
  if (problem !== null) return failed(OCF_STATUS.error, problem);
  removeStalePidFile(config.pidFile);
  return SUCCEEDED;
}

async function launch(server: NginxServer): Promise<ResourceAgentResult | null> {
  const { context, settings, config } = server;
  if (!config.isDaemon) {
    const reason = `${settings.configFile}: "daemon off", expected a server in the background`;
    return failed(OCF_STATUS.notInstalled, reason);
  }
  makePidFolder(server);
  removeForeignPidFile(server, config.pidFile);
  const { environment } = settings;
  const result = await context.run(settings.binary, serverWords(settings), { environment });
  if (result.kind === "exited" && result.status === 0) return null;
  const told = `nginx did not start: ${explainOutput(result)}`;
  // Only a failed start pays for the test; it tells a broken file from a port in use.
  const refusal = await testNginxConfig(server);
  if (refusal === null || refusal.isLate || refusal.isAddressMissing) {
    return failed(OCF_STATUS.error, explainListening(server, told));
  }
  return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal.reason));
}

/** A PID file that names no process of this server misleads people. */
function removeForeignPidFile({ context }: NginxServer, path: string): void {
  if (readPidFile(path) === null) return;
  context.log(`pid file "${path}": names no process of this server, removed`);
  rmSync(path, { force: true });
}
