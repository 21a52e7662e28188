/** A server in a unit, as readiness, drift, deployments and the service watch see it. */
import { createHash } from "node:crypto";
import { createReadStream, existsSync, realpathSync } from "node:fs";
import { pipeline } from "node:stream/promises";
import {
  groupBy,
  isWithin,
  type Obstacle,
  type ServedListener,
  type ServedParts,
  shellWord,
} from "../../../base/index.ts";
import { findProgram } from "../../../linux/find-program.ts";
import {
  checkPorts,
  type ListeningSocket,
  readUdpSockets,
  stampFile,
  statOf,
} from "../../../linux/host-checks/index.ts";
import type { LoadedServer } from "../../../linux/loaded-server.ts";
import { blocks, ONLY_SHOWS, warns } from "../../../linux/obstacles.ts";
import { type ComparedItem, NOT_KNOWN } from "../../contract.ts";
import { compareWithLink } from "../../server-process/compared-items.ts";
import { type ServerFiles, toNeededPaths } from "../../server-process/server-files.ts";
import { pathsOf } from "../../server-process/site-path.ts";
import { checkFiles } from "./check-files.ts";
import { ageOf, type UnitServer } from "./control-server.ts";
import { probeServer } from "./probe-server.ts";
import { pickErrors, readJournal } from "./server-words.ts";
import type { UnitSettings } from "./settings.ts";
import {
  askUnit,
  findMainPid,
  isRunning,
  listClientSockets,
  listProcesses,
  recallUnit,
  type UnitFacts,
} from "./unit-facts.ts";
import {
  isInOwnFolder,
  listConfigFiles,
  listMissing,
  listSitePaths,
  listUnitFiles,
} from "./unit-paths.ts";
import { readWriter } from "./unit-writes.ts";

/** The files of units, also those that this host does not have yet. */
const OF_SYSTEMD = /^\/etc\/(?:containers\/)?systemd\//;

/** Programs of a unit that are not the server itself: init scripts and shells. */
const STARTS_OTHERS = /\/init\.d\/|(?:^|\/)(?:(?:ba|da)?sh|env)$/;

/** The clocks of files and of systemd differ by less than this. */
const LATE_MS = 50;

/** The digest of each unit's program, which may have hundreds of megabytes. */
const digests = new Map<string, { readonly stamp: string; readonly value: string }>();

/** What would keep it from starting. Of a unit that systemd has not read, only files are known. */
export async function findObstacles(
  { context, unit, settings }: UnitServer,
  facts: UnitFacts,
): Promise<readonly Obstacle[]> {
  const id = context.resource.replace(/:\d+$/, "");
  if (facts.program !== "" && locateProgram(facts.program) === null) {
    const problem = `program ${facts.program} of ${unit}: not found, expected it to be installed`;
    return [blocks(problem, `systemctl cat ${shellWord(unit)}`, ONLY_SHOWS)];
  }
  const [missing] = listMissing(id, facts, settings);
  if (missing !== undefined) {
    const way = settings.config.includes(missing) ? "its parameter config" : "its configuration";
    return [blocks(`${missing}: not found, and ${way} names it`, "lbctl drift", ONLY_SHOWS)];
  }
  const refusal = await checkFiles(context, facts, settings);
  if (refusal !== null) {
    // A check that is late says nothing about the files.
    const judge = refusal.isLate ? warns : blocks;
    return [judge(refusal.problem, "lbctl resource check", ONLY_SHOWS)];
  }
  if (facts.isContainer || isRunning(facts)) return [];
  const wanted = settings.ports.map((port) => ({ ip: null, port }));
  // It may have been started since systemd was asked.
  const isOwn = (pid: number) => listProcesses(facts).includes(pid);
  const taken = checkPorts(wanted, isOwn);
  const now = taken.length > 0 ? await askUnit(context, unit) : null;
  return now?.active === "inactive" || now?.active === "failed" ? taken : [];
}

/** The full path of a program of a unit; null: this host lacks it. */
export function locateProgram(name: string): string | null {
  if (name.startsWith("/")) return existsSync(name) ? name : null;
  return findProgram(name);
}

export async function describeServed({ context, unit, settings }: UnitServer) {
  const facts = await recallUnit(context, unit);
  const served = toServed(facts === null ? [] : listClientSockets(facts, settings.ports), settings);
  const bound = new Set(readUdpSockets().map(({ port }) => port));
  // Only beside a TCP port: an outgoing query has an unconnected socket too.
  const udpListeners = served.listeners
    .filter(({ port }) => bound.has(port))
    .map(({ host, port, speaks }) => ({ host, port, isQuic: speaks === "https" || port === 443 }));
  return { ...served, udpListeners };
}

