import {
  CLONE_INSTANCES_MAX,
  PROPERTIES,
  type ValueDefinition,
  type ValueType,
} from "../model/index.ts";
import { duration, flag, score, type ValueTable } from "./value-types.ts";

const COUNT: ValueType = { kind: "count" };
const DURATION: ValueType = { kind: "duration" };
const TEXT: ValueType = { kind: "text" };
const WHOLE: ValueType = { kind: "integer", min: 0, max: 1_000_000 };
const INSTANCES: ValueType = { kind: "integer", min: 0, max: CLONE_INSTANCES_MAX };
const ROLE: ValueType = {
  kind: "choice",
  choices: ["Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"],
  otherWords: { Master: "Promoted", Slave: "Unpromoted" },
};

/** Meta attributes that only clones use. */
const CLONE_ATTRIBUTES: readonly ValueDefinition[] = [
  flag("promotable", false, "of a clone: whether some instances take the role Promoted"),
  {
    name: "clone-max",
    type: INSTANCES,
    default: "",
    description: "of a clone: how many instances may run; without it, one for each node",
  },
  {
    name: "clone-node-max",
    type: INSTANCES,
    default: "1",
    description: "of a clone: how many instances may run on one node",
  },
  {
    name: "clone-min",
    type: WHOLE,
    default: "0",
    description: "of a clone: instances that must run before what is ordered after it may start",
  },
  {
    name: "promoted-max",
    otherNames: ["master-max"],
    type: WHOLE,
    default: "1",
    description: "of a promotable clone: how many instances may be promoted",
  },
  {
    name: "promoted-node-max",
    otherNames: ["master-node-max"],
    type: WHOLE,
    default: "1",
    description: "of a promotable clone: how many instances may be promoted on one node",
  },
  flag("globally-unique", false, "of a clone: whether each instance does something different"),
  flag(
    "interleave",
    false,
    "of a clone: wait for the other clone's instance on the same node only",
  ),
  flag("ordered", false, "of a clone: start the instances one after the other"),
  flag(
    "notify",
    false,
    "of a clone: tell all instances before and after one is started or stopped",
  ),
];

/** Meta attributes of resources, groups, clones and resource defaults, with Pacemaker's meaning. */
export const META_ATTRIBUTES: readonly ValueDefinition[] = [
  {
    name: "target-role",
    type: ROLE,
    default: "Started",
    description: "the state in which the cluster keeps the resource; Stopped disables it",
  },
  flag("is-managed", true, "whether the cluster may start and stop the resource"),
  score("resource-stickiness", "0", "how strongly the resource prefers to stay where it is"),
  {
    name: "migration-threshold",
    type: COUNT,
    default: "INFINITY",
    description: "failures on a node after which the resource leaves it; 0 means never",
  },
  duration("failure-timeout", "0", "time after which failures are forgotten; 0 means never"),
  {
    // A busy server may exceed it: then its monitor is called once in 5 s for nothing. A higher
    // value avoids that, but a server that hangs is replaced later by as much; a lower one gains
    // nothing, because the queues are checked once a second.
    name: "answer-within",
    type: DURATION,
    default: "1s",
    description:
      "how long connections may wait for the server before its monitor runs at once; 0 means never",
  },
  {
    name: "server-unit",
    type: { kind: "boolean" },
    default: "the property server-units",
    description:
      "of a server: whether it is started in its systemd unit, with a handover at a stop",
  },
  {
    name: "protect-edits",
    type: { kind: "boolean" },
    default: "the property protect-edits",
    description: "of a server: whether an edit of the other host stops a deployment",
  },
  {
    name: "moves-address",
    type: { kind: "boolean" },
    default: "false",
    description: "its start moves an address at a provider; true for the packaged agents of clouds",
  },
  {
    name: "multiple-active",
    type: { kind: "choice", choices: ["block", "stop_only", "stop_start", "stop_unexpected"] },
    default: "stop_start",
    description: "what to do when the resource is found active on both nodes",
  },
  score("priority", "0", "resources of lower priority are given up first"),
  flag("maintenance", false, "leave the resource as it is: no start, no stop, no monitor"),
  {
    name: "requires",
    type: { kind: "choice", choices: ["nothing", "quorum", "fencing", "unfencing"] },
    default: "fencing, or quorum without stonith-enabled",
    description: "what must hold before the resource may start",
  },
  {
    name: "provides",
    type: { kind: "choice", choices: ["unfencing"] },
    default: "",
    description: "of a fence device: nodes must be unfenced by it before resources start there",
  },
  flag(
    "critical",
    true,
    "whether the resources that it is colocated with move along when it has to move",
  ),
  flag("allow-migrate", false, "move by migrate_to and migrate_from instead of stop and start"),
  flag(
    "allow-unhealthy-nodes",
    false,
    "whether the resource may run on a node whose health is bad",
  ),
  ...CLONE_ATTRIBUTES,
];

