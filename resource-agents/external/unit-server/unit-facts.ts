/** What systemd and the kernel know of the service that a server runs in. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { isDone } from "../../../linux/command-result.ts";
import {
  activeLinkOf,
  findSocketOwners,
  type ListeningSocket,
  listFolder,
  readLink,
  readListening,
  readText,
  socketsOf,
} from "../../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../../contract.ts";
import { isLiveId } from "../../server-process/processes/find-processes.ts";
import { splitWords } from "../../server-process/read-parameters.ts";

const PROPERTIES = `Id LoadState ActiveState SubState Result ReloadResult CanReload NeedDaemonReload
  InvocationID MainPID ControlGroup ExecStart ExecReload User Group DynamicUser WorkingDirectory
  Environment EnvironmentFiles FragmentPath SourcePath DropInPaths TriggeredBy
  StateDirectory CacheDirectory LogsDirectory
  InactiveExitTimestampMonotonic StateChangeTimestampMonotonic`.split(/\s+/);
/** Where systemd's control groups are mounted: version 2, then version 1. */
const GROUP_ROOTS = ["/sys/fs/cgroup", "/sys/fs/cgroup/systemd"];
/** Clients of container engines. The container's processes and ports are outside of their unit. */
const CONTAINER_CLIENT = /^(?:docker|podman|nerdctl)(?:-compose)?$/;
/** The kernel chooses ports from here on, so they differ between two hosts. */
const EPHEMERAL_PORT_MIN = 32_768;

const UNPRINTABLE = "[unprintable]";

export type UnitFacts = ReturnType<typeof parseUnitFacts>;
type Asking = Pick<ResourceAgentContext, "run">;

/** The last answer for each unit, and which listening sockets are its own, by inode. */
const known = new Map<string, UnitFacts>();
const owned = new Map<string, ReadonlyMap<string, boolean>>();

/** Asks systemd. Null: it does not answer. */
export async function askUnit({ run }: Asking, unit: string): Promise<UnitFacts | null> {
  const said = await run("systemctl", ["show", `--property=${PROPERTIES.join(",")}`, "--", unit]);
  if (!isDone(said)) return null;
  const facts = parseUnitFacts(said.stdout);
  known.set(unit, facts);
  return facts;
}

/** The same without a child process, while the unit runs as it did at the last answer. */
export async function recallUnit(context: Asking, unit: string): Promise<UnitFacts | null> {
  const facts = known.get(unit);
  const isCurrent =
    facts?.active === "active" &&
    readLink(activeLinkOf(facts.id)) === facts.invocation &&
    (facts.mainPid === 0 || isLiveId(facts.mainPid));
  return isCurrent ? facts : askUnit(context, unit);
}

