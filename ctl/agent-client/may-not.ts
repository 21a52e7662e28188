/** Messages about missing permissions: which group is needed, and how to join it. */
import { readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { CHANGING_GROUP, READING_GROUP } from "../../proto/socket-owners.ts";

/** The message for a user who may only read. */
export function mayNotChange(): string {
  const how = howToJoin(CHANGING_GROUP);
  return `no permission: only root and members of the group ${CHANGING_GROUP} may do this; ${how}`;
}

/** The message for a user who may not even read. */
export function mayNotRead(socketPath: string): string {
  const groups = `${READING_GROUP} reads, ${CHANGING_GROUP} changes`;
  const how = howToJoin(READING_GROUP);
  return `no permission for ${socketPath}: run as root or join a group (${groups}); ${how}`;
}

function howToJoin(group: string): string {
  const user = userName();
  // People forget that a new group only applies from the next login.
  if (isListed(user, group)) return `${user} is in ${group} now: log in again`;
  return `as root: usermod -aG ${group} ${user}, then log in again`;
}

function isListed(user: string, group: string): boolean {
  try {
    const lines = readFileSync("/etc/group", "utf8").split("\n");
    const members = lines.find((line) => line.startsWith(`${group}:`))?.split(":")[3] ?? "";
    return members.split(",").includes(user);
  } catch {
    return false;
  }
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return "USER"; // Without an entry in the user database.
  }
}
