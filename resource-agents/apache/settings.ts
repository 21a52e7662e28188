/** The parameters of the agent for httpd, and the settings that follow from them. */
import { existsSync } from "node:fs";
import {
  describeParameter as parameter,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
} from "../contract.ts";
import type { DeepChecks } from "../server-process/deep-checks/read-web-checks.ts";
import {
  DEPLOY_PARAMETERS,
  describeDeepChecks,
  describeGracefulStop,
  GRACEFUL_STOP_DEFAULT_MS,
  NOT_IN_SHELL_AGENT,
  type ParameterSource,
  type Reading,
  readDeepChecks,
  readDuration,
  readFlag,
  readPath,
  readPort,
  readRegex,
  readUrl,
  readWords,
  type SettingsResult,
  settingsUnlessRefused,
} from "../server-process/read-parameters.ts";
import type { NeededFiles } from "../server-process/server-checks.ts";

/** Places of the main configuration file in distributions, in the order of search. */
export const CONFIG_FILES_DEFAULT: readonly string[] = [
  "/etc/apache2/httpd.conf",
  "/etc/apache2/apache2.conf",
  "/etc/httpd/conf/httpd.conf",
];
const BINARIES_DEFAULT = ["/usr/sbin/httpd", "/usr/sbin/apache2", "/usr/sbin/httpd-prefork"];
const ENVIRONMENT_FILE_DEFAULT = "/etc/apache2/envvars";

/** The parameters, checked. */
export interface ApacheSettings {
  readonly configFile: string;
  readonly binary: string;
  readonly port: number | null;
  readonly statusUrl: URL | null;
  readonly testRegex: RegExp | null;
  readonly deepChecks: DeepChecks;
  readonly options: readonly string[];
  readonly environmentFiles: readonly string[];
  /** True when the parameter was given, empty or not. */
  readonly hasOwnEnvironmentFiles: boolean;
  readonly isIpv6First: boolean;
  /** Longest time that requests under way may take to end when the server is stopped. */
  readonly gracefulMs: number;
}

/** Reads the parameters. The host is consulted only to find defaults. */
export function readApacheSettings(context: ParameterSource): SettingsResult<ApacheSettings> {
  const reading: Reading = { context, problems: [] };
  const settings: ApacheSettings = {
    configFile: readPath(reading, "configfile", CONFIG_FILES_DEFAULT),
    binary: readPath(reading, "httpd", BINARIES_DEFAULT),
    port: readPort(reading),
    statusUrl: readUrl(reading, "statusurl"),
    testRegex: readRegex(reading, "testregex"),
    deepChecks: readDeepChecks(reading),
    options: readWords(reading, "options"),
    environmentFiles: readEnvironmentFiles(context.parameters["envfiles"]),
    hasOwnEnvironmentFiles: context.parameters["envfiles"] !== undefined,
    isIpv6First: readFlag(reading, "use_ipv6"),
    gracefulMs: readDuration(reading, "graceful_stop_timeout") ?? GRACEFUL_STOP_DEFAULT_MS,
  };
  return settingsUnlessRefused(settings, reading);
}

/** The files without which the server cannot run. */
export function neededFiles({ binary, configFile }: ApacheSettings): NeededFiles {
  return { binary: ["httpd", binary], configs: [["configfile", configFile]] };
}

/** Set but empty means none; not set means the default, where that exists. */
function readEnvironmentFiles(text: string | undefined): string[] {
  if (text !== undefined) return text.split(/\s+/).filter((path) => path !== "");
  return existsSync(ENVIRONMENT_FILE_DEFAULT) ? [ENVIRONMENT_FILE_DEFAULT] : [];
}

const PARAMETERS: readonly ResourceAgentParameter[] = [
  parameter("configfile", "Main configuration file", {
    isUnique: true,
    longDescription:
      "Full path. By default the first of these that exists: /etc/apache2/httpd.conf, " +
      "/etc/apache2/apache2.conf, /etc/httpd/conf/httpd.conf.",
  }),
  parameter("httpd", "Server binary", {
    longDescription:
      "Full path of the binary itself, not a script. By default the first of these that exists: " +
      "/usr/sbin/httpd, /usr/sbin/apache2, /usr/sbin/httpd-prefork.",
  }),
  parameter("port", "Port of the status page", {
    type: "integer",
    longDescription: "Used when statusurl is left out; by default that of the first Listen.",
  }),
  parameter("statusurl", "Address of the status page", {
    longDescription:
      "When set, the page must answer 200 and match testregex, or the monitor fails. When left " +
      "out, /server-status of the first Listen is tried; a server without that page passes if " +
      "its process runs and it accepts a connection. With localhost, 127.0.0.1 is tried first, " +
      "then ::1.",
  }),
  parameter("testregex", "Expected on the status page", {
    longDescription:
      "Extended regular expression, case ignored. By default a closing html tag, or BusyWorkers " +
      "when the address asks for ?auto.",
  }),
  parameter("client", "Ignored", {
    longDescription: "Accepted and ignored: pages are fetched without another program.",
  }),
  ...describeDeepChecks({
    relativeTo: "the server.",
    hasShellAgent: true,
    testconffile:
      "A file of named checks: test NAME, then lines of url, match, user, password, and here " +
      "also host, status (200, 2xx, 200-206) and tlsname, then end. Without match, any page " +
      "passes.",
    testname: "Name of the check in testconffile to run at check level 10; when left out, all.",
  }),
  parameter("options", "More command line options", {
    longDescription:
      "Given to the server at each start, split at blanks; quotes keep them together. They come " +
      "after OPTIONS of httpd.service on RHEL, and APACHE_ARGUMENTS of envvars on Debian.",
  }),
  parameter("envfiles", "Environment files", {
    defaultValue: "/etc/apache2/envvars",
    longDescription:
      "Shell files, separated by blanks, whose variables the server gets. When they are given, " +
      "the variables of the distribution's unit are ignored.",
  }),
  parameter("use_ipv6", "Try ::1 first for localhost", {
    type: "boolean",
    defaultValue: "false",
    longDescription: "With localhost in an address, ::1 is tried before 127.0.0.1.",
  }),
  ...DEPLOY_PARAMETERS,
  describeGracefulStop(
    "Idle connections do not delay a stop; parked requests do. At most half of the stop's " +
      `timeout. ${NOT_IN_SHELL_AGENT}`,
  ),
];

/** Metadata of ocf:heartbeat:apache; names are those of the resource-agents package. */
export const APACHE_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "heartbeat",
  type: "apache",
  version: "1.0",
  shortDescription: "Manages an Apache httpd server",
  longDescription:
    "Starts httpd and waits until it answers, watches its process and its status page, and " +
    "leaves no process behind when it stops it.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 40_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 60_000, intervalMs: 0 },
    { name: "reload", timeoutMs: 40_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 20_000, intervalMs: 10_000, depth: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 30_000, depth: 10 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 5_000, intervalMs: 0 },
  ],
};
