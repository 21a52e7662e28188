/** The kernel's part in a trial of forwarding (docs/develop/ownership.md#an-early-takeover). */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { groupBy } from "../../../base/index.ts";
import {
  counterOf,
  familyOf,
  LOOPBACK,
  loadTable,
  type NftRunner,
  type Ruleset,
  readCounters,
  removeTable,
  renderTrialCounters,
  renderTrialSender,
  type TrialPath,
  trialTable,
} from "../../../linux/nft/index.ts";

/** Enough for a link that loses a fifth of its frames. */
const PACKETS = 5;
const PACKET_GAP_MS = 10;

/** Sends trial packets to the owner of these addresses. Throws if that cannot be done. */
export async function sendTrialPackets(nft: NftRunner, paths: readonly TrialPath[]): Promise<void> {
  const sending = paths.map((path) => {
    const family = familyOf(path.ip);
    const socket = createSocket(family === "ip" ? "udp4" : "udp6");
    return { ...path, socket, loopback: LOOPBACK[family] };
  });
  try {
    await Promise.all(sending.map((one) => once(one.socket.bind(0, one.loopback), "listening")));
    const withPorts = sending.map((one) => ({ ...one, port: one.socket.address().port }));
    await withTables(nft, byFamily(withPorts).map(renderTrialSender), async () => {
      for (let sent = 0; sent < PACKETS; sent++) {
        await Promise.all(withPorts.map(sendToSelf));
        await sleep(PACKET_GAP_MS);
      }
    });
  } finally {
    for (const { socket } of sending) socket.close();
  }
}

/**
 * Counts while the other host sends, and returns the addresses whose packets have arrived. Throws
 * if they cannot be counted.
 */
export function listArrived(
  nft: NftRunner,
  paths: readonly TrialPath[],
  letPeerSend: () => Promise<void>,
): Promise<readonly string[]> {
  return withTables(nft, byFamily(paths).map(renderTrialCounters), async () => {
    await letPeerSend();
    const tables = await readCounters(nft);
    if (tables === null) throw new Error("nft does not list the counters");
    const countOf = (ip: string): number =>
      tables.get(trialTable("arrived", familyOf(ip)))?.get(counterOf(ip)) ?? 0;
    return paths.map(({ ip }) => ip).filter((ip) => countOf(ip) > 0);
  });
}

function byFamily<Path extends TrialPath>(paths: readonly Path[]): (readonly Path[])[] {
  return [...groupBy(paths, ({ ip }) => familyOf(ip)).values()];
}

function sendToSelf(to: { socket: Socket; port: number; loopback: string }): Promise<void> {
  return new Promise((resolve, reject) => {
    to.socket.send("lb-cluster", to.port, to.loopback, (error) =>
      error ? reject(error) : resolve(),
    );
  });
}

async function withTables<Result>(
  nft: NftRunner,
  rulesets: readonly Ruleset[],
  use: () => Promise<Result>,
): Promise<Result> {
  try {
    const problems = await Promise.all(rulesets.map((one) => loadTable(nft, one)));
    const problem = problems.find((one) => one !== null);
    if (problem !== undefined) throw new Error(problem);
    return await use();
  } finally {
    // A table that stays matches no other packets, and the next trial replaces it.
    await Promise.all(rulesets.map(({ table }) => removeTable(nft, table)));
  }
}
