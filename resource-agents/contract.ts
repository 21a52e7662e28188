/**
 * The contract of every built-in resource agent: metadata and actions with OCF meaning. An agent
 * module imports nothing of the daemon but `base`. Everything that it may use of the
 * outside world comes as `ResourceAgentContext`.
 */

import {
  type BackendMode,
  type ListedGroups,
  type Obstacle,
  OCF_STATUS,
  oneLine,
  type PathName,
  parseBoolean,
  parseMs,
  type ServedParts,
} from "../base/index.ts";
import type { CommandResult, RunOptions } from "../linux/command-result.ts";
import type { DrainPort } from "../linux/drain-port.ts";
import type { AddressRequest, AddressTable } from "../linux/kernel-addresses.ts";
import type { LoadedServer } from "../linux/loaded-server.ts";
import type { BackendReading, BackendStates } from "./backend-states.ts";
import type { ServerFiles } from "./server-process/server-files.ts";
import type { ServerRuntime } from "./server-process/server-runtime.ts";

/**
 * The actions of an agent; `repair` is ours, the others are those of the OCF resource agent API.
 */
export type ResourceAgentActionName =
  | "start"
  | "stop"
  | "monitor"
  | "validate-all"
  | "reload"
  | "reload-agent"
  | "promote"
  | "demote"
  | "notify"
  | "migrate_to"
  | "migrate_from"
  | "repair";

/**
 * One parameter, as OCF metadata describes it. `isUnique`: no two resources may share its value.
 */
export interface ResourceAgentParameter {
  readonly name: string;
  readonly type: "string" | "integer" | "boolean";
  readonly isRequired: boolean;
  readonly isUnique: boolean;
  /** True when the metadata says that a reload applies a new value to a running resource. */
  readonly isReloadable?: boolean;
  /** Two resources must differ in at least one parameter of a group; absent: in this one. */
  readonly uniqueGroup?: string;
  /** Still works, and should not be set any more. */
  readonly isDeprecated?: boolean;
  /** The older name of the same parameter: a value under that name also satisfies this one. */
  readonly formerName?: string;
  /** Described as a password or the like, which must stay secret. */
  readonly isSecret?: boolean;
  /** Needed only in special cases, such as tracing; shown on request. */
  readonly isAdvanced?: boolean;
  readonly defaultValue: string | null;
  readonly shortDescription: string;
  readonly longDescription: string;
}

/**
 * A parameter's metadata: an optional string that need not be unique, unless `more` says otherwise.
 */
export function describeParameter(
  name: string,
  shortDescription: string,
  more: Partial<ResourceAgentParameter> & { readonly longDescription: string },
): ResourceAgentParameter {
  const base = { type: "string", isRequired: false, isUnique: false, defaultValue: null } as const;
  return { name, shortDescription, ...base, ...more };
}

/**
 * One action with the timeouts that the agent recommends. `intervalMs` is 0 for all but monitors.
 */
export interface ResourceAgentActionMetadata {
  readonly name: ResourceAgentActionName | "meta-data";
  readonly timeoutMs: number;
  readonly intervalMs: number;
  readonly depth?: number;
  /** For a monitor: the role that it is for, as configurations write it. */
  readonly role?: string;
}

/** The standard of an agent, which defines how its program is called. */
export type ResourceAgentStandard = "ocf" | "systemd" | "lsb" | "service" | "stonith";

/** An agent's description of itself; rendered as OCF metadata. */
export interface ResourceAgentMetadata {
  /** The first part of a full name such as `ocf:heartbeat:IPaddr2` or `systemd:haproxy`. */
  readonly standard: ResourceAgentStandard;
  /** The second part; "" for a standard without providers. */
  readonly provider: string;
  readonly type: string;
  readonly version: string;
  readonly shortDescription: string;
  readonly longDescription: string;
  readonly parameters: readonly ResourceAgentParameter[];
  readonly actions: readonly ResourceAgentActionMetadata[];
}

/**
 * The result of an action. `status` is one of `OCF_STATUS`; `reason` is one line for people (empty
 * on success, required otherwise), with subject, value and what was expected. Never contains a
 * secret.
 */
export interface ResourceAgentResult {
  readonly status: number;
  readonly reason: string;
  /** For a monitor whose server works and whose deep checks do not pass: the parts that fail. */
  readonly deep?: DeepFinding;
  /** True for a failed monitor of a server that waits for a disk: a kill would not end it. */
  readonly waitsForDisk?: true;
}

/**
 * The parts of a server's deep checks that fail, as this node sees it. The names mean the same on
 * both nodes: the cluster compares the failures on one with those on the other.
 */
