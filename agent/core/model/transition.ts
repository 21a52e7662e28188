import type { Instant } from "../../../base/index.ts";
import type { Cib } from "./configuration/cib.ts";
import type { ResourceAgentName } from "./configuration/resource.ts";
import type { NameValues } from "./configuration/shape.ts";
import type { NodeHistory } from "./history.ts";
import type { NodeName, ResourceId } from "./names.ts";

/** One call of a resource agent, complete: the node that runs it needs nothing else. */
export interface OperationRequest {
  readonly resource: ResourceId;
  readonly agent: ResourceAgentName;
  readonly operation: string;
  /** 0: once. Otherwise the executor repeats it until it is cancelled or the resource stops. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly parameters: NameValues;
  /** Digest of agent name and parameters (see `digestText`), kept with the result. */
  readonly digest: string;
  /** Exit status that counts as success; null for a probe, where 0 and 7 both do. */
  readonly expectedStatus: number | null;
  readonly checkLevel: number;
  /** Consequence of a failure of this operation; resolved from `on-fail` and its defaults. */
  readonly onFail: OnFail;
  /** Facts for the agent beside its parameters, `CRM_meta_…`: instance number, notifications. */
  readonly meta?: NameValues;
  readonly migration?: { readonly source: NodeName; readonly target: NodeName };
  /**
   * True for a start shortly after a successful stop of the resource, here or on the peer, or after
   * the peer has released everything. Any other owner of its address would have caused a conflict
   * before.
   */
  readonly followsStop?: boolean;
  /** True for a stop of a server that has failed while its clients waited. */
  readonly followsHang?: boolean;
  /** True for a stop or demotion that cannot wait, because the peer may be taking over. */
  readonly isUrgent?: boolean;
  /** True for the check before a restart: the copy that still runs has the ports. */
  readonly holdsPorts?: boolean;
  /**
   * True for the first probe of a resource that the cluster manages: an address that somebody added
   * here while another host has it is removed.
   */
  readonly removesDouble?: boolean;
  /**
   * For a start that was handed over with others: those that were handed over before it. It may
   * take effect only if they all succeed.
   */
  readonly behind?: readonly ResourceId[];
  /**
   * Time since which the resource is kept for the node that carries this out (shutdown-lock), in
   * wall-clock seconds: goes into the history with a result that shows it stopped.
   */
  readonly lockedSinceS?: number;
}

/**
 * The operation that follows a failed stop, and only looks. It ends with "not running" if nothing
 * of the resource is left, and with "unimplemented" for the agents of other projects.
 */
export const PROVE_STOPPED = "prove-stopped";

const ENDING_RECURRING: ReadonlySet<string> = new Set([
  "start",
  "stop",
  "promote",
  "demote",
  "migrate_to",
  "migrate_from",
]);

/**
 * True for an operation that ends the recurring ones of its resource: the next state needs
 * different ones.
 */
export function endsRecurring(operation: string): boolean {
  return ENDING_RECURRING.has(operation);
}

/** True for an operation that gives new parameters to a running resource, without a restart. */
export function isReload(operation: string): boolean {
  return operation === "reload-agent" || operation === "reload";
}

/** Consequence of a failed operation for its resource or node; Pacemaker's `on-fail`. */
export type OnFail = "ignore" | "block" | "stop" | "restart" | "standby" | "fence" | "demote";

/** The task of one step of a transition. */
export type ActionTask =
  | { readonly kind: "operation"; readonly order: OperationRequest }
  | {
      readonly kind: "cancel";
      readonly resource: ResourceId;
      readonly operation: string;
      readonly intervalMs: number;
    }
  /** Forget the failures of a resource on the node (an expired failure-timeout). */
  | { readonly kind: "clearFailcount"; readonly resource: ResourceId }
  /**
   * Forget the whole history of a resource on the node (an orphan after its stop). `isByDc`: only
   * what the DC keeps of it, without asking the node, which may be away (an ended shutdown-lock).
   */
  | { readonly kind: "deleteHistory"; readonly resource: ResourceId; readonly isByDc?: true }
  | {
      readonly kind: "fence";
      readonly method: "reboot" | "off" | "on";
      /** Time to wait first (priority-fencing-delay); absent: the delay of the device. */
      readonly delayMs?: number;
    }
  /** The node, which wants to leave, may do so. */
  | { readonly kind: "shutdown" }
  /** Nothing to do: a point that others wait for, such as "all instances are started". */
  | { readonly kind: "point"; readonly name: string };

