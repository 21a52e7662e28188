import { readlinkSync } from "node:fs";
import { listFolder } from "../host-checks/index.ts";
import {
  allOf,
  listProcesses,
  type RunningProcess,
  readProcess,
  type ServerProcess,
  type ServerProcesses,
  sortOut,
} from "../server-process/processes/find-processes.ts";
import { findKnownParent, lastParentId } from "../server-process/processes/known-parents.ts";
import { readPidFile } from "../server-process/processes/run-files.ts";
import type { NginxSettings } from "./settings.ts";

export const MASTER_TITLE = "nginx: master process ";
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
    isOwn: (known) => isMasterOf(withTitle(known).args, identity),
    search: () => findNginxProcesses(identity, pidFile),
  });
}

/**
 * All processes of the server. A worker's title does not name its configuration, so workers are
 * identified by their master. Those of a dead master are identified by its process group, whose id
 * is still in `pidFile` or in memory.
 */
export function findNginxProcesses(
  identity: NginxIdentity,
  pidFile: string | null,
): ServerProcesses {
  const all = listProcesses(identity.binary).map(withTitle).filter(hasTitle);
  const masters = all.filter(({ args }) => isMasterOf(args, identity));
  const masterIds = new Set(masters.map(({ pid }) => pid));
  const byId = new Map(all.map((each) => [each.pid, each]));
  const groups = deadGroups(identity, pidFile, byId);
  const isOwn = (each: RunningProcess): boolean =>
    masterIds.has(each.pid) ||
    masterIds.has(each.parentPid) ||
    (groups.has(each.groupId) && !byId.has(each.parentPid) && !isMaster(each.args));
  const found = sortOut(all.filter(isOwn));
  // A worker that was just forked still has its master's title, but is not a master.
  const hasMaster = found.parent !== null && masterIds.has(found.parent.pid);
  return hasMaster ? found : { parent: null, others: allOf(found) };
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

/** True for `nginx -t`, which opens the ports of its configuration and ends. */
export function isConfigTest(pid: number, binary: string): boolean {
  return readProcess(pid, binary)?.args.some((word) => /^-[qvV]*[tT]/.test(word)) ?? false;
}

function serverKey({ binary, configFile }: NginxIdentity): string {
  return JSON.stringify(["nginx", binary, configFile]);
}

function hasTitle({ args }: RunningProcess): boolean {
  return args[0]?.startsWith("nginx: ") ?? false;
}

/**
 * With `master_process off` one process serves, and takes no title. It gets that of a master here.
 * A test, a signal and a start that has not opened its ports look the same, but wait for no events.
 */
function withTitle(found: RunningProcess): RunningProcess {
  if (hasTitle(found) || !waitsForEvents(found.pid)) return found;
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
  pidFile: string | null,
  alive: ReadonlyMap<number, RunningProcess>,
): ReadonlySet<number> {
  const last = [lastParentId(serverKey(identity)), pidFile === null ? null : readPidFile(pidFile)];
  return new Set(last.flatMap((pid) => (pid === null || alive.has(pid) ? [] : [pid])));
}
