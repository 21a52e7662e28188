import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { stampOf } from "../../configuration/index.ts";
import type { Alert, Change } from "../../model/index.ts";
import type { Hello } from "../../replication/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import {
  cibForPeer,
  cibFromPeer,
  describeNewer,
  hasSameNewer,
  refuseForPeer,
} from "./ring-members.ts";

const ALERT: Alert = { id: "a", path: "/bin/tell", options: {}, meta: {}, recipients: [] };
const CIB = { ...EXAMPLE_START.cib, alerts: [ALERT] };

/** Node ip1 in a ring with ip2, whose first words these are. */
function beside(hello: Pick<Hello, "newer" | "properties">): AgentState {
  const agent = initialAgent({ ...EXAMPLE_START, cib: CIB }, 0, 0);
  const ring = { representative: 1, seq: 4 };
  const peerHello = {
    kind: "hello",
    stamp: stampOf(CIB),
    memberForMs: 0,
    wasDc: false,
    active: [],
    history: { node: "ip2", resources: [], failcounts: [], attributes: {} },
    release: "0.1.0",
    ...hello,
  } as const;
  return {
    ...agent,
    ring: { ring, hasPeer: true, reason: "joined", peerIncarnation: "b" },
    meeting: { ...agent.meeting, peerHello },
  };
}

suite("alerts beside a node that knows none", () => {
  const older = beside({});

  test("it gets the configuration without them, under the same stamp, and takes none away", () => {
    const sent = cibForPeer(older, CIB);
    assert.ok(!("alerts" in sent));
    assert.deepEqual(stampOf(sent), stampOf(CIB));
    assert.deepEqual(cibFromPeer(older, sent), CIB);
    assert.equal(cibForPeer(beside({ newer: "x" }), CIB), CIB);
  });

  const remove: Change = { kind: "deleteAlerts", ids: ["a"] };
  const rows: readonly (readonly [Change, boolean])[] = [
    [remove, true],
    [{ kind: "replaceConfiguration", cib: CIB }, true],
    [{ kind: "replaceConfiguration", cib: EXAMPLE_START.cib }, false],
    [{ kind: "deleteResource", id: "a" }, false],
  ];
  for (const [change, isRefused] of rows) {
    test(`${change.kind} is ${isRefused ? "refused" : "made"}`, () => {
      const text =
        "alerts and descriptions of resources: ip2 runs a release without them; update it first";
      assert.deepEqual(refuseForPeer(older, [change]), isRefused ? { kind: "failed", text } : null);
      assert.equal(refuseForPeer(beside({ newer: "x" }), [change]), null);
    });
  }
});

suite("newer properties beside a node that refuses them", () => {
  const plain = { ...EXAMPLE_START.cib, version: { adminEpoch: 0, epoch: 3, numUpdates: 0 } };
  const values = { "auto-recovery": "true" };
  const cib = { ...plain, properties: { ...plain.properties, ...values } };
  const change: Change = { kind: "setProperties", values };

  for (const hello of [{}, { newer: "x" }]) {
    const older = { ...beside(hello), cib };
    const release = "newer" in hello ? "with alerts" : "without alerts";

    test(`a release ${release} never gets them, and takes none away`, () => {
      assert.deepEqual(cibForPeer(older, cib), plain);
      assert.deepEqual(stampOf(plain), stampOf(cib));
      assert.deepEqual(cibFromPeer(older, plain), cib);
      assert.equal(refuseForPeer(older, [change])?.kind, "failed");
    });

    test(`an empty node that joins a release ${release} does not bring them along`, () => {
      const first = { ...cib, version: { ...cib.version, epoch: 0 } };
      assert.deepEqual(cibFromPeer({ ...older, cib: first }, plain), plain);
    });
  }

  test("a node that knows them gets them, may remove them, and is told when it lacks them", () => {
    const same = { ...beside(describeNewer(plain)), cib };
    assert.equal(cibForPeer(same, cib), cib);
    assert.deepEqual(cibFromPeer(same, plain), plain);
    assert.equal(refuseForPeer(same, [change]), null);
    const { peerHello } = same.meeting;
    assert.ok(peerHello !== null);
    const own = { ...peerHello, ...describeNewer(cib) };
    assert.equal(hasSameNewer(own, peerHello), false);
    assert.equal(hasSameNewer(own, { ...peerHello, properties: {} }), true);
  });
});

suite("paths beside a node that knows none", () => {
  test("a path without ARP is refused, because that node would rely on ARP", () => {
    const refusalOf = (network: string) =>
      refuseForPeer(beside({ newer: "x" }), [
        { kind: "updateResource", id: "vip", parameters: { network }, meta: {}, operations: [] },
      ]);
    const text = "parameter network: ip2 runs a release without it; update it first";
    assert.deepEqual([refusalOf("routed"), refusalOf("segment")], [{ kind: "failed", text }, null]);
  });
});
