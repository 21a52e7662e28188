/**
 * Runs a server in a systemd unit: its distribution's if that starts the same program on the same
 * files, else one that is written below /run.
 */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RUNTIME_UNITS, SERVER_UNITS } from "../../base/index.ts";
import { type CommandResult, isDone } from "../../linux/command-result.ts";
import {
  handoverUnitOf,
  isUnitActive,
  OWN_UNIT_PREFIX,
  readText,
  unitOfProcess,
  unlessStopping,
} from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { signalAll } from "./processes/end-server.ts";
import { allOf, type ServerProcess, type ServerProcesses } from "./processes/find-processes.ts";
import { GRACEFUL_STOP_DEFAULT_MS } from "./read-parameters.ts";
import { OWN_DROP_IN, readUnitSetting } from "./unit-environment.ts";

const DISTRIBUTION_UNITS = SERVER_UNITS.map((name) => `${name}.service`);
/** Longest wait for systemd where the action can go on without it. */
const ANSWER_MAX_MS = 5000;
/** Exit status of systemctl for a unit that it does not know. */
const NOT_LOADED = 5;

/** How a server is started without its distribution's unit. */
export interface Launch extends GracefulStop {
  readonly binary: string;
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly reloadSignal: NodeJS.Signals;
}

/** The unit that a server's process runs in; null: in none of its own, as a child of the agent. */
export function findRunningUnit({ pid }: Pick<ServerProcess, "pid">): string | null {
  const unit = unitOfProcess(pid) ?? "";
  return DISTRIBUTION_UNITS.includes(unit) || unit.startsWith(OWN_UNIT_PREFIX) ? unit : null;
}

/**
 * Starts the server's program. `fitting` is the distribution's unit, or null. After a failure in a
 * unit, `stderr` has what the program wrote to the journal.
 */
export async function launchServer(
  context: ResourceAgentContext,
  launch: Launch,
  fitting: string | null,
): Promise<CommandResult> {
  const { binary, args, environment } = launch;
  if (context.usesUnit !== true) return context.run(binary, args, { environment });
  const unit = fitting ?? (await writeOwnUnit(context, launch));
  if (fitting !== null) await writeDropIn(context, fitting, launch);
  const since = `--since=@${(Date.now() / 1000).toFixed(3)}`;
  const result = await context.run("systemctl", ["start", "--", unit]);
  // Recoveries must not add up to systemd's limit of starts: the cluster counts failures.
  const reset = context.run("systemctl", ["reset-failed", "--", unit]);
  if (result.kind !== "exited" || result.status === 0) return result;
  await reset;
  const words = ["--quiet", "--no-pager", "--output=cat", since, `_SYSTEMD_UNIT=${unit}`];
  const said = await context.run("journalctl", words, { timeoutMs: ANSWER_MAX_MS });
  return isDone(said) && said.stdout.trim() !== "" ? { ...result, stderr: said.stdout } : result;
}

/**
 * Finds the server's units, and gives the function that tells systemd, once, that they are to stop,
 * so that it does not start them again. systemd cuts requests, so call it when they had their time.
 * It does not wait: a unit's own stop lasts as long as any client stays.
 */
export function prepareUnitStop(
  context: ResourceAgentContext,
  find: () => ServerProcesses,
  fitting: string | null,
): () => Promise<void> {
  if (!existsSync(RUNTIME_UNITS)) return async () => {};
  // A unit without processes may be about to start or restart.
  const unit = fitting ?? ownUnitOf(context);
  const home = context.usesUnit === true || isUnitActive(handoverUnitOf(unit)) ? [unit] : [];
  const units = new Set([...home, ...allOf(find()).flatMap((one) => findRunningUnit(one) ?? [])]);
  let stopped: Promise<void> | undefined;
  return () => {
    stopped ??= stopUnits(context, units);
    return stopped;
  };
}

async function stopUnits(context: ResourceAgentContext, units: ReadonlySet<string>): Promise<void> {
  if (units.size === 0) return;
  // Without dependencies: lb-handover@ is for the stops of others, and waits for this agent.
  const words = ["stop", "--no-block", "--job-mode=ignore-dependencies", "--", ...units];
  const result = await context.run("systemctl", words, { timeoutMs: ANSWER_MAX_MS });
  if (isDone(result) || (result.kind === "exited" && result.status === NOT_LOADED)) return;
  context.log(`systemctl stop ${[...units].join(" ")}: ${explainFailure(result)}`, "warning");
}

