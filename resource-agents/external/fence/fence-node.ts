/** Fences one node by one device, if the device can fence that node. */

import { parseDurationMs } from "../../contract.ts";
import type { RunResourceAgentCommand } from "../load-result.ts";
import { chooseReboot, leavesOff, rebootsSafely } from "./agent-abilities.ts";
import { callDevice, type DeviceAnswer, NO_STATUS, POWERED_OFF, timeoutOf } from "./call-device.ts";
import type { DeviceAction } from "./cluster-parameters.ts";
import { type FenceAgent, findFenceAgent } from "./describe-agent.ts";
import { hostCheckOf, listedNodes, nameOnDevice, readNodeMap } from "./node-names.ts";

/** Longest time for the question that lets the other node win: a device may hang. */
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
export async function fenceNode(wish: FenceRequest, ports: FencePorts): Promise<FenceResult> {
  const { run, folder } = ports;
  const agent = await findFenceAgent(wish.agentType, run, folder);
  if (typeof agent === "string")
    return { kind: "failed", reason: `agent "${wish.agentType}": ${agent}` };
  if (wish.endsReboot === true && leavesOff(agent, wish.parameters)) return { kind: "done" };
  const isForNode = await canFence({ ...wish, agent }, run);
  if (isForNode !== true) {
    return isForNode === false ? { kind: "otherNodes" } : { kind: "failed", reason: isForNode };
  }
  const [, asked] = await Promise.all([
    wish.isDelayed ? ports.wait(delayOf(wish, ports.random)) : null,
    wish.letsTargetWin ? letTargetWin({ ...wish, agent }, run) : null,
  ]);
  // An early level has used its time on that question, and the next level waits.
  const offMs = timeoutOf({ ...wish, agent, action: "off" });
  const isEarly = offMs <= GIVING_TIME_MAX_MS && wish.timeoutMs < (wish.onTimeoutMs ?? 0);
  if (isEarly && asked?.status === NO_STATUS) return resultOf(asked.reason);
  const tell = (action: DeviceAction, timeoutMs = wish.timeoutMs) =>
    callDevice({ ...wish, agent, action, timeoutMs }, run).then(({ status, reason }) =>
      status === 0 ? null : reason,
    );
  if (wish.method !== "reboot") return resultOf(await tell(wish.method));
  const way = chooseReboot(agent, wish.parameters);
  if (way === "reboot") return resultOf(await tell("reboot"));
  const failure = await tell(
    way === "offThenOn" && rebootsSafely(agent, wish.parameters) ? "reboot" : "off",
  );
  // It is off, which is what counts: there is no need to wait until it is on again.
  if (failure === null && way === "offThenOn") {
    void tell("on", wish.onTimeoutMs).then((reason) =>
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
export interface DeviceFor {
  readonly agent: FenceAgent;
  readonly parameters: Readonly<Record<string, string>>;
  readonly node: string;
  readonly timeoutMs: number;
}

/** Finds out whether the device can fence this node; a text says why that is not known. */
export async function canFence(
  about: DeviceFor,
  run: RunResourceAgentCommand,
): Promise<boolean | string> {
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
export function askForNode(about: DeviceFor, run: RunResourceAgentCommand): Promise<DeviceAnswer> {
  return callDevice({ ...about, action: "status" }, run);
}

/** True when the device has reported the power state of the node. */
export function isKnown({ status }: DeviceAnswer): boolean {
  return status === 0 || status === POWERED_OFF;
}

function delayOf({ parameters, node }: FenceRequest, random: () => number): number {
  const base = parameters["pcmk_delay_base"] ?? "";
  const own = readNodeMap(base).get(node.toLowerCase());
  const least = parseDurationMs(own ?? base) ?? 0;
  const most = parseDurationMs(parameters["pcmk_delay_max"] ?? "") ?? 0;
  return Math.max(least, Math.floor(random() * most));
}
