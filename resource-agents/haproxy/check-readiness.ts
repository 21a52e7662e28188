import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, resolve } from "node:path";
import { type Obstacle, shellWord } from "../../base/index.ts";
import {
  checkFolders,
  checkLoadedPairs,
  checkUnitDisabled,
  readSysctl,
  readText,
} from "../../linux/host-checks/index.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import { parseBackend } from "../../linux/web-checks/index.ts";
import { type ComparedItem, NOT_KNOWN, type ResourceAgentContext } from "../contract.ts";
import { compareHost, compareTlsFiles, listTextFiles } from "../server-process/compared-items.ts";
import { verifyWith, withFile } from "../server-process/complaints.ts";
import { testUnlessPassed } from "../server-process/passed-tests.ts";
import { checkPlaces, checkPresent } from "../server-process/server-checks.ts";
import {
  GAP_MAX_MS,
  type PlainBackend,
  type ServerNeeds,
  toNeededPaths,
} from "../server-process/server-files.ts";
import {
  askBinary,
  isAtLeast,
  parseServerVersion,
  readServerVersion,
} from "../server-process/server-version.ts";
import { withRole } from "../server-process/site-path.ts";
import { refusesOrders } from "./ask-haproxy.ts";
import type { ConfigLine, HaproxyConfig, Section } from "./read-config.ts";
import {
  describeHaproxy,
  findHaproxyProcesses,
  type HaproxyServer,
  testHaproxyConfig,
} from "./server.ts";
import { HAPROXY_UNIT, type HaproxySettings, neededFiles } from "./settings.ts";
import { findHaproxyPaths, listLoadedPaths } from "./site-paths.ts";

