/**
 * A fence device as a resource: while it is started, its monitor watches it. It fences whether it
 * is started or not, as long as it is enabled.
 */
import { type Obstacle, OCF_STATUS } from "../../../base/index.ts";
import { ONLY_SHOWS, warns } from "../../../linux/obstacles.ts";
import {
  failed,
  parseDurationMs,
  parseOcfBoolean,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../contract.ts";
import { type StateFile, stateFile } from "../../state-file.ts";
import type { RunResourceAgentCommand } from "../load-result.ts";
import {
  callDevice,
  type DeviceAnswer,
  hostCheckOf,
  isForAnyNode,
  listedNodes,
  NO_STATUS,
  nameOnDevice,
  POWERED_OFF,
  readNodeMap,
  timeoutOf,
} from "./call-device.ts";
import {
  chooseReboot,
  type DeviceAction,
  type FenceAgent,
  findFenceAgent,
  leavesOff,
  parameterOf,
  rebootsSafely,
  whyUnsuited,
} from "./describe-agent.ts";

/**
 * Time for which a good answer of the device is cached: each query starts a program and a
 * connection.
 */
const ANSWER_KEPT_MS = 5 * 60_000;

const FOR_ANY_NODE =
  "is used for either node, and may switch off the wrong one: " +
  "set pcmk_host_list to the node whose power it switches";

/** Actions that succeed without fencing anything. */
const HARMLESS = /^(?:on|status|monitor|list|list-status|metadata|manpage|validate-all)$/;

const HOST_CHECKS: ReadonlySet<string> = new Set(["static-list", "dynamic-list", "status", "none"]);

/** The resource agent of `stonith:fence_…`. */
export function deviceAgent(agent: FenceAgent): ResourceAgent {
  const answeredAt = new Map<string, number>();
  const unsuited = whyUnsuited(agent);
  return {
    metadata: agent.metadata,
    ...(unsuited === null ? {} : { unsuited }),
    start: (context) => start(context, agent),
    stop: (context) => stateOf(context).remove(),
    monitor: (context) => monitor(context, agent),
    validate: (context) => validate(context, agent),
    checkReadiness: (context) => checkReadiness(context, agent, answeredAt),
  };
}

function stateOf(context: ResourceAgentContext): StateFile {
  return stateFile(context, "", "fence-*");
}

async function start(
  context: ResourceAgentContext,
  agent: FenceAgent,
): Promise<ResourceAgentResult> {
  const answer = await ask(context, agent);
  return answer.status === OCF_STATUS.ok ? stateOf(context).write("started\n") : answer;
}

async function monitor(
  context: ResourceAgentContext,
  agent: FenceAgent,
): Promise<ResourceAgentResult> {
  const state = await stateOf(context).read();
  if (typeof state !== "string") return state;
  return context.isProbe ? SUCCEEDED : ask(context, agent);
}

async function ask(context: ResourceAgentContext, agent: FenceAgent): Promise<ResourceAgentResult> {
  const { parameters, timeoutMs, run } = context;
  const call = { agent, parameters, timeoutMs, action: "monitor", node: null } as const;
  const { status, reason } = await callDevice(call, run);
  return status === 0 ? SUCCEEDED : failed(OCF_STATUS.error, reason);
}

async function validate(
  context: ResourceAgentContext,
  agent: FenceAgent,
): Promise<ResourceAgentResult> {
  const mistakes = findMistakes(context.parameters, agent.able);
  if (mistakes.length > 0) return failed(OCF_STATUS.notConfigured, mistakes.join("; "));
  if (!agent.able.has("validate-all")) return SUCCEEDED;
  const { timeoutMs, run } = context;
  const parameters = { ...context.parameters, pcmk_monitor_action: "validate-all" };
  // The agents demand a plug, which comes from the node. They do not contact the device.
  const [node = "node"] = listedNodes(parameters);
  const call = { agent, parameters, timeoutMs, action: "monitor", node } as const;
  const { status, reason } = await callDevice(call, run);
  return status === 0 ? SUCCEEDED : failed(OCF_STATUS.notConfigured, reason);
}

/** A device that hangs, refuses the password or lies has to be noticed before it is needed. */
async function checkReadiness(
  context: ResourceAgentContext,
  agent: FenceAgent,
  answeredAt: Map<string, number>,
): Promise<readonly Obstacle[]> {
  const { parameters, peer: node, timeoutMs, resource } = context;
  if (node === undefined) return [];
  const remedy = `lbctl stonith config ${resource}`;
  const isAmbiguous = isForAnyNode(parameters, agent.able) || isOneForSeveral(agent, parameters);
  const ambiguity = isAmbiguous ? [warns(FOR_ANY_NODE, remedy, ONLY_SHOWS)] : [];
  const key = JSON.stringify([resource, parameters, node]);
  const before = answeredAt.get(key);
  if (before !== undefined && performance.now() - before < ANSWER_KEPT_MS) return ambiguity;
  answeredAt.delete(key);
  const about = { agent, parameters, node, timeoutMs };
  const power = await askForPower(about, context.run);
  if (power.kind === "fine") {
    answeredAt.set(key, performance.now());
    return ambiguity;
  }
  // Only the answer "on" clears it: once the node is lost, "off" looks like the truth.
  const lie = (context.foundBefore ?? []).filter(({ code }) => code === "device-says-off");
  if (power.kind === "unknown") {
    const problem = warns(`cannot fence ${node}: ${power.reason}`, remedy, ONLY_SHOWS);
    return [...ambiguity, ...lie, problem];
  }
  if (lie.length > 0 || !(await isRunningAnyway(about, context))) return [...ambiguity, ...lie];
  const advice = agent.isFabric ? "open its port again, or correct the plug" : "check its plug";
  const problem = `says that ${node} is off, but it runs, so the device is not used; ${advice}`;
  return [...ambiguity, warns(problem, remedy, { ...ONLY_SHOWS, code: "device-says-off" })];
}

/**
 * True for the controller of one host that is listed for several. Agents of such controllers have
 * `port_as_ip`, and ignore the plug without it. fence_vmware has it too, but uses the plug.
 */
function isOneForSeveral(agent: FenceAgent, parameters: DeviceFor["parameters"]): boolean {
  const ignoresPlug =
    parameterOf(agent, "port_as_ip") !== undefined &&
    parseOcfBoolean(parameters["port_as_ip"] ?? "") !== true &&
    parameters["pcmk_host_argument"] === undefined &&
    agent.metadata.type !== "fence_vmware";
  return ignoresPlug && listedNodes(parameters).size > 1;
}

/** `fine`: the node is on, or the device is not for it, or its agent has no such query. */
type Power =
  | { readonly kind: "fine" | "off" }
  | { readonly kind: "unknown"; readonly reason: string };

async function askForPower(about: DeviceFor, run: ResourceAgentContext["run"]): Promise<Power> {
  const isForNode = await canFence(about, run);
  if (typeof isForNode === "string") return { kind: "unknown", reason: isForNode };
  if (!isForNode && listedNodes(about.parameters).size === 0) {
    const reason = "the device does not know this name; set pcmk_host_map or pcmk_host_list";
    return { kind: "unknown", reason };
  }
  if (!isForNode || !about.agent.able.has("status")) return { kind: "fine" };
  const answer = await askForNode(about, run);
  if (!isKnown(answer)) return { kind: "unknown", reason: answer.reason };
  return { kind: answer.status === POWERED_OFF ? "off" : "fine" };
}

/** A node may die or start while the device answers, so it has to run between two answers. */
async function isRunningAnyway(about: DeviceFor, context: ResourceAgentContext): Promise<boolean> {
  if ((await context.isPeerAlive?.()) !== true) return false;
  return (await askForNode(about, context.run)).status === POWERED_OFF;
}

// Mistakes in the parameters that the cluster reads itself: no agent checks them, and a device with
// such a value would fence late, or not at all.

/** One message for each invalid value. "" is valid: it removes a parameter. */
export function findMistakes(
  parameters: Readonly<Record<string, string>>,
  able: FenceAgent["able"],
): readonly string[] {
  return Object.entries(parameters).flatMap(([name, value]) => {
    const expected = value === "" ? null : whatIsExpected(name, value, able);
    return expected === null ? [] : [`parameter "${name}" is "${value}": expected ${expected}`];
  });
}

function whatIsExpected(name: string, value: string, able: FenceAgent["able"]): string | null {
  if (name === "pcmk_host_check") {
    return HOST_CHECKS.has(value) ? null : [...HOST_CHECKS].join(", ");
  }
  if (name === "pcmk_host_map") return expectMap(value, () => true, "NODE:PORT");
  if (name === "pcmk_delay_base" && /[:=]/.test(value)) {
    return expectMap(value, isDuration, "NODE:DURATION");
  }
  if (/^pcmk_delay_(base|max)$/.test(name)) return isDuration(value) ? null : "a time such as 5s";
  if (/^(pcmk_[a-z]+_timeout|stonith-timeout)$/.test(name)) {
    return (parseDurationMs(value) ?? 0) > 0 ? null : "a time such as 60s";
  }
  if (/^pcmk_(off|reboot)_action$/.test(name) && HARMLESS.test(value)) {
    return "an action that fences, such as off";
  }
  if (!/^pcmk_[a-z]+_action$/.test(name) || able.size === 0 || able.has(value)) return null;
  return `an action of the agent: ${[...able].join(", ")}`;
}

/** Each node once, and each with a value. */
function expectMap(text: string, isRight: (value: string) => boolean, form: string): string | null {
  const entries = text.split(/[;\s]+/).filter((entry) => entry !== "");
  const pairs = entries.map((entry) => /^([^:=]+)[:=](.+)$/.exec(entry));
  const nodes = pairs.map((pair) => pair?.[1]?.toLowerCase());
  const isWhole = pairs.every((pair) => pair !== null && isRight(pair[2] ?? ""));
  if (!isWhole) return `${form}, separated by semicolons`;
  return new Set(nodes).size < nodes.length ? "each node once" : null;
}

function isDuration(text: string): boolean {
  return parseDurationMs(text) !== null;
}

// Fences one node by one device, if the device can fence that node.

/** Longest time for the query that lets the other node win: a device may hang. */
const GIVING_TIME_MAX_MS = 10_000;

/** A request to fence a node, and the device to use. */
export interface FenceRequest {
  /** Such as `fence_ipmilan`. */
  readonly agentType: string;
  readonly parameters: Readonly<Record<string, string>>;
  readonly node: string;
  readonly method: "reboot" | "off" | "on";
  /** True for the `on` that follows the `off` of all devices of a level. */
  readonly endsReboot?: boolean;
  /** True: the device's own delay is kept. Fencing that a person asks for is not delayed. */
  readonly isDelayed: boolean;
  /** True: the node may be fencing this one right now, and should win the race. */
  readonly letsTargetWin: boolean;
  readonly timeoutMs: number;
  /** Time for the `on` that ends a reboot; absent: the same. */
  readonly onTimeoutMs?: number;
}

/** `otherNodes`: the device is for other nodes. `failed`: the state of the node is unknown. */
export type FenceResult =
  | { readonly kind: "done" }
  | { readonly kind: "otherNodes" }
  | { readonly kind: "failed"; readonly reason: string };

export interface FencePorts {
  readonly run: RunResourceAgentCommand;
  readonly wait: (ms: number) => Promise<void>;
  readonly random: () => number;
  /** A node that was fenced could not be switched on again. */
  readonly onLeftOff: (reason: string) => void;
  readonly folder?: string;
}

/** Fences the node. Never rejects. */
export async function fenceNode(request: FenceRequest, ports: FencePorts): Promise<FenceResult> {
  const { run, folder } = ports;
  const agent = await findFenceAgent(request.agentType, run, folder);
  if (typeof agent === "string")
    return { kind: "failed", reason: `agent "${request.agentType}": ${agent}` };
  if (request.endsReboot === true && leavesOff(agent, request.parameters)) return { kind: "done" };
  const isForNode = await canFence({ ...request, agent }, run);
  if (isForNode !== true) {
    return isForNode === false ? { kind: "otherNodes" } : { kind: "failed", reason: isForNode };
  }
  const [, asked] = await Promise.all([
    request.isDelayed ? ports.wait(delayOf(request, ports.random)) : null,
    request.letsTargetWin ? letTargetWin({ ...request, agent }, run) : null,
  ]);
  // An early level has used its time on that query, and the next level waits.
  const offMs = timeoutOf({ ...request, agent, action: "off" });
  const isEarly = offMs <= GIVING_TIME_MAX_MS && request.timeoutMs < (request.onTimeoutMs ?? 0);
  if (isEarly && asked?.status === NO_STATUS) return resultOf(asked.reason);
  const tell = (action: DeviceAction, timeoutMs = request.timeoutMs) =>
    callDevice({ ...request, agent, action, timeoutMs }, run).then(({ status, reason }) =>
      status === 0 ? null : reason,
    );
  if (request.method !== "reboot") return resultOf(await tell(request.method));
  const way = chooseReboot(agent, request.parameters);
  if (way === "reboot") return resultOf(await tell("reboot"));
  const failure = await tell(
    way === "offThenOn" && rebootsSafely(agent, request.parameters) ? "reboot" : "off",
  );
  // It is off, which is what counts: there is no need to wait until it is on again.
  if (failure === null && way === "offThenOn") {
    void tell("on", request.onTimeoutMs).then((reason) =>
      reason === null ? undefined : ports.onLeftOff(reason),
    );
  }
  return resultOf(failure);
}

/**
 * Gives the other node a head start. This node first sends its own device a query and ignores the
 * answer. That takes about as long as the other node needs to reach its device, however slow
 * devices and hosts are at this moment.
 */
function letTargetWin(about: DeviceFor, run: RunResourceAgentCommand): Promise<DeviceAnswer> {
  const timeoutMs = Math.min(about.timeoutMs, GIVING_TIME_MAX_MS);
  const action = about.agent.able.has("status") ? "status" : "monitor";
  return callDevice({ ...about, action, timeoutMs }, run);
}

function resultOf(failure: string | null): FenceResult {
  return failure === null ? { kind: "done" } : { kind: "failed", reason: failure };
}

/** A node, and the device that may be for it. */
interface DeviceFor {
  readonly agent: FenceAgent;
  readonly parameters: Readonly<Record<string, string>>;
  readonly node: string;
  readonly timeoutMs: number;
}

/** Finds out whether the device can fence this node; a text says why that is not known. */
async function canFence(about: DeviceFor, run: RunResourceAgentCommand): Promise<boolean | string> {
  const { agent, parameters, node } = about;
  switch (hostCheckOf(parameters, agent.able)) {
    case "none":
      return true;
    case "static-list":
      return listedNodes(parameters).has(node.toLowerCase());
    case "dynamic-list": {
      const answer = await callDevice({ ...about, action: "list", node: null }, run);
      if (answer.status !== 0) return answer.reason;
      const listed = answer.output.split(/[\s,;]+/).map((name) => name.toLowerCase());
      return listed.includes(nameOnDevice(parameters, node).toLowerCase());
    }
    case "status": {
      const answer = await askForNode(about, run);
      return isKnown(answer) ? true : answer.reason;
    }
  }
}

/**
 * Asks the device for the power state of the node: its status is 0 for one that is on, 2 for one
 * that is off.
 */
function askForNode(about: DeviceFor, run: RunResourceAgentCommand): Promise<DeviceAnswer> {
  return callDevice({ ...about, action: "status" }, run);
}

/** True when the device has reported the power state of the node. */
function isKnown({ status }: DeviceAnswer): boolean {
  return status === 0 || status === POWERED_OFF;
}

function delayOf({ parameters, node }: FenceRequest, random: () => number): number {
  const base = parameters["pcmk_delay_base"] ?? "";
  const own = readNodeMap(base).get(node.toLowerCase());
  const least = parseDurationMs(own ?? base) ?? 0;
  const most = parseDurationMs(parameters["pcmk_delay_max"] ?? "") ?? 0;
  return Math.max(least, Math.floor(random() * most));
}
