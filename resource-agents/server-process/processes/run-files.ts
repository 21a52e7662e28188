/** The files of a running server: its PID file, and the folders that a boot empties. */

import { existsSync, mkdirSync, rmSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { messageOf } from "../../../base/index.ts";
import type { ResourceAgentContext } from "../../contract.ts";
import { readLink, readText, statOf } from "../../host-checks/index.ts";
import { isLiveId } from "./find-processes.ts";

/** Reads the process id in a PID file; null when there is none. */
export function readPidFile(path: string): number | null {
  const text = readText(path).trim();
  return /^[1-9][0-9]{0,8}$/.test(text) ? Number(text) : null;
}

/**
 * Removes the PID file before a start, when the server is known not to run. It would mislead
 * people, and httpd takes any live process in it for itself and refuses to start. An empty one,
 * which `nginx -t` leaves, has an SELinux label that the confined server may not write to.
 */
export function removeForeignPidFile({ log }: ResourceAgentContext, path: string): void {
  if (statOf(path)?.isFile() !== true) return;
  if (readPidFile(path) !== null)
    log(`pid file "${path}": names no process of this server, removed`);
  rmSync(path, { force: true });
}

/** Removes a PID file that names a dead process. One that names a live process is left alone. */
export function removeStalePidFile(path: string): void {
  const pid = readPidFile(path);
  if (pid !== null && !isLiveId(pid)) rmSync(path, { force: true });
}

/**
 * Makes a folder; true when it was missing. A failure is only logged. For a link, such as RHEL's
 * /etc/httpd/run, the target is made, because it is gone after a boot.
 */
export function makeFolder({ log }: ResourceAgentContext, path: string): boolean {
  try {
    const target = existsSync(path) ? null : readLink(path);
    const folder = target === null ? path : resolve(dirname(path), target);
    return mkdirSync(folder, { recursive: true, mode: 0o755 }) !== undefined;
  } catch (error) {
    log(`folder "${path}": ${messageOf(error)}`);
    return false;
  }
}
