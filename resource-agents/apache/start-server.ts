import { lstatSync, mkdirSync, readlinkSync, rmSync } from "node:fs";
import { dirname, isAbsolute, resolve } from "node:path";
import { messageOf, OCF_STATUS } from "../../agent/core/base/index.ts";
import type { CommandResult, ResourceAgentResult } from "../contract.ts";
import { failed } from "../contract.ts";
import { withFile } from "../server-process/config-complaint.ts";
import { findComplaint, markLog, readSince } from "../server-process/log-mark.ts";
import { readPidFile } from "../server-process/processes/find-processes.ts";
import { startUntilServing } from "../server-process/start-until-serving.ts";
import { explainStatus, refusesStatus } from "./check-server.ts";
import { explainListenFaults, findConfigFaults, problemsOf } from "./readiness/find-faults.ts";
import { explainRefusal } from "./run-config.ts";
import { findParentOrLeft, type Server } from "./server.ts";
import { endLeftovers } from "./stop-server.ts";

/** A process that was killed just now is out of sight before its sockets are closed. */
const PORT_RETRIES_MAX = 2;
const PORT_RETRY_MS = 50;

/** Starts the server unless it runs, and waits until it answers. */
export async function startServer(server: Server): Promise<ResourceAgentResult> {
  return startUntilServing({
    context: server.context,
    name: "httpd",
    find: () => findParentOrLeft(server),
    launch: async (leftovers) => {
      const problem = await endLeftovers(server, leftovers);
      return problem === null ? launch(server) : failed(OCF_STATUS.error, problem);
    },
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
  return result.kind === "exited" && result.status === 0 ? null : explainRefusal(result);
}

/**
 * Makes the folders that a boot has emptied, as the distribution's start script does. Without them
 * Debian's configuration is refused. True when one was missing.
 */
export async function makeRunFolders({ context, config, environment }: Server): Promise<boolean> {
  const { APACHE_RUN_DIR, APACHE_LOCK_DIR, APACHE_RUN_USER } = environment;
  const pidFolder = config?.pidFile == null ? undefined : dirname(config.pidFile);
  const made = [pidFolder, APACHE_RUN_DIR].filter(
    (folder) => folder !== undefined && isAbsolute(folder) && makeFolder(folder, context.log),
  );
  const hasLockFolder = APACHE_LOCK_DIR !== undefined && APACHE_RUN_USER !== undefined;
  if (!hasLockFolder || !makeFolder(APACHE_LOCK_DIR, context.log)) return made.length > 0;
  await context.run("chown", [APACHE_RUN_USER, APACHE_LOCK_DIR]);
  return true;
}

async function launch(server: Server): Promise<ResourceAgentResult | null> {
  const { context, settings, environment, options } = server;
  removeForeignPidFile(server);
  const args = ["-f", settings.configFile, ...options, "-k", "start"];
  const log = markLog(server.config?.errorLog ?? null);
  let result = await context.run(settings.binary, args, { environment });
  for (let again = 0; again < PORT_RETRIES_MAX && isPortInUse(result); again++) {
    await context.wait(PORT_RETRY_MS);
    result = await context.run(settings.binary, args, { environment });
  }
  if (result.kind === "exited" && result.status === 0) return null;
  // The configuration was refused a moment ago: clients need not wait for another test.
  if (server.problem !== null) return failed(OCF_STATUS.notInstalled, server.problem);
  // Only a failed start pays for the test; it tells a broken file from a port in use.
  const refusal = await testConfig(server);
  if (refusal !== null)
    return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal));
  // Once it has opened its log, it tells its complaints there, and not on standard error.
  const told = [explainRefusal(result), findComplaint(readSince(log))].filter(
    (each) => each !== "",
  );
  return diagnose(server, `httpd did not start: ${[...new Set(told)].join("; ")}`);
}

/**
 * Tells a configuration that passes its test and cannot work on this node from a failure that may
 * pass, such as a port in use; both with what was found.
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

/** True when the folder was made now. */
function makeFolder(path: string, log: (line: string) => void): boolean {
  try {
    return mkdirSync(realFolder(path), { recursive: true, mode: 0o755 }) !== undefined;
  } catch (error) {
    log(`folder "${path}": ${messageOf(error)}`);
    return false;
  }
}

/** A link such as RHEL's /etc/httpd/run leads nowhere after a boot: its target is to be made. */
function realFolder(path: string): string {
  const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink ? resolve(dirname(path), readlinkSync(path)) : path;
}

/** httpd takes any live process in its PID file for itself, and would not start. */
function removeForeignPidFile({ context, config }: Server): void {
  const path = config?.pidFile;
  if (path == null || readPidFile(path) === null) return;
  context.log(`pid file "${path}": names no process of this server, removed`);
  rmSync(path, { force: true });
}
