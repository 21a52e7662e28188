/**
 * A watchdog goes on while an agent is restarted. If the next one is not to use it, it has to be
 * stopped anyway: so its name is kept for as long as it runs, in a folder that a boot clears.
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
    // The folder takes nothing: the mark is needed only when the next agent is told to use no
    // watchdog.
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
