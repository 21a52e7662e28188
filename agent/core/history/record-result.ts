// biome-ignore-all lint/complexity/useMaxParams: history, whose, what, how: no two of one type.

import { OCF_STATUS } from "../../../base/index.ts";
import {
  type Absence,
  type Action,
  endsRecurring,
  type Failcount,
  INFINITY_SCORE,
  isAddressAgent,
  isReload,
  type NameValues,
  type NodeHistory,
  type NodeName,
  type OnFail,
  type OperationRecord,
  type OperationRequest,
  type ResourceAgentName,
  type ResourceHistory,
  type ResourceId,
  type Transition,
} from "../model/index.ts";
import { staysLocked } from "./forget.ts";
import { isFailure, isFoundActive, isOutcomeEqual, isProbe } from "./judge.ts";

const LEAVES_NO_RECORD: ReadonlySet<string> = new Set(["notify", "reload", "validate-all"]);

/** Options that decide how a result counts. */
export interface RecordOptions {
  /** The property start-failure-is-fatal: a failed start forbids the node at once. */
  readonly isStartFailureFatal: boolean;
  /** True: a restart on this node cannot help, so a failure counts as infinity. */
  readonly bansNode?: boolean;
  /** The `on-fail` of the operation, resolved, as its order says it. */
  readonly onFail: OnFail;
  /** Agent and parameters of the operation, kept for the stop; absent: what is known stays. */
  readonly call?: { readonly agent: ResourceAgentName; readonly parameters: NameValues };
  /** Time since which the resource is kept for this node, by the order; absent: it is not. */
  readonly lockedSinceS?: number | undefined;
}

/**
 * Enters one result into a node's history. It replaces the record of the same operation and
 * interval, so the history holds at most one of each. An operation that changes the state or the
 * role also ends the recurring ones when it has ended, and their records go. A failure counts once
 * for each time that the operation begins to fail: probes, notifications and ignored failures never
 * count, a failed stop and (where start-failure-is-fatal is on) a failed start count as infinity. A
 * timeout is a failure.
 *
 * Notifications, and checks and reloads that a person asked for, leave no record: a server that
 * refuses a new configuration goes on with the old one. As with Pacemaker, a `reload-agent` is
 * recorded as a start or, if it failed, as a failed probe, so that neither is judged by outdated
 * parameters.
 */
export function recordResult(
  history: NodeHistory,
  resource: ResourceId,
  record: OperationRecord,
  options: RecordOptions,
): NodeHistory {
  if (LEAVES_NO_RECORD.has(record.operation)) return history;
  const own = history.resources.find((entry) => entry.resource === resource);
  const previous = own?.records.find((entry) => isSameKey(entry, record));
  const updated = enterRecord(own ?? { resource, records: [], repairs: 0 }, record, options);
  const resources =
    own === undefined
      ? [...history.resources, updated]
      : history.resources.map((entry) => (entry.resource === resource ? updated : entry));
  const failcounts = counts(record, previous, options)
    ? countFailure(history.failcounts, resource, record, options)
    : history.failcounts;
  return { ...history, resources, failcounts };
}

function enterRecord(
  own: ResourceHistory,
  record: OperationRecord,
  { call, lockedSinceS }: RecordOptions,
): ResourceHistory {
  const entered = asEntered(record);
  const hasEnded = record.outcome.kind !== "pending";
  const endsOthers = hasEnded && endsRecurring(record.operation);
  // Once the target's agent has restarted and lost its half, this one would look unfinished.
  const endsHandover = isAddressReleased(record, call?.agent);
  const kept = own.records.filter(
    (entry) =>
      !(endsHandover && entry.operation === "migrate_to" && !isFailure(entry)) &&
      !isSameKey(entry, record) &&
      !isSameKey(entry, entered) &&
      !(endsOthers && entry.intervalMs > 0),
  );
  const records = [...kept, entered];
  const { lockedSinceS: _, wasLeftActive, ...unlocked } = own;
  const isLocked = lockedSinceS !== undefined && staysLocked(record);
  // Any operation but a monitor shows that the resource is managed again.
  const isLeft = wasLeftActive === true && record.operation === "monitor";
  const updated = {
    ...unlocked,
    records,
    ...(isLocked ? { lockedSinceS } : {}),
    ...(isLeft ? { wasLeftActive } : {}),
  };
  if (call === undefined) return updated;
  const { agent, parameters } = call;
  if (showsCall(record)) {
    const { probedWith: _probedWith, ...known } = updated;
    return { ...known, lastCall: { agent, parameters } };
  }
  const isFirstLook = isProbe(record) && own.lastCall === undefined;
  return isFirstLook ? { ...updated, probedWith: { agent, parameters } } : updated;
}

function isAddressReleased(record: OperationRecord, agent?: ResourceAgentName): boolean {
  const isStopped = record.operation === "stop" && record.outcome.kind === "exited";
  return isStopped && !isFailure(record) && agent !== undefined && isAddressAgent(agent);
}

function asEntered(record: OperationRecord): OperationRecord {
  if (!isReload(record.operation) || record.outcome.kind === "pending") return record;
  const operation = isFailure(record) ? "monitor" : "start";
  return { ...record, operation, ranAs: record.operation };
}

/** True when the resource now runs, or may run, with this operation's agent and parameters. */
function showsCall(record: OperationRecord): boolean {
  const { operation, outcome } = record;
  if (operation === "start" || operation === "migrate_from") return true;
  if (outcome.kind !== "exited") return false;
  if (isReload(operation)) return !isFailure(record);
  return isProbe(record) && isFoundActive(outcome.status);
}