/**
 * One step of a transition. `after` lists the ids of the actions that must have succeeded first.
 */
export interface Action {
  readonly id: number;
  /** The node that carries it out; for `fence` the node to be fenced. */
  readonly node: NodeName;
  readonly task: ActionTask;
  readonly after: readonly number[];
}

/**
 * One decision in words, as crm_simulate's summary: `recover`, `virtual_ip`, on which nodes, why.
 */
export interface Decision {
  readonly what:
    | "leave"
    | "start"
    | "stop"
    | "move"
    | "recover"
    | "restart"
    | "reload"
    | "migrate"
    | "promote"
    | "demote"
    | "fence"
    | "shutdown";
  readonly resource: ResourceId | null;
  readonly from: NodeName | null;
  readonly to: NodeName | null;
  readonly isBlocked: boolean;
  /**
   * True when a setting or a problem that needs a person keeps it as it is, stopped or running:
   * disabled, not managed, maintenance, fencing without a device.
   */
  readonly isHeld?: true;
  /** One sentence for people. */
  readonly reason: string;
  /** The causes in that sentence, without what happens. Decisions from the API do not have them. */
  readonly why?: readonly string[];
}

/** State of one primitive, as the scheduler read it from the histories. */
export interface ResourceState {
  readonly resource: ResourceId;
  /** Nodes on which it is active (started, failed while started, or of unknown state). Sorted. */
  readonly activeOn: readonly NodeName[];
  readonly role: "Started" | "Stopped" | "Starting" | "Stopping";
  /** Nodes on which its last result is a failure. */
  readonly failedOn: readonly NodeName[];
  /** False while any copy of it is not managed; see `unmanagedOn`. */
  readonly isManaged: boolean;
  /**
   * Reason why all copies of it are unmanaged, inactive ones included; null: some copy is managed.
   */
  readonly unmanagedFor: "maintenance" | "other" | null;
  /** Nodes with an active copy that is not managed; with `inMaintenanceOn`, which says why. */
  readonly unmanagedOn: readonly NodeName[];
  /** Those of them where the reason is maintenance of the resource or of the node. */
  readonly inMaintenanceOn: readonly NodeName[];
  readonly isBlocked: boolean;
  readonly isOrphan: boolean;
  readonly isDisabled: boolean;
  /** True where `failure ignored` is to be shown. */
  readonly isFailureIgnored: boolean;
  /**
   * Sorted nodes per role; `{}` where it is stopped. The instances of an anonymous clone are joined
   * under the id of the primitive, a node as often as it has instances; those of a unique clone are
   * entries `ID:N` of their own.
   */
  readonly roles?: RoleNodes;
  /** Sorted; each flag appears once if it holds for any node or instance. */
  readonly flags?: readonly ResourceFlag[];
  /** For several joined instances: the nodes of each flag that holds for only some of them. */
  readonly flaggedOn?: Readonly<Partial<Record<ResourceFlag, readonly NodeName[]>>>;
  /** The node that it is kept for (`LOCKED`); absent: none. */
  readonly lockedTo?: NodeName;
}

/**
 * Role or activity of a resource where it is active, in crm_simulate's words. `Starting` and so on:
 * the operation is under way. A promotable resource is `Promoted` or `Unpromoted`, never `Started`.
 */
export type ActiveRole =
  | "Started"
  | "Promoted"
  | "Unpromoted"
  | "Starting"
  | "Stopping"
  | "Promoting"
  | "Demoting"
  | "Migrating";

