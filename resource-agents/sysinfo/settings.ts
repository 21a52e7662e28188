import { textParameter } from "../contract.ts";
import {
  checkStatePath,
  type ParameterSource,
  type Reading,
  type SettingsResult,
  settingsUnlessRefused,
} from "../server-process/read-parameters.ts";

const DISKS_MAX = 32;
/** A full path with only slashes, which become `_`, and characters valid in attribute names. */
const DISK = /^\/[A-Za-z0-9_./-]*$/;
const UNIT_BYTES: ReadonlyMap<string, number> = new Map(
  ["B", "K", "M", "G", "T", "P"].map((unit, power) => [unit, 1024 ** power] as const),
);

/** A disk to measure, and the attribute that records its free space. */
export interface WantedDisk {
  readonly path: string;
  readonly attribute: string;
}

/** The parameters, checked. */
export interface SysInfoSettings {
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
    disks: readDisks(textParameter(context, "disks") ?? "", problems),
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

function readDisks(text: string, problems: string[]): readonly WantedDisk[] {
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
