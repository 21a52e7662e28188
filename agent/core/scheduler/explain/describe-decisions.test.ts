import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../test/quick/scheduler/small-input.ts";
import { scheduleTransition } from "../schedule-transition.ts";

const BOTH = { alpha: { web: ["start 0"] }, beta: { web: ["start 0"] } };

function reasons(small: SmallInput): readonly string[] {
  const { decisions } = scheduleTransition(smallInput({ history: BOTH, ...small }));
  return decisions.map(({ isBlocked, reason }) => `${isBlocked ? "blocked: " : ""}${reason}`);
}

const REMOVED = "it is no longer in the configuration";
const DISABLED = "it is disabled (meta attribute target-role=Stopped)";

suite("decisions about a resource that runs on two nodes", () => {
  for (const [state, resources, why] of [
    ["deleted", [], REMOVED],
    ["disabled", [dummy("web", { "target-role": "Stopped" })], DISABLED],
  ] as const) {
    test(`it stops on both when it is ${state}`, () => {
      const expected = [`stops on alpha: ${why}`, `stops on beta: ${why}`];
      assert.deepEqual(reasons({ resources }), expected);
    });
  }

  test("a stop that has to wait is told with its obstacle", () => {
    const nodes = { alpha: "online", beta: { presence: "online", isPending: true } } as const;
    assert.deepEqual(reasons({ resources: [], nodes }), [
      `stops on alpha: ${REMOVED}`,
      "blocked: cannot be stopped on beta: beta is not ready yet",
    ]);
  });
});
