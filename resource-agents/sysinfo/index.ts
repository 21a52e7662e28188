/** ocf:pacemaker:SysInfo, see README.md of this folder. */

import { readFile } from "node:fs/promises";
import { cpus, loadavg, machine, release, type } from "node:os";
import { OCF_STATUS } from "../../base/index.ts";
import type { ResourceAgent, ResourceAgentContext, ResourceAgentResult } from "../contract.ts";
import { failed, isDone, SUCCEEDED } from "../contract.ts";
import { readMemory } from "../host-checks/index.ts";
import { describeResult, writeAttributes } from "../node-attributes.ts";
import { withSettings } from "../server-process/read-parameters.ts";
import { type StateFile, stateFile } from "../state-file.ts";
import { SYS_INFO_METADATA, SYS_INFO_RELOADABLE } from "./metadata.ts";
import { readSysInfoSettings, type SysInfoSettings, type WantedDisk } from "./settings.ts";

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
