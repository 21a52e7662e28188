import type { ResourceAgentContext } from "../contract.ts";
import { parseDurationMs, parseOcfBoolean, textParameter } from "../contract.ts";
import {
  type Bounds,
  checkStatePath,
  type Reading,
  readInteger,
  type SettingsResult,
  settingsUnlessRefused,
} from "../server-process/read-parameters.ts";

const HOSTS_MAX = 64;
const ATTEMPTS_MAX = 100;
const MULTIPLIER_MAX = 1_000_000;
const TIMEOUT_MAX_MS = 300_000;
const DAMPEN_MAX_MS = 3_600_000;
/** A name or an address, with an optional zone; never an option of ping. */
const HOST = /^[A-Za-z0-9:][A-Za-z0-9_.:-]*(%[A-Za-z0-9_.-]+)?$/;
const ATTRIBUTE_NAME = /^[A-Za-z_][A-Za-z0-9_.-]*$/;

/** The parameters, checked. */
export interface PingSettings {
  readonly hosts: readonly string[];
  readonly name: string;
  readonly multiplier: number;
  readonly dampenMs: number;
  readonly attempts: number;
  readonly timeoutMs: number;
  readonly options: readonly string[];
  readonly failureScore: number | null;
  /** The hosts that are logged. 0: none, 1: those without an answer, 2: all. */
  readonly verbosity: 0 | 1 | 2;
}

/** Reads the parameters without looking at the host. */
export function readPingSettings(context: ResourceAgentContext): SettingsResult<PingSettings> {
  const reading: Reading = { context, problems: [] };
  const settings: PingSettings = {
    hosts: readHosts(reading),
    name: readName(reading),
    multiplier: readInteger(reading, "multiplier", { min: 0, max: MULTIPLIER_MAX }) ?? 1,
    dampenMs: readMs(reading, "dampen", { min: 0, max: DAMPEN_MAX_MS }) ?? 5000,
    attempts: readInteger(reading, "attempts", { min: 1, max: ATTEMPTS_MAX }) ?? 3,
    timeoutMs: readMs(reading, "timeout", { min: 1000, max: TIMEOUT_MAX_MS }) ?? 2000,
    options: wordsOf(textParameter(context, "options")),
    failureScore: readInteger(reading, "failure_score", { min: 0, max: 999_999_999 }),
    verbosity: readVerbosity(reading),
  };
  checkStatePath(reading, "pidfile");
  return settingsUnlessRefused(settings, reading);
}

function readHosts({ context, problems }: Reading): string[] {
  const hosts = wordsOf(textParameter(context, "host_list"));
  if (hosts.length === 0) problems.push("host_list missing: expected hosts to ping");
  if (hosts.length > HOSTS_MAX) {
    problems.push(`host_list of ${hosts.length} hosts: expected at most ${HOSTS_MAX}`);
  }
  for (const host of hosts) {
    if (!HOST.test(host)) problems.push(`host_list "${host}": expected a name or an IP address`);
  }
  return hosts;
}

function readName({ context, problems }: Reading): string {
  const name = textParameter(context, "name") ?? "pingd";
  if (!ATTRIBUTE_NAME.test(name)) {
    problems.push(`name "${name}": expected letters, digits, _ . - and a letter first`);
  }
  return name;
}

function readVerbosity({ context, problems }: Reading): 0 | 1 | 2 {
  const text = textParameter(context, "debug") ?? "false";
  if (/^(verbose|2)$/i.test(text)) return 2;
  const value = parseOcfBoolean(text);
  if (value === null) problems.push(`debug "${text}": expected false, true or verbose`);
  return value === true ? 1 : 0;
}

function readMs({ context, problems }: Reading, name: string, { min, max }: Bounds): number | null {
  const text = textParameter(context, name);
  if (text === null) return null;
  const value = parseDurationMs(text);
  if (value !== null && value >= min && value <= max) return value;
  problems.push(`${name} "${text}": expected ${min / 1000} to ${max / 1000} s, as 5, 5s or 500ms`);
  return null;
}

function wordsOf(text: string | null): string[] {
  return (text ?? "").split(/\s+/).filter((word) => word !== "");
}
