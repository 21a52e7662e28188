import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Mechanism, MechanismResult } from "../../../base/index.ts";
import { SelfTester } from "./self-tester.ts";

/** A host whose next `failures` runs fail. */
function openHost(failures = 0) {
  const needed: Mechanism[] = ["hold"];
  const told: string[] = [];
  const host = { nowMs: 0, stamp: "", runs: 0, failures, needed, told };
  const tester = new SelfTester({
    needed: () => needed,
    nowMs: () => host.nowMs,
    stampOf: async () => host.stamp,
    run: async (): Promise<MechanismResult[]> => {
      host.runs += 1;
      return [{ mechanism: "hold", outcome: host.failures-- > 0 ? "fails" : "works", problem: "" }];
    },
    onResults: (results) => told.push(...results.map(({ outcome }) => outcome)),
  });
  const pass = async (seconds: number): Promise<void> => {
    for (let left = seconds; left > 0; left -= 1) {
      host.nowMs += 1000;
      await tester.refresh(false);
    }
  };
  return { host, tester, pass };
}

suite("when the self-test runs", () => {
  test("once on a healthy host, and again for a changed program or a new need", async () => {
    const { host, pass } = openHost();
    await pass(3600);
    assert.equal(host.runs, 1);
    host.stamp = "updated";
    await pass(20);
    assert.equal(host.runs, 2);
    host.needed.push("tunnel");
    await pass(1);
    assert.equal(host.runs, 3);
  });

  test("a failure that does not repeat is not reported", async () => {
    const { host, pass } = openHost(1);
    await pass(1);
    assert.deepEqual(host.told, ["works"]);
  });

  test("a failure that lasted for minutes is over within a minute of its cause", async () => {
    const { host, pass } = openHost(Number.POSITIVE_INFINITY);
    await pass(170);
    host.failures = 0;
    await pass(60);
    assert.equal(host.told.at(-1), "works");
  });

  test("a lasting failure is retried with a backoff, and at once on request", async () => {
    const { host, tester, pass } = openHost(Number.POSITIVE_INFINITY);
    await pass(3600);
    assert.deepEqual(host.told, Array(20).fill("fails"));
    host.failures = 0;
    await tester.refresh(true);
    assert.equal(host.told.at(-1), "works");
  });
});
