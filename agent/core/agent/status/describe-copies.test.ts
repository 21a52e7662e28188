import assert from "node:assert/strict";
import { test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { stepAgent } from "../step-agent.ts";
import { findTroubles } from "./describe-warnings.ts";

const LATER = 3_600_000;

test("a host that boots alone waits for its node's address, however long that takes", () => {
  const quorum = { ...EXAMPLE_START.config.quorum, waitsForAll: false, aloneAfterMs: 5000 };
  const started = initialAgent(
    { ...EXAMPLE_START, config: { ...EXAMPLE_START.config, quorum } },
    0,
    0,
  );
  const check = (state: AgentState, isFound: boolean) =>
    stepAgent(state, { kind: "ownAddressChecked", isFound }, 0).state;
  const waits = (state: AgentState) =>
    findTroubles(state, LATER).filter(({ code }) => code === "waits-for-peer");
  const lacking = check(started, false);
  assert.match(waits(lacking)[0]?.text ?? "", /may be a copy/);
  assert.deepEqual(waits(check(lacking, true)), []);
});
