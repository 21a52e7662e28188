import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ADDRESS } from "../../../../test/support/agent/example-address.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type Cib, type Constraint, emptyCib } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { placementsOf } from "./ask-scheduler.ts";

const NOW = 5_000_000;
const ON_PEER: Constraint = {
  kind: "location",
  id: "peer",
  resource: "vip",
  node: "ip2",
  score: 100,
};
const NOT_HERE: Constraint = { ...ON_PEER, id: "here", node: "ip1", score: -1_000_000 };

/** Node ip1 in a ring with ip2, whose agent has ended so often in a second. */
function stateOf(constraints: readonly Constraint[], ends: number): AgentState {
  const agent = initialAgent(EXAMPLE_START, NOW, 1);
  const cib: Cib = {
    ...emptyCib(["ip1", "ip2"]),
    properties: { "stonith-enabled": "false" },
    resources: [EXAMPLE_ADDRESS],
    constraints,
  };
  const ring = { representative: 1, seq: 4 };
  return {
    ...agent,
    cib,
    ring: { ring, hasPeer: true, reason: "joined", peerIncarnation: "b" },
    peerEnds: Array.from({ length: ends }, (_, index) => NOW - 200 * index).toReversed(),
  };
}

suite("a peer whose agent ends again and again", () => {
  for (const [name, constraints, ends, expected] of [
    ["keeps what it has after a single end", [ON_PEER], 1, "ip2"],
    ["is left by what can run here", [ON_PEER], 5, "ip1"],
    ["keeps what cannot run here", [NOT_HERE], 5, "ip2"],
  ] as const) {
    test(name, () => {
      assert.equal(placementsOf(stateOf(constraints, ends), NOW)["vip"], expected);
    });
  }
});
