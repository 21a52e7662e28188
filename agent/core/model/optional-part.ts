/**
 * The parts of the agent that failover does not need, with their names for people. An exception in
 * one of them switches off that part only
 * (docs/develop/processes.md#an-exception-in-an-optional-part-switches-off-that-part-only).
 */
const OPTIONAL_PARTS = {
  watch: "the service watch",
  inspection: "the check of readiness and host metrics",
  drift: "the drift check",
  alerts: "the delivery of alerts",
  timeline: "the timeline",
  connections: "the tracking of client connections",
  backends: "the tracking of backends in maintenance",
  paths: "the check of network paths",
  renewals: "the coordination of certificate renewals",
  status: "the status report",
} as const;

/** The key of one such part. */
export type OptionalPart = keyof typeof OPTIONAL_PARTS;

/** A recent exception in an optional part. */
export interface PartFailure {
  /** A later release may have more parts. */
  readonly part: string;
  readonly problem: string;
  /** Number of failures since the part was last stable. */
  readonly count: number;
  /** False once the part has been started again. */
  readonly isOff: boolean;
  /** True if the host lacked file descriptors or memory, which is no bug. */
  readonly wasShort?: true;
}

/** The name of a part for people. */
export function describePart(part: string): string {
  return new Map(Object.entries(OPTIONAL_PARTS)).get(part) ?? part;
}
