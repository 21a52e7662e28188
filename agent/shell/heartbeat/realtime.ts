import { existsSync, writeFileSync } from "node:fs";
import { runAtOnce } from "../../../resource-agents/helper-process.ts";

const PRIORITY = "10";
const ROOT_CPU_GROUP = "/sys/fs/cgroup/cpu/cgroup.procs";

/** Scheduling of this process: `text` is `realtime`, or the reason why the priority was refused. */
export interface Scheduling {
  readonly isRealtime: boolean;
  readonly text: string;
}

/** Put in front of a program that is to run under the same priority. */
export const REALTIME_COMMAND: readonly string[] = ["chrt", "-r", PRIORITY];

/**
 * Asks for round-robin realtime priority for all threads of this process; its children do not
 * inherit it. Being refused is no error: the answer says why.
 */
export function requestRealtime(): Scheduling {
  const refusal = runChrt();
  // In a cgroup v1 cpu group without realtime budget even root is refused; the root group has one.
  if (refusal === null || (existsSync(ROOT_CPU_GROUP) && moveToRootGroup() && runChrt() === null)) {
    return { isRealtime: true, text: "realtime" };
  }
  return { isRealtime: false, text: refusal };
}

function runChrt(): string | null {
  return runAtOnce("chrt", ["-R", "-r", "-a", "-p", PRIORITY, String(process.pid)]);
}

function moveToRootGroup(): boolean {
  try {
    writeFileSync(ROOT_CPU_GROUP, String(process.pid));
    return true;
  } catch {
    return false; // Read-only, or not permitted: the refusal stands.
  }
}
