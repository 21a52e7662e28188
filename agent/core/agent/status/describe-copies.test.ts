import assert from "node:assert/strict";
import { test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { stepAgent } from "../step-agent.ts";
import { findTroubles } from "./describe-warnings.ts";

const LATER = 3_600_000;

test("a host that boots alone with another address waits for that of its node", () => {
  const quorum = { ...EXAMPLE_START.config.quorum, waitsForAll: false, aloneAfterMs: 5000 };
  const started = initialAgent(
    { ...EXAMPLE_START, config: { ...EXAMPLE_START.config, quorum } },
    0,
    0,
  );
  const check = (state: AgentState, isForeign: boolean) =>
    stepAgent(state, { kind: "ownAddressChecked", isForeign }, 0).state;
  const waits = (state: AgentState) =>
    findTroubles(state, LATER).filter(({ code }) => code === "waits-for-peer");
  const lacking = check(started, true);
  assert.match(waits(lacking)[0]?.text ?? "", /may be a copy/);
  assert.deepEqual(waits(check(lacking, false)), []);
});
