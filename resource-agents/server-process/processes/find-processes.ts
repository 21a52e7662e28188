import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { groupBy, isShortage, messageOf } from "../../../base/index.ts";
import { readLink, readText, statOf } from "../../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../../contract.ts";

/** A live process of a server. `startTicks` distinguishes it from a later one with the same id. */
export interface ServerProcess {
  readonly pid: number;
  readonly parentPid: number;
  readonly groupId: number;
  readonly startTicks: string;
}

/** A live process with its command line, which the process may have overwritten. */
export interface RunningProcess extends ServerProcess {
  readonly args: readonly string[];
}

/**
 * A server's processes: `parent` is null when it is not running; any `others` are then leftovers.
 */
export interface ServerProcesses {
  readonly parent: ServerProcess | null;
  readonly others: readonly ServerProcess[];
}

/** The kernel shows times of processes in hundredths of a second on every current Linux. */
const TICK_MS = 10;

/** The parent, if there is one, and all other processes. */
export function allOf({ parent, others }: ServerProcesses): readonly ServerProcess[] {
  return parent === null ? others : [parent, ...others];
}

/**
 * The process of that id if it is alive and runs this binary in the namespaces of this process (a
 * container's server may have the same paths: it is not this host's). Zombies are dead.
 */
export function readProcess(pid: number, binary: string): RunningProcess | null {
  return readRunning(pid, realPath(binary));
}

/** All processes that run this binary. Looks through the whole host: milliseconds. */
export function listProcesses(binary: string): RunningProcess[] {
  const executable = realPath(binary);
  return readdirSync("/proc").flatMap((name) => {
    const found = /^[1-9][0-9]*$/.test(name) ? readRunning(Number(name), executable) : null;
    return found === null ? [] : [found];
  });
}

function readRunning(pid: number, wanted: string): RunningProcess | null {
  try {
    // The executable is read first: that one call rules out nearly all other processes.
    const executable = readlinkSync(`/proc/${pid}/exe`).replace(/ \(deleted\)$/, "");
    if (executable !== wanted || !isInOwnNamespaces(pid)) return null;
    const found = parseStat(readFileSync(`/proc/${pid}/stat`, "utf8"));
    if (found === null) return null;
    const args = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    return { pid, ...found, args };
  } catch (error) {
    // A process that could not be looked at must not count as gone.
    if (isShortage(error)) throw error;
    return null; // It has ended meanwhile, or it belongs to another user and cannot be read.
  }
}

/** The ids of a parent and its descendants among these processes. */
export function listFamily(parentId: number, all: readonly ServerProcess[]): number[] {
  const childrenOf = groupBy(all, ({ parentPid }) => parentPid);
  const family = new Set([parentId]);
  // A set also visits what is added while it is iterated.
  for (const id of family) for (const { pid } of childrenOf.get(id) ?? []) family.add(pid);
  return [...family];
}

/** True when any process of that id is alive, whoever owns it. */
export function isLiveId(pid: number): boolean {
  return parseStat(readText(`/proc/${pid}/stat`)) !== null;
}

/** True while this process is alive; a later one with the same id does not count. */
export function isAlive({ pid, startTicks }: ServerProcess): boolean {
  return parseStat(readText(`/proc/${pid}/stat`))?.startTicks === startTicks;
}

/**
 * Separates the parent from its workers. The parent leads their process group and is not a child of
 * any of them. A candidate with workers wins over one without, which may be a second start that
 * finds the server running and ends. Workers whose parent was killed are still in its group, which
 * then has no leader.
 */
export function sortOut(found: readonly ServerProcess[]): ServerProcesses {
  const pids = new Set(found.map(({ pid }) => pid));
  const hasWorkers = (pid: number) => found.some(({ parentPid }) => parentPid === pid);
  const first = found.filter(({ parentPid }) => !pids.has(parentPid));
  const leader = first.find(({ pid, groupId }) => groupId === pid);
  const parent = first.find(({ pid }) => hasWorkers(pid)) ?? leader ?? null;
  return { parent, others: found.filter(({ pid }) => pid !== parent?.pid) };
}

/**
 * Parses /proc/PID/stat; null for a zombie. A zombie with threads is not dead: its first thread
 * has ended, and the others still hold its sockets. The name may hold blanks and brackets.
 */
export function parseStat(text: string): Omit<ServerProcess, "pid"> | null {
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const [state, parentPid, groupId] = fields;
  const threads = Number(fields[17]);
  const startTicks = fields[19];
  if (state === undefined || startTicks === undefined) return null;
  if ((state === "Z" || state === "X") && threads <= 1) return null;
  return { parentPid: Number(parentPid), groupId: Number(groupId), startTicks };
}

function isInOwnNamespaces(pid: number): boolean {
  return ["pid", "net"].every(
    (kind) => readlinkSync(`/proc/${pid}/ns/${kind}`) === readlinkSync(`/proc/self/ns/${kind}`),
  );
}

