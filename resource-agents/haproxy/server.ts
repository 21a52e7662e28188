import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { type CommandResult, isDone } from "../../linux/command-result.ts";
import { readText } from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { placeFirst } from "../server-process/complaints.ts";
import type { Refusal } from "../server-process/master-agent.ts";
import { testTimeoutMs } from "../server-process/passed-tests.ts";
import {
  findKnownParent,
  listProcesses,
  makeFolder,
  realPath,
  type ServerProcess,
  type ServerProcesses,
  sortOut,
} from "../server-process/processes/find-processes.ts";
import { explainPlaces } from "../server-process/server-checks.ts";
import { isAtLeast, readServerVersion } from "../server-process/server-version.ts";
import { readUnitCommand } from "../server-process/unit-environment.ts";
import { type HaproxyConfig, readHaproxyConfig } from "./read-config.ts";
import { HAPROXY_UNIT, type HaproxySettings, takeFiles, valueAfter } from "./settings.ts";

/**
 * A path of a socket has 107 characters at most, and haproxy first creates it under a longer name.
 */
const SOCKET_PATH_MAX = 90;
/** The releases that introduced the master (`-W`) and its socket (`-S`). */
const MASTER_SINCE = [1, 8] as const;
const SOCKET_SINCE = [1, 9] as const;
/**
 * Options that set the mode of the server. They are dropped, because this agent chooses the mode.
 */
const MODES: ReadonlySet<string> = new Set(["-W", "-Ws", "-D", "-db", "-c"]);

export interface HaproxyServer {
  readonly context: ResourceAgentContext;
  readonly settings: HaproxySettings;
  readonly config: HaproxyConfig;
}

/** Gathers what is known of the server. */
export async function describeHaproxy(
  context: ResourceAgentContext,
  settings: HaproxySettings,
): Promise<HaproxyServer> {
  return { context, settings, config: await readHaproxyConfig(context, settings) };
}

/**
 * The arguments that start the server: a master in the background, with its own socket if this
 * release supports one. With `-c` appended they test the same configuration.
 */
async function serverWords({ context, settings }: HaproxyServer): Promise<string[]> {
  const { options, pidFile, binary } = settings;
  const socket = masterSocketPath(context, settings);
  const version = await readServerVersion(context, binary, "-vv");
  const hasSocket = version !== null && isAtLeast(version, ...SOCKET_SINCE);
  const isMade = hasSocket && !options.includes("-S") && socket.length <= SOCKET_PATH_MAX;
  return [
    ...["-W", "-D"],
    ...settings.configPaths.flatMap((path) => ["-f", path]),
    ...["-p", pidFile],
    ...(isMade ? ["-S", `${socket},mode,600`] : []),
    ...options.filter((word) => !MODES.has(word)),
  ];
}

/** The distribution's unit, if it starts this program on these files and nothing else. */
export function findFittingUnit({ context, settings }: HaproxyServer): string | null {
  const isChanged = ["options", "envfiles", "pidfile"].some((name) => name in context.parameters);
  const words = isChanged ? [] : (readUnitCommand(HAPROXY_UNIT)?.words ?? []);
  const fits =
    realPath(words[0] ?? "") === realPath(settings.binary) && isOfConfig(words, settings);
  return fits ? HAPROXY_UNIT : null;
}

/** The socket of the running master, as its own command line says; null when it has none. */
export function masterSocket(server: HaproxyServer): string | null {
  const master = findMaster(server.settings);
  if (master === null) return null;
  return masterSocketOf(readText(`/proc/${master.pid}/cmdline`).split("\0"));
}

/** Makes the folders that a boot empties and the unit would have made. Gives the arguments. */
export function prepareStart(server: HaproxyServer): Promise<string[]> {
  const { context, settings, config } = server;
  const paths = [settings.pidFile, ...config.statsSockets, masterSocketPath(context, settings)];
  for (const folder of new Set(paths.map((path) => dirname(path)))) makeFolder(context, folder);
  return serverWords(server);
}

/** Tests the configuration: null when the server accepts it. */
export async function testHaproxyConfig(server: HaproxyServer): Promise<Refusal | null> {
  const { context, settings } = server;
  const version = await readServerVersion(context, settings.binary, "-vv");
  if (version !== null && !isAtLeast(version, ...MASTER_SINCE)) {
    const reason = `binary "${settings.binary}": ${version.text}, expected 1.8 or newer`;
    return { reason };
  }
  const words = [...(await serverWords(server)), "-c"];
  const timeoutMs = testTimeoutMs(context);
  const { environment } = settings;
  const result = await context.run(settings.binary, words, { timeoutMs, environment });
  if (isDone(result)) return null;
  return { reason: explainOutput(result), isLate: result.kind === "timedOut" };
}

