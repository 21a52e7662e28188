import { OCF_STATUS } from "../../../../../base/index.ts";
import {
  describeOutcome,
  type OperationOutcome,
  type OperationRecord,
} from "../../../model/index.ts";
import { isProbe } from "../../calls/operation-settings.ts";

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