/** A recurring operation that goes on failing in the same way has been counted already. */
function counts(
  record: OperationRecord,
  previous: OperationRecord | undefined,
  { onFail }: RecordOptions,
): boolean {
  if (!isFailure(record) || isProbe(record) || onFail === "ignore") return false;
  if (record.intervalMs === 0 || previous === undefined) return true;
  return previous.callId !== record.callId || !isOutcomeEqual(previous.outcome, record.outcome);
}

function countFailure(
  failcounts: readonly Failcount[],
  resource: ResourceId,
  record: OperationRecord,
  options: RecordOptions,
): readonly Failcount[] {
  const { operation, intervalMs } = record;
  const isFatal =
    operation === "stop" ||
    (operation === "start" && options.isStartFailureFatal) ||
    options.bansNode === true;
  const isOwn = (entry: Failcount) => entry.resource === resource && isSameKey(entry, record);
  const before = failcounts.find(isOwn)?.count ?? 0;
  const counted: Failcount = {
    resource,
    operation,
    intervalMs,
    count: isFatal ? INFINITY_SCORE : Math.min(INFINITY_SCORE, before + 1),
    lastFailureAt: record.changedAt,
    lastFailureAtWallMs: record.changedAtWallMs,
    last: {
      outcome: record.outcome,
      callId: record.callId,
      ranForMs: record.ranForMs,
      reason: record.reason,
      ...(record.definition === undefined ? {} : { definition: record.definition }),
    },
  };
  return [...failcounts.filter((entry) => !isOwn(entry)), counted];
}

interface Key {
  readonly operation: string;
  readonly intervalMs: number;
}

function isSameKey(a: Key, b: Key): boolean {
  return a.operation === b.operation && a.intervalMs === b.intervalMs;
}

const TIMED = [
  "start",
  "stop",
  "promote",
  "demote",
  "migrate_to",
  "migrate_from",
  "reload",
  "reload-agent",
];

/** True for an operation that changes what runs; the others are instant, or run beside it. */
export function isTimed({ operation }: OperationRequest): boolean {
  return TIMED.includes(operation);
}

/**
 * The duration of plans that follow one another, if each operation takes as long as it did last
 * time. `totalMs` is null if one has never run, or a node is fenced. `absence` is the time from the
 * first stop to the last start of the resources that are restarted or moved; null: there are none.
 */
export function estimateTimes(
  plans: readonly Pick<Transition, "actions">[],
  histories: readonly NodeHistory[],
): { readonly totalMs: number | null; readonly absence: Absence | null } {
  const interrupted = listInterrupted(plans.flatMap(({ actions }) => actions));
  const awayAtMs: number[] = [];
  let totalMs = 0;
  let isWhole = true;
  for (const { actions } of plans) {
    const planAtMs = totalMs;
    const endsAtMs = new Map<number, number>();
    // An action comes after those that it waits for, so their ends are known.
    for (const { id, node, task, after } of actions) {
      const order = task.kind === "operation" && isTimed(task.order) ? task.order : null;
      const ownMs = order === null ? 0 : usualTimeMs(histories, { ...order, node });
      if (ownMs === null || task.kind === "fence") isWhole = false;
      const beganMs = Math.max(planAtMs, ...after.map((other) => endsAtMs.get(other) ?? 0));
      const endsMs = beganMs + (ownMs ?? 0);
      endsAtMs.set(id, endsMs);
      totalMs = Math.max(totalMs, endsMs);
      if (order !== null && interrupted.has(order.resource)) awayAtMs.push(beganMs, endsMs);
    }
  }
  const ms = Math.max(...awayAtMs) - Math.min(...awayAtMs);
  return {
    totalMs: isWhole ? totalMs : null,
    absence: interrupted.size === 0 ? null : { ms, isWhole },
  };
}

/** Resources that are stopped and started again. A migration has no outage. */
function listInterrupted(actions: readonly Action[]): ReadonlySet<ResourceId> {
  const orders = actions.flatMap(({ task }) => (task.kind === "operation" ? [task.order] : []));
  const idsOf = (wanted: string) =>
    new Set(orders.filter(({ operation }) => operation === wanted).map((one) => one.resource));
  const [started, migrated] = [idsOf("start"), idsOf("migrate_to")];
  return new Set([...idsOf("stop")].filter((id) => started.has(id) && !migrated.has(id)));
}

/**
 * Time that an operation of a resource took when it last succeeded, in milliseconds: on this node
 * where that is known, else on another; null: no success is known.
 */
export function usualTimeMs(
  histories: readonly NodeHistory[],
  asked: { readonly resource: ResourceId; readonly operation: string; readonly node: NodeName },
): number | null {
  let elsewhereMs: number | null = null;
  for (const { node, resources } of histories) {
    const entry = resources.find(({ resource }) => resource === asked.resource);
    const record = entry?.records.find(
      ({ operation, intervalMs, outcome }) =>
        operation === asked.operation &&
        intervalMs === 0 &&
        outcome.kind === "exited" &&
        outcome.status === OCF_STATUS.ok,
    );
    if (record === undefined) continue;
    if (node === asked.node) return record.ranForMs;
    elsewhereMs ??= record.ranForMs;
  }
  return elsewhereMs;
}
