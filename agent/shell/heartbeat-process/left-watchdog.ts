/**
 * A watchdog keeps running while the agent is restarted. The next agent has to stop it if it is
 * configured not to use it. So the device's name is stored while it runs, in a folder that a reboot
 * clears.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterConfig, WatchdogFacts } from "../../core/model/index.ts";
import { stopWatchdog } from "../heartbeat/index.ts";

const NAME = "watchdog";

/** Notes that the watchdog is fed, or that it is not fed any more. */
export function markWatchdog(
  runFolder: string,
  { watchdog }: ClusterConfig,
  { timeoutMs }: WatchdogFacts,
): void {
  const path = join(runFolder, NAME);
  try {
    if (timeoutMs > 0 && watchdog !== undefined) writeFileSync(path, watchdog.device);
    else rmSync(path, { force: true });
  } catch {
    // The folder is not writable. The mark matters only if the next agent is configured without
    // this watchdog.
  }
}

/** Stops a watchdog that a former agent here has left running and that this one does not feed. */
export function stopLeftWatchdog(runFolder: string, { watchdog }: ClusterConfig): void {
  const path = join(runFolder, NAME);
  let device: string;
  try {
    device = readFileSync(path, "utf8");
  } catch {
    return; // None runs.
  }
  if (device === watchdog?.device) return;
  stopWatchdog(device);
  rmSync(path, { force: true });
}
