/** ocf:pacemaker:ping, see README.md of this folder. */
import { OCF_STATUS } from "../../base/index.ts";
import { describeResult, isDone } from "../../linux/command-result.ts";
import { findProgram } from "../../linux/find-program.ts";
import { blocks } from "../../linux/obstacles.ts";
import {
  describeParameter,
  failed,
  parseDurationMs,
  parseOcfBoolean,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
  type ResourceAgentResult,
  SUCCEEDED,
  textParameter,
} from "../contract.ts";
import { callAttributeTool, TOOL_TIMEOUT_MS } from "../node-attributes.ts";
import {
  type Bounds,
  checkStatePath,
  type Reading,
  readInteger,
  type SettingsResult,
  settingsUnlessRefused,
  withSettings,
} from "../server-process/read-parameters.ts";
import { describeStateFile, type StateFile, stateFile } from "../state-file.ts";

/** Parameters whose new value takes effect at the next monitor. */
const PING_RELOADABLE: readonly string[] = ["dampen", "attempts", "timeout", "debug"];

const PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("host_list", "Hosts to ping", {
    isRequired: true,
    defaultValue: "",
    longDescription: "Names, IPv4 or IPv6 addresses with spaces between them, such as a gateway.",
  }),
  describeParameter("name", "Attribute name", {
    isUnique: true,
    defaultValue: "pingd",
    longDescription: "The node attribute that location rules refer to.",
  }),
  describeParameter("multiplier", "Value of each host", {
    type: "integer",
    defaultValue: "1",
    longDescription: "The attribute is the number of hosts that answered, times this.",
  }),
  describeParameter("dampen", "Delay of a change", {
    defaultValue: "5s",
    longDescription:
      "A changed value is recorded only if it is still the same after this time, so that the " +
      "other node has noticed the change too. A number of seconds, or one with ms, s, min or h.",
  }),
  describeParameter("attempts", "Attempts for each host", {
    type: "integer",
    defaultValue: "3",
    longDescription: "A host counts as unreachable after this many unanswered pings in a row.",
  }),
  describeParameter("timeout", "Wait for each answer", {
    defaultValue: "2",
    longDescription: "How long one ping waits, in seconds or with a unit, 1 to 300 s.",
  }),
  describeParameter("options", "More options of ping", {
    defaultValue: "",
    longDescription:
      "Arguments that are passed to ping before the host; they do not go through a shell.",
  }),
  describeParameter("failure_score", "Minimum value", {
    type: "integer",
    defaultValue: "",
    longDescription: "The monitor fails when the value is below it; by default never.",
  }),
  describeStateFile("pidfile", ""),
  describeParameter("debug", "Log more", {
    defaultValue: "false",
    longDescription: "false, true (hosts without an answer are logged) or verbose (all hosts).",
  }),
  describeParameter("use_fping", "Ignored", {
    defaultValue: "1",
    longDescription: "Accepted and ignored: all hosts are pinged at once.",
  }),
];

/** Metadata of ocf:pacemaker:ping; names and defaults are those of Pacemaker. */
const PING_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "pacemaker",
  type: "ping",
  version: "1.0",
  shortDescription: "Records how many hosts this node can reach",
  longDescription:
    "Each monitor pings all hosts at once and sets a node attribute from the number that answer, " +
    "for rules such as: pingd lt 1 or not_defined pingd.",
  parameters: PARAMETERS,
  actions: [
    { name: "start", timeoutMs: 60_000, intervalMs: 0 },
    { name: "stop", timeoutMs: 20_000, intervalMs: 0 },
    { name: "monitor", timeoutMs: 60_000, intervalMs: 10_000, depth: 0 },
    { name: "reload", timeoutMs: 20_000, intervalMs: 0 },
    { name: "meta-data", timeoutMs: 5_000, intervalMs: 0 },
    { name: "validate-all", timeoutMs: 30_000, intervalMs: 0 },
  ],
};

/** Extra time that ping gets beyond its own timeout before it is killed. */
const PING_EXTRA_MS = 1000;

/** The resource agent that tells rules how well a node is connected. */
export const PING_AGENT: ResourceAgent = {
  metadata: PING_METADATA,
  start: withSettings(readPingSettings, start),
  stop: withSettings(readPingSettings, stop),
  monitor: withSettings(readPingSettings, monitor),
  validate: withSettings(readPingSettings, async () => checkProgram()),
  reload: withSettings(readPingSettings, monitor),
  reloadableParameters: PING_RELOADABLE,
  checkReadiness: async (context) => {
    const result = readPingSettings(context);
    const problems = result.kind === "refused" ? [...result.problems] : [];
    const { reason } = checkProgram();
    if (reason !== "") problems.push(reason);
    return problems.map((problem) => blocks(problem));
  },
};

const HOSTS_MAX = 64;
const ATTEMPTS_MAX = 100;
const MULTIPLIER_MAX = 1_000_000;
const TIMEOUT_MAX_MS = 300_000;
const DAMPEN_MAX_MS = 3_600_000;
/** A name or an address, with an optional zone; never an option of ping. */
const HOST = /^[A-Za-z0-9:][A-Za-z0-9_.:-]*(%[A-Za-z0-9_.-]+)?$/;
const ATTRIBUTE_NAME = /^[A-Za-z_][A-Za-z0-9_.-]*$/;