const CAP_SYS_RESOURCE = 1 << 24;
/** The name of this node among its peers: the one thing that must differ between the nodes. */
const LOCAL_PEER = /(^[ \t]*localpeer\s+|(?:^|[\s"'=])-L\s*)([^\s"']+)/gm;

/** Finds what would make a start on this node fail. Runs `haproxy -c`, which changes nothing. */
export async function checkHaproxyReadiness(
  context: ResourceAgentContext,
  settings: HaproxySettings,
): Promise<readonly Obstacle[]> {
  const absence = checkPresent(neededFiles(settings));
  if (absence !== null) return [absence];
  const server = await describeHaproxy(context, settings);
  const { config } = server;
  const unit = checkUnitDisabled(HAPROXY_UNIT);
  const written = [settings.pidFile, ...config.statsSockets].map((path) => dirname(path));
  const refusals = await checkConfig(server);
  return [
    ...refusals,
    ...(await checkLoadedPairs(config.certificates, refusals)),
    ...checkJail(config, written),
    ...(await checkFileLimit(server)),
    ...(await checkAdminSocket(server)),
    // The server passes its own test with a port taken or an address missing, and would not start.
    ...checkPlaces(context, config.binds, findHaproxyProcesses(settings)),
    ...(await checkFolders(written)),
    ...(unit === null ? [] : [unit]),
    ...checkLocalPeer(config, settings.options),
    ...config.unsharedTables.map((name) => losesTables(`stick-table of "${name}": has no peers`)),
  ];
}

/** HAProxy drops a `peers` section that does not list it, as after a change of the host's name. */
export function checkLocalPeer(
  { peers, global }: Pick<HaproxyConfig, "peers" | "global">,
  options: readonly string[],
): readonly Obstacle[] {
  const given = options.includes("-L") ? options[options.lastIndexOf("-L") + 1] : undefined;
  const own = given ?? global("localpeer") ?? hostname();
  return [...peers]
    .filter(([, names]) => names.length > 0 && !names.includes(own))
    .map(([section, names]) =>
      losesTables(
        `peers "${section}": this host is called ${own}, expected ${names.join(" or ")}. ` +
          "Its stick tables are not shared",
      ),
    );
}

function losesTables(cause: string): Obstacle {
  return warns(`${cause}, so clients lose their backend at a failover`, "", { isCostOfMove: true });
}

async function checkConfig(server: HaproxyServer): Promise<Obstacle[]> {
  const paths = listLoadedPaths(server.config, server.settings);
  const refusal = await testUnlessPassed(server.context, paths, () => testHaproxyConfig(server));
  if (refusal === null) return [];
  const files = server.settings.configPaths.flatMap((path) => ["-f", shellWord(path)]);
  const finding = refusal.isLate ? warns : blocks;
  return [finding(withFile("haproxy", refusal.reason), verifyWith(["haproxy", "-c", ...files]))];
}

/** Where nobody can put a backend into maintenance, there is nothing to carry over. */
async function checkAdminSocket(server: HaproxyServer): Promise<Obstacle[]> {
  if (!server.config.takesOrders || !(await refusesOrders(server))) return [];
  const summary = "stats socket: none has level admin, so a failover ends backend maintenance";
  const advice = 'add "stats socket /var/lib/haproxy/admin mode 600 level admin" and reload';
  return [warns(`${summary}; ${advice}`, "", { summary })];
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
  const paths = listLoadedPaths(config, settings);
  const answer = (await askBinary(context, settings.binary, "-vv")) ?? "";
  return [
    ...listTextFiles(paths).filter(existsSync).map(compareFile),
    ...compareTlsFiles(paths),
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

// What an HAProxy configuration needs and `haproxy -c` does not check.

/** A backend's name from a map, as in `be_%[path,map_beg(FILE,DEFAULT)]`. */
const FROM_MAP = /^([\w.:-]*)%\[[^\]]*\bmap(?:_[a-z]+)?\(([^,)]+)(?:,([^)]+))?\)\]([\w.:-]*)$/;
const RATE = "(conn|sess|http_req|http_err)_rate";
const UNITS_MS: Readonly<Record<string, number>> = { s: 1000, m: 60e3, h: 3600e3, d: 86_400e3 };

/** The needs of a configuration, from its lines. */
export function findHaproxyNeeds(
  lines: readonly ConfigLine[],
  { files, namedFiles }: Pick<HaproxyConfig, "files" | "namedFiles">,
): ServerNeeds {
  return {
    undefinedNames: findUndefined(lines),
    // The server reads all of them at its start, and its test misses none.
    ...toNeededPaths([
      ...withRole("config", [...files, ...namedFiles]),
      ...findHaproxyPaths(lines),
    ]),
    plainBackends: listPlainBackends(lines),
    gapMs: findGapMs(lines),
    closedPaths: [],
    hasCache: lines.some(({ words }) => words[1] === "cache-use"),
  };
}

/** The server skips a rule whose computed backend does not exist, without a word. */
function findUndefined(lines: readonly ConfigLine[]): readonly string[] {
  const defined = new Set(lines.filter(isOfBackend).map(({ section }) => section.name));
  const used = lines.flatMap(({ words: [first, target = ""], folder }) => {
    const [, head, file, fallback, tail] = (first === "use_backend" && FROM_MAP.exec(target)) || [];
    if (file === undefined) return [];
    const values = readText(resolve(folder, file)).match(/(?<=^[ \t]*[^#\s]\S*[ \t]+)\S+/gm) ?? [];
    // With a back reference only the request tells the name.
    const fixed = values.filter((one) => !one.includes("\\"));
    return [...fixed, ...(fallback === undefined ? [] : [fallback])].map(
      (one) => head + one + tail,
    );
  });
  return [...new Set(used)].filter((name) => !defined.has(name)).map((name) => `backend ${name}`);
}

/** A section without a mode has that of the defaults that it names, or of the last ones. */
function listPlainBackends(lines: readonly ConfigLine[]): readonly PlainBackend[] {
  const modes = new Map<Section, string>();
  const defaults: Section[] = [];
  for (const { words, section } of lines) {
    if (!modes.has(section)) {
      const from = words.at(-2) === "from" ? words.at(-1) : undefined;
      const parent = defaults.findLast(({ name }) => name === (from ?? name));
      const inherits = parent !== undefined && (from !== undefined || section.kind !== "defaults");
      modes.set(section, (inherits && modes.get(parent)) || "tcp");
      if (section.kind === "defaults") defaults.push(section);
    }
    if (words[0] === "mode") modes.set(section, words[1] ?? "");
  }
  return lines.filter(isOfBackend).flatMap(({ words, section }) => {
    const place = { server: words[2], "server-template": words[3] }[words[0] ?? ""];
    if (typeof place !== "string" || modes.get(section) === "http") return [];
    const backend = parseBackend(place.replace(/^\w+@/, ""), null);
    return backend === null ? [] : [{ ...backend, isUdp: /^(?:udp|dgram)/.test(place) }];
  });
}

/** The strictest rate that a rule compares with, in the longest period that a table has for it. */
function findGapMs(lines: readonly ConfigLine[]): number {
  const text = lines.map(({ words }) => words.join(" ")).join("\n");
  const periods = [...text.matchAll(new RegExp(`[ ,]${RATE}\\((\\d+)([a-z]*)\\)`, "g"))];
  const limits = [...text.matchAll(new RegExp(`_${RATE}\\S* (?:-m int )?g[te] (\\d+)`, "g"))];
  const gaps = limits.flatMap(([, counter, most]) =>
    periods
      .filter((period) => period[1] === counter)
      .map(([, , time, unit = ""]) => (Number(time) * (UNITS_MS[unit] ?? 1)) / (Number(most) || 1)),
  );
  return Math.min(GAP_MAX_MS, Math.ceil(Math.max(0, ...gaps)));
}

function isOfBackend({ section }: ConfigLine): boolean {
  return section.kind === "backend" || section.kind === "listen";
}
