import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type Cib, INFINITY_SCORE, type Primitive } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { usableLevels } from "./usable-devices.ts";

const POWER: Primitive = {
  kind: "primitive",
  id: "power",
  agent: { standard: "stonith", provider: null, type: "fence_x" },
  parameters: {},
  meta: { "migration-threshold": "1" },
  operations: [],
};

function stateWith(changes: Partial<Cib>): AgentState {
  const state = initialAgent(EXAMPLE_START, 0, 0);
  return { ...state, cib: { ...state.cib, resources: [POWER], ...changes } };
}

function devicesOn(state: AgentState, by: string): readonly string[] {
  const target = by === "ip1" ? "ip2" : "ip1";
  return usableLevels(state, { by, target }, 0).flatMap((level) => level.map((one) => one.device));
}

suite("devices that a node may use", () => {
  test("a device that has failed on a node is still used there", () => {
    const state = stateWith({});
    const failcounts = [
      {
        resource: "power",
        operation: "start",
        intervalMs: 0,
        count: 1_000_000,
        lastFailureAt: 0,
        lastFailureAtWallMs: 0,
      },
    ];
    const failed = { ...state, localHistory: { ...state.localHistory, failcounts } };
    assert.deepEqual(devicesOn(failed, "ip1"), ["power"]);
  });

  test("a constraint keeps a device from a node", () => {
    const ban = { kind: "location", id: "ban", resource: "power", node: "ip1" } as const;
    const state = stateWith({ constraints: [{ ...ban, score: -INFINITY_SCORE }] });
    assert.deepEqual([devicesOn(state, "ip1"), devicesOn(state, "ip2")], [[], ["power"]]);
  });

  test("a constraint for a tag or a pattern counts as well", () => {
    const server: Primitive = {
      ...POWER,
      id: "server",
      agent: { ...POWER.agent, standard: "lsb" },
    };
    const nodes = { kind: "node", node: "ip1", score: -INFINITY_SCORE } as const;
    for (const [target, tags] of [
      [{ kind: "resource", resource: "all" }, [{ id: "all", members: ["server", "power"] }]],
      [{ kind: "pattern", pattern: "^pow", isInverted: false }, []],
    ] as const) {
      const ban = { kind: "locationRules", id: "ban", target, nodes } as const;
      const state = stateWith({ resources: [server, POWER], constraints: [ban], tags });
      assert.deepEqual([devicesOn(state, "ip1"), devicesOn(state, "ip2")], [[], ["power"]]);
    }
  });

  test("a node in standby can fence the other one", () => {
    const standby = { name: "ip1", attributes: { standby: "on" } };
    assert.deepEqual(devicesOn(stateWith({ nodes: [standby] }), "ip1"), ["power"]);
  });
});
