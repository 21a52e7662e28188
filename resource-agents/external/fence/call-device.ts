/**
 * One action of one fence device. Parameters go to standard input, so that no process list shows
 * them.
 */
import type { CommandResult } from "../../../linux/command-result.ts";
import { parseDurationMs } from "../../contract.ts";
import type { RunResourceAgentCommand } from "../load-result.ts";
import {
  type DeviceAction,
  type FenceAgent,
  isClusterParameter,
  parameterOf,
} from "./describe-agent.ts";

const ATTEMPTS_DEFAULT = 2;
const ATTEMPTS_MAX = 10;
/** Minimum time for a further attempt: a shorter one could not succeed. */
const ATTEMPT_LEAST_MS = 1000;
/** Exit status of `status` for a node that is off. */
export const POWERED_OFF = 2;

export interface DeviceCall {
  readonly agent: FenceAgent;
  readonly parameters: Readonly<Record<string, string>>;
  readonly action: DeviceAction;
  /** The node that it is about; null: the device itself. */
  readonly node: string | null;
  /** Time for actions that have none of their own. */
  readonly timeoutMs: number;
}

/**
 * The outcome of a call; `status` is the agent's. A timeout says nothing about what the device did.
 */
export interface DeviceAnswer {
  readonly status: number;
  readonly output: string;
  /** One line; "" on success. */
  readonly reason: string;
}

/** Errors with which the agents' library ends, after it has given the reason. */
const CLOSING_WORDS = /^(?:Please use|validate-all failed)/;

/** Status of a call that did not run or did not finish. */
export const NO_STATUS = -1;

/** Calls the agent, and retries a failed power action while there is time; never rejects. */
export async function callDevice(
  call: DeviceCall,
  run: RunResourceAgentCommand,
): Promise<DeviceAnswer> {
  const input = inputOf(call);
  if (input === null) {
    return { status: NO_STATUS, output: "", reason: "a parameter has more than one line" };
  }
  const timeoutMs = timeoutOf(call);
  const endsAtMs = performance.now() + timeoutMs;
  const isChange = ["on", "off", "reboot"].includes(call.action);
  const attempts = isChange ? attemptsOf(call) : 1;
  let answer: DeviceAnswer = { status: NO_STATUS, output: "", reason: "not run" };
  for (let attempt = 1; attempt <= attempts; attempt += 1) {
    const leftMs = endsAtMs - performance.now();
    if (attempt > 1 && leftMs < ATTEMPT_LEAST_MS) break;
    const result = await run(call.agent.path, [], { input, timeoutMs: Math.max(1, leftMs) });
    answer = readAnswer(result, call, timeoutMs);
    if (answer.status === 0 || result.kind === "timedOut") break;
  }
  return answer;
}

/** Longest time that an action of this device may take, in milliseconds. */
export function timeoutOf({ parameters, action, timeoutMs }: DeviceCall): number {
  const given = [parameters[`pcmk_${action}_timeout`], parameters["stonith-timeout"]];
  const own = given.map((text) => parseDurationMs(text ?? "")).find((ms) => ms !== null && ms > 0);
  return own ?? timeoutMs;
}

function attemptsOf({ parameters, action }: DeviceCall): number {
  const given = Number(parameters[`pcmk_${action}_retries`] ?? ATTEMPTS_DEFAULT);
  return Number.isInteger(given) && given >= 1 ? Math.min(given, ATTEMPTS_MAX) : ATTEMPTS_DEFAULT;
}

/** The agent's standard input; null when a value would be read as several parameters. */
function inputOf({ agent, parameters, action, node }: DeviceCall): string | null {
  const own = Object.entries(parameters).filter(([name]) => !isClusterParameter(name));
  const values = new Map(own.filter(([name]) => name !== "action"));
  if (parameterOf(agent, "nodename") === undefined) values.delete("nodename");
  if (node !== null) {
    const argument = parameters["pcmk_host_argument"] ?? agent.nameParameter ?? "none";
    if (argument === "plug" || argument === "port") {
      // To the agent both are one option, and the later line would win.
      values.delete("plug");
      values.delete("port");
      values.set(argument, plugOf(parameters, node, agent.able));
    } else if (argument !== "none" && argument !== "") {
      const isFree = ["", "dynamic"].includes(values.get(argument) ?? "");
      if (isFree) values.set(argument, nameOnDevice(parameters, node));
    }
    if (!values.has("nodename")) values.set("nodename", node);
  }
  values.set("action", parameters[`pcmk_${action}_action`] || action);
  const lines = [...values].map(([name, value]) => `${name}=${value}`);
  return lines.some((line) => /[\r\n\0]/.test(line)) ? null : `${lines.join("\n")}\n`;
}

