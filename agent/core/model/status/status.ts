import type { ListedReason, Remark, UncomparedReason } from "../../../../base/index.ts";
import type { NameValues } from "../configuration/shape.ts";
import type { FencingRecord } from "../fence-order.ts";
import type { WatchdogFacts } from "../heartbeat/watchdog.ts";
import type { ServiceCause } from "../service-evidence.ts";
import type { ClientConditionStatus } from "./client-condition-status.ts";
import type { ClusterEvent } from "./cluster-event.ts";
import type { EarlyTakeoverStatus } from "./early-takeover-status.ts";
import type { Finding, FixKind } from "./finding.ts";
import type { ComparedFact, HostFacts, ServedCertificate } from "./inspection.ts";

/**
 * The cluster as one node sees it; the API's `GetStatus` reply has the same fields. Times are
 * wall-clock milliseconds since 1970 (0: never), durations in milliseconds; absent texts are "".
 */
export interface ClusterStatus {
  readonly clusterName: string;
  readonly localNode: string;
  readonly release: string;
  readonly nowWallMs: number;
  /** True until the agent has opened its ports, or knows that their addresses are not there yet. */
  readonly isStarting: boolean;
  readonly dc: string;
  readonly isDcHere: boolean;
  readonly ring: string;
  readonly transport: string;
  readonly profile: string;
  readonly tokenTimeoutMs: number;
  readonly quorum: QuorumStatus;
  readonly cibVersion: string;
  readonly lastChangeWallMs: number;
  readonly lastChangeBy: string;
  readonly nodes: readonly NodeStatus[];
  readonly resources: readonly ResourceStatus[];
  readonly failures: readonly FailureStatus[];
  readonly operations: readonly OperationStatus[];
  readonly failcounts: readonly FailcountStatus[];
  readonly links: readonly LinkStatus[];
  readonly counters: Readonly<Record<string, number>>;
  /** Work under way, one sentence each; empty when the cluster is stable. */
  readonly pending: readonly string[];
  /** Problems, most urgent first, one sentence each; empty when all is well. */
  readonly warnings: readonly string[];
  /**
   * All problems, including those that other members of this object already show; most urgent
   * first. Each command shows its part.
   */
  readonly findings: readonly Finding[];
  /** Scheduling of the heartbeat process: `realtime`, or why not. */
  readonly heartbeatScheduling: string;
  readonly isStonithEnabled: boolean;
  readonly isMaintenance: boolean;
  readonly resourceCount: number;
  readonly disabledCount: number;
  readonly blockedCount: number;
  /** One entry per node: could it start what it does not run now, and start again what it runs? */
  readonly readiness: readonly ReadinessStatus[];
  readonly drift: DriftStatus;
  /** The cluster's current handling of each kind of failure. */
  readonly coverage?: readonly Coverage[];
  /** Fencings of either node, also failed ones; the newest first. Absent: none. */
  readonly fencings?: readonly FencingRecord[];
  /** The watchdogs that reset hosts that cannot stop their resources. Null or absent: none. */
  readonly watchdogs?: WatchdogsStatus | null;
  /** The last interruption of the service. Null or absent: none is known. */
  readonly lastInterruption?: Interruption | null;
  /** The latest change of any kind, such as a deployment. Null or absent: none is known. */
  readonly latestChange?: ClusterEvent | null;
  /** Files with the certificates that resources use on this node. */
  readonly certificates?: readonly string[];
  /** Those of them in whose place an older one is still served. */
  readonly oldCertificates?: readonly ServedCertificate[];
  /** What the service watch sees of each host. */
  readonly watched?: readonly WatchedPath[];
  /** What real clients get. Null or absent: the service watch is off, or no host has an address. */
  readonly clients?: ClientStatus | null;
  /** The first few single backends of each server that are down, for each host. */
  readonly downBackends?: readonly DownBackend[];
  /** Null or absent: the profile is not `guest`. */
  readonly earlyTakeover?: EarlyTakeoverStatus | null;
}

/** A backend that is down for one host, in a group that has others. */
export interface DownBackend {
  readonly node: string;
  readonly resource: string;
  /** As `lbctl backend` takes it: its group, a slash, and its own name. */
  readonly name: string;
}

