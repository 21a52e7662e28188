import {
  describeParameter,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
} from "../contract.ts";
import { describeQuickActions, describeStateFile } from "../state-file.ts";

/** Parameters whose new value takes effect at the next monitor. */
export const SYS_INFO_RELOADABLE: readonly string[] = ["delay", "disk_unit", "min_disk_free"];

const PARAMETERS: readonly ResourceAgentParameter[] = [
  describeStateFile("pidfile", ""),
  describeParameter("delay", "Ignored", {
    defaultValue: "0s",
    longDescription: "Accepted and ignored: each monitor records what it finds.",
  }),
  describeParameter("disks", "More disks", {
    defaultValue: "",
    longDescription:
      "Folders or devices with spaces between them. The free space of each becomes an attribute " +
      "such as var_log_free for /var/log. The root file system is always one of them: root_free.",
  }),
  describeParameter("disk_unit", "Unit of free space", {
    defaultValue: "G",
    longDescription: "B, K, M, G, T or P; the attributes have no unit after the number.",
  }),
  describeParameter("min_disk_free", "Free space that each disk must have", {
    defaultValue: "",
    longDescription:
      "The attribute #health_disk is red if any disk has less free space, and green otherwise; " +
      "without this parameter it is not set. A number, in disk_unit or with a unit, such as 500M.",
  }),
];

/** Metadata of ocf:pacemaker:SysInfo; names and defaults are those of Pacemaker. */
export const SYS_INFO_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "pacemaker",
  type: "SysInfo",
  version: "1.0",
  shortDescription: "Records facts of this node, and whether its disks are full",
  longDescription:
    "Each monitor updates node attributes for location rules: arch, os, cpu_info, cpu_speed, " +
    "cpu_cores, cpu_load, ram_total, ram_free, free_swap and root_free. The property " +
    "node-health-strategy decides what happens when a disk is full.",
  parameters: PARAMETERS,
  actions: describeQuickActions(60_000),
};
