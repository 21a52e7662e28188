import type { ClusterEvent, ResourceId } from "../model/index.ts";

/** The state of a resource as an operation has shown it. */
export interface OperationEnd {
  readonly resource: ResourceId;
  readonly operation: string;
  readonly isRecurring: boolean;
  /** The resource is active on the node after it. */
  readonly isActive: boolean;
  /** It did not do what was asked of it, or found something that had failed. */
  readonly isFailure: boolean;
}

/** Exit statuses of an active resource, degraded ones included. */
const ACTIVE = /^exited (0|8|190|191)$/;
/** Operations that leave the state of a resource unchanged, however they end. */
const STATELESS = /^(validate-all|reload|notify)$/;

/** Reads the end of an operation; null: the event is something else. */
export function readOperation({ code, fields }: ClusterEvent): OperationEnd | null {
  if (code !== "operationFinished" && code !== "operationRepaired") return null;
  const { resource = "", operation = "", outcome = "", intervalMs = "0" } = fields;
  const isRecurring = intervalMs !== "0";
  const isGood = ACTIVE.test(outcome);
  const isProbe = operation === "monitor" && !isRecurring;
  return {
    resource,
    operation,
    isRecurring,
    isActive: isGood && operation !== "stop",
    isFailure: !isGood && !(isProbe && outcome === "exited 7"),
  };
}

/**
 * Like `readOperation`, but also null for operations that show no state, and for fence devices,
 * which clients do not need.
 */
export function readState(event: ClusterEvent): OperationEnd | null {
  if (event.fields["isFenceDevice"] === "true") return null;
  const end = readOperation(event);
  return end === null || STATELESS.test(end.operation) ? null : end;
}

/**
 * True for a monitor that finds a resource stopped although no stop was run, as after all nodes
 * were off: it may have been stopped for a long time.
 */
export function isFoundStopped(event: ClusterEvent): boolean {
  const end = readOperation(event);
  return end?.operation === "monitor" && !end.isRecurring && !end.isActive;
}

/** A number among the fields of an event; 0: there is none. */
export function numberOf({ fields }: Pick<ClusterEvent, "fields">, name: string): number {
  return Number(fields[name] ?? "0") || 0;
}
