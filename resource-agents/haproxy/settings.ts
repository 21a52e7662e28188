/** The parameters of the agent for HAProxy, and the settings that follow from them. */

import { existsSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import { serverNamed } from "../../base/index.ts";
import {
  describeParameter as parameter,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
  textParameter,
} from "../contract.ts";
import type { DeepChecks } from "../server-process/deep-checks/read-web-checks.ts";
import {
  ABOUT_REGEX,
  DEPLOY_PARAMETERS,
  describeDeepChecks,
  describeGracefulStop,
  GRACEFUL_STOP_DEFAULT_MS,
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
import type { NeededFiles } from "../server-process/server-checks.ts";
import {
  readEnvironmentFile,
  readUnitEnvironment,
  type UnitEnvironment,
} from "../server-process/unit-environment.ts";

/** The unit of both distributions. */
export const HAPROXY_UNIT = "haproxy.service";
/** Files in which distributions keep the variables of the unit. */
const ENVIRONMENT_FILES_DEFAULT = ["/etc/default/haproxy", "/etc/sysconfig/haproxy"];

const BINARIES_DEFAULT = serverNamed("haproxy").programs;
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

const PARAMETERS: readonly ResourceAgentParameter[] = [
  parameter("binary", "Server binary", {
    longDescription:
      "Full path of the haproxy binary itself, not a script. By default the first of these that " +
      "exists: /usr/local/sbin/haproxy, /usr/sbin/haproxy.",
  }),
  parameter("conffile", "Configuration files", {
    isUnique: true,
    longDescription:
      "Full paths of files or folders, separated by blanks, in the order in which they are read; " +
      "from a folder, all *.cfg files are read in sorted order. By default CONFIG of " +
      "haproxy.service, or /etc/haproxy/haproxy.cfg, and on RHEL the folder /etc/haproxy/conf.d " +
      "too.",
  }),
  parameter("extraconf", "Further configuration files", {
    longDescription: "Read after conffile: full paths, each with or without -f in front.",
  }),
  parameter("pidfile", "PID file", {
    defaultValue: "/run/haproxy.pid",
    longDescription: "Written by the server. This agent does not look for the process there.",
  }),
  parameter("options", "More command line options", {
    longDescription:
      "Given to the server at each start and test, split at blanks; quotes keep them together. " +
      "By default EXTRAOPTS or OPTIONS of haproxy.service. -L with the name of the local peer " +
      "has to differ between the nodes.",
  }),
  parameter("envfiles", "Environment files", {
    longDescription:
      "Files of variables as systemd reads them, separated by blanks; the server gets the " +
      "variables. Missing files are skipped. By default the variables of haproxy.service and its " +
      "drop-ins are used.",
  }),
  parameter("stats_socket", "Stats socket", {
    longDescription:
      "Full path of the socket that a monitor queries. By default the master's socket, which a " +
      "start creates, or else the first stats socket of the configuration.",
  }),
  parameter("statusurl", "Address of the status page", {
    longDescription:
      "When set, the page (such as that of monitor-uri or stats uri) must answer 200 and match " +
      "testregex, or the monitor fails; the socket is then not queried.",
  }),
  parameter("testregex", "Expected on the status page", { longDescription: ABOUT_REGEX }),
  ...describeDeepChecks({ relativeTo: "the first bind.", hasShellAgent: false }),
  ...DEPLOY_PARAMETERS,
  describeGracefulStop(
    "Parked requests delay a stop by that much. At most a third of the stop's timeout.",
  ),
  parameter("peers_wait", "Time for peers before a reload", {
    defaultValue: "12s",
    longDescription:
      "Minimum age of a worker before a reload replaces it while it is still learning from its " +
      "peers; an earlier reload would lose the stick tables. 0 never waits.",
  }),
];

/** Metadata of ocf:lb:haproxy; the resource-agents package has no agent for this server. */
export const HAPROXY_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "lb",
  type: "haproxy",
  version: "1.0",
  shortDescription: "Manages an HAProxy server",
  longDescription:
    "Starts HAProxy with a master process and waits until its worker answers, watches both, " +
    "reloads it without losing a request or a stick table, and leaves no process behind when it " +
    "stops it.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 40_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 60_000, intervalMs: 0 },
    { name: "reload", timeoutMs: 40_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 20_000, intervalMs: 10_000, depth: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 30_000, depth: 10 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 20_000, intervalMs: 0 },
  ],
};
