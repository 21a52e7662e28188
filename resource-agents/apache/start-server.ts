import { dirname, isAbsolute } from "node:path";
import { OCF_STATUS } from "../../base/index.ts";
import { type CommandResult, failed, isDone, type ResourceAgentResult } from "../contract.ts";
import { withFile } from "../server-process/config-complaint.ts";
import { findComplaint, markLog, readSince } from "../server-process/log-mark.ts";
import { makeFolder, removeForeignPidFile } from "../server-process/processes/run-files.ts";
import { launchServer } from "../server-process/server-unit.ts";
import { startUntilServing } from "../server-process/start-until-serving.ts";
import { explainStatus, refusesStatus } from "./check-server.ts";
import { explainListenFaults, findConfigFaults, problemsOf } from "./readiness/find-faults.ts";
import { explainRefusal } from "./run-config.ts";
import { findParentOrLeft, type Server } from "./server.ts";
import { findFittingUnit } from "./server-environment.ts";
import { stopServer } from "./stop-server.ts";

/** A process that was killed just now disappears from /proc before its sockets are closed. */
const PORT_RETRIES_MAX = 2;
const PORT_RETRY_MS = 50;

/** Starts the server unless it runs, and waits until it answers. */
export async function startServer(server: Server): Promise<ResourceAgentResult> {
  return startUntilServing({
    context: server.context,
    name: "httpd",
    parentWord: "parent",
    find: () => findParentOrLeft(server.settings),
    stop: () => stopServer(server),
    launch: () => launch(server),
    explain: () => explainStatus(server),
    isInVain: () => refusesStatus(server),
    errorLog: server.config?.errorLog ?? null,
    diagnose: (reason) => diagnose(server, reason),
  });
}

/** Tests the configuration: null when the server accepts it. */
export async function testConfig(server: Server): Promise<string | null> {
  const { context, settings, environment, options } = server;
  const args = ["-f", settings.configFile, ...options, "-t"];
  const result = await context.run(settings.binary, args, { environment });
  return isDone(result) ? null : explainRefusal(result);
}

/**
 * Makes the folders that a boot has emptied, as the distribution's start script does. Without them
 * Debian's configuration is refused. True when one was missing.
 */
export async function makeRunFolders({ context, config, environment }: Server): Promise<boolean> {
  const { APACHE_RUN_DIR, APACHE_LOCK_DIR, APACHE_RUN_USER } = environment;
  const pidFolder = config?.pidFile == null ? undefined : dirname(config.pidFile);
  const made = [pidFolder, APACHE_RUN_DIR].filter(
    (folder) => folder !== undefined && isAbsolute(folder) && makeFolder(context, folder),
  );
  const hasLockFolder = APACHE_LOCK_DIR !== undefined && APACHE_RUN_USER !== undefined;
  if (!hasLockFolder || !makeFolder(context, APACHE_LOCK_DIR)) return made.length > 0;
  await context.run("chown", [APACHE_RUN_USER, APACHE_LOCK_DIR]);
  return true;
}

async function launch(server: Server): Promise<ResourceAgentResult | null> {
  const { context, settings, environment, options } = server;
  if (server.config?.pidFile != null) removeForeignPidFile(context, server.config.pidFile);
  const args = ["-f", settings.configFile, ...options, "-k", "start"];
  const log = markLog(server.config?.errorLog ?? null);
  const { binary, gracefulMs } = settings;
  const signals = { reloadSignal: "SIGUSR1", gracefulSignal: "SIGWINCH" } as const;
  const how = { binary, args, environment, gracefulMs, ...signals };
  const unit = findFittingUnit(settings);
  let result = await launchServer(context, how, unit);
  for (let again = 0; again < PORT_RETRIES_MAX && isPortInUse(result); again++) {
    await context.wait(PORT_RETRY_MS);
    result = await launchServer(context, how, unit);
  }
  if (isDone(result)) return null;
  // The configuration was refused a moment ago: clients need not wait for another test.
  if (server.problem !== null && !server.isLate) {
    return failed(OCF_STATUS.notInstalled, server.problem);
  }
  // The test runs only after a failed start; it distinguishes a broken file from a port in use.
  const refusal = await testConfig(server);
  if (refusal !== null)
    return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal));
  // Once httpd has opened its log, it writes complaints there, and not to standard error.
  const complaints = new Set([explainRefusal(result), findComplaint(readSince(log))]);
  complaints.delete("");
  return diagnose(server, `httpd did not start: ${[...complaints].join("; ")}`);
}

/**
 * The result of a failed start, with the faults that were found. A configuration that passes its
 * test but cannot work on this node is "not installed". A failure that may be temporary, such as a
 * port in use, is a plain error.
 */
function diagnose({ config, settings }: Server, problem: string): ResourceAgentResult {
  if (config === null) return failed(OCF_STATUS.error, problem);
  const faults = problemsOf(findConfigFaults(config, Date.now()));
  if (faults !== null) return failed(OCF_STATUS.notInstalled, `${faults}; ${problem}`);
  const listenFaults = explainListenFaults(config, settings);
  const found = listenFaults === null ? "" : `${listenFaults}; `;
  return failed(OCF_STATUS.error, `${found}${problem}`);
}

function isPortInUse(result: CommandResult): boolean {
  return result.kind === "exited" && result.status !== 0 && /AH00072/.test(result.stderr);
}
