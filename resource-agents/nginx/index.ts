/**
 * ocf:heartbeat:nginx, see README.md of this folder.
 *
 * States of the server: stopped (no process), serving (master, and a worker answers), failing
 * (master, no answer), left over (workers whose master is gone; counts as stopped, and both start
 * and stop end them).
 */

import { OCF_STATUS } from "../../agent/core/base/index.ts";
import type {
  ResourceAgent,
  ResourceAgentContext,
  ResourceAgentResult,
  Watch,
} from "../contract.ts";
import { failed, SUCCEEDED } from "../contract.ts";
import { withFile } from "../server-process/config-complaint.ts";
import { checkInstalled } from "../server-process/installed.ts";
import { MONITOR_PARAMETERS } from "../server-process/monitor-parameters.ts";
import { answerOrStill } from "../web-checks/index.ts";
import { checkNginxReadiness } from "./check-readiness.ts";
import { checkDeeper, explainServing, findNginxDeep } from "./check-server.ts";
import { listNginxCompared } from "./list-compared.ts";
import { NGINX_METADATA } from "./metadata.ts";
import { findMaster } from "./processes.ts";
import { reloadNginx } from "./reload-server.ts";
import {
  describeKnownNginx,
  describeNginx,
  masterOf,
  processesOf,
  testNginxConfig,
} from "./server.ts";
import {
  type NginxSettings,
  neededFiles,
  readKnownSettings,
  readNginxSettings,
} from "./settings.ts";
import { startNginx, stopNginx } from "./start-server.ts";

/** Part of a monitor's time that is kept for telling what was wrong. */
const RESERVE_MS = 500;

/** The resource agent for an nginx server. */
export const NGINX_AGENT: ResourceAgent = {
  metadata: NGINX_METADATA,
  start: (context) => withSettings(context, start),
  stop: (context) => withSettings(context, stop),
  monitor: (context) => withSettings(context, monitor),
  validate: (context) => withSettings(context, validate),
  reload: async () => SUCCEEDED,
  reloadService: (context) => withSettings(context, reload),
  reloadableParameters: MONITOR_PARAMETERS,
  watches,
  checkReadiness: async (context) => {
    const result = await readNginxSettings(context);
    return result.kind === "refused"
      ? result.problems.map((problem) => ({ severity: "blocks", problem, remedy: "" }))
      : checkNginxReadiness(context, result.settings);
  },
  findDeep: async (context) => {
    const result = await readNginxSettings(context);
    return result.kind === "refused"
      ? { checks: null, groups: null }
      : findNginxDeep(await describeNginx(context, result.settings));
  },
  listCompared: async (context) => {
    const result = await readNginxSettings(context);
    return result.kind === "refused" ? [] : listNginxCompared(context, result.settings);
  },
};

/** The body of an action, after its parameters were found good. */
type Action = (
  context: ResourceAgentContext,
  settings: NginxSettings,
) => Promise<ResourceAgentResult>;

async function withSettings(
  context: ResourceAgentContext,
  action: Action,
): Promise<ResourceAgentResult> {
  const result = await readNginxSettings(context);
  if (result.kind === "refused")
    return failed(OCF_STATUS.notConfigured, result.problems.join("; "));
  return action(context, result.settings);
}

async function start(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<ResourceAgentResult> {
  return (
    checkInstalled(neededFiles(settings)) ?? startNginx(await describeNginx(context, settings))
  );
}

async function stop(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<ResourceAgentResult> {
  return stopNginx(await describeNginx(context, settings));
}

async function monitor(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<ResourceAgentResult> {
  const checksAt = performance.now() + context.timeoutMs / 2;
  const allAt = checksAt + context.timeoutMs / 2 - RESERVE_MS;
  if (findMaster(settings) === null) {
    return failed(OCF_STATUS.notRunning, `nginx of "${settings.configFile}": not running`);
  }
  const server = describeKnownNginx(context, settings);
  const problem = await answerOrStill(explainServing(server), {
    context,
    find: () => processesOf(server),
    url: settings.statusUrl,
  });
  if (problem === null) {
    return context.checkLevel > 0 ? checkDeeper(server, { checksAt, allAt }) : SUCCEEDED;
  }
  // A server that ended while it was asked has stopped rather than failed.
  return failed(masterOf(server) === null ? OCF_STATUS.notRunning : OCF_STATUS.error, problem);
}

async function validate(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<ResourceAgentResult> {
  const absent = checkInstalled(neededFiles(settings));
  if (absent !== null) return absent;
  const refusal = await testNginxConfig(await describeNginx(context, settings));
  // An address that is not here comes with the service: the file itself was read to its end.
  if (refusal === null || refusal.isAddressMissing) return SUCCEEDED;
  // The file is this host's: another host may have a good one, so it is not a refusal everywhere.
  return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal.reason));
}

async function reload(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<ResourceAgentResult> {
  return (
    checkInstalled(neededFiles(settings)) ?? reloadNginx(await describeNginx(context, settings))
  );
}

async function watches(context: ResourceAgentContext): Promise<readonly Watch[]> {
  const result = readKnownSettings(context);
  if (result.kind === "refused") return [];
  const master = findMaster(result.settings);
  return master === null ? [] : [{ kind: "process", pid: master.pid }];
}