/** Tells the server to read its files again, through its unit if it has one. Null on success. */
export async function askToReload(
  context: ResourceAgentContext,
  parent: ServerProcess,
  signal: NodeJS.Signals,
): Promise<string | null> {
  await context.beforeReload?.();
  const unit = context.reloadsBySignal ? null : findRunningUnit(parent);
  if (unit !== null) {
    const job = context.run("systemctl", ["reload", "--", unit]);
    const result = await unlessStopping(context, unit, job);
    if (result !== "stopping") {
      return isDone(result) ? null : `systemctl reload ${unit}: ${explainFailure(result)}`;
    }
  }
  signalAll([parent], signal);
  return null;
}

/** The unit that runs a server like a child of the agent, with the limits of lb-agent.service. */
export function renderOwnUnit(resource: string, launch: Launch, environmentFile: string): string {
  const quote = (word: string): string =>
    `"${word.replace(/[\\"]/g, "\\$&").replace(/[$%]/g, "$&$&").replaceAll("\n", "\\n")}"`;
  return `# Written by lb-agent at each start of the resource.
[Unit]
Description=Server of the cluster resource ${resource}
[Service]
Type=forking
EnvironmentFile=${environmentFile}
ExecStart=${[launch.binary, ...launch.args].map(quote).join(" ")}
ExecReload=/bin/sh -c 'kill -s ${launch.reloadSignal.replace(/^SIG/, "")} $$MAINPID'
KillMode=mixed
TasksMax=${TASKS}
LimitNOFILE=${OPEN_FILES}
${renderStop(launch).join("\n")}
`;
}

/**
 * A file rather than `systemd-run`: a transient unit cannot be made again while lb-handover@ refers
 * to it. The variables are in a file of their own, because every user can read a unit.
 */
async function writeOwnUnit(context: ResourceAgentContext, launch: Launch): Promise<string> {
  const unit = ownUnitOf(context);
  const environmentFile = join(context.runFolder, `${unit}.env`);
  const lines = Object.entries(launch.environment).map(
    ([name, value]) => `${name}="${value.replace(/[\\"$`]/g, "\\$&")}"\n`,
  );
  mkdirSync(context.runFolder, { recursive: true });
  writeFileSync(environmentFile, lines.join(""), { mode: 0o600 });
  const path = join(RUNTIME_UNITS, unit);
  const [before, text] = [readText(path), renderOwnUnit(nameOf(context), launch, environmentFile)];
  if (before === text) return unit;
  writeFileSync(path, text);
  // systemd reads a new file by itself.
  if (before !== "") await reloadSystemd(context);
  return unit;
}

function ownUnitOf(context: ResourceAgentContext): string {
  return `${OWN_UNIT_PREFIX}${nameOf(context)}.service`;
}

/** The resource's id without the number of its instance, which may change between starts. */
function nameOf({ resource }: ResourceAgentContext): string {
  return resource.replace(/:\d+$/, "").replace(/[^\w.-]/g, "_");
}

function explainFailure(result: CommandResult): string {
  if (result.kind === "notSpawned") return result.reason;
  return result.kind === "timedOut" ? "no answer in time" : result.stderr.trim();
}

// Gives a server in its distribution's unit the limits that it has as a child of the agent, by a
// drop-in below /run. A limit that somebody has set for that unit stays, and none is lowered.

/** The limits of lb-agent.service. */
const OPEN_FILES = 65_536;
const TASKS = 16_384;
const LIMITS_MAX_MS = 5000;

/** How a server is told to finish its requests, and how long it may take. */
interface GracefulStop {
  readonly gracefulSignal: NodeJS.Signals;
  readonly gracefulMs: number;
}

/** The limits of a unit that sets none. */
export interface UnitDefaults {
  readonly openFiles: number;
  readonly openFilesHard: number;
  readonly tasks: number;
}