/** The listeners as the kernel has them. For a server that does not run, its ports stand in. */
export function toServed(
  sockets: readonly Pick<ListeningSocket, "ip" | "port">[],
  { ports, pages }: Pick<UnitSettings, "ports" | "pages">,
): ServedParts {
  const open = sockets.length > 0 ? sockets : ports.map((port) => ({ ip: "::", port }));
  const listeners = [...groupBy(open, ({ port }) => port)].flatMap(([port, all]) => {
    const ips = [...new Set(all.map(({ ip }) => ip))].sort();
    const own = pages.filter((page) => page.port === port);
    const speaks = own[0]?.speaks ?? "tcp";
    const named = own.map(({ site, path }) => ({ site, path, isChosen: true }));
    // A socket on :: has the IPv4 addresses too, unless it was made without; that cannot be seen.
    const hosts = ips.includes("::") ? ["*"] : ips;
    return hosts.map((host): ServedListener => ({ host, port, speaks, pages: named }));
  });
  return { listeners: listeners.sort((a, b) => a.port - b.port), groups: [] };
}

export async function describeFiles(server: UnitServer): Promise<ServerFiles> {
  const { context, unit, settings } = server;
  const facts = await recallUnit(context, unit);
  const listPaths = async () => listSitePaths(facts, settings);
  const unitFiles = listUnitFiles(facts);
  const restarts = distrustsReload(facts, settings);
  let roots: readonly string[] | undefined;
  const isPage = (path: string): boolean => {
    roots ??= pathsOf(listSitePaths(facts, settings), "root");
    return roots.some((root) => isWithin(path, root)) && !settings.config.includes(path);
  };
  return {
    configs: settings.config.filter(isInOwnFolder),
    needsRestart: () => facts?.canReload !== true,
    isReadAtStart: (path) =>
      unitFiles.includes(path) || OF_SYSTEMD.test(path) || (restarts && !isPage(path)),
    readErrors: async (sinceWallMs) => pickErrors(await readJournal(context, unit, sinceWallMs)),
    ...(facts !== null &&
      settings.probeCommand.length > 0 && {
        probe: () => probeServer(context, facts, settings.probeCommand),
      }),
    listPaths,
    needsRoots: restarts && settings.pages.length === 0,
    readWriter: () => readWriter(facts, settings),
    readNeeds: async () => ({
      ...{ undefinedNames: [], plainBackends: [], gapMs: 0, closedPaths: [] },
      ...toNeededPaths(await listPaths()),
    }),
  };
}

/**
 * A signal or a script reports success whatever the server does, even if it reads no file. Only the
 * server's own program can tell, as in `caddy reload`.
 */
function distrustsReload(facts: UnitFacts | null, { restarts }: UnitSettings): boolean {
  if (restarts !== null || !facts?.canReload) return restarts === true;
  return STARTS_OTHERS.test(facts.program) || facts.reloaders.at(-1) !== facts.program;
}

export async function describeLoaded(server: UnitServer): Promise<LoadedServer | null> {
  const { context, unit, settings } = server;
  const facts = await askUnit(context, unit);
  const pid = facts === null ? 0 : findMainPid(facts, settings.ports);
  if (facts === null || pid === 0) return null;
  const loadedAtMs = facts.hasReloadFailed ? facts.startedAtMs : facts.changedAtMs;
  const atWallMs = Date.now() - ageOf({ startedAtMs: loadedAtMs });
  const restarts = distrustsReload(facts, settings);
  // Where a reload is not trusted, a file that has changed since is to be read by a restart.
  const needsStart = (path: string): boolean =>
    !facts.canReload || (restarts && (statOf(path)?.ctimeMs ?? 0) > atWallMs + LATE_MS);
  return {
    pid,
    generation: `${facts.invocation} ${loadedAtMs}`,
    atWallMs,
    startedAtWallMs: Date.now() - ageOf(facts),
    readAtOnce: [],
    readAtStart: [...listUnitFiles(facts), ...listConfigFiles(settings).filter(needsStart)],
  };
}

export async function listCompared(server: UnitServer): Promise<readonly ComparedItem[]> {
  const { context, unit, settings } = server;
  const facts = await recallUnit(context, unit);
  if (facts === null) return [];
  const ports = new Set(listClientSockets(facts, settings.ports).map(({ port }) => port));
  const open = [...ports].sort((a, b) => a - b).join(", ");
  return [
    ...[...listConfigFiles(settings), ...listUnitFiles(facts)].flatMap(compareWithLink),
    { kind: "version", name: `program of ${unit}`, value: await digestProgram(facts) },
    { kind: "unit", name: `ports of ${unit}`, value: open || NOT_KNOWN },
  ];
}

/** No option prints the version of every program, so its content stands for it. */
async function digestProgram({ id, program }: UnitFacts): Promise<string> {
  const path = program === "" ? null : locateProgram(program);
  const stamp = path === null ? null : stampFile(path);
  if (path === null || stamp === null) return "";
  const known = digests.get(id);
  if (known?.stamp === stamp) return known.value;
  const hash = createHash("sha256");
  try {
    await pipeline(createReadStream(path), hash);
    const value = `${realpathSync(path)}, sha256:${hash.digest("hex").slice(0, 16)}`;
    digests.set(id, { stamp, value });
    return value;
  } catch {
    return NOT_KNOWN; // It is being replaced, and the next inspection reads the new one.
  }
}
