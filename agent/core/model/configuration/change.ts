/** Requests that people may make of the cluster: configuration changes and commands. */
import { type Cib, type CibStamp, FENCING_TARGET } from "./cib.ts";
import { CONSTRAINT_OPTIONS, ORDER_ACTIONS } from "./constraint.ts";
import { OPERATION, type OperationDefinition, RESOURCE_AGENT_NAME } from "./resource.ts";
import { RULE } from "./rule.ts";
import {
  COUNT,
  choice,
  FLAG,
  kind,
  list,
  type NameValues,
  nullable,
  object,
  oneOf,
  optional,
  type Shape,
  TEXT,
  VALUES,
  type ValueOf,
} from "./shape.ts";

/** Values to set; an empty text removes the name. */
export type Assignments = NameValues;

const OPERATION_INPUT = object({
  name: TEXT,
  /** `interval=30s`, `timeout=20`, `on-fail=restart`, `role=…`, `OCF_CHECK_LEVEL=…`, `id=…`. */
  options: VALUES,
});

/** An operation as a person wrote it: options still as text, checked by `configuration`. */
export interface OperationInput extends ValueOf<typeof OPERATION_INPUT> {}

const CLONE_INPUT = object({
  /** Null: an id is generated from the resource's id. */
  id: nullable(TEXT),
  meta: VALUES,
});

/** A clone as a person asked for it; `promotable` is one of its meta attributes. */
export interface CloneInput extends ValueOf<typeof CLONE_INPUT> {}

const SET_INPUT = object({
  resources: list(TEXT),
  /** `sequential`, `require-all`, `action`, `role`, `score`, `ordering`, `kind`. */
  options: VALUES,
});

/** One set of a constraint as a person wrote it: options still as text. */
export interface ResourceSetInput extends ValueOf<typeof SET_INPUT> {}

const RULE_INPUT = object({
  rule: RULE,
  /** Null: INFINITY, unless a node attribute holds it. */
  score: nullable(TEXT),
  scoreAttribute: nullable(TEXT),
  role: nullable(TEXT),
});

/**
 * One rule of a location constraint as a person wrote it. Here and in the rules of defaults, the DC
 * generates an id where it is "".
 */
export interface LocationRuleInput extends ValueOf<typeof RULE_INPUT> {}

/** Selects the resource defaults or the operation defaults. */
export type DefaultsOwner = "resource" | "operation";

const OWNER: Shape<DefaultsOwner> = choice(["resource", "operation"]);
const VALUES_OF_ALL = { values: VALUES };
const ID = { id: TEXT };
/** Null: an id is generated. */
const OWN_ID = { id: nullable(TEXT) };
/** The neighbour in a list; both null: at the end. */
const PLACE = { before: nullable(TEXT), after: nullable(TEXT) };
const ACTION = choice(ORDER_ACTIONS);
const MOVE = {
  id: TEXT,
  /** Null: the node on which the resource runs. */
  node: nullable(TEXT),
  /** Nodes on which it runs now, when the DC knows them; needed when `node` is null. */
  activeOn: list(TEXT),
  /** Only the role Promoted of a promotable clone is meant. */
  isPromoted: optional(FLAG),
  /** Time at which the constraint ends by itself, ISO 8601; absent: never. */
  until: optional(TEXT),
};
const ALERT_SETTINGS = { description: nullable(TEXT), options: VALUES, meta: VALUES };
const RECIPIENT_SETTINGS = {
  ...ALERT_SETTINGS,
  /** Another recipient of the alert may have the same value. */
  isForced: FLAG,
};
// Checked where the change is applied, which reports each mistake in it.
const WHOLE_CIB: Shape<Cib> = { form: "json" };

