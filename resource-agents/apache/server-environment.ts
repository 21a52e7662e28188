import { type CommandResult, isDone } from "../../linux/command-result.ts";
import { stampFile } from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { realPath } from "../server-process/processes/find-processes.ts";
import { splitWords } from "../server-process/read-parameters.ts";
import {
  readUnitCommand,
  readUnitEnvironment,
  type UnitEnvironment,
} from "../server-process/unit-environment.ts";
import { isOfServer } from "./processes.ts";
import type { ApacheSettings } from "./settings.ts";

const SHELL_TIMEOUT_MS = 5000;
const CACHED_MAX = 64;
/**
 * The unit of each distribution, by the folder of its configuration, and the variable whose words
 * it puts on the command line. Debian's variable is set in /etc/apache2/envvars.
 */
const LAYOUTS = [
  { folder: "/etc/httpd/", file: "conf/httpd.conf", unit: "httpd.service", optionsName: "OPTIONS" },
  {
    folder: "/etc/apache2/",
    file: "apache2.conf",
    unit: "apache2.service",
    optionsName: "APACHE_ARGUMENTS",
  },
] as const;
/** The program that Debian's start script runs. */
const DEBIAN_BINARY = "/usr/sbin/apache2";
/** Tells Debian's start script that it need not ask systemd; never meant for the server. */
const STARTED_BY_SYSTEMD = "APACHE_STARTED_BY_SYSTEMD";

/** The variables and options that the server gets from its surroundings. */
export interface ServerVariables {
  readonly variables: Readonly<Record<string, string>>;
  /** All further words of its command line: those of the distribution, then the parameter's. */
  readonly options: readonly string[];
}

/** The server's variables and options, or why they cannot be known. */
export type ServerEnvironment =
  | ({ readonly kind: "variables" } & ServerVariables)
  | { readonly kind: "unreadable"; readonly reason: string; readonly isLate?: boolean };

/** The parameters that decide about variables. */
type Source = Pick<
  ApacheSettings,
  "configFile" | "environmentFiles" | "hasOwnEnvironmentFiles" | "options"
>;

/**
 * Variables, cached by files and stamps: forking a shell would be the slowest part of a monitor.
 */
const cached = new Map<string, Readonly<Record<string, string>>>();

/**
 * Reads what the distribution's own start would give the server: the variables of its unit, which
 * people change with `systemctl edit`, and then those of environment files, read as a shell does.
 * Environment files that were given as a parameter replace the unit's variables. A shell is run
 * only after a change.
 */
export async function readServerEnvironment(
  context: ResourceAgentContext,
  settings: Source,
): Promise<ServerEnvironment> {
  const files = settings.environmentFiles;
  const missing = files.find((file) => stampFile(file) === null);
  if (missing !== undefined)
    return { kind: "unreadable", reason: `envfiles "${missing}": not found` };
  const { [STARTED_BY_SYSTEMD]: _, ...ofUnit } = findServerUnit(settings)?.variables ?? {};
  const key = JSON.stringify([ofUnit, files.map((file) => [file, stampFile(file)])]);
  const known = cached.get(key);
  if (known !== undefined) return withOptions(known, settings);
  const ran = files.length === 0 ? null : await sourceFiles(context, files, ofUnit);
  if (ran !== null && !isDone(ran)) {
    const isLate = ran.kind === "timedOut";
    const found = ran.kind === "exited" ? ran.stderr : isLate ? "not read in time" : ran.kind;
    return { kind: "unreadable", reason: `envfiles "${files.join(" ")}": ${found}`, isLate };
  }
  const variables = ran === null ? ofUnit : parseVariables(ran.stdout);
  if (cached.size >= CACHED_MAX) cached.clear();
  cached.set(key, variables);
  return withOptions(variables, settings);
}

/**
 * The unit that would start this configuration; null where there is none, or `envfiles` is given.
 */
export function findServerUnit(
  settings: Pick<Source, "configFile" | "hasOwnEnvironmentFiles">,
): (UnitEnvironment & { readonly unit: string }) | null {
  const unit = layoutOf(settings)?.unit;
  const environment = unit === undefined ? null : readUnitEnvironment(unit);
  return unit === undefined || environment === null ? null : { ...environment, unit };
}

/** The distribution's unit, if it starts this program on this configuration and nothing else. */
export function findFittingUnit(settings: ApacheSettings): string | null {
  const { binary, configFile, options } = settings;
  const layout = layoutOf(settings);
  if (layout === undefined || options.length > 0) return null;
  const [program = "", ...args] = readUnitCommand(layout.unit)?.words ?? [];
  const started = /\/apache2?ctl$/.test(program) ? DEBIAN_BINARY : program;
  // httpd reads the file that it was built with, unless a later -f names another.
  const words = [started, "-f", `${layout.folder}${layout.file}`, ...args];
  const fits = realPath(started) === realPath(binary) && isOfServer(words, configFile);
  return fits ? layout.unit : null;
}

function layoutOf({
  configFile,
  hasOwnEnvironmentFiles,
}: Pick<Source, "configFile" | "hasOwnEnvironmentFiles">) {
  if (hasOwnEnvironmentFiles) return undefined;
  return LAYOUTS.find(({ folder }) => configFile.startsWith(folder));
}

function withOptions(all: Readonly<Record<string, string>>, settings: Source): ServerEnvironment {
  const layout = layoutOf(settings);
  if (layout === undefined) return { kind: "variables", variables: all, options: settings.options };
  const { [layout.optionsName]: text = "", ...variables } = all;
  const words = splitWords(text);
  if (words.some((word) => /^-f/.test(word))) {
    const found = `${layout.optionsName} "${text}" of ${layout.unit}`;
    const reason = `${found}: expected no -f, the parameter configfile names the file`;
    return { kind: "unreadable", reason };
  }
  return { kind: "variables", variables, options: [...words, ...settings.options] };
}

function sourceFiles(
  context: ResourceAgentContext,
  files: readonly string[],
  environment: Readonly<Record<string, string>>,
): Promise<CommandResult> {
  const script = 'set -a; for file in "$@"; do . "$file" || exit 1; done; exec env -0';
  const args = ["-c", script, "sh", ...files];
  return context.run("/bin/sh", args, { environment, timeoutMs: SHELL_TIMEOUT_MS });
}

function parseVariables(output: string): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const line of output.split("\0")) {
    const at = line.indexOf("=");
    const name = line.slice(0, at);
    if (at > 0 && !["_", "PWD", "OLDPWD", "SHLVL"].includes(name))
      variables[name] = line.slice(at + 1);
  }
  return variables;
}