export interface DeepFinding {
  /** Checks that fail on this node's server; null: no server here can run them. */
  readonly checks: readonly string[] | null;
  /** Groups of members none of which accepts a connection from this node; null: not known. */
  readonly groups: readonly string[] | null;
}

export const SUCCEEDED: ResourceAgentResult = { status: OCF_STATUS.ok, reason: "" };

/** A result other than success. `reason` is made one line of at most 500 characters. */
export function failed(status: number, reason: string): ResourceAgentResult {
  return { status, reason: oneLine(reason, 500) };
}

/** A parameter's value, or null when it is missing or empty: OCF does not tell the two apart. */
export function textParameter(
  context: Pick<ResourceAgentContext, "parameters">,
  name: string,
): string | null {
  const value = context.parameters[name];
  return value === undefined || value === "" ? null : value;
}

/** A boolean as shell agents read it: the usual words, and "t" and "f". Null for anything else. */
export function parseOcfBoolean(text: string): boolean | null {
  return /^[tf]$/i.test(text) ? /t/i.test(text) : parseBoolean(text);
}

/** A decimal integer of at most nine digits, with an optional minus sign; else null. */
export function parseInteger(text: string): number | null {
  return /^-?[0-9]{1,9}$/.test(text) ? Number(text) : null;
}

/** A duration as in OCF metadata: seconds, or a number with ms, s, m, min or h. Else null. */
export function parseDurationMs(text: string): number | null {
  const [, count, unit = ""] =
    /^\s*([0-9]{1,9})\s*(ms|msec|s|sec|m|min|h|hr)?\s*$/i.exec(text) ?? [];
  return count === undefined ? null : parseMs(`${count}${unit}`);
}

/** What the cluster knows of the network around its addresses. */
export interface NetworkFacts {
  /** The path of an address that names none. */
  readonly implied: PathName;
  /** This node's rank as an owner: higher than that of every owner before it. */
  readonly generation: number;
  /** The peer's own address; "": not known. */
  readonly peerIp: string;
}

/**
 * Where the network sends clients. `elsewhere`: `attract` would help. `blocked`: the other host
 * may do better. `unknown` stops nothing.
 */
export type PathLook =
  | { readonly to: "here" }
  | { readonly to: "elsewhere" | "blocked" | "unknown"; readonly problem: string };

/** How a network without real ARP learns who serves. A text is the reason of a failure. */
export interface ClientPath {
  /** Time between two looks of the owner, and between two checks of the standby. */
  readonly everyMs: { readonly owner: number; readonly standby: number };
  /** True: `attract` changes only this host, so it is done for an unmanaged address too. */
  readonly isLocal?: true;
  /** Makes clients come here. It may be repeated. */
  attract(): Promise<string | null>;
  /** Stops attracting them, as far as that is up to this host. */
  release?(): Promise<void>;
  whereTo(): Promise<PathLook>;
  /** Finds out whether this host could attract clients, and changes nothing. */
  check(): Promise<string | null>;
}

