import type { ResourceAgentName } from "./configuration/resource.ts";
import type { NameValues } from "./configuration/shape.ts";
import type { NodeName, ResourceId } from "./names.ts";

/** The action on a node; `on` restores the access that fencing removed (unfencing). */
export type FencingMethod = "reboot" | "off" | "on";

/**
 * Requests that a person may make. `confirm`: the node is known to be down, so no device is needed.
 * `forget`: drop the records of fencings.
 */
export type FencingRequest = "reboot" | "off" | "confirm" | "forget";

/** An order for one device to fence a node, with everything needed to carry it out. */
export interface FenceOrder {
  readonly device: ResourceId;
  readonly agent: ResourceAgentName;
  readonly parameters: NameValues;
  readonly target: NodeName;
  readonly method: FencingMethod;
  /** Set for the `on` that follows the `off` of a whole level. Not every device may get it. */
  readonly endsReboot?: true;
  /** For devices without a timeout of their own, in milliseconds. */
  readonly timeoutMs: number;
  /** The same for the `on` that ends a reboot, for which no other level waits. */
  readonly onTimeoutMs: number;
  /** True: the device's own delay is kept. */
  readonly isDelayed: boolean;
  /** True: the target may be fencing this node right now, and should win the race. */
  readonly letsTargetWin: boolean;
}

/**
 * Result of a fence order. `otherNodes`: the device is not for this node. A failure proves nothing.
 */
export type FenceOutcome =
  | { readonly kind: "done" }
  | { readonly kind: "otherNodes" }
  | { readonly kind: "failed"; readonly reason: string };

/** A fencing that has ended, for people. */
export interface FencingRecord {
  readonly target: NodeName;
  readonly method: FencingMethod;
  readonly isOk: boolean;
  /** Devices, or a person, that fenced it or failed to. */
  readonly by: readonly string[];
  /** The requester: `the cluster`, or a person and a program. */
  readonly client: string;
  readonly endedAtWallMs: number;
  readonly tookMs: number;
  /** Reason why it failed, one line. */
  readonly reason: string;
}
