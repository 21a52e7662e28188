/** The parameters of the agent for nginx, and the settings that follow from them. */
import { serverNamed } from "../../base/index.ts";
import {
  describeParameter as parameter,
  type ResourceAgentContext,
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
  NOT_IN_SHELL_AGENT,
  type Reading,
  readDeepChecks,
  readDuration,
  readPath,
  readPort,
  readRegex,
  readUrl,
  readWords,
  type SettingsResult,
  settingsUnlessRefused,
} from "../server-process/read-parameters.ts";
import type { NeededFiles } from "../server-process/server-checks.ts";
import { readUnitEnvironment } from "../server-process/unit-environment.ts";
import { knownBuild, readBuild } from "./build.ts";

/** The unit of both distributions. */
export const NGINX_UNIT = "nginx.service";

// Unlike in the shell agent, the binary of another web server is never tried.
const BINARIES_DEFAULT = serverNamed("nginx").programs;
const STATUS_REGEX_DEFAULT = /Reading: [0-9]+ Writing: [0-9]+ Waiting: [0-9]+/i;

/** The parameters, checked. */
export interface NginxSettings {
  readonly binary: string;
  readonly configFile: string;
  /** True: the configuration is the binary's default one. */
  readonly isDefaultConfig: boolean;
  readonly port: number | null;
  readonly statusUrl: URL | null;
  readonly statusRegex: RegExp;
  readonly deepChecks: DeepChecks;
  readonly level20Checks: DeepChecks;
  readonly external30Command: string | null;
  readonly options: readonly string[];
  /**
   * Variables that its unit gives the server of the default configuration, such as OPENSSL_CONF.
   */
  readonly environment: Readonly<Record<string, string>>;
  /** Files that administrators write for that unit. */
  readonly unitFiles: readonly string[];
  readonly gracefulMs: number;
}

/** Asks the binary for its default configuration file, unless the parameters name one. */
export async function askForDefaultConfig(context: ResourceAgentContext): Promise<void> {
  const binary = readPath({ context, problems: [] }, "httpd", BINARIES_DEFAULT);
  if (textParameter(context, "configfile") === null) await readBuild(context, binary);
}

/** Reads the parameters. The binary is not asked: its last answer counts. */
export function readNginxSettings(context: ResourceAgentContext): SettingsResult<NginxSettings> {
  const reading: Reading = { context, problems: [] };
  const binary = readPath(reading, "httpd", BINARIES_DEFAULT);
  const usual = knownBuild(binary).configFile;
  const configFile = readPath(reading, "configfile", [usual]);
  const isDefaultConfig = configFile === usual;
  const unit = isDefaultConfig ? readUnitEnvironment(NGINX_UNIT) : null;
  const settings: NginxSettings = {
    binary,
    configFile,
    isDefaultConfig,
    port: readPort(reading),
    statusUrl: readUrl(reading, "status10url"),
    statusRegex: readRegex(reading, "status10regex") ?? STATUS_REGEX_DEFAULT,
    deepChecks: readDeepChecks(reading),
    level20Checks: {
      testUrl: textParameter(context, "test20url"),
      testRegex: readRegex(reading, "test20regex"),
      addresses: [],
      file: textParameter(context, "test20conffile"),
      name: textParameter(context, "test20name"),
    },
    external30Command: textParameter(context, "external_monitor30_cmd"),
    options: readWords(reading, "options"),
    environment: unit?.variables ?? {},
    unitFiles: unit?.files ?? [],
    gracefulMs: readDuration(reading, "graceful_stop_timeout") ?? GRACEFUL_STOP_DEFAULT_MS,
  };
  return settingsUnlessRefused(settings, reading);
}

/** The files without which the server cannot run. */
export function neededFiles({ binary, configFile }: NginxSettings): NeededFiles {
  return { binary: ["httpd", binary], configs: [["configfile", configFile]] };
}

const PARAMETERS: readonly ResourceAgentParameter[] = [
  parameter("configfile", "Main configuration file", {
    isUnique: true,
    longDescription: "Full path. By default the one that the binary names with -V.",
  }),
  parameter("httpd", "Server binary", {
    longDescription:
      "Full path of the nginx binary itself, not a script. By default the first of these that " +
      "exists: /usr/local/sbin/nginx, /usr/sbin/nginx; the binary of another server is never " +
      "tried.",
  }),
  parameter("port", "Port that the monitor queries", {
    type: "integer",
    longDescription:
      "Used when status10url is left out; by default that of the status page in the " +
      "configuration, or else of the first listen.",
  }),
  parameter("status10url", "Address of the status page", {
    longDescription:
      "When set, the page must answer 200 and match status10regex at every check level, or the " +
      "monitor fails. When left out, the stub_status page of the configuration is fetched; " +
      "without one, any answer from a worker passes.",
  }),
  parameter("status10regex", "Expected on the status page", {
    defaultValue: "Reading: [0-9]+ Writing: [0-9]+ Waiting: [0-9]+",
    longDescription: "Extended regular expression, case ignored.",
  }),
  parameter("testclient", "Ignored", {
    longDescription: "Accepted and ignored: pages are fetched without another program.",
  }),
  parameter("client", "Ignored", {
    longDescription: "Accepted and ignored, like testclient: the shell agent reads this name.",
  }),
  ...describeDeepChecks({ relativeTo: `the server. ${NOT_IN_SHELL_AGENT}`, hasShellAgent: true }),
  parameter("test20url", "Address of the check of level 20", {
    longDescription:
      "Fetched by a monitor with check level 20. Unless it begins with http, it is relative to " +
      "the server.",
  }),
  parameter("test20regex", "Expected at test20url", { longDescription: ABOUT_REGEX }),
  parameter("test20conffile", "File of checks of level 20", {
    longDescription: "A file of named checks, as testconffile.",
  }),
  parameter("test20name", "Name in test20conffile", {
    longDescription: "Name of the check in test20conffile to run at check level 20.",
  }),
  parameter("external_monitor30_cmd", "Command of level 30", {
    longDescription:
      "A shell command that must exit with status 0 in a monitor with check level 30.",
  }),
  parameter("options", "More command line options", {
    longDescription:
      "Given to the server at each start and test, split at blanks; quotes keep them together.",
  }),
  ...DEPLOY_PARAMETERS,
  describeGracefulStop(
    "Idle connections do not delay a stop; parked requests do. At most a third of the stop's " +
      `timeout. ${NOT_IN_SHELL_AGENT}`,
  ),
];

/** Metadata of ocf:heartbeat:nginx; names are those of the resource-agents package. */
export const NGINX_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "heartbeat",
  type: "nginx",
  version: "1.0",
  shortDescription: "Manages an nginx server",
  longDescription:
    "Starts nginx and waits until it answers, watches its process and its workers' answers, " +
    "reloads it without losing a request, and leaves no process behind when it stops it.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 40_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 60_000, intervalMs: 0 },
    { name: "reload", timeoutMs: 40_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 10_000, depth: 0 },
    { name: "monitor", timeoutMs: 30_000, intervalMs: 30_000, depth: 10 },
    { name: "monitor", timeoutMs: 45_000, intervalMs: 60_000, depth: 20 },
    { name: "monitor", timeoutMs: 60_000, intervalMs: 120_000, depth: 30 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 5_000, intervalMs: 0 },
  ],
};
