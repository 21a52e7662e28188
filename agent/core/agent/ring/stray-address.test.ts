import assert from "node:assert/strict";
import { EXAMPLE_ADDRESS } from "../../../../test/support/agent/example-address.ts";
import { EXAMPLE_HELLO } from "../../../../test/support/agent/example-hello.ts";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { stampOf } from "../../configuration/index.ts";
import { openChannel } from "../../messaging/index.ts";
import type { AgentEffect, NodeHistory, OperationRecord, Primitive } from "../../model/index.ts";
import { type Hello, packHistory } from "../../replication/index.ts";
import { planOperation } from "../../scheduler/index.ts";
import { restingResources } from "../queries/inspected.ts";
import { buildOwnership } from "../queries/ownership.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { stepAgent } from "../step-agent.ts";
import { notePeerDropped } from "./meet.ts";
import { hasSameStrayContext } from "./stray-address.ts";

const NOW = 5_000_000;
const PEER_MAC = "02:00:00:00:02:00";
const PLACE = { ip: "192.0.2.10", prefixLength: 24, nic: "eth0" } as const;
const SEEN = { kind: "addressSeen", resource: "vip", ...PLACE } as const;
const STARTED: Partial<OperationRecord> = { operation: "start" };
const NOT_HERE: Partial<OperationRecord> = {
  operation: "monitor",
  outcome: { kind: "exited", status: 7 },
  expectedStatus: null,
};

function historyOf(node: string, record: Partial<OperationRecord>): NodeHistory {
  const records = [{ ...EXAMPLE_RECORD, ...record }];
  const { localHistory } = initialAgent(EXAMPLE_START, 0, 0);
  return { ...localHistory, node, resources: [{ resource: "vip", records, repairs: 0 }] };
}

/** Node ip1 in a ring with ip2, which have agreed. */
function agreed(
  here: Partial<OperationRecord>,
  there: Partial<OperationRecord>,
  meta: Primitive["meta"] = {},
): AgentState {
  const cib = {
    ...EXAMPLE_START.cib,
    properties: { "stonith-enabled": "false" },
    resources: [{ ...EXAMPLE_ADDRESS, meta }],
  };
  const agent = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
  const ring = { representative: 1, seq: 4 };
  const localHistory = historyOf("ip1", here);
  const hello: Hello = {
    ...EXAMPLE_HELLO,
    stamp: stampOf(cib),
    history: packHistory(localHistory, NOW),
  };
  return {
    ...agent,
    survey: "done",
    dc: "ip2",
    ring: { ring, hasPeer: true, reason: "joined", peerIncarnation: "b" },
    channel: openChannel({ ring, ownIncarnation: "a", peerIncarnation: "b" }),
    meeting: { ...agent.meeting, sentHello: hello, peerHello: hello },
    localHistory,
    peerHistory: historyOf("ip2", there),
    ownership: { local: buildOwnership(localHistory), peer: [] },
  };
}

/** The nodes have lost each other; `answeredBy` is who answers for the address of ip2. */
function apart(answeredBy: string | null): AgentState {
  const agent = agreed(NOT_HERE, STARTED);
  const answers = [{ ip: SEEN.ip, answeredBy, couldAsk: true }];
  const ring = { representative: 1, seq: 5 };
  return {
    ...agent,
    wereBothSeen: true,
    ring: { ring, hasPeer: false, reason: "tokenLost", peerIncarnation: null },
    inspections: { ...agent.inspections, peerMacs: [PEER_MAC] },
    arbitration: { ...agent.arbitration, peer: "lost", answers },
  };
}

/** Node ip1 has started, and hears nothing of ip2. */
function unmet(answeredBy: string | null): AgentState {
  const { inspections, ...agent } = apart(answeredBy);
  const { peerHistory } = initialAgent(EXAMPLE_START, 0, 0);
  return {
    ...agent,
    wereBothSeen: false,
    peerHistory,
    inspections: { ...inspections, peerMacs: [] },
  };
}

/** Node ip1 has given the address up, and knows nothing of what ip2 has done since. */
function yielded(answeredBy: string | null, meta: Primitive["meta"] = {}): AgentState {
  const { cib, peerHistory } = agreed(NOT_HERE, NOT_HERE, meta);
  return { ...apart(answeredBy), cib, peerHistory };
}