/** The shape of changes. */
export const CHANGE = oneOf(
  kind("setProperties", VALUES_OF_ALL),
  kind("setResourceDefaults", VALUES_OF_ALL),
  kind("setOperationDefaults", VALUES_OF_ALL),
  kind("setNodeAttributes", { node: TEXT, values: VALUES }),
  kind("createResource", {
    id: TEXT,
    agent: RESOURCE_AGENT_NAME,
    parameters: VALUES,
    meta: VALUES,
    operations: list<OperationInput>(OPERATION_INPUT),
    /** Operations that the agent's metadata recommends, for those that were not given. */
    defaultOperations: list<OperationDefinition>(OPERATION),
    /** Put into this group (made when missing); null: on its own. */
    group: nullable(TEXT),
    ...PLACE,
    /** Run it as a clone; absent: as a single instance. */
    clone: optional<CloneInput>(CLONE_INPUT),
  }),
  kind("updateResource", {
    id: TEXT,
    parameters: VALUES,
    meta: VALUES,
    operations: list<OperationInput>(OPERATION_INPUT),
  }),
  kind("deleteResource", ID),
  kind("setResourceMeta", { ids: list(TEXT), values: VALUES }),
  kind("addOperation", { id: TEXT, operation: OPERATION_INPUT }),
  kind("removeOperation", { id: TEXT, operation: OPERATION_INPUT }),
  kind("groupResources", { group: TEXT, members: list(TEXT), ...PLACE }),
  kind("ungroupResources", { group: TEXT, members: list(TEXT) }),
  // The id is that of a resource or group that is in no clone.
  kind("cloneResource", { id: TEXT, clone: CLONE_INPUT }),
  // The id is that of a clone, or of something in it.
  kind("uncloneResource", ID),
  kind("setResourceUtilization", { id: TEXT, values: VALUES }),
  kind("setNodeUtilization", { node: TEXT, values: VALUES }),
  kind("createDefaultSet", {
    owner: OWNER,
    ...OWN_ID,
    score: nullable(TEXT),
    values: VALUES,
    rule: nullable(RULE),
  }),
  kind("updateDefaultSet", { owner: OWNER, id: TEXT, values: VALUES }),
  kind("deleteDefaultSets", { owner: OWNER, ids: list(TEXT) }),
  kind("addLocation", {
    ...OWN_ID,
    resource: TEXT,
    node: TEXT,
    score: TEXT,
    /** True: `resource` is a regular expression of ids. */
    isPattern: optional(FLAG),
    ...CONSTRAINT_OPTIONS.location,
    /** Case-insensitive; clients other than `lbctl` may rely on that. */
    discovery: optional(TEXT),
  }),
  kind("addLocationRule", {
    ...OWN_ID,
    resource: TEXT,
    isPattern: FLAG,
    rule: RULE_INPUT,
    ...CONSTRAINT_OPTIONS.location,
    discovery: nullable(TEXT),
  }),
  // One more rule of a location constraint that has rules.
  kind("addRule", { constraint: TEXT, rule: RULE_INPUT }),
  kind("addColocation", {
    ...OWN_ID,
    resource: TEXT,
    withResource: TEXT,
    score: TEXT,
    role: optional(TEXT),
    withRole: optional(TEXT),
    ...CONSTRAINT_OPTIONS.colocation,
  }),
  kind("addColocationSets", {
    ...OWN_ID,
    score: TEXT,
    sets: list<ResourceSetInput>(SET_INPUT),
    ...CONSTRAINT_OPTIONS.colocation,
  }),
  kind("addOrder", {
    ...OWN_ID,
    first: TEXT,
    firstAction: ACTION,
    // biome-ignore lint/suspicious/noThenProperty: the word of the constraint; never awaited.
    then: TEXT,
    thenAction: ACTION,
    strength: TEXT,
    isSymmetrical: FLAG,
    ...CONSTRAINT_OPTIONS.order,
  }),
  kind("addOrderSets", {
    ...OWN_ID,
    strength: TEXT,
    isSymmetrical: FLAG,
    sets: list<ResourceSetInput>(SET_INPUT),
  }),
  // Takes resources out of sets of orders, and removes the single orders that name them.
  kind("removeFromOrders", { resources: list(TEXT) }),
  // The whole configuration at once; its version, lineage and last change do not count.
  kind("replaceConfiguration", { cib: WHOLE_CIB }),
  // Ids of constraints, of rules of location constraints (a constraint goes with its last rule), or
  // of resources (then all constraints that name them).
  kind("deleteConstraints", { ids: list(TEXT) }),
  kind("createTag", { id: TEXT, members: list(TEXT) }),
  // Members that are there already are moved when a place is given.
  kind("updateTag", { id: TEXT, add: list(TEXT), remove: list(TEXT), ...PLACE }),
  kind("deleteTags", { ids: list(TEXT) }),
  kind("addFencingLevel", { target: FENCING_TARGET, index: TEXT, devices: list(TEXT) }),
  // All levels that match the given values; with devices: those whose devices are exactly these.
  kind("removeFencingLevels", {
    index: nullable(TEXT),
    target: nullable(FENCING_TARGET),
    devices: list(TEXT),
  }),
  kind("createAlert", { ...OWN_ID, path: TEXT, ...ALERT_SETTINGS }),
  kind("updateAlert", { id: TEXT, path: nullable(TEXT), ...ALERT_SETTINGS }),
  kind("deleteAlerts", { ids: list(TEXT) }),
  kind("addRecipient", { alert: TEXT, ...OWN_ID, value: TEXT, ...RECIPIENT_SETTINGS }),
  kind("updateRecipient", { id: TEXT, value: nullable(TEXT), ...RECIPIENT_SETTINGS }),
  kind("deleteRecipients", { ids: list(TEXT) }),
  // `resource move`: prefer `node` with INFINITY (id `cli-prefer-…`), or ban the one where it runs.
  kind("moveResource", MOVE),
  kind("banResource", MOVE),
  // Sent with other changes: they are rolled back unless `confirmChanges` arrives in time. `until`
  // is the deadline as shown to people.
  kind("awaitConfirmation", { withinMs: COUNT, until: TEXT }),
  kind("confirmChanges", {}),
  // Removes `cli-prefer-…` and `cli-ban-…` constraints of the resource (on one node, or all).
  kind("clearResource", { id: TEXT, node: nullable(TEXT) }),
);

