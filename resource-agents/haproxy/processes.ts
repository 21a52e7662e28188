import {
  listProcesses,
  type ServerProcess,
  type ServerProcesses,
  sortOut,
} from "../server-process/processes/find-processes.ts";
import { findKnownParent } from "../server-process/processes/known-parents.ts";
import type { HaproxySettings } from "./settings.ts";

/** Identity of a server: the binary with these files. */
export type HaproxyIdentity = Pick<HaproxySettings, "binary" | "configPaths">;

/** The live master process, or null. */
export function findMaster(identity: HaproxyIdentity): ServerProcess | null {
  return findMasterOrLeft(identity).parent;
}

/** The live master process without its workers or, if there is none, its leftovers. */
export function findMasterOrLeft(identity: HaproxyIdentity): ServerProcesses {
  return findKnownParent({
    key: JSON.stringify(["haproxy", identity.binary, identity.configPaths]),
    binary: identity.binary,
    isOwn: ({ args }) => isOfConfig(args, identity),
    search: () => findHaproxyProcesses(identity),
  });
}

/** All processes of the server: the master, its worker, and old workers from before a reload. */
export function findHaproxyProcesses(identity: HaproxyIdentity): ServerProcesses {
  return sortOut(listProcesses(identity.binary).filter(({ args }) => isOfConfig(args, identity)));
}

const OPTIONS_WITH_VALUE: ReadonlySet<string> = new Set([
  "-f",
  "-p",
  "-L",
  "-C",
  "-S",
  "-x",
  "-m",
  "-n",
  "-N",
]);
/** Options with which it tests or prints something and ends; `-V` only makes a server verbose. */
const ASKING = /^-[chv]/;

/** True when the words name these files and folders in this order, and test or print nothing. */
export function isOfConfig(
  args: readonly string[],
  { configPaths }: Pick<HaproxyIdentity, "configPaths">,
): boolean {
  const given: string[] = [];
  const words = args.slice(1);
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (ASKING.test(word)) return false;
    if (word === "--") {
      given.push(...words.filter((each) => each !== ""));
      break;
    }
    const value = OPTIONS_WITH_VALUE.has(word) ? words.shift() : undefined;
    if (word === "-f" && value !== undefined) given.push(value);
  }
  const isSame = (path: string, at: number): boolean =>
    path === configPaths[at] ||
    (!path.startsWith("/") && configPaths[at]?.endsWith(`/${path}`) === true);
  return given.length === configPaths.length && given.every(isSame);
}

/** The address of the master's own socket, as its command line says; null: it has none. */
export function masterSocketOf(args: readonly string[]): string | null {
  const at = args.indexOf("-S");
  const [path = ""] = (at < 0 ? "" : (args[at + 1] ?? "")).split(",");
  return path.startsWith("/") ? path : null;
}
