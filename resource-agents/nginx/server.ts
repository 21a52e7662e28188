import { dirname } from "node:path";
import { type CommandResult, isDone, type ResourceAgentContext } from "../contract.ts";
import { explainPlaces } from "../server-process/check-places.ts";
import { placeFirst, withFile } from "../server-process/config-complaint.ts";
import type { Refusal } from "../server-process/master-agent.ts";
import { realPath } from "../server-process/processes/find-processes.ts";
import { makeFolder } from "../server-process/processes/run-files.ts";
import { readUnitCommand } from "../server-process/unit-environment.ts";
import { knownBuild, readBuild } from "./build.ts";
import { findNginxProcesses, isMasterOf, MASTER_TITLE } from "./processes.ts";
import { boundListens, type NginxConfig, readNginxConfig } from "./read-config.ts";
import { NGINX_UNIT, type NginxSettings } from "./settings.ts";

const TEST_TIMEOUT_MS = 10_000;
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
  // Even a test needs the folder of the PID file, which is gone after a boot.
  makeFolder(context, dirname(server.config.pidFile));
  const words = [...serverWords(settings), "-t"];
  const timeoutMs = Math.min(TEST_TIMEOUT_MS, context.timeoutMs);
  const { environment } = settings;
  const result = await context.run(settings.binary, words, { timeoutMs, environment });
  if (isDone(result)) return null;
  const reason = explainOutput(result);
  if (/bind\(\) to .* failed \(99:/.test(reason)) return { reason, isAddressMissing: true };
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
