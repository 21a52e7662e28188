import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { suite, test } from "mocha";
import { awaitProvider } from "./provider-commands.ts";

const NEVER = Number.POSITIVE_INFINITY;

suite("the wait for a provider", () => {
  const rows = [
    // The answers to assignments (then it hangs), the time of the move, what is seen until then.
    ["follows after 40 s", [null], 40_000, "elsewhere", null],
    ["needs a second assignment", [null, null], 55_000, "elsewhere", null],
    ["follows after 70 s, and is busy until then", [null, "409"], 70_000, "elsewhere", null],
    ["follows after 70 s, and blocks until then", [null], 70_000, "elsewhere", null],
    ["fails once", ["500", null], 2000, "elsewhere", null],
    ["fails, but has moved the address", ["timeout"], 0, "elsewhere", null],
    ["accepts, and cannot be read", [null], NEVER, "unknown", null],
    ["refuses", ["403", "403", "403"], NEVER, "elsewhere", "403"],
    ["is down", ["503", "503", "503"], NEVER, "unknown", "503"],
    ["accepts, and does nothing", [null, null], NEVER, "elsewhere", "not here"],
    ["hangs", [], NEVER, "elsewhere", "assign_command has not finished in time"],
  ] as const;
  for (const [what, answers, movedAtMs, to, expected] of rows) {
    test(`one that ${what}: ${expected === null ? "completed" : "declined"}`, async () => {
      let nowMs = 0;
      const left = [...answers];
      const wait = async (ms: number): Promise<void> => {
        await nextTurn();
        nowMs += ms;
      };
      const problem = await awaitProvider(
        { wait },
        {
          attract: async () => (left.length > 0 ? (left.shift() ?? null) : new Promise(() => {})),
          whereTo: async () => (nowMs >= movedAtMs ? { to: "here" } : { to, problem: "not here" }),
        },
        () => 90_000 - nowMs,
      );
      assert.deepEqual([problem, left], [expected, []]);
      if (problem === null) assert.ok(nowMs >= Math.min(movedAtMs, 90_000));
    });
  }
});
