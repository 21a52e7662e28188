import { Socket } from "node:net";

/** Opens standard output so that a stalled reader never blocks this process. */
export function openOutput(): Socket {
  const output = new Socket({ fd: 1, readable: false, writable: true });
  output.on("error", () => {}); // The reader has gone: standard input ends too.
  return output;
}
