import assert from "node:assert/strict";
import { test } from "mocha";
import { EXAMPLE_START } from "../../../../test/agent/example-start.ts";
import { initialAgent } from "../state/agent-state.ts";
import { explainLoss } from "./describe-loss.ts";

const STATE = initialAgent(EXAMPLE_START, 0, 0);

test("a node that was never heard may have another port in its file", () => {
  assert.equal(
    explainLoss(STATE),
    "has not been seen since this node started; it is down, a firewall on ip1 drops UDP 5405, " +
      "or its cluster.yaml has another port or address",
  );
});

test("a node whose packets are refused is neither down nor behind a firewall", () => {
  const [from = ""] = STATE.identity.peer.addresses;
  const refused = [{ cause: "wrongKey", from, count: 5 }] as const;
  assert.equal(
    explainLoss({ ...STATE, heartbeat: { ...STATE.heartbeat, refused } }),
    "has not been seen since this node started; its packets arrive and are refused",
  );
});

test("a node that does not hear this one may have another key", () => {
  const arbitration = { ...STATE.arbitration, peerVoice: "deaf" } as const;
  assert.match(explainLoss({ ...STATE, arbitration }), /is dead, or ip2 has another key$/);
});
