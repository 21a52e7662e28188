import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/agent/example-start.ts";
import { stampOf } from "../../configuration/index.ts";
import type { Alert, Change } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { cibForPeer, cibFromPeer, refuseForPeer } from "./older-peer.ts";

const ALERT: Alert = { id: "a", path: "/bin/tell", options: {}, meta: {}, recipients: [] };
const CIB = { ...EXAMPLE_START.cib, alerts: [ALERT] };

/** Node ip1 in a ring with ip2, whose first words these are. */
function beside(hello: { readonly newer?: string }): AgentState {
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
