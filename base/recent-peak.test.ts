import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { NO_PEAK, notePeak, readPeak } from "./recent-peak.ts";

suite("the highest value of late", () => {
  const noted = [
    [1000, 5],
    [2000, 90],
    [3000, 7],
    [70_000, 8],
  ] as const;
  const peak = noted.reduce((known, [at, value]) => notePeak(known, value, at), NO_PEAK);
  for (const [now, highest] of [
    [70_000, 90],
    [129_999, 90],
    [130_000, 8],
    [189_999, 8],
    [190_000, 0],
  ] as const) {
    test(`after ${now} ms it is ${highest}`, () => assert.equal(readPeak(peak, now), highest));
  }
});
