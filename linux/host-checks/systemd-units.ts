import { lstatSync } from "node:fs";
import { join } from "node:path";
import { type Obstacle, RUNTIME_UNITS } from "../../base/index.ts";
import { warns } from "../obstacles.ts";
import { listFolder, readLink, readText, statOf } from "./read-files.ts";

/** Folders of units and of the links that enable them, highest priority first. */
export const UNIT_FOLDERS = [
  "/etc/systemd/system",
  "/run/systemd/system",
  "/usr/local/lib/systemd/system",
  "/usr/lib/systemd/system",
  "/lib/systemd/system",
] as const;
/** Folders whose links of `systemctl enable` are read; a distribution's own cannot be disabled. */
const ENABLING_FOLDERS = UNIT_FOLDERS.slice(0, 2);
const RUN_LEVELS = ["rc2.d", "rc3.d", "rc4.d", "rc5.d"] as const;
/** A system service in /proc/PID/cgroup. It may have a slice of its own, as lb-agent has. */
const SERVICE_GROUP =
  /^\d+:(?:name=systemd)?:\/(?!user\.slice|machine\.slice)(?:[^/\n]+\.slice\/)+([^/\n]+\.service)/m;

/** `enabled`: it starts at boot. `absent`: this host has no such unit. */
export type UnitState = "enabled" | "disabled" | "masked" | "absent";

/** Begins the names of the units that are written for servers without a fitting one. */
export const OWN_UNIT_PREFIX = "lb-server-";

/**
 * Finds out from files alone whether a unit starts at boot. `root` prefixes all paths, for tests.
 */
export function readUnitState(unit: string, root = "/"): UnitState {
  const [file] = UNIT_FOLDERS.map((folder) => join(root, folder, unit)).filter(isThere);
  if (file !== undefined && isMask(file)) return "masked";
  if (isLinked(unit, root)) return "enabled";
  if (file !== undefined) return "disabled";
  return readInitScriptState(unit, root);
}

/** The state of lb-agent's unit, if systemd would not start it at the next boot; else null. */
export function findBootGap(root = "/"): Exclude<UnitState, "enabled"> | null {
  if (!isThere(join(root, RUNTIME_UNITS))) return null;
  const state = readUnitState("lb-agent.service", root);
  return state === "enabled" ? null : state;
}

/** The command that disables a server's unit, and never leaves a host that starts nothing. */
export function disableCommand(words: string, root = "/"): string {
  const first = findBootGap(root) === null ? "" : "systemctl enable lb-agent && ";
  return `${first}systemctl disable ${words}`;
}

/** A warning when a unit would start the server behind the cluster's back; null otherwise. */
export function checkUnitDisabled(unit: string, root = "/"): Obstacle | null {
  if (readUnitState(unit, root) !== "enabled") return null;
  const problem = `unit "${unit}": enabled in systemd, expected only the cluster to start it`;
  const name = unit.replace(/\.service$/, "");
  // The cluster's own server may run in it.
  const now = isUnitActive(handoverUnitOf(unit)) ? "" : "--now ";
  return warns(problem, disableCommand(now + name, root), { code: "server-starts-itself" });
}

function isLinked(unit: string, root: string): boolean {
  return ENABLING_FOLDERS.some((folder) =>
    listFolder(join(root, folder))
      .filter((name) => /\.(?:wants|requires|upholds)$/.test(name))
      .some((name) => isThere(join(root, folder, name, unit))),
  );
}

/** A service that has only a script of SysV is started by its links for the run levels. */
function readInitScriptState(unit: string, root: string): UnitState {
  const service = /^(.+)\.service$/.exec(unit)?.[1];
  if (service === undefined || !isThere(join(root, "/etc/init.d", service))) return "absent";
  const isStarted = RUN_LEVELS.some((level) =>
    ["/etc", "/etc/rc.d"].some((folder) =>
      listFolder(join(root, folder, level)).some(
        (name) => /^S[0-9]{2}/.test(name) && name.slice(3) === service,
      ),
    ),
  );
  return isStarted ? "enabled" : "disabled";
}

/** True for a file that masks a unit or a drop-in: a link to /dev/null, or an empty one. */
export function isMask(path: string): boolean {
  return readLink(path) === "/dev/null" || statOf(path)?.size === 0;
}

function isThere(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** The system service that a process belongs to; null: none, as for a process of a login. */
export function unitOfProcess(pid: number): string | null {
  const groups = readText(`/proc/${pid}/cgroup`);
  return SERVICE_GROUP.exec(groups)?.[1] ?? null;
}

/** The unit that holds up a stop of this service until the agent has handed the address over. */
export function handoverUnitOf(unit: string): string {
  return `lb-handover@${unit}`;
}

/** Where lb-handover@ keeps a note, named after the unit, while it holds up a stop. */
export function stopNotesOf(runFolder: string): string {
  return join(runFolder, "stopping");
}

const NOTE_POLL_MS = 100;

interface JobWaiter {
  readonly runFolder: string;
  readonly signal: AbortSignal;
  wait(ms: number): Promise<void>;
}

/**
 * Awaits a job of a unit, unless somebody stops or restarts the unit. systemd would queue the job
 * behind that stop, and the stop waits for the action that awaits the job.
 */
export async function unlessStopping<Result>(
  { runFolder, signal, wait }: JobWaiter,
  unit: string,
  job: Promise<Result>,
): Promise<Result | "stopping"> {
  const ended = job.then(() => true);
  while (!(await Promise.race([ended, wait(NOTE_POLL_MS)])) && !signal.aborted) {
    if (statOf(join(stopNotesOf(runFolder), unit))?.isFile() === true) return "stopping";
  }
  return job;
}

/**
 * systemd keeps this link while a unit is active, and removes it when the unit stops or fails,
 * whatever kind of unit it is: a watch that needs no bus and no child.
 */
export function activeLinkOf(unit: string): string {
  return `/run/systemd/units/invocation:${unit}`;
}

/** True while the unit starts, runs or stops. */
export function isUnitActive(unit: string): boolean {
  return isThere(activeLinkOf(unit));
}
