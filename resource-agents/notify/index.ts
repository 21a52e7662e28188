/**
 * ocf:lb:notify, see README.md of this folder.
 *
 * stopped → INIT → MASTER ⇄ BACKUP ⇄ FAULT, in any order → STOP, which counts as stopped
 */

import { addressFamily, OCF_STATUS, shellWord } from "../../base/index.ts";
import { isDone } from "../../linux/command-result.ts";
import { blocks } from "../../linux/obstacles.ts";
import {
  describeParameter,
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
  textParameter,
} from "../contract.ts";
import {
  type Reading,
  readInteger,
  readWords,
  type SettingsResult,
  settingsUnlessRefused,
  withSettings,
} from "../server-process/read-parameters.ts";
import { describeQuickActions, type StateFile, stateFile } from "../state-file.ts";
import { holdsAddress, parseTrackState, plainId, trackFile } from "../track-state.ts";
import {
  checkScripts,
  endBackground,
  hiddenScript,
  inBackground,
  readUser,
  USER_PARAMETER,
} from "../user-script.ts";
import { Rivals } from "./rivals.ts";

/** Longest wait for one script. It keeps running after that. */
const WAIT_MAX_MS = 2000;
/** An address that somebody has deleted is back within this time. */
const REPAIR_MS = 300;
const STATES = {
  MASTER: "gets the address",
  BACKUP: "is without the address",
  FAULT: "is without the address, and has a fault",
  STOP: "stops this resource",
} as const;

/** By resource. They outlive a stop, which the host that gives way may go through. */
const RIVALS = new Map<string, Rivals>();

type State = keyof typeof STATES;

const text = (name: string, short: string, longDescription: string) =>
  describeParameter(name, short, { longDescription });

const PARAMETERS = [
  describeParameter("ip", "The virtual address", {
    isRequired: true,
    longDescription: "A host is MASTER while it has this address.",
  }),
  ...Object.entries(STATES).map(([state, when]) =>
    text(state.toLowerCase(), `Script for ${state}`, `Run by /bin/sh when this host ${when}.`),
  ),
  text("any", "Script for each state", "Run last, with subject, state and priority as arguments."),
  text("subject", "First arguments of any", "By default INSTANCE and the id of the resource."),
  text("priority", "Last argument of any", "0 by default."),
  text("tracks", "Resources of ocf:lb:track", "While one has failed, BACKUP is FAULT."),
  text("nic", "Network interface", "While it is down, BACKUP is FAULT."),
  USER_PARAMETER,
];

interface NotifySettings {
  readonly ip: string;
  readonly nic: string | null;
  readonly tracks: readonly string[];
  readonly subject: readonly string[];
  readonly priority: number;
  readonly user: string | null;
}

/** The resource agent that runs scripts when a host gets or loses an address. */
export const NOTIFY_AGENT: ResourceAgent = {
  metadata: {
    standard: "ocf",
    provider: "lb",
    type: "notify",
    version: "1.0",
    shortDescription: "Runs scripts when a host gets or loses an address",
    longDescription: "Calls scripts as keepalived calls its notify scripts. Run it as a clone.",
    parameters: PARAMETERS,
    actions: describeQuickActions(1000),
  },
  start: withSettings(readSettings, start),
  stop: withSettings(readSettings, stop),
  monitor: withSettings(readSettings, monitor),
  validate: withSettings(readSettings, async () => SUCCEEDED),
  reload: async () => SUCCEEDED,
  // A restart would run the scripts.
  reloadableParameters: PARAMETERS.map(({ name }) => name),
  checkReadiness: async (context) => {
    const read = readSettings(context);
    if (read.kind === "refused") return read.problems.map((problem) => blocks(problem));
    const names = [...Object.keys(STATES), "any"].map((name) => name.toLowerCase());
    const lines = names.flatMap((name) => textParameter(context, name) ?? []);
    return checkScripts(context, lines, read.settings.user);
  },
};

/** A host that already serves at the first start was told so by whoever gave it the address. */
async function start(context: ResourceAgentContext, settings: NotifySettings) {
  const known = await fileOf(context).read();
  if (typeof known === "string" && known !== "STOP") return SUCCEEDED;
  // keepalived may be stopped before the first monitor.
  rivalsOf(context);
  const isAdopted = known !== "STOP" && (await holdsAddress(context, settings.ip));
  return fileOf(context).write(isAdopted ? "MASTER" : "INIT");
}

async function stop(context: ResourceAgentContext, settings: NotifySettings) {
  await endBackground(context);
  await publish(context, "");
  const known = await fileOf(context).read();
  if (typeof known !== "string" || known === "STOP") return SUCCEEDED;
  // The address may have left since the last monitor.
  const hasLeft = known === "MASTER" && !(await holdsAddress(context, settings.ip));
  if (hasLeft) await enter(context, settings, "BACKUP");
  return enter(context, settings, "STOP");
}

