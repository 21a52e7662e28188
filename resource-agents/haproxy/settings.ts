import { existsSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import { textParameter } from "../contract.ts";
import { readEnvironmentFile } from "../server-process/environment-file.ts";
import type { NeededFiles } from "../server-process/installed.ts";
import {
  type ParameterSource,
  type Reading,
  readDeepChecks,
  readDuration,
  readPath,
  readRegex,
  readUrl,
  readWords,
  type SettingsResult,
  settingsUnlessRefused,
  splitWords,
} from "../server-process/read-parameters.ts";
import { GRACEFUL_STOP_DEFAULT_MS } from "../server-process/server-parameters.ts";
import { readUnitEnvironment, type UnitEnvironment } from "../server-process/unit-environment.ts";
import type { DeepChecks } from "../web-checks/index.ts";

/** The unit of both distributions. */
export const HAPROXY_UNIT = "haproxy.service";
/** Files in which distributions keep the variables of the unit. */
const ENVIRONMENT_FILES_DEFAULT = ["/etc/default/haproxy", "/etc/sysconfig/haproxy"];

const BINARIES_DEFAULT = ["/usr/local/sbin/haproxy", "/usr/sbin/haproxy"];
const CONFIG_FILE_DEFAULT = "/etc/haproxy/haproxy.cfg";
/** RHEL's unit reads this folder after the file. */
const CONFIG_FOLDER_REDHAT = "/etc/haproxy/conf.d";
const RELEASE_REDHAT = "/etc/redhat-release";
const PID_FILE_DEFAULT = "/run/haproxy.pid";
/** Longest time that peers need to learn from each other after a start. */
const PEERS_DEFAULT_MS = 12_000;

/** The parameters, checked. */
export interface HaproxySettings {
  readonly binary: string;
  /** Files and folders in the order of reading. */
  readonly configPaths: readonly string[];
  /** Those of `conffile` and `extraconf`: the others came with `-f` among the options. */
  readonly ownPaths: readonly string[];
  /** The folder in which the server begins: that of `-C`. */
  readonly folder: string;
  readonly pidFile: string;
  /** Without files. */
  readonly options: readonly string[];
  readonly environmentFiles: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly statsSocket: string | null;
  readonly statusUrl: URL | null;
  readonly testRegex: RegExp | null;
  readonly deepChecks: DeepChecks;
  readonly gracefulMs: number;
  readonly peersWaitMs: number;
}

/** Reads the parameters. The host is consulted only to find defaults. */
export function readHaproxySettings(context: ParameterSource): SettingsResult<HaproxySettings> {
  const reading: Reading = { context, problems: [] };
  const text = (name: string): string | null => textParameter(context, name);
  const words = (name: string): string[] => readWords(reading, name);
  const { variables: environment, files: environmentFiles } = readEnvironment(context);
  // The unit's options, such as -L with the name of the local peer, apply unless `options` is
  // given.
  const unitWords = splitWords(environment["EXTRAOPTS"] ?? environment["OPTIONS"] ?? "");
  // The unit's master socket belongs to the unit's configuration: two servers cannot share one.
  const ofUnit = text("conffile") === null ? unitWords : withoutSocket(unitWords);
  const ownPaths = [
    ...(text("conffile") === null ? defaultPaths(environment) : words("conffile")),
    // People who know it as part of the command line write it with -f.
    ...words("extraconf").filter((word) => word !== "-f"),
  ];
  const { files, options } = takeFiles(text("options") === null ? ofUnit : words("options"));
  const folder = resolve("/", valueAfter(options, "-C"));
  const further = files.map((path) => (isAbsolute(path) ? path : resolve(folder, path)));
  const settings: HaproxySettings = {
    binary: readPath(reading, "binary", BINARIES_DEFAULT),
    configPaths: [...ownPaths, ...further.filter((path) => !ownPaths.includes(path))],
    ownPaths,
    folder,
    pidFile: readPath(reading, "pidfile", [PID_FILE_DEFAULT]),
    options,
    environmentFiles,
    environment,
    statsSocket: text("stats_socket"),
    statusUrl: readUrl(reading, "statusurl"),
    testRegex: readRegex(reading, "testregex"),
    deepChecks: readDeepChecks(reading),
    gracefulMs: readDuration(reading, "graceful_stop_timeout") ?? GRACEFUL_STOP_DEFAULT_MS,
    peersWaitMs: readDuration(reading, "peers_wait") ?? PEERS_DEFAULT_MS,
  };
  for (const path of settings.configPaths.filter((each) => !isAbsolute(each))) {
    reading.problems.push(`conffile "${path}": expected full paths of files or folders`);
  }
  return settingsUnlessRefused(settings, reading);
}

/** Separates the configurations on a command line from its other words. */
export function takeFiles(words: readonly string[]): { files: string[]; options: string[] } {
  const files: string[] = [];
  const options: string[] = [];
  const left = [...words];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    if (word === "--") files.push(...left.splice(0));
    else if (word === "-f") files.push(...left.splice(0, 1));
    else options.push(word);
  }
  return { files: files.filter((path) => path !== ""), options };
}

/** The value of an option; "" without it. */
export function valueAfter(words: readonly string[], option: string): string {
  return words.find((_, at) => words[at - 1] === option) ?? "";
}

/** The files without which the server cannot run. */
export function neededFiles({ binary, configPaths }: HaproxySettings): NeededFiles {
  const configs = configPaths.map((path) => ["conffile", path] as const);
  return { binary: ["binary", binary], configs, mayBeFolders: true };
}

/**
 * The variables of the files that were given, else of the unit; without a unit, of the usual files.
 */
function readEnvironment(context: ParameterSource): UnitEnvironment {
  const given = context.parameters["envfiles"];
  const ofUnit = given === undefined ? readUnitEnvironment(HAPROXY_UNIT) : null;
  if (ofUnit !== null) return ofUnit;
  const files = given === undefined ? ENVIRONMENT_FILES_DEFAULT : splitWords(given);
  return { variables: Object.assign({}, ...files.map(readEnvironmentFile)), files };
}

function withoutSocket(words: readonly string[]): string[] {
  const at = words.indexOf("-S");
  return at < 0 ? [...words] : [...words.slice(0, at), ...words.slice(at + 2)];
}

function defaultPaths(environment: Readonly<Record<string, string>>): string[] {
  const file = environment["CONFIG"] ?? CONFIG_FILE_DEFAULT;
  const folder = environment["CFGDIR"] ?? (existsSync(RELEASE_REDHAT) ? CONFIG_FOLDER_REDHAT : "");
  return existsSync(folder) ? [file, folder] : [file];
}
