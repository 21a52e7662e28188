/** Clients that only connect: many that stay idle, and a stream of new ones. */
import { once } from "node:events";
import type { Lab } from "../index.ts";

/** Connects every 5 ms until its input ends, then waits for all of them and prints the counts. */
const KNOCKING = `
  const counts = { made: 0, refused: 0, held: 0, longestMs: 0 };
  const timer = setInterval(() => {
    for (const host of process.argv.slice(1)) {
      const at = performance.now();
      const socket = require("node:net").connect(80, host, () => {
        const ms = Math.round(performance.now() - at);
        counts.longestMs = Math.max(counts.longestMs, ms);
        if (ms >= 900) counts.held++;
        if (++counts.made === 1) console.log("begun");
        socket.destroy();
      }).on("error", ({ code }) => { if (code === "ECONNREFUSED") counts.refused++; });
    }
  }, 5);
  process.stdin.on("end", () => clearInterval(timer)).resume();
  process.on("exit", () => console.log(JSON.stringify(counts)));`;

const IDLE = `(async () => {
  const [net, port] = [require("node:net"), Number(process.argv[2])];
  for (const [host, count] of Object.entries(JSON.parse(process.argv[1]))) {
    for (let made = 0; made < count; made++) {
      await new Promise((resolve) => net.connect(port, host, resolve).on("error", () => {}));
    }
  }
  console.log("open");
})()`;

type WithClient<Call extends keyof Lab["client"]> = { readonly client: Pick<Lab["client"], Call> };

/** The new connections of some time. `held`: those that had to ask again. */
export interface Knocks {
  readonly made: number;
  readonly refused: number;
  readonly held: number;
  readonly longestMs: number;
}

/** Connects to port 80 of each address every 5 ms, while `work` runs. */
export async function knockAll(
  { client }: WithClient<"spawn">,
  addresses: readonly string[],
  work: () => Promise<unknown>,
): Promise<Knocks> {
  const child = client.spawn(process.execPath, ["-e", KNOCKING, ...addresses]);
  let said = "";
  const closed = once(child, "close");
  child.stdout?.on("data", (bytes: Buffer) => {
    said += bytes.toString();
  });
  await once(child.stdout ?? child, "data");
  await work().finally(() => child.stdin?.end());
  await closed;
  return JSON.parse(said.slice(said.indexOf("{")));
}

/** Opens so many connections to a port of each address. They say nothing; the caller ends them. */
export async function openIdle(
  { client }: WithClient<"spawn">,
  counts: Readonly<Record<string, number>>,
  port = 80,
) {
  const line = 'ulimit -n "$(ulimit -Hn)"; exec "$@"';
  const words = [process.execPath, "-e", IDLE, JSON.stringify(counts), String(port)];
  const child = client.spawn("sh", ["-c", line, "sh", ...words]);
  await once(child.stdout ?? child, "data");
  return child;
}

/** The connections to a port that the client's kernel takes for open. */
export async function countIdle({ client }: WithClient<"run">, port = 80): Promise<number> {
  const line = `ss -Htn state established dport = ${port} | wc -l`;
  return Number((await client.run("sh", ["-c", line])).stdout);
}
