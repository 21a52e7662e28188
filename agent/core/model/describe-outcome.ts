import { OCF_STATUS } from "../../../base/index.ts";
import type { OperationOutcome } from "./history.ts";

/** The words that Pacemaker's tools use for the exit statuses of the OCF resource agent API. */
const STATUS_WORDS = [
  "ok",
  "error",
  "invalid parameter",
  "unimplemented feature",
  "insufficient privileges",
  "not installed",
  "not configured",
  "not running",
  "promoted",
  "promoted (failed)",
] as const;

const DEGRADED_WORDS: Readonly<Record<number, string>> = {
  [OCF_STATUS.degraded]: "degraded",
  [OCF_STATUS.degradedPromoted]: "promoted (degraded)",
};

/** The outcome as Pacemaker's tools word it. */
export function describeOutcome(outcome: OperationOutcome): string {
  switch (outcome.kind) {
    case "exited":
      return (
        STATUS_WORDS[outcome.status] ?? DEGRADED_WORDS[outcome.status] ?? `status ${outcome.status}`
      );
    case "timedOut":
      return "Timed Out";
    case "notSpawned":
      return "could not be run";
    case "pending":
      return "pending";
  }
}
