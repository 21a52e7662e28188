/** Which copy of the configuration wins, and the messages between the nodes. */

import type { Instant } from "../../../base/index.ts";
import {
  type Action,
  type ApiReply,
  type ApiRequest,
  type Aside,
  type AsideOrder,
  type ChangeApart,
  type Cib,
  type CibNotes,
  type CibStamp,
  compareCibVersion,
  type DeepFinding,
  type DeepQuery,
  type DrainReport,
  type Failcount,
  type FencingRecord,
  type HostFacts,
  type Inspection,
  type LostChange,
  type NameValues,
  type NodeHistory,
  type NodeName,
  type OperationRecord,
  type PartFailure,
  type Pause,
  type PeerExemptions,
  type PromiseReport,
  type ResourceHistory,
  type ResourceId,
  type ServiceNews,
  staysBefore,
  type WatchdogFacts,
} from "../model/index.ts";
import type { BatchRow } from "./batch.ts";

export { packBatch, unpackBatch } from "./batch.ts";

/** One side of a new ring, as both sides know it from the two hellos. */
export interface Side {
  readonly nodeId: number;
  readonly hello: Pick<Hello, "stamp" | "memberForMs" | "active" | "ancestors" | "isUnheard">;
}

/**
 * True when the configurations have no known common ancestor: two clusters were set up separately,
 * and one got the other's key. Their numbers of changes cannot be compared.
 */
export function areStrangers({ hello: a }: Side, { hello: b }: Side): boolean {
  if (a.ancestors === undefined || b.ancestors === undefined) return false;
  if (a.stamp.version.epoch === 0 || b.stamp.version.epoch === 0) return false;
  if (a.stamp.version.adminEpoch !== b.stamp.version.adminEpoch) return false;
  const known = new Set([a.stamp.digest, ...a.ancestors]);
  return ![b.stamp.digest, ...b.ancestors].some((digest) => known.has(digest));
}

/**
 * The node id of the DC: the side with the newer CIB, then the one that has been a member longer,
 * then the lower id. Of two strangers it is the one that runs resources, if the other runs none: a
 * service must not end because another cluster was changed more often. Both sides compute it from
 * the same two hellos, so they agree without a vote.
 */
export function electDc(a: Side, b: Side): number {
  const [runsA, runsB] = [a, b].map(({ hello }) => hello.active.length > 0);
  if (runsA !== runsB && areStrangers(a, b)) return runsA ? a.nodeId : b.nodeId;
  const byCib = compareCibVersion(a.hello.stamp.version, b.hello.stamp.version);
  if (byCib !== 0) return byCib > 0 ? a.nodeId : b.nodeId;
  const byAge = a.hello.memberForMs - b.hello.memberForMs;
  if (byAge !== 0) return byAge > 0 ? a.nodeId : b.nodeId;
  return Math.min(a.nodeId, b.nodeId);
}

/** The side that keeps what was found active on both sides of a healed split. */
export interface Ownership {
  /** Resources that are active on both sides; sorted as the first side lists them. */
  readonly shared: readonly ResourceId[];
  /** Node id of the side that keeps them all; null when nothing is shared. */
  readonly keeper: number | null;
}

/**
 * Finds the keeper by the tie-break of the guard; here the ages of the resources say who took over
 * last. One side keeps all shared resources, so that what belongs together stays together.
 */
export function decideOwnership(a: Side, b: Side): Ownership {
  const onB = new Map(b.hello.active.map((entry) => [entry.resource, entry]));
  const shared = a.hello.active.filter((entry) => onB.has(entry.resource));
  if (shared.length === 0) return { shared: [], keeper: null };
  const names = shared.map((entry) => entry.resource);
  const youngest = (active: readonly ActiveResource[]): number =>
    active
      .filter((entry) => names.includes(entry.resource))
      .reduce((least, entry) => Math.min(least, entry.forMs ?? AGE_UNKNOWN), AGE_UNKNOWN);
  // Both sides must get the same result, and a release up to 0.7.0 compares only the ages.
  const doBothKnow = a.hello.isUnheard !== undefined && b.hello.isUnheard !== undefined;
  const rankOf = ({ nodeId, hello }: Side) => {
    const isUnheard = doBothKnow && hello.isUnheard === true;
    return { nodeId, isUnheard, recency: -youngest(hello.active) };
  };
  const keeper = staysBefore(rankOf(a), rankOf(b)) ? a.nodeId : b.nodeId;
  return { shared: names, keeper };
}

