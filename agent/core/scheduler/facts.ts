import type { Instant } from "../../../base/index.ts";
import type {
  Cib,
  Clone,
  Failcount,
  Group,
  LeftToOthers,
  NameValues,
  NodeHistory,
  NodeName,
  OperationRecord,
  Primitive,
  ResourceDiscovery,
  ResourceHistory,
  ResourceId,
} from "../model/index.ts";
import type { Role } from "./score.ts";
import type { CloneSettings, Options, Settings } from "./values/resource-settings.ts";

// The value of the first phase. Only `read/` makes it.

/** Everything that is known before anything is decided. */
export interface Facts {
  readonly cib: Cib;
  readonly options: Options;
  readonly isQuorate: boolean;
  /** The states come from a CIB of Pacemaker, and are judged as it judges them. */
  readonly isForeign: boolean;
  readonly now: Instant;
  /** Seconds since 1970, for rules and shutdown locks; null: unknown. */
  readonly nowS: number | null;
  /** Sorted by name. */
  readonly nodes: readonly Node[];
  /** The outermost resources by falling priority, then the orphans. */
  readonly resources: readonly Resource[];
  /** All primitives and their instances in the order of definition, then the orphans. */
  readonly primitives: readonly Resource[];
  /** Every resource at any depth; instances of clones by their id with its number. */
  readonly byId: ReadonlyMap<string, Resource>;
  readonly histories: readonly History[];
  readonly colocations: readonly Colocation[];
  readonly hasFenceDevice: boolean;
  /** Some meta attribute `provides` or `requires` is `unfencing`. */
  readonly usesUnfencing: boolean;
  /** Times at which the answer may change by itself. */
  readonly rechecks: readonly Instant[];
}

export interface Node {
  readonly name: NodeName;
  /** A member whose agent answers. */
  readonly isOnline: boolean;
  readonly isPending: boolean;
  /** Has to be fenced; its resources count as active until then. */
  readonly isUnclean: boolean;
  readonly uncleanReason: string;
  /** Unclean because it is no longer heard, rather than because something failed there. */
  readonly isLost: boolean;
  /** Not a member and not to be taken over: its resources stay untouched. */
  readonly isHeld: boolean;
  /** Stopped cleanly while unmanaged resources were active: it is held for these only. */
  readonly hasLeftActive: boolean;
  /** Resources that it surely does not start while it is held or unclean; null: not known. */
  readonly leavesToOthers: LeftToOthers | null;
  readonly isStandby: boolean;
  /** In standby because an operation with on-fail=standby failed there. */
  readonly isStandbyByFailure: boolean;
  readonly standbyReason: string;
  readonly isInMaintenance: boolean;
  /** Wants to leave: its resources are to be stopped. */
  readonly isLeaving: boolean;
  readonly wasNeverSeen: boolean;
  readonly isDc: boolean;
  /** Scores that count for every resource: that of its entry, and that of its health. */
  readonly score: number;
  readonly healthScore: number;
  /** Permanent and transient attributes, with `#uname` and the like. */
  readonly attributes: ReadonlyMap<string, string>;
  readonly utilization: ReadonlyMap<string, number>;
  /** The part of its history that counts. */
  readonly history: NodeHistory | null;
  readonly failcounts: readonly Failcount[];
  /** Agent and parameters with which it has started its resources, by their ids there. */
  readonly lastCalls: ReadonlyMap<ResourceId, ResourceHistory["lastCall"]>;
}

/** A primitive, a group or a clone; instances of clones and members of groups are children. */
export interface Resource extends Configured, Observed, Constrained {}

export interface Configured {
  /** With `:N` for an instance of a clone, also of an anonymous one; `baseId` is without. */
  readonly id: string;
  readonly baseId: string;
  readonly kind: Definition["kind"];
  /**
   * The definition with its template filled in. `primitive` is the same, and null for groups and
   * clones.
   */
  readonly definition: Definition;
  readonly primitive: Primitive | null;
  readonly parent: Resource | null;
  readonly children: readonly Resource[];
  /**
   * The resource that it runs in (meta attribute `container`), and the resources that run in it.
   */
  readonly container: Resource | null;
  readonly contents: readonly Resource[];
  /** Meta attributes, with those of the parents, the template and the defaults. */
  readonly meta: NameValues;
  readonly settings: Settings;
  readonly clone: CloneSettings | null;
  readonly isFenceDevice: boolean;
  /** False in and for an anonymous clone, whose instances are all the same. */
  readonly isUnique: boolean;
  readonly utilization: ReadonlyMap<string, number>;
}

