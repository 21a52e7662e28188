/** ocf:pacemaker:SysInfo, see README.md of this folder. */
import { readFile } from "node:fs/promises";
import { cpus, loadavg, machine, release, type } from "node:os";
import { OCF_STATUS } from "../../base/index.ts";
import { describeResult, isDone } from "../../linux/command-result.ts";
import { readMemory } from "../../linux/host-checks/index.ts";
import {
  describeParameter,
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
  type ResourceAgentResult,
  SUCCEEDED,
  textParameter,
} from "../contract.ts";
import { writeAttributes } from "../node-attributes.ts";
import {
  checkStatePath,
  type ParameterSource,
  type Reading,
  type SettingsResult,
  settingsUnlessRefused,
  withSettings,
} from "../server-process/read-parameters.ts";
import {
  describeQuickActions,
  describeStateFile,
  type StateFile,
  stateFile,
} from "../state-file.ts";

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
    if (problem !== null) context.log(problem, "warning");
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
      if (free === undefined)
        context.log(`disk ${disk.path}: ${describeResult(result)}`, "warning");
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

const DISKS_MAX = 32;
/** A full path with only slashes, which become `_`, and characters valid in attribute names. */
const DISK = /^\/[A-Za-z0-9_./-]*$/;
const UNIT_BYTES: ReadonlyMap<string, number> = new Map(
  ["B", "K", "M", "G", "T", "P"].map((unit, power) => [unit, 1024 ** power] as const),
);

/** A disk to measure, and the attribute that records its free space. */
interface WantedDisk {
  readonly path: string;
  readonly attribute: string;
}

/** The parameters, checked. */
interface SysInfoSettings {
  readonly disks: readonly WantedDisk[];
  readonly unitBytes: number;
  /** Null: the disks do not affect the node's health. */
  readonly minFreeBytes: number | null;
}

/** Reads the parameters without looking at the host. */
export function readSysInfoSettings(context: ParameterSource): SettingsResult<SysInfoSettings> {
  const reading: Reading = { context, problems: [] };
  const { problems } = reading;
  checkStatePath(reading, "pidfile");
  const unitBytes = readUnit(textParameter(context, "disk_unit") ?? "G", problems);
  const settings = {
    disks: parseDisks(textParameter(context, "disks") ?? "", problems),
    unitBytes,
    minFreeBytes: readMinFree(textParameter(context, "min_disk_free"), unitBytes, problems),
  };
  return settingsUnlessRefused(settings, reading);
}

function readUnit(text: string, problems: string[]): number {
  const bytes = UNIT_BYTES.get(text.toUpperCase());
  if (bytes === undefined) problems.push(`disk_unit "${text}": expected B, K, M, G, T or P`);
  return bytes ?? 1;
}

function parseDisks(text: string, problems: string[]): readonly WantedDisk[] {
  const paths = [...new Set(text.split(/\s+/).filter((word) => word !== ""))];
  if (paths.length > DISKS_MAX) {
    problems.push(`disks of ${paths.length} paths: expected at most ${DISKS_MAX}`);
  }
  for (const path of paths) {
    if (!DISK.test(path)) problems.push(`disks "${path}": expected a full path, such as /var/log`);
  }
  const others = paths.filter((path) => path !== "/").map((path) => describeDisk(path));
  return [{ path: "/", attribute: "root_free" }, ...others];
}

function describeDisk(path: string): WantedDisk {
  const name = path.replace(/^\/+/, "").replaceAll("/", "_");
  return { path, attribute: `${name}_free` };
}

function readMinFree(text: string | null, unitBytes: number, problems: string[]): number | null {
  if (text === null) return null;
  const [, number, unit = ""] = /^([0-9]{1,15}(?:\.[0-9]{1,3})?) *([a-z]?)$/i.exec(text) ?? [];
  const bytes = unit === "" ? unitBytes : UNIT_BYTES.get(unit.toUpperCase());
  if (number !== undefined && bytes !== undefined) return Number(number) * bytes;
  problems.push(`min_disk_free "${text}": expected a size such as 2, 2G or 500M`);
  return null;
}
