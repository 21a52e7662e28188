/** The table of cluster properties. `read-property.ts` reads their values. */
import { compareText } from "../../../../base/index.ts";
import type { ValueDefinition, ValueType } from "./value-definition.ts";

/** One row of the table. Its `default` applies in every cluster that has not set the property. */
export interface PropertyRow extends Omit<ValueDefinition, "name"> {
  /** An import keeps its value, unless the file has one. */
  readonly isNotInPacemaker?: true;
  /** Configurations have it even at its default; `written-defaults.ts` says why. */
  readonly isWrittenOut?: true;
  /** Of a property that is written out: its readers look at the plain value alone. */
  readonly ignoresSets?: true;
}

/** A row with its name. */
export interface PropertyDefinition extends PropertyRow {
  readonly name: string;
}

const BOOLEAN = { kind: "boolean" } as const;
const DURATION = { kind: "duration" } as const;
const SCORE = { kind: "score" } as const;

/** Properties that have an effect. Those of Pacemaker (2.1 and 3.0) keep its types and defaults. */
export const PROPERTY_ROWS = {
  "auto-recovery": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    isWrittenOut: true,
    description: "retry after failures, and leave a copy that keeps crashing",
  },
  "concurrent-fencing": {
    type: BOOLEAN,
    default: "true",
    description: "whether several nodes may be fenced at the same time",
  },
  "drain-timeout": {
    type: DURATION,
    default: "15min",
    isNotInPacemaker: true,
    isWrittenOut: true,
    description: "time for open connections after a planned move, up to 1h",
  },
  "drift-ignore": {
    type: { kind: "text" },
    default: "",
    isNotInPacemaker: true,
    description:
      "what may differ between the nodes: names, separated by blanks; * matches anything",
  },
  "enable-startup-probes": {
    type: BOOLEAN,
    default: "true",
    description: "whether to probe resources when a node starts",
  },
  "have-watchdog": {
    type: BOOLEAN,
    default: "false",
    description: "whether the nodes have a watchdog",
  },
  "hold-connections": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    isWrittenOut: true,
    description: "new connections wait while a server restarts",
  },
  "maintenance-mode": {
    type: BOOLEAN,
    default: "false",
    description: "start, stop and monitor nothing on any node",
  },
  "no-quorum-policy": {
    type: choice("stop", "freeze", "ignore", "demote", "fence", "suicide"),
    default: "stop",
    description: "what a node without quorum does with its resources",
  },
  "node-health-base": {
    type: SCORE,
    default: "0",
    description: "base score of every node, before its health is added",
  },
  "node-health-green": {
    type: SCORE,
    default: "0",
    description: "score for a health attribute that is green",
  },
  "node-health-red": {
    type: SCORE,
    default: "-INFINITY",
    description: "score for a health attribute that is red",
  },
  "node-health-strategy": {
    type: choice("none", "migrate-on-red", "only-green", "progressive", "custom"),
    default: "none",
    description: "how node health moves resources",
  },
  "node-health-yellow": {
    type: SCORE,
    default: "0",
    description: "score for a health attribute that is yellow",
  },
  "node-pending-timeout": {
    type: DURATION,
    default: "0",
    description: "how long a node may take to join before it is fenced; 0 means forever",
  },
  "placement-strategy": {
    type: choice("default", "utilization", "minimal", "balanced"),
    default: "default",
    description: "how node capacity decides where resources go",
  },
  "priority-fencing-delay": {
    type: DURATION,
    default: "0",
    description: "head start in fencing for the node with the more important resources",
  },
  "protect-edits": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    isWrittenOut: true,
    description: "a deployment stops if it would overwrite an edit on the other host",
  },
  "remove-after-stop": {
    type: BOOLEAN,
    default: "false",
    description: "whether to forget a resource once it has stopped; leave it false",
  },
  "reset-connections": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    description: "after a failover, send idle connections a TCP reset",
  },
  "server-units": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    isWrittenOut: true,
    description: "start servers in their systemd units",
  },
  "service-watch": {
    type: choice("move", "warn", "off"),
    default: "move",
    isNotInPacemaker: true,
    isWrittenOut: true,
    description: "what happens when the other host would serve clients better",
  },
  "service-watch-paths": {
    type: { kind: "paths" },
    default: "",
    isNotInPacemaker: true,
    description: "paths that the service watch probes; by default it probes /",
  },
  "service-watch-skip": {
    type: { kind: "portsAndPaths" },
    default: "",
    isNotInPacemaker: true,
    description: "ports and path prefixes that the service watch ignores",
  },
  "shutdown-lock": {
    type: BOOLEAN,
    default: "false",
    description: "whether resources wait for a node that was stopped cleanly",
  },
  "shutdown-lock-limit": {
    type: DURATION,
    default: "0",
    description: "how long they wait; 0 means forever",
  },
  "start-failure-is-fatal": {
    type: BOOLEAN,
    default: "true",
    description: "whether one failed start keeps the resource off that node",
  },
  "startup-fencing": {
    type: BOOLEAN,
    default: "true",
    description: "whether nodes that were never seen are fenced; leave it true",
  },
  "stonith-action": {
    otherNames: ["fencing-action"],
    type: choice("reboot", "off"),
    default: "reboot",
    description: "what fencing does to a node",
  },
  "stonith-enabled": {
    otherNames: ["fencing-enabled"],
    type: BOOLEAN,
    default: "true",
    description: "whether a lost node must be fenced before its resources move",
  },
  "stonith-max-attempts": {
    otherNames: ["fencing-max-attempts"],
    type: integer(1),
    default: "10",
    description: "failed attempts after which fencing is retried only once a minute",
  },
  "stonith-timeout": {
    otherNames: ["fencing-timeout"],
    type: DURATION,
    default: "60s",
    description: "how long one fencing may take",
  },
  "stonith-watchdog-timeout": {
    otherNames: ["fencing-watchdog-timeout"],
    type: { kind: "durationOrAuto" },
    default: "0",
    description:
      "time after which a lost node has reset itself; 0: no watchdog, -1: as the watchdog says",
  },
  "stop-all-resources": {
    type: BOOLEAN,
    default: "false",
    description: "stop every resource in the cluster",
  },
  "stop-orphan-actions": {
    otherNames: ["stop-removed-actions", "cancel-removed-actions"],
    type: BOOLEAN,
    default: "true",
    description: "whether to cancel monitors that are no longer configured",
  },
  "stop-orphan-resources": {
    otherNames: ["stop-removed-resources"],
    type: BOOLEAN,
    default: "true",
    description: "whether to stop resources that are no longer configured",
  },
  "symmetric-cluster": {
    type: BOOLEAN,
    default: "true",
    description: "whether resources may run where no constraint names them",
  },
  "witness-backs-fencing": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    isWrittenOut: true,
    ignoresSets: true,
    description:
      "the witness decides when fencing fails, if only addresses and built-in servers move",
  },
  "witness-fail-static": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    isWrittenOut: true,
    ignoresSets: true,
    description: "keep serving if the witness and then the standby are lost",
  },
  "witness-fast-takeover": {
    type: BOOLEAN,
    default: "true",
    isNotInPacemaker: true,
    isWrittenOut: true,
    ignoresSets: true,
    description: "with etcd, take over sooner after a crash if only addresses move",
  },
  "witness-promise-timeout": {
    type: DURATION,
    default: "0",
    isNotInPacemaker: true,
    description: "silence after which a peer that needs no lease is taken over; 0: never",
  },
} as const satisfies Readonly<Record<string, PropertyRow>>;

