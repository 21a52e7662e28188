/**
 * A fence device as a resource: while it is started, its monitor watches it. It fences whether it
 * is started or not, as long as it is enabled.
 */

import { OCF_STATUS } from "../../../base/index.ts";
import {
  failed,
  type Obstacle,
  ONLY_SHOWS,
  parseDurationMs,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
  warns,
} from "../../contract.ts";
import { type StateFile, stateFile } from "../../state-file.ts";
import { callDevice } from "./call-device.ts";
import type { FenceAgent } from "./describe-agent.ts";
import { askForNode, canFence, type DeviceFor, isKnown } from "./fence-node.ts";
import { isForAnyNode } from "./node-names.ts";

/**
 * Time for which a good answer of the device is cached: each question starts a program and a
 * connection.
 */
const ANSWER_KEPT_MS = 5 * 60_000;

const FOR_ANY_NODE =
  "is used for either node, and may switch off the wrong one: " +
  "set pcmk_host_list to the node whose power it switches";

const HOST_CHECKS: ReadonlySet<string> = new Set(["static-list", "dynamic-list", "status", "none"]);

/** The resource agent of `stonith:fence_…`. */
export function deviceAgent(agent: FenceAgent): ResourceAgent {
  const answeredAt = new Map<string, number>();
  return {
    metadata: agent.metadata,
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
  const call = { agent, parameters, timeoutMs, action: "monitor", node: null } as const;
  const { status, reason } = await callDevice(call, run);
  return status === 0 ? SUCCEEDED : failed(OCF_STATUS.notConfigured, reason);
}

/** A device that hangs, or refuses the password, has to be noticed before it is needed. */
async function checkReadiness(
  context: ResourceAgentContext,
  agent: FenceAgent,
  answeredAt: Map<string, number>,
): Promise<readonly Obstacle[]> {
  const { parameters, peer: node, run, timeoutMs, resource } = context;
  if (node === undefined) return [];
  const remedy = `lbctl stonith config ${resource}`;
  if (isForAnyNode(parameters, agent.able)) return [warns(FOR_ANY_NODE, remedy, ONLY_SHOWS)];
  const key = JSON.stringify([resource, parameters, node]);
  const before = answeredAt.get(key);
  if (before !== undefined && performance.now() - before < ANSWER_KEPT_MS) return [];
  answeredAt.delete(key);
  const about = { agent, parameters, node, timeoutMs };
  const problem = await findProblem(about, run);
  if (problem === null) {
    answeredAt.set(key, performance.now());
    return [];
  }
  return [warns(`cannot fence ${node}: ${problem}`, remedy, ONLY_SHOWS)];
}

async function findProblem(
  about: DeviceFor,
  run: ResourceAgentContext["run"],
): Promise<string | null> {
  const isForNode = await canFence(about, run);
  if (isForNode === false) return null;
  if (isForNode !== true) return isForNode;
  if (!about.agent.able.has("status")) return null;
  const answer = await askForNode(about, run);
  return isKnown(answer) ? null : answer.reason;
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
