import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ADDRESS } from "../../../../test/support/agent/example-address.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { acceptProbe, pingMember } from "./gather-evidence.ts";

const agent = { standard: "stonith", provider: null, type: "fence_apc" };
const resources = [EXAMPLE_ADDRESS, { ...EXAMPLE_ADDRESS, id: "power", agent, parameters: {} }];
const cib = { ...EXAMPLE_START.cib, properties: { "stonith-enabled": "true" }, resources };

function inRing(state: AgentState, hasPeer: boolean): AgentState {
  const ring = { representative: 1, seq: 5 };
  return { ...state, ring: { ring, hasPeer, reason: "tokenLost", peerIncarnation: null } };
}

function ping(state: AgentState, end: "answered" | "dropped" | "crashed"): AgentState {
  const [order] = pingMember(state, 0).effects;
  assert.equal(order?.kind, "probeAddresses");
  const answers = order.targets.map(({ ip }) => {
    return { ip, answeredBy: end === "answered" ? ip : null, couldAsk: true };
  });
  return acceptProbe(inRing(state, end !== "crashed"), { ...order, answers }, 0).state;
}

suite("with fencing, a lost peer's address that answers ARP and no ping", () => {
  const rows = [
    [[], true],
    [["dropped"], true],
    [["answered", "dropped"], true],
    [["answered"], false],
    [["answered", "crashed"], false],
  ] as const;
  for (const [pings, holdsBack] of rows) {
    test(`holds back the takeover after the pings [${pings}]: ${holdsBack}`, () => {
      let state = inRing(initialAgent({ ...EXAMPLE_START, cib }, 0, 0), true);
      for (const end of pings) state = ping(state, end);
      const ip = "192.0.2.10";
      const arbitration = { ...state.arbitration, targets: [{ ip, nic: "" }], openProbeId: 1 };
      const answer = { ip, answeredBy: "02:00:00:00:00:02", couldAsk: true, isSilentOverIp: true };
      const lost = { ...inRing(state, false), arbitration };
      const probed = acceptProbe(lost, { probeId: 1, answers: [answer] }, 0).state;
      assert.equal(probed.arbitration.answers.length > 0, holdsBack);
    });
  }
});