/** Options of an operation besides its interval, timeout and id. */
export const OPERATION_OPTIONS: readonly ValueDefinition[] = [
  {
    name: "on-fail",
    type: {
      kind: "choice",
      choices: ["ignore", "block", "stop", "restart", "standby", "fence", "demote"],
    },
    default: "restart, for stop fence or block",
    description: "what the cluster does when the operation fails",
  },
  {
    name: "role",
    type: ROLE,
    default: "Started",
    description: "run the operation only while the resource has this role",
  },
  flag("enabled", true, "false keeps the operation in the configuration without running it"),
  flag("record-pending", true, "show the operation in the status while it runs"),
  duration("start-delay", "0", "delay before the first run"),
  {
    name: "interval-origin",
    type: TEXT,
    default: "",
    description: "moment from which the intervals are counted, ISO 8601",
  },
  {
    name: "OCF_CHECK_LEVEL",
    type: { kind: "integer", min: 0, max: 100 },
    default: "0",
    description: "how deep a monitor looks; the resource agent defines the levels",
  },
  { name: "description", type: TEXT, default: "", description: "a note for people" },
];

/** Names that `op defaults` takes: the options of an operation, and its timeout. */
export const OPERATION_DEFAULTS: readonly ValueDefinition[] = [
  duration("timeout", "20s", "how long an operation may take before it counts as failed"),
  ...OPERATION_OPTIONS.filter(({ name }) => name !== "description"),
];

/** Meta attributes of alerts and their recipients. */
export const ALERT_META: readonly ValueDefinition[] = [
  flag("enabled", true, "false keeps it silent"),
  duration("timeout", "30s", "time after which an agent that has not ended is killed"),
  {
    name: "timestamp-format",
    type: TEXT,
    default: "%H:%M:%S.%06N",
    description: "format of the time that is passed to the agent, as for date(1)",
  },
];

/** The tables under the names that messages use. */
export const TABLES = {
  property: { noun: "cluster property", definitions: PROPERTIES },
  meta: { noun: "meta attribute", definitions: META_ATTRIBUTES },
  operationOption: { noun: "operation option", definitions: OPERATION_OPTIONS },
  alertMeta: { noun: "meta attribute of alerts", definitions: ALERT_META },
  operationDefault: { noun: "operation option", definitions: OPERATION_DEFAULTS },
} as const satisfies Record<string, ValueTable>;

/** The name under which a value is stored: aliases from other Pacemaker releases are resolved. */
export function storedName(table: ValueTable, name: string): string {
  return table.definitions.find(({ otherNames }) => otherNames?.includes(name))?.name ?? name;
}

/** True when only clones use a meta attribute, under this or an older name. */
export function isCloneAttribute(name: string): boolean {
  const stored = storedName(TABLES.meta, name);
  return CLONE_ATTRIBUTES.some((definition) => definition.name === stored);
}

/** The definition of a name; null when the table does not know it. */
export function findDefinition(table: ValueTable, name: string): ValueDefinition | null {
  return table.definitions.find((definition) => definition.name === name) ?? null;
}
