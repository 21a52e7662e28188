import { dirname } from "node:path";
import type { ReadinessFinding, ResourceAgentContext } from "../contract.ts";
import { blocks, warns } from "../contract.ts";
import {
  checkCertificatePair,
  checkFolders,
  checkUnitDisabled,
  shellWord,
} from "../host-checks/index.ts";
import { checkLogs } from "../server-process/check-logs.ts";
import { checkPlaces } from "../server-process/check-places.ts";
import { verifyWith } from "../server-process/config-complaint.ts";
import { explainAbsence } from "../server-process/installed.ts";
import { isConfigTest } from "./processes.ts";
import { tcpListens } from "./read-config.ts";
import { describeNginx, type NginxServer, processesOf, testNginxConfig } from "./server.ts";
import { NGINX_UNIT, type NginxSettings, neededFiles } from "./settings.ts";

/** Finds what would make a start on this node fail. Runs `nginx -t`, which changes nothing. */
export async function checkNginxReadiness(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<readonly ReadinessFinding[]> {
  const absence = explainAbsence(neededFiles(settings));
  if (absence !== null) return [blocks(absence)];
  const server = await describeNginx(context, settings);
  const { config } = server;
  const nowMs = Date.now();
  const unit = checkUnitDisabled(NGINX_UNIT);
  const processes = processesOf(server);
  const pidFolder = dirname(config.pidFile);
  const logFolders = config.errorLog === null ? [] : [dirname(config.errorLog)];
  return [
    ...(await checkConfig(server)),
    ...config.certificates.flatMap((pair) => checkCertificatePair(pair, nowMs)),
    ...checkPlaces(context, tcpListens(config), {
      ...processes,
      isPassing: (pid) => isConfigTest(pid, settings.binary),
    }),
    ...(await checkFolders([pidFolder])),
    ...(await checkFolders(
      logFolders.filter((folder) => folder !== pidFolder),
      "warns",
    )),
    ...checkLogs(context, processes.parent),
    ...(unit === null ? [] : [unit]),
  ];
}

async function checkConfig(server: NginxServer): Promise<ReadinessFinding[]> {
  const { settings, config } = server;
  const words = ["nginx", "-t", "-c", settings.configFile, ...settings.options];
  const remedy = verifyWith(words.map(shellWord));
  if (!config.isDaemon) {
    const problem = `${settings.configFile}: "daemon off", expected "daemon on" or nothing`;
    return [blocks(problem, remedy)];
  }
  const refusal = await testNginxConfig(server);
  // A missing address may come with the service; `checkPlaces` reports it.
  if (refusal === null || refusal.isAddressMissing) return [];
  return [(refusal.isLate ? warns : blocks)(refusal.reason, remedy)];
}
