/**
 * A server that runs on one host, and waits for a network share that hangs only there. Unlike a
 * wait for a local disk, SIGKILL ends this one. So the wait is no longer excused: it becomes a
 * failure that bans this node, and the server moves
 * (docs/develop/watch-and-rating.md#a-hanging-disk).
 */

import { type Instant, OCF_STATUS } from "../../../../base/index.ts";
import {
  listClusterMounts,
  listPrimitives,
  type OperationReport,
  type ResourceId,
} from "../../model/index.ts";
import { acceptReport, finishOperation } from "../operations/local-operations.ts";
import { latestResultOf } from "../queries/active.ts";
import { placementsOf } from "../queries/ask-scheduler.ts";
import { isForEveryNode } from "../queries/effective-values.ts";
import { isFailingThere } from "../queries/hanging-copies.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { judgeStandby } from "../queries/standby-verdict.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "../updates/effects.ts";

/** Fails the monitor of the first such server. Called every second. */
export function leaveHungShare(state: AgentState, wallMs: number, now: Instant): AgentStep {
  const clock = { now, wallMs };
  for (const { resource, findings } of state.inspections.here?.inspection.resources ?? []) {
    const share = findings.find(({ code }) => code === "share-hangs");
    const report = share === undefined ? null : planFailure(state, resource, share.problem);
    if (report === null) continue;
    const after = acceptReport(state, report, clock).state;
    if (movesToPeer({ before: state, after }, resource, now)) {
      return finishOperation(state, report, clock);
    }
  }
  return withoutEffects(state);
}

/** The failure of a monitor that has found the server waiting. Null: it has to keep waiting. */
function planFailure(
  state: AgentState,
  resource: ResourceId,
  reason: string,
): OperationReport | null {
  const { cib, localHistory, orders } = state;
  const wait = latestResultOf(localHistory, resource);
  if (!wait?.waitsForDisk || isFailingThere(localHistory, resource)) return null;
  if (isForEveryNode(cib, resource) || !isPeerReadySince(state, wait.changedAt)) return null;
  // The standby cannot check a share that the cluster mounts only where the server runs.
  if (listClusterMounts(listPrimitives(cib)).length > 0) return null;
  const monitor = [...orders.values()].find(({ callId }) => callId === wait.callId);
  if (monitor === undefined) return null;
  const outcome = { kind: "exited", status: OCF_STATUS.error } as const;
  const { orderId } = monitor;
  const { ranForMs } = wait;
  return { orderId, outcome, ranForMs, reason, wasRepaired: false, waitsForDisk: true };
}

/** An older check does not count: the file server may have failed for both hosts since. */
function isPeerReadySince(state: AgentState, sinceAt: Instant): boolean {
  const { there } = state.inspections;
  if (!hasPeer(state) || there === null || there.atWallMs - state.wallAheadMs <= sinceAt) {
    return false;
  }
  const { fault, obstacle } = judgeStandby(state, false);
  return fault === null && obstacle === null;
}

/** True if the scheduler would move the server, and leave nothing that runs now without a node. */
function movesToPeer(
  states: { readonly before: AgentState; readonly after: AgentState },
  resource: ResourceId,
  now: Instant,
): boolean {
  const after = placementsOf(states.after, now);
  if (after[resource] !== states.after.identity.peer.name) return false;
  const before = Object.entries(placementsOf(states.before, now));
  return before.every(([id, node]) => node === null || (after[id] ?? null) !== null);
}
