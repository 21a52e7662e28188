import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { judgeLoad, type LoadState, parseCpuTime } from "./index.ts";

const LIMITS = { yellowLimit: 50, redLimit: 10, dampeningMs: 30_000 };
const GREEN: LoadState = { time: { idle: 0, total: 0 }, colour: "green", differsSinceSec: null };

/** The colours that monitors record which find so much idle time, ten seconds apart. */
function colours(idlePercents: readonly number[], limits = LIMITS): readonly string[] {
  let state = GREEN;
  return idlePercents.map((percent, index) => {
    const time = { idle: state.time.idle + percent * 10, total: state.time.total + 1000 };
    state = judgeLoad(state, time, index * 10, limits);
    return state.colour;
  });
}

suite("health of the processors", () => {
  for (const [name, idle, expected] of [
    ["a load that lasts is recorded after the delay", [9, 9, 9, 9], "green green green red"],
    ["a short one is not", [90, 0, 0, 90, 0, 0, 0], "green green green green green green green"],
    ["what it is in the end counts", [40, 40, 40, 0], "green green green red"],
    [
      "the end of a load has to last too",
      [0, 0, 0, 0, 90, 0, 90],
      "green green green red red red red",
    ],
  ] as const) {
    test(name, () => assert.deepEqual(colours(idle), expected.split(" ")));
  }

  test("the limits belong to the better colour, and without a delay each monitor counts", () => {
    const limits = { ...LIMITS, dampeningMs: 0 };
    assert.deepEqual(colours([50, 49, 10, 9], limits), ["green", "yellow", "yellow", "red"]);
  });

  test("two looks right after each other say nothing", () => {
    const time = { idle: 0, total: 20 };
    assert.equal(judgeLoad(GREEN, time, 0, { ...LIMITS, dampeningMs: 0 }), GREEN);
  });

  test("times of the kernel; those of guests are in others already", () => {
    const text = "cpu  100 10 50 800 20 5 5 10 30 3\ncpu0 1 1 1 1 1 1 1 1 1 1\n";
    assert.deepEqual(parseCpuTime(text), { idle: 800, total: 1000 });
    for (const other of ["", "cpu", "intr 1 2 3 4", "cpu a b c d"]) {
      assert.equal(parseCpuTime(other), null, other);
    }
  });
});
