/** ocf:heartbeat:nginx, see README.md of this folder. */

import { OCF_STATUS } from "../../base/index.ts";
import type { ResourceAgent, ResourceAgentContext, ResourceAgentResult } from "../contract.ts";
import { failed, SUCCEEDED } from "../contract.ts";
import { withFile } from "../server-process/config-complaint.ts";
import { checkInstalled } from "../server-process/installed.ts";
import { RESERVE_MS } from "../server-process/processes/end-processes.ts";
import { awaitServing, serverAgent } from "../server-process/server-agent.ts";
import { checkNginxReadiness } from "./check-readiness.ts";
import { checkDeeper, explainServing, findNginxDeep } from "./check-server.ts";
import { listNginxCompared } from "./list-compared.ts";
import { NGINX_METADATA } from "./metadata.ts";
import { findMaster } from "./processes.ts";
import { reloadNginx } from "./reload-server.ts";
import { describeKnownNginx, describeNginx, processesOf, testNginxConfig } from "./server.ts";
import {
  askForDefaultConfig,
  type NginxSettings,
  neededFiles,
  readNginxSettings,
} from "./settings.ts";
import { startNginx, stopNginx } from "./start-server.ts";

/** The resource agent for an nginx server. */
export const NGINX_AGENT: ResourceAgent = serverAgent({
  metadata: NGINX_METADATA,
  prepare: askForDefaultConfig,
  readSettings: readNginxSettings,
  findParent: findMaster,
  start: async (context, settings) =>
    checkInstalled(neededFiles(settings)) ?? startNginx(await describeNginx(context, settings)),
  stop: async (context, settings) => stopNginx(await describeNginx(context, settings)),
  monitor,
  validate,
  reload: async (context, settings) =>
    checkInstalled(neededFiles(settings)) ?? reloadNginx(await describeNginx(context, settings)),
  checkReadiness: checkNginxReadiness,
  findDeep: async (context, settings) => findNginxDeep(await describeNginx(context, settings)),
  listCompared: listNginxCompared,
});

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
  const failure = await awaitServing(explainServing(server), {
    context,
    find: () => processesOf(server),
    findParent: () => findMaster(settings),
    url: settings.statusUrl,
  });
  return failure ?? (context.checkLevel > 0 ? checkDeeper(server, { checksAt, allAt }) : SUCCEEDED);
}

async function validate(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<ResourceAgentResult> {
  const absent = checkInstalled(neededFiles(settings));
  if (absent !== null) return absent;
  const refusal = await testNginxConfig(await describeNginx(context, settings));
  // A missing address may come with the service, and the file itself was parsed without errors.
  if (refusal === null || refusal.isAddressMissing) return SUCCEEDED;
  // Not "not configured", which would hold for both nodes: the other host's file may be good.
  return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal.reason));
}
