/** The part of the agent's state about needs of resources, deep checks and slow servers. */

import type { Instant, SiteReport } from "../../../../base/index.ts";
import type {
  DeepFinding,
  HostFacts,
  Inspection,
  NodeName,
  OperationReport,
  PartFailure,
  ResourceId,
} from "../../model/index.ts";
import { NOT_WATCHED, type OpenOutage, type ServiceWatch } from "../../service-watch/index.ts";
import type { Asker } from "./asker.ts";
import type { RingState } from "./ring-part.ts";

/** An inspection, and when it was made; wall-clock milliseconds of this node. */
export interface KnownInspection {
  readonly inspection: Inspection;
  readonly atWallMs: number;
}

/** A client that waits for an inspection that begins after its request. */
export interface OpenCheck {
  readonly askId: number;
  readonly asker: Asker;
  readonly endsAt: Instant;
}

export interface Inspections {
  readonly here: KnownInspection | null;
  /** The peer's inspection in this ring; null: none has arrived yet. */
  readonly there: KnownInspection | null;
  /** Load and free space of the hosts; null: not known. */
  readonly hostHere: HostFacts | null;
  readonly hostThere: HostFacts | null;
  /** The hardware addresses that the peer reported last, in this ring or an earlier one. */
  readonly peerMacs: readonly string[];
  /** Lead of the peer's wall clock over this node's; null: not known. */
  readonly peerAheadMs: number | null;
  /** The same according to its last message alone, which may have been delayed. */
  readonly toldAheadMs: number | null;
  /** True once `here` was sent to the peer in this ring. */
  readonly isShared: boolean;
  /** The comparisons of the servers' files in this ring. */
  readonly sites: readonly SiteReport[];
  /** Time at which each difference was first seen, by kind and name. */
  readonly differsSince: ReadonlyMap<string, number>;
  /**
   * Clients that wait for texts of files, or for the trial of a monitor, by the id of the query.
   */
  readonly queries: ReadonlyMap<number, Asker>;
  /** Requests that wait for an inspection, the oldest first. */
  readonly checks: readonly OpenCheck[];
}

const NOT_INSPECTED: Inspections = {
  here: null,
  there: null,
  hostHere: null,
  hostThere: null,
  peerMacs: [],
  peerAheadMs: null,
  toldAheadMs: null,
  isShared: false,
  sites: [],
  differsSince: new Map(),
  queries: new Map(),
  checks: [],
};

/** A report of a deep check that failed here, until it is judged. */
export interface HeldReport {
  readonly report: OperationReport;
  readonly deep: DeepFinding;
  readonly wallMs: number;
}

/**
 * Reports that wait for the peer's answer, and the query that this node answers for the peer.
 */
export interface DeepQueries {
  /** One for each order, oldest first; the peer is asked about the first. */
  readonly held: readonly HeldReport[];
  /** Ids of the orders whose last failure was the same on both nodes; absent: none. */
  readonly alike?: readonly number[];
  readonly asked: {
    readonly askId: number;
    /** The ring of the query; no answer comes in a later one. */
    readonly ring: RingState | null;
    readonly endsAt: Instant;
  } | null;
  /** The check that runs here for the peer; `askId` is the peer's id, `lookId` this node's. */
  readonly looking: {
    readonly lookId: number;
    readonly askId: number;
    readonly ring: RingState | null;
  } | null;
}

const NO_DEEP_QUERIES: DeepQueries = { held: [], asked: null, looking: null };

/** A server that leaves connections waiting. */
export interface SlowServer {
  readonly resource: ResourceId;
  readonly isHere: boolean;
  readonly forMs: number;
  readonly toldAt: Instant;
  /** Time of the last call of its monitor; for a server of the peer, of the peer's last report. */
  readonly calledAt: Instant;
  /** False after the first look, which may have hit a burst of connections. */
  readonly isConfirmed: boolean;
  /** No client waits any more, because the server has failed and is being stopped. */
  readonly isBeingStopped: boolean;
}

/** Optional parts that have failed lately. */
export interface FailedParts {
  /** `dueAt`: the restart of a part that is off; else the time at which it counts as stable. */
  readonly here: readonly { readonly failure: PartFailure; readonly dueAt: Instant }[];
  readonly there: readonly PartFailure[];
  /** True while the peer of this ring knows `here`. */
  readonly isShared: boolean;
}

/** Everything that is checked besides the monitors. */
export interface ChecksPart {
  readonly failedParts: FailedParts;
  readonly inspections: Inspections;
  readonly deepQueries: DeepQueries;
  /** Servers that leave connections waiting, on both nodes. */
  readonly slowServers: readonly SlowServer[];
  readonly serviceWatch: ServiceWatch;
  /** True once the peer of this ring was sent the whole view of the watch. */
  readonly isWatchShared: boolean;
  /** The outage that the watch has seen begin; null: clients are served, as far as it knows. */
  readonly unserved: (OpenOutage & { readonly node: NodeName; readonly at: Instant }) | null;
  /** The time at which the last such outage seemed to end; null: there was none. */
  readonly servedAgainAt: Instant | null;
  /** Doubts about clients that were logged lately, by level and subject. */
  readonly doubtsLogged: readonly { readonly key: string; readonly at: Instant }[];
}

export const NOTHING_CHECKED: ChecksPart = {
  failedParts: { here: [], there: [], isShared: true },
  inspections: NOT_INSPECTED,
  deepQueries: NO_DEEP_QUERIES,
  slowServers: [],
  serviceWatch: NOT_WATCHED,
  isWatchShared: false,
  unserved: null,
  servedAgainAt: null,
  doubtsLogged: [],
};
