import { existsSync } from "node:fs";
import { isAbsolute } from "node:path";
import { OCF_STATUS } from "../../base/index.ts";
import {
  failed,
  parseInteger,
  parseOcfBoolean,
  type ResourceAgentAction,
  type ResourceAgentContext,
  type ResourceAgentResult,
  textParameter,
} from "../contract.ts";
import { type DeepChecks, parseExtendedRegex, withoutCredentials } from "../web-checks/index.ts";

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
