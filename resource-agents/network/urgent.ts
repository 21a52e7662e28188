import type { ChildProcess } from "node:child_process";
import { getPriority, setPriority } from "node:os";

/** Priority above the usual work of a busy host: a takeover is little work that must not wait. */
const NICENESS = -10;

/** Raises the scheduling priority of a process. False: not permitted, or it is gone. */
export function makeUrgent({ pid }: Pick<ChildProcess, "pid">): boolean {
  if (pid === undefined) return false;
  try {
    if (getPriority(pid) > NICENESS) setPriority(pid, NICENESS);
    return true;
  } catch {
    return false;
  }
}
