import { type ResourceHistory, withoutNumber } from "../../model/index.ts";
import { ORDER } from "../binding.ts";
import {
  type CallChange,
  compareCall,
  hasOnlySecretsChanged,
  isAgentChanged,
  isRedefined,
  type KnownFailure,
} from "../calls/changed-calls.ts";
import { isConfigured } from "../calls/operation-settings.ts";
import { countFailures, isAvailable, isOfResource, topOf, twinsOf } from "../fact-queries.ts";
import type { Copy, Entry, Facts, History, Resource } from "../facts.ts";
import type { Action, Operations } from "../operations.ts";
import { memo } from "../score.ts";
import { addAction, addCleanup, requireAction } from "./add-action.ts";
import { addCancel, type Outdated, unfenceFor } from "./primitive-actions.ts";

const CHANGED = "its definition has changed";

/** Results that tell with which parameters the resource runs. */
const STATE_TASKS: readonly string[] = ["monitor", "start", "promote", "migrate_from"];

/**
 * Makes the actions that the histories call for, wherever the resources go. Operations that are no
 * longer configured are cancelled, and in maintenance all are. Changed parameters lead to a restart
 * or a reload; a changed agent leads to a restart that forgets the history.
 */
export function answerHistories(operations: Operations): Outdated {
  const { facts } = operations;
  const outdated = new Set<Action>();
  for (const history of facts.histories) noteRecurring(operations, history);
  for (const resource of facts.byId.values()) {
    for (const { task, node, reason } of resource.demands) {
      requireAction(operations, { resource, task, node }, reason);
    }
  }
  clearFormerFailures(operations);
  for (const history of facts.histories) {
    const { node, source } = history;
    // A node in maintenance is included, because its monitors have to be cancelled.
    if (!node.isInMaintenance && !isAvailable(node)) continue;
    // An instance that was probed under another number has not been started under it.
    const isNamed = ({ id, historyId }: Resource) => [id, historyId].includes(source.resource);
    for (const resource of twinsOf(history.resource).filter(isNamed)) {
      for (const entry of checkHistory(operations, resource, history)) {
        const action = checkEntry(operations, resource, entry);
        if (action !== null) outdated.add(action);
      }
    }
  }
  return outdated;
}

/** Notes the recurring operations that run, as optional actions: they go on, or are cancelled. */
export function noteRecurring(operations: Operations, history: History): void {
  const { resource, node, entries, startIndex, stopIndex } = history;
  if (!node.isOnline) return;
  // After a stop only monitors of role Stopped go on; after a start those that began since.
  for (const entry of entries.slice(Math.max(startIndex, stopIndex, 0))) {
    const { task, intervalMs } = entry;
    if (intervalMs > 0 && !entry.isUnderWay) {
      addAction(operations, { resource, task, intervalMs, node });
    }
  }
}

/** Handles a removed resource and a changed agent; returns the entries of a copy that runs. */
function checkHistory(
  operations: Operations,
  resource: Resource,
  history: History,
): readonly Entry[] {
  const { node, source, entries, startIndex, stopIndex } = history;
  if (resource.isOrphan) {
    // A surplus instance has the history of its clone: that is still wanted.
    if (topOf(resource).isUnique) addCleanup(operations, { resource, node }, true);
    return [];
  }
  const isActive = resource.runningOn.includes(node);
  if (isAgentChanged(resource, source)) {
    unfenceFor(operations, { resource, node }, "the definition of a device changed");
    // The stop uses the former agent, and the next start the present one.
    if (isActive) {
      requireAction(operations, { resource, task: "stop", node }, "its agent has changed");
    }
    addCleanup(operations, { resource, node }, true);
  }
  return isActive && startIndex >= stopIndex ? entries.slice(Math.max(startIndex, 0)) : [];
}

/**
 * Compares an operation that ran with the configured one, and makes the actions that follow.
 * Returns the action of a recurring operation that has to begin again.
 */
function checkEntry(operations: Operations, resource: Resource, entry: Entry): Action | null {
  const { facts } = operations;
  const { task, intervalMs, node } = entry;
  if (intervalMs === 0 && !STATE_TASKS.includes(task)) return null;
  if (intervalMs > 0 && (resource.isInMaintenance || node.isInMaintenance)) {
    cancelForGood(operations, resource, entry);
    return null;
  }
  if (intervalMs > 0 && !isConfigured(resource, entry)) {
    if (facts.options.stopsOrphanActions) cancelForGood(operations, resource, entry);
    clearFailures(operations, { resource, node });
    return null;
  }
  const change = judgeChange(facts, resource, entry);
  if (change === "match") return null;
  unfenceFor(operations, { resource, node }, "parameters of a device changed");
  if (change === "restart") addRestart(operations, resource, entry);
  if (change === "reload") addReload(operations, { resource, node });
  clearFailures(operations, { resource, node });
  return change === "reschedule"
    ? addAction(operations, { resource, task, intervalMs, node })
    : null;
}

