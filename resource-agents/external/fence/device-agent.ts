/**
 * A fence device as a resource: started, it is watched by its monitor. It fences whether it is
 * started or not, as long as it is enabled.
 */
import { OCF_STATUS } from "../../../agent/core/base/index.ts";
import type {
  ReadinessFinding,
  ResourceAgent,
  ResourceAgentContext,
  ResourceAgentResult,
} from "../../contract.ts";
import { failed, SUCCEEDED } from "../../contract.ts";
import { type StateFile, stateFile } from "../../state-file.ts";
import { callDevice } from "./call-device.ts";
import type { FenceAgent } from "./describe-agent.ts";
import { askForNode, canFence, isKnown } from "./fence-node.ts";
import { findMistakes } from "./find-mistakes.ts";
import { isForAnyNode } from "./node-names.ts";

/**
 * Time for which an answer of the device counts: each question starts a program and a connection.
 */
const ANSWER_KEPT_MS = 5 * 60_000;

const FOR_ANY_NODE =
  "is used for either node, and may switch off the wrong one: " +
  "set pcmk_host_list to the node whose power it switches";

/** The resource agent of `stonith:fence_…`. */
export function deviceAgent(agent: FenceAgent): ResourceAgent {
  const answers = new Map<string, { readonly atMs: number }>();
  return {
    metadata: agent.metadata,
    start: (context) => start(context, agent),
    stop: (context) => stateOf(context).remove(),
    monitor: (context) => monitor(context, agent),
    validate: (context) => validate(context, agent),
    checkReadiness: (context) => checkReadiness(context, agent, answers),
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
  const parameters = { ...context.parameters, pcmk_monitor_action: "validate-all" };
  const call = { agent, parameters, timeoutMs: context.timeoutMs } as const;
  const { status, reason } = await callDevice(
    { ...call, action: "monitor", node: null },
    context.run,
  );
  return status === 0 ? SUCCEEDED : failed(OCF_STATUS.notConfigured, reason);
}

/** A device that hangs, or refuses the password, has to be known before it is needed. */
async function checkReadiness(
  context: ResourceAgentContext,
  agent: FenceAgent,
  answers: Map<string, { readonly atMs: number }>,
): Promise<readonly ReadinessFinding[]> {
  const { parameters, peer: node, run, timeoutMs, resource } = context;
  if (node === undefined) return [];
  const remedy = `lbctl stonith config ${resource}`;
  if (isForAnyNode(parameters, agent.able)) {
    return [{ severity: "warns", problem: FOR_ANY_NODE, remedy }];
  }
  const key = JSON.stringify([resource, parameters, node]);
  const before = answers.get(key);
  if (before !== undefined && performance.now() - before.atMs < ANSWER_KEPT_MS) return [];
  answers.delete(key);
  const about = { agent, parameters, node, timeoutMs };
  const problem = await findProblem(about, run);
  if (problem === null) {
    answers.set(key, { atMs: performance.now() });
    return [];
  }
  return [{ severity: "warns", problem: `cannot fence ${node}: ${problem}`, remedy }];
}

async function findProblem(
  about: Parameters<typeof canFence>[0],
  run: ResourceAgentContext["run"],
): Promise<string | null> {
  const isForIt = await canFence(about, run);
  if (isForIt === false) return null;
  if (isForIt !== true) return isForIt;
  if (!about.agent.able.has("status")) return null;
  const answer = await askForNode(about, run);
  return isKnown(answer) ? null : answer.reason;
}
