import { type GivenOption, readOptions } from "../server-process/command-line.ts";
import {
  isLiveId,
  listProcesses,
  type RunningProcess,
  readProcess,
  type ServerProcess,
  type ServerProcesses,
  sortOut,
} from "../server-process/processes/find-processes.ts";
import type { ApacheSettings } from "./settings.ts";
import { CONFIG_FILES_DEFAULT } from "./settings.ts";

/** Options of httpd that take a value. */
const LETTERS_WITH_VALUE = "CcDdEefk";
/** Options with which httpd prints or tests something and ends: `-T` is none of them. */
const ASKING_LETTERS = /^[tSMvVhlL]$/;
/** Names that ask for a print, also without `-t`; all other names are only defined. */
const ASKING_NAMES = /^DUMP_(?:VHOSTS|RUN_CFG|MODULES|INCLUDES)$/;

/** Identity of the server's processes: they run this binary with this configuration. */
export type ServerIdentity = Pick<ApacheSettings, "binary" | "configFile">;

/**
 * Purpose of a command line of httpd. `tells`: a signal to the server that runs; where none does,
 * httpd starts one, which keeps these words.
 */
export type Purpose = "serves" | "asks" | "tells";

/** The process of that id if it is alive and the server's; zombies are dead. */
export function readServerProcess(pid: number, identity: ServerIdentity): ServerProcess | null {
  const found = readProcess(pid, identity.binary);
  return found !== null && isOfServer(found.args, identity.configFile) ? found : null;
}

/** Looks through all processes of this host: milliseconds, so only when nothing else helps. */
export function findServerProcesses(identity: ServerIdentity): ServerProcesses {
  const all = listProcesses(identity.binary);
  const own = all.filter(({ args }) => isOfServer(args, identity.configFile));
  return sortOut(
    own.filter((each) => purposeOf(each.args) === "serves" || hasBecomeServer(each, own)),
  );
}

/** True when the words may be those of the server of this configuration. */
export function isOfServer(args: readonly string[], configFile: string): boolean {
  return purposeOf(args) !== "asks" && isOfConfig(args, configFile);
}

/** The purpose of these words, the first of which is httpd's own name. */
export function purposeOf(args: readonly string[]): Purpose {
  const options = optionsOf(args);
  const isAsking = ({ letter, value }: GivenOption): boolean =>
    ASKING_LETTERS.test(letter) || (letter === "D" && ASKING_NAMES.test(value ?? ""));
  if (options.some(isAsking)) return "asks";
  const action = options.findLast(({ letter }) => letter === "k")?.value ?? "start";
  if (action === "stop" || action === "graceful-stop") return "asks";
  return action === "restart" || action === "graceful" ? "tells" : "serves";
}

/** True when the arguments name the configuration file, or none while it is a default one. */
export function isOfConfig(args: readonly string[], configFile: string): boolean {
  const options = optionsOf(args);
  const lastOf = (wanted: string): string | null =>
    options.findLast(({ letter }) => letter === wanted)?.value ?? null;
  const given = lastOf("f");
  if (given !== null) return given === configFile || configFile.endsWith(`/${given}`);
  const root = lastOf("d");
  if (root !== null) return configFile.startsWith(`${root}/`);
  return CONFIG_FILES_DEFAULT.includes(configFile);
}

/** A process that only tells the server something has no workers, and was left by no parent. */
function hasBecomeServer(
  { pid, parentPid, groupId }: RunningProcess,
  own: readonly RunningProcess[],
): boolean {
  const isRelated = own.some((other) => other.parentPid === pid || other.pid === parentPid);
  return isRelated || !isLiveId(groupId);
}

function optionsOf(args: readonly string[]): GivenOption[] {
  return readOptions(args.slice(1), LETTERS_WITH_VALUE);
}
