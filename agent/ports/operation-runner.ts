import type { OperationReport, OperationRequest, ResourceId } from "../core/model/index.ts";

export type { OperationReport };

/**
 * Runs operations of resource agents. Operations of one resource run one at a time in the order in
 * which they were given; those of different resources run in parallel. A change of state or role
 * cancels the recurring monitors of its resource and ends one that is running. Every order ends in
 * a report, failures of spawning included; nothing is thrown.
 */
export interface OperationRunner {
  run(orderId: number, order: OperationRequest): void;
  /** Ends a recurring operation: no report follows. Unknown ones are ignored. */
  cancel(resource: ResourceId, operation: string, intervalMs: number): void;
  /** Runs the resource's quickest recurring monitor at once; ignored when it has none. */
  monitorNow(resource: ResourceId): void;
  /** Announces the addresses that are started here again; see the effect of that name. */
  announceAgain(resources: readonly ResourceId[], isRepeat?: boolean): void;
}