/**
 * One change of the configuration, as a person asked for it. Applied by the DC to the CIB as it is
 * then, so that two changes made on both nodes at once both take effect, one after the other.
 */
export type Change = ValueOf<typeof CHANGE>;

/** A change of one of these kinds. */
export type ChangeOf<Kind extends Change["kind"]> = Extract<Change, { readonly kind: Kind }>;

/** Null: all resources, or both nodes. */
const SCOPE = { resource: nullable(TEXT), node: nullable(TEXT) };

/** The shape of commands. */
export const COMMAND = oneOf(
  // Forget failures and probe again. `refresh` forgets successes too.
  kind("cleanup", SCOPE),
  kind("refresh", SCOPE),
  // Absent `node`: wherever it runs.
  kind("restartResource", { resource: TEXT, node: optional(TEXT) }),
  // The running resource reads its configuration again, on one node after the other, or on `node`.
  kind("reloadResource", { resource: TEXT, node: optional(TEXT) }),
  kind("setTransientAttributes", { node: TEXT, values: VALUES }),
  kind("failcountReset", SCOPE),
  // `quorum unblock`: stop waiting for a node that has not been seen since the start.
  kind("unblockQuorum", {}),
  // The node resets the connections that it still has at addresses that have moved away.
  kind("endDrain", { node: TEXT }),
  // Backends get this mode on both nodes. This node stores the orders and shares them.
  kind("orderBackends", {
    resource: TEXT,
    names: list(TEXT),
    mode: choice(["ready", "drain", "maint"]),
    reason: optional(TEXT),
  }),
  // The node writes this cluster.yaml, and restarts its agent with it. A trial changes nothing.
  kind("useClusterFile", {
    node: TEXT,
    text: TEXT,
    isTrial: FLAG,
    // The certificates for the witness's `cafile`, for a node that lacks that file.
    witnessCa: optional(TEXT),
    // A step of a key rotation, in place of a new file.
    keyStep: optional(TEXT),
  }),
  // Stop this node's resources (moved to the peer when it can), say goodbye, end the agent.
  kind("stopNode", { isWholeCluster: FLAG }),
);

/** The note in the answer to `useClusterFile` if the agent does not use that file yet. */
export const AGENT_RESTARTS = "agent-restarts";

/** A request that changes state but not the configuration. */
export type Command = ValueOf<typeof COMMAND>;

/** Changes that may add or alter monitors, which are tried before the change is made. */
export const MONITOR_CHANGES: ReadonlySet<Change["kind"]> = new Set([
  "createResource",
  "updateResource",
  "addOperation",
  "setOperationDefaults",
  "createDefaultSet",
  "updateDefaultSet",
  "replaceConfiguration",
]);

/** True for a change that resource agents are asked about before it is made. */
export function isForResourceAgents(change: Change): boolean {
  return MONITOR_CHANGES.has(change.kind) || mayClone(change);
}

/** True for a change that may run a resource as more instances than before. */
export function mayClone(change: Change): boolean {
  switch (change.kind) {
    case "createResource":
      return change.clone !== undefined || change.group !== null;
    case "cloneResource":
    case "groupResources":
      return true;
    case "setResourceMeta":
    case "setResourceDefaults":
      return "clone-max" in change.values;
    case "updateResource":
      // Parameters that are given for a clone are its meta attributes.
      return "clone-max" in { ...change.parameters, ...change.meta };
    default:
      return false;
  }
}

/** The request for a change, as people read it. */
export interface Asked {
  /** The typed command without secrets: `lbctl node unstandby ip1`; "": another client asked. */
  readonly command: string;
  /** The time of day on the node that took it: `2026-11-20 20:24`. */
  readonly at: string;
  /** The terminal of the person, `pts/0`; left out: there was none, or it is not known. */
  readonly terminal?: string;
}

/** A change that was lost in a split. */
export interface LostChange extends Asked {
  readonly by: string;
  /** The other side created the same resource, so the command would be refused. Absent: no. */
  readonly isReplacing?: true;
}

/** A change that one node alone has on its disk: it may be lost in a split. */
export interface UnsharedChange extends LostChange {
  /** The configuration after it. */
  readonly stamp: CibStamp;
  /** Empty: too long to be kept, or written by a newer release. */
  readonly changes: readonly Change[];
  /** By the clock of the node that took it. Absent: not known. */
  readonly atWallMs?: number;
  /** The change had no effect here, but may have one on the other side. Absent: it had one. */
  readonly isRepeated?: true;
}

/** A change that the winning side of a split made while it was alone, as sent to the other side. */
export interface ChangeApart {
  /** Empty: too long to be sent. */
  readonly changes: readonly Change[];
  readonly agoMs: number;
}

/** A configuration that gave way to the other one after a split. */
export interface SetAsideCopy {
  /** Its file name, or its version until the file is written. */
  readonly name: string;
  /** Changes that were accepted on this side and were lost with it. */
  readonly lost: readonly UnsharedChange[];
}