/** Writes the drop-in before a start. `stop` is null for a unit whose own way to stop stays. */
export async function writeDropIn(
  context: ResourceAgentContext,
  unit: string,
  stop: GracefulStop | null,
): Promise<void> {
  const defaults = await askDefaults(context);
  if (defaults === null) return;
  const lines = [...renderLimits(unit, defaults), ...(stop === null ? [] : renderStop(stop))];
  const text = ["# Written by lb-agent at each start.", "[Service]", ...lines, ""].join("\n");
  const folder = join(RUNTIME_UNITS, `${unit}.d`);
  if (readText(join(folder, OWN_DROP_IN)) === text) return;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, OWN_DROP_IN), text);
  // systemd forgets a unit that nothing refers to, and then reads its files by itself.
  const said = await context.run("systemctl", ["show", "--property=NeedDaemonReload", "--", unit]);
  if (isDone(said) && said.stdout.includes("=no")) return;
  await reloadSystemd(context);
}

/** After a failure the server still starts, with the unit as systemd last read it. */
async function reloadSystemd(context: ResourceAgentContext): Promise<void> {
  const result = await context.run("systemctl", ["daemon-reload"]);
  if (!isDone(result)) context.log(`systemctl daemon-reload: ${explainFailure(result)}`, "warning");
}

/** The lines that raise the unit's limits. `root` prefixes the folders of units, for tests. */
export function renderLimits(unit: string, defaults: UnitDefaults, root = "/"): string[] {
  const isLow = (name: string, found: number, wanted: number): boolean =>
    found < wanted && readUnitSetting(unit, name, root) === null;
  const hard = Math.max(defaults.openFilesHard, OPEN_FILES);
  const files = `LimitNOFILE=${OPEN_FILES}:${Number.isFinite(hard) ? hard : "infinity"}`;
  return [
    ...(isLow("LimitNOFILE", defaults.openFiles, OPEN_FILES) ? [files] : []),
    ...(isLow("TasksMax", defaults.tasks, TASKS) ? [`TasksMax=${TASKS}`] : []),
    // Debian's apache2ctl would lower the limit to 8,192.
    ...(unit === "apache2.service" ? ["Environment=APACHE_ULIMIT_MAX_FILES=true"] : []),
  ];
}

/** The lines that let requests finish when somebody else stops the unit. None for the default. */
export function renderStop({ gracefulSignal, gracefulMs }: GracefulStop): string[] {
  if (gracefulMs <= GRACEFUL_STOP_DEFAULT_MS) return [];
  return [
    "ExecStop=",
    "KillMode=mixed",
    `KillSignal=${gracefulSignal}`,
    `TimeoutStopSec=${gracefulMs}ms`,
  ];
}

/**
 * The open files that the next start gives a server. `unit` is the distribution's, or null for a
 * written one. NaN: not known.
 */
export async function findOpenFilesAtStart(
  context: ResourceAgentContext,
  unit: string | null,
): Promise<number> {
  if (context.usesUnit !== true) return readOpenFiles("self");
  if (unit === null) return OPEN_FILES;
  const set = readUnitSetting(unit, "LimitNOFILE");
  if (set !== null) return parseLimit(set.split(":")[0]);
  return Math.max((await askDefaults(context))?.openFiles ?? Number.NaN, OPEN_FILES);
}

/** The soft limit of a process on open files. NaN: it has ended. */
export function readOpenFiles(pid: number | "self"): number {
  return parseLimit(/open files +(\w+)/.exec(readText(`/proc/${pid}/limits`))?.[1]);
}

async function askDefaults(context: ResourceAgentContext): Promise<UnitDefaults | null> {
  const words = ["show", "--property=DefaultLimitNOFILESoft,DefaultLimitNOFILE,DefaultTasksMax"];
  const said = await context.run("systemctl", words, { timeoutMs: LIMITS_MAX_MS });
  if (!isDone(said)) return null;
  const read = (name: string): number =>
    parseLimit(new RegExp(`^Default${name}=(.+)$`, "m").exec(said.stdout)?.[1]);
  const openFiles = read("LimitNOFILESoft");
  if (Number.isNaN(openFiles)) return null;
  return { openFiles, openFilesHard: read("LimitNOFILE"), tasks: read("TasksMax") };
}

function parseLimit(text: string | undefined): number {
  return text === "infinity" || text === "unlimited" ? Number.POSITIVE_INFINITY : Number(text);
}
