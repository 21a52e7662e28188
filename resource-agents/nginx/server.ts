import { readlinkSync } from "node:fs";
import { dirname } from "node:path";
import { type CommandResult, isDone } from "../../linux/command-result.ts";
import { listFolder } from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { placeFirst, withFile } from "../server-process/complaints.ts";
import type { Refusal } from "../server-process/master-agent.ts";
import { testTimeoutMs } from "../server-process/passed-tests.ts";
import {
  allOf,
  findKnownParent,
  lastParentId,
  listProcesses,
  makeFolder,
  type RunningProcess,
  readPidFile,
  readProcess,
  realPath,
  type ServerProcess,
  type ServerProcesses,
  sortOut,
} from "../server-process/processes/find-processes.ts";
import { runCheck } from "../server-process/run-check.ts";
import { explainPlaces } from "../server-process/server-checks.ts";
import { readUnitCommand } from "../server-process/unit-environment.ts";
import { knownBuild, readBuild } from "./build.ts";
import { boundListens, type NginxConfig, readNginxConfig } from "./read-config.ts";
import { NGINX_UNIT, type NginxSettings } from "./settings.ts";
import { listAlteredFolders } from "./written-paths.ts";

/** The beginning of a line of the server: its name, or the time when it goes to a log. */
const PREFIX = /^(?:nginx: |[0-9]{4}\/[0-9/]+ [0-9:]+ )/;

export interface NginxServer {
  readonly context: ResourceAgentContext;
  readonly settings: NginxSettings;
  readonly config: NginxConfig;
}

