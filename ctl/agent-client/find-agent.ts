import { probeSocket } from "../../proto/probe-socket.ts";
import { readingSocket } from "../../proto/socket-owners.ts";
import { type CtlError, EXIT, NoAccessError, unreachable } from "../ctl-error.ts";
import { hasCluster, WAY_INTO_CLUSTER } from "../host/cluster-texts.ts";
import type { Paths } from "../paths.ts";
import { PROGRAM } from "../program-name.ts";
import { mayNotRead } from "./may-not.ts";

/** A socket of the agent, with the result of `probeSocket`. */
export interface FoundAgent {
  readonly socketPath: string;
  readonly state: string;
}

/**
 * The agent socket that this user may use: the main one, or else the read-only one. An agent of the
 * first release has only the main one.
 */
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
export function noAgent({ etc, socket: socketPath }: Paths, state: string): CtlError {
  const start = `start it with "${PROGRAM} cluster start"`;
  if (state === "ENOENT" && !hasCluster(etc)) {
    return unreachable(`no lb-agent on this host, which is not in a cluster; ${WAY_INTO_CLUSTER}`);
  }
  switch (state) {
    case "ENOENT":
      return unreachable(`no lb-agent on this host: ${socketPath} does not exist; ${start}`);
    case "ECONNREFUSED":
      return unreachable(`no lb-agent on this host: no answer on ${socketPath}; ${start}`);
    case "EACCES":
    case "EPERM":
      return new NoAccessError(EXIT.unreachable, mayNotRead(socketPath));
    default:
      return unreachable(`no connection to lb-agent: ${socketPath}: ${state}`);
  }
}