/** Nodes per role; a role without nodes is left out. */
export type RoleNodes = Readonly<Partial<Record<ActiveRole, readonly NodeName[]>>>;

/**
 * Remarks on a resource, in crm_simulate's words. `failed`: its last result is a failure;
 * `failure ignored`: that failure has no effect; `blocked`: nothing may be done with it;
 * `unmanaged`, `maintenance` (shown instead of unmanaged, where the resource or its node is in
 * maintenance); `disabled`: a target role of Stopped, or of Unpromoted for a promotable one;
 * `orphan`: has a history and no configuration; `UNCLEAN`: on a node that must be fenced; `LOCKED`:
 * kept for a node that shuts down; `Monitoring`: a monitor is under way (with `record-pending`);
 * the rest: the reason of a failed probe.
 */
export type ResourceFlag =
  | "failed"
  | "failure ignored"
  | "blocked"
  | "unmanaged"
  | "maintenance"
  | "disabled"
  | "orphan"
  | "UNCLEAN"
  | "LOCKED"
  | "Monitoring"
  | "Not installed";

/**
 * State of a node, in crm_simulate's words: `online`, `offline`, `pending`, `standby`,
 * `standby (with active resources)`, `standby (on-fail)`, `OFFLINE (standby)`, `maintenance`,
 * `OFFLINE (maintenance)`, `UNCLEAN (online)`, `UNCLEAN (pending)`, `UNCLEAN (offline)`; with
 * ` (health is RED)` or `YELLOW` appended where a health attribute says so.
 */
export interface NodeStanding {
  readonly name: NodeName;
  readonly text: string;
}

/**
 * An action that needs no command because something else brings it about: a fencing, a migration.
 */
export interface ImpliedAction {
  readonly operation: "start" | "stop" | "demote";
  readonly resource: ResourceId;
  readonly node: NodeName;
}

/** One thing that speaks for or against a node; `id` names it where it has a name. */
export interface PlaceCause {
  readonly kind:
    | "constraint"
    | "failure"
    | "node"
    | "company"
    | "capacity"
    | "stickiness"
    | "property"
    | "configuration";
  readonly id: string;
  /** A clause for people, lower case, no full stop. */
  readonly text: string;
}

/** Rating of one node for one primitive, after everything has been taken into account. */
export interface PlaceExplanation {
  readonly node: NodeName;
  /** False: it cannot run there as things stand. */
  readonly isPossible: boolean;
  /** Null: the node is no candidate at all (`symmetric-cluster` is off). */
  readonly score: number | null;
  readonly speaksFor: readonly PlaceCause[];
  readonly speaksAgainst: readonly PlaceCause[];
}

/** Promotion score of an instance of a promotable clone: those with the highest are promoted. */
export interface PromotionScore {
  readonly node: NodeName | null;
  readonly score: number;
}

/** Rating of an instance of a promotable clone for the promoted role, on the node it gets. */
export interface PromotionExplanation {
  readonly node: NodeName;
  /** Score by which instances were compared; below zero: it cannot be promoted there. */
  readonly score: number;
  /** True when it is, or is about to be, promoted. */
  readonly isPromoted: boolean;
  readonly speaksFor: readonly PlaceCause[];
  readonly speaksAgainst: readonly PlaceCause[];
}

/** Explains why one primitive, or instance of a clone, is where it is and does what it does. */
export interface ResourceExplanation {
  /** With `:N` for the instances of a clone. */
  readonly resource: ResourceId;
  readonly baseId: ResourceId;
  readonly activeOn: readonly NodeName[];
  readonly goesTo: NodeName | null;
  readonly role: string;
  readonly nextRole: string;
  readonly isManaged: boolean;
  /** Reasons why it is left alone, blocked or to be stopped; empty: it is free to be scheduled. */
  readonly heldBy: readonly PlaceCause[];
  /** Events that have to happen first, in words, when one of its actions cannot run yet. */
  readonly waitsFor: readonly string[];
  readonly places: readonly PlaceExplanation[];
  /** Present only for instances of promotable clones that are to run. */
  readonly promotion?: PromotionExplanation;
}

