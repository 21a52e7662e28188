import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { initialAgent } from "../state/agent-state.ts";
import { ASIDES_MAX } from "../updates/aside-updates.ts";
import { acceptAsideOrder, settleAsides } from "./settle-asides.ts";

const NOW = 5_000_000;
const ORDER = { node: "ip1", cause: "unit-restart", by: "nginx.service", drainMs: 0 } as const;

/** Gives one order more than the limit to a new agent, where they wait for the peer. */
function exceedLimit({ endsEach }: { readonly endsEach: boolean }) {
  let state = initialAgent(EXAMPLE_START, NOW, 1);
  const refusals: string[] = [];
  for (let requestId = 0; requestId <= ASIDES_MAX; requestId += 1) {
    for (const forMs of endsEach ? [10_000, 0] : [10_000]) {
      const order = { ...ORDER, id: String(requestId), waitMs: 60_000, forMs };
      const step = acceptAsideOrder(state, { requestId, order }, NOW);
      for (const effect of step.effects) {
        if (effect.kind !== "reply" || effect.reply.kind !== "aside") continue;
        if (effect.reply.progress.phase === "refused") refusals.push(effect.reply.progress.reason);
      }
      state = settleAsides(step.state, NOW).state;
    }
  }
  return { refusals, known: state.asides.length, oldest: state.asides[0]?.order.id };
}

suite("the limit of orders to step aside", () => {
  test("refuses one more while all are under way", () => {
    const expected = { refusals: ["too-many"], known: ASIDES_MAX, oldest: "0" };
    assert.deepEqual(exceedLimit({ endsEach: false }), expected);
  });

  test("forgets the oldest one that has ended, so that a restart still waits for its turn", () => {
    const expected = { refusals: [], known: ASIDES_MAX, oldest: "1" };
    assert.deepEqual(exceedLimit({ endsEach: true }), expected);
  });
});
