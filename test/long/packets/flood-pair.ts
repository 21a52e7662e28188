import assert from "node:assert/strict";
import type { Host } from "../../lab/index.ts";
import { formGuidePair, must, openPair, type Pair, statusOf } from "../../lab/pair/pair.ts";
import type { Flood } from "./send-damaged.ts";

const PORT = 5405;
/** Memory that a garbage collector has not come to yet. */
const GROWTH_MAX_KIB = 32_768;
const WARM_UP_COUNT = 50_000;
const SEND_LIMIT_MS = 3_600_000;

/** Memory in KiB of each process of the agents, by host and pid. */
type Memory = ReadonlyMap<string, number>;

/**
 * Sends so many damaged datagrams to a pair that serves. Throws when its ring, a process, or the
 * place of a resource changes, or when its memory grows. Returns the largest growth in KiB.
 */
export async function floodPair(how: {
  readonly seed: number;
  readonly count: number;
}): Promise<number> {
  const pair = await openPair();
  try {
    await formGuidePair(pair);
    // What grows once, such as compiled code and buffers, grows now.
    await send(pair, { ...how, count: Math.min(how.count, WARM_UP_COUNT) });
    const [state, memory] = [await stateOf(pair), await memoryOf(pair)];
    await send(pair, { ...how, seed: how.seed + 1 });
    assert.deepEqual(await stateOf(pair), state);
    for (const host of pair.lab.hosts) {
      const { counters } = await statusOf(host);
      for (const name of ["wrongKey", "messages.wrongKey"]) {
        assert.ok((counters[name] ?? 0) > 0, `${host.name} has refused none of ${name}`);
      }
    }
    const after = await memoryOf(pair);
    assert.deepEqual([...after.keys()], [...memory.keys()], "the same processes");
    const growth = Math.max(...[...after].map(([name, kib]) => kib - (memory.get(name) ?? 0)));
    assert.ok(growth <= GROWTH_MAX_KIB, `memory grew by ${growth} KiB, at most ${GROWTH_MAX_KIB}`);
    return growth;
  } finally {
    await pair.lab.close();
  }
}

/** With another key than the pair's: who has the right one could do anything. */
async function send(
  { lab }: Pair,
  { seed, count }: { readonly seed: number; readonly count: number },
): Promise<void> {
  const addresses = ["192.168.33.18", "192.168.33.19"];
  const target = { authkeyHex: "ef".repeat(32), clusterName: "webcluster" };
  const flood: Flood = { ...target, seed, count, addresses, port: PORT };
  const args = ["--import=./scripts/typescript.mjs", "test/long/packets/send-damaged.ts"];
  const input = JSON.stringify(flood);
  const { status, stderr } = await lab.client.run("node", args, {
    input,
    timeoutMs: SEND_LIMIT_MS,
  });
  assert.equal(status, 0, stderr);
}

async function stateOf({ lab }: Pair): Promise<unknown> {
  return Promise.all(
    lab.hosts.map(async (host) => {
      const { ring, resources } = await statusOf(host);
      return { ring, places: resources.map(({ id, role, nodes }) => ({ id, role, nodes })) };
    }),
  );
}

async function memoryOf({ lab }: Pair): Promise<Memory> {
  const read = async (host: Host): Promise<readonly (readonly [string, number])[]> => {
    const line = "grep VmRSS $(pgrep -f 'lb-(agent|heartbeat).cjs' | sed 's|.*|/proc/&/status|')";
    const text = await must(host, line);
    return [...text.matchAll(/\/proc\/(\d+)\/status:VmRSS:\s+(\d+) kB/g)].map(
      ([, pid, kib]) => [`${host.name} ${pid}`, Number(kib)] as const,
    );
  };
  const memory = new Map((await Promise.all(lab.hosts.map(read))).flat());
  assert.equal(memory.size, 4, "an agent and its heartbeat process on each host");
  return memory;
}
