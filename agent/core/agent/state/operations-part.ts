/** The part of the agent's state about what runs: operations here, and the histories of both. */

import type { Instant } from "../../../../base/index.ts";
import {
  type Cib,
  emptyHistory,
  type FailureStatus,
  type NodeHistory,
  type OperationRequest,
  type PeerExemptions,
  type ResourceId,
} from "../../model/index.ts";
import type { Holding } from "../../replication/index.ts";
import type { Asker } from "./asker.ts";
import type { AgentStart, Identity } from "./identity.ts";

/** Reason why an operation runs here; it also says who must hear of the end. */
export type Purpose =
  | {
      readonly kind: "action";
      readonly transitionId: number;
      readonly actionId: number;
      readonly from: "here" | "peer";
    }
  | { readonly kind: "survey" }
  /** For an action of a former ring: its end is not awaited, but it changes what is known. */
  | { readonly kind: "former" }
  | { readonly kind: "drop" };

/** An operation that this node's executor has. Recurring ones stay until they are cancelled. */
export interface OpenOrder {
  readonly orderId: number;
  readonly order: OperationRequest;
  readonly callId: number;
  readonly purpose: Purpose;
  /** False until the first report has come. */
  readonly hasReported: boolean;
}

/** A planned leave. */
export interface Stopping {
  readonly askers: readonly Asker[];
  readonly beganAt: Instant;
  /** Resources that were active here when it began. */
  readonly had: readonly ResourceId[];
  /** True once the goodbye was sent; `tookMs` is the time from the request until then. */
  readonly hasLeft: boolean;
  readonly tookMs: number;
  /** The note of the goodbye on the disk; absent: none was needed yet. */
  readonly note?: {
    readonly ring: number;
    readonly askedAt: Instant;
    readonly is: "open" | "stored" | "failed";
  };
  /** Unmanaged resources that were stopped, because nothing kept the peer from starting them. */
  readonly givenUp?: readonly ResourceId[];
}

/**
 * Resources that stay on this node whatever becomes of its agent, and the facts behind that list.
 */
export interface KeptResources {
  readonly cib: Cib | null;
  readonly wasAgreed: boolean;
  /** A rule on dates may change the list then; null or absent: none does. */
  readonly recheckAt?: Instant | null;
  readonly ids: readonly ResourceId[];
  /** All that is unmanaged, and the peer's mark of this node that was applied. */
  readonly unmanaged?: readonly ResourceId[];
  readonly marked?: PeerExemptions | undefined;
}

/** A series of failures that keep one resource off this node, and of attempts to end it. */
export interface Retry {
  readonly resource: ResourceId;
  /** Time of the first failure. */
  readonly sinceAt: Instant;
  /** The last time that the failures were forgotten; null: not yet. */
  readonly triedAt: Instant | null;
  /** The failures that were forgotten for the latest attempt; none once that has failed too. */
  readonly forgotten: readonly FailureStatus[];
  /** True when a readiness check has found a cause since then, or a failed stop has ended. */
  readonly wasBlocked: boolean;
  /** The last time that an attempt was put off, and the facts of that time. */
  readonly putOff: {
    readonly at: Instant;
    readonly wasDown: boolean;
    readonly wasCauseGone: boolean;
  } | null;
}

/** A stop that has failed here, and is the last operation of its resource. */
export interface FailedStop {
  readonly resource: ResourceId;
  readonly callId: number;
  /** The order that looks whether the resource has ended since; null: none is under way. */
  readonly lookId: number | null;
  /** Time of the next look; null: one is under way, or the resource's agent cannot tell. */
  readonly dueAt: Instant | null;
}

/** At the start of the agent: everything is managed. */
const NOTHING_KEPT: KeptResources = { cib: null, wasAgreed: false, ids: [] };

/** The resources that run on the nodes, and the operations under way here. */
export interface OperationsPart {
  readonly localHistory: NodeHistory;
  readonly peerHistory: NodeHistory;
  /** What each host holds; see `queries/ownership.ts`. No cleanup or refresh erases it. */
  readonly ownership: Readonly<Record<"local" | "peer", readonly OwnershipEntry[]>>;
  readonly orders: ReadonlyMap<number, OpenOrder>;
  /** `due` until the node begins to probe which resources are already active on it. */
  readonly survey: "due" | "running" | "done";
  /** Deadline of the survey; a resource whose probe still hangs then counts as active. */
  readonly surveyEndsAt: Instant | null;
  /** True while this node drops resources that it must not have. */
  readonly isDropping: boolean;
  readonly kept: KeptResources;
  /** Unmanaged resources that the peer has marked as such; null: no witness, or not known yet. */
  readonly unmanagedOnBoth: readonly ResourceId[] | null;
  /** Addresses that this node has released by itself, and has not held since. */
  readonly letGo: readonly string[];
  readonly retries: readonly Retry[];
  readonly failedStops: readonly FailedStop[];
  /** Set while this node stops. */
  readonly stopping: Stopping | null;
}

export function initialOperations({ local, peer }: Identity, start: AgentStart): OperationsPart {
  return {
    localHistory: emptyHistory(local.name),
    peerHistory: emptyHistory(peer.name),
    ownership: { local: [], peer: [] },
    orders: new Map(),
    survey: "due",
    surveyEndsAt: null,
    isDropping: false,
    kept: NOTHING_KEPT,
    unmanagedOnBoth: start.unmanagedOnBoth ?? null,
    letGo: [],
    retries: [],
    failedStops: [],
    stopping: null,
  };
}

/** A holding, with the details that a host needs to give the resource up. No hello has those. */
export interface OwnershipEntry extends Holding {
  /** The interface of an address; absent: it is not configured, or not known. */
  readonly nic?: string | undefined;
  /** True while a handover may have left the address on both hosts. */
  readonly isInHandover?: boolean;
  /** True from the beginning of a stop until it succeeds, or a probe has ended. */
  readonly isStopping?: boolean;
}
