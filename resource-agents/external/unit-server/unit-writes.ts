/** Who the processes of a unit are, and what they write. Only the kernel is asked. */
import { lstat, readdir, readlink } from "node:fs/promises";
import { readAccounts, readText } from "../../../linux/host-checks/index.ts";
import type { ServerWriter } from "../../server-process/server-files.ts";
import type { UnitSettings } from "./settings.ts";
import { listProcesses, type UnitFacts } from "./unit-facts.ts";
import { listConfigFiles, listStateFolders } from "./unit-paths.ts";

/** A busy server has thousands of sockets. It opens its files early, so they have low numbers. */
const READ_MAX = { processes: 32, descriptors: 256 };
/** The owner's bit on a link in /proc/PID/fd says that the file is open for writing: proc(5). */
const OPEN_FOR_WRITING = 0o200;
const NO_DATA = /^\/(?:(?:dev|proc|sys|run)\/|memfd:)| \(deleted\)$/;

export async function readWriter(
  facts: UnitFacts | null,
  settings: UnitSettings,
): Promise<ServerWriter> {
  const pids = facts === null ? [] : listProcesses(facts).slice(0, READ_MAX.processes);
  const names = readAccounts("/etc/passwd");
  // Many servers start as root, and change their user by themselves.
  const running = pids
    .flatMap((pid) => /^Uid:\s+\d+\s+(\d+)/m.exec(readText(`/proc/${pid}/status`))?.[1] ?? [])
    .map((uid) => names.get(Number(uid)) ?? uid);
  const users = [facts?.user ?? "", ...running].filter((one) => !["", "0", "root"].includes(one));
  const open = (await Promise.all(pids.map(listOpenForWriting))).flat();
  // systemd makes /var/lib/NAME for the state of a service, and not for its code.
  const folders = [facts?.workingFolder ?? "/"].filter((path) => !/^\/(?:$|var\/lib\/)/.test(path));
  const program = [facts?.program ?? ""].filter((path) => path.startsWith("/"));
  return {
    users: [...new Set(users)].sort(),
    open: [...new Set(open)].sort(),
    code: [...program, ...listConfigFiles(settings), ...folders],
    stores: [
      ...listStateFolders(facts, settings),
      ...new Set(open.filter((path) => /\.(?:sqlite3?|db)$/.test(path))),
    ],
    ...(facts?.managedFolders.length && { managed: facts.managedFolders }),
    ...(pids.length === 0 && { isStopped: true }),
  };
}

/** A process may end, or close a file, at any moment. It then has nothing open there. */
async function listOpenForWriting(pid: number): Promise<readonly string[]> {
  const folder = `/proc/${pid}/fd`;
  const numbers = (await readdir(folder).catch(() => [])).map(Number).sort((a, b) => a - b);
  const found: string[] = [];
  for (const number of numbers.slice(0, READ_MAX.descriptors)) {
    const path = await readlink(`${folder}/${number}`).catch(() => "");
    if (!path.startsWith("/") || NO_DATA.test(path)) continue;
    const { mode } = await lstat(`${folder}/${number}`).catch(() => ({ mode: 0 }));
    if (mode & OPEN_FOR_WRITING) found.push(path);
  }
  return found;
}
