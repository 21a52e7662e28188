/** Finds, at the other node's request, which deep checks of a server fail on this host. */
import { InvariantError, messageOf } from "../../base/index.ts";
import type { ResourceAgent } from "../../resource-agents/contract.ts";
import {
  type DeepFinding,
  type OperationRequest,
  renderResourceAgentName,
} from "../core/model/index.ts";
import type { DeepLooks } from "../ports/index.ts";
import { untilAborted } from "./clock/index.ts";
import { type ActionPorts, questionContext, reasonLine } from "./executor/index.ts";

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
    const found = (await agent?.findDeep?.(questionContext(order, ports, signal))) ?? null;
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
