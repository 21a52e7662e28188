import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type ClientStatus,
  type ClusterStatus,
  findingOf,
  type ResourceStatus,
} from "../../agent/core/model/index.ts";
import { EXAMPLE_STATUS, exampleStatus } from "../../test/support/ctl/example-status.ts";
import { viewPair } from "./view-pair.ts";

/** An address on ip1, whose state is this; ip2 is ready. */
function statusWith(state: string, address: Partial<ResourceStatus> = {}): ClusterStatus {
  const [node] = EXAMPLE_STATUS.nodes;
  const [resource] = EXAMPLE_STATUS.resources;
  assert.ok(node !== undefined && resource !== undefined);
  const isOnline = state === "online";
  const ready = { reason: "", checkedAtWallMs: 0, findings: [] };
  const place = { node: "ip1", role: "Started", isManaged: true, isInMaintenance: false };
  const agent = "ocf:heartbeat:IPaddr2";
  const vip = { ...resource, id: "vip", agent, role: "Started", nodes: ["ip1"], places: [place] };
  return exampleStatus({
    nodes: [
      { ...node, name: "ip1", state, isOnline },
      { ...node, name: "ip2", state: "online", isOnline: true },
    ],
    readiness: [
      { ...ready, node: "ip1", state: "active" },
      { ...ready, node: "ip2", state: "ready" },
    ],
    resources: [{ ...vip, ...address }],
  });
}

suite("what the picture says of a host", () => {
  for (const [state, duty, tone] of [
    ["online", "active", "good"],
    ["held", "unreachable, and may be running", "warning"],
    ["UNCLEAN", "unreachable, and may be running", "warning"],
    ["OFFLINE", "cannot take over", "bad"],
  ] as const) {
    test(`${state}: ${duty}`, () => {
      const [first, second] = viewPair(statusWith(state)).hosts;
      assert.deepEqual([first?.duty, first?.tone], [duty, tone]);
      assert.equal(second?.duty, "ready to take over");
    });
  }

  for (const [address, note, tone] of [
    [{}, "192.0.2.1", "good"],
    [{ isFailed: true, impact: "outage" }, "FAILED", "bad"],
    [{ slowOn: ["ip1"] }, "slow to answer", "warning"],
  ] as const) {
    test(`beside an address stands: ${note}`, () => {
      const view = viewPair(statusWith("online", { address: "192.0.2.1", ...address }));
      assert.deepEqual(view.hosts[0]?.items, [{ id: "vip", note, tone }]);
    });
  }

  test("what runs nowhere stands apart, and clients reach nobody", () => {
    const view = viewPair(statusWith("online", { nodes: [], places: [], impact: "outage" }));
    assert.deepEqual(view.nowhere, [{ id: "vip", note: "stopped", tone: "bad" }]);
    assert.ok(view.hasAddress && view.hosts.every(({ isServing }) => !isServing));
  });
});

suite("what the picture says of clients and backends", () => {
  const SERVED = { node: "ip1", level: "served", good: 9, bad: 0, unrecorded: [] } as const;
  const view = (clients: Partial<ClientStatus>, findings: ClusterStatus["findings"] = []) =>
    viewPair({ ...statusWith("online"), findings, clients: { ...SERVED, ...clients } });
  const outage = findingOf("clients-not-served", { severity: "blocks", text: "they fail" });

  for (const [clients, findings, tone, label] of [
    [{}, [], "good", null],
    [{ level: "degraded" }, [], "warning", null],
    [{ level: "degraded", condition: "partial" }, [], "warning", "some clients fail"],
    [{ level: "unknown", condition: "unreached" }, [], "bad", "clients shut out"],
    [{ level: "unknown" }, [outage], "bad", "clients not served"],
  ] as const) {
    test(`${JSON.stringify(clients)} with ${findings.length} findings is ${tone}`, () => {
      const shown = view(clients, findings).clients;
      assert.deepEqual([shown.tone, shown.label], [tone, label]);
    });
  }

  test("a failing group comes first, with its addresses", () => {
    const group = { resource: "vip", members: ["192.0.2.7:80"] };
    const backends = [
      { ...group, name: "app", count: 1, state: "ok" },
      { ...group, name: "api", count: 3, state: "failing" },
    ] as const;
    assert.deepEqual(view({ backends }).backends?.groups, [
      { name: "api", state: "FAILING", tone: "bad", members: group.members, count: 3 },
      { name: "app", state: "works", tone: "good", members: group.members, count: 1 },
    ]);
  });

  test("a status without clients has no backends", () => {
    assert.equal(view({}).backends, null);
  });
});