/** Puts the reasons why the server cannot listen here in front of its own complaint. */
export function explainListening({ settings, config }: HaproxyServer, complaint: string): string {
  return explainPlaces(config.binds, findHaproxyProcesses(settings), complaint);
}

/** The server's complaints in one line, each once. */
export function explainOutput(result: CommandResult): string {
  if (result.kind === "notSpawned") return result.reason;
  if (result.kind === "timedOut") return "did not finish in time";
  // The cause of an alert may follow on an indented line.
  const said = `${result.stderr}\n${result.stdout}`.replace(/:\s*\n[ \t]+/g, ": ");
  const lines = said.split("\n").map((line) => line.trim());
  const alerts = lines
    .filter((line) => line.startsWith("[ALERT]"))
    .map((line) => line.replace(/^\[ALERT\]\s*(?:\([0-9]+\)\s*:\s*)?/, ""));
  const causes = alerts.filter((line) => !/(?:Fatal errors|Error\(s\)) found in config/.test(line));
  const all = [causes, alerts].find((some) => some.length > 0) ?? lines.filter((line) => line);
  return [...new Set(all.map(placeFirst))].join("; ") || `exit status ${result.status}`;
}

/** The path of the master's socket; two servers on one host get different paths. */
function masterSocketPath(context: ResourceAgentContext, settings: HaproxySettings): string {
  const key = JSON.stringify([settings.binary, settings.configPaths]);
  const digest = createHash("sha256").update(key).digest("hex").slice(0, 12);
  return join(context.runFolder, `haproxy-${digest}.sock`);
}

/** Identity of a server: the binary with these files. */
export type HaproxyIdentity = Pick<
  HaproxySettings,
  "binary" | "configPaths" | "ownPaths" | "pidFile"
>;

/** The live master process, or null. */
export function findMaster(identity: HaproxyIdentity): ServerProcess | null {
  return findMasterOrLeft(identity).parent;
}

/** The live master process without its workers or, if there is none, its leftovers. */
export function findMasterOrLeft(identity: HaproxyIdentity): ServerProcesses {
  return findKnownParent({
    key: JSON.stringify(["haproxy", identity.binary, identity.configPaths, identity.pidFile]),
    binary: identity.binary,
    isOwn: ({ args }) => isOfServer(args, identity),
    search: () => findHaproxyProcesses(identity),
  });
}

/** All processes of the server: the master, its worker, and old workers from before a reload. */
export function findHaproxyProcesses(identity: HaproxyIdentity): ServerProcesses {
  return sortOut(listProcesses(identity.binary).filter(({ args }) => isOfServer(args, identity)));
}

const OPTION_WITH_VALUE = /^-[pLCSxmnN]$/;
/** Options with which it tests or prints something and ends; `-V` only makes a server verbose. */
const ASKING = /^-[chv]/;

/**
 * The `-f` in an environment file may have changed since the start. So a server with other further
 * files is this one too, if it has the same PID file: else a second one would be started beside it.
 */
function isOfServer(args: readonly string[], identity: HaproxyIdentity): boolean {
  const { ownPaths, pidFile } = identity;
  const configPaths = [...ownPaths, ...takeFiles(args).files.slice(ownPaths.length)];
  const isSamePlace = valueAfter(args, "-p") === pidFile;
  return isOfConfig(args, identity) || (isSamePlace && isOfConfig(args, { configPaths }));
}

/** True when the words name these files and folders in this order, and test or print nothing. */
export function isOfConfig(
  args: readonly string[],
  { configPaths }: Pick<HaproxyIdentity, "configPaths">,
): boolean {
  const { files: given, options } = takeFiles(args.slice(1));
  const isValue = (at: number): boolean => OPTION_WITH_VALUE.test(options[at - 1] ?? "");
  if (options.some((word, at) => ASKING.test(word) && !isValue(at))) return false;
  const isSame = (path: string, at: number): boolean =>
    path === configPaths[at] ||
    (!path.startsWith("/") && configPaths[at]?.endsWith(`/${path}`) === true);
  return given.length === configPaths.length && given.every(isSame);
}

/** The address of the master's own socket, as its command line says; null: it has none. */
export function masterSocketOf(args: readonly string[]): string | null {
  const [path = ""] = valueAfter(args, "-S").split(",");
  return path.startsWith("/") ? path : null;
}
