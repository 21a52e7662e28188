import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/agent/example-start.ts";
import { type Cib, emptyCib } from "../../model/index.ts";
import { acceptPeerInspection } from "../checks/inspect.ts";
import { acceptPeerWaiting } from "../checks/slow-servers.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { wayToPeer } from "./closed-ports.ts";

const NOW = 5_000_000;
const AGENT = { standard: "ocf", provider: "heartbeat", type: "apache" } as const;
const HOST = { stateFolder: "", logFolder: "", names: [], addresses: ["10.0.0.2"] };

/** A node whose peer runs a server and has told its addresses. */
function withPeer(): AgentState {
  const state = initialAgent(EXAMPLE_START, NOW, 1);
  const web = { kind: "primitive", id: "web", agent: AGENT, parameters: {}, meta: {} } as const;
  const cib: Cib = { ...emptyCib(["ip1", "ip2"]), resources: [{ ...web, operations: [] }] };
  const ring = { representative: 1, seq: 4 };
  const met = { ring, hasPeer: true, reason: "joined", peerIncarnation: "b" } as const;
  const inspection = { resources: [], host: HOST };
  return acceptPeerInspection({ ...state, cib, ring: met }, { inspection }, NOW).state;
}

suite("the way of clients to the other node", () => {
  test("is not tried while its server leaves connections waiting", () => {
    const slow = acceptPeerWaiting(withPeer(), { resource: "web", forMs: 2000 }, NOW).state;
    const over = acceptPeerWaiting(slow, { resource: "web", forMs: 0 }, NOW).state;
    const tried = [withPeer(), slow, over].map((state) => wayToPeer(state, 0)?.peerAddresses);
    assert.deepEqual(tried, [["10.0.0.2"], undefined, ["10.0.0.2"]]);
  });
});
