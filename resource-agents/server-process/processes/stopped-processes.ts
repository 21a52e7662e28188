import { readText } from "../../host-checks/index.ts";
import type { ServerProcess } from "./find-processes.ts";

/** The state of a process or thread by its folder in /proc, such as `S`; "" when it has ended. */
export function readState(folder: string): string {
  const stat = readText(`${folder}/stat`);
  return stat.charAt(stat.lastIndexOf(")") + 2);
}

/**
 * True for a process that is stopped (SIGSTOP). Until it is continued it reacts only to SIGKILL, so
 * asking it to end or waiting for it is pointless.
 */
export function isStopped({ pid }: Pick<ServerProcess, "pid">): boolean {
  return readState(`/proc/${pid}`) === "T";
}
