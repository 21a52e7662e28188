import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { Cib, Group, NameValues } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";
import { stepAgent } from "../step-agent.ts";
import { addressesElsewhere } from "./addresses-elsewhere.ts";
import { buildOwnership } from "./ownership.ts";
import { hasPeerAddress } from "./recent-results.ts";

const NOW = 5_000_000;
const IP = "192.0.2.10";

function cibWithAddress(): Cib {
  const agent = { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } as const;
  const parameters = { ip: IP, nic: "eth0" };
  const vip = {
    kind: "primitive",
    id: "vip",
    agent,
    parameters,
    meta: {},
    operations: [],
  } as const;
  const properties = { "stonith-enabled": "false" };
  return { ...EXAMPLE_START.cib, properties, resources: [vip] };
}

/** Node ip1, which stands by, and does not hear ip2, whose address still answers. */
function held(): AgentState {
  const agent = initialAgent({ ...EXAMPLE_START, cib: cibWithAddress() }, 0, 0);
  const outcome = { kind: "exited", status: 7 } as const;
  const record = { ...EXAMPLE_RECORD, operation: "monitor", outcome, expectedStatus: null };
  const resources = [{ resource: "vip", records: [record], repairs: 0 }];
  const ring = { representative: 1, seq: 5 };
  const lost: AgentState = {
    ...agent,
    survey: "done",
    dc: "ip1",
    wereBothSeen: true,
    wasQuorate: true,
    ring: { ring, hasPeer: false, reason: "tokenLost", peerIncarnation: null },
    localHistory: { ...agent.localHistory, resources },
    arbitration: {
      ...agent.arbitration,
      reason: "tokenLost",
      lostUntilAt: NOW,
      isProbing: true,
      targets: [{ ip: IP, nic: "eth0" }],
      openProbeId: 1,
      nextProbeId: 2,
    },
  };
  const answers = [{ ip: IP, answeredBy: "02:00:00:00:00:02", couldAsk: true }];
  return stepAgent(lost, { kind: "addressesProbed", probeId: 1, answers }, NOW).state;
}

suite("whether the peer surely has an address", () => {
  const exited = (status: number) => ({ kind: "exited", status }) as const;
  for (const [operation, outcome, resource, has] of [
    ["start", exited(0), "vip", true],
    ["monitor", exited(0), "vip", true],
    ["start", { kind: "pending" }, "vip", false],
    ["start", exited(1), "vip", false],
    ["monitor", exited(7), "vip", false],
    ["stop", exited(0), "vip", false],
    ["start", exited(0), "web", false],
  ] as const) {
    const { kind } = outcome;
    const ended = kind === "exited" ? `exited ${outcome.status}` : kind;
    test(`${operation} of ${resource}, ${ended}: ${has ? "it has" : "not so"}`, () => {
      const state = held();
      const record = { ...EXAMPLE_RECORD, operation, outcome, expectedStatus: null };
      const resources = [{ resource, records: [record], repairs: 0 }];
      const peerHistory = { ...state.peerHistory, resources };
      const ownership = { local: [], peer: buildOwnership(peerHistory) };
      assert.equal(hasPeerAddress({ ...state, peerHistory, ownership }), has);
    });
  }
});

suite("addresses that may be somewhere else", () => {
  test("include one whose state here is being found out again", () => {
    const command = { kind: "refresh", resource: null, node: null } as const;
    const request = { kind: "command", command, by: "root", atWallMs: NOW } as const;
    const event = { kind: "requested", requestId: 1, request } as const;
    const asked = stepAgent(held(), event, NOW + 10);
    assert.ok(
      asked.effects.some(({ kind }) => kind === "runOperation"),
      "it is probed here",
    );
    const later = stepAgent(asked.state, { kind: "timePassed", wallMs: NOW + 20 }, NOW + 20).state;
    assert.deepEqual(later.arbitration.targets, [{ ip: IP, nic: "eth0" }]);
    assert.equal(later.arbitration.peer, "lost");
  });

  const stopped = { "target-role": "Stopped" };
  for (const [what, own, group, defaults, count] of [
    ["is to run", {}, {}, {}, 1],
    ["is to stay stopped", stopped, {}, {}, 0],
    ["is to stay stopped with its group", {}, stopped, {}, 0],
    ["is to stay stopped by default", {}, {}, stopped, 0],
    ["is to run, whatever the defaults say", {}, { "target-role": "Started" }, stopped, 1],
  ] as const) {
    test(`${count === 0 ? "leave out" : "include"} one that ${what}`, () => {
      const state = { ...held(), cib: cibWithMember({ own, group, defaults }) };
      assert.equal(addressesElsewhere(state, NOW).length, count);
    });
  }

  test("include one that is to stay stopped, and was last seen on the peer", () => {
    const state = held();
    const cib = cibWithMember({ own: stopped, group: {}, defaults: {} });
    const resources = [{ resource: "vip", records: [EXAMPLE_RECORD], repairs: 0 }];
    const peerHistory = { ...state.peerHistory, resources };
    const ownership = { local: [], peer: buildOwnership(peerHistory) };
    assert.equal(addressesElsewhere({ ...state, cib, ownership }, NOW).length, 1);
  });

  function cibWithMember(meta: Readonly<Record<"own" | "group" | "defaults", NameValues>>): Cib {
    const cib = cibWithAddress();
    const members = cib.resources.flatMap((one) =>
      one.kind === "primitive" ? [{ ...one, meta: meta.own }] : [],
    );
    const group: Group = { kind: "group", id: "all", meta: meta.group, members };
    return { ...cib, resources: [group], resourceDefaults: meta.defaults };
  }
});

suite("an address that a node may start only after it has asked for it", () => {
  test("is stopped because of that question, and of no constraint", () => {
    const state = held();
    const outcome = { kind: "exited", status: 1 } as const;
    const record = { ...EXAMPLE_RECORD, operation: "start", outcome, expectedStatus: 0 } as const;
    const resources = [{ resource: "vip", records: [record], repairs: 0 }];
    const failed = { ...state, localHistory: { ...state.localHistory, resources } };
    const [vip] = describeStatus(failed, NOW).resources;
    assert.match(vip?.reason ?? "", /ip1 asks the network first whether another host has the addr/);
    assert.doesNotMatch(vip?.reason ?? "", /constraint/);
  });
});
