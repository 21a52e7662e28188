/** Checks the files outside of the cluster's folders on which the next start depends. */
import { readFileSync, type Stats } from "node:fs";
import { join } from "node:path";
import { findBootGap, statOf } from "../../linux/host-checks/index.ts";
import type { HostInspection } from "../core/model/index.ts";
import { CLUSTER_FILE_NAMES } from "../wire/index.ts";
import { type ComparedConfig, followsClusterConf } from "./compare-cluster-conf.ts";

/** cman's file. Only the first start reads it, to write cluster.yaml. */
const CLUSTER_CONF = "/etc/cluster/cluster.conf";
/** Far more than a file for two nodes has. */
const CLUSTER_CONF_MAX_BYTES = 64 * 1024;

/** A change of one of these calls for a new check. */
export const START_FILES = [
  "/etc/systemd/system/multi-user.target.wants/lb-agent.service",
  CLUSTER_CONF,
];

export function checkStartFiles(
  configFolder: string,
  config: ComparedConfig,
): Pick<HostInspection, "bootGap" | "isOldFileEdited" | "configWrittenAtWallMs"> {
  const bootGap = findBootGap();
  const [old, own] = [CLUSTER_CONF, join(configFolder, CLUSTER_FILE_NAMES.config)].map(statOf);
  const isOldFileEdited = old && own && old.mtimeMs > own.mtimeMs && !isFollowed(old, config);
  return {
    ...(bootGap && { bootGap }),
    ...(isOldFileEdited && { isOldFileEdited }),
    ...(own && { configWrittenAtWallMs: Math.round(own.mtimeMs) }),
  };
}

/** An editor may have saved the file without a change, or with one that asks for nothing new. */
function isFollowed(file: Stats, config: ComparedConfig): boolean {
  if (!file.isFile() || file.size > CLUSTER_CONF_MAX_BYTES) return false;
  try {
    return followsClusterConf(config, readFileSync(CLUSTER_CONF, "utf8"));
  } catch {
    return false; // The finding then tells the operator to look at the file.
  }
}
