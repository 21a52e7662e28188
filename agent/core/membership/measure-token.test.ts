import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { MembershipWorld, TIMEOUT_MS } from "../../../test/support/agent/membership-world.ts";
import { measureToken } from "./measure-token.ts";

suite("what a token shows of the way between the nodes", () => {
  const world = new MembershipWorld(1);
  world.start(1);
  world.start(2);
  world.run(6 * TIMEOUT_MS);
  const { state } = world.node(1);
  const round = state.sent.at(-1) ?? assert.fail("nothing sent");
  const heard = state.links[0]?.received[0] ?? assert.fail("nothing heard");
  const last = world.sent.findLast(({ from }) => from === 2) ?? assert.fail("nothing sent");
  const echo = { incarnation: state.settings.incarnation, sequence: round.sequence, agoMs: 5 };

  for (const [name, changes, expected] of [
    ["the next one", {}, { lostCount: 0, roundTripMs: 7 }],
    ["one after a gap", { sequence: heard.sequence + 4 }, { lostCount: 3, roundTripMs: 7 }],
    ["one that was overtaken", { sequence: heard.sequence - 1 }, { lostCount: 0, roundTripMs: 7 }],
    ["one without an echo", { echoes: [] }, { lostCount: 0, roundTripMs: null }],
    [
      "the first one after a restart",
      { incarnation: "f".repeat(16), sequence: 90 },
      { lostCount: 0, roundTripMs: 7 },
    ],
  ] as const) {
    test(name, () => {
      const token = { ...last, sequence: heard.sequence + 1, echoes: [echo], ...changes };
      assert.deepEqual(measureToken(state, token, round.at + 12), expected);
    });
  }
});
