import { type ResourceAgentContext, textParameter } from "../contract.ts";
import type { NeededFiles } from "../server-process/installed.ts";
import {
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
import { GRACEFUL_STOP_DEFAULT_MS } from "../server-process/server-parameters.ts";
import { readUnitEnvironment } from "../server-process/unit-environment.ts";
import type { DeepChecks } from "../web-checks/index.ts";
import { knownBuild, readBuild } from "./build.ts";

/** The unit of both distributions. */
export const NGINX_UNIT = "nginx.service";

// Unlike in the shell agent, the binary of another web server is never tried.
const BINARIES_DEFAULT = ["/usr/local/sbin/nginx", "/usr/sbin/nginx"];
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