/** Everything in the outside world that an action may use. */
export interface ResourceAgentContext {
  /** The resource's id, for messages and file names. */
  readonly resource: string;
  /** Parameters as configured: only those that were given; the agent applies its defaults. */
  readonly parameters: Readonly<Record<string, string>>;
  /** A monitor with interval 0: finds out the state, expects nothing. */
  readonly isProbe: boolean;
  /** Time after which this operation repeats, 0: it runs once. Absent: not known. */
  readonly intervalMs?: number;
  /** Facts of the cluster, `CRM_meta_…`: number of the instance, facts of a notification. */
  readonly meta?: Readonly<Record<string, string>>;
  /** For migrateTo and migrateFrom: names of the nodes. */
  readonly migration?: { readonly source: string; readonly target: string };
  /** A start right after a successful stop, on this node or on the other. Absent: no. */
  readonly followsStop?: boolean;
  /**
   * A stop of a server that has failed while its clients waited for an answer: there are no
   * requests that it could finish. Absent: no.
   */
  readonly followsHang?: boolean;
  /** True: systemd runs the agent, and this resource's server belongs in a unit. Absent: no. */
  readonly usesUnit?: boolean;
  /** True: a stop of that unit may be queued, which `systemctl reload` would cancel or wait for. */
  readonly reloadsBySignal?: boolean;
  /** Awaited right before a server is told to reload. */
  readonly beforeReload?: () => Promise<void>;
  /** True when a stop or another change of this resource waits for this action. Absent: no. */
  readonly isChangeWaiting?: () => boolean;
  /** True while the other node is heard, and known to be without this resource. Absent: no. */
  readonly isUncontested?: () => boolean;
  /**
   * For a probe: an address that was added here by hand, and that another host has as well, is
   * removed. Absent: no.
   */
  readonly removesDouble?: boolean;
  /**
   * For `validate`: anything that the parameters claim on the network, such as an address, must be
   * free now. Absent: the resource may run with them already.
   */
  readonly mustBeFree?: boolean;
  /** The node that the action runs on, as the cluster calls it. Absent: not known. */
  readonly node?: string;
  /** The other node. Absent: not known. */
  readonly peer?: string;
  /**
   * For `checkReadiness`: true if the other node is a member, and stays one for longer than a dead
   * node could. Absent: not known.
   */
  readonly isPeerAlive?: () => Promise<boolean>;
  /** For `checkReadiness`: nobody has asked for it, so a costly result may be reused. */
  readonly isRoutine?: boolean;
  /** For `checkReadiness`: the caller has checked before, so the same files need no new test. */
  readonly isRepeat?: boolean;
  /** True: this process has written the new files for itself, and nothing changes them. */
  readonly isStaged?: boolean;
  /** For `checkReadiness`: its last findings with these parameters. Absent: there was no check. */
  readonly foundBefore?: readonly Obstacle[];
  /**
   * For `checkReadiness`: addresses that resources of the cluster bring to this node before this
   * one would start. Absent: not known, and an address that is not here may come or not.
   */
  readonly comingAddresses?: readonly string[];
  /** For checks: the folders at which the cluster mounts file systems. Absent: at none. */
  readonly clusterMounts?: () => readonly string[];
  /**
   * Hardware addresses of the other node, in lower case. Absent: it has not reported them, and any
   * host that answers for an address may be that node.
   */
  readonly peerMacs?: readonly string[];
  /** Absent outside of the daemon. */
  readonly network?: () => NetworkFacts;
  readonly drains?: DrainPort;
  /** Folder of the tools that agents written for Pacemaker call, such as `crm_attribute`. */
  readonly toolsFolder?: string;
  /**
   * Sets attributes of the node that last until it leaves; "" removes one. Null on success, else
   * the reason. Absent outside of the daemon: `node-attributes.ts` does the same by a tool.
   */
  readonly writeAttributes?: (values: Readonly<Record<string, string>>) => Promise<string | null>;
  /** Reads such an attribute of the other node. Absent outside of the daemon. */
  readonly readPeerAttribute?: (name: string) => string | undefined;
  /** OCF_CHECK_LEVEL of this operation, 0 by default. */
  readonly checkLevel: number;
  readonly timeoutMs: number;
  /** True inside the daemon, where leases are renewed; false as an OCF executable. */
  readonly isSupervised: boolean;
  /**
   * Aborted when the timeout has passed: end waiting, end children. The daemon counts `timedOut`.
   */
  readonly signal: AbortSignal;
  readonly addresses: AddressTable;
  /**
   * Runs a command without a shell, output bounded, killed with its whole process group on abort.
   */
  run(command: string, args: readonly string[], options?: RunOptions): Promise<CommandResult>;
  /** Waits; never rejects; resolves early on abort. */
  wait(ms: number): Promise<void>;
  /** A warning is for a failure that does not fail the operation: the status shows it too. */
  log(line: string, level?: "warning"): void;
  /** A folder for the agent's own state files, on a file system that does not survive a boot. */
  readonly runFolder: string;
}

/**
 * A thing that the daemon should watch, to trigger a monitor at once when it changes (a hint, never
 * a verdict).
 */
export type Watch =
  | { readonly kind: "process"; readonly pid: number }
  | { readonly kind: "address"; readonly ip: string; readonly nic: string }
  /** An existing file or link; triggers when it is removed or replaced. */
  | { readonly kind: "file"; readonly path: string }
  /**
   * The systemd service that it runs in, which others may stop or restart. `lingerMaxMs`: its
   * watched process is killed if it takes longer to end then.
   */
  | { readonly kind: "unit"; readonly name: string; readonly lingerMaxMs: number };

/**
 * The value of a compared item that could not be found out now: it never counts as a difference.
 */
export const NOT_KNOWN = "?";

/**
 * A part of a host that the resource needs and that should be the same on both nodes. `name` is a
 * path or a name that means the same on both. A `file` is read by the caller; the others carry what
 * is compared as a short text: the target of a `link`, the digest of a `certificate`, the digest of
 * the public part of a `key`, `modules` one by one, a `version`, a setting of the kernel or of
 * systemd, the addresses that /etc/hosts has for a name. Never a secret.
 */
export type ComparedItem =
  | { readonly kind: "file"; readonly name: string }
  | {
      readonly kind:
        | "link"
        | "certificate"
        | "key"
        | "modules"
        | "version"
        | "sysctl"
        | "unit"
        | "hosts";
      readonly name: string;
      readonly value: string;
    };

export type { ServedGroup, ServedListener, ServedParts } from "../base/index.ts";