function readAnswer(result: CommandResult, call: DeviceCall, timeoutMs: number): DeviceAnswer {
  if (result.kind === "notSpawned") {
    return { status: NO_STATUS, output: "", reason: `${call.agent.path}: ${result.reason}` };
  }
  if (result.kind === "timedOut") {
    const reason = `no answer to ${call.action} within ${timeoutMs / 1000} s`;
    return { status: NO_STATUS, output: "", reason };
  }
  const { status, stdout, stderr } = result;
  if (status === 0) return { status, output: stdout, reason: "" };
  return { status, output: stdout, reason: readReason(stderr) ?? `exit status ${status}` };
}

/** Fence agents log to standard error, with the time before each line; hints on usage follow. */
function readReason(stderr: string): string | null {
  const lines = stderr.split("\n").map((line) => line.replace(/^[\d-]+ [\d:,]+ /, "").trim());
  const errors = lines.filter((line) => line.startsWith("ERROR: "));
  const messages = errors.map((line) => line.slice("ERROR: ".length));
  const last = messages.filter((line) => !CLOSING_WORDS.test(line)).at(-1);
  return last ?? lines.filter((line) => line !== "").at(-1) ?? null;
}

// The nodes as a fence device knows them, by its parameters.

type Parameters = Readonly<Record<string, string>>;

/** Entries such as `ip1:4;ip2:5`, as `pcmk_host_map` and `pcmk_delay_base` have them. */
export function readNodeMap(text: string): ReadonlyMap<string, string> {
  const entries = text.split(/[;\s]+/).flatMap((entry) => {
    const [name = "", ...value] = entry.split(/[:=]/);
    const joined = value.join(":");
    return name === "" || joined === "" ? [] : [[name.toLowerCase(), joined] as const];
  });
  return new Map(entries);
}

export function nameOnDevice(parameters: Parameters, node: string): string {
  return readNodeMap(parameters["pcmk_host_map"] ?? "").get(node.toLowerCase()) ?? node;
}

/** The way to find out whether a device can fence a node. */
export type HostCheck = "static-list" | "dynamic-list" | "status" | "none";

/** The configured host check, or the default for an agent with the actions in `able`. */
export function hostCheckOf(parameters: Parameters, able: ReadonlySet<string>): HostCheck {
  const given = parameters["pcmk_host_check"] ?? "";
  if (given === "static-list" || given === "dynamic-list") return given;
  if (given === "status" || given === "none") return given;
  const hasList = [parameters["pcmk_host_list"], parameters["pcmk_host_map"]].some(
    (text) => text !== undefined && text !== "",
  );
  if (hasList) return "static-list";
  if (able.has("list")) return "dynamic-list";
  return able.has("status") ? "status" : "none";
}

/**
 * The outlet or machine to switch for a node. A configured `plug` or `port` is the outlet of one
 * node, so it does not count for a device that is used for several.
 */
export function plugOf(parameters: Parameters, node: string, able: ReadonlySet<string>): string {
  const { size } = listedNodes(parameters);
  const isForSeveral = size > 1 || (size === 0 && hostCheckOf(parameters, able) === "dynamic-list");
  const fixed = (name: string): string | undefined => {
    const value = parameters[name] ?? "";
    return isForSeveral || value === "" || value === "dynamic" ? undefined : value;
  };
  const mapped = readNodeMap(parameters["pcmk_host_map"] ?? "").get(node.toLowerCase());
  // Stored devices may have a `plug` of no meaning beside their map, and rely on this order.
  return fixed("port") ?? mapped ?? fixed("plug") ?? node;
}

/**
 * True where the configuration does not say which node the device is for, and it has no list. The
 * device of a single host answers whichever node it is asked for, and then switches off its own.
 */
export function isForAnyNode(parameters: Parameters, able: ReadonlySet<string>): boolean {
  const isChosen = (parameters["pcmk_host_check"] ?? "") !== "";
  return !isChosen && hostCheckOf(parameters, able) === "status";
}

/** The nodes that the two lists of the configuration name, in lower case. */
export function listedNodes(parameters: Parameters): ReadonlySet<string> {
  const listed = (parameters["pcmk_host_list"] ?? "").toLowerCase().split(/[\s,;]+/);
  const mapped = readNodeMap(parameters["pcmk_host_map"] ?? "").keys();
  return new Set([...mapped, ...listed.filter((name) => name !== "")]);
}
