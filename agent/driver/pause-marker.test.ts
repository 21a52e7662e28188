import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { AgentEvent } from "../core/model/index.ts";
import { PauseMarker } from "./pause-marker.ts";

const RING = { representative: 1, seq: 4 };
const PACKET: AgentEvent = {
  kind: "packetReceived",
  packet: {
    ring: RING,
    fromIncarnation: "b",
    toIncarnation: "a",
    sequence: 1,
    ack: 0,
    ackMask: 0,
    fragmentIndex: 0,
    fragmentCount: 1,
    bytes: new Uint8Array(),
  },
};
const NEW_RING: AgentEvent = {
  kind: "heartbeat",
  report: {
    kind: "ringChanged",
    ring: { ...RING, seq: 5 },
    members: ["ip1"],
    reason: "evicted",
    peerIncarnation: null,
    hasPeerReleased: false,
  },
};
const TICK: AgentEvent = { kind: "timePassed", wallMs: 0 };

/** Whether each event is marked, after a first event at the time 0. */
function marksOf(tokenTimeoutMs: number, ...events: [AgentEvent, number][]): boolean[] {
  const marker = new PauseMarker(tokenTimeoutMs);
  marker.mark(TICK, 0);
  return events.map(([event, now]) => "isAfterPause" in marker.mark(event, now));
}

suite("packets after a pause", () => {
  test("an idle agent marks none, also with a short token timeout", () => {
    assert.deepEqual(marksOf(300, [PACKET, 1020], [PACKET, 2040]), [false, false]);
  });

  test("a pause within the token timeout marks none", () => {
    assert.deepEqual(marksOf(5000, [PACKET, 4900]), [false]);
  });

  test("after a longer one they are marked, whichever event comes first", () => {
    assert.deepEqual(marksOf(1000, [PACKET, 9000], [TICK, 9001]), [true, false]);
    assert.deepEqual(marksOf(1000, [TICK, 9000], [PACKET, 9001]), [false, true]);
  });

  test("if the ring has lasted, a repeated packet is not marked", () => {
    assert.deepEqual(marksOf(1000, [PACKET, 9000], [PACKET, 9600]), [true, false]);
  });

  test("nor are the packets of a new ring", () => {
    assert.deepEqual(marksOf(1000, [NEW_RING, 9000], [PACKET, 9001]), [false, false]);
  });
});