/** Ends a recurring operation: after the stop, if there is one. */
function cancelForGood(operations: Operations, resource: Resource, entry: Entry): void {
  const cancel = addCancel(operations, { resource, node: entry.node }, entry);
  operations.orderings.push([[resource, "stop"], cancel, ORDER]);
}

/** Failures of the former configuration say nothing about the present one. */
function clearFailures(operations: Operations, copy: Copy): void {
  if (countFailures(operations.facts, copy) === 0) return;
  requireAction(operations, { ...copy, task: "clear_failcount" });
}

/** Parameters that were not recorded count as changed, with the mildest consequence. */
function judgeChange(facts: Facts, resource: Resource, entry: Entry): CallChange {
  const change = compareCall(facts, resource, entry);
  if (change === "match" || hasOnlySecretsChanged(facts, resource, entry)) return "match";
  if (change !== "unknown") return change;
  if (entry.intervalMs > 0) return "reschedule";
  const { restart, pacemaker } = entry.record;
  return (restart ?? pacemaker?.restartDigest ?? null) === null ? "restart" : "reload";
}

/** The action has no node yet: it is required wherever the resource is assigned. */
function addRestart(operations: Operations, resource: Resource, entry: Entry): void {
  const { intervalMs } = entry;
  const task = intervalMs === 0 ? "start" : entry.task;
  // One of several unmanaged copies is monitored again where it is, or it never would be.
  const isLeftAlone = intervalMs > 0 && !resource.isManaged && resource.runningOn.length > 1;
  const node = isLeftAlone ? entry.node : null;
  requireAction(operations, { resource, task, intervalMs, node }).reason = CHANGED;
}

function addReload(operations: Operations, { resource, node }: Copy): void {
  if (!resource.isManaged || resource.isFailed) return;
  if (resource.isStartPending) {
    // It is not known which parameters the start under way has: only a restart makes that certain.
    requireAction(operations, { resource, task: "stop", node });
    return;
  }
  const reload = requireAction(operations, { resource, task: "reload-agent", node }, CHANGED);
  for (const task of ["stop", "demote"]) {
    operations.orderings.push([reload, [resource, task], { replaces: "first" }]);
  }
}

/**
 * Forgets the failures of removed resources, and of operations whose definition has changed since:
 * whoever corrects a parameter or a timeout need not clean up as well.
 */
function clearFormerFailures(operations: Operations): void {
  const { facts, orderings } = operations;
  for (const node of facts.nodes.filter(({ isOnline }) => isOnline)) {
    const historiesOf = memo((_baseId: string): ResourceHistory[] => []);
    for (const each of node.history?.resources ?? []) {
      historiesOf(withoutNumber(each.resource)).push(each);
    }
    for (const resource of facts.primitives) {
      const request = { resource, node, task: "clear_failcount" };
      if (resource.isOrphan) {
        const isRemoved = resource.parent === null && facts.options.stopsOrphans;
        if (!isRemoved || countFailures(facts, request) === 0) continue;
        orderings.push([requireAction(operations, request), [resource, "stop"], ORDER]);
      } else if (!node.isUnclean && !node.isLeaving) {
        // A node in standby is included, because the failure may have put it there.
        if (!hasFormerFailure(facts, request, historiesOf(resource.baseId))) continue;
        requireAction(operations, request, "the failed operation has been redefined");
      }
    }
  }
}

function hasFormerFailure(facts: Facts, copy: Copy, known: readonly ResourceHistory[]): boolean {
  const { resource, node } = copy;
  const histories = known.filter((each) => isOfResource(resource, each.resource));
  const counts = node.failcounts.filter((each) => isOfResource(resource, each.resource));
  const isFormer = (failure: KnownFailure): boolean => {
    const { operation: task, intervalMs, definition } = failure;
    if (definition === undefined) return false;
    const isRemoved = intervalMs > 0 && !isConfigured(resource, { task, intervalMs });
    return isRemoved || isRedefined(facts, copy, failure);
  };
  const isAnyFormer =
    counts.some((count) => isFormer({ ...count, ...count.last })) ||
    histories.some(({ records }) => records.some(isFormer));
  return isAnyFormer && !histories.some(isInDoubt);
}

/**
 * True when the last operation failed, and may have left the resource active: it is stopped first.
 * Without that failure it would be probed with its present parameters, and anything from the former
 * ones would stay, such as another address.
 */
function isInDoubt({ records }: ResourceHistory): boolean {
  const single = records.filter(({ intervalMs }) => intervalMs === 0);
  const newest = single.sort((a, b) => a.callId - b.callId).at(-1);
  return newest?.definition !== undefined && newest.operation !== "monitor";
}
