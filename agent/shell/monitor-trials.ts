import { OCF_STATUS } from "../../base/index.ts";
import {
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../resource-agents/contract.ts";
import { type OperationRequest, renderResourceAgentName } from "../core/model/index.ts";
import type { MonitorTrials } from "../ports/index.ts";
import { type ActionPorts, findAction, runAction } from "./executor/index.ts";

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