/** The name of a property that has an effect. */
export type PropertyName = keyof typeof PROPERTY_ROWS;

/** Properties that tune parts of Pacemaker which this cluster does not have. Nothing reads them. */
export const WITHOUT_EFFECT: readonly PropertyDefinition[] = [
  withoutEffect("batch-limit", integer(0), "0"),
  withoutEffect("cluster-delay", DURATION, "60s"),
  withoutEffect("cluster-ipc-limit", integer(1), "500"),
  withoutEffect("cluster-recheck-interval", DURATION, "15min"),
  withoutEffect("dc-deadtime", DURATION, "20s"),
  withoutEffect("election-timeout", DURATION, "2min"),
  withoutEffect("enable-acl", BOOLEAN, "false"),
  withoutEffect("fence-reaction", choice("stop", "panic"), "stop"),
  withoutEffect("join-finalization-timeout", DURATION, "30min"),
  withoutEffect("join-integration-timeout", DURATION, "3min"),
  withoutEffect("load-threshold", { kind: "percentage" }, "80%"),
  withoutEffect("migration-limit", integer(-1), "-1"),
  withoutEffect("node-action-limit", integer(0), "0"),
  withoutEffect("pe-error-series-max", integer(-1), "-1"),
  withoutEffect("pe-input-series-max", integer(-1), "4000"),
  withoutEffect("pe-warn-series-max", integer(-1), "5000"),
  withoutEffect("shutdown-escalation", DURATION, "20min"),
  withoutEffect("transition-delay", DURATION, "0s"),
];

/** All properties that may be set, in code-unit order. */
export const PROPERTIES: readonly PropertyDefinition[] = [
  ...Object.entries(PROPERTY_ROWS).map(([name, row]) => ({ name, ...row })),
  ...WITHOUT_EFFECT,
].sort((a, b) => compareText(a.name, b.name));

function withoutEffect(name: string, type: ValueType, usual: string): PropertyDefinition {
  const description = "accepted as with Pacemaker, and has no effect here";
  return { name, type, default: usual, description };
}

function integer(min: number) {
  return { kind: "integer", min, max: Number.MAX_SAFE_INTEGER } as const;
}

function choice<const Choice extends string>(...choices: readonly Choice[]) {
  return { kind: "choice", choices } as const;
}
