/** ocf:lb:haproxy, see README.md of this folder. */

import { OCF_STATUS } from "../../base/index.ts";
import type { ResourceAgent, ResourceAgentContext, ResourceAgentResult } from "../contract.ts";
import { failed, SUCCEEDED } from "../contract.ts";
import { checkInstalled } from "../server-process/installed.ts";
import { RESERVE_MS } from "../server-process/processes/end-processes.ts";
import { awaitServing, DEEP_CHECK_LEVEL, serverAgent } from "../server-process/server-agent.ts";
import { withGroups } from "../web-checks/index.ts";
import { checkHaproxyReadiness } from "./check-readiness.ts";
import { checkDeep, explainServing, findHaproxyDeep } from "./check-server.ts";
import { listHaproxyCompared } from "./list-compared.ts";
import { HAPROXY_METADATA } from "./metadata.ts";
import { findHaproxyProcesses, findMaster } from "./processes.ts";
import { reloadHaproxy } from "./reload-server.ts";
import { describeHaproxy, testHaproxyConfig } from "./server.ts";
import { type HaproxySettings, neededFiles, readHaproxySettings } from "./settings.ts";
import { startHaproxy, stopHaproxy } from "./start-server.ts";

/** The resource agent for an HAProxy server. */
export const HAPROXY_AGENT: ResourceAgent = serverAgent({
  metadata: HAPROXY_METADATA,
  readSettings: readHaproxySettings,
  findParent: findMaster,
  start: async (context, settings) =>
    checkInstalled(neededFiles(settings)) ?? startHaproxy(describeHaproxy(context, settings)),
  stop: (context, settings) => stopHaproxy(describeHaproxy(context, settings)),
  monitor,
  validate,
  reload: async (context, settings) =>
    checkInstalled(neededFiles(settings)) ?? reloadHaproxy(describeHaproxy(context, settings)),
  checkReadiness: checkHaproxyReadiness,
  findDeep: (context, settings) => findHaproxyDeep(describeHaproxy(context, settings)),
  listCompared: listHaproxyCompared,
});

async function monitor(
  context: ResourceAgentContext,
  settings: HaproxySettings,
): Promise<ResourceAgentResult> {
  const checksAt = performance.now() + context.timeoutMs / 2;
  if (findMaster(settings) === null) {
    const files = settings.configPaths.join(" ");
    return failed(OCF_STATUS.notRunning, `haproxy of "${files}": not running`);
  }
  const server = describeHaproxy(context, settings);
  const failure = await awaitServing(explainServing(server), {
    context,
    find: () => findHaproxyProcesses(settings),
    findParent: () => findMaster(settings),
    url: settings.statusUrl,
  });
  if (failure !== null) return failure;
  if (context.checkLevel < DEEP_CHECK_LEVEL) return SUCCEEDED;
  const endsAt = checksAt + context.timeoutMs / 2 - RESERVE_MS;
  return withGroups(await checkDeep(server, checksAt), server.config.memberGroups, {
    context,
    endsAt,
  });
}

async function validate(
  context: ResourceAgentContext,
  settings: HaproxySettings,
): Promise<ResourceAgentResult> {
  const absent = checkInstalled(neededFiles(settings));
  if (absent !== null) return absent;
  const refusal = await testHaproxyConfig(describeHaproxy(context, settings));
  // Not "not configured", which would hold for both nodes: the other host's files may be good.
  return refusal === null ? SUCCEEDED : failed(OCF_STATUS.notInstalled, refusal.reason);
}
