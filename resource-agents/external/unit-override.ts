/**
 * The settings under which the cluster runs a unit: systemd must not restart it by itself, because
 * the cluster would never hear of the failure, and must not stop it before the cluster's agent when
 * the host shuts down, because the address would still be there. A drop-in in /run says so while
 * the cluster runs the unit, and is gone after a boot.
 */

import { existsSync } from "node:fs";
import { mkdir, rm, rmdir, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { messageOf } from "../../base/index.ts";
import { overridePath, readText } from "../host-checks/index.ts";
import { type SystemctlContext, tellSystemd } from "./systemctl.ts";

/** The cluster's own unit, as its package names it. */
export const CLUSTER_UNIT = "lb-agent.service";

/** The drop-in's text. */
export function overrideText(unit: string): string {
  const lines = ["# Run by lb-cluster.", "[Unit]", `Before=${CLUSTER_UNIT}`];
  if (unit.endsWith(".service")) lines.push("[Service]", "Restart=no");
  return `${lines.join("\n")}\n`;
}

/** Puts the drop-in in place; null on success, also when it was there already. */
export async function putOverride(context: SystemctlContext, unit: string): Promise<string | null> {
  const path = overridePath(unit);
  const text = overrideText(unit);
  try {
    if (readText(path) === text) return null;
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  } catch (error) {
    return `drop-in "${path}": ${messageOf(error)}`;
  }
  return tellSystemd(context, ["daemon-reload"]);
}

/** Removes the drop-in, which returns the unit to systemd's control; null on success. */
export async function removeOverride(
  context: SystemctlContext,
  unit: string,
): Promise<string | null> {
  const path = overridePath(unit);
  if (!existsSync(path)) return null;
  try {
    await rm(path);
    await rmdir(dirname(path)).catch(() => {}); // Others may have drop-ins there.
  } catch (error) {
    return `drop-in "${path}": ${messageOf(error)}`;
  }
  return tellSystemd(context, ["daemon-reload"]);
}
