import { OCF_STATUS } from "../../base/index.ts";
import { failed, type ResourceAgentResult, SUCCEEDED } from "../contract.ts";
import { reloadedBut, withFile } from "../server-process/config-complaint.ts";
import { findComplaint, type LogMark, markLog, readSince } from "../server-process/log-mark.ts";
import { deadlineOf, signalAll } from "../server-process/processes/end-processes.ts";
import { isAlive, type ServerProcess } from "../server-process/processes/find-processes.ts";
import { explainServing } from "./check-server.ts";
import { findMaster, findServingWorkers } from "./processes.ts";
import { explainListening, type NginxServer, testNginxConfig } from "./server.ts";

const POLL_MS = 5;

/**
 * Tests the configuration, tells the master to read it, and waits until workers with the new one
 * serve. The old ones finish their requests, so that none is lost.
 */
export async function reloadNginx(server: NginxServer): Promise<ResourceAgentResult> {
  const { context, settings } = server;
  const endsAt = deadlineOf(context);
  const master = findMaster(settings);
  if (master === null)
    return failed(OCF_STATUS.notRunning, "nginx: not running, nothing to reload");
  const refusal = await testNginxConfig(server);
  if (refusal?.isAddressMissing) {
    return failed(OCF_STATUS.error, `not reloaded: ${explainListening(server, refusal.reason)}`);
  }
  if (refusal !== null) {
    return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal.reason));
  }
  const old = new Set(findServingWorkers(settings, master));
  const log = markLog(server.config.errorLog);
  signalAll([master], "SIGHUP");
  const problem = await untilReplaced(server, { master, old, log, endsAt });
  if (problem !== null) {
    return failed(OCF_STATUS.error, explainListening(server, `nginx did not reload: ${problem}`));
  }
  const explained = await explainServing(server);
  return explained === null ? SUCCEEDED : failed(OCF_STATUS.error, reloadedBut(explained));
}

interface Replacement {
  readonly master: ServerProcess;
  readonly old: ReadonlySet<number>;
  readonly log: LogMark | null;
  readonly endsAt: number;
}

/** Null when all workers that take connections are new; else the reason. */
async function untilReplaced(
  server: NginxServer,
  { master, old, log, endsAt }: Replacement,
): Promise<string | null> {
  const { context, settings } = server;
  for (;;) {
    if (!isAlive(master)) return "its master has ended";
    const serving = findServingWorkers(settings, master);
    if (serving.length > 0 && !serving.some((pid) => old.has(pid))) return null;
    // A master that cannot use the new configuration says so, and keeps the old workers.
    const added = readSince(log);
    if (added.includes("[emerg]")) return findComplaint(added);
    if (context.signal.aborted || performance.now() >= endsAt) return "the old workers still serve";
    await context.wait(POLL_MS);
  }
}
