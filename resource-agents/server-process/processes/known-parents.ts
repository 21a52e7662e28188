import {
  type RunningProcess,
  readProcess,
  type ServerProcess,
  type ServerProcesses,
} from "./find-processes.ts";

const REMEMBERED_MAX = 64;

/** The parent process of each server, as it was found last. */
const parents = new Map<string, ServerProcess>();

export interface ParentSearch {
  /** Distinguishes this server from the others of its kind. */
  readonly key: string;
  readonly binary: string;
  readonly isOwn: (process: RunningProcess) => boolean;
  /** Looks through all processes of the host. */
  readonly search: () => ServerProcesses;
}

/**
 * Finds the live parent process or, if there is none, its leftovers. A parent that is the same as
 * last time is found in microseconds, and `others` is then empty; otherwise all processes of the
 * host are searched. The PID file is not used: it may be deleted, foreign, or elsewhere after a
 * change of the configuration.
 */
export function findKnownParent({ key, binary, isOwn, search }: ParentSearch): ServerProcesses {
  const known = parents.get(key);
  if (known !== undefined) {
    const same = readProcess(known.pid, binary);
    if (same !== null && same.startTicks === known.startTicks) {
      // A parent that re-executes itself has an empty command line for a moment.
      if (isOwn(same) || same.args.every((word) => word === ""))
        return { parent: same, others: [] };
    }
  }
  const found = search();
  // A parent that was killed stays remembered: its workers are identified by its group.
  if (found.parent !== null) {
    if (parents.size >= REMEMBERED_MAX) parents.clear();
    parents.set(key, found.parent);
  }
  return found;
}

/** The id of the parent that was found last, alive or not; null when none was found. */
export function lastParentId(key: string): number | null {
  return parents.get(key)?.pid ?? null;
}
