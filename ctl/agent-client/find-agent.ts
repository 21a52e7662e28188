/** Finds the agent of this host, or says why it cannot be asked. */

import { readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { CHANGING_GROUP, probeSocket, READING_GROUP, readingSocket } from "../../proto/sockets.ts";
import { type CtlError, EXIT, NoAccessError, unreachable } from "../ctl-error.ts";
import { adviseWayIn, hasCluster } from "../host/cluster-texts.ts";
import { withHeld } from "../host/held-addresses.ts";
import type { Paths } from "../paths.ts";
import { PROGRAM } from "../program-name.ts";

/** A socket of the agent, with the result of `probeSocket`. */
export interface FoundAgent {
  readonly socketPath: string;
  readonly state: string;
}

/** The agent socket that this user may use: the main one, or else the read-only one. */
export async function findAgent(socketPath: string): Promise<FoundAgent> {
  const state = await probeSocket(socketPath);
  if (state !== "EACCES") return { socketPath, state };
  const forReaders = readingSocket(socketPath);
  const isReader = (await probeSocket(forReaders)) === "answers";
  return isReader ? { socketPath: forReaders, state: "answers" } : { socketPath, state };
}

/**
 * The refusal of a command that needs the agent, by the state of its socket. On a host without a
 * cluster, the hint is to set one up, because the agent cannot start there.
 */
export function noAgent(paths: Paths, state: string): CtlError {
  const { etc, socket: socketPath } = paths;
  const start = `start it with "${PROGRAM} cluster start"`;
  if (state === "ENOENT" && !hasCluster(etc)) {
    return unreachable(`no lb-agent on this host, which is not in a cluster; ${adviseWayIn()}`);
  }
  switch (state) {
    case "ENOENT":
      return unreachable(
        withHeld(`no lb-agent on this host: ${socketPath} does not exist; ${start}`, paths),
      );
    case "ECONNREFUSED":
      return unreachable(
        withHeld(`no lb-agent on this host: no answer on ${socketPath}; ${start}`, paths),
      );
    case "EACCES":
    case "EPERM":
      return new NoAccessError(EXIT.unreachable, mayNotRead(socketPath));
    default:
      return unreachable(`no connection to lb-agent: ${socketPath}: ${state}`);
  }
}

// Messages about missing permissions: which group is needed, and how to join it.

/** The message for a user who may only read. */
export function mayNotChange(): string {
  const how = howToJoin(CHANGING_GROUP);
  return `no permission: only root and members of the group ${CHANGING_GROUP} may do this; ${how}`;
}

/** The message for a user who may not even read. */
function mayNotRead(socketPath: string): string {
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
