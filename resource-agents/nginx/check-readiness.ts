import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { shellWord } from "../../base/index.ts";
import {
  blocks,
  type ComparedItem,
  NOT_KNOWN,
  type Obstacle,
  type ResourceAgentContext,
  warns,
} from "../contract.ts";
import { checkFolders, checkLoadedPairs, checkUnitDisabled } from "../host-checks/index.ts";
import { checkLogs } from "../server-process/check-logs.ts";
import { checkPlaces } from "../server-process/check-places.ts";
import {
  compareFiles,
  compareHost,
  comparePairs,
  compareTicketKeys,
} from "../server-process/compared-items.ts";
import { verifyWith } from "../server-process/config-complaint.ts";
import { explainAbsence } from "../server-process/installed.ts";
import type { ServerProcess } from "../server-process/processes/find-processes.ts";
import { findOpenFilesAtStart, readOpenFiles } from "../server-process/unit-limits.ts";
import { readBuild } from "./build.ts";
import { findServingWorkers, isConfigTest } from "./processes.ts";
import { boundListens } from "./read-config.ts";
import {
  describeNginx,
  findFittingUnit,
  type NginxServer,
  processesOf,
  testNginxConfig,
} from "./server.ts";
import { NGINX_UNIT, type NginxSettings, neededFiles } from "./settings.ts";

/** Finds what would make a start on this node fail. Runs `nginx -t`, which changes nothing. */
export async function checkNginxReadiness(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<readonly Obstacle[]> {
  const absence = explainAbsence(neededFiles(settings));
  if (absence !== null) return [blocks(absence)];
  const server = await describeNginx(context, settings);
  const { config } = server;
  const unit = checkUnitDisabled(NGINX_UNIT);
  const processes = processesOf(server);
  const pidFolder = dirname(config.pidFile);
  const logFolders = config.errorLog === null ? [] : [dirname(config.errorLog)];
  const refusals = await checkConfig(server);
  return [
    ...refusals,
    ...checkLoadedPairs(config.certificates, refusals),
    ...checkPlaces(context, boundListens(config), {
      ...processes,
      isPassing: (pid) => isConfigTest(pid, settings.binary),
    }),
    ...(await checkFolders([pidFolder])),
    ...(await checkFolders(
      logFolders.filter((folder) => folder !== pidFolder),
      "warns",
    )),
    ...(await checkOpenFiles(server, processes.parent)),
    ...checkLogs(context, processes.parent),
    ...(unit === null ? [] : [unit]),
  ];
}

/** nginx does not raise its limit by itself, and fails requests when a worker reaches it. */
async function checkOpenFiles(server: NginxServer, master: ServerProcess | null) {
  const { context, settings, config } = server;
  const { connectionsMax: wanted, openFilesMax: own } = config;
  const [worker] = master === null ? [] : findServingWorkers(settings, master);
  const now = worker === undefined ? Number.NaN : readOpenFiles(worker);
  const unit = findFittingUnit(server);
  const atStart = Number.isNaN(own) ? await findOpenFilesAtStart(context, unit) : own;
  const limit = atStart < wanted ? atStart : now;
  if (!(limit < wanted)) return [];
  const problem = `worker_connections ${wanted}: a worker may open only ${limit} files`;
  if (!(atStart < wanted)) {
    return [warns(problem, `lbctl resource restart ${context.resource.replace(/:\d+$/, "")}`)];
  }
  if (Number.isNaN(own) && context.usesUnit === true && unit !== null) {
    return [warns(`${problem}; raise LimitNOFILE of ${unit}`, `systemctl edit ${unit}`)];
  }
  return [warns(`${problem}; set worker_rlimit_nofile ${2 * wanted}`)];
}

async function checkConfig(server: NginxServer): Promise<Obstacle[]> {
  const { settings } = server;
  const words = ["nginx", "-t", "-c", settings.configFile, ...settings.options];
  const remedy = verifyWith(words.map(shellWord));
  const refusal = await testNginxConfig(server);
  // A missing address may come with the service; `checkPlaces` reports it.
  if (refusal === null || refusal.isAddressMissing) return [];
  return [(refusal.isLate ? warns : blocks)(refusal.reason, remedy)];
}

/** Lists what should be the same on both nodes for this server. */
export async function listNginxCompared(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<readonly ComparedItem[]> {
  const build = await readBuild(context, settings.binary);
  const { config } = await describeNginx(context, settings);
  const paths = [...config.files, ...config.namedFiles, ...settings.unitFiles];
  const files = paths.filter((path) => existsSync(path));
  const modules = [
    ...build.options.filter((word) => /_module|^--with-(?:stream|mail|threads)/.test(word)),
    ...config.modules,
  ];
  return [
    ...compareFiles(files),
    ...comparePairs(config.certificates),
    ...compareTicketKeys(config.ticketKeys),
    { kind: "version", name: "nginx", value: build.version || NOT_KNOWN },
    // One by one: a single item for all modules would not say which one differs.
    ...modules.sort().map((name): ComparedItem => ({ kind: "modules", name, value: "there" })),
    ...compareHost([NGINX_UNIT]),
  ];
}
