import { CLONE_INSTANCES_MAX, INFINITY_SCORE, type NameValues } from "../../model/index.ts";
import { readRole } from "../role.ts";
import { readLeadingScore } from "../score.ts";
import type { Options } from "./cluster-options.ts";
import { readChoice, readCount, readFlag, readMs } from "./scalars.ts";

/** Meta attributes of a resource of any kind, as `readSettings` reads them. */
export type Settings = ReturnType<typeof readSettings>;

export type CloneSettings = ReturnType<typeof readCloneSettings>;

/** Facts on which the default of `requires` depends. */
interface SenderPorts {
  readonly options: Options;
  readonly usesUnfencing: boolean;
}

const MULTIPLE_ACTIVE = ["stop_start", "stop_only", "block", "stop_unexpected"] as const;
const REQUIRES = ["", "nothing", "quorum", "fencing", "unfencing"] as const;

/** Reads meta attributes; a value that makes no sense counts as the default. */
export function readSettings(meta: NameValues, cluster: SenderPorts, isFenceDevice: boolean) {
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
  cluster: SenderPorts,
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
