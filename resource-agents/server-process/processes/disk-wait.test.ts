import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { paceScans } from "./disk-wait.ts";

/** Forty samples of a host on which a scan takes `scanMs`. Thread b waits only at first. */
function sample(scanMs: number) {
  let [nowMs, scanCount] = [0, 0];
  const isBlocked = (thread: string): boolean => thread === "a" || nowMs < 1000;
  const scan = (): readonly string[] => {
    nowMs += scanMs;
    scanCount += 1;
    return ["a", "b"].filter(isBlocked);
  };
  const list = paceScans(scan, isBlocked, () => nowMs);
  const samples = Array.from({ length: 40 }, () => {
    nowMs += 250;
    return list().join();
  });
  return { samples, scanCount };
}

suite("the search for threads that wait for a disk", () => {
  test("a small host is scanned for each sample", () => {
    assert.equal(sample(5).scanCount, 40);
  });

  test("a host with thousands of processes is scanned seldom, and each sample is current", () => {
    const { samples, scanCount } = sample(300);
    assert.equal(scanCount, 4);
    assert.deepEqual(samples, ["a,b", "a,b", ...Array(38).fill("a")]);
  });
});