async function monitor(context: ResourceAgentContext, settings: NotifySettings) {
  const known = await fileOf(context).read();
  if (typeof known !== "string") return known;
  if (known === "STOP") return failed(OCF_STATUS.notRunning, "stopped");
  if (!context.isProbe) await inBackground(context, () => follow(context, settings));
  return SUCCEEDED;
}

async function follow(context: ResourceAgentContext, settings: NotifySettings): Promise<void> {
  const known = await fileOf(context).read();
  let state = await findState(context, settings);
  if (known === "MASTER" && state !== known) {
    await context.wait(REPAIR_MS);
    state = await findState(context, settings);
  }
  if (context.signal.aborted) return;
  const rivals = rivalsOf(context);
  const staysMaster = state === "MASTER" && known === state;
  const isOvertaken = rivals.isOvertaken(
    staysMaster,
    context.readPeerAttribute?.(attributeOf(context)),
  );
  if (state === "MASTER" && !staysMaster) rivals.noteMaster(String(Date.now()));
  const { reason } =
    state !== known || isOvertaken ? await enter(context, settings, state) : SUCCEEDED;
  if (reason !== "") context.log(reason, "warning");
  await publish(context, rivals.attributeFor(state));
}

function rivalsOf({ resource }: ResourceAgentContext): Rivals {
  const rivals = RIVALS.get(plainId(resource)) ?? new Rivals();
  RIVALS.set(plainId(resource), rivals);
  return rivals;
}

function attributeOf({ resource }: ResourceAgentContext): string {
  return `notified-${plainId(resource)}`;
}

async function publish(context: ResourceAgentContext, value: string): Promise<void> {
  const problem = await context.writeAttributes?.({ [attributeOf(context)]: value });
  if (problem) context.log(problem, "warning");
}

async function findState(context: ResourceAgentContext, settings: NotifySettings): Promise<State> {
  if (await holdsAddress(context, settings.ip)) return "MASTER";
  for (const track of settings.tracks) {
    const known = await trackFile(context, track).read();
    if (typeof known === "string" && parseTrackState(known).verdict === "failed") return "FAULT";
  }
  if (settings.nic === null) return "BACKUP";
  const nics = await context.addresses.nics();
  return nics.some(({ name, isUp }) => name === settings.nic && isUp) ? "BACKUP" : "FAULT";
}

/** Records the state and runs its scripts. One that fails or hangs is only logged. */
async function enter(
  context: ResourceAgentContext,
  { subject, priority, user }: NotifySettings,
  state: State,
): Promise<ResourceAgentResult> {
  const written = await fileOf(context).write(state);
  if (written.status !== OCF_STATUS.ok) return written;
  const words = [...subject, state, String(priority)].map(shellWord).join(" ");
  for (const name of [state.toLowerCase(), "any"]) {
    const given = textParameter(context, name);
    if (given === null) continue;
    const line = `exec >/dev/null 2>&1; ${name === "any" ? `${given} ${words}` : given}`;
    // In a session of its own, which the end of the wait does not reach.
    const { words: command, environment } = hiddenScript(line, user);
    const result = await context.run("setsid", ["--wait", ...command], {
      timeoutMs: WAIT_MAX_MS,
      environment,
    });
    const how = result.kind === "exited" ? `exit status ${result.status}` : "has not ended";
    const hasFailed = !isDone(result) && result.kind !== "timedOut";
    context.log(
      `${state}: script "${name}" ${isDone(result) ? "has run" : how}`,
      hasFailed ? "warning" : undefined,
    );
  }
  return SUCCEEDED;
}

function fileOf(context: ResourceAgentContext): StateFile {
  const resource = plainId(context.resource);
  return stateFile({ ...context, resource, parameters: {} }, "", "notify-*");
}

function readSettings(context: ResourceAgentContext): SettingsResult<NotifySettings> {
  const reading: Reading = { context, problems: [] };
  const ip = textParameter(context, "ip") ?? "";
  if (addressFamily(ip) === null) reading.problems.push(`ip "${ip}": expected an IP address`);
  const subject = readWords(reading, "subject");
  const settings: NotifySettings = {
    ip,
    nic: textParameter(context, "nic"),
    tracks: readWords(reading, "tracks"),
    subject: subject.length > 0 ? subject : ["INSTANCE", plainId(context.resource)],
    priority: readInteger(reading, "priority", { min: 0, max: 255 }) ?? 0,
    user: readUser(reading),
  };
  return settingsUnlessRefused(settings, reading);
}
