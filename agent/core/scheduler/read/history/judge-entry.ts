import { OCF_STATUS } from "../../../../../base/index.ts";
import {
  describeOutcome,
  type OperationOutcome,
  type OperationRecord,
} from "../../../model/index.ts";
import { isProbe } from "../../calls/operation-settings.ts";
import type { Entry } from "../../facts.ts";
import type { Draft } from "../../score.ts";
import { EXECUTION } from "./entries.ts";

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
