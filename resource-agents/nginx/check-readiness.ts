import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { type Obstacle, shellWord } from "../../base/index.ts";
import {
  checkFolders,
  checkLoadedPairs,
  checkUnitDisabled,
} from "../../linux/host-checks/index.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import { parseBackend } from "../../linux/web-checks/index.ts";
import { type ComparedItem, NOT_KNOWN, type ResourceAgentContext } from "../contract.ts";
import {
  compareHost,
  compareTlsFiles,
  compareWithLink,
  listTextFiles,
} from "../server-process/compared-items.ts";
import { verifyWith } from "../server-process/complaints.ts";
import { testUnlessPassed } from "../server-process/passed-tests.ts";
import type { ServerProcess } from "../server-process/processes/find-processes.ts";
import { checkLogs, checkPlaces, checkPresent } from "../server-process/server-checks.ts";
import {
  GAP_MAX_MS,
  listRootFolders,
  type PlainBackend,
  type ServerNeeds,
  type SiteRoots,
  toNeededPaths,
} from "../server-process/server-files.ts";
import { findOpenFilesAtStart, readOpenFiles } from "../server-process/server-unit.ts";
import { withRole } from "../server-process/site-path.ts";
import { readBuild } from "./build.ts";
import { boundListens, type Directive, udpListens } from "./read-config.ts";
import {
  describeNginx,
  findFittingUnit,
  findServingWorkers,
  isTestOrStart,
  type NginxServer,
  processesOf,
  testNginxConfig,
} from "./server.ts";
import { NGINX_UNIT, type NginxSettings, neededFiles } from "./settings.ts";
import { findNginxPaths, listLoadedPaths, type NginxTree } from "./site-paths.ts";

