/** The entries of a history: their order, and what each says of its resource. */
import { compareText, OCF_STATUS } from "../../../../../base/index.ts";
import {
  describeOutcome,
  type OperationOutcome,
  type OperationRecord,
  type ResourceHistory,
} from "../../../model/index.ts";
import { isProbe } from "../../calls/operation-settings.ts";
import type { Entry, History, Node } from "../../facts.ts";
import type { Draft } from "../../score.ts";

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

export type Verdict =
  | "underWay"
  | "success"
  /** The resource is not running, and that is no failure. */
  | "absent"
  /** A probe found that the node cannot even have the resource. */
  | "unable"
  | "failure"
  /** Failures after which this node cannot run it; `missing`: for lack of the agent. */
  | "hard"
  | "missing"
  /** A failure after which no node can run it. */
  | "fatal";

/** An entry with its meaning. */
export interface Result {
  readonly entry: Draft<Entry>;
  readonly verdict: Verdict;
  /** Exit status of the agent; a degraded resource counts as a healthy one. */
  readonly status: number;
  /** The exit status that means success; -1: unknown. */
  readonly expected: number;
  /** The agent answered, so its exit status has decided. */
  readonly isAnswer: boolean;
}

/** Operations whose results tell something of the state of a resource. */
const TELLING = /^(monitor|start|stop|promote|demote|migrate_to|migrate_from|asyncmon)$/;

const HEALTHY: Readonly<Record<number, number>> = {
  [OCF_STATUS.degraded]: OCF_STATUS.ok,
  [OCF_STATUS.degradedPromoted]: OCF_STATUS.promoted,
};

const BY_EXECUTION: Readonly<Record<number, Verdict>> = {
  [EXECUTION.pending]: "underWay",
  [EXECUTION.hardError]: "hard",
  [EXECUTION.noFenceDevice]: "hard",
  [EXECUTION.noSecrets]: "hard",
  [EXECUTION.notInstalled]: "missing",
  [EXECUTION.fatalError]: "fatal",
};

const BY_STATUS: Readonly<Record<number, Verdict>> = {
  [OCF_STATUS.invalidParameter]: "hard",
  [OCF_STATUS.unimplemented]: "hard",
  [OCF_STATUS.insufficientPrivileges]: "hard",
  [OCF_STATUS.notInstalled]: "hard",
  [OCF_STATUS.notConfigured]: "fatal",
};

/** The meaning of an entry; null when it tells nothing of the state. */
export function judgeEntry(entry: Entry, isManaged: boolean): Result | null {
  const { execution } = entry;
  const isInvalid = execution < EXECUTION.pending || execution === EXECUTION.cancelled;
  if (!TELLING.test(entry.task) || isInvalid || entry.status < 0) return null;
  const status = HEALTHY[entry.status] ?? entry.status;
  const expected = expectedOf(entry);
  const isAnswer = execution === EXECUTION.done || execution === EXECUTION.error;
  const verdict = isAnswer
    ? judgeAnswer(entry, { status, expected }, isManaged)
    : (BY_EXECUTION[execution] ?? "failure");
  const cannotBeThere =
    verdict === "missing" ||
    status === OCF_STATUS.notInstalled ||
    status === OCF_STATUS.invalidParameter;
  const isUnable = isProbe(entry) && cannotBeThere;
  return { entry, verdict: isUnable ? "unable" : verdict, status, expected, isAnswer };
}

function judgeAnswer(
  entry: Entry,
  { status, expected }: Pick<Result, "status" | "expected">,
  isManaged: boolean,
): Verdict {
  const isFinding = isProbe(entry);
  switch (status) {
    case OCF_STATUS.ok:
      if (isFinding && expected === OCF_STATUS.notRunning) return "success";
      return expected === status ? "success" : "failure";
    case OCF_STATUS.promoted:
      return isFinding || expected === status ? "success" : "failure";
    case OCF_STATUS.notRunning:
      return isFinding || expected === status || !isManaged ? "absent" : "failure";
    default:
      // A recurring operation that the agent lacks says nothing about the node.
      if (status === OCF_STATUS.unimplemented && entry.intervalMs > 0) return "failure";
      return BY_STATUS[status] ?? "failure";
  }
}

function expectedOf(entry: Entry): number {
  const { pacemaker, expectedStatus } = entry.record;
  if (pacemaker === undefined) {
    return expectedStatus ?? (isProbe(entry) ? OCF_STATUS.notRunning : OCF_STATUS.ok);
  }
  const text = pacemaker.transitionKey?.split(":")[2] ?? "";
  return /^\d+$/.test(text) ? Number(text) : -1;
}

/** A failed operation in words: `monitor (every 10 s) ended with status 7 (not running)`. */
export function renderFailure({ operation, intervalMs, outcome, reason }: OperationRecord): string {
  const name = isProbe({ task: operation, intervalMs }) ? "probe" : operation;
  const every = intervalMs > 0 ? ` (every ${renderMs(intervalMs)})` : "";
  return `${name}${every} ${renderEnd(outcome)}${reason === "" ? "" : `: ${reason}`}`;
}

export function renderMs(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000} s` : `${ms} ms`;
}

/** Statuses for which a sentence has other words than Pacemaker's tools. */
const OWN_WORDS: Readonly<Record<number, string>> = {
  [OCF_STATUS.unimplemented]: "not implemented",
  // The agent's own words follow: a missing interface, a broken configuration.
  [OCF_STATUS.notInstalled]: "cannot run here",
  [OCF_STATUS.failedPromoted]: "promoted and failed",
  [OCF_STATUS.degradedPromoted]: "promoted and degraded",
};

function renderEnd(outcome: OperationOutcome): string {
  if (outcome.kind === "timedOut") return "timed out";
  if (outcome.kind === "pending") return "is under way";
  if (outcome.kind === "notSpawned") return `could not be run (${outcome.reason})`;
  const plain = `status ${outcome.status}`;
  const words = OWN_WORDS[outcome.status] ?? describeOutcome(outcome);
  return `ended with ${plain}${words === plain ? "" : ` (${words})`}`;
}