/** Parses the output of `systemctl show`. */
export function parseUnitFacts(text: string) {
  const all = (name: string): readonly string[] =>
    text.match(new RegExp(`(?<=^${name}=).+`, "gm")) ?? [];
  const one = (name: string): string => all(name)[0] ?? "";
  const programOf = (line: string): string => /^\{ path=(.*?) ; argv/.exec(line)?.[1] ?? "";
  const program = programOf(one("ExecStart"));
  const isOwnUser = one("User") !== "" && one("DynamicUser") !== "yes";
  // systemd 239 has no ReloadResult, but it has the exit status of each command.
  const reloads = all("ExecReload").filter((line) =>
    / ; code=(?:exited|killed|dumped) /.test(line),
  );
  const isFailed = (line: string): boolean =>
    line.includes(" ; ignore_errors=no ; ") && !/ ; code=exited ; status=0\b/.test(line);
  const mainPid = Number(one("MainPID"));
  const foldersOf = (setting: string, parent: string): readonly string[] =>
    splitWords(one(setting)).map((name) => `${parent}/${name.split(":")[0]}`);
  const stateFolders = foldersOf("StateDirectory", "/var/lib");
  // It also hides a variable with a blank.
  const assigned = splitWords(one("Environment"));
  const hidden = assigned.includes(UNPRINTABLE) ? readText(`/proc/${mainPid}/environ`) : "";
  return {
    id: one("Id"),
    load: one("LoadState"),
    active: one("ActiveState"),
    sub: one("SubState"),
    result: one("Result"),
    canReload: one("CanReload") === "yes",
    hasReloaded: reloads.length > 0,
    hasReloadFailed: !["", "success"].includes(one("ReloadResult")) || reloads.some(isFailed),
    needsDaemonReload: one("NeedDaemonReload") === "yes",
    invocation: one("InvocationID"),
    mainPid,
    controlGroup: one("ControlGroup"),
    /** The program of `ExecStart=`, and those of `ExecReload=`. A name may lack its folder. */
    program,
    reloaders: all("ExecReload").map(programOf),
    isContainer: CONTAINER_CLIENT.test(basename(program)),
    /** The words of `ExecStart=`, with their variables. */
    words: / argv\[\]=(.*?) ; ignore_errors=/.exec(one("ExecStart"))?.[1]?.split(" ") ?? [],
    /** "": root, or a user that exists only while the unit runs. */
    user: isOwnUser ? one("User") : "",
    group: isOwnUser ? one("Group") : "",
    workingFolder: /^[!-]?(\/.*)/.exec(one("WorkingDirectory"))?.[1] ?? "/",
    stateFolders,
    /** All folders that systemd makes for it, and that outlast a boot. */
    managedFolders: [
      ...stateFolders,
      ...foldersOf("CacheDirectory", "/var/cache"),
      ...foldersOf("LogsDirectory", "/var/log"),
    ],
    assignments: [
      ...hidden.split("\0").filter((word) => /\s/.test(word)),
      ...assigned.filter((word) => word !== UNPRINTABLE),
    ],
    environmentFiles: all("EnvironmentFiles").map((line) => line.replace(/ \(ignore_.*/, "")),
    /** The file that defines it: for a generated unit, the generator's input. */
    mainFile: one("SourcePath") || one("FragmentPath"),
    /** Those below /run last only until the next boot, and belong to one host. */
    dropIns: splitWords(one("DropInPaths")).filter((path) => !path.startsWith("/run/")),
    triggers: splitWords(one("TriggeredBy")),
    /** Times on the monotonic clock. A reload is a change of state. */
    startedAtMs: Number(one("InactiveExitTimestampMonotonic")) / 1000,
    changedAtMs: Number(one("StateChangeTimestampMonotonic")) / 1000,
  };
}

export function isRunning({ active }: UnitFacts): boolean {
  return active === "active" || active === "reloading";
}

/** The processes of a unit, also those in groups of its own. */
export function listProcesses({ controlGroup }: Pick<UnitFacts, "controlGroup">): number[] {
  const read = (folder: string): number[] => [
    ...(readText(join(folder, "cgroup.procs")).match(/\d+/g) ?? []).map(Number),
    ...listFolder(folder)
      .map((name) => join(folder, name))
      .filter((inner) => existsSync(join(inner, "cgroup.procs")))
      .flatMap(read),
  ];
  const folder = GROUP_ROOTS.map((root) => root + controlGroup).find(existsSync);
  return controlGroup === "" || folder === undefined ? [] : read(folder);
}

/** False for a socket on loopback, such as one for administration. */
export function isPublic({ ip }: Pick<ListeningSocket, "ip">): boolean {
  return !/^(?:127\.|::1$)/.test(ip);
}

/** The sockets at which a unit waits for clients. `ports` are those of its parameter. */
export function listClientSockets(
  facts: UnitFacts,
  ports: readonly number[],
): readonly ListeningSocket[] {
  if (!isRunning(facts)) return [];
  const sockets = readListening().filter(
    (one) => isPublic(one) && (one.port < EPHEMERAL_PORT_MIN || ports.includes(one.port)),
  );
  const isOwn = findOwned(facts, sockets);
  return sockets.filter(
    ({ inode, port }) => isOwn.get(inode) || (facts.isContainer && ports.includes(port)),
  );
}

/** The sockets at these ports that a unit has opened on loopback, where no client reaches them. */
export function listLoopbackSockets(facts: UnitFacts, ports: readonly number[]) {
  const sockets = readListening().filter((one) => !isPublic(one) && ports.includes(one.port));
  if (sockets.length === 0) return [];
  const open = new Set(listProcesses(facts).flatMap((pid) => [...socketsOf(pid)]));
  return sockets.filter(({ inode }) => open.has(inode));
}

/** A busy server has thousands of open files, so they are read only for a new socket. */
function findOwned(facts: UnitFacts, sockets: readonly ListeningSocket[]) {
  const keyOf = (inode: string): string => `${facts.invocation} ${inode}`;
  const before = owned.get(facts.id);
  const isKnown = sockets.every(({ inode }) => before?.has(keyOf(inode)));
  // A server that starts may get a socket that was there before it, as from a socket unit.
  const hasAny = sockets.some(({ inode }) => before?.get(keyOf(inode)));
  if (!isKnown || !(hasAny || facts.isContainer)) {
    const open = new Set(listProcesses(facts).flatMap((pid) => [...socketsOf(pid)]));
    const isOwn = (inode: string) => open.has(inode) || before?.get(keyOf(inode)) === true;
    owned.set(facts.id, new Map(sockets.map(({ inode }) => [keyOf(inode), isOwn(inode)])));
  }
  const found = owned.get(facts.id);
  return new Map(sockets.map(({ inode }) => [inode, found?.get(keyOf(inode)) === true]));
}

/** The unit's main process or, if it has none, that of its first port. 0: it does not run. */
export function findMainPid(facts: UnitFacts, ports: readonly number[]): number {
  if (!isRunning(facts)) return 0;
  if (facts.mainPid !== 0) return isLiveId(facts.mainPid) ? facts.mainPid : 0;
  const [socket] = listClientSockets(facts, ports);
  return socket === undefined ? 0 : (findSocketOwners(socket.inode)[0]?.pid ?? 0);
}
