import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_CONFIG, EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { exampleCreate } from "../../../../test/support/configuration/example-create.ts";
import { applyChanges } from "../../configuration/index.ts";
import type { Change } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { holdAnswer, settleHeldAnswers } from "./held-answers.ts";

const WITNESS = {
  model: "etcd",
  hosts: ["https://192.0.2.30:2379"],
  ...{ caFile: null, certFile: null, keyFile: null, user: null, passwordFile: null },
} as const;

const MAINTENANCE: readonly Change[] = [
  exampleCreate("web"),
  { kind: "setProperties", values: { "stonith-enabled": "false", "maintenance-mode": "true" } },
];

/** A member of a pair with a witness, whose answer to `MAINTENANCE` is held from time 0. */
function holding(): AgentState {
  const context = { stamp: { by: "root", atWallMs: 1 }, nodes: ["ip1", "ip2"] };
  const made = applyChanges(EXAMPLE_START.cib, MAINTENANCE, context);
  assert.ok(made.kind === "changed");
  const config = { ...EXAMPLE_CONFIG, witness: WITNESS };
  const state = initialAgent({ ...EXAMPLE_START, config, cib: made.cib }, 0, 0);
  const id = { representative: 1, seq: 1 };
  const ring = { ring: id, hasPeer: true, reason: "joined", peerIncarnation: "b" } as const;
  const saved = { cibVersion: "0.1.0", savedOn: ["ip1", "ip2"] };
  const reply = { kind: "applied", ...saved, notes: [], decisions: [] } as const;
  return holdAnswer({ ...state, ring }, { asker: { from: "here", requestId: 1 }, reply }, 0).state;
}

/** The number of warnings in each answer that is given at this time. */
function answersAt(state: AgentState, now: number): readonly number[] {
  return settleHeldAnswers(state, now).effects.flatMap((effect) =>
    effect.kind === "reply" && effect.reply.kind === "applied" ? effect.reply.notes.length : [],
  );
}

/** The peer runs the resource, and this node has to store the exemption. */
function onPeer(isStored: boolean): AgentState {
  const state = holding();
  const peerMark = { ...state.peerMark, ids: ["web"] };
  const sure = isStored ? peerMark : state.markOnDisk.sure;
  return { ...state, peerMark, markOnDisk: { ...state.markOnDisk, wanted: peerMark, sure } };
}

/** This node runs the resource, and the peer has to report that it has stored the exemption. */
function here(isStored: boolean): AgentState {
  const state = holding();
  const facts = { wasActive: true, isPromoted: false, ip: null };
  return {
    ...state,
    ownership: { local: [{ resource: "web", state: "held", ...facts }], peer: [] },
    kept: { ...state.kept, unmanaged: ["web"] },
    unmanagedOnBoth: isStored ? ["web"] : [],
  };
}

for (const [where, stateWith] of [
  ["the peer", onPeer],
  ["this node", here],
] as const) {
  suite(`the answer to maintenance, with a resource on ${where}`, () => {
    test("waits until the other host has stored the exemption", () => {
      assert.deepEqual(answersAt(stateWith(false), 4999), []);
      assert.deepEqual(answersAt(stateWith(true), 1), [0]);
    });

    test("comes with a warning once the time is up, or the peer is lost", () => {
      const state = stateWith(false);
      assert.deepEqual(answersAt(state, 5000), [1]);
      const ring = state.ring && { ...state.ring, hasPeer: false };
      assert.deepEqual(answersAt({ ...state, ring }, 1), [1]);
    });
  });
}
