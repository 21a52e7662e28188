import assert from "node:assert/strict";
import { EXAMPLE_ADDRESS } from "../../test/support/agent/example-address.ts";
import { EXAMPLE_RECORD } from "../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import { type AgentState, initialAgent } from "../core/agent/index.ts";
import type { NodeHistory, OperationRecord } from "../core/model/index.ts";
import { rehearseTakeover } from "./open-heartbeat.ts";

/** Node ip1 in a ring with ip2, which has the address. */
function standby(): AgentState {
  const properties = { "stonith-enabled": "false" };
  const cib = { ...EXAMPLE_START.cib, properties, resources: [EXAMPLE_ADDRESS] };
  const agent = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
  const historyOf = (node: string, record: Partial<OperationRecord>): NodeHistory => {
    const records = [{ ...EXAMPLE_RECORD, expectedStatus: null, ...record }];
    return { ...agent.localHistory, node, resources: [{ resource: "vip", records, repairs: 0 }] };
  };
  const ring = { representative: 1, seq: 4 };
  return {
    ...agent,
    survey: "done",
    ring: { ring, hasPeer: true, reason: "joined", peerIncarnation: "b" },
    wereBothSeen: true,
    localHistory: historyOf("ip1", {
      operation: "monitor",
      outcome: { kind: "exited", status: 7 },
    }),
    peerHistory: historyOf("ip2", { operation: "start" }),
  };
}

suite("rehearsal of a takeover", () => {
  test("decides what the loss of the peer would, and changes nothing", () => {
    const agent = standby();
    const before = structuredClone(agent);
    const started = rehearseTakeover(agent, 60_000)?.flatMap((effect) =>
      effect.kind === "runOperation" ? `${effect.order.operation} ${effect.order.resource}` : [],
    );
    assert.deepEqual(started, ["start vip"]);
    assert.deepEqual(agent, before);
  });

  test("takes the first of many resources, and of the members of a group", () => {
    const agent = standby();
    const members = Array.from({ length: 200 }, (_, index) => ({
      ...EXAMPLE_ADDRESS,
      id: `vip${index}`,
    }));
    const group = { kind: "group", id: "all", members, meta: {} } as const;
    const resources = [EXAMPLE_ADDRESS, group];
    const effects = rehearseTakeover({ ...agent, cib: { ...agent.cib, resources } }, 60_000);
    const run = (effects ?? []).filter(({ kind }) => kind === "runOperation");
    assert.ok(run.length > 0 && run.length < 10, `${run.length} operations`);
  });

  test("counts on the active host too, which would otherwise try twice a second", () => {
    const agent = standby();
    const localHistory = { ...agent.peerHistory, node: "ip1" };
    const peerHistory = { ...agent.localHistory, node: "ip2" };
    const effects = rehearseTakeover({ ...agent, localHistory, peerHistory }, 60_000);
    assert.equal(
      effects?.some((one) => one.kind === "runOperation" && one.order.operation === "start"),
      false,
    );
  });

  test("is left out while the node is alone", () => {
    const agent = standby();
    const ring = agent.ring && { ...agent.ring, hasPeer: false };
    assert.equal(rehearseTakeover({ ...agent, ring }, 60_000), null);
  });
});
