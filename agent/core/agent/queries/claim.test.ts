import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type AgentEvent, type Cib, INFINITY_SCORE, type NameValues } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { stepAgent } from "../step-agent.ts";

const NOW = 5_000_000;
const IP = "192.0.2.10";

function cibWith(attributes: NameValues): Cib {
  const agent = { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } as const;
  const lists = { meta: {}, operations: [] };
  const parameters = { ip: IP, nic: "eth0" };
  const { cib } = EXAMPLE_START;
  return {
    ...cib,
    properties: { "stonith-enabled": "false" },
    nodes: cib.nodes.map((node) => (node.name === "ip1" ? { ...node, attributes } : node)),
    resources: [{ kind: "primitive", id: "vip", agent, parameters, ...lists }],
  };
}

/** Node ip1 just after it has lost ip2, which had the address. */
function justLost(cib: Cib): AgentState {
  const agent = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
  const [representative, seq] = [1, 4];
  const ring = { ring: { representative, seq }, hasPeer: true, reason: "joined" } as const;
  const before: AgentState = {
    ...agent,
    survey: "done",
    dc: "ip1",
    wereBothSeen: true,
    wasQuorate: true,
    ring: { ...ring, peerIncarnation: "b" },
    arbitration: { ...agent.arbitration, peer: "member", reason: "joined" },
  };
  const report = {
    kind: "ringChanged",
    ring: { representative, seq: seq + 1 },
    members: ["ip1"],
    reason: "tokenLost",
    peerIncarnation: null,
    hasPeerReleased: false,
  } as const;
  return stepAgent(before, { kind: "heartbeat", report }, NOW).state;
}

/** After so many probes that nobody answered, 100 ms each. */
function silent(first: AgentState, probes: number): AgentState {
  let state = first;
  for (let index = 1; index <= probes; index++) {
    const probeId = state.arbitration.openProbeId;
    assert.ok(probeId !== null, `probe ${index} is under way`);
    const answers = [{ ip: IP, answeredBy: null, couldAsk: true }];
    const event: AgentEvent = { kind: "addressesProbed", probeId, answers };
    state = stepAgent(state, event, NOW + index * 100).state;
  }
  return state;
}

suite("a node that hears nothing of its peer claims what the peer had", () => {
  test("with half of the evidence", () => {
    const state = justLost(cibWith({}));
    assert.deepEqual(
      [1, 2, 3].map((probes) => silent(state, probes).claims),
      [false, true, true],
    );
  });

  test("never in standby", () => {
    assert.equal(silent(justLost(cibWith({ standby: "on" })), 3).claims, false);
  });

  test("never for a server that runs on both nodes, where the address may not be here", () => {
    const cib = cibWith({});
    const agent = { standard: "ocf", provider: "heartbeat", type: "apache" } as const;
    const lists = { parameters: {}, meta: {}, operations: [] };
    const child = { kind: "primitive", id: "web", agent, ...lists } as const;
    const warm = {
      ...cib,
      resources: [...cib.resources, { kind: "clone", id: "web-clone", meta: {}, child } as const],
    };
    const place = { resource: "vip", node: "ip1", score: -INFINITY_SCORE };
    const constraints = [{ kind: "location", id: "not-here", ...place } as const];
    assert.equal(silent(justLost(warm), 2).claims, true);
    assert.equal(silent(justLost({ ...warm, constraints }), 2).claims, false);
  });

  test("no longer once it is put into standby", () => {
    const taken = silent(justLost(cibWith({})), 3);
    assert.equal(taken.arbitration.peer, "gone");
    const standby = { ...taken, walk: null, isPlanDue: true, cib: cibWith({ standby: "on" }) };
    const event = { kind: "timePassed", wallMs: NOW + 1000 } as const;
    assert.equal(stepAgent(standby, event, NOW + 1000).state.claims, false);
  });
});
