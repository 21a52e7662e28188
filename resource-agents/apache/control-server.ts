/** Starts, stops and reloads httpd, and tells beforehand whether it could start. */

import { rmSync, statSync } from "node:fs";
import { isIP } from "node:net";
import { dirname, isAbsolute } from "node:path";
import { type Obstacle, OCF_STATUS, serverNamed, shellWord } from "../../base/index.ts";
import { type CommandResult, isDone } from "../../linux/command-result.ts";
import {
  type CertificatePair,
  checkFolders,
  checkListenAddress,
  checkNames,
  checkPairs,
  checkPorts,
  checkUnitDisabled,
  explainAbsentAddress,
  findSocketOwners,
  isAddressHere,
  isInTheWay,
  type ListeningSocket,
  plainAddress,
  readHostsLines,
  readKey,
  readListening,
  showHostPort,
  withoutBrackets,
} from "../../linux/host-checks/index.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import { portOf } from "../../linux/web-checks/index.ts";
import {
  type ComparedItem,
  failed,
  NOT_KNOWN,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import {
  compareHost,
  compareTlsFiles,
  compareWithLink,
  listTextFiles,
} from "../server-process/compared-items.ts";
import {
  findComplaint,
  type LogMark,
  markLog,
  readSince,
  verifyWith,
  withFile,
} from "../server-process/complaints.ts";
import { hasDeepChecks } from "../server-process/deep-checks/read-web-checks.ts";
import {
  endServer,
  type Family,
  signalAll,
  untilGone,
} from "../server-process/processes/end-server.ts";
import {
  allOf,
  isAlive,
  isStopped,
  makeFolder,
  readPidFile,
  type ServerProcess,
} from "../server-process/processes/find-processes.ts";
import { runCheck } from "../server-process/run-check.ts";
import { explainEnd, startUntilServing } from "../server-process/server-agent.ts";
import { checkLogs, checkPresent, explainAbsence } from "../server-process/server-checks.ts";
import { askToReload, launchServer, prepareUnitStop } from "../server-process/server-unit.ts";
import { readServerVersion } from "../server-process/server-version.ts";
import { readEnvironmentFile } from "../server-process/unit-environment.ts";
import {
  explainStatus,
  findStatusPlace,
  readServerChecks,
  refusesStatus,
  STATUS_PAGE_ADVICE,
} from "./check-server.ts";
import { type Listen, toWantedPort } from "./config-facts.ts";
import { describeAfterFirstStart } from "./first-start.ts";
import { findServerProcesses, readServerProcess } from "./processes.ts";
import { explainRefusal, lastRunConfig, listTouchedByTest, type RunConfig } from "./run-config.ts";
import { describeServer, findParent, findParentOrLeft, type Server } from "./server.ts";
import { findFittingUnit, findServerUnit } from "./server-environment.ts";
import { type ApacheSettings, neededFiles } from "./settings.ts";
import { listLoadedPaths } from "./site-paths.ts";

/** A process that was killed just now disappears from /proc before its sockets are closed. */
const PORT_RETRIES_MAX = 2;
const PORT_RETRY_MS = 50;

/** Starts the server unless it runs, and waits until it answers. */
export async function startServer(server: Server): Promise<ResourceAgentResult> {
  return startUntilServing({
    context: server.context,
    name: "httpd",
    parentWord: "parent",
    find: () => findParentOrLeft(server.settings),
    stop: () => stopServer(server),
    launch: () => launch(server),
    explain: () => explainStatus(server),
    isInVain: () => refusesStatus(server),
    pidFile: server.config?.pidFile ?? null,
    errorLog: server.config?.errorLog ?? null,
    diagnose: (reason) => diagnose(server, reason),
  });
}

/** Tests the configuration: null when the server accepts it. */
export async function testConfig(server: Server): Promise<string | null> {
  const { context, settings, environment, options } = server;
  const args = ["-f", settings.configFile, ...options, "-t"];
  const touched = listTouchedByTest(environment);
  const result = await runCheck(context, [settings.binary, ...args], { environment, touched });
  return isDone(result) ? null : explainRefusal(result);
}

/**
 * Makes the folders that a boot has emptied, as the distribution's start script does. Without them
 * Debian's configuration is refused. True when one was missing.
 */
export async function makeRunFolders({ context, config, environment }: Server): Promise<boolean> {
  const { APACHE_RUN_DIR, APACHE_LOCK_DIR, APACHE_RUN_USER } = environment;
  const pidFolder = config?.pidFile == null ? undefined : dirname(config.pidFile);
  const made = [pidFolder, APACHE_RUN_DIR].filter(
    (folder) => folder !== undefined && isAbsolute(folder) && makeFolder(context, folder),
  );
  const hasLockFolder = APACHE_LOCK_DIR !== undefined && APACHE_RUN_USER !== undefined;
  if (!hasLockFolder || !makeFolder(context, APACHE_LOCK_DIR)) return made.length > 0;
  const result = await context.run("chown", [APACHE_RUN_USER, APACHE_LOCK_DIR]);
  if (!isDone(result)) context.log(`chown ${APACHE_RUN_USER} ${APACHE_LOCK_DIR} failed`, "warning");
  return true;
}

async function launch(server: Server): Promise<ResourceAgentResult | null> {
  const { context, settings, environment, options } = server;
  const args = ["-f", settings.configFile, ...options, "-k", "start"];
  const log = markLog(server.config?.errorLog ?? null);
  const { binary, gracefulMs } = settings;
  const signals = { reloadSignal: "SIGUSR1", gracefulSignal: "SIGWINCH" } as const;
  const how = { binary, args, environment, gracefulMs, ...signals };
  const unit = findFittingUnit(settings);
  let result = await launchServer(context, how, unit);
  for (let again = 0; again < PORT_RETRIES_MAX && isPortInUse(result); again++) {
    await context.wait(PORT_RETRY_MS);
    result = await launchServer(context, how, unit);
  }
  if (isDone(result)) return null;
  // The configuration was refused a moment ago: clients need not wait for another test.
  if (server.problem !== null && !server.isLate) {
    return failed(OCF_STATUS.notInstalled, server.problem);
  }
  // The test runs only after a failed start; it distinguishes a broken file from a port in use.
  const refusal = await testConfig(server);
  if (refusal !== null)
    return failed(OCF_STATUS.notInstalled, withFile(settings.configFile, refusal));
  // Once httpd has opened its log, it writes complaints there, and not to standard error.
  const complaints = new Set([explainRefusal(result), findComplaint(readSince(log))]);
  complaints.delete("");
  return diagnose(server, `httpd did not start: ${[...complaints].join("; ")}`);
}

/**
 * The result of a failed start, with the faults that were found. A configuration that passes its
 * test but cannot work on this node is "not installed". A failure that may be temporary, such as a
 * port in use, is a plain error.
 */
async function diagnose(
  { config, settings }: Server,
  problem: string,
): Promise<ResourceAgentResult> {
  if (config === null) return failed(OCF_STATUS.error, problem);
  const faults = problemsOf(await findConfigFaults(config));
  if (faults !== null) return failed(OCF_STATUS.notInstalled, `${faults}; ${problem}`);
  const listenFaults = explainListenFaults(config, settings);
  const found = listenFaults === null ? "" : `${listenFaults}; `;
  return failed(OCF_STATUS.error, `${found}${problem}`);
}

function isPortInUse(result: CommandResult): boolean {
  return result.kind === "exited" && result.status !== 0 && /AH00072/.test(result.stderr);
}

/** Longest time that a server may take to end by itself, at most half of the action's time. */
const TERMINATE_MAX_MS = 5000;
/**
 * A worker that is just starting misses the first signal, and its parent repeats it only after 3 s.
 */
const TERMINATE_AGAIN_MS = 200;
/**
 * SIGTERM cuts requests off, but a worker waits for blocked ones (a proxied request without an
 * answer), and its parent waits for it up to 10 s.
 */
const WORKERS_KILLED_MS = 500;

/**
 * Ends the server and whatever it left behind; success only when none of its processes is alive.
 */
export async function stopServer(server: Server): Promise<ResourceAgentResult> {
  const { context, settings } = server;
  const unit = findFittingUnit(settings);
  const stopUnit = prepareUnitStop(context, () => findServerProcesses(settings), unit);
  const ended: number[] = [];
  const result = await endServer(context, {
    find: () => {
      const found = findServerProcesses(settings);
      ended.push(...allOf(found).map(({ pid }) => pid));
      return found;
    },
    stopUnit,
    askToEnd: (family, endsAt) => askToEnd(server, family, endsAt, stopUnit),
  });
  if (result.status === OCF_STATUS.ok) removeOwnPidFile(server, ended);
  return result;
}

/** Sends SIGWINCH, then SIGTERM. True when the parent and its workers have ended. */
async function askToEnd(
  server: Server,
  family: Family,
  endsAt: number,
  stopUnit: () => Promise<void>,
): Promise<boolean> {
  const { parent, workers } = family;
  const graceful = await endWorkers(server, family, endsAt);
  await stopUnit();
  if (graceful === "notAsked") return terminate(server, family, endsAt);
  // Workers that were asked once ignore a second request, so waiting longer would not help.
  signalAll([parent], "SIGTERM");
  if (graceful === "late") signalAll(workers, "SIGKILL");
  return untilGone(server.context, [parent, ...workers], parentEndsAt(server, endsAt));
}

/**
 * Asks for a graceful end: the server closes its ports at once, and each worker ends when its
 * requests are answered; idle connections do not hold it up. The parent checks on them only once a
 * second, so the workers are watched here. `late`: some had requests left when the time was over.
 */
async function endWorkers(
  server: Server,
  { parent, workers }: Family,
  endsAt: number,
): Promise<"ended" | "late" | "notAsked"> {
  const { settings, context } = server;
  const gracefulMs = Math.min(settings.gracefulMs, context.timeoutMs / 2);
  if (gracefulMs <= 0) return "notAsked";
  signalAll([parent], "SIGWINCH");
  signalAll(workers.filter(isStopped), "SIGKILL");
  const until = Math.min(performance.now() + gracefulMs, endsAt);
  return (await untilGone(server.context, workers, until)) ? "ended" : "late";
}

/** Ends the parent by SIGTERM, so that it removes its PID file, and signals workers that linger. */
async function terminate(
  server: Server,
  { parent, workers }: Family,
  endsAt: number,
): Promise<boolean> {
  const startedAt = performance.now();
  const all = [parent, ...workers];
  const parentAt = parentEndsAt(server, endsAt);
  signalAll([parent], "SIGTERM");
  for (const { afterMs, signal } of [
    { afterMs: TERMINATE_AGAIN_MS, signal: "SIGTERM" },
    { afterMs: WORKERS_KILLED_MS, signal: "SIGKILL" },
  ] as const) {
    if (await untilGone(server.context, all, Math.min(startedAt + afterMs, parentAt))) return true;
    signalAll(workers, signal);
  }
  return untilGone(server.context, all, parentAt);
}

/** The time until which the parent may end by itself, counted from now. */
function parentEndsAt({ context }: Server, endsAt: number): number {
  const graceMs = Math.min(TERMINATE_MAX_MS, context.timeoutMs / 2);
  return Math.min(performance.now() + graceMs, endsAt);
}

/** A killed server leaves its PID file; one that names any other process is left alone. */
function removeOwnPidFile({ config }: Server, ended: readonly number[]): void {
  if (config === null || config.pidFile === null) return;
  const pid = readPidFile(config.pidFile);
  if (pid !== null && ended.includes(pid)) rmSync(config.pidFile, { force: true });
}

/**
 * The parent checks for the signal at least once a second, and ends within another second if it
 * cannot use the new configuration (seen: 1.0 to 2.0 s). A parent that is still alive after this
 * time has reloaded, even if parked requests keep it from starting a new worker.
 */
const SETTLE_MAX_MS = 5000;
const POLL_MS = 20;

/**
 * Makes the running server read its files again: a graceful restart, in which no request is cut
 * off. Faults that would end the server are looked for first; with any of them the old
 * configuration stays.
 */
export async function reloadServer(
  server: Server,
  parent: ServerProcess,
): Promise<ResourceAgentResult> {
  if (server.isLate) return failed(OCF_STATUS.error, `not reloaded: ${server.problem}`);
  const refusal = server.problem ?? (await testConfig(server));
  if (refusal !== null) return failed(OCF_STATUS.notInstalled, refusal);
  if (server.config !== null) {
    const faults = problemsOf(await findConfigFaults(server.config));
    if (faults !== null) return failed(OCF_STATUS.notInstalled, `not reloaded: ${faults}`);
    const inTheWay = explainListens(server, server.config);
    if (inTheWay !== null) return failed(OCF_STATUS.error, `not reloaded: ${inTheWay}`);
  }
  const hasReloaded = watchReload(server, parent);
  const log = markLog(server.config?.errorLog ?? null);
  const unheard = await askToReload(server.context, parent, "SIGUSR1");
  if (unheard !== null) return failed(OCF_STATUS.error, unheard);
  return untilReloaded(server, parent, hasReloaded, log);
}

/**
 * Returns a test for the end of a reload that is yet to be asked for. A new worker does not show it
 * alone, because httpd also starts some for its load. It writes its PID file at each reload.
 */
function watchReload(server: Server, parent: ServerProcess): () => boolean {
  const pidFile = server.config?.pidFile ?? "";
  const readTime = () => statSync(pidFile, { throwIfNoEntry: false })?.mtimeMs;
  const [workers, writtenAtMs] = [new Set(workersOf(server, parent)), readTime()];
  return () =>
    (writtenAtMs === undefined || readTime() !== writtenAtMs) &&
    workersOf(server, parent).some((pid) => !workers.has(pid));
}

async function untilReloaded(
  server: Server,
  parent: ServerProcess,
  hasReloaded: () => boolean,
  log: LogMark | null,
): Promise<ResourceAgentResult> {
  const { context } = server;
  const endsAt = performance.now() + Math.min(SETTLE_MAX_MS, context.timeoutMs / 2);
  for (;;) {
    if (!isAlive(parent)) {
      const words = findComplaint(readSince(log));
      return failed(OCF_STATUS.error, explainEnd("httpd", "its reload", words));
    }
    if (hasReloaded()) return SUCCEEDED;
    if (context.signal.aborted || performance.now() >= endsAt) break;
    await context.wait(POLL_MS);
  }
  context.log("httpd: reloaded, all workers are still serving earlier requests");
  return SUCCEEDED;
}

function workersOf({ settings }: Server, parent: ServerProcess): number[] {
  return findServerProcesses(settings)
    .others.filter(({ parentPid }) => parentPid === parent.pid)
    .map(({ pid }) => pid);
}

/** Explains why the running server could not open the new ports, which would end it; or null. */
function explainListens({ settings }: Server, config: RunConfig): string | null {
  const faults = explainListenFaults(config, settings);
  if (faults !== null) return faults;
  const sockets = readListening();
  const isOwn = (pid: number): boolean => readServerProcess(pid, settings) !== null;
  const held = config.facts.listens.flatMap((listen) =>
    sockets
      .filter((socket) => isInTheWay(socket, toWantedPort(listen)))
      .filter((socket) => !isSame(socket, listen.host))
      .filter(({ inode }) => findSocketOwners(inode).some(({ pid }) => isOwn(pid)))
      .map(
        ({ ip }) =>
          `Listen ${showListen(listen)}: the server has it open on ${ip}, expected a restart`,
      ),
  );
  return held[0] ?? null;
}

function isSame(socket: ListeningSocket, host: string | null): boolean {
  if (host === null) return socket.ip === "::" || socket.ip === "0.0.0.0";
  return socket.ip === plainAddress(host);
}

function showListen({ host, port }: Pick<Listen, "host" | "port">): string {
  return host === null ? String(port) : showHostPort(host, port);
}

/** Units that would start the server besides the cluster. */
const SERVER_UNITS = serverNamed("httpd").startingUnits.toSorted();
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
  const absence = checkPresent(neededFiles(settings));
  if (absence !== null) return [absence, ...checkUnits()];
  const server = await describeAfterFirstStart(context, settings, true);
  if (server.config === null) {
    const words = [settings.binary, "-f", settings.configFile, ...server.options, "-t"];
    const remedy = verifyWith(words.map(shellWord));
    const finding = server.isLate ? warns : blocks;
    return [finding(server.problem ?? "configuration unknown", remedy), ...checkUnits()];
  }
  return [
    ...(await findConfigFaults(server.config)),
    ...findListenFaults(server.config, settings, context.comingAddresses ?? null),
    ...findPageFault(server.config, settings),
    ...(await checkWritten(server, server.config)),
    ...(await checkNames(server.config.facts.members, {
      timeoutMs: Math.min(NAMES_TIMEOUT_MS, context.timeoutMs / 2),
      what: "backend",
    })),
    ...checkStatusPage(server, server.config),
    ...checkUnreadOptions(server),
    ...checkDeepChecks(server),
    ...checkLogs(context, findServerProcesses(settings).parent),
    ...checkUnits(),
  ];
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
  const { statusUrl, testRegex } = server.settings;
  const isNeeded = statusUrl === null ? testRegex !== null : isStatus;
  if (hasPage || !isNeeded) return [];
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

// Faults that would still make a start fail when the configuration passes `httpd -t`. They are
// found from files and /proc alone; each was seen with httpd 2.4.

const METHOD_DEFAULT = "lbmethod_byrequests_module";

/** Faults of the configuration itself: certificates, modules, ports that exclude each other. */
async function findConfigFaults(config: RunConfig): Promise<Obstacle[]> {
  const { facts } = config;
  return [
    ...(await checkPairs(facts.loadedPairs)),
    ...(facts.asksForPassPhrase ? facts.loadedPairs.flatMap(findLockedKey) : []),
    ...facts.withoutCertificate.map((place) =>
      blocks(`SSLEngine at ${place}: no certificate, expected SSLCertificateFile`),
    ),
    ...findModuleFaults(config),
    ...findOverlaps(facts.listens),
  ];
}

function findLockedKey({ certificateFile, keyFile }: CertificatePair): Obstacle[] {
  const path = keyFile ?? certificateFile;
  const key = readKey(path);
  if (key.kind !== "read" || key.facts.publicKeyDigest !== null) return [];
  const summary = `key "${path}": has a pass phrase, and httpd would ask a person for it`;
  return [
    blocks(`${summary}; remove it, or set SSLPassPhraseDialog exec:PROGRAM`, "", { summary }),
  ];
}

/** Faults of this host: addresses that are not here, ports that other processes hold. */
function findListenFaults(
  config: RunConfig,
  settings: ApacheSettings,
  comingAddresses: readonly string[] | null,
): Obstacle[] {
  const absent = config.facts.listens.flatMap(({ host, port }) =>
    host === null ? [] : (checkListenAddress({ ip: host, port, comingAddresses }) ?? []),
  );
  return [...absent, ...findTakenPorts(config, settings)];
}

/** Reasons why the server cannot listen now, with ways to fix them; null: there are none. */
function explainListenFaults(config: RunConfig, settings: ApacheSettings): string | null {
  const absent = config.facts.listens.flatMap(({ host, port }) =>
    host === null ? [] : (explainAbsentAddress(host, port) ?? []),
  );
  const taken = findTakenPorts(config, settings).map(({ problem }) => problem);
  return [...absent, ...taken].join("; ") || null;
}

function findTakenPorts({ facts: { listens } }: RunConfig, settings: ApacheSettings): Obstacle[] {
  const isOwn = (pid: number): boolean => readServerProcess(pid, settings) !== null;
  return checkPorts(listens.map(toWantedPort), isOwn, findParent(settings)?.pid);
}

/**
 * Finds a `statusurl` that points to an address and port of this host where nothing listens. A
 * start would wait for that page until its timeout.
 */
function findPageFault(config: RunConfig, settings: ApacheSettings): Obstacle[] {
  const { statusUrl } = settings;
  if (statusUrl === null) return [];
  const { hostname } = statusUrl;
  const port = portOf(statusUrl);
  const ips = hostname === "localhost" ? ["127.0.0.1", "::1"] : [plainAddress(hostname)];
  const own = config.facts.listens.map((each) => {
    const ip = plainAddress(each.host ?? "");
    // The server resolves a name itself, so it may stand for any address.
    return { ip: isIP(ip) === 0 ? "::" : ip, port: each.port, inode: "" };
  });
  const serves = (socket: ListeningSocket): boolean =>
    ips.some((ip) => isInTheWay(socket, { ip, port }));
  if (own.some(serves) || !ips.some(isAddressHere) || readListening().some(serves)) return [];
  const place = hostname === "localhost" ? `127.0.0.1:${port}` : `${hostname}:${port}`;
  return [blocks(`statusurl "${statusUrl.href}": no Listen for it, expected Listen ${place}`)];
}

/** The problems that keep a server from starting, as one line; null when there are none. */
function problemsOf(findings: readonly Obstacle[]): string | null {
  const problems = findings.flatMap(({ severity, problem }) =>
    severity === "blocks" ? [problem] : [],
  );
  return problems.length === 0 ? null : problems.join("; ");
}

/** Finds missing modules that pass the test, but end the server at its start: AH01177, AH01183. */
function findModuleFaults({ modules, facts }: RunConfig): Obstacle[] {
  if (!modules.has("proxy_balancer_module")) return [];
  const missing = (name: string, why: string): Obstacle[] =>
    modules.has(name)
      ? []
      : [blocks(`module ${name}: not loaded, expected by ${why}`, debianRemedy(name))];
  return [
    ...missing("slotmem_shm_module", "proxy_balancer_module"),
    ...(facts.usesDefaultMethod ? missing(METHOD_DEFAULT, "a balancer without lbmethod") : []),
  ];
}

/** A port cannot be opened both on all addresses and on a single one: AH00072. */
function findOverlaps(listens: readonly Listen[]): Obstacle[] {
  const all = listens.filter(({ host }) => host === null);
  return listens.flatMap(({ host, port }) => {
    if (host === null) return [];
    const isIpv6 = host.includes(":");
    const hasAll = all.some((each) => each.port === port && !(isIpv6 && each.isIpv4Only === true));
    if (!hasAll) return [];
    const place = isIpv6 ? `[${plainAddress(host)}]` : host;
    const found = `Listen ${place}:${port}: already covered by Listen ${port}`;
    return [blocks(`${found}, expected only one of them`)];
  });
}

function debianRemedy(module: string): string {
  return `a2enmod ${module.replace(/_module$/, "")}`;
}

const LOADED = "loaded";

/**
 * Lists what should be the same on both nodes for this server. When the server refuses its
 * configuration, the last accepted one is used; without one, only items that do not depend on it
 * are listed.
 */
export async function listServerCompared(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<readonly ComparedItem[]> {
  const ofHost = compareHost(SERVER_UNITS);
  if (explainAbsence(neededFiles(settings)) !== null)
    return [...compareLoaded(null, settings), ...ofHost];
  const server = await describeServer(context, settings, true);
  // If the configuration is refused, the last accepted one still names the files that differ.
  const config = server.config ?? lastRunConfig(settings);
  const version = await readServerVersion(context, settings.binary, "-v");
  return [
    ...compareLoaded(config, settings),
    ...(config === null ? [] : listOfConfig(config)),
    { kind: "version", name: "httpd", value: version?.text ?? NOT_KNOWN },
    ...ofHost,
  ];
}

function compareLoaded(config: RunConfig | null, settings: ApacheSettings): ComparedItem[] {
  const paths = listLoadedPaths(config, settings);
  return [...listTextFiles(paths).flatMap(compareWithLink), ...compareTlsFiles(paths)];
}

function listOfConfig({ facts, modules }: RunConfig): ComparedItem[] {
  return [
    // One by one: a line of all of them would be cut, and would not say which one differs.
    ...[...modules].sort().map((name): ComparedItem => ({ kind: "modules", name, value: LOADED })),
    ...listHosts(facts.members),
  ];
}

/**
 * The addresses that the hosts file has for each backend; a name that only the name service knows
 * has none.
 */
function listHosts(members: readonly string[]): ComparedItem[] {
  const lines = readHostsLines();
  return members
    .filter((name) => isIP(withoutBrackets(name)) === 0)
    .map((name) => {
      const own = lines.filter(({ names }) => names.includes(name)).map(({ ip }) => ip);
      return { kind: "hosts", name, value: own.join(" ") || "not in /etc/hosts" };
    });
}
