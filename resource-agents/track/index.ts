/** ocf:lb:track, see README.md of this folder. */

import { uptime } from "node:os";
import type { Obstacle } from "../../base/index.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import {
  describeParameter,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
  textParameter,
} from "../contract.ts";
import { writeAttributes } from "../node-attributes.ts";
import {
  type Reading,
  readDuration,
  readFlag,
  readInteger,
  type SettingsResult,
  settingsUnlessRefused,
  withSettings,
} from "../server-process/read-parameters.ts";
import { describeQuickActions } from "../state-file.ts";
import {
  holdsAddress,
  parseTrackState,
  plainId,
  renderTrackState,
  type TrackState,
  trackFile,
} from "../track-state.ts";
import {
  checkScripts,
  endBackground,
  hiddenScript,
  inBackground,
  readUser,
  USER_PARAMETER,
} from "../user-script.ts";

const INTERVAL_DEFAULT_MS = 2000;
/** Time between SIGTERM and SIGKILL for a script that is late. */
const KILL_AFTER_MS = 2000;
/** A check of a server also fails for a moment when the cluster restarts that server. */
const FAULT_AFTER_MS = 30_000;
const COUNT_BOUNDS = { min: 1, max: 1_000_000 };
/** Exit status of `timeout` for a command that was late. */
const LATE = 124;

const count = (name: string, what: string) =>
  describeParameter(name, `${what} in a row that change the verdict`, {
    type: "integer",
    defaultValue: "1",
    longDescription: "The first result after a start counts at once.",
  });
const flag = (name: string, short: string, longDescription: string) =>
  describeParameter(name, short, { type: "boolean", defaultValue: "false", longDescription });

const PARAMETERS = [
  describeParameter("script", "Command line to run at each monitor", {
    longDescription: "Run by /bin/sh. It passes with exit status 0.",
  }),
  describeParameter("interface", "Network interface to watch", {
    longDescription: "It passes while it is up and has a carrier.",
  }),
  USER_PARAMETER,
  describeParameter("timeout", "Time after which the script has failed", {
    longDescription: "By default the interval of the monitor. It gets SIGTERM, and then SIGKILL.",
  }),
  count("rise", "Successes"),
  count("fall", "Failures"),
  flag("init_fail", "Begin as failed", "After a start it needs rise successes."),
  flag("advisory", "A failure is no fault of the host", "Readiness only warns of it."),
  flag("reverse", "Swap success and failure", "The check passes while the script fails."),
  describeParameter("delay", "Time for which a check that passes is waiting", {
    defaultValue: "0",
    longDescription: "After a start or a failure the attribute is waiting for this long.",
  }),
  describeParameter("ip", "Address that ends the delay", {
    longDescription: "A host that has this address does not wait, and so keeps its preference.",
  }),
];

interface TrackSettings {
  readonly script: string | null;
  readonly nic: string | null;
  readonly user: string | null;
  readonly timeoutMs: number | null;
  readonly rise: number;
  readonly fall: number;
  readonly beginsFailed: boolean;
  readonly isReversed: boolean;
  readonly isAdvisory: boolean;
  readonly delayMs: number;
  readonly ip: string | null;
}

/** The resource agent that tells rules whether a script passes on a node. */
export const TRACK_AGENT: ResourceAgent = {
  metadata: {
    standard: "ocf",
    provider: "lb",
    type: "track",
    version: "1.0",
    shortDescription: "Records in a node attribute whether a script passes",
    longDescription:
      "Runs a script or looks at an interface, and sets the node attribute track-ID to ok, " +
      "waiting or failed. A location rule then moves the address. Run it as a clone.",
    parameters: PARAMETERS,
    actions: describeQuickActions(INTERVAL_DEFAULT_MS),
  },
  start: withSettings(readSettings, start),
  stop,
  monitor: withSettings(readSettings, monitor),
  validate: withSettings(readSettings, async () => SUCCEEDED),
  reload: async () => SUCCEEDED,
  // A restart would forget the verdict.
  reloadableParameters: PARAMETERS.map(({ name }) => name),
  checkReadiness: async (context) => {
    const read = readSettings(context);
    if (read.kind === "refused") return read.problems.map((problem) => blocks(problem));
    const { script, user } = read.settings;
    const found = script === null ? [] : await checkScripts(context, [script], user);
    const known = await trackFile(context, context.resource).read();
    const state = parseTrackState(typeof known === "string" ? known : "");
    return [...found, ...judgeTrack(state, uptime() * 1000, read.settings)];
  },
};

/** A fault that lasts makes the host not ready: no restart or deployment moves clients there. */
export function judgeTrack(
  { verdict, sinceMs }: TrackState,
  nowMs: number,
  { isAdvisory }: Pick<TrackSettings, "isAdvisory">,
): Obstacle[] {
  if (verdict !== "failed") return [];
  const isFault = !isAdvisory && nowMs - sinceMs >= FAULT_AFTER_MS;
  return [(isFault ? blocks : warns)("the check fails on this host")];
}

