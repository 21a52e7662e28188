/** Probes learn late that a server was stopped on purpose, and the two hosts at different times. */
import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type AgentState, describeStatus, stepAgent } from "../../../agent/core/agent/index.ts";
import {
  configured,
  type Edit,
  ended,
  healthyPair,
  NOW,
  set,
  VIP,
  watched,
} from "./pair-states.ts";

const TIME = { kind: "timePassed", wallMs: NOW + healthyPair().wallAheadMs } as const;
const stateOf = (...edits: readonly Edit[]): AgentState =>
  edits.reduce((next, edit) => edit(next), set({ isWatchShared: true })(healthyPair()));
const settle = (state: AgentState): AgentState => {
  const serviceWatch = { ...state.serviceWatch, focus: [{ key: "any", everyMs: 1000 }] };
  return stepAgent({ ...state, serviceWatch }, TIME, NOW).state;
};
const codesOf = (state: AgentState) => describeStatus(state, NOW).findings.map(({ code }) => code);

const REFUSED = watched({ kind: "page" }, { here: "refused", there: "ok" });
const STOPPING = ended({ operation: "stop", intervalMs: 0, outcome: { kind: "pending" } });
const DELETED = configured({ resources: [VIP] });

suite("the service watch and a server that an operator stops", () => {
  for (const [name, edits, isFault] of [
    ["runs", [], true],
    ["is being stopped", [STOPPING], false],
    ["has been deleted", [DELETED], false],
  ] as const) {
    test(`a server that ${name} refuses a probe: the address moves: ${isFault}`, () => {
      const state = settle(stateOf(REFUSED, ...edits));
      assert.equal(state.serviceWatch.departure?.hold === "leaving", isFault);
      assert.equal(state.unserved !== null, isFault);
    });
  }

  test("the verdict about a server, and its warning, end when the server is deleted", () => {
    const { serviceWatch } = settle(stateOf(REFUSED));
    const begun = serviceWatch.departure ?? assert.fail();
    const departure = { ...begun, hold: null, result: "same", futile: ["page"] } as const;
    const state = stateOf(set({ serviceWatch: { ...healthyPair().serviceWatch, departure } }));
    assert.ok(codesOf(state).includes("move-did-not-help"));
    const after = stepAgent(DELETED(state), TIME, NOW).state;
    assert.equal(after.serviceWatch.departure, null);
  });
});
