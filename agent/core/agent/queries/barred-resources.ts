/** Resources that old failures keep off this node, and what forgetting those failures would do. */

import { type Instant, OCF_STATUS } from "../../../../base/index.ts";
import { isClaiming } from "../../arbitration/index.ts";
import { forgetResource, isFailure } from "../../history/index.ts";
import {
  type Decision,
  INFINITY_SCORE,
  type OperationOutcome,
  type ResourceHistory,
  type ResourceId,
  withoutNumber,
} from "../../model/index.ts";
import { planOnce, planOperationOn } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isStartDoubtful } from "./acting-alone.ts";
import { isActive, newestRecord } from "./active.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import { inputWithoutPeer } from "./claim.ts";
import {
  findPrimitive,
  isForEveryNode,
  metaOf,
  migrationThreshold,
  viewOf,
} from "./effective-values.ts";
import { hasPeer } from "./ring-members.ts";

/** Statuses after which the scheduler bans a node, or both, whatever the count of failures. */
const BANNING: ReadonlySet<number> = new Set([
  OCF_STATUS.invalidParameter,
  OCF_STATUS.unimplemented,
  OCF_STATUS.insufficientPrivileges,
  OCF_STATUS.notInstalled,
  OCF_STATUS.notConfigured,
]);

/** Values of `on-fail` with which an operator has asked for a failure to last. */
const LASTING: readonly string[] = ["block", "stop", "standby"];

/** A resource that does not run on this node, and may not start here because it has failed. */
export interface Barred {
  readonly resource: ResourceId;
  readonly failedAt: Instant;
  /** True when an operation hung: another attempt may hold up all plans for as long. */
  readonly hasTimedOut: boolean;
  /** The latest readiness check; `unknown`: there was none, or it passed before the failure. */
  readonly readiness: "passes" | "blocks" | "unknown";
}

/** Lists them. One whose stop has failed may still be active, so it is never among them. */
export function listBarred(state: AgentState, now: Instant): readonly Barred[] {
  const { resources, failcounts } = state.localHistory;
  if (failcounts.length === 0 && !resources.some(({ records }) => records.some(isFailure)))
    return [];
  return resources.flatMap((entry) => {
    const { resource } = entry;
    const failures = listFailures(state, entry);
    if (failures.length === 0 || (isActive(entry) && !lacksItsStop(state, entry, now))) return [];
    const threshold = migrationThreshold(state, resource, now) || INFINITY_SCORE;
    const isCounted = failures.reduce((sum, { count }) => sum + count, 0) >= threshold;
    if (!isCounted && !failures.some(({ outcome }) => isBanning(outcome))) return [];
    if (isMeantToLast(state, resource, now)) return [];
    const failedAt = Math.max(...failures.map(({ at }) => at));
    const hasTimedOut = failures.some(({ outcome }) => outcome?.kind === "timedOut");
    return [{ resource, failedAt, hasTimedOut, readiness: readinessOf(state, resource, failedAt) }];
  });
}

/** A node without the witness's consent plans nothing, not even the stop after a failed start. */
function lacksItsStop(state: AgentState, entry: ResourceHistory, now: Instant): boolean {
  const newest = newestRecord(entry);
  if (newest?.operation !== "start" || !isFailure(newest)) return false;
  return isForEveryNode(state.cib, entry.resource) && isStartDoubtful(state, now);
}

/** True when a resource that has failed on either node runs on neither, and is not disabled. */
export function isAnyDown(state: AgentState, barred: readonly Barred[], now: Instant): boolean {
  const { localHistory, peerHistory } = state;
  const failedThere = hasPeer(state) ? peerHistory.failcounts : [];
  const own = localHistory.resources.filter((entry) => !lacksItsStop(state, entry, now));
  const entries = [...own, ...(hasPeer(state) ? peerHistory.resources : [])];
  const running = new Set(entries.filter(isActive).map(({ resource }) => resource));
  const isWanted = (id: ResourceId) => metaOf(state, id, now)["target-role"] !== "Stopped";
  return [...barred, ...failedThere].some(
    ({ resource }) => !running.has(resource) && isWanted(resource),
  );
}

