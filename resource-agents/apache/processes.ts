import { type GivenOption, readOptions } from "../server-process/master-agent.ts";
import {
  isLiveId,
  listProcesses,
  type RunningProcess,
  readProcess,
  type ServerProcess,
  type ServerProcesses,
  sortOut,
} from "../server-process/processes/find-processes.ts";
import { type ApacheSettings, CONFIG_FILES_DEFAULT } from "./settings.ts";

const LETTERS_WITH_VALUE = "CcDdEefk";
/** Options with which httpd prints or tests something and ends: `-T` is not one of them. */
const ASKING_LETTERS = /^[tSMvVhlL]$/;
/** Names after `-D` that make httpd print something and end, even without `-t`. */
const ASKING_NAMES = /^DUMP_(?:VHOSTS|RUN_CFG|MODULES|INCLUDES)$/;

/** Identity of the server's processes: they run this binary with this configuration. */
export type ServerIdentity = Pick<ApacheSettings, "binary" | "configFile">;

/**
 * Purpose of a command line of httpd. `asks`: it prints, tests or stops something, and ends.
 * `tells`: it signals the running server; if none runs, httpd becomes the server and keeps this
 * command line.
 */
export type Purpose = "serves" | "asks" | "tells";

/** The process of that id if it is alive and belongs to the server; zombies are dead. */
export function readServerProcess(pid: number, identity: ServerIdentity): ServerProcess | null {
  const found = readProcess(pid, identity.binary);
  return found !== null && isOfServer(found.args, identity.configFile) ? found : null;
}

/** Looks through all processes of this host: that takes milliseconds, so it is the last resort. */
export function findServerProcesses(identity: ServerIdentity): ServerProcesses {
  const all = listProcesses(identity.binary);
  const own = all.filter(({ args }) => isOfServer(args, identity.configFile));
  return sortOut(
    own.filter((each) => purposeOf(each.args) === "serves" || hasBecomeServer(each, own)),
  );
}

/** True when the command line may be that of the server with this configuration. */
export function isOfServer(args: readonly string[], configFile: string): boolean {
  return purposeOf(args) !== "asks" && isOfConfig(args, configFile);
}

/** The purpose of a command line, whose first word is httpd's own name. */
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

/**
 * True when a `tells` process became the server: it has httpd relatives, or a dead group leader.
 */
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
