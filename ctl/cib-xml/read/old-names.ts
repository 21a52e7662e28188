/** Option names that changed between releases of Pacemaker, and their names in the model. */

/** The new name of an old option, and the defaults to which it moves, if any. */
export interface Renaming {
  readonly name: string;
  readonly moveTo?: "resourceDefaults" | "operationDefaults";
  /** Converts the value; a result of null drops the option. Absent: the value stays. */
  readonly translate?: (value: string) => string | null;
}

/** The value of a renamed option, and the text of the note about it. */
export interface RenamedValue {
  /** Null: it is dropped. */
  readonly value: string | null;
  /** Continues a sentence that begins with the old name. */
  readonly text: string;
}

/** Renamings, keyed by the name in the document. */
export type Renamings = ReadonlyMap<string, Renaming>;

/**
 * Each failure used to lower the node's score by this value. Only -INFINITY has an equivalent: one
 * failure bans the node.
 */
const FAILURE_STICKINESS = {
  name: "migration-threshold",
  translate: (value: string) => (value === "-INFINITY" ? "1" : null),
} satisfies Renaming;

/** Pacemaker has never honoured this name, and drops it when it upgrades a document. */
const NEVER_COUNTED = {
  name: "migration-threshold",
  translate: () => null,
} satisfies Renaming;

/** A resource that ran in its own container is disabled, because it is untested outside one. */
const ISOLATION = { name: "target-role", translate: () => "Stopped" } satisfies Renaming;

/** Properties in which a cluster describes itself; only the cluster sets them. */
export const OWN_PROPERTIES: readonly string[] = [
  "cluster-infrastructure",
  "cluster-name",
  "dc-version",
  "have-watchdog",
  "last-lrm-refresh",
];

/** Properties that are renamed in documents of any schema. */
export const PROPERTY_NAMES: Renamings = renamings({
  "cancel-removed-actions": "stop-orphan-actions",
  "crmd-finalization-timeout": "join-finalization-timeout",
  "crmd-integration-timeout": "join-integration-timeout",
  "crmd-transition-delay": "transition-delay",
  "fencing-action": "stonith-action",
  "fencing-enabled": "stonith-enabled",
  "fencing-max-attempts": "stonith-max-attempts",
  "fencing-reaction": "fence-reaction",
  "fencing-timeout": "stonith-timeout",
  "fencing-watchdog-timeout": "stonith-watchdog-timeout",
  "stop-removed-actions": "stop-orphan-actions",
  "stop-removed-resources": "stop-orphan-resources",
});

/**
 * `PROPERTY_NAMES` plus the names of schemas before pacemaker-3.0. Pacemaker ignores those in a
 * document of a later schema, so they count in old documents only.
 */
export const OLD_PROPERTY_NAMES: Renamings = new Map([
  ...PROPERTY_NAMES,
  ...renamings({
    cluster_recheck_interval: "cluster-recheck-interval",
    dc_deadtime: "dc-deadtime",
    election_timeout: "election-timeout",
    no_quorum_policy: "no-quorum-policy",
    remove_after_stop: "remove-after-stop",
    shutdown_escalation: "shutdown-escalation",
    startup_fencing: "startup-fencing",
    stonith_action: "stonith-action",
    stonith_enabled: "stonith-enabled",
    stop_orphan_actions: "stop-orphan-actions",
    stop_orphan_resources: "stop-orphan-resources",
    symmetric_cluster: "symmetric-cluster",
    transition_idle_timeout: "cluster-delay",
    "transition-idle-timeout": "cluster-delay",
  }),
  ...moves("operationDefaults", {
    "default-action-timeout": "timeout",
    default_action_timeout: "timeout",
  }),
  ...moves("resourceDefaults", {
    "default-resource-stickiness": "resource-stickiness",
    default_resource_stickiness: "resource-stickiness",
    "is-managed-default": "is-managed",
    is_managed_default: "is-managed",
  }),
  ["default-migration-threshold", { ...NEVER_COUNTED, moveTo: "resourceDefaults" }],
  ["default_migration_threshold", { ...NEVER_COUNTED, moveTo: "resourceDefaults" }],
  ["default-resource-failure-stickiness", { ...FAILURE_STICKINESS, moveTo: "resourceDefaults" }],
  ["default_resource_failure_stickiness", { ...FAILURE_STICKINESS, moveTo: "resourceDefaults" }],
]);

/** Meta attributes that were renamed when "master" became "promoted". */
export const META_NAMES: Renamings = renamings({
  "master-max": "promoted-max",
  "master-node-max": "promoted-node-max",
});

/** `META_NAMES` plus the names of schemas before pacemaker-3.0. */
export const OLD_META_NAMES: Renamings = new Map([
  ...META_NAMES,
  ...renamings({
    allow_migrate: "allow-migrate",
    clone_max: "clone-max",
    clone_node_max: "clone-node-max",
    failure_timeout: "failure-timeout",
    globally_unique: "globally-unique",
    is_managed: "is-managed",
    master_max: "promoted-max",
    master_node_max: "promoted-node-max",
    migration_threshold: "migration-threshold",
    multiple_active: "multiple-active",
    resource_stickiness: "resource-stickiness",
    target_role: "target-role",
  }),
  ["resource-failure-stickiness", FAILURE_STICKINESS],
  ["resource_failure_stickiness", FAILURE_STICKINESS],
  ["isolation", ISOLATION],
  ["isolation-host", ISOLATION],
  ["isolation-instance", ISOLATION],
  ["isolation-wrapper", ISOLATION],
]);

/** Parameters of fence devices of schemas before pacemaker-3.0. */
export const OLD_DEVICE_NAMES: Renamings = new Map([
  ...renamings({
    pcmk_list_cmd: "pcmk_list_action",
    pcmk_monitor_cmd: "pcmk_monitor_action",
    pcmk_off_cmd: "pcmk_off_action",
    pcmk_on_cmd: "pcmk_on_action",
    pcmk_reboot_cmd: "pcmk_reboot_action",
    pcmk_status_cmd: "pcmk_status_action",
  }),
  ["pcmk_arg_map", { name: "pcmk_host_argument", translate: readHostArgument }],
]);

/** Converts the value of a renamed option. `kind` is for the note: "resource default" or "". */
export function renameValue(
  { name, translate }: Renaming,
  value: string,
  kind: string,
): RenamedValue {
  if (translate === undefined) {
    return { value, text: kind === "" ? `is named ${name}` : `is the ${kind} ${name}` };
  }
  const translated = translate(value);
  const place = kind === "" ? "" : `the ${kind} `;
  if (translated !== null) return { value: translated, text: `is ${place}${name}=${translated}` };
  return { value: null, text: `means nothing with the value "${value}": set ${place}${name}` };
}

/** The argument that `port:` is mapped to, the only mapping with an equivalent; else null. */
function readHostArgument(value: string): string | null {
  const [, argument] = /^port:(.+)$/.exec(value) ?? [];
  return argument ?? null;
}

function renamings(names: Readonly<Record<string, string>>): Renamings {
  return new Map(Object.entries(names).map(([from, name]) => [from, { name }]));
}

function moves(
  moveTo: NonNullable<Renaming["moveTo"]>,
  names: Readonly<Record<string, string>>,
): Renamings {
  return new Map(Object.entries(names).map(([from, name]) => [from, { name, moveTo }]));
}