export interface Observed {
  /** Id under which the histories know it, where that is not its own. */
  readonly historyId: string | null;
  /** Not in the configuration, or an instance beyond `clone-max`. */
  readonly isOrphan: boolean;
  /** For a group or clone: the highest role of its parts, and the nodes of all of them. */
  readonly role: Role;
  readonly runningOn: readonly Node[];
  /** Nodes whose history tells whether it is active there. */
  readonly knownOn: readonly Node[];
  /** Role that its target role or a failure asks for; `unknown`: the highest that it can have. */
  readonly wanted: { readonly role: Role; readonly reason: string };
  readonly isManaged: boolean;
  readonly isInMaintenance: boolean;
  readonly isBlocked: boolean;
  /** Reasons why it is unmanaged, blocked, or to be stopped; sentences without a full stop. */
  readonly reasons: readonly string[];
  readonly isFailed: boolean;
  /** Its failure needs a stop; false: a demotion is enough. */
  readonly needsStop: boolean;
  readonly isFailureIgnored: boolean;
  /** The newest failure on each node, until a success ends it. */
  readonly failures: readonly Failure[];
  readonly isStartPending: boolean;
  /** The first operation under way that is no probe. */
  readonly pending: Entry | null;
  /** A live migration under way, and the sources of those that left a copy behind. */
  readonly migration: Migration | null;
  readonly leftBehindOn: readonly Node[];
  /** The node for which it is kept while that restarts (shutdown-lock). */
  readonly lock: Lock | null;
  /** Actions that its history calls for, wherever it is assigned. */
  readonly demands: readonly Demand[];
  /** Nodes that failures or a lock forbid to it, and to everything inside it. */
  readonly bans: readonly Ban[];
  /** Nodes where it was found active while it was not managed. */
  readonly pinnedTo: readonly Node[];
}

export interface Constrained {
  /** Its own; those of its parents count too. */
  readonly locations: readonly Location[];
  /** The node to which its stickiness applies. */
  readonly sticksTo: Node | null;
  /** Colocations in the order in which they count, with those that its parents hand down. */
  readonly asDependent: readonly Colocation[];
  readonly asPrimary: readonly Colocation[];
}

export type Definition = Primitive | Group | Clone;

/** A primitive on one node. */
export interface Copy {
  readonly resource: Resource;
  readonly node: Node;
}

/** The results of one primitive on one node; in an anonymous clone, of the instance chosen. */
export interface History extends Copy {
  readonly source: ResourceHistory;
  /** Oldest first. */
  readonly entries: readonly Entry[];
  /** Index of the last start (or what implies one) and of the last stop in `entries`; -1: none. */
  readonly startIndex: number;
  readonly stopIndex: number;
  /** The last failure that counted, even if a success has followed. */
  readonly lastFailure: Entry | null;
}

/** One result in a history. */
export interface Entry {
  readonly record: OperationRecord;
  readonly node: Node;
  readonly source: ResourceHistory;
  readonly task: string;
  readonly intervalMs: number;
  /** How the call went, whatever the agent answered: one of `EXECUTION`. */
  readonly execution: number;
  readonly isUnderWay: boolean;
  /** Exit status of the agent. */
  readonly status: number;
  /** A failure of a recurring operation that no longer counts: it has to be issued again. */
  readonly isExpiredFailure: boolean;
}

export interface Failure {
  readonly node: Node;
  readonly isIgnored: boolean;
  /** Such as `monitor (every 10 s) ended with status 7 (not running)`. */
  readonly words: string;
}

/** The ends of a live migration. */
export interface Migration {
  readonly source: Node;
  readonly target: Node;
}

/** A shutdown lock: its node, its beginning in seconds since 1970, and both in words. */
export interface Lock {
  readonly node: Node;
  readonly sinceS: number;
  readonly reason: string;
}

/** A banned node; the reason is empty if another ban already gives it. */
export interface Ban {
  readonly node: Node;
  readonly reason: string;
}

/** An action that a history calls for. The DC does `lrm_delete` itself, without the node. */
export interface Demand {
  readonly task: "stop" | "demote" | "lrm_delete" | "clear_failcount";
  readonly node: Node;
  readonly reason: string;
}

/** One location constraint, for one resource. */
export interface Location {
  readonly id: string;
  /** `promoted`: counts for the promotion, not for the place. */
  readonly role: Role;
  readonly discovery: ResourceDiscovery;
  readonly scores: ReadonlyMap<Node, number>;
  readonly description: string;
}

export interface Colocation {
  readonly id: string;
  readonly dependent: Resource;
  readonly primary: Resource;
  readonly dependentRole: Role;
  readonly primaryRole: Role;
  readonly score: number;
  /** The dependent's preferences count for a primary that runs already. */
  readonly isInfluential: boolean;
  /** Nodes with the same value of this attribute count as one place. */
  readonly attribute: string;
  /** True for the chain inside a group, and between a resource and its container. */
  readonly isInternal: boolean;
}

/** Reason why a resource that only the histories know is stopped. */
export const WHY_REMOVED = "it is no longer in the configuration";
