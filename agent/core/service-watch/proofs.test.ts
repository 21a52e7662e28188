import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { areClientsShutOut, judgePart } from "./proofs.ts";

// The shell's tests play logs and packets against `judgeError` and `judgeShutOut`.

suite("the errors of a part", () => {
  const working = { hasWorked: true, haveOthersWorked: true };
  for (const [name, facts, expected] of [
    ["that has worked", {}, "counted"],
    ["whose probe fails too", { isProbeFailing: true }, "all"],
    ["that has never worked, beside others", { hasWorked: false }, "none"],
    ["of a server that has never worked", { hasWorked: false, haveOthersWorked: false }, "counted"],
    ["that shares its log with a retired site", { includesRetired: true }, "mixed"],
  ] as const) {
    test(`${name}: ${expected}`, () => {
      const part = { ...working, includesRetired: false, isProbeFailing: false, ...facts };
      assert.equal(judgePart(part), expected);
    });
  }
});

suite("unanswered addresses that were never served", () => {
  const stopped = { forMs: 6000, longestPauseMs: 2000, arrived: 12, unanswered: 12, usual: 0 };
  for (const [name, more, expected] of [
    ["when steady traffic has stopped", {}, true],
    ["in a pause that is little longer than the usual ones", { forMs: 5000 }, false],
    ["after a few visits", { longestPauseMs: null }, false],
    ["while as many were dropped before", { usual: 12 }, false],
    ["while a few were dropped before", { usual: 2 }, false],
    ["that go on beside those few", { usual: 4, unanswered: 40 }, true],
    ["whose connections are half open", { unanswered: 0 }, false],
  ] as const) {
    test(`${name}: ${expected ? "clients" : "no proof"}`, () => {
      assert.equal(areClientsShutOut({}, { ...stopped, ...more }), expected);
    });
  }

  test("that repeat SYNs which this host has answered: clients", () => {
    assert.equal(areClientsShutOut({ areRetrying: true }, { ...stopped, unanswered: 0 }), true);
  });
});
