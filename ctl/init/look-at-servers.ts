/** Finds the server of this host and its files, by asking the agent that is going to run it. */

import { existsSync, realpathSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import type { NameValues } from "../../agent/core/model/index.ts";
import {
  assert,
  isSameAddress,
  isWithin,
  OCF_STATUS,
  rememberFor,
  type ServedParts,
  serverNamed,
} from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import {
  disableCommand,
  isDebian,
  isTouched,
  listFolder,
  readListening,
  readText,
  readUnitState,
  unitOfProcess,
} from "../../linux/host-checks/index.ts";
import { keptForLook } from "../../linux/in-rounds.ts";
import { findServerAgent } from "../../resource-agents/index.ts";
import {
  listApplications,
  locateBackends,
} from "../../resource-agents/server-process/local-applications.ts";
import { hasSelinux } from "../../resource-agents/server-process/selinux-state.ts";
import { LOADED_ROLES, pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { chooseIncluded } from "../../site/inventory/choose-files.ts";
import {
  describeSite,
  listAdoptedRoots,
  type SiteSource,
  takeInventory,
} from "../../site/inventory/index.ts";
import { listOutermost } from "../../site/plan/content-layout.ts";
import { commandLine } from "../command-line.ts";
import { refused } from "../ctl-error.ts";
import { askingContext } from "../local-agents/index.ts";
import type { Paths } from "../paths.ts";
import { describeUnit, listUnitNeeds, readUnit } from "./find-units.ts";
import { findOwnLines, isForClients, sortListeners } from "./own-lines.ts";
import type { Note, ServerState } from "./plan-steps.ts";
import {
  agentOf,
  foldersOf,
  isUnit,
  listIncluded,
  listStartingUnits,
  type ServerRecipe,
} from "./recipe.ts";
import {
  listRunning,
  type RunningServer,
  readBuiltInPaths,
  readCommandLine,
} from "./running-server.ts";
import { pickSelinux } from "./selinux-needs.ts";
import { findOpeningLine, hasStatusPage } from "./status-page.ts";

const ASK_MAX_MS = 30_000;
/** Ports that SELinux lets httpd listen on, the usual one first. */
const STATUS_PORTS = [8009, 8008, 488, 9000];
const STATUS_FILE = "lb-status.conf";
const NO_SITE: SiteSource = { configs: [], paths: null, included: [], excluded: [], ignored: [] };

export type NamedServer = Pick<ServerRecipe, "id" | "name" | "parameters">;

/** What the operator has said about a new server. */
export interface ServerRequest {
  readonly config: string | undefined;
  readonly statusPort: number | undefined;
  /** Null: nothing but the server's folder and its certificates. */
  readonly includes: readonly string[] | null;
  readonly addresses: readonly string[];
}

function open({ id, name, parameters }: NamedServer, paths: Paths) {
  const agent = findServerAgent(agentOf(name));
  assert(agent !== null, `no agent for ${name}`);
  const order = { resource: id, parameters, checkLevel: 0, timeoutMs: ASK_MAX_MS };
  return { agent, context: askingContext(order, { node: hostname(), runFolder: paths.run }) };
}

/** The program that the agent runs for these parameters; undefined: it is not installed. */
export function findProgram(name: string, parameters: NameValues = {}): string | undefined {
  const { programs, programParameter } = serverNamed(name);
  const named = parameters[programParameter];
  return (named ? [named] : programs).find((path) => existsSync(path));
}

/** False for a built-in server whose program is missing. A unit may come with the files. */
export function mayRunHere({ name, parameters }: NamedServer): boolean {
  return isUnit(name) || findProgram(name, parameters) !== undefined;
}

/** The main process of a server; 0: it does not run. */
export async function findPid(server: NamedServer, paths: Paths): Promise<number> {
  const { agent, context } = open(server, paths);
  const [watch] = (await agent.watches?.(context)) ?? [];
  return watch?.kind === "process" ? watch.pid : 0;
}

/** Why the cluster would restart this server; "": it serves. */
export async function explainFailing(server: NamedServer, paths: Paths): Promise<string> {
  const { agent, context } = open(server, paths);
  const { status, reason } = await agent.monitor(context);
  return status === OCF_STATUS.ok ? "" : reason;
}

/** The parameters for a server that no cluster has yet. Throws if it could not be taken over. */
export async function describeNew(given: NamedServer, request: ServerRequest, paths: Paths) {
  const { name } = given;
  const unit = isUnit(name) ? await describeUnit(name, request) : null;
  if (unit === null && findProgram(name) === undefined && listRunning(name).length === 0) {
    throw refused(
      `--server ${name}: is not installed; to install it: ${installing([packageOf(name)])}`,
    );
  }
  const known = unit?.parameters ?? (await findConfig(given, request.config, paths));
  const plain = { ...given, parameters: known };
  const { agent, context } = open(plain, paths);
  const obstacles = await agent.checkReadiness?.({
    ...context,
    comingAddresses: request.addresses,
  });
  const problem = obstacles?.find(({ severity }) => severity === "blocks")?.problem;
  if (problem !== undefined) throw refused(`${name} could not start: ${problem}`);
  // The further files of a unit may name its document roots.
  const searched = unit === null ? [] : [...unit.ownFiles, ...(request.includes ?? [])];
  const reading = searched.length === 0 ? known : { ...known, deploy_include: searched.join(" ") };
  const found = await readServer({ ...given, parameters: reading }, paths);
  if (name !== "httpd" && request.statusPort !== undefined) {
    throw refused(`--status-port ${request.statusPort}: only for httpd, and this is ${name}`);
  }
  const port = name === "httpd" ? chooseStatusPort(found, request.statusPort) : null;
  // A status page is asked once it is there.
  const pid = await findPid(plain, paths);
  const isAsked = port === null && pid !== 0;
  const failing = isAsked ? await explainFailing(plain, paths) : "";
  if (failing !== "") throw refused(`${name} runs, and does not answer: ${failing}`);
  // One query for the paths whose packages the plan will ask for.
  const used = pathsOf(found.source.paths ?? [], "root", "guessed").filter(existsSync);
  if (unit === null) findPackages([findProgram(name, known) ?? [], found.modules, used].flat());
  const chosen = chooseIncluded(found.source, request.includes);
  const isCovered = (path: string) => chosen.some((top) => isWithin(path, resolve(top)));
  const included = [...chosen, ...(unit?.ownFiles ?? []).filter((path) => !isCovered(path))];
  const own = findOwnLines(found, request.addresses);
  if (own.isUnreachable)
    throw refused(...own.notes.map(({ text, command }) => `${text}: ${command}`));
  const parameters = {
    ...plain.parameters,
    ...(port === null ? {} : { statusurl: `http://127.0.0.1:${port}/server-status?auto` }),
    ...(included.length === 0 ? {} : { deploy_include: included.join(" ") }),
  };
  const notes: readonly Note[] = unit?.notes ?? noteUnit(name, pid);
  return { server: { ...given, parameters }, notes, ownFiles: own.files };
}

/** The program and files of the running server, or else those of the distribution. */
async function findConfig(server: NamedServer, config: string | undefined, paths: Paths) {
  const { name } = server;
  const [parameter] = serverNamed(name).config;
  if (config !== undefined && !existsSync(config))
    throw refused(`--config ${config}: no such file`);
  const usual = {
    httpd: isRedHatLayout() ? "/etc/httpd/conf/httpd.conf" : "/etc/apache2/apache2.conf",
    nginx: existsSync("/usr/local/sbin/nginx") ? undefined : "/etc/nginx/nginx.conf",
    // With a file, the unit of Enterprise Linux would not fit: that reads conf.d too.
    haproxy: undefined,
  }[name];
  const main = config === undefined ? usual : resolve(config);
  const parameters: NameValues = main === undefined ? {} : { [parameter]: main };
  const runs = async (tried: NameValues): Promise<boolean> =>
    existsSync(tried[parameter] ?? "/") &&
    (await findPid({ ...server, parameters: tried }, paths)) !== 0;
  const running = listRunning(name);
  const [first] = running;
  if (first === undefined) return parameters;
  const hasBase = running.every((one) => "options" in readCommandLine(name, one));
  if (!hasBase && (await runs(parameters))) return parameters;
  for (const one of running) {
    const own = { ...describeProcess(name, one), ...(config !== undefined && parameters) };
    if (await runs(own)) return own;
  }
  if (await runs(parameters)) return parameters;
  if (config === undefined) {
    throw refused(
      `${name} (process ${first.pid}) runs with files that were not found; give --config FILE`,
    );
  }
  const { programParameter } = serverNamed(name);
  return findProgram(name) ? parameters : { ...parameters, [programParameter]: first.program };
}

/** The parameters with which the agent would start the same server again. */
function describeProcess(name: string, running: RunningServer): NameValues {
  const { programParameter } = serverNamed(name);
  const usual = findProgram(name);
  const isUsual = usual !== undefined && realpathSync(usual) === running.program;
  return {
    ...(!isUsual && { [programParameter]: running.program }),
    ...readCommandLine(name, running, readBuiltInPaths(name, running.program)),
  };
}

function isRedHatLayout(): boolean {
  return findProgram("httpd") !== "/usr/sbin/apache2";
}

export type FoundServer = Awaited<ReturnType<typeof readAnew>>;

const knownServers = keptForLook<Promise<FoundServer>>();

/** The facts of a configuration, as the agent of its server reads them. */
export function readServer(server: NamedServer, paths: Paths): Promise<FoundServer> {
  const key = JSON.stringify([server.id, server.name, server.parameters]);
  const found = knownServers().get(key) ?? readAnew(server, paths);
  knownServers().set(key, found);
  return found;
}

/** The files of a server that was read. They are listed once for each reading. */
export const inventoryOf = rememberFor((source: SiteSource) => takeInventory(source));

/** The part of `readServer` about paths; `named` are the files that the server loads. */
async function readSource(server: NamedServer, paths: Paths) {
  const { agent, context } = open(server, paths);
  const options = { ignored: [], contentRoots: listAdoptedRoots(paths.lib, server.id) };
  const source = (await describeSite(agent, context, options)) ?? NO_SITE;
  return { source, named: pathsOf(source.paths ?? [], ...LOADED_ROLES).filter(existsSync) };
}

/** The part of `readServer` about listeners and backends. */
async function readServed(server: NamedServer, paths: Paths): Promise<ServedParts> {
  const { agent, context } = open(server, paths);
  return (await agent.describeServed?.(context)) ?? { listeners: [], groups: [] };
}

async function readAnew(server: NamedServer, paths: Paths) {
  const { agent, context } = open(server, paths);
  const { source, named } = await readSource(server, paths);
  const described = await agent.describeFiles?.(context);
  const needs = (await described?.readNeeds()) ?? null;
  const served = await readServed(server, paths);
  const { listeners, udpListeners = [], groups } = served;
  const addressesOf = await locateBackends(served, [hostname()]);
  const folders = foldersOf(server);
  const isOwn = (path: string): boolean => folders.some((one) => path.startsWith(`${one}/`));
  return {
    server,
    unit: packageOf(server.name),
    mainFiles: described?.configs ?? [],
    needs,
    backends: [...groups.flatMap(({ members }) => members), ...(needs?.plainBackends ?? [])],
    listeners,
    udpListeners,
    groups,
    addressesOf,
    sources: served.sources ?? [],
    applications: listApplications(served, addressesOf),
    named,
    configs: named.filter(isOwn),
    source,
    selinux: hasSelinux() ? pickSelinux((await agent.listCompared?.(context)) ?? []) : {},
    modules: pathsOf(source.paths ?? [], "module")
      .filter(existsSync)
      .map((path) => realpathSync(path)),
  };
}

/** False if nothing in the servers' files can make them treat an address of this host apart. */
export async function namesAddress(servers: readonly NamedServer[], ip: string, paths: Paths) {
  const all = await Promise.all(
    servers.map(async (one) => ({
      ...(await readSource(one, paths)),
      ...(await readServed(one, paths)),
    })),
  );
  // httpd also takes a host name for an address, in a virtual host that is no listener.
  const byName = /^[ \t]*<VirtualHost[ \t]+"?[a-z]/im;
  return all.some(
    ({ listeners, source, named }) =>
      listeners.some((one) => isForClients(one) && !["*", "0.0.0.0", "::"].includes(one.host)) ||
      [...source.configs, ...named]
        .map(readText)
        .some((text) => text.includes(ip) || byName.test(text)),
  );
}

/** The file for the status page, in the folder from which httpd reads all files; "": none. */
function findStatusFile({ server, configs }: FoundServer): string {
  const text = readText(server.parameters["configfile"] ?? "");
  const folder = /^[ \t]*Include(?:Optional)?\s+"?(\S*conf(?:\.d|-enabled))\/\*(?:\.conf)?"?\s*$/im;
  const [, found] = folder.exec(text) ?? [];
  const path = found === undefined ? "" : resolve(...foldersOf(server), found, STATUS_FILE);
  return configs.length > 0 && existsSync(resolve(path, "..")) ? path : "";
}

function hasPageAt({ configs }: FoundServer, port: number): boolean {
  return configs.some((path) => hasStatusPage(readText(path), port));
}

/** Null: there is no safe place for a page. The agent then asks what the server has. */
function chooseStatusPort(found: FoundServer, wanted: number | undefined): number | null {
  const ports = wanted === undefined ? STATUS_PORTS : [wanted];
  const present = ports.find((port) => hasPageAt(found, port));
  if (present !== undefined) return present;
  const file = findStatusFile(found);
  if (file === "" || existsSync(file)) return null;
  const opening = findOpeningLine(
    [...found.mainFiles, ...found.named].map(readText).join("\n"),
    found.modules.some((path) => path.endsWith("/mod_status.so")),
  );
  if (opening !== null && wanted === undefined) return null;
  if (opening !== null) {
    throw refused(
      `--status-port ${wanted}: with "${opening}", others could read a status page; ` +
        "leave the option out, and httpd is checked without one",
    );
  }
  const taken = [...readListening(), ...found.listeners].map(({ port }) => port);
  const free = ports.find((port) => !taken.includes(port));
  if (free !== undefined) return free;
  throw refused(`port ${ports.join(", ")} for the status page: in use; give a free --status-port`);
}

/** The name of the package of a server, which is that of its unit too. */
export function packageOf(name: string): string {
  return name === "httpd" && isDebian() ? "apache2" : name;
}

/** The command that installs packages on this host. */
export function installing(packages: readonly string[]): string {
  return commandLine([isDebian() ? "apt-get" : "dnf", "install", ...new Set(packages)]);
}

/** A unit of the operator's own that starts the server. */
function noteUnit(name: string, pid: number): readonly Note[] {
  const unit = unitOfProcess(pid);
  if (unit === null || serverNamed(name).startingUnits.includes(unit)) return [];
  const text = `${unit} starts ${name}; leave that to the cluster`;
  return readUnitState(unit) === "enabled" ? [{ text, command: disableCommand(unit) }] : [];
}

/** The files that were touched since the running server read them, and if a reload reads each. */
export async function listTouched(server: NamedServer, paths: Paths) {
  const { agent, context } = open(server, paths);
  const loaded = await agent.describeLoaded?.(context);
  if (!loaded) return [];
  const touched = (await readSource(server, paths)).named.filter((one) => isTouched(loaded, one));
  return touched.map((path) => ({ path, isReloaded: !loaded.readAtStart.includes(path) }));
}

/** All that the second host has to know of a server. `ports` are all that it listens on. */
export async function describeServer(
  server: NamedServer,
  ips: readonly string[],
  paths: Paths,
): Promise<ServerRecipe> {
  const found = await readServer(server, paths);
  const { name, parameters } = server;
  const listeners = found.listeners.filter(isForClients);
  const hasOwnPage = /^http:\/\/127\.0\.0\.1:\d+\/server-status/.test(
    parameters["statusurl"] ?? "",
  );
  return {
    ...server,
    statusFile: name === "httpd" && hasOwnPage ? findStatusFile(found) : "",
    needs: isUnit(name) ? listUnitNeeds(await readUnit(name)) : listNeeds(found),
    certificates: listFurtherPaths(found),
    ports: [...new Set(listeners.map(({ port }) => port))].sort((a, b) => a - b),
    bindsAddress: listeners.some(({ host }) => ips.some((ip) => isSameAddress(ip, host))),
  };
}

/** The program and the modules of a built-in server, one file for each package. */
function listNeeds(found: FoundServer): ServerRecipe["needs"] {
  const { name, parameters } = found.server;
  const program = findProgram(name, parameters) ?? "";
  const isUsual = serverNamed(name).programs.includes(program);
  const owners = findPackages([program, ...found.modules]);
  const modules = found.modules
    .map((file) => ({ file, package: owners[file] ?? "" }))
    .filter((one) => one.package === "" || one.package !== owners[program]);
  return [
    {
      file: program,
      package: isUsual && owners[program] ? packageOf(name) : (owners[program] ?? ""),
    },
    ...new Map(modules.map((one) => [one.package || one.file, one])).values(),
  ];
}

/** The ports at which these servers wait for clients on either host, such as `443/udp`. */
export async function listClientPorts(
  servers: readonly NamedServer[],
  ips: readonly string[],
  paths: Paths,
): Promise<readonly string[]> {
  const all = await Promise.all(servers.map((one) => readServed(one, paths)));
  const nameEach = (listeners: readonly { port: number }[], protocol: string) =>
    listeners
      .map(({ port }) => port)
      .sort((a, b) => a - b)
      .map((port) => `${port}/${protocol}`);
  const needs = all.flatMap(({ listeners, udpListeners = [] }) => [
    ...nameEach(sortListeners(listeners, ips).shared, "tcp"),
    ...nameEach(udpListeners.filter(isForClients), "udp"),
  ]);
  return [...new Set(needs)];
}

/** The copied paths that the second host cannot tell from the parameters. */
function listFurtherPaths({ server, source }: FoundServer): readonly string[] {
  const known = [...foldersOf(server), ...listIncluded(server.parameters)];
  const copied = inventoryOf(source).items.filter(
    (one) => one.notCopied === null && !one.isMissing,
  );
  return listOutermost(copied.map(({ path }) => path)).filter(
    (path) => !known.some((top) => isWithin(path, top)),
  );
}

/** One line with all that this host has to install for these servers; none if it has all. */
export function listMissingSoftware(
  servers: readonly ServerRecipe[],
  peer: string,
): readonly string[] {
  const missing = servers.flatMap(({ needs }) => needs).filter(({ file }) => !existsSync(file));
  if (missing.length === 0) return [];
  const packages = missing.flatMap((one) => one.package || []);
  const files = missing.flatMap((one) => (one.package === "" ? one.file : []));
  const ways = [
    ...(packages.length > 0 ? [installing(packages)] : []),
    ...(files.length > 0 ? [`copy ${files.join(", ")}, which no package has`] : []),
  ];
  return [`this host lacks software that ${peer} uses; first: ${ways.join("; and ")}`];
}

/** True where `update-rc.d` manages both the script and the packaged unit. */
function hasEnabledScript(unit: string): boolean {
  const isLinked = listFolder("/etc/rc2.d").some(
    (name) => `${name.replace(/^S\d\d/, "")}.service` === unit,
  );
  return isDebian() && isLinked && !existsSync(`/etc/systemd/system/${unit}`);
}

/** The unit in which this process of a server runs; "": none that the cluster would use. */
export function findStartingUnit(name: string, pid: number): string {
  // The process of a container may be outside of its unit.
  const isOwn = (unit: string): boolean => isUnit(name) || unit === unitOfProcess(pid);
  return (pid !== 0 && listStartingUnits(name).find(isOwn)) || "";
}

/** The state of a server here. `isNew`: the agent of this host does not run it yet. */
export async function lookAtServer(
  server: ServerRecipe,
  isNew: boolean,
  paths: Paths,
): Promise<ServerState> {
  const units = listStartingUnits(server.name);
  const pid = await findPid(server, paths);
  const unit = findStartingUnit(server.name, pid);
  const lookAtPage = async (): Promise<ServerState["statusPage"]> => {
    if (pid !== 0 && (await explainFailing(server, paths)) === "") return "fine";
    const { port } = new URL(server.parameters["statusurl"] ?? "");
    if (!hasPageAt(await readServer(server, paths), Number(port))) return "missing";
    return pid === 0 ? "fine" : "unread";
  };
  // `init` restarts no server, so a reload has to do here.
  const parameters = {
    ...server.parameters,
    ...(isUnit(server.name) && { deploy_restart: "false" }),
  };
  const touched = isNew && unit !== "" ? await listTouched({ ...server, parameters }, paths) : [];
  const hasPlace = server.statusFile !== "" && existsSync(resolve(server.statusFile, ".."));
  return {
    server,
    pid,
    unit,
    enabledUnits: units.filter((one) => readUnitState(one) === "enabled"),
    sysvUnits: units.filter(hasEnabledScript),
    statusPage: isNew && hasPlace ? await lookAtPage() : "fine",
    unread: touched.find(({ isReloaded }) => isReloaded)?.path ?? "",
  };
}