export function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path; // Removed while it runs, as during an upgrade.
  }
}

/** Time for which the process has run; null when it has ended. */
export function findProcessAge(pid: number): number | null {
  const stat = readText(`/proc/${pid}/stat`);
  const ticks = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]);
  const upMs = Number(readText("/proc/uptime").split(" ")[0]) * 1000;
  return Number.isFinite(ticks) ? Math.max(upMs - ticks * TICK_MS, 0) : null;
}

/** The state of a process or thread by its folder in /proc, such as `S`; "" when it has ended. */
export function readState(folder: string): string {
  const stat = readText(`${folder}/stat`);
  return stat.charAt(stat.lastIndexOf(")") + 2);
}

/**
 * True for a process that is stopped (SIGSTOP). Until it is continued it reacts only to SIGKILL, so
 * asking it to end or waiting for it is pointless.
 */
export function isStopped({ pid }: Pick<ServerProcess, "pid">): boolean {
  return readState(`/proc/${pid}`) === "T";
}

const REMEMBERED_MAX = 64;

/** The parent process of each server, as it was found last. */
const parents = new Map<string, ServerProcess>();

export interface ParentSearch {
  /** Distinguishes this server from the others of its kind. */
  readonly key: string;
  readonly binary: string;
  readonly isOwn: (process: RunningProcess) => boolean;
  /** Looks through all processes of the host. */
  readonly search: () => ServerProcesses;
}

/**
 * Finds the live parent process or, if there is none, its leftovers. A parent that is the same as
 * last time is found in microseconds, and `others` is then empty; otherwise all processes of the
 * host are searched. The PID file is not used: it may be deleted, foreign, or elsewhere after a
 * change of the configuration.
 */
export function findKnownParent({ key, binary, isOwn, search }: ParentSearch): ServerProcesses {
  const known = parents.get(key);
  if (known !== undefined) {
    const same = readProcess(known.pid, binary);
    if (same !== null && same.startTicks === known.startTicks) {
      // A parent that re-executes itself has an empty command line for a moment.
      if (isOwn(same) || same.args.every((word) => word === ""))
        return { parent: same, others: [] };
    }
  }
  const found = known === undefined ? search() : searchAfter(known, search);
  // A parent that was killed stays remembered: its workers are identified by its group.
  if (found.parent !== null) {
    if (parents.size >= REMEMBERED_MAX) parents.clear();
    parents.set(key, found.parent);
  }
  return found;
}

/** The end of a parent can be seen without a file descriptor, and clients need that news. */
function searchAfter(known: ServerProcess, search: ParentSearch["search"]): ServerProcesses {
  try {
    return search();
  } catch (error) {
    const hasEnded = isShortage(error) && !existsSync(`/proc/${known.pid}/exe`);
    if (hasEnded) return { parent: null, others: [] };
    throw error;
  }
}

/** The id of the parent that was found last, alive or not; null when none was found. */
export function lastParentId(key: string): number | null {
  return parents.get(key)?.pid ?? null;
}

// The files of a running server: its PID file, and the folders that a boot empties.

/** Reads the process id in a PID file; null when there is none. */
export function readPidFile(path: string): number | null {
  const text = readText(path).trim();
  return /^[1-9][0-9]{0,8}$/.test(text) ? Number(text) : null;
}

/**
 * Removes the PID file before a start. It would mislead people, and httpd takes any live process in
 * it for itself and refuses to start. An empty one, which `nginx -t` leaves, has an SELinux label
 * that the confined server may not write to.
 *
 * Returns false and keeps the file if somebody else has just started the server: logrotate and
 * `systemctl reload` find it by this file.
 */
export function clearPidFile(
  { log }: Pick<ResourceAgentContext, "log">,
  path: string | null,
  find: () => ServerProcesses,
): boolean {
  if (path === null || statOf(path)?.isFile() !== true) return true;
  const pid = readPidFile(path);
  if (pid !== null && isLiveId(pid) && find().parent !== null) return false;
  rmSync(path, { force: true });
  if (pid !== null) log(`pid file "${path}": names no process of this server, removed`);
  return true;
}

/** Removes a PID file that names a dead process. One that names a live process is left alone. */
export function removeStalePidFile(path: string): void {
  const pid = readPidFile(path);
  if (pid !== null && !isLiveId(pid)) rmSync(path, { force: true });
}

/**
 * Makes a folder; true when it was missing. A failure is a warning. For a link, such as RHEL's
 * /etc/httpd/run, the target is made, because it is gone after a boot.
 */
export function makeFolder({ log }: Pick<ResourceAgentContext, "log">, path: string): boolean {
  try {
    const target = existsSync(path) ? null : readLink(path);
    const folder = target === null ? path : resolve(dirname(path), target);
    return mkdirSync(folder, { recursive: true, mode: 0o755 }) !== undefined;
  } catch (error) {
    log(`folder "${path}": ${messageOf(error)}`, "warning");
    return false;
  }
}
