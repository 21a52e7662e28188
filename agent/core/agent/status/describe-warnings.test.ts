import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_HELLO } from "../../../../test/support/agent/example-hello.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { openChannel } from "../../messaging/index.ts";
import { type OperationRecord, renderFinding } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { findTroubles } from "./describe-warnings.ts";

const MONITOR: OperationRecord = {
  operation: "monitor",
  intervalMs: 30_000,
  callId: 3,
  outcome: { kind: "exited", status: 190 },
  expectedStatus: 0,
  digest: "d",
  changedAt: 0,
  changedAtWallMs: 0,
  ranForMs: 10,
  reason: 'backends of "http://127.0.0.1/about" are down: 503',
};

function withRecord(record: OperationRecord): AgentState {
  const state = initialAgent(EXAMPLE_START, 0, 0);
  const resources = [{ resource: "web", records: [record], repairs: 0 }];
  return { ...state, localHistory: { ...state.localHistory, resources } };
}

suite("what is not as it should be", () => {
  const degraded = (record: OperationRecord): readonly string[] =>
    findTroubles(withRecord(record), 0)
      .map(renderFinding)
      .filter((line) => line.includes("degraded"));

  test("a service that works, but not fully, is named with the agent's words", () => {
    assert.deepEqual(degraded(MONITOR), [
      'web is degraded on ip1: backends of "http://127.0.0.1/about" are down: 503',
    ]);
  });

  test("one that is well is not", () => {
    assert.deepEqual(degraded({ ...MONITOR, outcome: { kind: "exited", status: 0 } }), []);
  });
});

suite("messages that are lost while tokens arrive", () => {
  const told = (tries: number): string => {
    const state = initialAgent(EXAMPLE_START, 0, 0);
    const fragment = { sequence: 1, index: 0, count: 1, bytes: new Uint8Array(0) };
    const ends = { ring: { representative: 1, seq: 2 }, ownIncarnation: "a", peerIncarnation: "b" };
    const channel = {
      ...openChannel(ends),
      inFlight: [{ fragment, tries, resendAt: 0, gapAcks: 0 }],
    };
    const ring = {
      ring: ends.ring,
      hasPeer: true,
      reason: "joined",
      peerIncarnation: "b",
    } as const;
    const meeting = { ...state.meeting, sentHello: EXAMPLE_HELLO, peerHello: EXAMPLE_HELLO };
    return findTroubles({ ...state, ring, meeting, channel }, 0)
      .map(renderFinding)
      .join("\n");
  };

  test("are named with their port, and one late packet is not", () => {
    assert.match(told(25), /Messages between ip1 and ip2 are lost.*UDP 5406/);
    assert.doesNotMatch(told(3), /Messages/);
  });
});

suite("a link that works one way", () => {
  const loss = (peerVoice: "deaf" | "silent"): string => {
    const state = initialAgent(EXAMPLE_START, 0, 0);
    const reason = "tokenLost";
    const ring = { ring: { representative: 1, seq: 2 }, hasPeer: false, peerIncarnation: null };
    const arbitration = { ...state.arbitration, peer: "lost", peerVoice, reason } as const;
    const lost = { ...state, ring: { ...ring, reason }, wereBothSeen: true, arbitration } as const;
    return findTroubles(lost, 0).map(renderFinding).join("\n");
  };

  test("is told by both nodes with the direction that is dead", () => {
    assert.match(
      loss("deaf"),
      /ip2 runs, but does not hear ip1.*firewall of ip2 for UDP 5405.*path from ip1/,
    );
    assert.match(loss("silent"), /ip2 is lost.*firewall of ip1 for UDP 5405/);
  });
});
