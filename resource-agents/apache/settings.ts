import { existsSync } from "node:fs";
import type { NeededFiles } from "../server-process/installed.ts";
import {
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
import { GRACEFUL_STOP_DEFAULT_MS } from "../server-process/server-parameters.ts";
import type { DeepChecks } from "../web-checks/index.ts";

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
