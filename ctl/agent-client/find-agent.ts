import { probeSocket } from "../../proto/probe-socket.ts";
import { readingSocket } from "../../proto/socket-owners.ts";

/** A socket of the agent, and what `probeSocket` says of it. */
export interface FoundAgent {
  readonly socketPath: string;
  readonly state: string;
}

/**
 * The agent socket that this user may use: the socket for everything, or the one for readers. An
 * agent of the first release has no other one.
 */
export async function findAgent(socketPath: string): Promise<FoundAgent> {
  const state = await probeSocket(socketPath);
  if (state !== "EACCES") return { socketPath, state };
  const forReaders = readingSocket(socketPath);
  const isReader = (await probeSocket(forReaders)) === "answers";
  return isReader ? { socketPath: forReaders, state: "answers" } : { socketPath, state };
}
