/** The actions of a server whose master process is driven by signals: nginx and HAProxy. */
import { OCF_STATUS } from "../../base/index.ts";
import { type CommandResult, isDone } from "../../linux/command-result.ts";
import {
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import { deadlineOf, endMaster } from "./processes/end-server.ts";
import { isAlive, type ServerProcess, type ServerProcesses } from "./processes/find-processes.ts";
import {
  type ServerKind,
  type StopSettings,
  serverAgent,
  startUntilServing,
} from "./server-agent.ts";
import { checkInstalled, type NeededFiles } from "./server-checks.ts";
import { askToReload, launchServer, prepareUnitStop } from "./server-unit.ts";

/**
 * Starts a program as if it were a daemon: ends with 0 once the PID file names it, or with its
 * status if it ends first. Arguments: the PID file, the program, its words.
 */
const INTO_BACKGROUND =
  'setsid "$@" & until grep -qsx $! "$0"; ' +
  "do kill -0 $! 2>&- || { wait $!; exit; }; sleep 0.01; done";

interface MasterSettings extends StopSettings {
  readonly environment: Readonly<Record<string, string>>;
}

interface MasterServer<Settings = MasterSettings> {
  readonly config: unknown;
  readonly context: ResourceAgentContext;
  readonly settings: Settings;
}

/** The server's refusal of its configuration. */
export interface Refusal {
  readonly reason: string;
  /** True: only an address that is not on this host keeps it from starting. */
  readonly isAddressMissing?: boolean;
  /** True: it gave no answer in time, which says nothing about the configuration. */
  readonly isLate?: boolean;
}

/** One look at a reload that is under way: its result, or the problem if the time ends now. */
export type ReloadLook = () => Promise<ResourceAgentResult | string>;

export interface MasterKind<Settings extends StopSettings, Server>
  extends Omit<ServerKind<Settings, Server>, "start" | "stop" | "validate" | "reload"> {
  readonly neededFiles: (settings: Settings) => NeededFiles;
  readonly describe: (context: ResourceAgentContext, settings: Settings) => Promise<Server>;
  /** The live master without its workers or, if there is none, its leftovers. */
  readonly findMasterOrLeft: (server: Server) => ServerProcesses;
  /** `errorLog` is null if the server logs to no file. */
  readonly filesOf: (server: Server) => { pidFile: string; errorLog: string | null };
  /** Makes the folders that a start needs. Gives the arguments, or the reason not to start. */
  readonly prepareStart: (server: Server) => Promise<string[] | ResourceAgentResult>;
  /** True when the program does not go into the background by itself. */
  readonly staysInForeground?: (server: Server) => boolean;
  /** Null when the server accepts its configuration. `isRepeat`: it may just have been tested. */
  readonly testConfig: (server: Server, isRepeat?: boolean) => Promise<Refusal | null>;
  /** The server's complaints in one line. */
  readonly explainOutput: (result: CommandResult) => string;
  /** Puts the reasons why the server cannot listen here in front of a complaint. */
  readonly explainListening: (server: Server, complaint: string) => string;
  /** Tells the master to finish its requests and end. */
  readonly gracefulSignal: NodeJS.Signals;
  readonly reloadSignal: NodeJS.Signals;
  readonly reloadPollMs: number;
  /** Null when it can be reloaded. */
  readonly whyNoReload?: (server: Server) => string | null;
  /** Does what must come before the signal of a reload, and notes the old workers. */
  readonly prepareReload: (
    server: Server,
    master: ServerProcess,
    endsAt: number,
  ) => Promise<ReloadLook>;
}

/** The resource agent for one kind of such a server. */
export function masterAgent<Settings extends MasterSettings, Server extends MasterServer<Settings>>(
  kind: MasterKind<Settings, Server>,
): ResourceAgent {
  const ifInstalled =
    (act: (kind: MasterKind<Settings, Server>, server: Server) => Promise<ResourceAgentResult>) =>
    async (context: ResourceAgentContext, settings: Settings) =>
      checkInstalled(kind.neededFiles(settings)) ??
      act(kind, await kind.describe(context, settings));
  return serverAgent({
    ...kind,
    start: ifInstalled(start),
    stop: async (context, settings) => stop(kind, await kind.describe(context, settings)),
    validate: ifInstalled(validate),
    reload: ifInstalled(reload),
  });
}

function start<Settings extends StopSettings, Server extends MasterServer>(
  kind: MasterKind<Settings, Server>,
  server: Server,
): Promise<ResourceAgentResult> {
  const { pidFile, errorLog } = kind.filesOf(server);
  return startUntilServing({
    context: server.context,
    name: kind.name,
    parentWord: "master",
    find: () => kind.findMasterOrLeft(server),
    stop: () => stop(kind, server),
    launch: () => launch(kind, server),
    explain: () => kind.explainServing(server),
    pidFile,
    errorLog,
  });
}

async function launch<Settings extends StopSettings, Server extends MasterServer>(
  kind: MasterKind<Settings, Server>,
  server: Server,
): Promise<ResourceAgentResult | null> {
  const { context, settings } = server;
  const words = await kind.prepareStart(server);
  if ("status" in words) return words;
  const { pidFile } = kind.filesOf(server);
  const { binary, environment, gracefulMs } = settings;
  const { reloadSignal, gracefulSignal } = kind;
  const command = kind.staysInForeground?.(server)
    ? { binary: "/bin/sh", args: ["-c", INTO_BACKGROUND, pidFile, binary, ...words] }
    : { binary, args: words };
  const how = { ...command, environment, reloadSignal, gracefulSignal, gracefulMs };
  const result = await launchServer(context, how, kind.findUnit(server));
  if (isDone(result)) return null;
  // The test runs only after a failed start; it distinguishes a broken file from a port in use.
  const refusal = await kind.testConfig(server);
  if (refusal !== null && !refusal.isLate && !refusal.isAddressMissing) {
    return failed(OCF_STATUS.notInstalled, refusal.reason);
  }
  const complaint = `${kind.name} did not start: ${kind.explainOutput(result)}`;
  return failed(OCF_STATUS.error, kind.explainListening(server, complaint));
}

async function stop<Settings extends StopSettings, Server extends MasterServer>(
  kind: MasterKind<Settings, Server>,
  server: Server,
): Promise<ResourceAgentResult> {
  const find = (): ServerProcesses => kind.findProcesses(server);
  return endMaster(server.context, {
    find,
    stopUnit: prepareUnitStop(server.context, find, kind.findUnit(server)),
    gracefulSignal: kind.gracefulSignal,
    gracefulMs: server.settings.gracefulMs,
    pidFile: kind.filesOf(server).pidFile,
  });
}

async function validate<Settings extends StopSettings, Server>(
  kind: MasterKind<Settings, Server>,
  server: Server,
): Promise<ResourceAgentResult> {
  const refusal = await kind.testConfig(server);
  // A missing address may come with the service, and the file itself was parsed without errors.
  if (refusal === null || refusal.isAddressMissing) return SUCCEEDED;
  // Not "not configured", which would hold for both nodes: the other host's file may be good.
  return failed(OCF_STATUS.notInstalled, refusal.reason);
}

/**
 * Tests the configuration, tells the master to read it, and waits until workers with the new one
 * serve. The old ones finish their requests, so that none is lost.
 */
async function reload<Settings extends StopSettings, Server extends MasterServer<Settings>>(
  kind: MasterKind<Settings, Server>,
  server: Server,
): Promise<ResourceAgentResult> {
  const { context, settings } = server;
  const endsAt = deadlineOf(context);
  const master = kind.findParent(settings);
  if (master === null) {
    return failed(OCF_STATUS.notRunning, `${kind.name}: not running, nothing to reload`);
  }
  const obstacle = kind.whyNoReload?.(server) ?? null;
  if (obstacle !== null) return failed(OCF_STATUS.error, `not reloaded: ${obstacle}`);
  const explain = (problem: string): string => kind.explainListening(server, problem);
  // The cluster validates before each reload.
  const refusal = await kind.testConfig(server, true);
  if (refusal?.isAddressMissing) {
    return failed(OCF_STATUS.error, `not reloaded: ${explain(refusal.reason)}`);
  }
  if (refusal !== null) return failed(OCF_STATUS.notInstalled, refusal.reason);
  const look = await kind.prepareReload(server, master, endsAt);
  const unheard = await askToReload(context, master, kind.reloadSignal);
  if (unheard !== null) return failed(OCF_STATUS.error, unheard);
  while (isAlive(master)) {
    const seen = await look();
    if (typeof seen !== "string") return seen;
    if (context.signal.aborted || performance.now() >= endsAt) {
      return failed(OCF_STATUS.error, explain(seen));
    }
    await context.wait(kind.reloadPollMs);
  }
  return failed(OCF_STATUS.error, explain(`${kind.name} did not reload: its master has ended`));
}

/** One option of a command line; `value` is null for a letter that takes none. */
export interface GivenOption {
  readonly letter: string;
  readonly value: string | null;
}

/**
 * Parses a command line as getopt(3) does: letters may be combined, and a value follows its letter
 * directly or is the next word. Stops at the first word that is not an option. `lettersWithValue`
 * are the letters that take a value.
 */
export function readOptions(words: readonly string[], lettersWithValue: string): GivenOption[] {
  const found: GivenOption[] = [];
  const left = [...words];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (!/^-[^-]/.test(word)) break;
    for (let at = 1; at < word.length; at++) {
      const letter = word.charAt(at);
      if (!lettersWithValue.includes(letter)) {
        found.push({ letter, value: null });
        continue;
      }
      found.push({ letter, value: word.slice(at + 1) || (left.shift() ?? "") });
      break;
    }
  }
  return found;
}
