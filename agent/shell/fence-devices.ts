/** Runs fence agents against the other node. */
import { secretValues, withoutSecrets } from "../../base/index.ts";
import { fenceNode, runCommand, waitMs } from "../../resource-agents/index.ts";
import type { FenceOrder, FenceOutcome } from "../core/model/index.ts";
import type { FenceDevices } from "../ports/index.ts";
import { reasonLine } from "./executor/index.ts";
import type { WriteLog } from "./log/index.ts";

export interface FenceDeviceParts {
  readonly log: WriteLog;
  readonly onEnded: (callId: number, outcome: FenceOutcome) => void;
  /** Folder of the fence agents; absent: the usual one. */
  readonly folder?: string;
}

/** Opens the devices. Each call is bounded by the timeouts of its device. */
export function openFenceDevices({ onEnded, log, folder }: FenceDeviceParts): FenceDevices {
  const ports = {
    run: runCommand,
    wait: waitMs,
    random: Math.random,
    ...(folder === undefined ? {} : { folder }),
  };
  return {
    fence: (callId, order) => {
      const wish = { ...order, agentType: order.agent.type, node: order.target };
      const onLeftOff = (text: string): void => {
        const { target, device } = order;
        const reason = hideSecrets(text, order);
        log({ level: "warning", event: "nodeLeftOff", fields: { target, device, reason } });
      };
      void fenceNode(wish, { ...ports, onLeftOff }).then((result) =>
        onEnded(callId, outcomeOf(result, order)),
      );
    },
  };
}

/** Hides secrets in a failure: agents may echo their parameters. */
function outcomeOf(result: Awaited<ReturnType<typeof fenceNode>>, order: FenceOrder): FenceOutcome {
  if (result.kind !== "failed") return result;
  return { kind: "failed", reason: hideSecrets(result.reason, order) };
}

function hideSecrets(text: string, { parameters }: FenceOrder): string {
  return reasonLine(withoutSecrets(text, secretValues(parameters, [])));
}
