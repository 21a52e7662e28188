import assert from "node:assert/strict";
import { test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { initialAgent } from "../state/agent-state.ts";
import { explainLoss } from "./describe-peer.ts";

const STATE = initialAgent(EXAMPLE_START, 0, 0);

test("a node that was never heard may have another port in its file", () => {
  assert.match(explainLoss(STATE).check ?? "", /cluster\.yaml of ip2/);
});

test("a node whose packets are refused is neither down nor behind a firewall", () => {
  const [from = ""] = STATE.identity.peer.addresses;
  const refused = [{ cause: "wrongKey", from, count: 5 }] as const;
  assert.deepEqual(explainLoss({ ...STATE, heartbeat: { ...STATE.heartbeat, refused } }), {
    loss: "ip2 runs, but its packets are refused",
  });
});

test("a node that does not hear this one may have another key", () => {
  const arbitration = { ...STATE.arbitration, peerVoice: "deaf" } as const;
  assert.match(explainLoss({ ...STATE, arbitration }).check ?? "", /its key/);
});