/** What the service watch has seen of real clients. */
export interface ClientStatus extends ClientConditionStatus {
  readonly node: string;
  /** `degraded`: most are served. `unknown`: none has come, or nothing records what they get. */
  readonly level: "served" | "degraded" | "failing" | "maintenance" | "unknown";
  /** Answers in the last minute, as far as the servers record them. */
  readonly good: number;
  readonly bad: number;
  /** The same for those of the last 15 minutes that had any. `ago` 0 is the current one. */
  readonly minutes?: readonly {
    readonly ago: number;
    readonly good: number;
    readonly bad: number;
  }[];
  /** Servers that record no errors of their clients, so that only probes can tell. */
  readonly unrecorded: readonly string[];
}

/** The last confirmed answer to one probe of the service watch. */
export interface WatchedPath extends ServiceCause {
  /** The host that it is about, whichever has asked. */
  readonly node: string;
  /** False also for a bad answer that the watch takes as intended, as when both hosts give it. */
  readonly isFault: boolean;
}

/** A period in which a resource that should run was down. */
export interface Interruption {
  readonly resources: readonly string[];
  readonly fromWallMs: number;
  /** 0: it has not come back. */
  readonly untilWallMs: number;
  /** Clients may have been served for this much of the time. */
  readonly unsureMs: number;
  /** The first event in the chain of causes; null: unknown. */
  readonly cause: ClusterEvent | null;
  /** Null or absent: no host fell silent and was taken over. */
  readonly lostHost?: LostHost | null;
}

/** A host that fell silent and was taken over, by its own events once it is back. */
export interface LostHost {
  readonly node: string;
  readonly takenOverAtWallMs: number;
  /** `unreachable`: it has neither booted nor noticed a pause. `unknown`: it has not said. */
  readonly fate: "paused" | "crashed" | "unreachable" | "unknown";
  /** 0 unless it was paused. */
  readonly pausedMs: number;
  /** What became of its open connections. `stayed`: the host has kept the address after all. */
  readonly connections: "draining" | "drained" | "lost" | "stayed" | "unknown";
  /** The connections at the beginning of its drain, and those that the end has cut. */
  readonly kept: number;
  readonly cut: number;
}

/** The watchdogs of both hosts, in node id order. */
export interface WatchdogsStatus {
  /** Time after which a lost node is taken over; -1: not before a person says that it is off. */
  readonly waitMs: number;
  readonly nodes: readonly (WatchdogFacts & { readonly node: string })[];
}

/** Readiness of a node to take over now. */
export interface ReadinessStatus {
  readonly node: string;
  /** `unknown`: it has not been checked recently. `active`: it already runs every resource. */
  readonly state: "ready" | "notReady" | "unknown" | "active";
  /** Reason why it is not ready, or why that is not known; "": `findings` say it. */
  readonly reason: string;
  /** Code of the cluster's finding that gives the same reason; "" or absent: there is none. */
  readonly reasonCode?: string;
  readonly checkedAtWallMs: number;
  readonly findings: readonly Finding[];
}

/** Things that should be the same on both nodes and are not. */
export interface DriftStatus {
  /**
   * Time when both nodes were last compared; 0: not since this agent started, or the peer is away.
   */
  readonly comparedAtWallMs: number;
  readonly differences: readonly DifferenceStatus[];
  /** Number of all differences; the list is cut where there are very many. */
  readonly differenceCount: number;
  /** Differences that are ignored because they were declared (`drift-ignore`). */
  readonly ignored: readonly IgnoredStatus[];
  /** Number of all ignored differences; the list is cut where there are very many. */
  readonly ignoredCount: number;
  /** Differences that raise no warning, and the number of items that all of them stand for. */
  readonly listed?: readonly Remark<ListedReason>[];
  readonly listedCount?: number;
  /** The same for items that were not compared. */
  readonly uncompared?: readonly Remark<UncomparedReason>[];
  readonly uncomparedCount?: number;
  readonly remedies?: readonly DriftRemedy[];
}

/** Differences of one server's files that have the same cause, and the way to end them. */
export interface DriftRemedy {
  readonly resource: string;
  /** The node that is behind; "": that is for the operator to decide. */
  readonly node: string;
  /** The number of differences. */
  readonly count: number;
  readonly text: string;
  readonly fix: string;
  /** Absent: there is no command, or the agent's release does not say. */
  readonly fixKind?: FixKind;
  /** Where both nodes have changed: the command that keeps each node's files. */
  readonly choices: readonly { readonly node: string; readonly command: string }[];
}

