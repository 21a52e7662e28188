/** Runs fence agents against the other node. */

import { rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { secretValues, withoutSecrets } from "../../base/index.ts";
import { runCommand, waitMs } from "../../linux/child-process.ts";
import { fenceNode } from "../../resource-agents/index.ts";
import type { FenceOrder, FenceOutcome } from "../core/model/index.ts";
import type { FenceDevices } from "../ports/index.ts";
import type { WriteLog } from "./event-log.ts";
import { reasonLine } from "./executor/index.ts";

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
      const request = { ...order, agentType: order.agent.type, node: order.target };
      const onLeftOff = (text: string): void => {
        const { target, device } = order;
        const reason = hideSecrets(text, order);
        log({ level: "warning", event: "nodeLeftOff", fields: { target, device, reason } });
      };
      void fenceNode(request, { ...ports, onLeftOff }).then((result) =>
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

// Tells the next agent that the peer is off, however this one ends.

/** The peer was fenced or confirmed to be off; an operator has run `quorum unblock`. */
type PeerMark = "peer-fenced" | "quorum-unblocked";

/** After a longer time without an agent, the peer may have come back unheard. */
const COUNTS_MS = 30_000;

/** The mark is written again after this time, so that it is fresh when the agent is killed. */
const RENEWED_AFTER_MS = 5000;

/** Keeps the mark, in a folder that a reboot clears, for as long as it is told that it is true. */
export function keepPeerMark(
  runFolder: string,
  name: PeerMark,
): (isTrue: boolean, now: number) => void {
  const path = join(runFolder, name);
  let writtenAt: number | null = null;
  return (isTrue, now) => {
    const isFresh = writtenAt !== null && now - writtenAt < RENEWED_AFTER_MS;
    if (isTrue ? isFresh : writtenAt === null) return;
    try {
      if (isTrue) writeFileSync(path, "");
      else rmSync(path, { force: true });
      writtenAt = isTrue ? now : null;
    } catch {
      // The next turn tries again. Without the mark an agent waits for its peer, as after a boot.
    }
  };
}

/** Removes the mark, and says whether it was left just now. */
export function takePeerMark(runFolder: string, name: PeerMark): boolean {
  const path = join(runFolder, name);
  try {
    const { mtimeMs } = statSync(path);
    rmSync(path);
    return Math.abs(Date.now() - mtimeMs) < COUNTS_MS;
  } catch {
    return false; // There is none, or it would outlast what it says.
  }
}
