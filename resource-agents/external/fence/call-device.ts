/**
 * One action of one fence device. Parameters go to standard input, so that no process list shows
 * them.
 */
import { type CommandResult, parseDurationMs } from "../../contract.ts";
import type { RunResourceAgentCommand } from "../load-result.ts";
import { type DeviceAction, isClusterParameter } from "./cluster-parameters.ts";
import { type FenceAgent, parameterOf } from "./describe-agent.ts";
import { nameOnDevice, plugOf } from "./node-names.ts";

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
