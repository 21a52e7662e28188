import { INFINITY_SCORE, type NameValues, type SchedulerInput } from "../../model/index.ts";
import { readLeadingScore } from "../score.ts";
import { readChoice, readFlag, readMs } from "./scalars.ts";

/** Cluster properties, as `readOptions` reads them. */
export type Options = ReturnType<typeof readOptions>;

/** Timeout of an operation for which neither it nor any default names one. */
const OPERATION_TIMEOUT_MS = 20_000;

const POLICIES = ["stop", "ignore", "freeze", "demote", "suicide", "fence"] as const;
const PLACEMENTS = ["default", "utilization", "minimal", "balanced"] as const;
const HEALTH = ["none", "migrate-on-red", "only-green", "progressive", "custom"] as const;

/** Reads the cluster properties; a value that makes no sense counts as the default. */
export function readOptions(
  properties: NameValues,
  { isQuorate, hadQuorum = false }: Pick<SchedulerInput, "isQuorate" | "hadQuorum">,
) {
  const text = (name: string, oldName = name) => properties[name] ?? properties[oldName];
  const isFencingEnabled = readFlag(text("fencing-enabled", "stonith-enabled"), true);
  const action = text("fencing-action", "stonith-action");
  const policy = readChoice(text("no-quorum-policy"), POLICIES);
  // Nodes without quorum fence themselves only where fencing is on and they had quorum once.
  const suicide = isFencingEnabled && (isQuorate || hadQuorum) ? "suicide" : "stop";
  const nodeHealthStrategy = readChoice(text("node-health-strategy"), HEALTH);
  return {
    clusterName: text("cluster-name"),
    isFencingEnabled,
    hasWatchdog: readFlag(text("have-watchdog"), false),
    fencingAction: action === "off" || action === "poweroff" ? "off" : "reboot",
    isFencingConcurrent: readFlag(text("concurrent-fencing"), true),
    isSymmetric: readFlag(text("symmetric-cluster"), true),
    isInMaintenance: readFlag(text("maintenance-mode"), false),
    stopsAllResources: readFlag(text("stop-all-resources"), false),
    stopsOrphans: readFlag(text("stop-removed-resources", "stop-orphan-resources"), true),
    stopsOrphanActions: readFlag(text("cancel-removed-actions", "stop-orphan-actions"), true),
    removesAfterStop: readFlag(text("remove-after-stop"), false),
    probesAtStartup: readFlag(text("enable-startup-probes"), true),
    noQuorumPolicy: policy === "suicide" || policy === "fence" ? suicide : policy,
    placementStrategy: readChoice(text("placement-strategy"), PLACEMENTS),
    nodeHealthStrategy,
    healthScores: readHealthScores(nodeHealthStrategy, properties),
    priorityFencingDelayMs: readMs(text("priority-fencing-delay"), 0),
    isShutdownLockEnabled: readFlag(text("shutdown-lock"), false),
    shutdownLockLimitMs: readMs(text("shutdown-lock-limit"), 0),
    defaultTimeoutMs: readMs(text("default-action-timeout"), OPERATION_TIMEOUT_MS),
  } as const;
}

/** Scores of the colours of health attributes, and the `base` to which they are added. */
function readHealthScores(strategy: (typeof HEALTH)[number], properties: NameValues) {
  const isCustom = strategy === "progressive" || strategy === "custom";
  const read = (name: string, fallback: number): number =>
    isCustom ? readLeadingScore(properties[`node-health-${name}`], fallback) : fallback;
  return {
    red: read("red", -INFINITY_SCORE),
    yellow: read("yellow", strategy === "only-green" ? -INFINITY_SCORE : 0),
    green: read("green", 0),
    base: strategy === "progressive" ? read("base", 0) : 0,
  } as const;
}
