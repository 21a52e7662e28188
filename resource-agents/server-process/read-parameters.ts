/** The parameters that all servers have, and how they are read. */
import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";
import { OCF_STATUS } from "../../base/index.ts";
import {
  describeParameter,
  failed,
  parseInteger,
  parseOcfBoolean,
  type ResourceAgentAction,
  type ResourceAgentContext,
  type ResourceAgentParameter,
  type ResourceAgentResult,
  textParameter,
} from "../contract.ts";
import {
  type DeepChecks,
  parseExtendedRegex,
  withoutCredentials,
} from "./deep-checks/read-web-checks.ts";

/** The part of an action's context that a reader of parameters needs. */
export type ParameterSource = Pick<ResourceAgentContext, "parameters">;

/** Parameters that are being read, and the list that collects their problems. */
export interface Reading {
  readonly context: ParameterSource;
  readonly problems: string[];
}

/** Settings, or every problem of the parameters, each as one line with value and expectation. */
export type SettingsResult<Settings> =
  | { readonly kind: "settings"; readonly settings: Settings }
  | { readonly kind: "refused"; readonly problems: readonly string[] };

export type WithSettings<Settings, Result = ResourceAgentResult> = (
  context: ResourceAgentContext,
  settings: Settings,
) => Promise<Result>;

/** The settings if reading them found no problem, else the problems. */
export function settingsUnlessRefused<Settings>(
  settings: Settings,
  { problems }: Reading,
): SettingsResult<Settings> {
  return problems.length > 0 ? { kind: "refused", problems } : { kind: "settings", settings };
}

/** An action that reads the parameters first, and fails as "not configured" if they are wrong. */
export function withSettings<Settings>(
  read: (context: ResourceAgentContext) => SettingsResult<Settings>,
  action: WithSettings<Settings>,
): ResourceAgentAction {
  return async (context) => {
    const result = read(context);
    if (result.kind === "settings") return action(context, result.settings);
    return failed(OCF_STATUS.notConfigured, result.problems.join("; "));
  };
}

/** Splits at blanks; single or double quotes keep blanks together. Nothing else is special. */
export function splitWords(text: string): string[] {
  const words = text.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

/** The words of a parameter, split by `splitWords`; empty when it is not given. */
export function readWords({ context }: Reading, name: string): string[] {
  return splitWords(textParameter(context, name) ?? "");
}

/** Notes a problem if the parameter that names a state file is a relative path. */
export function checkStatePath({ context, problems }: Reading, name: string): void {
  const given = textParameter(context, name);
  if (given === null || isAbsolute(given)) return;
  problems.push(`${name} "${given}": expected an absolute path`);
}

/** A full path; by default the first of `defaults` that exists, else the last of them. */
export function readPath(reading: Reading, name: string, defaults: readonly string[]): string {
  const given = textParameter(reading.context, name);
  if (given !== null && !isAbsolute(given)) {
    reading.problems.push(`${name} "${given}": expected a full path`);
  }
  return given ?? defaults.find((path) => existsSync(path)) ?? defaults.at(-1) ?? "";
}

export interface Bounds {
  readonly min: number;
  readonly max: number;
}

/** An integer within the bounds; null when it is not given or is refused. */
export function readInteger(
  { context, problems }: Reading,
  name: string,
  { min, max }: Bounds,
): number | null {
  const text = textParameter(context, name);
  if (text === null) return null;
  const value = parseInteger(text);
  if (value !== null && value >= min && value <= max) return value;
  problems.push(`${name} "${text}": expected a number from ${min} to ${max}`);
  return null;
}

/** A TCP port, or null when it is not given. */
export function readPort(reading: Reading): number | null {
  return readInteger(reading, "port", { min: 1, max: 65_535 });
}

/** An absolute http or https URL, or null when it is not given. */
export function readUrl({ context, problems }: Reading, name: string): URL | null {
  const text = textParameter(context, name);
  if (text === null) return null;
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url !== null && /^https?:$/.test(url.protocol)) return url;
  const shown = withoutCredentials(text);
  problems.push(`${name} "${shown}": expected an address that begins with http:// or https://`);
  return null;
}

/** An extended regular expression, or null when it is not given. */
export function readRegex({ context, problems }: Reading, name: string): RegExp | null {
  const text = textParameter(context, name);
  const regex = text === null ? null : parseExtendedRegex(text);
  if (text !== null && regex === null) {
    problems.push(`${name} "${text}": expected an extended regular expression`);
  }
  return regex;
}

/** An OCF boolean; false when it is not given. */
export function readFlag({ context, problems }: Reading, name: string): boolean {
  const text = textParameter(context, name);
  const value = text === null ? false : parseOcfBoolean(text);
  if (value === null) problems.push(`${name} "${text}": expected true or false`);
  return value ?? false;
}