/** Age of a resource that a new agent found running: older than any that an agent started. */
const AGE_UNKNOWN = Number.MAX_SAFE_INTEGER;

/**
 * A resource that is active on the sender, and for how long; null: since before its agent started.
 */
export interface ActiveResource {
  readonly resource: ResourceId;
  readonly forMs: number | null;
}

/** The first message in each ring: all that the other needs to agree on DC, CIB and ownership. */
export interface Hello {
  readonly kind: "hello";
  readonly stamp: CibStamp;
  /** Time for which the sender's agent has been running. */
  readonly memberForMs: number;
  readonly wasDc: boolean;
  readonly active: readonly ActiveResource[];
  readonly history: WireHistory;
  readonly release: string;
  /** The sender answers `askDeep`; an older release does not say so, and is not asked. */
  readonly answersDeep?: true;
  /** The sender's service watch judges by real clients; that of an older release is left alone. */
  readonly watchesClients?: true;
  /** The sender knows the parameter `network`; an older release would rely on ARP. */
  readonly knowsPaths?: true;
  /** The sender takes part in deployments; an older release does not say so. */
  readonly deploys?: true;
  /** Digest of alerts and descriptions, which `stamp` leaves out; an older release lacks them. */
  readonly newer?: string;
  /** The properties that `stamp` leaves out, with their values; "": not set. */
  readonly properties?: NameValues;
  /** The sender rolls back unconfirmed changes; an older release does not say so. */
  readonly takesBack?: true;
  /** The sender accepts `actions`; an older release does not say so, and gets one at a time. */
  readonly startsTogether?: true;
  /** The sender keeps up with dozens of handovers at once. */
  readonly takesBursts?: true;
  /** The sender understands the message `batch`. */
  readonly takesBatches?: true;
  /** The sender follows `witness-backs-fencing`; an older release ignores its witness then. */
  readonly backsFencing?: true;
  /** It sends and reads message `terms`. Absent up to release 0.5.0. */
  readonly reportsTerms?: true;
  /** The sender moves addresses away from a server that waits for its disk. From 0.7.0 on. */
  readonly knowsDiskWaits?: true;
  /** The sender knows orders to step aside; with an older release they are refused. */
  readonly stepsAside?: true;
  /** The entries of the sender's ownership record that `history` does not show; from 0.4.0 on. */
  readonly holdings?: readonly Holding[];
  /** The sender honours `isOnlyCopy`; an older release would adopt a change that no disk has. */
  readonly storesOnlyCopy?: true;
  /** The sender has the defaults of `listCorrections`. Absent up to release 0.9.0. */
  readonly hasSafeDefaults?: true;
  /** The sender rolls back a handover that the network does not follow. */
  readonly rollsBackMoves?: true;
  /** Absent: it cannot drain in the background. */
  readonly drainReport?: DrainReport;
  /** Digests of the ancestors of `stamp`; an older release does not send them. */
  readonly ancestors?: readonly string[];
  /** The sender has taken over while no neighbour answered it. Absent up to release 0.7.0. */
  readonly isUnheard?: boolean;
}

