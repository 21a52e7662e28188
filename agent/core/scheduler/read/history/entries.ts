import { compareText, OCF_STATUS } from "../../../../../base/index.ts";
import type { OperationRecord, ResourceHistory } from "../../../model/index.ts";
import { isProbe } from "../../calls/operation-settings.ts";
import type { Entry, History, Node } from "../../facts.ts";

/** Ways in which a call can end, whatever the agent answers; by the numbers in Pacemaker's CIB. */
export const EXECUTION = {
  pending: -1,
  done: 0,
  cancelled: 1,
  timedOut: 2,
  error: 4,
  hardError: 5,
  fatalError: 6,
  notInstalled: 7,
  noFenceDevice: 10,
  noSecrets: 11,
} as const;

/** The entries of a history, oldest first. */
export function listEntries(node: Node, source: ResourceHistory): readonly Entry[] {
  const entries = source.records.map((record): Entry => {
    const { operation: task, intervalMs } = record;
    const [execution, status] = readOutcome(record);
    const isUnderWay = execution === EXECUTION.pending;
    return {
      record,
      node,
      source,
      task,
      intervalMs,
      execution,
      isUnderWay,
      status,
      isExpiredFailure: false,
    };
  });
  const isForeign = entries.some(({ record }) => record.pacemaker !== undefined);
  // Of two entries of unclear age, the one that is listed later counts as the older one.
  return isForeign ? mergeSort(entries.reverse()) : entries.sort(compareOwn);
}

/**
 * Orders two entries by age: negative when `a` is older. On one node the numbers of calls decide;
 * between nodes the times, and for operations under way the transitions that asked for them.
 */
export function compareAge({ record: a, node }: Entry, { record: b, node: other }: Entry): number {
  // Pacemaker gives no number to an operation under way.
  if (a.callId === -1 && b.callId === -1) return 0;
  if (a.callId < 0 || b.callId < 0) return compareTransitions(a, b);
  if (node === other && a.callId !== b.callId) return Math.sign(a.callId - b.callId);
  // Pacemaker does not always record times either.
  const isUnknown = [a, b].some((each) => each.pacemaker !== undefined && each.changedAt <= 0);
  return isUnknown ? 0 : Math.sign(a.changedAt - b.changedAt);
}

/** Index of the last start, or of what implies one, and of the last stop; -1: none. */
export function findActiveSpan(
  entries: readonly Entry[],
): Pick<History, "startIndex" | "stopIndex"> {
  let [startIndex, stopIndex, monitored, promoted] = [-1, -1, -1, -1];
  entries.forEach(({ task, execution, status }, index) => {
    const isActive = status === OCF_STATUS.ok || status === OCF_STATUS.promoted;
    if (task === "stop" && execution === EXECUTION.done) stopIndex = index;
    if (task === "start" || task === "migrate_from") startIndex = index;
    if (task === "monitor" && isActive && monitored <= stopIndex) monitored = index;
    if (task === "promote" || task === "demote") promoted = index;
  });
  if (startIndex === -1) startIndex = promoted === -1 ? monitored : promoted;
  return { startIndex, stopIndex };
}

function readOutcome(record: OperationRecord): readonly [execution: number, status: number] {
  const { pacemaker, outcome, operation, intervalMs } = record;
  if (pacemaker !== undefined) return [pacemaker.execStatus, pacemaker.exitStatus];
  if (outcome.kind === "exited") return [EXECUTION.done, outcome.status];
  if (outcome.kind === "pending") return [EXECUTION.pending, OCF_STATUS.unknown];
  if (outcome.kind === "timedOut") return [EXECUTION.timedOut, OCF_STATUS.error];
  // A probe that never began (its agent is missing) tells that the node cannot run the resource.
  return isProbe({ task: operation, intervalMs })
    ? [EXECUTION.notInstalled, OCF_STATUS.notInstalled]
    : [EXECUTION.error, OCF_STATUS.error];
}

function compareOwn({ record: a }: Entry, { record: b }: Entry): number {
  const byAge = a.callId - b.callId || a.changedAt - b.changedAt;
  return byAge || b.intervalMs - a.intervalMs || compareText(a.operation, b.operation);
}

function compareTransitions(a: OperationRecord, b: OperationRecord): number {
  const [, textA, , originA] = a.pacemaker?.transitionKey?.split(":") ?? [];
  const [, textB, , originB] = b.pacemaker?.transitionKey?.split(":") ?? [];
  if (originA === undefined || originB === undefined) return 0;
  const [numberA, numberB] = [Number(textA), Number(textB)];
  // An operation under way is newer than one that a former controller asked for.
  if (originA !== originB || numberA === numberB) return b.callId === -1 ? -1 : 1;
  return (numberA >= 0 && numberA < numberB) || numberB === -1 ? -1 : 1;
}

// Age is no total order, so which pairs are compared matters: halves first, then the merge, where
// the entry of the first half wins a tie.
function mergeSort(entries: Entry[]): Entry[] {
  if (entries.length < 2) return entries;
  const middle = Math.floor(entries.length / 2);
  const [left, right] = [mergeSort(entries.slice(0, middle)), mergeSort(entries.slice(middle))];
  const merged: Entry[] = [];
  while (left[0] !== undefined && right[0] !== undefined) {
    merged.push(...(compareAge(left[0], right[0]) <= 0 ? left : right).splice(0, 1));
  }
  return [...merged, ...left, ...right];
}
