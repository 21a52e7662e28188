/**
 * With `auto-recovery`, a failed stop ends when the resource's agent sees that nothing of it is
 * left (docs/develop/scheduler.md#a-failed-stop-that-is-proved-later). That is recorded as a stop.
 * The failure still counts, until `retry-failed.ts` forgets it.
 *
 *   failed ──every 2 s──▶ looking ──it is gone──▶ stopped
 *      ▲──it is still there──┘└──its agent cannot tell──▶ left to a cleanup
 */

import { type Instant, isSameContent, OCF_STATUS } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { isFailure } from "../../history/index.ts";
import {
  type OperationReport,
  type OperationRequest,
  PROVE_STOPPED,
  type ResourceId,
  withoutNumber,
} from "../../model/index.ts";
import { isOnFailOfStopSet } from "../../scheduler/index.ts";
import { newestRecord, newestRecordOf } from "../queries/active.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { isAutoRecovering, nodeAttributes, viewOf } from "../queries/effective-values.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { FailedStop } from "../state/operations-part.ts";
import { inTurn, perform, takeId, withoutEffects } from "../updates/effects.ts";
import { planStop } from "./drop-resources.ts";
import { recordProvedStop } from "./local-operations.ts";
import { noteCauseGone } from "./retry-failed.ts";

/** Longer: clients wait for longer after the cause has gone. Shorter: more scans of /proc. */
const LOOK_EVERY_MS = 2000;

/** Looks for the resources whose stop has failed. Called every second. */
export function proveStops(state: AgentState, now: Instant): AgentStep {
  const failedStops = state.localHistory.resources.flatMap((entry): FailedStop[] => {
    const newest = newestRecord(entry);
    if (newest?.operation !== "stop" || !isFailure(newest)) return [];
    const known = state.failedStops.find(({ callId }) => callId === newest.callId);
    return [known ?? { resource: entry.resource, callId: newest.callId, lookId: null, dueAt: now }];
  });
  const noted = isSameContent(failedStops, state.failedStops) ? state : { ...state, failedStops };
  const due = failedStops.filter(({ dueAt }) => dueAt !== null && now >= dueAt);
  return inTurn(
    noted,
    due.map((one) => (next: AgentState) => look(next, one, now)),
  );
}

function look(state: AgentState, failed: FailedStop, now: Instant): AgentStep {
  const stop = planProvableStop(state, failed.resource, now);
  if (stop === null) return withoutEffects(state);
  const { id: orderId, taken } = takeId(state);
  const order = { ...stop, operation: PROVE_STOPPED };
  const looking = withFailedStop(taken, { ...failed, lookId: orderId, dueAt: null });
  return perform(looking, { kind: "runOperation", orderId, order });
}

/** Null where Pacemaker's meaning holds: with fencing, and with an `on-fail` of the operator. */
function planProvableStop(
  state: AgentState,
  id: ResourceId,
  now: Instant,
): OperationRequest | null {
  const stop = isAutoRecovering(state, now) ? planStop(state, id, now) : null;
  if (stop?.onFail !== "block") return null;
  return isOnFailOfStopSet(viewOf(state, now), withoutNumber(id)) ? null : stop;
}

/** Takes in the result of a look. Null: the report is about something else. */
export function acceptStopProof(
  state: AgentState,
  { orderId, outcome }: OperationReport,
  clock: { readonly now: Instant; readonly wallMs: number },
): AgentStep | null {
  const failed = state.failedStops.find(({ lookId }) => lookId === orderId);
  if (failed === undefined) return null;
  const { resource, callId } = failed;
  const { now } = clock;
  const status = outcome.kind === "exited" ? outcome.status : null;
  const dueAt = status === OCF_STATUS.unimplemented ? null : now + LOOK_EVERY_MS;
  const looked = withFailedStop(state, { ...failed, lookId: null, dueAt });
  const isCurrent = newestRecordOf(state.localHistory, resource)?.callId === callId;
  if (status !== OCF_STATUS.notRunning || !isCurrent) return withoutEffects(looked);
  const stop = planProvableStop(state, resource, now);
  if (stop === null || isUnmanaged(state, resource, now)) return withoutEffects(looked);
  return recordProvedStop(noteCauseGone(looked, resource, now), stop, clock);
}

/** An operator who has stopped an unmanaged resource by hand may start it again. */
function isUnmanaged(state: AgentState, id: ResourceId, now: Instant): boolean {
  const attributes = nodeAttributes(state, state.identity.local.name);
  return (
    readBoolean(attributes, "maintenance", false) ||
    listUnmanaged(state, now).has(withoutNumber(id))
  );
}

function withFailedStop(state: AgentState, changed: FailedStop): AgentState {
  const failedStops = state.failedStops.map((one) =>
    one.callId === changed.callId ? changed : one,
  );
  return { ...state, failedStops };
}