/** Describes the server, after asking its binary where it looks for its files. */
export async function describeNginx(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<NginxServer> {
  const build = await readBuild(context, settings.binary);
  return { context, settings, config: readNginxConfig(settings, build) };
}

/** Describes the server without a child process, for actions that must not wait for one. */
export async function describeKnownNginx(
  context: ResourceAgentContext,
  settings: NginxSettings,
): Promise<NginxServer> {
  return { context, settings, config: readNginxConfig(settings, knownBuild(settings.binary)) };
}

function serverWords({ configFile, options }: NginxSettings): string[] {
  return ["-c", configFile, ...options];
}

/** Makes the folder of the PID file. Gives the arguments of a start. */
export async function prepareStart({ context, settings, config }: NginxServer): Promise<string[]> {
  makeFolder(context, dirname(config.pidFile));
  return serverWords(settings);
}

/** The distribution's unit, if it starts this program on this configuration and nothing else. */
export function findFittingUnit({ settings, config }: NginxServer): string | null {
  const command = settings.options.length === 0 ? readUnitCommand(NGINX_UNIT) : null;
  if (command === null || config.daemon === "off") return null;
  const { words, pidFile } = command;
  // Debian's unit sets both with -g, and nginx refuses a directive that is set twice.
  const isTwice = (name: string, value: string | null): boolean =>
    value !== null && words.some((word) => word.includes(`${name} `));
  if (isTwice("daemon", config.daemon) || isTwice("master_process", config.masterProcess)) {
    return null;
  }
  const plain = (path: string): string => path.replace(/^\/var\/run\//, "/run/");
  // systemd would wait in vain for a PID file that the server writes elsewhere.
  const fits =
    realPath(words[0] ?? "") === realPath(settings.binary) &&
    isMasterOf([`${MASTER_TITLE}${words.join(" ")}`], settings) &&
    plain(pidFile ?? config.pidFile) === plain(config.pidFile);
  return fits ? NGINX_UNIT : null;
}

/** All processes of the server, and those that a dead master left behind. */
export function processesOf({ settings, config }: Pick<NginxServer, "settings" | "config">) {
  return findNginxProcesses(settings, config.pidFile);
}

/** Tests the configuration: null when the server accepts it. */
export async function testNginxConfig(server: NginxServer): Promise<Refusal | null> {
  const { context, settings } = server;
  const { pidFile, written } = server.config;
  const touched = {
    // Even a test needs the folder of the PID file, which is gone after a boot.
    needed: [dirname(pidFile)],
    created: [pidFile, ...written.logs, ...written.folders],
    altered: listAlteredFolders(written),
  };
  const words = [...serverWords(settings), "-t"];
  const timeoutMs = testTimeoutMs(context);
  const { environment } = settings;
  const options = { timeoutMs, environment, touched };
  const result = await runCheck(context, [settings.binary, ...words], options);
  if (isDone(result)) return null;
  const reason = explainOutput(result);
  if (/bind\(\) to \S+ failed \(99:/.test(reason)) return { reason, isAddressMissing: true };
  return { reason: withFile(settings.configFile, reason), isLate: result.kind === "timedOut" };
}

/** Puts the reasons why the server cannot listen here in front of its own complaint. */
export function explainListening(server: NginxServer, complaint: string): string {
  return explainPlaces(boundListens(server.config), processesOf(server), complaint);
}

/** The server's complaints in one line, each once. */
export function explainOutput(result: CommandResult): string {
  if (result.kind === "notSpawned") return result.reason;
  if (result.kind === "timedOut") return "did not finish in time";
  const lines = result.stderr.split("\n").map((line) => line.replace(PREFIX, "").trim());
  const serious = lines
    .filter((line) => /^\[(?:emerg|alert|crit|error)\]/.test(line))
    .map((line) => line.replace(/^(\[\w+\]) [0-9]+#[0-9]+:/, "$1"));
  const complaints = serious.length > 0 ? serious : lines.filter((line) => line !== "");
  return [...new Set(complaints.map(placeFirst))].join("; ") || `exit status ${result.status}`;
}

const MASTER_TITLE = "nginx: master process ";
const WORKER_TITLE = "nginx: worker process";

/** Identity of a server: the binary with this configuration. */
export type NginxIdentity = Pick<NginxSettings, "binary" | "configFile" | "isDefaultConfig">;

/** The live master process, or null. */
export function findMaster(identity: NginxIdentity): ServerProcess | null {
  return findMasterOrLeft(identity, null).parent;
}

/** The live master process without its workers or, if there is none, its leftovers. */
export function findMasterOrLeft(identity: NginxIdentity, pidFile: string | null): ServerProcesses {
  return findKnownParent({
    key: serverKey(identity),
    binary: identity.binary,
    isOwn: (known) => isMasterOf(withTitle(known, known.pid).args, identity),
    search: () => findNginxProcesses(identity, pidFile),
  });
}

/**
 * All processes of the server. A worker's title does not name its configuration, so workers are
 * identified by their master. Those of a dead master are identified by its process group, whose id
 * is still in `pidFile` or in memory.
 */
function findNginxProcesses(identity: NginxIdentity, pidFile: string | null): ServerProcesses {
  const running = listProcesses(identity.binary);
  const namedId = pidFile === null ? null : readPidFile(pidFile);
  const all = running.map((each) => withTitle(each, namedId)).filter(hasTitle);
  const masters = all.filter(({ args }) => isMasterOf(args, identity));
  const masterIds = new Set(masters.map(({ pid }) => pid));
  const byId = new Map(all.map((each) => [each.pid, each]));
  const groups = deadGroups(identity, namedId, byId);
  const isOwn = (each: RunningProcess): boolean =>
    masterIds.has(each.pid) ||
    masterIds.has(each.parentPid) ||
    (groups.has(each.groupId) && !byId.has(each.parentPid) && !isMaster(each.args));
  const found = sortOut(all.filter(isOwn));
  // A worker that was just forked still has its master's title, but is not a master.
  const hasMaster = found.parent !== null && masterIds.has(found.parent.pid);
  if (hasMaster) return found;
  // A master that is just starting has neither workers nor a process group of its own.
  const parent = masters.find(({ pid }) => pid === namedId) ?? null;
  return { parent, others: allOf(found).filter((each) => each !== parent) };
}

/** Ids of the workers that take new connections: those that are ending have another title. */
export function findServingWorkers(identity: NginxIdentity, master: ServerProcess): number[] {
  return listProcesses(identity.binary)
    .filter(({ parentPid }) => parentPid === master.pid)
    .filter(({ args }) => args[0] === WORKER_TITLE)
    .map(({ pid }) => pid);
}

/** True when the title is that of the master of this configuration. */
export function isMasterOf(
  args: readonly string[],
  identity: Omit<NginxIdentity, "binary">,
): boolean {
  if (!isMaster(args)) return false;
  const title = args[0] ?? "";
  const { configFile, isDefaultConfig } = identity;
  // The title has lost its quotes, so that a path with blanks has to be looked for as a whole.
  if (`${title} `.includes(` -c ${configFile} `)) return true;
  const words = title.slice(MASTER_TITLE.length).split(" ");
  const at = words.findIndex((word) => /^-[qtTvV]*c/.test(word));
  if (at < 0) return isDefaultConfig;
  const given = words[at]?.replace(/^-[qtTvV]*c/, "") || words[at + 1] || "";
  return given === configFile || (!given.startsWith("/") && configFile.endsWith(`/${given}`));
}

/**
 * True for a process whose ports are no obstacle: `nginx -t` opens them and ends, and a start opens
 * them before it becomes this server's master.
 */
export function isTestOrStart(pid: number, identity: NginxIdentity): boolean {
  const found = readProcess(pid, identity.binary);
  if (found === null) return false;
  const titled = withTitle(found, null);
  return !hasTitle(titled) || isMasterOf(titled.args, identity);
}

function serverKey({ binary, configFile }: NginxIdentity): string {
  return JSON.stringify(["nginx", binary, configFile]);
}

function hasTitle({ args }: RunningProcess): boolean {
  return args[0]?.startsWith("nginx: ") ?? false;
}

/**
 * Gives the title of a master to a server that lacks it. A master writes its id, `masterId`, to the
 * PID file before it takes its title. With `master_process off` one process serves and takes none.
 * A test, a signal and a start that has not opened its ports look the same, but wait for no events.
 */
function withTitle(found: RunningProcess, masterId: number | null): RunningProcess {
  if (hasTitle(found) || (found.pid !== masterId && !waitsForEvents(found.pid))) return found;
  return { ...found, args: [`${MASTER_TITLE}${found.args.join(" ")}`] };
}

function waitsForEvents(pid: number): boolean {
  return listFolder(`/proc/${pid}/fd`).some((name) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${name}`) === "anon_inode:[eventpoll]";
    } catch {
      return false; // Closed meanwhile.
    }
  });
}

function isMaster(args: readonly string[]): boolean {
  return args[0]?.startsWith(MASTER_TITLE) ?? false;
}

/** Groups whose leader was this server's master and is dead. */
function deadGroups(
  identity: NginxIdentity,
  namedId: number | null,
  alive: ReadonlyMap<number, RunningProcess>,
): ReadonlySet<number> {
  const last = [lastParentId(serverKey(identity)), namedId];
  return new Set(last.flatMap((pid) => (pid === null || alive.has(pid) ? [] : [pid])));
}
