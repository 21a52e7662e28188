import assert from "node:assert/strict";
import { setImmediate as nextCallback } from "node:timers/promises";
import { suite, test } from "mocha";
import { shareReadings } from "./address-table.ts";

/** A reading whose results are given by hand; `begun` has one entry for each time it was begun. */
function readingByHand() {
  const begun: { resolve: (value: string) => void; reject: (error: Error) => void }[] = [];
  const read = shareReadings(
    () => new Promise<string>((resolve, reject) => begun.push({ resolve, reject })),
  );
  return { begun, read };
}

suite("readings that callers share", () => {
  test("callers of one callback share one reading", async () => {
    const { begun, read } = readingByHand();
    const both = Promise.all([read(), read()]);
    begun[0]?.resolve("first");
    assert.deepEqual([await both, begun.length], [["first", "first"], 1]);
  });

  test("callers that come while one is under way share the next", async () => {
    const { begun, read } = readingByHand();
    const all = [read()];
    for (let caller = 0; caller < 3; caller++) {
      await nextCallback();
      all.push(read());
    }
    begun[0]?.resolve("first");
    await nextCallback();
    begun[1]?.resolve("second");
    assert.deepEqual(await Promise.all(all), ["first", "second", "second", "second"]);
    assert.equal(begun.length, 2);
  });

  test("a caller that comes after a reading gets a new one", async () => {
    const { begun, read } = readingByHand();
    const first = read();
    begun[0]?.resolve("first");
    await first;
    const second = read();
    begun[1]?.resolve("second");
    assert.equal(await second, "second");
  });

  test("a reading that fails does not fail those that wait for the next", async () => {
    const { begun, read } = readingByHand();
    const first = read();
    await nextCallback();
    const second = read();
    begun[0]?.reject(new Error("no answer"));
    await assert.rejects(first, /no answer/);
    await nextCallback();
    begun[1]?.resolve("second");
    assert.equal(await second, "second");
  });
});
