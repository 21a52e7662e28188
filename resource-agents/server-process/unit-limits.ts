/**
 * Gives a server in its distribution's unit the limits that it has as a child of the agent, by a
 * drop-in below /run. A limit that somebody has set for that unit stays, and none is lowered.
 */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDone, type ResourceAgentContext } from "../contract.ts";
import { RUNTIME_UNITS, readText } from "../host-checks/index.ts";
import { GRACEFUL_STOP_DEFAULT_MS } from "./server-parameters.ts";
import { OWN_DROP_IN, readUnitSetting } from "./unit-environment.ts";

/** The limits of lb-agent.service. */
export const OPEN_FILES = 65_536;
export const TASKS = 16_384;
const ANSWER_MAX_MS = 5000;

/** How a server is told to finish its requests, and how long it may take. */
export interface GracefulStop {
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
  await context.run("systemctl", ["daemon-reload"]);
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
  const said = await context.run("systemctl", words, { timeoutMs: ANSWER_MAX_MS });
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
