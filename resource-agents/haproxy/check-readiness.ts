import { createHash } from "node:crypto";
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
import {
  checkFolders,
  checkLoadedPairs,
  checkUnitDisabled,
  readSysctl,
  readText,
} from "../host-checks/index.ts";
import { checkPlaces } from "../server-process/check-places.ts";
import { compareHost, comparePairs, compareTicketKeys } from "../server-process/compared-items.ts";
import { verifyWith, withFile } from "../server-process/config-complaint.ts";
import { explainAbsence } from "../server-process/installed.ts";
import {
  askBinary,
  isAtLeast,
  parseServerVersion,
  readServerVersion,
} from "../server-process/server-version.ts";
import { findHaproxyProcesses } from "./processes.ts";
import type { HaproxyConfig } from "./read-config.ts";
import { describeHaproxy, type HaproxyServer, testHaproxyConfig } from "./server.ts";
import { HAPROXY_UNIT, type HaproxySettings, neededFiles } from "./settings.ts";

const CAP_SYS_RESOURCE = 1 << 24;
/** The name of this node among its peers: the one thing that must differ between the nodes. */
const LOCAL_PEER = /(^\s*localpeer\s+|(?:^|[\s"'=])-L\s*)([^\s"']+)/gm;

/** Finds what would make a start on this node fail. Runs `haproxy -c`, which changes nothing. */
export async function checkHaproxyReadiness(
  context: ResourceAgentContext,
  settings: HaproxySettings,
): Promise<readonly Obstacle[]> {
  const absence = explainAbsence(neededFiles(settings));
  if (absence !== null) return [blocks(absence)];
  const server = await describeHaproxy(context, settings);
  const { config } = server;
  const unit = checkUnitDisabled(HAPROXY_UNIT);
  const written = [settings.pidFile, ...config.statsSockets].map((path) => dirname(path));
  const refusals = await checkConfig(server);
  return [
    ...refusals,
    ...checkLoadedPairs(config.certificates, refusals),
    ...checkJail(config, written),
    ...(await checkFileLimit(server)),
    // The server passes its own test with a port taken or an address missing, and would not start.
    ...checkPlaces(context, config.binds, findHaproxyProcesses(settings)),
    ...(await checkFolders(written)),
    ...(unit === null ? [] : [unit]),
    ...config.unsharedTables.map((name) =>
      warns(`stick-table of "${name}": has no peers, so clients lose their backend at a failover`),
    ),
  ];
}

async function checkConfig(server: HaproxyServer): Promise<Obstacle[]> {
  const refusal = await testHaproxyConfig(server);
  if (refusal === null) return [];
  const files = server.settings.configPaths.flatMap((path) => ["-f", shellWord(path)]);
  const finding = refusal.isLate ? warns : blocks;
  return [finding(withFile("haproxy", refusal.reason), verifyWith(["haproxy", "-c", ...files]))];
}

/** A missing `chroot` passes the test, and ends the server at its start. That creates `written`. */
function checkJail({ global }: HaproxyConfig, written: readonly string[]): Obstacle[] {
  const jail = global("chroot") ?? "";
  const isMade = written.some((folder) => `${folder}/`.startsWith(jail));
  if (!jail.startsWith("/") || existsSync(jail) || isMade) return [];
  return [blocks(`chroot "${jail}": not found`, `mkdir -p ${shellWord(jail)}`)];
}

/** So does, from 2.3 on, a `maxconn` that needs more open files than the server can get. */
async function checkFileLimit({ context, settings, config }: HaproxyServer): Promise<Obstacle[]> {
  const [wanted, maxconn] = [config.global("ulimit-n"), Number(config.global("maxconn"))];
  const limit = readFileLimit(wanted === null ? null : Number(wanted), context.usesUnit === true);
  // `no strict-limits` makes it a warning.
  if (!(2 * maxconn >= limit) || config.global("no") !== null) return [];
  const version = await readServerVersion(context, settings.binary, "-vv");
  if (version === null || !isAtLeast(version, 2, 3)) return [];
  return [blocks(`maxconn ${maxconn}: needs two open files each, and the limit is ${limit}`)];
}

/** The most that the server can get. It keeps an inherited limit that is above its `ulimit-n`. */
function readFileLimit(wanted: number | null, isInUnit: boolean): number {
  const [, soft, hard] = /open files +(\d+) +(\d+)/.exec(readText("/proc/self/limits")) ?? [];
  const capabilities = /^CapEff:\s*\w*(\w{8})$/m.exec(readText("/proc/self/status"))?.[1] ?? "";
  const mayRaise = isInUnit || (Number.parseInt(capabilities, 16) & CAP_SYS_RESOURCE) !== 0;
  if (wanted !== null) return Math.max(wanted, Number(soft));
  return Number(mayRaise ? (readSysctl("fs.nr_open") ?? Number.NaN) : hard);
}

/** Lists what should be the same on both nodes for this server. */
export async function listHaproxyCompared(
  context: ResourceAgentContext,
  settings: HaproxySettings,
): Promise<readonly ComparedItem[]> {
  const { config } = await describeHaproxy(context, settings);
  const paths = [...config.files, ...config.namedFiles, ...settings.environmentFiles];
  const files = [...new Set(paths)].filter((path) => existsSync(path));
  const answer = (await askBinary(context, settings.binary, "-vv")) ?? "";
  return [
    ...files.map(compareFile),
    ...comparePairs(config.certificates),
    ...compareTicketKeys(config.ticketKeys),
    { kind: "version", name: "haproxy", value: parseServerVersion(answer)?.text ?? NOT_KNOWN },
    ...parseFeatures(answer).map(
      (name): ComparedItem => ({ kind: "modules", name, value: "there" }),
    ),
    ...compareHost([HAPROXY_UNIT]),
  ];
}

/**
 * The features that the binary was built with, sorted: the words with a plus sign of `haproxy -vv`.
 */
function parseFeatures(text: string): string[] {
  const line = /^Feature list\s*:(.*)$/m.exec(text)?.[1] ?? "";
  const words = line.split(/\s+/).filter((word) => word.startsWith("+"));
  return words.sort();
}

/** A file that names the local peer is compared without that name. */
function compareFile(name: string): ComparedItem {
  const text = readText(name);
  const blanked = text.replace(LOCAL_PEER, "$1");
  if (blanked === text) return { kind: "file", name };
  const value = createHash("sha256").update(blanked).digest("hex");
  return { kind: "version", name: `${name} without the local peer`, value };
}
