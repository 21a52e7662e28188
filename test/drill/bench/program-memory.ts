/** The memory of single programs on the hosts of a lab. */
import { join } from "node:path";
import { readText } from "../../../linux/host-checks/read-files.ts";
import { type Host, type Lab, repositoryRoot } from "../../lab/index.ts";
import { must } from "../../lab/pair/pair.ts";

const LOOK_EVERY_MS = 100;
const PROGRAM = /\/(lbctl|lb-agent|lb-deploy|lb-site)\.cjs\b/;

/** The agent's heap after a full collection, with its compiled code. */
export async function readLiveHeapMib(host: Host): Promise<number> {
  const agents = host.processes().filter(({ command }) => command[1]?.endsWith("/lb-agent.cjs"));
  for (const { pid } of agents) process.kill(pid, "SIGUSR1"); // Opens its inspector.
  const program = join(repositoryRoot(), "test/drill/bench/live-heap.mjs");
  return (
    Number(await must(host, `node --no-warnings --experimental-websocket ${program}`)) / 2 ** 20
  );
}

/** The largest resident size that each program has reached by the end of the work, in MiB. */
export async function measurePeaks(
  lab: Lab,
  work: () => Promise<unknown>,
): Promise<ReadonlyMap<string, number>> {
  const peaks = new Map<string, number>();
  const timer = setInterval(() => {
    for (const { pid, command } of lab.hosts.flatMap((host) => host.processes())) {
      const name = PROGRAM.exec(command.join(" "))?.[1];
      if (name === undefined) continue;
      const kib = Number(/^VmHWM:\s+(\d+)/m.exec(readText(`/proc/${pid}/status`))?.[1] ?? 0);
      peaks.set(name, Math.max(peaks.get(name) ?? 0, kib / 1024));
    }
  }, LOOK_EVERY_MS);
  try {
    await work();
  } finally {
    clearInterval(timer);
  }
  return peaks;
}
