/** Whether a socket of the agent answers, and who may use it. */
import { createConnection } from "node:net";
import { dirname, join } from "node:path";

/**
 * Finds out whether a process listens on a unix socket: `answers`, or the error code of the attempt
 * (`ENOENT`: no such file, `ECONNREFUSED`: left behind by a process that is gone, `EACCES`: not
 * permitted).
 */
export function probeSocket(path: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = createConnection(path);
    socket.once("connect", () => {
      socket.destroy();
      resolve("answers");
    });
    socket.once("error", (error) => {
      resolve("code" in error && typeof error.code === "string" ? error.code : error.message);
    });
  });
}

// The agent's two sockets, and the groups that may connect to them. Root may use both.

/** The group of `agent.sock`, whose members may use every call. */
export const CHANGING_GROUP = "haadmin";
/** The group of `read.sock`, whose members may only read. */
export const READING_GROUP = "haclient";

/** The path of the read-only socket, which lies beside the main one. */
export function readingSocket(socketPath: string): string {
  return join(dirname(socketPath), "read.sock");
}
