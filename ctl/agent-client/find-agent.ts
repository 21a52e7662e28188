import { probeSocket } from "../../proto/probe-socket.ts";
import { readingSocket } from "../../proto/socket-owners.ts";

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
