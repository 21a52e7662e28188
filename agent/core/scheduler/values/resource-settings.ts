/** The settings of resources and of the cluster, each with its default. */
import {
  CLONE_INSTANCES_MAX,
  INFINITY_SCORE,
  type NameValues,
  readLeadingScore,
  readProperty,
  readPropertyText,
  type SchedulerInput,
} from "../../model/index.ts";
import { readRole } from "../score.ts";
import { readChoice, readCount, readFlag, readMs } from "./scalars.ts";

/** Meta attributes of a resource of any kind, as `readSettings` reads them. */
export type Settings = ReturnType<typeof readSettings>;

export type CloneSettings = ReturnType<typeof readCloneSettings>;

/** Facts on which the default of `requires` depends. */
interface ClusterFacts {
  readonly options: Options;
  readonly usesUnfencing: boolean;
}

const MULTIPLE_ACTIVE = ["stop_start", "stop_only", "block", "stop_unexpected"] as const;
const REQUIRES = ["", "nothing", "quorum", "fencing", "unfencing"] as const;

/** Reads meta attributes; a value that makes no sense counts as the default. */
export function readSettings(meta: NameValues, cluster: ClusterFacts, isFenceDevice: boolean) {
  const threshold = readLeadingScore(meta["migration-threshold"], INFINITY_SCORE);
  return {
    priority: readLeadingScore(meta["priority"], 0),
    stickiness: readLeadingScore(meta["resource-stickiness"], 0),
    /** Infinity: only a fatal failure counts. 0: none counts. */
    migrationThreshold: threshold < 0 ? INFINITY_SCORE : threshold,
    failureTimeoutMs: readMs(meta["failure-timeout"], 0),
    multipleActive: readChoice(meta["multiple-active"], MULTIPLE_ACTIVE),
    requires: readRequires(meta["requires"], cluster, isFenceDevice),
    targetRole: readRole(meta["target-role"]),
    isCritical: readFlag(meta["critical"], true),
    allowsMigration: readFlag(meta["allow-migrate"], false),
    allowsUnhealthyNodes: readFlag(meta["allow-unhealthy-nodes"], false),
    isNotified: readFlag(meta["notify"], false),
    /** An old setting: it restarts with what comes before it, even in an optional order. */
    restartsWithFirst: meta["restart-type"] === "restart",
    /** Two old settings of groups. */
    ordersMembers: readFlag(meta["ordered"], true),
    colocatesMembers: readFlag(meta["collocated"], true),
  } as const;
}

/** Reads the meta attributes of a clone. `canBeUnique`: its agents can tell instances apart. */
export function readCloneSettings(meta: NameValues, nodeCount: number, canBeUnique: boolean) {
  const isPromotable = readFlag(meta["promotable"], false);
  const max = Math.min(readCount(meta["clone-max"], Math.max(1, nodeCount)), CLONE_INSTANCES_MAX);
  const promoted = (name: string): number =>
    isPromotable ? readCount(meta[`promoted-${name}`] ?? meta[`master-${name}`], 1) : 0;
  return {
    max: wantsUnique(meta) && !canBeUnique ? Math.min(max, nodeCount) : max,
    nodeMax: wantsUnique(meta) && canBeUnique ? readCount(meta["clone-node-max"], 1) : 1,
    minimum: readCount(meta["clone-min"], 0),
    isOrdered: readFlag(meta["ordered"], false),
    isInterleaved: readFlag(meta["interleave"], false),
    isPromotable,
    promotedMax: promoted("max"),
    promotedNodeMax: promoted("node-max"),
  } as const;
}

/** True when instances are to differ: `globally-unique` says so, or a node may have several. */
export function wantsUnique(meta: NameValues): boolean {
  const said = meta["globally-unique"];
  return said === undefined ? Number(meta["clone-node-max"] ?? 1) > 1 : readFlag(said, false);
}

function readRequires(
  text: string | undefined,
  cluster: ClusterFacts,
  isFenceDevice: boolean,
): "nothing" | "quorum" | "fencing" | "unfencing" {
  const { isFencingEnabled, noQuorumPolicy } = cluster.options;
  const said = readChoice(text, REQUIRES);
  if (said !== "" && said !== "unfencing") return said;
  if (isFenceDevice) return "quorum";
  if (said === "unfencing" || cluster.usesUnfencing) {
    return isFencingEnabled ? "unfencing" : "quorum";
  }
  if (isFencingEnabled) return "fencing";
  return noQuorumPolicy === "ignore" ? "nothing" : "quorum";
}

/** Cluster properties, as `readOptions` reads them. */
export type Options = ReturnType<typeof readOptions>;

/** Timeout of an operation for which neither it nor any default names one. */
const OPERATION_TIMEOUT_MS = 20_000;

/** Reads the cluster properties; a value that makes no sense counts as the default. */
export function readOptions(
  properties: NameValues,
  { isQuorate, hadQuorum = false }: Pick<SchedulerInput, "isQuorate" | "hadQuorum">,
) {
  const isFencingEnabled = readProperty(properties, "stonith-enabled");
  const isPoweroff = readPropertyText(properties, "stonith-action") === "poweroff";
  const policy = readProperty(properties, "no-quorum-policy");
  // Nodes without quorum fence themselves only where fencing is on and they had quorum once.
  const suicide = isFencingEnabled && (isQuorate || hadQuorum) ? "suicide" : "stop";
  const nodeHealthStrategy = readProperty(properties, "node-health-strategy");
  return {
    clusterName: properties["cluster-name"],
    isFencingEnabled,
    hasWatchdog: readProperty(properties, "have-watchdog"),
    fencingAction: isPoweroff ? "off" : readProperty(properties, "stonith-action"),
    isFencingConcurrent: readProperty(properties, "concurrent-fencing"),
    isSymmetric: readProperty(properties, "symmetric-cluster"),
    isInMaintenance: readProperty(properties, "maintenance-mode"),
    stopsAllResources: readProperty(properties, "stop-all-resources"),
    stopsOrphans: readProperty(properties, "stop-orphan-resources"),
    stopsOrphanActions: readProperty(properties, "stop-orphan-actions"),
    removesAfterStop: readProperty(properties, "remove-after-stop"),
    probesAtStartup: readProperty(properties, "enable-startup-probes"),
    noQuorumPolicy: policy === "suicide" || policy === "fence" ? suicide : policy,
    placementStrategy: readProperty(properties, "placement-strategy"),
    nodeHealthStrategy,
    healthScores: readHealthScores(properties),
    priorityFencingDelayMs: readProperty(properties, "priority-fencing-delay"),
    isShutdownLockEnabled: readProperty(properties, "shutdown-lock"),
    shutdownLockLimitMs: readProperty(properties, "shutdown-lock-limit"),
    defaultTimeoutMs: readMs(properties["default-action-timeout"], OPERATION_TIMEOUT_MS),
  } as const;
}

/** Scores of the colours of health attributes, and the `base` to which they are added. */
function readHealthScores(properties: NameValues) {
  const strategy = readProperty(properties, "node-health-strategy");
  // The other strategies have fixed scores, which are the defaults.
  const scores = strategy === "progressive" || strategy === "custom" ? properties : {};
  return {
    red: readProperty(scores, "node-health-red"),
    yellow:
      strategy === "only-green" ? -INFINITY_SCORE : readProperty(scores, "node-health-yellow"),
    green: readProperty(scores, "node-health-green"),
    base: strategy === "progressive" ? readProperty(scores, "node-health-base") : 0,
  } as const;
}