/** A difference that is left alone, and the entry of `drift-ignore` that says so. */
export interface IgnoredStatus {
  readonly kind: ComparedFact["kind"];
  readonly name: string;
  readonly entry: string;
}

/** One difference; a `value` of "" means that the node has no such thing. */
export interface DifferenceStatus {
  readonly kind: ComparedFact["kind"];
  readonly name: string;
  readonly resources: readonly string[];
  readonly sides: readonly { readonly node: string; readonly value: string }[];
  readonly sinceWallMs: number;
  /** The nodes that have changed it since both had the same; empty: it is not a file. */
  readonly changedOn?: readonly string[];
  /** True for a file that the server does not load at its start. Its text is never shown. */
  readonly isOfSite?: boolean;
}

/** The count of the votes. */
export interface QuorumStatus {
  readonly isQuorate: boolean;
  readonly votesExpected: number;
  readonly votesPresent: number;
  readonly votesNeeded: number;
  readonly isTwoNode: boolean;
  readonly waitsForAll: boolean;
  /** True while a starting node waits for its peer. */
  readonly isWaiting: boolean;
  /** Null: there is no witness, or the agent's release does not support one. */
  readonly device: WitnessStatus | null;
}

/** The witness, as this node knows it. */
export interface WitnessStatus {
  readonly model: string;
  readonly hosts: readonly string[];
  /** Its response to the last query of this node; `unknown`: none has ended yet. */
  readonly state: "answers" | "silent" | "unknown";
  /** Reason why it does not answer; "": it does. */
  readonly problem: string;
  readonly answeredAtWallMs: number;
  /**
   * Rights that it has recorded for this node and for its peer: `none`, `lease`, `sole`; "":
   * nothing.
   */
  readonly ownRight: string;
  readonly peerRight: string;
  /** Time without a change of its record after which a node has released everything. */
  readonly leaseMs: number;
  /** Time after a renewal for which a node keeps what it has. */
  readonly holdMs: number;
  /** From the last sign of a node to the takeover by the other one, at most. */
  readonly takeoverMaxMs: number;
}

/** One node, as the local one sees it. */
export interface NodeStatus {
  readonly id: number;
  readonly name: string;
  /**
   * `online`, `standby`, `maintenance`, `pending`, `OFFLINE`, `UNCLEAN`, `held` (lost, but still
   * answering).
   */
  readonly state: string;
  readonly isOnline: boolean;
  readonly isStandby: boolean;
  readonly isMaintenance: boolean;
  readonly attributes: NameValues;
  readonly release: string;
  readonly addresses: readonly string[];
  /** Null: not known, for example because the node is away. */
  readonly host: HostFacts | null;
  /** Time since which it is offline, or else in standby. Absent or 0: it is not, or not known. */
  readonly sinceWallMs?: number;
}

/** Place of one copy of a resource, in the words of crm_mon: `Started`, `Promoted`, `Stopping`. */
export interface ResourcePlace {
  readonly node: string;
  readonly role: string;
  readonly isManaged: boolean;
  /** True where it is not managed because the resource or the node is in maintenance. */
  readonly isInMaintenance: boolean;
  /** Its start there by the journal, which outlasts the agents. Absent or 0: not known. */
  readonly startedWallMs?: number;
}

/** One primitive, or one instance of a clone whose instances differ: where it is and why. */
export interface ResourceStatus {
  readonly id: string;
  /** The group that it belongs to, "" when none. */
  readonly group: string;
  /** The clone that it belongs to, "" when none. */
  readonly clone: string;
  /** True for an instance with a number of its own, `web:0`. */
  readonly isUnique: boolean;
  readonly isPromotable: boolean;
  /** Most instances that there may be in all; 1 outside of clones. */
  readonly instancesMax: number;
  readonly agent: string;
  readonly role: string;
  /** Nodes on which it is active. */
  readonly nodes: readonly string[];
  /** Its role on each node where it is active. */
  readonly places: readonly ResourcePlace[];
  /** False: no copy of it is managed; `places` has the value for each copy. */
  readonly isManaged: boolean;
  /** True when no copy of it is managed and maintenance is the reason for all. */
  readonly isInMaintenance: boolean;
  readonly isDisabled: boolean;
  readonly isBlocked: boolean;
  readonly isFailed: boolean;
  readonly isFailureIgnored: boolean;
  /** The node that was stopped cleanly and that it is kept for (shutdown-lock); "": none. */
  readonly lockedTo: string;
  readonly isOrphan: boolean;
  /** Reason why it is where it is, one sentence. */
  readonly reason: string;
  /** The causes alone, in brief. Absent or "": it has none, or the release does not say. */
  readonly why?: string;
  readonly repairs: number;
  /** Nodes where connections wait for it: it is busy there, or hangs. Absent: none. */
  readonly slowOn?: readonly string[];
  /** The virtual IP that it stands for. Absent or "": it is no address. */
  readonly address?: string;
  /** Absent or "": it runs well. */
  readonly impact?: ResourceImpact | "";
  /** True for a `systemd:` resource that is a server by its parameter `ports`. */
  readonly isServerUnit?: boolean;
  /** True for such a server with data on either host. It keeps the addresses while it restarts. */
  readonly hasData?: boolean;
}