/** Milliseconds of a time such as `100ms`, `5s`, `2min`, or `5`, which is seconds; or null. */
export function readDuration({ context, problems }: Reading, name: string): number | null {
  const text = textParameter(context, name);
  if (text === null) return null;
  const [, count, unit = "s"] = /^([0-9]{1,6})(ms|s|sec|m|min)?$/.exec(text.trim()) ?? [];
  if (count === undefined) {
    problems.push(`${name} "${text}": expected a time such as 100ms, 5s, or 0`);
    return null;
  }
  return Number(count) * (unit === "ms" ? 1 : unit.startsWith("m") ? 60_000 : 1000);
}

/** The parameters that name the deep checks of level 10. */
export function readDeepChecks(reading: Reading): DeepChecks {
  return {
    testUrl: textParameter(reading.context, "testurl"),
    testRegex: readRegex(reading, "testregex10"),
    addresses: readWords(reading, "deep_checks"),
    file: textParameter(reading.context, "testconffile"),
    name: textParameter(reading.context, "testname"),
  };
}

/**
 * Parameters of the load balancers that only monitors, stops, reloads and deployments read. A
 * running server need not notice a new value, so a change of these alone interrupts no client.
 */
export const MONITOR_PARAMETERS: readonly string[] = [
  "client",
  "deep_checks",
  "deploy_exclude",
  "deploy_include",
  "external_monitor30_cmd",
  "graceful_stop_timeout",
  "peers_wait",
  "status10regex",
  "status10url",
  "statusurl",
  "test20conffile",
  "test20name",
  "test20regex",
  "test20url",
  "testclient",
  "testconffile",
  "testname",
  "testregex",
  "testregex10",
  "testurl",
];

/** Default of `graceful_stop_timeout`: the longest that parked requests hold up a planned move. */
export const GRACEFUL_STOP_DEFAULT_MS = 100;

/** Description of a parameter that a page has to match. */
export const ABOUT_REGEX =
  "Extended regular expression, case ignored; by default any page with status 200.";

/** Sentence for a parameter that only this project's agent has. */
export const NOT_IN_SHELL_AGENT = "The agent in the resource-agents package has no such parameter.";

/** The parts of these descriptions that differ between the agents. */
interface DeepCheckWords {
  /** End of the sentence "it is relative to …" about `testurl`. */
  readonly relativeTo: string;
  /** True: the resource-agents package has an agent for this server. */
  readonly hasShellAgent: boolean;
  readonly testconffile?: string;
  readonly testname?: string;
}

export function describeDeepChecks({
  relativeTo,
  hasShellAgent,
  testconffile = "A file of named checks as for the apache agent. A monitor with check level 10 " +
    "runs all of them, or the one named by testname.",
  testname = "Name of the check in testconffile to run at check level 10.",
}: DeepCheckWords): ResourceAgentParameter[] {
  return [
    describeParameter("testurl", "Address of the deep check", {
      longDescription:
        "Fetched by a monitor with check level 10. Unless it begins with http, it is relative to " +
        relativeTo,
    }),
    describeParameter("testregex10", "Expected at testurl", { longDescription: ABOUT_REGEX }),
    describeParameter("deep_checks", "Addresses of deep checks", {
      longDescription:
        "Addresses separated by blanks, absolute or relative to the server. A monitor with check " +
        "level 10 fetches all at once, and each must answer 200." +
        (hasShellAgent ? ` ${NOT_IN_SHELL_AGENT}` : ""),
    }),
    describeParameter("testconffile", "File of deep checks", { longDescription: testconffile }),
    describeParameter("testname", "Name in testconffile", { longDescription: testname }),
  ];
}

/** The metadata of `graceful_stop_timeout`; `more` says what delays a stop, and for how long. */
export function describeGracefulStop(more: string): ResourceAgentParameter {
  return describeParameter("graceful_stop_timeout", "Time for requests at a stop", {
    defaultValue: `${GRACEFUL_STOP_DEFAULT_MS}ms`,
    longDescription:
      "How long requests under way may take to end when the server is stopped, such as 500ms or " +
      `5s; 0 cuts them off at once. ${more}`,
  });
}

/** The parameters that only `lbctl resource deploy` reads. */
export const DEPLOY_PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("deploy_include", "More files to deploy", {
    longDescription:
      "Files and folders, separated by blanks, that a deployment takes beside the folder of the " +
      "configuration and the certificates that it names.",
  }),
  describeParameter("deploy_exclude", "Files that belong to one host", {
    longDescription:
      "Files and folders, separated by blanks, that a deployment leaves alone; * stands for any " +
      "characters.",
  }),
];
