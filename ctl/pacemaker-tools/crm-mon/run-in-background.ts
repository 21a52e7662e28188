/** `crm_mon -d`: a process that outlives the command, and its pid file. */

import { readFileSync, writeFileSync } from "node:fs";
import { CtlError } from "../../ctl-error.ts";
import { startNode } from "../../host/child-processes.ts";
import { STATUS } from "../tool.ts";

/** Environment variable of the background process: its start time in wall-clock milliseconds. */
const MARK = "LBCTL_IN_BACKGROUND";

export function isInBackground(): boolean {
  return process.env[MARK] !== undefined;
}

/** The time at which the command was typed, also in its background process. */
export function startedAtMs(): number {
  return Number(process.env[MARK] ?? Date.now());
}

/**
 * Starts this command line again as a detached process named crm_mon, the name that Pacemaker's
 * ClusterMon agent looks for. Throws `CtlError` if the pid file names a running crm_mon.
 */
export function startInBackground(pidFile: string | undefined): void {
  const other = pidFile === undefined ? null : readRunning(pidFile);
  if (other !== null) {
    throw new CtlError(STATUS.error, `already running [pid ${other} in ${pidFile}]`);
  }
  const child = startNode(process.argv.slice(1), {
    argv0: "crm_mon",
    env: { ...process.env, [MARK]: String(startedAtMs()) },
  });
  if (pidFile !== undefined) writeFileSync(pidFile, `${child.pid}\n`);
}

/** The pid in the file, if it belongs to a running crm_mon. */
function readRunning(pidFile: string): number | null {
  try {
    const pid = Number(readFileSync(pidFile, "utf8"));
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").startsWith("crm_mon") ? pid : null;
  } catch {
    return null; // There is no such file, or no such process.
  }
}
