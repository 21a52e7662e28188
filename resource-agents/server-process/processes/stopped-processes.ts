import { readText } from "../../host-checks/index.ts";
import type { ServerProcess } from "./find-processes.ts";

/** The state of a process or thread by its folder in /proc, such as `S`; "" when it has ended. */
export function readState(folder: string): string {
  const stat = readText(`${folder}/stat`);
  return stat.charAt(stat.lastIndexOf(")") + 2);
}

/**
 * True for a process that somebody has stopped (SIGSTOP): until it is told to go on it takes no
 * signal but SIGKILL, so that there is nothing to ask of it and nothing to wait for.
 */
export function isStopped({ pid }: Pick<ServerProcess, "pid">): boolean {
  return readState(`/proc/${pid}`) === "T";
}