/** The state after one more result. `nowMs` is the uptime of the host. */
export function stepTrack(
  state: TrackState,
  passes: boolean,
  nowMs: number,
  settings: Pick<TrackSettings, "rise" | "fall" | "beginsFailed" | "delayMs">,
): TrackState {
  const verdict = state.verdict === "" && settings.beginsFailed ? "failed" : state.verdict;
  const hasPassed = verdict === "ok" || verdict === "waiting";
  const count = passes === hasPassed ? 0 : state.count + 1;
  const turns = verdict === "" || count >= (passes ? settings.rise : settings.fall);
  const left = turns ? 0 : count;
  const sinceMs = turns || state.verdict === "" ? nowMs : state.sinceMs;
  if (!(turns ? passes : hasPassed)) return { verdict: "failed", count: left, sinceMs };
  const waits = verdict !== "ok" && nowMs - sinceMs < settings.delayMs;
  return { verdict: waits ? "waiting" : "ok", count: left, sinceMs };
}

async function start(context: ResourceAgentContext): Promise<ResourceAgentResult> {
  const file = trackFile(context, context.resource);
  return typeof (await file.read()) === "string" ? SUCCEEDED : file.write("");
}

async function stop(context: ResourceAgentContext): Promise<ResourceAgentResult> {
  await endBackground(context);
  await publish(context, "");
  return trackFile(context, context.resource).remove();
}

/** A failing check is no failure of this resource: nothing is restarted, and no node is banned. */
async function monitor(
  context: ResourceAgentContext,
  settings: TrackSettings,
): Promise<ResourceAgentResult> {
  const known = await trackFile(context, context.resource).read();
  if (typeof known !== "string") return known;
  const before = parseTrackState(known);
  // An agent that has restarted has lost its attributes.
  if (context.isProbe) await publish(context, before.verdict);
  else await inBackground(context, (cancelled) => check(context, settings, cancelled));
  return SUCCEEDED;
}

async function check(
  context: ResourceAgentContext,
  settings: TrackSettings,
  cancelled: Promise<void>,
) {
  const failure = await Promise.race([runCheck(context, settings), cancelled]);
  const file = trackFile(context, context.resource);
  const known = await file.read();
  // A check that was cut short has seen nothing.
  if (failure === undefined || context.signal.aborted || typeof known !== "string") return;
  const before = parseTrackState(known);
  const passes = (failure === null) !== settings.isReversed;
  let state = stepTrack(before, passes, Math.round(uptime() * 1000), settings);
  const holds = state.verdict === "waiting" && (await holdsAddress(context, settings.ip));
  if (holds) state = { ...state, verdict: "ok" };
  if (state.verdict !== before.verdict) context.log(`${state.verdict}: ${failure ?? "it passes"}`);
  const text = renderTrackState(state);
  const { reason } = text === known ? SUCCEEDED : await file.write(text);
  if (reason !== "") context.log(reason, "warning");
  await publish(context, state.verdict);
}

async function publish(context: ResourceAgentContext, verdict: string): Promise<void> {
  const problem = await writeAttributes(context, {
    [`track-${plainId(context.resource)}`]: verdict,
  });
  if (problem !== null) context.log(problem, "warning");
}

/** Null when it passes, else why not. The script's output may hold secrets, and is dropped. */
async function runCheck(
  context: ResourceAgentContext,
  { script, nic, user, timeoutMs }: TrackSettings,
): Promise<string | null> {
  if (nic !== null) {
    const nics = await context.addresses.nics();
    if (!nics.some(({ name, isUp }) => name === nic && isUp)) return `${nic} is down`;
  }
  if (script === null) return null;
  const limit = `${(timeoutMs || context.intervalMs || INTERVAL_DEFAULT_MS) / 1000}s`;
  const { words, environment } = hiddenScript(script, user);
  const limited = [`--kill-after=${KILL_AFTER_MS / 1000}`, limit, ...words];
  const result = await context.run("timeout", limited, { environment });
  if (result.kind === "notSpawned") return result.reason;
  if (result.kind === "timedOut" || result.status === LATE) return `no result within ${limit}`;
  return result.status === 0 ? null : `exit status ${result.status}`;
}

function readSettings(context: ResourceAgentContext): SettingsResult<TrackSettings> {
  const reading: Reading = { context, problems: [] };
  const settings: TrackSettings = {
    script: textParameter(context, "script"),
    nic: textParameter(context, "interface"),
    user: readUser(reading),
    timeoutMs: readDuration(reading, "timeout"),
    rise: readInteger(reading, "rise", COUNT_BOUNDS) ?? 1,
    fall: readInteger(reading, "fall", COUNT_BOUNDS) ?? 1,
    beginsFailed: readFlag(reading, "init_fail"),
    isAdvisory: readFlag(reading, "advisory"),
    isReversed: readFlag(reading, "reverse"),
    delayMs: readDuration(reading, "delay") ?? 0,
    ip: textParameter(context, "ip"),
  };
  return settingsUnlessRefused(settings, reading);
}
