import {
  listProcesses,
  type ServerProcess,
  type ServerProcesses,
  sortOut,
} from "../server-process/processes/find-processes.ts";
import { findKnownParent } from "../server-process/processes/known-parents.ts";
import { type HaproxySettings, takeFiles, valueAfter } from "./settings.ts";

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
