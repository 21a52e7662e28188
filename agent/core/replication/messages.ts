import type {
  Action,
  ApiReply,
  ApiRequest,
  Aside,
  AsideOrder,
  ChangeApart,
  Cib,
  CibNotes,
  CibStamp,
  DeepFinding,
  DeepQuery,
  DrainReport,
  Failcount,
  FencingRecord,
  HostFacts,
  Inspection,
  LostChange,
  NameValues,
  NodeName,
  OperationRecord,
  PartFailure,
  Pause,
  PeerExemptions,
  PromiseReport,
  ResourceHistory,
  ResourceId,
  ServiceNews,
  WatchdogFacts,
} from "../model/index.ts";
import type { BatchRow } from "./batch.ts";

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
  /** Digest of alerts and descriptions, which `stamp` leaves out. */
  readonly newer: string;
  /** The values of the properties that `stamp` leaves out; "": not set. */
  readonly properties: NameValues;
  /** The entries of the sender's ownership record that `history` does not show. */
  readonly holdings: readonly Holding[];
  /** The sender has the defaults of `listCorrections`. */
  readonly hasSafeDefaults?: true;
  /** The sender drains after an early takeover, and gives way in time for one. */
  readonly survivesEarlyTakeover?: true;
  /** The kinds of `NodeQuery` that the sender answers. */
  readonly queries?: readonly string[];
  readonly drainReport: DrainReport;
  /** Digests of the ancestors of `stamp`. */
  readonly ancestors: readonly string[];
  /** The sender has taken over while no neighbour answered it. */
  readonly isUnheard: boolean;
  /** The rank that the sender's guard has in its notices; see `OwnerRank` and `ranksByClients`. */
  readonly standing?: number;
}

/** Messages between the two members of a ring; JSON in the ordered channel. */
export type PeerMessage =
  | Hello
  /**
   * From the DC, before the configuration of a new ring: its changes that the receiver has not
   * seen, oldest first.
   */
  | { readonly kind: "madeApart"; readonly made: readonly ChangeApart[] }
  /** From the DC: this is the configuration. Answered by `cibStored` once it is on disk. */
  | {
      readonly kind: "cib";
      readonly commitId: number;
      readonly cib: Cib;
      readonly notes: CibNotes;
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
      /** The resource agent's words, if it has run. */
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
      /** The sender's wall clock. */
      readonly wallMs: number;
      /** Left out while they are not known. */
      readonly hostFacts?: HostFacts;
    }
  /** A deep check failed at the sender: would it pass at the other? Answered by `deepAnswer`. */
  | { readonly kind: "askDeep"; readonly askId: number; readonly question: DeepQuery }
  /** Null: it could not be found out. */
  | { readonly kind: "deepAnswer"; readonly askId: number; readonly finding: DeepFinding | null }
  /** Connections wait for a server of the sender; sent each second while it lasts, 0 at the end. */
  | { readonly kind: "connectionsWait"; readonly resource: ResourceId; readonly forMs: number }
  /** Changes in what the service watch of the sender sees. */
  | ({ readonly kind: "serviceNews" } & ServiceNews)
  /** To the DC, which answers with `asides`. */
  | { readonly kind: "asideOrder"; readonly order: AsideOrder }
  | { readonly kind: "drains"; readonly report: DrainReport }
  /** From the DC: all orders to step aside, whenever one has changed. */
  | { readonly kind: "asides"; readonly asides: readonly Aside[] }
  /** Changes that the sender accepted and then lost in a split. */
  | { readonly kind: "lostChanges"; readonly lost: readonly LostChange[] }
  /** Fencings by the sender, failed ones included. */
  | { readonly kind: "fencings"; readonly records: readonly FencingRecord[] }
  /** The watchdog of the sender. */
  | {
      readonly kind: "watchdog";
      readonly facts: WatchdogFacts;
      /** It is no longer fed, and resets the sender. */
      readonly isResetting: boolean;
    }
  /** Whether the witness answers the sender. */
  | { readonly kind: "witness"; readonly isAnswered: boolean }
  /** Sent only with a witness. */
  | { readonly kind: "terms"; readonly terms: PeerTerms }
  /** Requests, grants and releases the promises of `witness-fail-static`. */
  | { readonly kind: "witnessPromise"; readonly report: PromiseReport }
  /** All recent failures of the sender's optional parts. */
  | { readonly kind: "partFailures"; readonly failures: readonly PartFailure[] }
  /** The receiver cannot stop what it runs: its watchdog is to reset it. */
  | { readonly kind: "resetHost"; readonly client: string }
  /** The sender stood still. */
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
type WireRecord = Omit<OperationRecord, "changedAt"> & { readonly ageMs: number };

export type WireFailcount = Omit<Failcount, "lastFailureAt"> & { readonly ageMs: number };

export type WireResourceHistory = Omit<ResourceHistory, "records"> & {
  readonly records: readonly WireRecord[];
};

/** The history of a node in messages. */
export interface WireHistory {
  readonly node: NodeName;
  readonly resources: readonly WireResourceHistory[];
  readonly failcounts: readonly WireFailcount[];
  readonly attributes: NameValues;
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