/** Finds what would make a start on this node fail. */
export async function checkNginxReadiness(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<readonly Obstacle[]> {
  const absence = checkPresent(neededFiles(settings));
  if (absence !== null) return [absence];
  const server = await describeNginx(context, settings);
  const { config } = server;
  const unit = checkUnitDisabled(NGINX_UNIT);
  const processes = processesOf(server);
  const pidFolder = dirname(config.pidFile);
  const logFolders = config.errorLog === null ? [] : [dirname(config.errorLog)];
  const refusals = await checkConfig(server, processes.parent !== null);
  return [
    ...refusals,
    ...(await checkLoadedPairs(config.certificates, refusals)),
    ...checkPlaces(context, boundListens(config), {
      ...processes,
      isPassing: (pid) => isTestOrStart(pid, settings),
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

async function checkConfig(server: NginxServer, isRunning: boolean): Promise<Obstacle[]> {
  const { context, settings, config } = server;
  const words = ["nginx", "-t", "-c", settings.configFile, ...settings.options];
  const remedy = verifyWith(words.map(shellWord));
  const test = async () => {
    const found = await testNginxConfig(server);
    // A missing address may come with the service; `checkPlaces` reports it.
    return found?.isAddressMissing ? null : found;
  };
  // The test of nginx 1.18 binds UDP ports beside the running server, and takes its datagrams.
  const disturbs = isRunning && udpListens(config).length > 0 && (await holdsAddress(context));
  const refusal = await testUnlessPassed(
    context,
    listLoadedPaths(config, settings),
    test,
    disturbs,
  );
  if (refusal === null) return [];
  return [(refusal.isLate ? warns : blocks)(refusal.reason, remedy)];
}

async function holdsAddress({ addresses }: ResourceAgentContext): Promise<boolean> {
  return (await addresses.list()).some((one) => addresses.isLeased?.(one));
}

/** Lists what should be the same on both nodes for this server. */
export async function listNginxCompared(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<readonly ComparedItem[]> {
  const build = await readBuild(context, settings.binary);
  const { config } = await describeNginx(context, settings);
  const paths = listLoadedPaths(config, settings);
  const modules = [
    ...build.options.filter((word) => /_module|^--with-(?:stream|mail|threads)/.test(word)),
    ...config.modules,
  ];
  return [
    ...listTextFiles(paths).filter(existsSync).flatMap(compareWithLink),
    ...compareTlsFiles(paths),
    { kind: "version", name: "nginx", value: build.version || NOT_KNOWN },
    // One by one: a single item for all modules would not say which one differs.
    ...modules.sort().map((name): ComparedItem => ({ kind: "modules", name, value: "there" })),
    ...compareHost([NGINX_UNIT]),
  ];
}

// What an nginx configuration needs and `nginx -t` does not check.

/** A location with the rate limit and the login that it has or inherits. */
interface Guarded {
  readonly path: string;
  readonly gapMs: number;
  readonly hasLogin: boolean;
}

/** The needs of a configuration, from its directives. */
export function findNginxNeeds(tree: NginxTree): ServerNeeds {
  const [http, stream] = [inside(tree.directives, "http"), inside(tree.directives, "stream")];
  const places = listGuarded(http, readZones(http), { path: "", gapMs: 0, hasLogin: false });
  const gaps = places.map(({ gapMs }) => gapMs).filter((gapMs) => gapMs <= GAP_MAX_MS);
  const all = flatten(tree.directives);
  const valuesOf = (names: RegExp): readonly string[] =>
    all.flatMap(({ name, args }) => (names.test(name) ? args.slice(0, 1) : []));
  return {
    sites: valuesOf(/^server_name$/),
    siteRoots: listSiteRoots(tree, http),
    hasCache: valuesOf(/_cache_path$/).length > 0,
    undefinedNames: [
      ...new Set([
        ...[http, stream].flatMap(findUndefinedUpstreams),
        ...findUndefinedLocations(http),
      ]),
    ],
    ...toNeededPaths([...withRole("config", tree.files), ...findNginxPaths(tree)]),
    plainBackends: listPlainBackends(stream),
    gapMs: gaps.reduce((most, one) => Math.max(most, one), 0),
    closedPaths: places.flatMap(({ path, gapMs, hasLogin }) => {
      const why = gapMs > GAP_MAX_MS ? "limit" : "login";
      return path.startsWith("/") && (why === "limit" || hasLogin) ? [{ path, why } as const] : [];
    }),
  };
}

/** Each server also has the root of the block around it. */
function listSiteRoots(tree: NginxTree, http: readonly Directive[]): readonly SiteRoots[] {
  const inherited = named(http, "root");
  return named(http, "server").map((server) => ({
    name: named(server.block ?? [], "server_name")[0]?.args[0] ?? "",
    roots: listRootFolders(findNginxPaths({ ...tree, directives: [...inherited, server] })),
  }));
}

/** A target with a variable is looked up for each request, as an upstream or by a resolver. */
function findUndefinedUpstreams(block: readonly Directive[]): readonly string[] {
  const all = flatten(block);
  if (named(all, "resolver").length > 0) return [];
  const defined = new Set(named(all, "upstream").map(({ args }) => args[0]?.toLowerCase()));
  const targets = all.flatMap(({ name, args: [target = ""] }) =>
    name.endsWith("_pass") && target.includes("$") ? expand(target, all) : [],
  );
  return targets
    .flatMap(
      (one) => /^(?:\w+:\/\/)?([a-z][\w.-]*)(?:$|\/|:\d|\$(?:request_)?uri)/i.exec(one)?.[1] ?? [],
    )
    .filter((name) => !defined.has(name.toLowerCase()))
    .map((name) => `upstream ${name}`);
}

/** The targets that a leading variable can stand for, by its `set` lines and its `map`. */
function expand(target: string, all: readonly Directive[]): readonly string[] {
  const [, scheme = "", name, rest = ""] = /^(\w+:\/\/)?\$\{?(\w+)\}?(.*)/.exec(target) ?? [];
  if (name === undefined) return [target];
  const sets = named(all, "set").filter(({ args }) => args[0] === `$${name}`);
  const maps = named(all, "map").filter(({ args }) => args[1] === `$${name}`);
  const lines = [...sets, ...maps.flatMap(({ block }) => block ?? [])];
  return lines.flatMap(({ args }) => args.slice(-1)).map((value) => `${scheme}${value}${rest}`);
}

function findUndefinedLocations(http: readonly Directive[]): readonly string[] {
  return named(http, "server").flatMap(({ block }) => {
    const all = flatten(block ?? []);
    const defined = new Set(named(all, "location").map(({ args }) => args[0]));
    return [...named(all, "try_files"), ...named(all, "error_page")]
      .flatMap(({ args }) => args.slice(-1))
      .filter((name) => /^@[^$]+$/.test(name) && !defined.has(name))
      .map((name) => `location ${name}`);
  });
}

/** The backends of `stream`. One that a TCP listener uses too counts as TCP. */
function listPlainBackends(stream: readonly Directive[]): readonly PlainBackend[] {
  const all = flatten(stream);
  const upstreams = new Map(named(stream, "upstream").map(({ args, block }) => [args[0], block]));
  const placesOf = (target: string): readonly string[] =>
    named(upstreams.get(target) ?? [{ name: "server", args: [target], block: null }], "server").map(
      ({ args }) => args[0] ?? "",
    );
  const usedBy = (isUdp: boolean): ReadonlySet<string> => {
    const own = named(stream, "server")
      .map(({ block }) => block ?? [])
      .filter((one) => named(one, "listen").some(({ args }) => args.includes("udp") === isUdp));
    const passes = own.flatMap((one) => named(one, "proxy_pass"));
    return new Set(passes.flatMap(({ args }) => expand(args[0] ?? "", all)).flatMap(placesOf));
  };
  const [udp, tcp] = [usedBy(true), usedBy(false)];
  const places = new Set([
    ...udp,
    ...tcp,
    ...[...upstreams.keys()].flatMap((one = "") => placesOf(one)),
  ]);
  return [...places].flatMap((place) => {
    const backend = parseBackend(place, null);
    return backend === null ? [] : [{ ...backend, isUdp: udp.has(place) && !tcp.has(place) }];
  });
}

/** The time between two requests that each zone allows. */
function readZones(http: readonly Directive[]): ReadonlyMap<string, number> {
  return new Map(
    named(http, "limit_req_zone").map(({ args }) => {
      const [, rate, unit] = /\brate=(\d+)(?:r\/([sm]))?/.exec(args.join(" ")) ?? [];
      return [zoneOf(args), Math.ceil((unit === "m" ? 60_000 : 1000) / (Number(rate) || 1))];
    }),
  );
}

function listGuarded(
  block: readonly Directive[],
  zones: ReadonlyMap<string, number>,
  above: Guarded,
): readonly Guarded[] {
  const limits = named(block, "limit_req").map(({ args }) => zones.get(zoneOf(args)) ?? 0);
  const [login] = named(block, "auth_basic");
  const own = {
    path: above.path,
    gapMs: limits.length > 0 ? Math.max(...limits) : above.gapMs,
    hasLogin: login === undefined ? above.hasLogin : login.args[0] !== "off",
  };
  const inner = [...named(block, "server"), ...named(block, "location")].flatMap((one) => {
    const path = one.name === "server" ? "/" : (one.args.at(-1) ?? "");
    return listGuarded(one.block ?? [], zones, { ...own, path });
  });
  // The server's own settings hold for its root only if no location has it.
  return inner.some(({ path }) => path === own.path) ? inner : [own, ...inner];
}

function zoneOf(args: readonly string[]): string {
  return /\bzone=([^\s:]+)/.exec(args.join(" "))?.[1] ?? "";
}

function named(directives: readonly Directive[], wanted: string): readonly Directive[] {
  return directives.filter(({ name }) => name === wanted);
}

function inside(directives: readonly Directive[], wanted: string): readonly Directive[] {
  return named(directives, wanted).flatMap(({ block }) => block ?? []);
}

/** All directives, but not the lines of a `map`, whose keys are no directives. */
function flatten(directives: readonly Directive[]): readonly Directive[] {
  return directives.flatMap((one) => [
    one,
    ...(one.name === "map" ? [] : flatten(one.block ?? [])),
  ]);
}
