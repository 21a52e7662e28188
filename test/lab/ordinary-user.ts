import { existsSync, readFileSync } from "node:fs";

/** A kernel without user namespaces lacks it. */
const UID_MAP = "/proc/self/uid_map";

/**
 * The machine's id of the user who is root here only by `unshare --map-root-user`; undefined for
 * anybody else. Such a user namespace has one user and one group, which no server can leave.
 */
export function ordinaryUser(): number | undefined {
  if (!existsSync(UID_MAP)) return undefined;
  const [, id] = /^\s*0\s+(\d+)\s+1\s*$/.exec(readFileSync(UID_MAP, "utf8")) ?? [];
  return id === undefined ? undefined : Number(id);
}

/** An `nsenter` command line of the lab as a person types it, outside of the lab's process. */
export function typedOutside([nsenter, ...words]: readonly string[]): string {
  const user = ordinaryUser() === undefined ? [] : ["-U", "--preserve-credentials"];
  return [nsenter, ...user, ...words].join(" ");
}
