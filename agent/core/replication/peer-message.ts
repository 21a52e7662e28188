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
  DeepQuestion,
  FencingRecord,
  HostFacts,
  Inspection,
  LostChange,
  NameValues,
  Pause,
  ResourceId,
  ServiceNews,
  WatchdogFacts,
} from "../model/index.ts";
import type { WireFailcount, WireHistory, WireResourceHistory } from "./wire-history.ts";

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
  /** The `NEWER_PROPERTIES` that the sender knows, with their values; "": not set. */
  readonly properties?: NameValues;
  /** The sender rolls back unconfirmed changes; an older release does not say so. */
  readonly takesBack?: true;
  /** The sender accepts `actions`; an older release does not say so, and gets one at a time. */
  readonly startsTogether?: true;
  /** The sender follows `witness-backs-fencing`; an older release ignores its witness then. */
  readonly backsFencing?: true;
  /** The sender knows orders to step aside; with an older release they are refused. */
  readonly stepsAside?: true;
  /** Digests of the ancestors of `stamp`; an older release does not send them. */
  readonly ancestors?: readonly string[];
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
  | { readonly kind: "askDeep"; readonly askId: number; readonly question: DeepQuestion }
  /** Null: it could not be found out. */
  | { readonly kind: "deepAnswer"; readonly askId: number; readonly finding: DeepFinding | null }
  /** Connections wait for a server of the sender; sent each second while it lasts, 0 at the end. */
  | { readonly kind: "connectionsWait"; readonly resource: ResourceId; readonly forMs: number }
  /** Changes in what the service watch of the sender sees; an older release says nothing. */
  | ({ readonly kind: "serviceNews" } & ServiceNews)
  /** To the DC, which answers with `asides`. */
  | { readonly kind: "asideOrder"; readonly order: AsideOrder }
  /** To the DC, each second of a drain: the connections that the sender still has. */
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
