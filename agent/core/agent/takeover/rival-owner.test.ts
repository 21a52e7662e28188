import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ADDRESS } from "../../../../test/agent/example-address.ts";
import { EXAMPLE_RECORD } from "../../../../test/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/agent/example-start.ts";
import type { NodeName, Primitive } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { acceptRival } from "./yield-to-peer.ts";

const NOW = 5_000_000;
const PEER_MAC = "02:00:00:00:02:00";

/** A node that has the address, and has lost its peer; `hasPeer`: has it back. */
function owner(localNode: NodeName, hasPeer = false, meta: Primitive["meta"] = {}): AgentState {
  const cib = {
    ...EXAMPLE_START.cib,
    properties: { "stonith-enabled": "false" },
    resources: [{ ...EXAMPLE_ADDRESS, meta }],
  };
  const agent = initialAgent({ ...EXAMPLE_START, localNode, cib }, 0, 0);
  const records = [{ ...EXAMPLE_RECORD, operation: "start" }];
  const ring = { representative: 1, seq: 5 };
  return {
    ...agent,
    survey: "done",
    ring: { ring, hasPeer, reason: "tokenLost", peerIncarnation: null },
    inspections: { ...agent.inspections, peerMacs: [PEER_MAC] },
    arbitration: { ...agent.arbitration, peer: "gone" },
    localHistory: {
      ...agent.localHistory,
      resources: [{ resource: "vip", records, repairs: 0 }],
    },
  };
}

suite("an address that both nodes have", () => {
  const unmanaged = { "is-managed": "false" };
  for (const [name, state, answeredBy, expected] of [
    ["the second node gives way to the first", owner("ip2"), PEER_MAC, ["stop vip"]],
    ["the first node keeps it", owner("ip1"), PEER_MAC, []],
    ["nobody gives way to a third machine", owner("ip2"), "02:00:00:00:00:99", []],
    ["members of one ring agree in words", owner("ip2", true), PEER_MAC, []],
    ["what is not managed stays", owner("ip2", false, unmanaged), PEER_MAC, []],
  ] as const) {
    test(name, () => {
      const rival = { resource: "vip", ip: "192.0.2.10", answeredBy };
      const { effects } = acceptRival(state, rival, NOW);
      const run = effects.flatMap((one) =>
        one.kind === "runOperation" ? [`${one.order.operation} ${one.order.resource}`] : [],
      );
      assert.deepEqual(run, expected);
    });
  }
});