/** The scheduler's whole answer. */
export interface Transition {
  readonly actions: readonly Action[];
  readonly decisions: readonly Decision[];
  /** State before the transition. */
  readonly states: readonly ResourceState[];
  /** Node on which each primitive should be; null: none. */
  readonly placements: Readonly<Record<ResourceId, NodeName | null>>;
  /** Node scores of each primitive, saturated at ±INFINITY_SCORE. */
  readonly scores: Readonly<Record<ResourceId, Readonly<Record<NodeName, number>>>>;
  /** Time at which the answer changes by the clock alone (a failure expires); null: never. */
  readonly recheckAt: Instant | null;
  /** State of every node before the transition. */
  readonly nodeStates?: readonly NodeStanding[];
  /** State of every node if every action succeeds. */
  readonly nodeStatesAfter?: readonly NodeStanding[];
  /** For `explain`: one entry per primitive or instance. */
  readonly explanations?: readonly ResourceExplanation[];
  /**
   * For each instance of a promotable clone, by its id (`db:0`; a group for all its members): its
   * assigned node (null: none) and its promotion score there.
   */
  readonly promotions?: Readonly<Record<ResourceId, PromotionScore>>;
  /** As `states`, if every action succeeds. */
  readonly after?: readonly ResourceState[];
  /** Starts, stops and demotions that happen without an action of their own. */
  readonly implied?: readonly ImpliedAction[];
}

/** Resources that one node is certain to leave to the other, by their ids in the histories. */
export interface LeftToOthers {
  /** Resources that it does not start. */
  readonly started: readonly ResourceId[];
  /** Resources of which it promotes no copy. */
  readonly promoted: readonly ResourceId[];
}

/** State of a node, for the scheduler. */
export interface NodeState {
  readonly name: NodeName;
  /**
   * `online`: a member of this ring. `offline`: known to hold nothing. `unclean`: must be fenced
   * first. `held`: not a member, may still be active, must not be taken over: its resources stay
   * untouched.
   */
  readonly presence: "online" | "offline" | "unclean" | "held";
  /** True while it is a member and its agent is not: it runs nothing yet. Absent: false. */
  readonly isPending?: boolean;
  /** True when it asked to leave and waits for its resources to be stopped. Absent: false. */
  readonly isLeaving?: boolean;
  /** True when it was never seen: there is no history, and none is expected. Absent: false. */
  readonly wasNeverSeen?: boolean;
  /** Reason why an unclean node has to be fenced, in words. */
  readonly uncleanReason?: string;
  /**
   * Given when the node's state was read from a CIB of Pacemaker: whether it is a member of the
   * cluster, also where it is unclean. Its history then counts as Pacemaker counts it. Absent: the
   * agent's own knowledge, by which an offline node holds nothing.
   */
  readonly isMember?: boolean;
  /**
   * Given while it is `held` or `unclean`: that node may start everything else at any moment. Two
   * nodes must not start the same resource, so the scheduler starts only these. Absent: only the
   * resources that its history shows as active are reserved for it.
   */
  readonly leavesToOthers?: LeftToOthers;
}

/** Everything that the scheduler looks at. */
export interface SchedulerInput {
  readonly cib: Cib;
  readonly nodes: readonly NodeState[];
  readonly histories: readonly NodeHistory[];
  readonly isQuorate: boolean;
  readonly now: Instant;
  /** Wall-clock milliseconds since 1970 for date rules; absent: rules on dates never hold. */
  readonly wallNowMs?: number;
  /** True when this partition had quorum before: `no-quorum-policy=suicide` needs it. */
  readonly hadQuorum?: boolean;
  /** The node that schedules; fenced last. Absent: unknown. */
  readonly dc?: NodeName;
}
