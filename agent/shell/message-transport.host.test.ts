import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { createSocket, type Socket } from "node:dgram";
import { EventEmitter, once } from "node:events";
import { suite, test } from "mocha";
import { EXAMPLE_CONFIG } from "../../test/support/agent/example-start.ts";
import type { MessagePacket } from "../core/model/index.ts";
import { createMessageCodec } from "../wire/index.ts";
import { openTransport } from "./message-transport.ts";

const ADDRESS = "127.0.0.1";
const AUTHKEYS = { authkeyHex: "ab".repeat(32), otherAuthkeyHex: null };
const PACKET: MessagePacket = {
  ring: { representative: 1, seq: 5 },
  fromIncarnation: "b2".repeat(8),
  toIncarnation: "a1".repeat(8),
  sequence: 0,
  ack: 0,
  ackMask: 0,
  fragmentIndex: 0,
  fragmentCount: 0,
  bytes: new Uint8Array(),
};

/** A packet as node `nodeId` would send it under this secret. */
function sealed(nodeId: number, { authkeyHex } = AUTHKEYS): Uint8Array {
  const fromIncarnation = `b${nodeId}`.repeat(8);
  const sender = { incarnation: fromIncarnation, nodeId };
  const secret = { ...AUTHKEYS, authkeyHex, clusterName: EXAMPLE_CONFIG.clusterName };
  return createMessageCodec(secret, sender).seal(0, { ...PACKET, fromIncarnation });
}

async function openSocket(): Promise<Socket> {
  const socket = createSocket("udp4");
  socket.bind({ address: ADDRESS });
  await once(socket, "listening");
  return socket;
}

suite("transport of messages", () => {
  test("what is refused on its port is counted by cause, and only the peer is heard", async () => {
    const [sender, place] = [await openSocket(), await openSocket()];
    const { port } = place.address();
    place.close();
    await once(place, "close");
    const [local, peer] = [1, 2].map((id) => ({ id, name: `ip${id}`, addresses: [ADDRESS] }));
    assert.ok(local !== undefined && peer !== undefined);
    const events = new EventEmitter();
    const opened = once(events, "opened");
    const heard = once(events, "heard");
    const transport = openTransport({
      config: { ...EXAMPLE_CONFIG, port: port - 1 },
      local,
      peer,
      authkeys: AUTHKEYS,
      incarnation: PACKET.toIncarnation,
      relay: () => {},
      onOpened: () => events.emit("opened"),
      onProblem: (line) => events.emit("error", new Error(line)),
      onWarning: (line) => events.emit("error", new Error(line)),
      onPacket: ({ ring }) => events.emit("heard", ring),
    });
    try {
      await opened;
      const newer = sealed(2);
      newer.set([9, 9], 3);
      const others = [newer, sealed(2, { ...AUTHKEYS, authkeyHex: "cd".repeat(32) }), sealed(3)];
      // The last one is the peer's: once it is here, all before it are.
      for (const packet of [...others, new Uint8Array(5), sealed(2)]) {
        sender.send(packet, port, ADDRESS);
      }
      assert.deepEqual(await heard, [PACKET.ring]);
      assert.deepEqual(transport.refused(), { wrongVersion: 1, wrongKey: 1, malformed: 2 });
    } finally {
      transport.close();
      sender.close();
    }
  });

  test("a port that is taken on an address that comes late is waited for, tokens' too", () => {
    const program = `exec ${process.execPath} --import=tsx test/support/agent/late-address.ts`;
    const args = ["-n", "sh", "-c", `ip link set lo up; ${program}`];
    const { stdout, stderr } = spawnSync("unshare", args, { encoding: "utf8", timeout: 60_000 });
    assert.match(stdout, /both go on\n$/, stderr);
    assert.doesNotMatch(stdout, /fatal/);
  });
});
