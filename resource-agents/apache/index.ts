/**
 * ocf:heartbeat:apache, see README.md of this folder.
 *
 * States of the server: stopped (no process), serving (parent and page), failing (parent, no page),
 * left over (workers whose parent is gone; counts as stopped, and both start and stop end them).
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
import {
  checkDeepAndMembers,
  explainStatus,
  findServerDeep,
  readServerChecks,
} from "./check-server.ts";
import { APACHE_METADATA } from "./metadata.ts";
import { findServerProcesses } from "./processes.ts";
import { checkServerReadiness } from "./readiness/check-readiness.ts";
import { listServerCompared } from "./readiness/list-compared.ts";
import { reloadServer } from "./reload-server.ts";
import { describeKnownServer, describeServer, findParent, type Server } from "./server.ts";
import { type ApacheSettings, neededFiles, readApacheSettings } from "./settings.ts";
import { makeRunFolders, startServer, testConfig } from "./start-server.ts";
import { findStatusPlace } from "./status-page.ts";
import { stopServer } from "./stop-server.ts";

/** Check level from which a monitor makes the deep checks too. */
const DEEP_CHECK_LEVEL = 10;
/** Part of a monitor's time that is kept for telling what was wrong. */
const RESERVE_MS = 500;

/** The resource agent for an Apache httpd server. */
export const APACHE_AGENT: ResourceAgent = {
  metadata: APACHE_METADATA,
  start: (context) => withSettings(context, start),
  stop: (context) => withSettings(context, stop),
  monitor: (context) => withSettings(context, monitor),
  validate: (context) => withSettings(context, validate),
  reload: async () => SUCCEEDED,
  reloadService: (context) => withSettings(context, reload),
  reloadableParameters: MONITOR_PARAMETERS,
  watches,
  checkReadiness: checkServerReadiness,
  findDeep: async (context) => {
    const result = readApacheSettings(context);
    return result.kind === "refused"
      ? { checks: null, groups: null }
      : findServerDeep(await describeServer(context, result.settings, true));
  },
  listCompared: listServerCompared,
};

/** The body of an action, after its parameters were found good. */
type Action = (
  context: ResourceAgentContext,
  settings: ApacheSettings,
) => Promise<ResourceAgentResult>;

async function withSettings(
  context: ResourceAgentContext,
  action: Action,
): Promise<ResourceAgentResult> {
  const result = readApacheSettings(context);
  if (result.kind === "refused")
    return failed(OCF_STATUS.notConfigured, result.problems.join("; "));
  return action(context, result.settings);
}

async function start(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<ResourceAgentResult> {
  const server = await describeInstalled(context, settings);
  return "status" in server ? server : startServer(server);
}

async function stop(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<ResourceAgentResult> {
  return stopServer(describeKnownServer(context, settings));
}

/** The server with its folders, or what is missing of it on this host. */
async function describeInstalled(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<Server | ResourceAgentResult> {
  const absent = checkInstalled(neededFiles(settings));
  if (absent !== null) return absent;
  const server = await describeServer(context, settings);
  return checkEnvironment(server) ?? (await withRunFolders(server));
}

/** The server after its folders were made: without them its configuration may have been refused. */
async function withRunFolders(server: Server): Promise<Server> {
  const wasFolderMissing = await makeRunFolders(server);
  if (server.config !== null || !wasFolderMissing) return server;
  const described = await describeServer(server.context, server.settings);
  await makeRunFolders(described);
  return described;
}

async function monitor(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<ResourceAgentResult> {
  const endsAt = performance.now() + context.timeoutMs - RESERVE_MS;
  if (findParent({ settings }) === null) {
    return failed(OCF_STATUS.notRunning, `httpd of "${settings.configFile}": not running`);
  }
  // Only a status page that was not given has to be looked for in the configuration.
  const isPageGiven = settings.statusUrl !== null;
  const server = isPageGiven
    ? describeKnownServer(context, settings)
    : await describeServer(context, settings);
  const problem = await answerOrStill(explainStatus(server), {
    context,
    find: () => findServerProcesses(settings),
    url: findStatusPlace(server).url,
  });
  if (problem !== null) {
    // A server that ended while it was asked has stopped rather than failed.
    const isGone = findParent(server) === null;
    return failed(isGone ? OCF_STATUS.notRunning : OCF_STATUS.error, problem);
  }
  return context.checkLevel >= DEEP_CHECK_LEVEL ? checkDeepAndMembers(server, endsAt) : SUCCEEDED;
}

async function validate(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<ResourceAgentResult> {
  const server = await describeInstalled(context, settings);
  if ("status" in server) return server;
  const checks = context.checkLevel < DEEP_CHECK_LEVEL ? null : readServerChecks(server);
  if (checks?.kind === "refused") return failed(checks.status, checks.reason);
  const refusal = await testConfig(server);
  if (refusal === null) return SUCCEEDED;
  // The file is this host's: another host may have a good one, so it is not a refusal everywhere.
  return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal));
}

/** Makes the server reload. A configuration that would not work leaves the old one in use. */
async function reload(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<ResourceAgentResult> {
  const parent = findParent({ settings });
  if (parent === null)
    return failed(OCF_STATUS.notRunning, "httpd: not running, nothing to reload");
  const server = await describeInstalled(context, settings);
  if ("status" in server) return server;
  const reloaded = await reloadServer(server, parent);
  return reloaded.status === OCF_STATUS.ok ? monitor(context, settings) : reloaded;
}

async function watches(context: ResourceAgentContext): Promise<readonly Watch[]> {
  const result = readApacheSettings(context);
  if (result.kind === "refused") return [];
  const parent = findParent(result);
  return parent === null ? [] : [{ kind: "process", pid: parent.pid }];
}

function checkEnvironment({ isEnvironmentRead, problem }: Server): ResourceAgentResult | null {
  return isEnvironmentRead ? null : failed(OCF_STATUS.notInstalled, problem ?? "no environment");
}
