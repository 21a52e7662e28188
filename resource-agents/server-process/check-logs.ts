import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { type Obstacle, type ResourceAgentContext, warns } from "../contract.ts";
import type { ServerProcess } from "./processes/find-processes.ts";

/** Flags of an open file in /proc, in octal: logs are opened for writing and for appending. */
const WRITES = 0o1;
const APPENDS = 0o2000;
const DELETED = / \(deleted\)$/;
/**
 * The suffix that logrotate adds to a name: `.1` or `-20261224`, at the end or before the
 * extension.
 */
const ROTATED = /(?:\.\d+|-\d{8,})(?=(?:\.[a-z]+)?$)/;

/**
 * Finds the logs that were rotated without a signal to the server, which still writes to the old
 * files: the new ones stay empty, and a deleted one fills the disk unseen. `server` is null when it
 * is stopped.
 */
export function checkLogs(
  { resource }: Pick<ResourceAgentContext, "resource">,
  server: ServerProcess | null,
): Obstacle[] {
  const rotated = server === null ? [] : findRotated(listLogs(`/proc/${server.pid}`));
  return rotated.slice(0, 1).map((path) => {
    const more = rotated.length > 1 ? ` (and ${rotated.length - 1} more)` : "";
    const found = "renamed or deleted, and the server still writes to the old file";
    const problem = `log "${path}"${more}: ${found}`;
    return warns(problem, `lbctl resource reload ${resource}`);
  });
}

/** The names that logs had before they were rotated, by the names of the files that are open. */
export function findRotated(
  open: readonly string[],
  exists: (path: string) => boolean = existsSync,
): readonly string[] {
  const former = open.flatMap((path) => {
    const name = path.replace(DELETED, "").replace(ROTATED, "");
    // If the server has both names open, the suffix is part of that log's real name.
    return name !== path && !open.includes(name) && (DELETED.test(path) || exists(name))
      ? [name]
      : [];
  });
  return [...new Set(former)].sort();
}

function listLogs(process: string): readonly string[] {
  try {
    return readdirSync(`${process}/fd`).flatMap((fd) => {
      const path = readlinkSync(`${process}/fd/${fd}`);
      if (!path.startsWith("/") || path.startsWith("/dev/")) return [];
      const info = readFileSync(`${process}/fdinfo/${fd}`, "utf8");
      const flags = Number.parseInt(/^flags:\s*(\d+)/m.exec(info)?.[1] ?? "", 8);
      return (flags & WRITES) !== 0 && (flags & APPENDS) !== 0 ? [path] : [];
    });
  } catch {
    return []; // The process has ended or closed a file meanwhile; the next check tries again.
  }
}
