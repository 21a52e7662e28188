import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { AgentEffect } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { settleWithheld } from "./log-withheld.ts";

const LOST_AT = 10_000;

/** Node ip1 has lost a peer whose address still answers. */
function heldBack(): AgentState {
  const agent = initialAgent(EXAMPLE_START, 0, 0);
  const answers = [{ ip: "192.0.2.10", answeredBy: "02:00:00:00:00:02", couldAsk: true }];
  return {
    ...agent,
    survey: "done",
    wereBothSeen: true,
    ring: {
      ring: { representative: 1, seq: 5 },
      hasPeer: false,
      reason: "tokenLost",
      peerIncarnation: null,
    },
    arbitration: { ...agent.arbitration, reason: "tokenLost", lostUntilAt: LOST_AT, answers },
  };
}

/** The fields of what was logged, step by step. */
function logged(states: readonly (readonly [AgentState, number])[]): readonly unknown[] {
  let withheld: AgentState["withheld"] = null;
  const effects: AgentEffect[] = [];
  for (const [state, at] of states) {
    const step = settleWithheld({ ...state, withheld }, at);
    withheld = step.state.withheld;
    effects.push(...step.effects);
  }
  return effects.map((effect) => (effect.kind === "log" ? effect.fields : effect.kind));
}

suite("a takeover that is withheld", () => {
  const lost = heldBack();
  const gone: AgentState = { ...lost, arbitration: { ...lost.arbitration, peer: "gone" } };

  test("is said once with its reason, and when it is over", () => {
    const reason =
      "its address 192.0.2.10 still answers on the service network (from 02:00:00:00:00:02)";
    const times = [0, 500, 1000, 2000, 30_000].map((ms) => [lost, LOST_AT + ms] as const);
    assert.deepEqual(logged([...times, [gone, LOST_AT + 40_000], [gone, LOST_AT + 50_000]]), [
      { peer: "ip2", isOver: false, forMs: 1000, reason },
      { peer: "ip2", isOver: true, forMs: 40_000 },
    ]);
  });

  test("is no news when the takeover comes within a second", () => {
    assert.deepEqual(
      logged([
        [lost, LOST_AT],
        [gone, LOST_AT + 900],
      ]),
      [],
    );
  });
});
