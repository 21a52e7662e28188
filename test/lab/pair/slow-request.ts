import { FIXED_PORT_FIRST } from "../client.ts";
import { VIRTUAL_IP } from "../index.ts";
import { type Pair, untilTrue } from "./pair.ts";

/** Begins a request, says so, and ends it when a line comes in; prints the whole answer. */
const SLOW_CLIENT = `
  const to = { port: 80, host: process.argv[1], localPort: Number(process.argv[2]) };
  const socket = require("node:net").connect(to, () => {
    socket.write("GET / HTTP/1.1\\r\\nHost: x\\r\\n");
    setTimeout(() => console.log("begun"), 100);
  });
  let answer = "";
  socket.on("data", (data) => { answer += data; });
  socket.on("error", (error) => { console.log("error " + error.code); process.exit(1); });
  socket.on("end", () => { console.log(answer); process.exit(0); });
  process.stdin.once("data", () => socket.write("Connection: close\\r\\n\\r\\n"));
`;

/**
 * Below the ports that other clients get. A host that has one in TIME_WAIT does not reset a
 * connection that comes to it with the same, and each repeated packet prolongs that state.
 */
let nextPort = FIXED_PORT_FIRST;

/** A request that was begun; `finish` ends it and gives what came back. */
export async function beginRequest(
  { lab }: Pair,
  address = VIRTUAL_IP,
): Promise<{ readonly finish: () => Promise<string> }> {
  const child = lab.client.spawn("node", ["-e", SLOW_CLIENT, address, String(nextPort++)]);
  let said = "";
  child.stdout?.on("data", (data: Buffer) => {
    said += data.toString();
  });
  const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
  await untilTrue("a request has begun", () => said.includes("begun"));
  return {
    finish: async () => {
      child.stdin?.write("\n");
      await ended;
      return said.replace("begun", "").trim();
    },
  };
}