/**
 * What it means for clients that a resource is stopped or has failed. `underWay`: it is being moved
 * or restarted. `ordered`: an operator has disabled it, or something that it depends on.
 */
export type ResourceImpact = "none" | "outage" | "unknown" | "underWay" | "ordered";

/** A failed operation, as `Failed Resource Actions` lists it. */
export interface FailureStatus extends OperationStatus {
  readonly reason: string;
}

/** One record of the operation history. */
export interface OperationStatus {
  readonly resource: string;
  readonly node: string;
  readonly operation: string;
  readonly intervalMs: number;
  /** `not running`, `error`, `Timed Out` and so on: the words of the OCF exit statuses. */
  readonly outcome: string;
  readonly status: number;
  readonly callId: number;
  readonly atWallMs: number;
  readonly ranForMs: number;
}

/** Failures of one resource on one node, summed over its operations. */
export interface FailcountStatus {
  readonly resource: string;
  readonly node: string;
  /** At most 1 000 000, which means infinity. */
  readonly count: number;
  readonly migrationThreshold: number;
  readonly lastFailureWallMs: number;
}

/** One heartbeat link between the nodes. */
export interface LinkStatus {
  readonly link: number;
  readonly localAddress: string;
  readonly peerAddress: string;
  readonly isUp: boolean;
}

/** An unbounded worst case: it lasts until the failure ends or a person steps in. */
export const WITHOUT_END_MS = -1;

/** The failure that drills look up; the name is part of the API. */
export const HOST_CRASH = "host crash";

/** The last row of the failures: all others are for one at a time. It does not bound the outage. */
export const SEVERAL_FAILURES = "more than one of these at once";

/** The cluster's handling of one kind of failure, and its worst case. */
export interface Coverage {
  /** In words: `host crash`, `all paths between the hosts cut`. */
  readonly failure: string;
  /** False: it ends with two owners, or without service, until a person deals with it. */
  readonly isCovered: boolean;
  /** The mechanism that covers it, or that would. */
  readonly by: string;
  /** Longest time with two owners of an address; -1: without end. */
  readonly twoOwnersMs: number;
  /** Longest time without service, before the resources start; -1: without end. */
  readonly outageMs: number;
  /** True: the time that a fence device takes is added to the outage. */
  readonly waitsForDevice: boolean;
}

/** Bytes of a report per part: small enough for the link, even when a third larger as text. */
export const REPORT_PART_BYTES = 36 * 1024;

/**
 * A part of the report that a node writes about itself for its peer. It is requested like a file,
 * by its name. The first part begins a new report; an empty part is past the end.
 */
export interface ReportPart {
  /** From 0. */
  readonly number: number;
  /** The period that it covers, wall-clock milliseconds; 0: from the beginning, until now. */
  readonly sinceMs: number;
  readonly untilMs: number;
}

const NAME = /^lb-cluster report (\d{1,6}) (\d{1,16}) (\d{1,16})$/;

/** The name under which a node shows this part. */
export function reportPartName({ number, sinceMs, untilMs }: ReportPart): string {
  return `lb-cluster report ${number} ${sinceMs} ${untilMs}`;
}

/** The part that a name stands for; null: it is an ordinary file name. */
export function parseReportPart(name: string): ReportPart | null {
  const numbers = NAME.exec(name)?.slice(1).map(Number);
  if (numbers === undefined) return null;
  const [number = 0, sinceMs = 0, untilMs = 0] = numbers;
  return { number, sinceMs, untilMs };
}

/** The name under which a node shows what `lbctl doctor` finds there. */
export const DOCTOR_FILE = "lb-cluster doctor";