/** Messages between the two members of a ring; JSON in the ordered channel. */
export type PeerMessage =
  | Hello
  /**
   * From the DC, before the configuration of a new ring: its changes that the receiver has not
   * seen, oldest first. An older release says nothing.
   */
  | { readonly kind: "madeApart"; readonly made: readonly ChangeApart[] }
  /** From the DC: this is the configuration. Answered by `cibStored` once it is on disk. */
  | {
      readonly kind: "cib";
      readonly commitId: number;
      readonly cib: Cib;
      /** Left out by older releases. */
      readonly notes?: CibNotes;
      /** The DC's disk has refused it, so it counts only if the receiver can store it. */
      readonly isOnlyCopy?: true;
    }
  | { readonly kind: "cibStored"; readonly commitId: number; readonly problem: string | null }
  | { readonly kind: "action"; readonly transitionId: number; readonly action: Action }
  /** Starts of addresses, some behind others. Each is answered by `actionDone`. */
  | { readonly kind: "actions"; readonly transitionId: number; readonly actions: readonly Action[] }
  | {
      readonly kind: "actionDone";
      readonly transitionId: number;
      readonly actionId: number;
      readonly isOk: boolean;
      /** The agent's words; an older release sends none. */
      readonly reason?: string;
    }
  /** The sender's own history of one resource changed; null: forgotten. */
  | {
      readonly kind: "history";
      readonly resource: ResourceId;
      readonly history: WireResourceHistory | null;
      readonly failcounts: readonly WireFailcount[];
    }
  /** Several other messages, which are handled in one step. */
  | { readonly kind: "batch"; readonly rows: readonly BatchRow[] }
  | { readonly kind: "attributes"; readonly attributes: NameValues }
  /** After a split, the sender has stopped the resources that the receiver keeps. */
  | { readonly kind: "dropped" }
  | { readonly kind: "forward"; readonly requestId: number; readonly request: ApiRequest }
  | { readonly kind: "forwardReply"; readonly requestId: number; readonly reply: ApiReply }
  /** The sender has checked what its resources need; null: the result is unchanged. */
  | {
      readonly kind: "inspection";
      readonly inspection: Inspection | null;
      /** The sender's wall clock; left out by older releases. */
      readonly wallMs?: number;
      /** Left out while they are not known, and by older releases. */
      readonly hostFacts?: HostFacts;
    }
  /** A deep check failed at the sender: would it pass at the other? Answered by `deepAnswer`. */
  | { readonly kind: "askDeep"; readonly askId: number; readonly question: DeepQuery }
  /** Null: it could not be found out. */
  | { readonly kind: "deepAnswer"; readonly askId: number; readonly finding: DeepFinding | null }
  /** Connections wait for a server of the sender; sent each second while it lasts, 0 at the end. */
  | { readonly kind: "connectionsWait"; readonly resource: ResourceId; readonly forMs: number }
  /** Changes in what the service watch of the sender sees; an older release says nothing. */
  | ({ readonly kind: "serviceNews" } & ServiceNews)
  /** To the DC, which answers with `asides`. */
  | { readonly kind: "asideOrder"; readonly order: AsideOrder }
  | { readonly kind: "drains"; readonly report: DrainReport }
  /** With an older release, to the DC each second: the connections that the sender still has. */
  | { readonly kind: "connectionsLeft"; readonly count: number }
  /** From the DC: all orders to step aside, whenever one has changed. */
  | { readonly kind: "asides"; readonly asides: readonly Aside[] }
  /** Changes that the sender accepted and then lost in a split; an older release says nothing. */
  | { readonly kind: "lostChanges"; readonly lost: readonly LostChange[] }
  /** Fencings by the sender, failed ones included; an older release says nothing. */
  | { readonly kind: "fencings"; readonly records: readonly FencingRecord[] }
  /** The watchdog of the sender; an older release says nothing. */
  | {
      readonly kind: "watchdog";
      readonly facts: WatchdogFacts;
      /** It is no longer fed, and resets the sender. */
      readonly isResetting: boolean;
    }
  /** Whether the witness answers the sender; an older release says nothing. */
  | { readonly kind: "witness"; readonly isAnswered: boolean }
  /** Sent only with a witness, to a peer whose hello has `reportsTerms`. */
  | { readonly kind: "terms"; readonly terms: PeerTerms }
  /** Sent only to a peer that knows the property `witness-fail-static`. */
  | { readonly kind: "witnessPromise"; readonly report: PromiseReport }
  /** All recent failures of the sender's optional parts; an older release says nothing. */
  | { readonly kind: "partFailures"; readonly failures: readonly PartFailure[] }
  /** The receiver cannot stop what it runs: its watchdog is to reset it. */
  | { readonly kind: "resetHost"; readonly client: string }
  /** The sender stood still; an older release says nothing. */
  | { readonly kind: "stoodStill"; readonly pause: Pause; readonly agoMs: number }
  /** `cluster stop --all`: stop this node as well. */
  | { readonly kind: "stopNode" }
  /** To the owner of a history: forget. */
  | {
      readonly kind: "forget";
      readonly what: "failures" | "cleanup" | "refresh" | "restart";
      readonly resource: ResourceId | null;
    };

