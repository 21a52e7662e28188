/** ocf:pacemaker:SysInfo, see README.md of this folder. */

import { readFile } from "node:fs/promises";
import { cpus, loadavg, machine, release, type } from "node:os";
import { OCF_STATUS } from "../../base/index.ts";
import {
  describeParameter,
  failed,
  isDone,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import { readMemory } from "../host-checks/index.ts";
import { describeResult, writeAttributes } from "../node-attributes.ts";
import { withSettings } from "../server-process/read-parameters.ts";
import {
  describeQuickActions,
  describeStateFile,
  type StateFile,
  stateFile,
} from "../state-file.ts";
import { readSysInfoSettings, type SysInfoSettings, type WantedDisk } from "./settings.ts";

/** Parameters whose new value takes effect at the next monitor. */
const SYS_INFO_RELOADABLE: readonly string[] = ["delay", "disk_unit", "min_disk_free"];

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
const SYS_INFO_METADATA: ResourceAgentMetadata = {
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

const HEALTH = "#health_disk";
const MIB = 1024 * 1024;
/** Longest wait for a disk, so that one that hangs does not delay the report of the others. */
const DISK_TIMEOUT_MS = 5000;

/** The resource agent that keeps facts of a node for rules, and says when its disks are full. */
export const SYS_INFO_AGENT: ResourceAgent = {
  metadata: SYS_INFO_METADATA,
  start: withSettings(readSysInfoSettings, start),
  stop: withSettings(readSysInfoSettings, stop),
  monitor: withSettings(readSysInfoSettings, monitor),
  validate: withSettings(readSysInfoSettings, async () => SUCCEEDED),
  reload: withSettings(readSysInfoSettings, monitor),
  reloadableParameters: SYS_INFO_RELOADABLE,
};

async function start(
  context: ResourceAgentContext,
  settings: SysInfoSettings,
): Promise<ResourceAgentResult> {
  const written = await fileOf(context).write("");
  return written.status === OCF_STATUS.ok ? await record(context, settings) : written;
}

async function monitor(
  context: ResourceAgentContext,
  settings: SysInfoSettings,
): Promise<ResourceAgentResult> {
  const known = await fileOf(context).read();
  if (typeof known !== "string") return known;
  return context.isProbe ? SUCCEEDED : await record(context, settings);
}

async function record(
  context: ResourceAgentContext,
  settings: SysInfoSettings,
): Promise<ResourceAgentResult> {
  const [facts, disks] = await Promise.all([readFacts(), readDisks(context, settings.disks)]);
  const colour = judgeDisks(disks, settings);
  await fileOf(context).write(colour);
  const free = disks.map(({ attribute, freeBytes }) => {
    const text = freeBytes === null ? "" : renderFree(freeBytes, settings.unitBytes);
    return [attribute, text] as const;
  });
  const health = colour === "" ? {} : { [HEALTH]: colour };
  const values = { ...facts, ...Object.fromEntries(free), ...health };
  const problem = await writeAttributes(context, values);
  return problem === null ? SUCCEEDED : failed(OCF_STATUS.error, problem);
}

/** A red disk stays recorded, as README.md says; all other attributes are removed. */
async function stop(
  context: ResourceAgentContext,
  settings: SysInfoSettings,
): Promise<ResourceAgentResult> {
  const file = fileOf(context);
  const known = await file.read();
  if (typeof known === "string") {
    if (known === "red") {
      context.log(`${HEALTH}: stays red until it is removed or the node restarts`);
    }
    const names = [...FACTS, ...settings.disks.map(({ attribute }) => attribute)];
    if (known !== "red") names.push(HEALTH);
    const problem = await writeAttributes(
      context,
      Object.fromEntries(names.map((name) => [name, ""])),
    );
    // Only an attribute stays behind: no reason to fence a node.
    if (problem !== null) context.log(problem);
  }
  return await file.remove();
}

function fileOf(context: ResourceAgentContext): StateFile {
  return stateFile(context, "pidfile", "SysInfo-*");
}

const FACTS = [
  "arch",
  "os",
  "free_swap",
  "cpu_info",
  "cpu_speed",
  "cpu_cores",
  "cpu_load",
  "ram_total",
  "ram_free",
] as const;

async function readFacts(): Promise<Readonly<Record<(typeof FACTS)[number], string>>> {
  const { totalBytes, availableBytes, freeSwapBytes } = await readMemory();
  const processors = cpus();
  const [oneMinute = 0] = loadavg();
  const toMib = (bytes: number): string => String(Math.floor(bytes / MIB));
  const [, bogomips = ""] =
    /^bogomips\s*:\s*(\S+)/im.exec(await readFile("/proc/cpuinfo", "utf8")) ?? [];
  return {
    arch: machine(),
    os: `${type()}-${release()}`,
    free_swap: toMib(freeSwapBytes),
    cpu_info: processors[0]?.model.trim() ?? "",
    cpu_speed: bogomips,
    cpu_cores: String(processors.length),
    cpu_load: oneMinute.toFixed(2),
    ram_total: toMib(totalBytes),
    ram_free: toMib(availableBytes),
  };
}

interface FoundDisk extends WantedDisk {
  /** Null: not known. */
  readonly freeBytes: number | null;
}

/**
 * Runs `df`, which also accepts devices and can be abandoned when a disk hangs. A `statfs` in this
 * process would block one of its few threads.
 */
function readDisks(
  context: ResourceAgentContext,
  disks: readonly WantedDisk[],
): Promise<readonly FoundDisk[]> {
  const options = { timeoutMs: DISK_TIMEOUT_MS, environment: { LC_ALL: "C" } };
  return Promise.all(
    disks.map(async (disk) => {
      const result = await context.run("df", ["-P", "-k", disk.path], options);
      const table = isDone(result) ? result.stdout : "";
      const [, free] = / +\d+ +\d+ +(\d+) +(?:\d+%|-) +\//.exec(table) ?? [];
      if (free === undefined) context.log(`disk ${disk.path}: ${describeResult(result)}`);
      return { ...disk, freeBytes: free === undefined ? null : Number(free) * 1024 };
    }),
  );
}

/** "": there is no limit. A disk that does not answer is not full: it may hang for both nodes. */
function judgeDisks(
  disks: readonly FoundDisk[],
  { minFreeBytes }: SysInfoSettings,
): "" | "green" | "red" {
  if (minFreeBytes === null) return "";
  const isShort = disks.some(({ freeBytes }) => freeBytes !== null && freeBytes < minFreeBytes);
  return isShort ? "red" : "green";
}

/**
 * The free space, with one decimal where the unit is large enough to need it, as rules compare it.
 */
function renderFree(freeBytes: number, unitBytes: number): string {
  const free = freeBytes / unitBytes;
  return unitBytes > MIB ? (Math.floor(free * 10) / 10).toFixed(1) : String(Math.floor(free));
}
