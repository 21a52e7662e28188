/** The watchdogs in `cluster.yaml`: `watchdog`, in the words of `lbctl stonith watchdog enable`. */
import type { Problem, WatchdogConfig } from "../../core/model/index.ts";
import { FileCheck } from "./file-check.ts";

export const WATCHDOG_FIELDS = ["device", "timeout_s"] as const;

/** Bounds of the timeout, in seconds: an agent that is restarted has to be back before it ends. */
const TIMEOUT_BOUNDS_S = [5, 600] as const;

/** Checks the fields of a watchdog that were given on a command line. */
export function checkWatchdog(
  fields: Readonly<Record<string, unknown>>,
): WatchdogConfig | readonly Problem[] {
  const check = new FileCheck();
  const watchdog = parseWatchdog(check, fields);
  return watchdog === null || check.problems.length > 0 ? check.problems : watchdog;
}

/** Reads `watchdog`; null when it is absent. Problems are recorded in `check`. */
export function parseWatchdog(check: FileCheck, value: unknown): WatchdogConfig | null {
  if (value === undefined) return null;
  const fields = check.fields("watchdog", value, WATCHDOG_FIELDS);
  const device = check.text("watchdog.device", fields["device"]);
  if (device !== "" && !device.startsWith("/")) {
    check.refuse("watchdog.device", device, "must be an absolute path such as /dev/watchdog");
  }
  const given = fields["timeout_s"];
  const timeoutS =
    given === undefined ? null : check.integer("watchdog.timeout_s", given, TIMEOUT_BOUNDS_S);
  return { device, timeoutMs: timeoutS === null ? null : timeoutS * 1000 };
}

export function renderWatchdog({ device, timeoutMs }: WatchdogConfig): readonly string[] {
  return [
    "# What resets a host that cannot stop its resources, where stonith-watchdog-timeout is set.",
    "watchdog:",
    `  device: ${JSON.stringify(device)}`,
    ...(timeoutMs === null ? [] : [`  timeout_s: ${timeoutMs / 1000}`]),
  ];
}
