/** The agent's two sockets, and the groups that may connect to them. Root may use both. */
import { dirname, join } from "node:path";

/** The group of `agent.sock`, whose members may use every call. */
export const CHANGING_GROUP = "haadmin";
/** The group of `read.sock`, whose members may only read. */
export const READING_GROUP = "haclient";

/** The path of the read-only socket, which lies beside the main one. */
export function readingSocket(socketPath: string): string {
  return join(dirname(socketPath), "read.sock");
}