export type ResourceAgentAction = (context: ResourceAgentContext) => Promise<ResourceAgentResult>;

/** A resource agent: metadata and one function for each action. */
export interface ResourceAgent {
  readonly metadata: ResourceAgentMetadata;
  /** The reason why no new resource should use this agent. Existing ones are not affected. */
  readonly unsuited?: string;
  readonly start: ResourceAgentAction;
  /**
   * True where a start takes effect by `addresses.hold` alone. Such starts may run at the same time
   * although one is to follow the other: `hold` keeps their order.
   */
  readonly startsByHold?: true;
  /**
   * The address that a start would hold now, if holding and announcing it is all that the start
   * does and a short probe can prove it free; otherwise null.
   */
  readonly foreseeHold?: (context: ResourceAgentContext) => Promise<AddressRequest | null>;
  readonly stop: ResourceAgentAction;
  /**
   * Asked after a failed stop: "not running" only if nothing of the resource is left. It leaves
   * alone what is still there. Absent: only a cleanup ends a failed stop.
   */
  readonly proveStopped?: ResourceAgentAction;
  readonly monitor: ResourceAgentAction;
  readonly validate: ResourceAgentAction;
  readonly reload?: ResourceAgentAction;
  /**
   * Makes the running resource read its configuration again, when a person asks for it, where that
   * is another action than `reload` (which takes changed parameters); absent: they are the same.
   */
  readonly reloadService?: ResourceAgentAction;
  /**
   * Parameters whose new value `reload` applies to a running resource; all others need a restart.
   */
  readonly reloadableParameters?: readonly string[];
  readonly promote?: ResourceAgentAction;
  readonly demote?: ResourceAgentAction;
  readonly notify?: ResourceAgentAction;
  readonly migrateTo?: ResourceAgentAction;
  readonly migrateFrom?: ResourceAgentAction;
  /**
   * Restores, within milliseconds, something that was removed from outside (a deleted address).
   * Tried once before a failed recurring monitor counts as a failure; success counts as a repair,
   * not a failure.
   */
  readonly repair?: ResourceAgentAction;
  /**
   * The things to watch while started; asked for after each good start and monitor. Cheap, no
   * forks.
   */
  readonly watches?: (context: ResourceAgentContext) => Promise<readonly Watch[]>;
  /**
   * Finds out whether the resource could be started here now, without touching what runs here.
   * Called repeatedly on the passive node, so it must be cheap, and must not disturb that node more
   * than `validate` does.
   */
  readonly checkReadiness?: (context: ResourceAgentContext) => Promise<readonly Obstacle[]>;
  /**
   * Finds the deep checks of a monitor with these parameters and this check level that fail on this
   * node, whether the resource runs here or not; asked when they have failed on the other node.
   * Touches nothing, and ends within the timeout.
   */
  readonly findDeep?: (context: ResourceAgentContext) => Promise<DeepFinding>;
  /** The path that the daemon looks after between operations; null: none needs that. */
  readonly pathOf?: (context: ResourceAgentContext) => ClientPath | null;
  /** For the service watch, whether the resource runs here or not. Null: its files are broken. */
  readonly describeServed?: (context: ResourceAgentContext) => Promise<ServedParts | null>;
  /** The distribution's unit that starts the same program on the same files; null: none does. */
  readonly findUnit?: (context: ResourceAgentContext) => Promise<string | null>;
  /** Present for servers whose files can be deployed. Null: its parameters are refused. */
  readonly describeFiles?: (context: ResourceAgentContext) => Promise<ServerFiles | null>;
  /** For a server whose backends take orders. `read` is null where none runs; `set` on success. */
  readonly backends?: {
    readonly read: (
      context: ResourceAgentContext,
      reading?: BackendReading,
    ) => Promise<BackendStates | null>;
    readonly set: (
      context: ResourceAgentContext,
      name: string,
      mode: BackendMode,
    ) => Promise<string | null>;
  };
  /** The backends of a server, for people; with `countsOpen` also their load. Null: not known. */
  readonly listBackends?: (
    context: ResourceAgentContext,
    countsOpen?: boolean,
  ) => Promise<ListedGroups | null>;
  readonly runtime?: ServerRuntime<ResourceAgentContext>;
  /** When the server last read the files of `listCompared`. Null: it does not run here. */
  readonly describeLoaded?: (context: ResourceAgentContext) => Promise<LoadedServer | null>;
  /** The interface of an address here, if the peer can forward packets to it. Else null. */
  readonly describeLink?: (
    context: ResourceAgentContext,
  ) => Promise<{ readonly nic: string; readonly mac: string } | null>;
  /** Lists what should be the same on both nodes for this resource; asked about once a minute. */
  readonly listCompared?: (context: ResourceAgentContext) => Promise<readonly ComparedItem[]>;
}
