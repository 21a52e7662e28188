import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { openChannel, sendText } from "../../../agent/core/messaging/index.ts";
import { createMessageCodec } from "../../../agent/wire/index.ts";

const IPV6_AND_UDP_BYTES = 40 + 8;

suite("packets between the agents", () => {
  test("those of a long message fit the smallest MTU of IPv6", () => {
    const [ownIncarnation, peerIncarnation] = ["a1".repeat(8), "b2".repeat(8)];
    const ends = { ring: { representative: 1, seq: 2 }, ownIncarnation, peerIncarnation };
    const sent = sendText(openChannel(ends), "x".repeat(900_000), 0);
    assert.ok(sent.kind === "queued");
    const keys = { authkeyHex: "ab".repeat(32), otherAuthkeyHex: null, clusterName: "web" };
    const codec = createMessageCodec(keys, { incarnation: ownIncarnation, nodeId: 1 });
    const sizes = sent.effects.map((one) =>
      one.kind === "sendPacket" ? codec.seal(0, one.packet).length : 0,
    );
    assert.equal(Math.max(...sizes) + IPV6_AND_UDP_BYTES, 1280);
  });
});
