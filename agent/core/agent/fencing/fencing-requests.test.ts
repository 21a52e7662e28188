import assert from "node:assert/strict";
import { test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { Primitive } from "../../model/index.ts";
import { listUnfenceable } from "../queries/usable-devices.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { acceptFencingRequest } from "./fence-peer.ts";

test("a node that is alone does not confirm that it is off itself", () => {
  const request = { kind: "fencing", what: "confirm", node: "ip1", by: "root" } as const;
  const asker = { from: "here", requestId: 1 } as const;
  const { effects } = acceptFencingRequest(initialAgent(EXAMPLE_START, 0, 0), asker, request, 0);
  assert.match(JSON.stringify(effects), /is online, so its resources must not be taken over/);
});

/** Node ip1 with one device of each agent, named like it, in this order of priority. */
function agentWith(...types: readonly string[]): AgentState {
  const resources = types.map((type, index): Primitive => {
    const agent = { standard: "stonith", provider: null, type };
    const parameters = { pcmk_host_list: "ip1 ip2", priority: String(-index) };
    return { kind: "primitive", id: type, agent, parameters, meta: {}, operations: [] };
  });
  const cib = { ...EXAMPLE_START.cib, properties: { "stonith-enabled": "true" }, resources };
  return initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
}

function firstDevice(state: AgentState): readonly string[] {
  const request = { kind: "fencing", what: "off", node: "ip2", by: "root" } as const;
  const { effects } = acceptFencingRequest(state, { from: "here", requestId: 1 }, request, 0);
  return effects.flatMap((effect) => (effect.kind === "fence" ? [effect.order.device] : []));
}

test("an agent that fences nothing by itself is not used alone", () => {
  assert.deepEqual(firstDevice(agentWith("fence_heuristics_ping", "fence_apc")), ["fence_apc"]);
});

test("fence_kdump is tried, but covers no node without another device", () => {
  assert.deepEqual(firstDevice(agentWith("fence_kdump", "fence_apc")), ["fence_kdump"]);
  assert.equal(listUnfenceable(agentWith("fence_kdump"), 0).length, 2);
  assert.deepEqual(listUnfenceable(agentWith("fence_kdump", "fence_apc"), 0), []);
});