/**
 * Asks the scheduler what it would do without the failures of these resources. `disturbs`: it would
 * move, restart or stop something that runs. `revives`: the same, but something that runs nowhere
 * would start. `unmanaged`: an operator is at work on one of them.
 */
export function previewForgetting(
  state: AgentState,
  resources: readonly ResourceId[],
  now: Instant,
): "harmless" | "revives" | "disturbs" | "unmanaged" {
  // What a lost peer holds would read as unmanaged, although the takeover waits for this node.
  const isOffered = state.peerFacts?.state === "unwell" || isClaiming(state.arbitration);
  const isAwaited = !hasPeer(state) && isOffered;
  const input = isAwaited ? inputWithoutPeer(state, now) : schedulerInput(state, now);
  const present = planOnce(input);
  const ids = resources.map(withoutNumber);
  const own = present.states.filter(({ resource }) => ids.includes(withoutNumber(resource)));
  if (own.some(({ isManaged }) => !isManaged)) return "unmanaged";
  const histories = input.histories.map((history) =>
    history.node === state.identity.local.name
      ? resources.reduce(forgetResource, history)
      : history,
  );
  const plan = planOnce({ ...input, histories });
  const known = new Set(present.decisions.filter(isDisturbing).map(({ resource }) => resource));
  if (!plan.decisions.some((one) => isDisturbing(one) && !known.has(one.resource)))
    return "harmless";
  const down = present.states.filter(({ activeOn }) => activeOn.length === 0);
  const isRevived = (plan.after ?? []).some(
    ({ resource, activeOn }) =>
      activeOn.length > 0 && down.some((one) => one.resource === resource),
  );
  return isRevived ? "revives" : "disturbs";
}

function isDisturbing({ what }: Decision): boolean {
  return what !== "leave" && what !== "start" && what !== "promote";
}

interface Failure {
  readonly count: number;
  readonly at: Instant;
  readonly outcome: OperationOutcome | undefined;
}

/** A failed probe has a record and no count; a failed monitor loses its record with the stop. */
function listFailures(
  { localHistory }: AgentState,
  { resource, records }: ResourceHistory,
): readonly Failure[] {
  const counted = localHistory.failcounts.filter((one) => one.resource === resource);
  return [
    ...counted.map(({ count, lastFailureAt, last }) => ({
      count,
      at: lastFailureAt,
      outcome: last?.outcome,
    })),
    ...records
      .filter(isFailure)
      .map(({ changedAt, outcome }) => ({ count: 0, at: changedAt, outcome })),
  ];
}

function isBanning(outcome: OperationOutcome | undefined): boolean {
  return outcome?.kind === "exited" ? BANNING.has(outcome.status) : outcome?.kind === "notSpawned";
}

/** Also true for a resource that is no longer configured. */
function isMeantToLast(state: AgentState, resource: ResourceId, now: Instant): boolean {
  const primitive = findPrimitive(state.cib, resource);
  if (primitive === null) return true;
  const start = planOperationOn(viewOf(state, now), primitive.id, "start");
  const monitors = primitive.operations.filter(({ name }) => name === "monitor");
  const policies = [start?.onFail, ...monitors.map(({ options }) => options["on-fail"])];
  return policies.some((policy) => LASTING.includes(policy ?? ""));
}

function readinessOf(state: AgentState, id: ResourceId, failedAt: Instant): Barred["readiness"] {
  const { here } = state.inspections;
  const own = here?.inspection.resources.find(({ resource }) => resource === withoutNumber(id));
  if (here === null || own === undefined) return "unknown";
  if (own.findings.some(({ severity }) => severity === "blocks")) return "blocks";
  return here.atWallMs - state.wallAheadMs > failedAt ? "passes" : "unknown";
}
