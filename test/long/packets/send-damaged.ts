// Sends damaged datagrams to a pair; runs in the network of the lab's client. One line of JSON on
// standard input says what.
import { createSocket } from "node:dgram";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { DamagedPackets, type Target } from "./damaged-packets.ts";

/** What is sent, and to whom. */
export interface Flood extends Target {
  readonly seed: number;
  readonly count: number;
  readonly addresses: readonly string[];
  /** That of the tokens; messages take the next one. */
  readonly port: number;
}

/** So many to each port at once, then a pause: a pair can read as fast as that. */
const AT_ONCE = 25;
const PAUSE_MS = 5;

async function main(): Promise<void> {
  const flood: Flood = JSON.parse(await text(process.stdin));
  const socket = createSocket("udp4");
  const kinds = (["token", "message"] as const).map((kind, index) => ({
    packets: new DamagedPackets(flood.seed, kind, flood),
    port: flood.port + index,
  }));
  const targets = flood.addresses.flatMap((address) => kinds.map((kind) => ({ ...kind, address })));
  const sendRound = (): readonly Promise<void>[] =>
    targets.map(
      ({ packets, port, address }) =>
        new Promise((resolve) => {
          socket.send(packets.next().bytes, port, address, () => resolve());
        }),
    );
  for (let sent = 0; sent < flood.count; sent += AT_ONCE * targets.length) {
    await Promise.all(Array.from({ length: AT_ONCE }, sendRound).flat());
    await pause(PAUSE_MS);
  }
  socket.close();
}

await main();
