/** Calls of resource agents whose results are no part of the history. */
import { InvariantError, messageOf, OCF_STATUS } from "../../base/index.ts";
import {
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../resource-agents/contract.ts";
import {
  type DeepFinding,
  type OperationRequest,
  renderResourceAgentName,
} from "../core/model/index.ts";
import type { DeepLooks, MonitorTrials } from "../ports/index.ts";
import { untilAborted } from "./clock.ts";
import {
  type ActionPorts,
  findAction,
  queryContext,
  reasonLine,
  runAction,
} from "./executor/index.ts";

/** An operator waits for the answer. A monitor that needs its longer timeout is accepted. */
export const TRIAL_MAX_MS = 20_000;

/** A planned move waits for the answer; without one it relies on the last inspection. */
export const READINESS_MAX_MS = 1000;

/** Statuses of a resource that works, if not fully: a server behind it may be down. */
const WORKING: readonly number[] = [OCF_STATUS.degraded, OCF_STATUS.degradedPromoted];

export interface MonitorTrialPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  /** Called once for each trial, from a later turn. */
  readonly onTried: (askId: number, problem: string) => void;
}

/** Runs monitors once, beside the operations of their resources: a monitor changes nothing. */
export function openMonitorTrials(ports: MonitorTrialPorts): MonitorTrials {
  return {
    tryOnce: (askId, order) => {
      void tryMonitor(order, ports).then((problem) => ports.onTried(askId, problem));
    },
  };
}

async function tryMonitor(order: OperationRequest, ports: MonitorTrialPorts): Promise<string> {
  const agent = await ports.findResourceAgent(renderResourceAgentName(order.agent));
  const isForStart = order.operation === "validate-all";
  if (agent === null) return "";
  const act = isForStart ? readinessOf(agent, order) : findAction(agent, order.operation);
  if (act === null) return "";
  const timeoutMs = Math.min(order.timeoutMs, isForStart ? READINESS_MAX_MS : TRIAL_MAX_MS);
  const cancel = new AbortController().signal;
  const { outcome, reason } = await runAction(
    { order: { ...order, timeoutMs }, described: agent.metadata.parameters, act, cancel },
    ports,
  );
  if (outcome.kind === "timedOut") return timeoutMs < order.timeoutMs ? "" : reason;
  if (outcome.kind !== "exited") return "";
  const { status } = outcome;
  // A resource that has stopped meanwhile says nothing about its monitor.
  const isFine = [
    order.expectedStatus ?? OCF_STATUS.ok,
    OCF_STATUS.notRunning,
    ...WORKING,
  ].includes(status);
  if (isFine) return "";
  return reason === "" ? `ended with status ${status}` : reason;
}

/** The agent's own search for what would make a start fail; null: it has none. */
function readinessOf({ checkReadiness }: ResourceAgent, { holdsPorts }: OperationRequest) {
  if (checkReadiness === undefined) return null;
  return async (context: ResourceAgentContext): Promise<ResourceAgentResult> => {
    const findings = await checkReadiness(context);
    const first = findings.find(
      ({ severity, code }) => severity === "blocks" && !(holdsPorts && code === "port-taken"),
    );
    return first === undefined ? SUCCEEDED : failed(OCF_STATUS.error, first.problem);
  };
}

// Finds, at the other node's request, which deep checks of a server fail on this host.

/** Most names of one kind in a finding, which goes to the peer in one message. */
const NAMES_MAX = 200;

export interface DeepLookPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  /** Called once for each check, from a later turn; null: the result is unknown. */
  readonly onLooked: (lookId: number, finding: DeepFinding | null) => void;
}

/**
 * Runs the deep checks of agents, one at a time. While one is still running, even past its timeout,
 * the result of the next is unknown. So is the result for an agent without deep checks.
 */
export function openDeepLooks(ports: DeepLookPorts): DeepLooks {
  let isLooking = false;
  const look = async (order: OperationRequest): Promise<DeepFinding | null> => {
    if (isLooking) return null;
    isLooking = true;
    const signal = AbortSignal.timeout(Math.max(1, order.timeoutMs));
    const found = askResourceAgent(order, ports, signal).finally(() => {
      isLooking = false;
    });
    return untilAborted(found, signal);
  };
  return {
    look: (lookId, order) => {
      void look(order).then((finding) => ports.onLooked(lookId, finding));
    },
  };
}

async function askResourceAgent(
  order: OperationRequest,
  ports: DeepLookPorts,
  signal: AbortSignal,
): Promise<DeepFinding | null> {
  try {
    const agent = await ports.findResourceAgent(renderResourceAgentName(order.agent));
    const found = (await agent?.findDeep?.(queryContext(order, ports, signal))) ?? null;
    if (found === null) return null;
    return { checks: withinLimit(found.checks), groups: withinLimit(found.groups) };
  } catch (error) {
    if (error instanceof InvariantError) throw error;
    const words = messageOf(error);
    const line = reasonLine(`deep checks for the other node: ${words}`);
    const fields = { resource: order.resource, operation: order.operation, line };
    ports.log({ level: "warning", event: "agentSaid", fields });
    return null;
  }
}

/** A longer list could not be compared in full, so it counts as unknown. */
function withinLimit(names: readonly string[] | null): readonly string[] | null {
  return names !== null && names.length > NAMES_MAX ? null : (names?.map(reasonLine) ?? null);
}
