import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { Cib, NameValues, Primitive, RingReason } from "../../model/index.ts";
import { type AgentState, type AgentStep, initialAgent } from "../state/agent-state.ts";
import { settleKept } from "./kept-resources.ts";

const NOW = 5_000_000;
const UNMANAGED = { "is-managed": "false" };

function cibWith(meta: NameValues): Cib {
  const vip: Primitive = {
    kind: "primitive",
    id: "vip",
    agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
    parameters: { ip: "192.0.2.10" },
    meta,
    operations: [],
  };
  return { ...EXAMPLE_START.cib, resources: [vip] };
}

/** A node that has lost its peer for this reason. */
function without(reason: RingReason, cib: Cib): AgentState {
  const agent = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
  const ring = { representative: 1, seq: 5 };
  return { ...agent, ring: { ring, hasPeer: false, reason, peerIncarnation: null } };
}

function told(state: AgentState): readonly string[] {
  return settleKept(state, NOW).effects.flatMap((effect) =>
    effect.kind === "keepAddresses" ? [effect.ips.join(" ") || "none"] : [],
  );
}

suite("addresses that need no agent", () => {
  test("are those that are not managed, told once", () => {
    const state = without("goodbye", cibWith(UNMANAGED));
    assert.deepEqual(told(state), ["192.0.2.10"]);
    assert.deepEqual(told(settleKept(state, NOW).state), []);
  });

  test("are none that a lost peer may believe to be managed", () => {
    assert.deepEqual(told(without("tokenLost", cibWith(UNMANAGED))), []);
  });

  test("follow a maintenance window that a rule opens and closes", () => {
    const range = { start: "1970-01-02 00:00:00Z", end: "1970-01-03 00:00:00Z" };
    const day = {
      kind: "date",
      operation: "in_range",
      ...range,
      duration: null,
      spec: null,
    } as const;
    const rule = { kind: "rule", id: "day", combine: "and", conditions: [day] } as const;
    const window = { id: "window", score: 0, rule, values: { "maintenance-mode": "true" } };
    const before = settleKept(without("goodbye", { ...cibWith({}), propertySets: [window] }), NOW);
    const next = ({ state }: AgentStep) => settleKept(state, state.kept.recheckAt ?? NOW);
    assert.deepEqual(before.effects, []);
    assert.deepEqual(next(before).effects, [{ kind: "keepAddresses", ips: ["192.0.2.10"] }]);
    assert.deepEqual(next(next(before)).effects, [{ kind: "keepAddresses", ips: [] }]);
  });

  test("stay so when the peer is lost later, until they are managed again", () => {
    const { kept } = settleKept(without("goodbye", cibWith(UNMANAGED)), NOW).state;
    assert.deepEqual(told({ ...without("tokenLost", cibWith(UNMANAGED)), kept }), []);
    assert.deepEqual(told({ ...without("tokenLost", cibWith({})), kept }), ["none"]);
  });
});