function unplugged(meta: Primitive["meta"] = {}): AgentState {
  return { ...yielded(null, meta), downNics: [{ nic: "eth0", downAt: 0 }] };
}

function stops(effects: readonly AgentEffect[]): readonly string[] {
  return effects.flatMap((one) =>
    one.kind === "runOperation" ? [`${one.order.operation} ${one.order.resource}`] : [],
  );
}

suite("an address that somebody added on the node that stands by", () => {
  const pending = { outcome: { kind: "pending" } } as const;
  for (const [name, state, expected] of [
    ["is removed while it runs on the peer", agreed(NOT_HERE, STARTED), ["stop vip"]],
    ["stays when it runs nowhere", agreed(NOT_HERE, NOT_HERE), []],
    ["stays when it runs here", agreed(STARTED, NOT_HERE), []],
    ["stays while the peer starts it", agreed(NOT_HERE, { ...STARTED, ...pending }), []],
    ["stays when it is not managed", agreed(NOT_HERE, STARTED, { "is-managed": "false" }), []],
    ["stays when the peer is no member and silent", apart(null), []],
    ["stays when another machine answers for it", apart("02:00:00:00:00:99"), []],
    ["is removed when a peer that is no member answers", apart(PEER_MAC), ["stop vip"]],
    ["is removed when somebody answers whom this node has not met", unmet(PEER_MAC), ["stop vip"]],
    ["is removed when a peer answers that has taken it over", yielded(PEER_MAC), ["stop vip"]],
    ["is removed from a link that is down while the peer is lost", unplugged(), ["stop vip"]],
    ["stays there when its resource is disabled", unplugged({ "target-role": "Stopped" }), []],
    ["stays when nobody was met and nobody answers", unmet(null), []],
  ] as const) {
    test(name, () => {
      assert.deepEqual(stops(stepAgent(state, SEEN, NOW).effects), expected);
    });
  }

  test("is removed before anything else is done", () => {
    const [first] = stepAgent(agreed(NOT_HERE, STARTED), SEEN, NOW).effects;
    assert.deepEqual(first, { kind: "removeStray", ...PLACE });
  });

  test("is looked for while others are being stopped, and not while it is itself", () => {
    const [web, state] = [{ ...EXAMPLE_ADDRESS, id: "web" }, agreed(NOT_HERE, STARTED)];
    const cib = { ...state.cib, resources: [EXAMPLE_ADDRESS, web] };
    const looked = (busy: string) => {
      const order = planOperation(cib, busy, "stop");
      assert.ok(order !== null);
      const purpose = { kind: "former" } as const;
      const open = { orderId: 7, order, callId: 0, purpose, hasReported: false };
      const orders = new Map([[7, open]]);
      const resting = restingResources({ ...state, cib, orders }, 0, "addresses");
      return resting?.map(({ resource }) => resource);
    };
    assert.deepEqual([looked("web"), looked("vip")], [["vip"], ["web"]]);
    assert.equal(restingResources({ ...state, survey: "running" }, 0, "addresses"), null);
    assert.deepEqual(restingResources({ ...state, cib }, 0, "others"), []);
  });

  test("is judged again when the nodes meet or an answer comes, and not as time passes", () => {
    const state = apart(null);
    const { arbitration } = state;
    const silent = { ...state, arbitration: { ...arbitration, answers: [] } };
    assert.equal(hasSameStrayContext(silent, state), false);
    assert.equal(
      hasSameStrayContext(state, { ...state, ring: agreed(NOT_HERE, STARTED).ring }),
      false,
    );
    const settled = stepAgent(agreed(NOT_HERE, NOT_HERE), SEEN, NOW).state;
    assert.equal(hasSameStrayContext(settled, stepAgent(settled, SEEN, NOW + 1).state), true);
  });

  test("its owner announces it again when the other has dropped it", () => {
    const { effects } = notePeerDropped(agreed(STARTED, NOT_HERE));
    assert.deepEqual(effects, [{ kind: "announceAgain", resources: ["vip"] }]);
    assert.deepEqual(notePeerDropped(agreed(NOT_HERE, NOT_HERE)).effects, []);
  });
});
