import { type Instant, OCF_STATUS } from "../../../base/index.ts";
import type { ResourceAgentName } from "./configuration/resource.ts";
import type { NameValues } from "./configuration/shape.ts";
import type { NodeName, ResourceId } from "./names.ts";

/**
 * Result of an operation. Only `exited` says anything about the resource. After `timedOut` the
 * operation may have run or may still run; `notSpawned` means that it never began.
 */
export type OperationOutcome =
  | { readonly kind: "exited"; readonly status: number } // OCF resource agent API 1.1.
  | { readonly kind: "timedOut" }
  | { readonly kind: "notSpawned"; readonly reason: string }
  | { readonly kind: "pending" }; // Under way; the record is replaced when it ends.

/** The last result of one operation (name and interval) of one resource on one node. */
export interface OperationRecord {
  readonly operation: string;
  readonly intervalMs: number;
  /** Grows with each operation that a node begins; orders the records of one node. */
  readonly callId: number;
  readonly outcome: OperationOutcome;
  /**
   * The exit status that means success here: 0, or 7 for a probe that should find nothing. Null:
   * any of 0 and 7 (probe).
   */
  readonly expectedStatus: number | null;
  /** Digest of agent name and parameters that the operation ran with. */
  readonly digest: string;
  /**
   * For a failure: digest of the operation's whole definition, including its timeout. Once that
   * definition changes, the failure no longer counts. Absent in a history from Pacemaker.
   */
  readonly definition?: string;
  /**
   * Time of the last change of the result, on the monotonic clock of the node that stores the
   * record.
   */
  readonly changedAt: Instant;
  /** The same in wall-clock milliseconds, for people only. */
  readonly changedAtWallMs: number;
  readonly ranForMs: number;
  /** One line of the agent's own words; empty when there was nothing to say. */
  readonly reason: string;
  /** For migrate_to and migrate_from: from where, to where. */
  readonly migration?: { readonly source: NodeName; readonly target: NodeName };
  /**
   * The operation that ran, where the record stands for another operation: a reload counts as a
   * start.
   */
  readonly ranAs?: string;
  /** True for a monitor whose server is left to wait for its disk. */
  readonly waitsForDisk?: true;
  /** True for a monitor that lacked file descriptors or memory. */
  readonly wasShort?: true;
  /** True for the kept copy of a failure beside the last result of the same operation. */
  readonly isKeptFailure?: boolean;
  /** Digest over the parameters that need a restart, and which ones those are (or are not). */
  readonly restart?: RestartDigest;
  /** Present in a history that was read from a CIB of Pacemaker. */
  readonly pacemaker?: PacemakerEntry;
}

/** Digest of the parameters that need a restart; a change of only the others causes a reload. */
export interface RestartDigest {
  readonly digest: string;
  readonly parameters: readonly string[];
}

/** Fields of a Pacemaker history entry that this model lacks, unchanged from its CIB. */
export interface PacemakerEntry {
  /** `op-status` and `rc-code` as numbers. */
  readonly execStatus: number;
  readonly exitStatus: number;
  /** `op-digest`, `op-restart-digest`, `op-force-restart`, `op-secure-digest`, … */
  readonly digest: string | null;
  readonly restartDigest: string | null;
  readonly forceRestart: string | null;
  readonly secureDigest: string | null;
  /** `op-secure-params`: names of the parameters that the secure digest leaves out. */
  readonly secureParameters?: string | null;
  readonly featureSet: string | null;
  readonly transitionKey: string | null;
}

/** History of one resource on one node: at most one record for each operation name and interval. */
export interface ResourceHistory {
  readonly resource: ResourceId;
  readonly records: readonly OperationRecord[];
  /** Number of times that the agent repaired the resource in place, since the history began. */
  readonly repairs: number;
  /**
   * Agent and parameters of the last start, or of the probe that found it active. A stop uses the
   * same, so that a resource whose parameters have changed, or that is gone from the CIB, is
   * stopped as it was started. Absent: nothing was started yet.
   */
  readonly lastCall?: { readonly agent: ResourceAgentName; readonly parameters: NameValues };
  /**
   * Agent and parameters of the last probe, as long as nothing was started or found active: it
   * names the agent of a resource that was deleted before anything was known of it.
   */
  readonly probedWith?: { readonly agent: ResourceAgentName; readonly parameters: NameValues };
  /**
   * Time since which the resource is kept for this node, which is shutting down; wall-clock
   * seconds.
   */
  readonly lockedSinceS?: number;
  /**
   * True when the node was stopped cleanly while this was active there and not managed. It may
   * still be active, so it starts nowhere else until the node is back or a person gives it up.
   */
  readonly wasLeftActive?: true;
}

/** Failures of one operation of one resource on one node; `count` saturates at INFINITY_SCORE. */
export interface Failcount {
  readonly resource: ResourceId;
  readonly operation: string;
  readonly intervalMs: number;
  readonly count: number;
  readonly lastFailureAt: Instant;
  readonly lastFailureAtWallMs: number;
  /**
   * The last failed run of the operation: shown until a cleanup, even after it has succeeded again.
   */
  readonly last?: FailedRun;
}

export type FailedRun = Pick<
  OperationRecord,
  "outcome" | "callId" | "ranForMs" | "reason" | "definition"
>;

/** All operations and failures of one node since its agent started. Owned by that node. */
export interface NodeHistory {
  readonly node: NodeName;
  readonly resources: readonly ResourceHistory[];
  readonly failcounts: readonly Failcount[];
  /** Attributes that last until the agent restarts. */
  readonly attributes: NameValues;
  /** Capacities that the node does not declare; they also last until the agent restarts. */
  readonly utilization?: NameValues;
}

/** A node that has done nothing yet. */
export function emptyHistory(node: NodeName): NodeHistory {
  return { node, resources: [], failcounts: [], attributes: {} };
}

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
