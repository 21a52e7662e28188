import { existsSync } from "node:fs";
import { dirname, isAbsolute } from "node:path";
import { shellWord } from "../../../base/index.ts";
import { blocks, type Obstacle, type ResourceAgentContext, warns } from "../../contract.ts";
import { checkFolders, checkNames, checkUnitDisabled } from "../../host-checks/index.ts";
import { checkLogs } from "../../server-process/check-logs.ts";
import { verifyWith } from "../../server-process/config-complaint.ts";
import { readEnvironmentFile } from "../../server-process/environment-file.ts";
import { explainAbsence } from "../../server-process/installed.ts";
import { hasDeepChecks } from "../../web-checks/index.ts";
import { readServerChecks } from "../check-server.ts";
import { findServerProcesses } from "../processes.ts";
import type { RunConfig } from "../run-config.ts";
import { describeServer, type Server } from "../server.ts";
import { findServerUnit } from "../server-environment.ts";
import { type ApacheSettings, neededFiles } from "../settings.ts";
import { makeRunFolders } from "../start-server.ts";
import { findStatusPlace, STATUS_PAGE_ADVICE } from "../status-page.ts";
import { findConfigFaults, findListenFaults, findPageFault } from "./find-faults.ts";

/** Units that would start the server besides the cluster. */
export const SERVER_UNITS: readonly string[] = ["apache2.service", "httpd.service", "httpd.socket"];
const NAMES_TIMEOUT_MS = 2000;
const SYSCONFIG_FILE = "/etc/sysconfig/httpd";

/**
 * Finds what would make a start here fail, and what would be wrong after it. The server is asked
 * only after one of its files has changed; all else is read from files.
 */
export async function checkServerReadiness(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<readonly Obstacle[]> {
  const absence = explainAbsence(neededFiles(settings));
  if (absence !== null) return [blocks(absence), ...checkUnits()];
  const server = await describeReady(context, settings);
  if (server.config === null) {
    const words = [settings.binary, "-f", settings.configFile, ...server.options, "-t"];
    const remedy = verifyWith(words.map(shellWord));
    const finding = server.isLate ? warns : blocks;
    return [finding(server.problem ?? "configuration unknown", remedy), ...checkUnits()];
  }
  return [
    ...findConfigFaults(server.config, Date.now()),
    ...findListenFaults(server.config, settings, context.comingAddresses ?? null),
    ...findPageFault(server.config, settings),
    ...(await checkWritten(server, server.config)),
    ...(await checkNames(server.config.facts.members, {
      timeoutMs: Math.min(NAMES_TIMEOUT_MS, context.timeoutMs / 2),
      what: "member",
    })),
    ...checkStatusPage(server, server.config),
    ...checkUnreadOptions(server),
    ...checkDeepChecks(server),
    ...checkLogs(context, findServerProcesses(settings).parent),
    ...checkUnits(),
  ];
}

/** Describes the server. Makes missing run folders as a start would, because httpd needs them. */
async function describeReady(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<Server> {
  const server = await describeServer(context, settings, true);
  if (server.config !== null || !server.isEnvironmentRead) return server;
  const { APACHE_RUN_DIR } = server.environment;
  if (APACHE_RUN_DIR === undefined || existsSync(APACHE_RUN_DIR)) return server;
  await makeRunFolders(server);
  return describeServer(context, settings);
}

async function checkWritten(
  { environment }: Server,
  { pidFile, errorLog }: RunConfig,
): Promise<Obstacle[]> {
  const folderOf = (path: string | null): string => (path === null ? "" : dirname(path));
  const needed = [folderOf(pidFile), environment["APACHE_RUN_DIR"] ?? ""].filter(isAbsolute);
  const logs = [folderOf(errorLog)].filter((path) => isAbsolute(path) && !needed.includes(path));
  return [...(await checkFolders(needed)), ...(await checkFolders(logs, "warns"))];
}

function checkStatusPage(server: Server, { facts, modules }: RunConfig): Obstacle[] {
  const place = findStatusPlace(server);
  const isStatus = place.url.pathname.endsWith("/server-status");
  const hasPage = facts.statusPages.length > 0 && modules.has("status_module");
  if (hasPage || (server.settings.statusUrl !== null && !isStatus)) return [];
  const problem = `status page ${place.url.pathname}: not in the configuration`;
  return [warns(`${problem}, ${STATUS_PAGE_ADVICE}`)];
}

function checkDeepChecks(server: Server): Obstacle[] {
  if (!hasDeepChecks(server.settings.deepChecks)) return [];
  const result = readServerChecks(server);
  return result.kind === "checks" ? [] : [warns(result.reason)];
}

/** Releases of RHEL before 8 read this file; options left in it look effective, but are ignored. */
function checkUnreadOptions({ settings }: Server): Obstacle[] {
  const unit = findServerUnit(settings);
  const { OPTIONS = "" } = readEnvironmentFile(SYSCONFIG_FILE);
  if (unit?.unit !== "httpd.service" || OPTIONS === "" || unit.files.includes(SYSCONFIG_FILE)) {
    return [];
  }
  const problem = `OPTIONS "${OPTIONS}" of ${SYSCONFIG_FILE}: not read by ${unit.unit}`;
  const expected = `expected Environment="OPTIONS=..." in the unit`;
  return [warns(`${problem}, ${expected}`, "systemctl edit httpd")];
}

function checkUnits(): Obstacle[] {
  return SERVER_UNITS.flatMap((unit) => checkUnitDisabled(unit) ?? []);
}