/** The parameters, checked. */
interface PingSettings {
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

function checkProgram(): ResourceAgentResult {
  if (findProgram("ping") !== null) return SUCCEEDED;
  return failed(OCF_STATUS.notInstalled, "ping: not found in PATH, expected that of iputils");
}

async function start(
  context: ResourceAgentContext,
  settings: PingSettings,
): Promise<ResourceAgentResult> {
  const missing = checkProgram();
  if (missing.status !== OCF_STATUS.ok) return missing;
  const written = await fileOf(context).write("");
  if (written.status !== OCF_STATUS.ok) return written;
  // Nothing is recorded yet, so there is no change to wait out.
  const score = await measure(context, settings);
  const problem = await record(context, settings, score);
  return problem === null ? judge(settings, score) : failed(OCF_STATUS.error, problem);
}

async function stop(
  context: ResourceAgentContext,
  { name }: PingSettings,
): Promise<ResourceAgentResult> {
  const ended = await fileOf(context).remove();
  if (ended.status !== OCF_STATUS.ok) return ended;
  const removed = await callAttributeTool(context, ["-D", "-n", name]);
  // Only an attribute stays behind: no reason to fence a node.
  if (!isDone(removed))
    context.log(`attribute ${name}: not removed, ${describeResult(removed)}`, "warning");
  return SUCCEEDED;
}

async function monitor(
  context: ResourceAgentContext,
  settings: PingSettings,
): Promise<ResourceAgentResult> {
  const known = await fileOf(context).read();
  if (typeof known !== "string") return known;
  const [score, recorded] = await Promise.all([measure(context, settings), ask(context, settings)]);
  if (score === recorded) return judge(settings, score);
  const settled = recorded === null ? score : await settle(context, settings, score);
  if (settled === null) return judge(settings, recorded ?? score);
  const problem = await record(context, settings, settled);
  return problem === null ? judge(settings, settled) : failed(OCF_STATUS.error, problem);
}

/** Measures again after the delay: the score if it is unchanged, else null. */
async function settle(
  context: ResourceAgentContext,
  settings: PingSettings,
  score: number,
): Promise<number | null> {
  const { dampenMs, attempts, timeoutMs } = settings;
  const pingsMs = attempts * timeoutMs + PING_EXTRA_MS;
  // A delay beyond the operation's timeout would let the monitor fail instead.
  const roomMs = Math.max(0, context.timeoutMs - 2 * pingsMs - TOOL_TIMEOUT_MS);
  if (dampenMs === 0 || roomMs === 0) return score;
  await context.wait(Math.min(dampenMs, roomMs));
  const again = await measure(context, settings);
  return again === score ? score : null;
}

/** Number of hosts that answer, all asked at once, times the multiplier. */
async function measure(context: ResourceAgentContext, settings: PingSettings): Promise<number> {
  const answered = await Promise.all(
    settings.hosts.map((host) => reaches(context, settings, host)),
  );
  return answered.filter((isReached) => isReached).length * settings.multiplier;
}

async function reaches(
  context: ResourceAgentContext,
  settings: PingSettings,
  host: string,
): Promise<boolean> {
  const { attempts, timeoutMs, options, verbosity } = settings;
  const family = host.includes(":") ? ["-6"] : [];
  const wait = String(Math.ceil(timeoutMs / 1000));
  const args = [...family, "-n", "-q", "-c", "1", "-W", wait, ...options, host];
  let problem = "";
  for (let tried = 0; tried < attempts && !context.signal.aborted; tried++) {
    const result = await context.run("ping", args, { timeoutMs: timeoutMs + PING_EXTRA_MS });
    if (isDone(result)) {
      if (verbosity === 2) context.log(`${host}: answers`);
      return true;
    }
    problem = describeResult(result);
    // Another attempt helps only with a lost packet.
    if (result.kind === "exited" && result.status !== 1) break;
  }
  if (verbosity > 0) context.log(`${host}: no answer, ${problem}`);
  return false;
}

/** The value that is recorded now; null: there is none, or it could not be read. */
async function ask(context: ResourceAgentContext, { name }: PingSettings): Promise<number | null> {
  const result = await callAttributeTool(context, ["-Q", "-n", name]);
  if (!isDone(result)) return null;
  const [, value] = /value="([0-9]+)"/.exec(result.stdout) ?? [];
  return value === undefined ? null : Number(value);
}

async function record(
  context: ResourceAgentContext,
  { name }: PingSettings,
  score: number,
): Promise<string | null> {
  const result = await callAttributeTool(context, ["-n", name, "-U", String(score), "-d", "0"]);
  return isDone(result)
    ? null
    : `attribute ${name}: not set to ${score}, ${describeResult(result)}`;
}

function judge({ name, failureScore }: PingSettings, score: number): ResourceAgentResult {
  if (failureScore === null || score >= failureScore) return SUCCEEDED;
  return failed(OCF_STATUS.error, `${name} "${score}": expected failure_score ${failureScore}`);
}

function fileOf(context: ResourceAgentContext): StateFile {
  return stateFile(context, "pidfile", "ping-*");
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