/** A record in messages: an age instead of an instant, because clocks are not shared. */
export type WireRecord = Omit<OperationRecord, "changedAt"> & { readonly ageMs: number };

type WireFailcount = Omit<Failcount, "lastFailureAt"> & { readonly ageMs: number };

type WireResourceHistory = Omit<ResourceHistory, "records"> & {
  readonly records: readonly WireRecord[];
};

/** The history of a node in messages. */
interface WireHistory {
  readonly node: NodeName;
  readonly resources: readonly WireResourceHistory[];
  readonly failcounts: readonly WireFailcount[];
  readonly attributes: NameValues;
}

/** Converts one resource's history for a message. */
export function packResource(history: ResourceHistory, now: Instant): WireResourceHistory {
  const records = history.records.map(({ changedAt, ...rest }) => ({
    ...rest,
    ageMs: now - changedAt,
  }));
  return { ...history, records };
}

/** The reverse of `packResource`, on the receiver's clock. */
export function unpackResource(history: WireResourceHistory, now: Instant): ResourceHistory {
  const records = history.records.map(({ ageMs, ...rest }) => ({
    ...rest,
    changedAt: now - ageMs,
  }));
  return { ...history, records };
}

/** Converts failcounts for a message. */
export function packFailcounts(
  failcounts: readonly Failcount[],
  now: Instant,
): readonly WireFailcount[] {
  return failcounts.map(({ lastFailureAt, ...rest }) => ({ ...rest, ageMs: now - lastFailureAt }));
}

/** The reverse of `packFailcounts`. */
export function unpackFailcounts(
  failcounts: readonly WireFailcount[],
  now: Instant,
): readonly Failcount[] {
  return failcounts.map(({ ageMs, ...rest }) => ({ ...rest, lastFailureAt: now - ageMs }));
}

/** Converts a whole history for a message. */
export function packHistory(history: NodeHistory, now: Instant): WireHistory {
  return {
    ...history,
    resources: history.resources.map((resource) => packResource(resource, now)),
    failcounts: packFailcounts(history.failcounts, now),
  };
}

/** The reverse of `packHistory`. */
export function unpackHistory(history: WireHistory, now: Instant): NodeHistory {
  return {
    ...history,
    resources: history.resources.map((resource) => unpackResource(resource, now)),
    failcounts: unpackFailcounts(history.failcounts, now),
  };
}

/** Replaces what is known of one resource on a node; `null` forgets it. */
export function replaceResource(
  history: NodeHistory,
  resource: string,
  next: { readonly history: ResourceHistory | null; readonly failcounts: readonly Failcount[] },
): NodeHistory {
  const resources = history.resources.filter((entry) => entry.resource !== resource);
  const failcounts = history.failcounts.filter((entry) => entry.resource !== resource);
  return {
    ...history,
    resources: next.history === null ? resources : [...resources, next.history],
    failcounts: [...failcounts, ...next.failcounts],
  };
}

/** One resource in the ownership record of a host (docs/develop/ownership.md). */
export interface Holding {
  readonly resource: ResourceId;
  readonly state: "held" | "released" | "unknown";
  /** True if the last operation that ran to a result left it active, or possibly active. */
  readonly wasActive: boolean;
  /** True if it is promoted, or may be. */
  readonly isPromoted: boolean;
  /** Null: it is no address. */
  readonly ip: string | null;
}

/** What a node with a witness binds itself to, should it lose its peer. */
export interface PeerTerms {
  /** What is surely on the sender's disk, about the receiver. */
  readonly stored: PeerExemptions;
  /** The sender's guard keeps to the short wait in this ring. */
  readonly isShort: boolean;
}
